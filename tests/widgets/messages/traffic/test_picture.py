"""The picture: where agents are, and where their messages are drawn."""

import re
from itertools import product

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from engine.base.tone import Health
from engine.base.viewdata.panes import News
from engine.base.viewdata.passages import Cause
from engine.views.framing import Framer
from tests.support import views as make
from tests.support.demos import demo, watch
from tests.support.traffic import ZOOMED, broadcast, drawn_lines, lane_rows, message, network
from widgets.kit.text import line_cells
from widgets.messages.traffic.composition import Composition
from widgets.messages.traffic.placement import nearest_towards
from widgets.messages.traffic.playback import Playback
from widgets.messages.traffic.regions import divide

SMALL, MEDIUM, LARGE = (30, 6), (46, 14), (118, 36)
BRAILLE = "[⠁-⣿]"


def test_a_trail_grows_to_its_receiver_and_then_fades_from_its_sender():
    def row(now):
        view = network(message(1, 0, 4, took=100, fate="arrived" if now >= 100 else "moving"), now=now)
        return drawn_lines(view, MEDIUM)[-5]

    assert re.fullmatch(f" +miner-1 ● ?{BRAILLE}+▶ +● miner-5", row(30))
    assert re.fullmatch(f" +miner-1 ● +{BRAILLE}+▶● miner-5", row(200))
    assert row(200).count(" ") < row(400).count(" ")
    assert re.fullmatch(" +miner-1 ● +● miner-5", row(600))


def test_a_broadcast_fans_out_from_the_hub():
    lines = drawn_lines(network(*broadcast(1, 0, range(1, 9)), agents=9, now=20, hubs=(0,)), (60, 14))
    assert "".join(lines).count("●◀") == "".join(lines).count("▶●") == 4


@pytest.mark.parametrize(
    ("fate", "options", "row"),
    [
        ("lost", {}, " +miner-2 ●[⠁-⣿ ]{8,}✕ {8,}● miner-6"),
        ("cut", {"sides": [range(4), range(4, 8)]}, f" +miner-2 ● *{BRAILLE}+✕ ╱ +● miner-6"),
        ("cut", {"sides": [[0, 1, 2, 3, 4, 6, 7], [5]]}, f" +miner-2 ● *{BRAILLE}+✕ ╱ {{2,6}}● miner-6"),
        ("dropped", {"down": (5,)}, f" +miner-2 ● *{BRAILLE}+✕ ✕ miner-6"),
    ],
)
def test_a_lost_message_stops_where_it_was_lost(fate, options, row):
    assert re.fullmatch(row, drawn_lines(network(message(1, 1, 5, fate=fate), now=20, **options), MEDIUM)[-4])


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "fault"),
    [("auction", "crash m-1"), ("gossip", "partition a-02 | *"), ("pow", "partition miner-2 | *"), ("scaling", "")],
)
def test_an_agent_keeps_its_place_while_it_exists(name, fault):
    sim = demo(name, 84)
    framer, places = Framer(sim), {}
    for second in range(24 if fault else 70):
        if second == 4 and fault:
            sim.apply(fault)
        watch(sim, 1)
        _, picture, placement = divide(framer.network(ZOOMED), 70, 40)
        assert len(set(placement.positions.values())) == len(sim.present())
        for agent, cell in placement.positions.items():
            assert places.setdefault(agent, (picture, cell)) == (picture, cell)
    assert fault or (sim.lifecycle.joined and sim.lifecycle.left)


@pytest.mark.integration
@pytest.mark.parametrize("name", ["auction", "scaling", "pow", "pbft", "knowledge"])
def test_the_picture_gets_only_the_rows_that_the_lanes_leave(name):
    sim = demo(name)
    watch(sim, 8)
    view = Framer(sim).network(ZOOMED)
    sizes = [size for size in product((71, 90), range(5, 41)) if divide(view, *size).picture]
    assert sizes and not divide(view, 28, 40).picture
    assert all(len(lane_rows(drawn_lines(view, size))) == len(view.lanes) for size in sizes)


def test_a_trace_replaces_the_lanes_and_is_numbered_in_the_picture():
    causes = (Cause(10, (0, 5), 0, 7, 1, label="inv"), Cause(20, (5, 2), 10, 8, 2, label="get-data"))
    view = network(message(9, 3, 4, "other"), causes=causes)
    assert drawn_lines(view, SMALL)[:3] == ["1 miner-1 → miner-6 inv", "2 miner-6 → miner-3 get-data", ""]
    picture = [line.partition("│")[2] for line in drawn_lines(view, LARGE)]
    assert sorted(re.findall(r"(?<!-)\d", "".join(picture))) == ["1", "2"]


def test_the_informed_agents_are_marked_and_counted_on_each_side():
    view = network(down=(1,), sides=[range(4), range(4, 8)], news=News("informed", {0: -1, 1: 0, 7: 1}))
    for size in (LARGE, (78, 14)):
        text = "".join(drawn_lines(view, size))
        assert "● 1 of 3 | 1 of 4 informed" in text and text.count("○") == 5


def test_the_picture_has_no_symbol_without_a_legend():
    view = network()
    tones = ("good", "accent", "warn", "dim", "bad", "blue", "plain", "rose")
    nodes = [replace(node, tone=tone, label="♛") for node, tone in zip(view.nodes, tones, strict=True)]
    text = "".join(drawn_lines(replace(view, nodes=tuple(nodes)), MEDIUM))
    assert text.count("●") == 8 and "♛" not in text


@pytest.mark.integration
def test_a_thousand_agents_are_drawn_as_clusters():
    view = make.network_view(1000, 0, tick=40)
    text = "".join(drawn_lines(view, (170, 40)))
    assert text.count("●") == sum(node.tone == "good" and node.health == Health.UP for node in view.nodes)
    assert "c20" in text
    assert set("░▒▓") & set("".join(drawn_lines(make.network_view(3000, 0, tick=30), (60, 20))))


@pytest.mark.integration
@given(
    st.sampled_from([1, 2, 5, 11, 40, 300]),
    st.integers(0, 130),
    st.integers(0, 40),
    st.booleans(),
    st.booleans(),
)
def test_any_network_fits_any_size(agents, width, height, split, is_playing):
    view = make.network_view(agents, 20, split=split)
    lines = Composition(view, width, height).lines(view, 0, Playback(is_playing=is_playing))
    assert len(lines) == height
    assert width < SMALL[0] or all(line_cells(line) <= width for line in lines)


def test_the_nearest_agent_in_a_direction():
    spots = {0: (10, 10), 1: (20, 10), 2: (40, 11), 3: (11, 4), 4: (2, 12)}
    assert [nearest_towards(spots, 0, direction) for direction in ("right", "up", "left")] == [1, 3, 4]
    assert nearest_towards(spots, 2, "right") is None


@pytest.mark.integration(everywhere=True)
def test_the_mark_of_a_selected_agent_loses_its_highlight_when_it_crashes():
    sim = demo("pow")
    framer = Framer(sim)
    composition = Composition(framer.network(ZOOMED), *LARGE)

    def filled_marks():
        lines = composition.lines(framer.network(ZOOMED), 0, Playback())
        return [text for line in lines for text, ink in line if ink.endswith("/reverse")]

    assert filled_marks() == ["●"]
    sim.apply(f"crash {sim.names[0]}")
    assert filled_marks() == []


@pytest.mark.parametrize("topology", ["star", "ring", "tree", "hybrid", "mesh"])
def test_the_picture_draws_the_links_unless_they_form_a_mesh(topology):
    sim = demo("gossip", topology=topology, agents=12)
    view = Framer(sim).network(ZOOMED)
    _, picture, placement = divide(view, *LARGE)
    lines = [line[picture.x :] for line in drawn_lines(view, LARGE)]
    for one, other in sim.topology.edges():
        x, y = [(a + b) // 2 for a, b in zip(placement.positions[one], placement.positions[other], strict=True)]
        middle = "".join([line[x - 1 : x + 3] for line in lines[y : y + 2]])
        assert bool(re.search(BRAILLE, middle)) == (topology != "mesh")
