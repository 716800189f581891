"""Flows, and the message list that shows them."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from engine.base.viewdata.main_view import MessageKind
from engine.views.framing import Framer
from scenarios.launch import launch
from tests.support.traffic import broadcast, message, network, still_lines
from widgets.messages.traffic.feed import MAX_HOLD_S, Feed, latest_flows
from widgets.messages.traffic.flows import group_into_phases
from widgets.messages.traffic.groups import group_label

SMALL, LARGE = (30, 6), (118, 36)


def rows(view, size=SMALL):
    return [" ".join(line.split()) for line in still_lines(view, size) if line]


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


def test_the_list_says_who_sends_what_to_whom():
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


def test_faults_are_named_below_the_list():
    view = network(message(1, 4, 6), down=(1,), sides=[range(4), range(4, 8)])
    assert rows(view)[-1] == "╱ partitioned 4|4 ✕ 1 down"
    assert rows(network(down=(1,))) == ["No recent messages", "✕ miner-2 down"]
    assert "links cut: miner-1 > miner-2" in "".join(still_lines(network(cuts=("miner-1 > miner-2",)), LARGE))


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
