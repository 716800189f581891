"""Lanes and the shape of the traffic, compared with the trace."""

import pytest

from engine.base.viewdata.passages import LANE_EVENTS
from engine.views.framing import Framer
from engine.views.messages.lanes import typical_flight_time_s
from engine.views.messages.roles import role_nouns
from tests.support.demos import demo, partition_command, watch
from tests.support.traffic import ZOOMED, ended_messages


def traffic(framer):
    view = framer.network(ZOOMED)
    return view.lanes, view.hubs, view.faults, view.retained_from, view.newcomer_seats


@pytest.mark.integration
@pytest.mark.parametrize("name", ["pbft", "scaling"])
def test_lanes_do_not_depend_on_how_the_run_reached_a_moment(name):
    sim = demo(name)
    sim.apply("loss 5%")
    framer, seen = Framer(sim), []
    while sim.events < 2 * LANE_EVENTS:
        if len(seen) % 4 == 1:
            sim.apply("heal" if sim.network.cuts else partition_command(sim))
        watch(sim, 3.3)
        seen.append((sim.checkpoint(), traffic(framer)))
        assert seen[-1][1] == traffic(Framer(sim))
    for checkpoint, expected in seen[::-5]:
        sim.restore(checkpoint)
        assert traffic(framer) == expected


def test_lanes_are_in_the_order_of_the_protocol():
    sim = demo("pbft")
    watch(sim, 3)
    labels = [lane.label for lane in Framer(sim).network().lanes]
    assert labels[:5] == ["REQUEST", "PRE-PREPARE", "PREPARE", "COMMIT", "REPLY"]


def test_a_second_lane_of_a_kind_follows_the_other_steps():
    sim = demo("pbft")
    watch(sim, 3)
    sim.apply("crash primary")
    watch(sim, 10)
    lanes = [(lane.label, lane.senders) for lane in Framer(sim).network().lanes if not lane.is_background]
    assert (lanes[0], lanes[-1]) == (("REQUEST", "clients"), ("REQUEST", "replicas"))


@pytest.mark.parametrize(
    ("name", "nouns"),
    [
        ("auction", {"managers", "contractors", "witness"}),
        ("hybrid", {"nodes"}),
        ("negotiation", {"processes", "owners"}),
        ("interop", {"client", "remote agents", "adapter", "legacy agent", "tool server"}),
    ],
)
def test_each_role_has_one_noun(name, nouns):
    assert set(role_nouns(demo(name))) == nouns


def test_a_message_that_was_held_and_released_counts_once():
    sim = demo("gossip")
    framer = Framer(sim)
    sim.apply("hold *")
    watch(sim, 2)
    held = {message.number for message in ended_messages(framer.network()) if message.fate == "held"}
    sim.apply("unhold")
    watch(sim, 0.01)
    fates = [message.fate for message in ended_messages(framer.network()) if message.number in held]
    assert fates == ["arrived"] * len(held) != []
    assert traffic(framer) == traffic(Framer(sim))


@pytest.mark.parametrize(
    ("name", "hubs"),
    [("auction", ["m-1", "s-1"]), ("voting", ["chair"]), ("gossip", []), ("pbft", [])],
)
def test_hubs_are_found_in_the_traffic(name, hubs):
    sim = demo(name)
    watch(sim, 4)
    view = Framer(sim).network(ZOOMED)
    assert [sim.names[agent] for agent in view.hubs] == hubs


def test_the_typical_flight_time_follows_the_links():
    sim = demo("gossip")
    assert typical_flight_time_s(sim) == sim.params.latency
    sim.apply("latency 400ms")
    watch(sim, 5)
    assert typical_flight_time_s(sim) == pytest.approx(0.4, rel=0.2)


def test_the_timers_of_a_frozen_agent_are_not_messages():
    sim = demo("scaling")
    watch(sim, 3)
    kinds = {lane.kind for lane in Framer(sim).network().lanes}
    sim.apply("freeze coordinator")
    watch(sim, 3)
    view = Framer(sim).network()
    assert {lane.kind for lane in view.lanes} == kinds
    assert "held" in {message.fate for message in ended_messages(view)}
