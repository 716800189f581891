"""The grouping of messages into flows and phases."""

from __future__ import annotations

import pytest

from engine.views.messages.traffic import in_flight, latest_messages
from scenarios.launch import launch
from tests.support.traffic import broadcast, message
from widgets.messages.traffic.flows import group_into_phases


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
    messages = [*latest_messages(sim, 240), *in_flight(sim, 400)]
    phases = group_into_phases(messages)
    placed = [(one, at) for at, phase in enumerate(phases) for flow in phase.flows for one in flow.messages]
    assert sorted(one.number for one, _ in placed) == sorted(one.number for one in messages) != []
    phase_of = {one.index: at for one, at in placed if one.index}
    assert all(phase_of.get(one.cause, -1) < at for one, at in placed)
