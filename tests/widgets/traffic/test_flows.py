"""The network view of the Messages pane: flows, the message list, the routed arrows, and the pane's keys and clicks."""

from __future__ import annotations

import re

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from engine.topology.topology import make_topology
from engine.views.framing import Framer
from engine.views.layout import make_layout
from engine.views.main_view import MessageKind
from engine.views.panes import NetworkNode, NetworkView, News
from engine.views.partition_layout import partitioned_layout
from engine.views.passages import Cause, Passage
from engine.views.tone import Health
from scenarios.launch import launch
from tests.support import views as make
from tests.support.widgets import bench, posted, screen
from widgets.kit.routing import Router
from widgets.kit.sheet import Sheet
from widgets.kit.text import line_cells
from widgets.network import NetworkPane
from widgets.traffic.feed import MAX_HOLD_S, Feed, latest_flows
from widgets.traffic.flows import group_into_phases
from widgets.traffic.links import route_flows
from widgets.traffic.picture import NetworkPicture
from widgets.traffic.placement import nearest_towards, place_in_columns
from widgets.traffic.row_text import group_label

SMALL, MEDIUM, LARGE = (30, 6), (46, 9), (118, 36)
MS = 1_000


def message(number, source, target, kind="inv", *, at=0, took=10, fate="arrived", cause=0):
    index = 0 if fate == "moving" else 100 + number
    return Passage(at * MS, (at + took) * MS, source, target, kind, fate, index, cause, number)


def broadcast(first, source, targets, kind="inv", **options):
    return [message(first + at, source, target, kind, **options) for at, target in enumerate(targets)]


def network(*messages, agents=8, now=1_000, down=(), sides=None, **fields):
    layout = make_layout(make_topology("mesh", agents, 1), 1)
    names = [f"miner-{agent + 1}" for agent in range(agents)]
    nodes = [NetworkNode(at, name, Health.CRASHED if at in down else Health.UP) for at, name in enumerate(names)]
    return NetworkView(
        partitioned_layout(layout, sides, 2) if sides else layout,
        tuple(nodes),
        names,
        now * MS,
        moving=tuple(one for one in messages if not one.index),
        ended=tuple(one for one in messages if one.index),
        **fields,
    )


def drawn(view, size):
    lines = NetworkPicture(view, Feed(), *size).lines(view, None, None)
    assert len(lines) == size[1]
    return ["".join(text for text, _ in line).rstrip() for line in lines]


def rows(view, size=SMALL):
    return [" ".join(line.split()) for line in drawn(view, size) if line]


# flows


def shape(messages):
    return [
        (phase.kind, [(flow.sources, flow.targets) for flow in phase.flows]) for phase in group_into_phases(messages)
    ]


def test_a_broadcast_and_its_replies_are_one_flow_each():
    replies = [message(10 + agent, agent, 0, "bid", at=10 + agent) for agent in (1, 2, 3)]
    assert shape([*replies, *broadcast(1, 0, (1, 2, 3), "call")]) == [
        ("call", [((0,), (1, 2, 3))]),
        ("bid", [((1, 2, 3), (0,))]),
    ]


def test_replies_that_are_not_in_flight_together_stay_apart():
    assert len(shape([message(1, 1, 0, at=0), message(2, 2, 0, at=11)])) == 2


def test_concurrent_broadcasts_share_a_phase_even_if_another_kind_starts_between_them():
    messages = [
        *broadcast(1, 1, (0, 2), "prepare", took=50),
        *broadcast(3, 0, (1, 2), "commit", at=5),
        *broadcast(5, 2, (0, 1), "prepare", at=8),
    ]
    assert [(kind, len(flows)) for kind, flows in shape(messages)] == [("prepare", 2), ("commit", 1)]


def test_a_message_never_joins_a_phase_at_or_before_its_cause():
    first = [message(1, 0, 1, took=5), message(2, 0, 2, took=90)]
    assert len(shape([*first, message(3, 1, 2, at=5, cause=101)])) == 2
    assert len(shape([*first, message(3, 1, 2, at=5)])) == 1


@pytest.mark.parametrize("scenario", ["pbft", "paxos", "generals", "raft", "gossip"])
def test_every_message_of_a_run_is_in_one_flow_after_its_cause(scenario):
    sim = launch(scenario, {}, 3)
    sim.run(events=600)
    view = Framer(sim).network()
    phases = group_into_phases([*view.ended, *view.moving])
    placed = [(one, at) for at, phase in enumerate(phases) for flow in phase.flows for one in flow.messages]
    assert sorted(one.number for one, _ in placed) == sorted(one.number for one in (*view.ended, *view.moving)) != []
    phase_of = {one.index: at for one, at in placed if one.index}
    assert all(phase_of.get(one.cause, -1) < at for one, at in placed)


# the list


def test_a_small_pane_lists_who_sends_what_to_whom():
    view = network(
        message(1, 4, 6),
        message(2, 4, 2, "block", at=20, fate="lost"),
        *broadcast(3, 0, range(1, 8), at=40),
        message(20, 7, 5, "transfer", at=995, fate="moving"),
    )
    assert rows(view) == [
        "miner-5 → miner-7 inv",
        "miner-5 ✕ miner-3 block",
        "miner-1 → all 7 inv",
        "miner-8 ▷ miner-6 transfer",
    ]


def test_a_broadcast_counts_its_dropped_messages():
    view = network(*broadcast(1, 4, range(4), fate="cut"), *broadcast(5, 4, (5, 6, 7)))
    assert rows(view) == ["miner-5 → all 7 inv 4 dropped"]
    assert rows(view, (28, 6)) == ["miner-5 → all 7 inv ✕4/7"]
    assert rows(view, (22, 6)) == ["miner-5 → all inv ✕4/7"]
    assert rows(view, (19, 6)) == ["mine…5 → all inv ✕4"]
    assert "0.00 miner-5 → all 7 inv 4 of 7 dropped" in rows(view, (60, 6))


@pytest.mark.parametrize(
    ("width", "label"), [(20, "c-01,c-02,c-03,c-07"), (12, "c-01..03,07"), (7, "4 peers"), (4, "(4)")]
)
def test_a_group_is_named_as_exactly_as_the_room_allows(width, label):
    assert group_label(["c-01", "c-02", "c-03", "c-07"], 10, width) == label


def test_heartbeats_do_not_push_other_messages_or_a_drop_out_of_the_list():
    votes = [message(at, 0, 1, "vote", at=20 * at) for at in range(1, 9)]
    beats = [message(at, 1, 0, "beat", at=20 * at, fate="lost" if at == 9 else "arrived") for at in range(9, 40)]
    flows = latest_flows(network(*votes, *beats, kinds=(MessageKind("beat", quiet=True),)), 6)
    assert [flow.messages[0].number for flow in flows] == [5, 6, 7, 8, 9, 39]


def test_faults_are_named_above_the_list():
    view = network(message(1, 4, 6), down=(1,), sides=[range(4), range(4, 8)])
    assert rows(view)[0] == "╱ partitioned 4|4 ✕ 1 down"
    assert rows(network(down=(1,))) == ["✕ miner-2 down", "No recent messages"]
    assert "links cut: miner-1 > miner-2" in "".join(drawn(network(cuts=("miner-1 > miner-2",)), LARGE))


def test_a_filter_keeps_the_flows_of_the_matching_agents():
    view = network(message(1, 0, 1), message(2, 2, 3, at=20), message(3, 4, 0, at=40))
    assert rows(replace(view, nodes=view.nodes[:1])) == ["miner-1 → miner-2 inv", "miner-5 → miner-1 inv"]


def busy(step, **options):
    return network(*[message(10 * step + at, at, 7 - at, at=200 * step + 20 * at) for at in range(6)], **options)


def test_a_busy_list_is_held_long_enough_to_be_read():
    feed, pages = Feed(), []
    for frame in range(90):
        feed.update(busy(frame, now=200 * frame + 199), 6, frame / 30)
        pages.append(feed.flows)
    assert len(set(pages)) == 3 / MAX_HOLD_S


@pytest.mark.parametrize(
    ("view", "played"),
    [
        (busy(1), None),
        (busy(1, sides=[range(4), range(4, 8)]), 0.1),
        (busy(1, down=(3,)), 0.1),
        (busy(1, now=500), 0.1),
    ],
)
def test_a_pause_a_fault_and_a_rewind_update_the_list_at_once(view, played):
    feed = Feed()
    feed.update(busy(0), 6, 0.0)
    feed.update(view, 6, played)
    assert feed.flows == latest_flows(view, 6)


def test_a_held_row_shows_what_became_of_its_message():
    feed = Feed()
    feed.update(network(message(1, 0, 1, fate="moving"), now=5), 6, 0.0)
    feed.update(network(message(1, 0, 1, fate="dropped"), message(2, 2, 3, at=11), now=30), 6, 0.1)
    assert [flow.dropped_count for flow in feed.flows] == [1]


def test_a_trace_replaces_the_list_and_is_numbered_in_the_drawing():
    causes = (Cause(10, (0, 5), 0, 7, 1, label="inv"), Cause(20, (5, 2), 10, 8, 2, label="get-data"))
    view = network(message(9, 3, 4, "other"), causes=causes)
    assert rows(view) == ["1 miner-1 → miner-6 inv", "2 miner-6 → miner-3 get-data"]
    assert sorted(re.findall("─([12])─", "".join(drawn(view, LARGE)))) == ["1", "2"]


# the drawing


def test_a_medium_pane_draws_the_network_above_the_list():
    view = network(*broadcast(1, 0, (4, 5, 6)))
    assert drawn(view, MEDIUM)[:6] == [
        "  miner-1 ●─ inv ───────────────┬─▶● miner-5",
        "  miner-2 ●                     ├─▶● miner-6",
        "  miner-3 ●                     ╰─▶● miner-7",
        "  miner-4 ●                        ● miner-8",
        "─" * 46,
        "miner-1 → 3 peers inv",
    ]


def test_a_partition_stops_a_message_at_its_gap():
    view = network(message(1, 1, 6, fate="cut"), down=(3,), sides=[range(4), range(4, 8)])
    lines = drawn(view, MEDIUM)
    assert re.fullmatch(" +miner-2 ●─+ inv ─+✕╱ +● miner-6", lines[1])
    assert re.fullmatch(" +miner-4 ✕ +╱ +● miner-8", lines[3])


def test_only_links_with_traffic_are_drawn():
    idle = "".join(line[:64] for line in drawn(network(), LARGE))
    assert set(idle) <= set("miner-12345678● ")
    used = "".join(line[:64] for line in drawn(network(message(1, 1, 5), message(2, 2, 6, "block", at=20)), LARGE))
    assert len(re.findall("[▶◀▲▼]", used)) == 2
    assert " inv " in used and " block " in used
    assert not re.search("[⠁-⣿]", used)


def test_a_message_in_flight_moves_towards_a_hollow_head():
    lines = [drawn(network(message(1, 0, 4, took=100, fate="moving"), now=now), MEDIUM)[0] for now in (50, 80)]
    assert lines[0].index("•") < lines[1].index("•") < lines[1].index("▷")


def test_the_informed_agents_are_counted_on_each_side():
    news = News("informed", {0: -1, 1: 0, 7: 1})
    view = network(down=(1,), sides=[range(4), range(4, 8)], news=news)
    assert "1 of 4 | 1 of 3 informed" in "".join(drawn(view, LARGE))
    assert "1 of 3 | 1 of 4 informed" in "".join(drawn(view, (78, 9)))


@pytest.mark.integration
def test_a_thousand_agents_are_drawn_as_clusters():
    view = make.network_view(1000, 0, tick=40)
    text = "".join(drawn(view, (170, 40)))
    assert text.count("●") == sum(node.tone == "good" and node.health == Health.UP for node in view.nodes)
    assert "c20" in text
    assert set("░▒▓") & set("".join(drawn(make.network_view(3000, 0, tick=30), (60, 20))))


@pytest.mark.integration
@given(st.sampled_from([1, 2, 5, 11, 40, 300]), st.integers(0, 130), st.integers(0, 40), st.booleans())
def test_any_network_fits_any_size(agents, width, height, split):
    view = make.network_view(agents, 20, split=split)
    lines = NetworkPicture(view, Feed(), width, height).lines(view, 0, None)
    assert len(lines) == height
    assert width < SMALL[0] or all(line_cells(line) <= width for line in lines)


CELLS = st.tuples(st.integers(0, 39), st.integers(0, 11))


@pytest.mark.integration
@given(st.lists(CELLS, min_size=6, max_size=6, unique=True))
def test_routes_avoid_agents_and_share_cells_only_where_they_cross(spots):
    router, sheet = Router(40, 12, spots), Sheet(40, 12)
    wanted = [[(spots[0], spots[1]), (spots[0], spots[2])], [(spots[3], spots[4])], [(spots[5], spots[1])]]
    steps, bundles = set(), []
    for links in wanted:
        if bundle := router.route(links, "kind"):
            assert [(route.cells[0], route.cells[-1]) for route in bundle.routes] == links
            assert not any(set(route.cells[1:-1]) & set(spots) for route in bundle.routes)
            own = {
                frozenset(pair) for route in bundle.routes for pair in zip(route.cells, route.cells[1:], strict=False)
            }
            assert not own & steps
            steps |= own
            bundle.draw(sheet, "plain")
            bundles.append(bundle)
    assert sum("".join(row).count("kind") for row in sheet.cells) == len(bundles)


def test_an_agent_that_is_walled_in_has_no_route():
    walls = [(4, 5), (6, 5), (5, 4), (5, 6)]
    assert Router(40, 12, [(5, 5), (30, 5), *walls]).route([((30, 5), (5, 5))], "inv") is None


def test_the_nearest_agent_in_a_direction():
    spots = {0: (10, 10), 1: (20, 10), 2: (40, 11), 3: (11, 4), 4: (2, 12)}
    assert [nearest_towards(spots, 0, direction) for direction in ("right", "up", "left")] == [1, 3, 4]
    assert nearest_towards(spots, 2, "right") is None


# the pane


async def test_only_the_lines_that_change_are_repainted(monkeypatch):
    pane, refreshed = NetworkPane(), []
    view = network(message(1, 0, 4, took=100, fate="moving"), now=50)
    async with bench(pane, size=MEDIUM) as (_, pilot):
        pane.show(view)
        await pilot.pause()
        monkeypatch.setattr(NetworkPane, "refresh_lines", lambda _self, lines: refreshed.extend(lines))
        pane.show(view)
        assert refreshed == []
        pane.show(replace(view, now=80 * MS))
        assert refreshed == [0]


@pytest.mark.integration
async def test_clicks_in_the_drawing_report_an_agent_a_message_or_a_link():
    pane = NetworkPane()
    async with bench(pane, size=MEDIUM) as (app, pilot):
        pane.show(network(message(77, 0, 4, took=100, fate="moving"), now=80))
        await pilot.pause()
        for spot in (pane.positions[5], (screen(pane)[0].index("•"), 0), (screen(pane)[0].index("inv"), 0)):
            await pilot.click(NetworkPane, offset=spot)
        assert [event.agent_id for event in posted(app, NetworkPane.AgentClicked)] == [pane.selected] == [5]
        assert [event.number for event in posted(app, NetworkPane.MessageClicked)] == [77]
        assert [(event.a, event.b) for event in posted(app, NetworkPane.LinkClicked)] == [(0, 4)]


@pytest.mark.integration
async def test_clicks_in_the_list_do_the_same():
    pane = NetworkPane()
    async with bench(pane, size=SMALL) as (app, pilot):
        pane.show(network(message(1, 6, 2), message(77, 0, 4, at=990, took=100, fate="moving")))
        await pilot.pause()
        for row, text in ((0, "miner-3"), (1, "▷"), (0, "→")):
            await pilot.click(NetworkPane, offset=(screen(pane)[row].index(text), row))
        assert [event.agent_id for event in posted(app, NetworkPane.AgentClicked)] == [2]
        assert [event.number for event in posted(app, NetworkPane.MessageClicked)] == [77]
        assert [(event.a, event.b) for event in posted(app, NetworkPane.LinkClicked)] == [(2, 6)]


@pytest.mark.integration
@pytest.mark.parametrize(("size", "second"), [(SMALL, 1), (MEDIUM, 4)])
async def test_arrow_keys_select_agents_and_enter_inspects(size, second):
    pane = NetworkPane()
    async with bench(pane, size=size) as (app, pilot):
        pane.show(network())
        pane.focus()
        await pilot.pause()
        await pilot.press("right", "right", "enter")
        assert [event.agent_id for event in posted(app, NetworkPane.Selected)] == [0, second]
        assert [event.agent_id for event in posted(app, NetworkPane.Inspect)] == [second]


def test_an_arrow_within_one_side_does_not_cross_the_partition():
    wall = 21
    agents = [(13, y) for y in range(6)]
    bundle = Router(43, 6, agents, [wall]).route([((13, 5), (13, 0))], " TaskResult ")
    assert bundle is None or all(x < wall for x, _ in bundle.routes[0].cells)
    assert max(x for x, _ in Router(43, 6, agents, [wall]).route([((13, 5), (13, 0))], " ok ").routes[0].cells) < wall
    assert Router(43, 6, agents, [wall]).route([((13, 5), (30, 0))], " ok ") is not None


@pytest.mark.parametrize(("target", "fate"), [(3, "arrived"), (6, "cut")])
def test_an_arrow_is_drawn_without_its_label_if_the_side_is_too_narrow(target, fate):
    view = network(message(1, 0, target, "AppendEntriesReply", fate=fate), sides=[range(4), range(4, 8)])
    flows = group_into_phases(view.ended)[0].flows
    (drawn,) = route_flows(view, flows, place_in_columns(view.layout, view.nodes, 43, 1), 43, 4)
    assert drawn.bundle.label == "" and max(x for x, _ in drawn.bundle.routes[0].cells) <= 43 // 2
