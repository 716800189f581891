"""Each lane of the main view's sequence diagram has its agent's events in the order of the trace."""

import random
from itertools import groupby
from operator import itemgetter

import pytest
from msgspec.structs import replace

from engine.base.viewdata.main_view import MessageKind, SpaceTime
from engine.declarations.describe import kind_of
from engine.runtime.events import CAUSE, IN_FLIGHT, KIND, MESSAGE, NUMBER, SOURCE, TARGET, Kind
from engine.runtime.execution import matching
from engine.simulation import Simulation
from engine.views.messages.traffic import spacetime as diagram_of
from scenarios.launch import launch
from tests.support.demos import demo
from tests.widgets.main_view.support import text_lines
from widgets.kit.viewport import Picture, Viewport
from widgets.main_view.kinds.spacetime import view as spacetime

WIDTH = 2_500  # for all messages of a short run
MANUAL = ("hold *", "hold timers")
ARRIVALS = (Kind.DELIVER, Kind.ENVELOPE)


def scheduled(scenario: str, params: dict[str, int], *commands: str) -> Simulation:
    sim = launch(scenario, params, 1)
    sim.run(until=0)
    for command in commands:
        apply(sim, command)
    return sim


def apply(sim: Simulation, command: str) -> None:
    sim.apply(command)
    sim.run(until=sim.seconds)


def drawn(sim: Simulation) -> Picture:
    """Draw all messages, each in an ink that is named after its kind."""
    part: SpaceTime = diagram_of(sim, marks={})
    kinds = tuple([MessageKind(kind, tone=kind) for kind in {one.kind for one in part.passages}])
    return spacetime.draw(replace(part, kinds=kinds), WIDTH, len(part.lanes) + 3, Viewport())


def drawn_events(picture: Picture, agent: int) -> list[tuple[str, str]]:
    """Return the sends, the deliveries and the restarts on the agent's lane, from left to right."""
    cells = [(glyph, ink) for text, ink in picture.lines[2 + agent] for glyph in text]
    return [(glyph, "" if glyph == "↻" else ink) for glyph, ink in cells if glyph in "●▶↻"]


def traced_events(sim: Simulation, agent: int) -> list[tuple[str, str]]:
    ended = list(sim.trace.ring.newest())
    events = {
        (index, 0, 0): ("▶", kind_of(event[MESSAGE]))
        for index, event in ended
        if event[KIND] in ARRIVALS and event[TARGET] == agent != event[SOURCE]
    }
    sends = {}  # the messages of one kind that one handler sends are one send
    for event in sorted([*[event for _, event in ended], *sim.calendar], key=itemgetter(NUMBER)):
        if event[KIND] in (*IN_FLIGHT, Kind.DROPPED, Kind.HELD) and event[SOURCE] == agent != event[TARGET]:
            sends.setdefault((event[CAUSE], kind_of(event[MESSAGE])), event[NUMBER])
    events |= {(cause, 2, number): ("●", kind) for (cause, kind), number in sends.items()}
    events |= {
        (note.index, 1, 0): ("↻", "") for note in sim.trace.notes if (note.kind, note.agent) == ("restart", agent)
    }
    return [events[key] for key in sorted(events)]


def assert_lanes_in_order(sim: Simulation) -> None:
    """Consecutive events of one kind can share a symbol, so compare the runs of equal events."""
    picture = drawn(sim)
    for agent in sim.present():
        shown, traced = (
            [key for key, _ in groupby(one)] for one in (drawn_events(picture, agent), traced_events(sim, agent))
        )
        assert shown == traced, sim.names[agent]


def take_random_step(sim: Simulation, rng: random.Random) -> None:
    messages, timers = matching.pending_messages(sim), matching.pending_timers(sim, sim.present())
    choice = rng.random()
    if choice < 0.06:
        agent = rng.choice(sim.present())
        apply(sim, f"{'crash' if sim.lifecycle.is_alive(agent) else 'restart'} {sim.names[agent]}")
    elif choice < 0.12:
        sim.run(until=sim.seconds + 0.05)
    elif messages and (choice < 0.88 or not timers):
        apply(sim, f"{rng.choice(['deliver'] * 8 + ['drop', 'duplicate'])} m{rng.choice(messages)[NUMBER]}")
    elif timers:
        apply(sim, f"fire {matching.pattern_of_timer(sim, rng.choice(timers))}")


def test_opposite_orders_of_arrival_are_drawn_in_their_order() -> None:
    for first, second in (("s1", "s2"), ("s2", "s1")):
        deliveries = [f"deliver request-vote {sender} > s3" for sender in (first, second)]
        sim = scheduled("raft", {"servers": 3, "rate": 0}, *MANUAL, "fire s1 election", "fire s2 election", *deliveries)
        picture = drawn(sim)
        sender_of = {f"message {one.number}": sim.names[one.source] for one in diagram_of(sim).passages}
        heads = sorted((item.x, sender_of[item.key]) for item in picture.items if item.y == 4 and item.key in sender_of)
        assert [sender for _, sender in heads] == [first, second]
        assert [glyph for glyph, _ in drawn_events(picture, 2)] == ["▶", "●", "▶", "●"]
        assert text_lines(picture)[1].split() == ["RequestVote", "RequestVoteReply"] * 2


def test_a_held_message_is_drawn_once_and_arrives_after_the_hold() -> None:
    sim = scheduled("raft", {"servers": 3, "rate": 0}, *MANUAL, "fire s1 election")
    sim.run(until=0.5)
    apply(sim, "deliver request-vote s1 > s3")
    labels, *lanes = text_lines(drawn(sim))[1:5]
    assert labels.split()[2:] == ["later", "RequestVote", "RequestVoteReply"]
    assert "▷" not in lanes[2] and lanes[2].index("▶") > labels.index("later")


def test_a_lane_is_broken_only_between_a_crash_and_a_restart_at_the_same_time() -> None:
    commands = "fire s1 election", "crash s3", "deliver request-vote s1 > s3", "restart s3", "fire s3 election"
    lane = text_lines(drawn(scheduled("raft", {"servers": 3, "rate": 0}, *MANUAL, *commands)))[4]
    assert lane.index("✕") < lane.index("╌") < lane.index("∅") < lane.rindex("╌") < lane.index("↻") < lane.index("●")


@pytest.mark.integration
@pytest.mark.parametrize("seed", range(4))
@pytest.mark.parametrize("scenario", ["raft", "paxos", "pbft"])
def test_the_lanes_follow_the_trace_in_a_random_schedule(scenario: str, seed: int) -> None:
    sim, rng = scheduled(scenario, {}, *MANUAL), random.Random(seed)
    for _ in range(60):
        take_random_step(sim, rng)
    assert_lanes_in_order(sim)
    arrivals = {
        f"message {event[NUMBER]}": index for index, event in sim.trace.ring.newest() if event[KIND] in ARRIVALS
    }
    heads = sorted((item.y, item.x, arrivals[item.key]) for item in drawn(sim).items if item.key in arrivals)
    assert len(heads) > 5
    assert heads == sorted(heads, key=lambda head: (head[0], head[2]))


@pytest.mark.integration
@pytest.mark.parametrize("seed", range(2))
@pytest.mark.parametrize("scenario", ["raft", "paxos", "pbft", "generals", "crdt"])
def test_the_lanes_follow_the_trace_in_a_demo(scenario: str, seed: int) -> None:
    sim = demo(scenario, seed)
    sim.run(events=110)
    assert_lanes_in_order(sim)


def test_a_schedule_is_drawn_in_the_order_of_its_commands() -> None:
    commands = "propose p-1 X", "deliver prepare p-1 > a-1", "propose p-2 Y", "deliver prepare p-2 > a-2"
    labels = text_lines(drawn(scheduled("paxos", {"rate": 0}, *MANUAL, *commands)))[1]
    assert labels.split() == ["Prepare", "Promise"] * 2


@pytest.mark.integration
def test_the_marks_of_a_shared_lane_do_not_split_a_phase() -> None:
    sim = launch("pbft", {"f": 3, "clients": 1, "requests": 1}, 1)
    sim.run(until=1)
    part = diagram_of(sim, marks={"executed": ("✓", "good")})
    assert text_lines(spacetime.draw(part, 116, 9, Viewport()))[1].split().count("REPLY") <= 2
