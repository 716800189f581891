"""Lanes and the shape of the traffic, compared with the trace."""

import pytest

from engine.base.duration import SECOND
from engine.views.framing import Framer
from engine.views.messages.lanes import RATE_WINDOW_S, WINDOW_EVENTS, typical_flight_time_s
from engine.views.messages.traffic import recent_messages
from tests.support.demos import demo, watch


def traffic(framer):
    view = framer.network()
    return view.lanes, view.hubs, view.has_broadcasts


@pytest.mark.integration
@pytest.mark.parametrize("name", ["pbft", "scaling"])
def test_lanes_do_not_depend_on_how_the_run_reached_a_moment(name):
    sim = demo(name)
    sim.apply("loss 5%")
    framer, seen = Framer(sim), []
    while sim.events < 2 * WINDOW_EVENTS:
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


def test_rates_count_the_messages_of_the_trace():
    sim = demo("gossip")
    sim.apply("loss 30%")
    watch(sim, RATE_WINDOW_S + 2)
    recent = recent_messages(sim, sim.now - RATE_WINDOW_S * SECOND + 1)
    for lane in Framer(sim).network().lanes:
        fates = [message.fate for message in recent if message.kind == lane.kind]
        assert (
            (lane.rate, lane.drop_rate) == (len(fates) / RATE_WINDOW_S, fates.count("lost") / RATE_WINDOW_S) != (0, 0)
        )


@pytest.mark.parametrize(
    ("name", "hubs", "has_broadcasts"),
    [("auction", ["m-1", "s-1"], True), ("voting", ["chair"], True), ("gossip", [], False), ("pbft", [], True)],
)
def test_hubs_and_broadcasts_are_found_in_the_traffic(name, hubs, has_broadcasts):
    sim = demo(name)
    watch(sim, 4)
    view = Framer(sim).network()
    assert ([sim.names[agent] for agent in view.hubs], view.has_broadcasts) == (hubs, has_broadcasts)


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
    assert {lane.kind for lane in view.lanes} == kinds >= {message.kind for message in view.ended}
    assert "held" in {message.fate for message in view.ended}
