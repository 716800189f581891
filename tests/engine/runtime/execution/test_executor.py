"""Commands: their effects, how they are logged, and that a refused one changes nothing."""

from dataclasses import dataclass
from typing import Any, NamedTuple

import pytest

from engine.base.commands.grammar import parse
from engine.base.commands.values import Selector, SelectorTerm
from engine.base.commands.vocabulary import Crash, EditMessage, ScenarioCommand, ScheduledCommand
from engine.base.errors import CommandError
from engine.declarations.messages import Message
from engine.protocols.wellformed import Number, is_well_formed
from engine.runtime.events import Kind
from engine.runtime.execution.executor import MAX_JOINS
from engine.simulation import Simulation
from engine.views.events import event_line
from engine.views.key_events import engine_key_event
from scenarios.launch import launch
from tests.support.engine import (
    MS,
    Do,
    Parcel,
    PuppetScenario,
    busy_run,
    causes_of_event,
    in_flight,
    log_of,
    observable_state,
    puppet_run,
    received_messages,
    try_command,
)


class Held(Message):
    size: Number


class Bounded(Message):
    size: Number
    held: tuple[Held, ...]


def refusal(sim: Simulation, command: str) -> str:
    """Why a command is refused; it must not change anything."""
    before = observable_state(sim)
    with pytest.raises(CommandError) as caught:
        sim.apply(command)
    after = observable_state(sim)
    del before["trace"], after["trace"]  # where the refusal is noted
    assert after == before
    return str(caught.value)


# --- refused --------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("command", "why"),
    [
        ("crash p-9", "no agent or role matches 'p-9'; did you mean 'p-4'?"),
        ("crash zebra-*", "no agent or role matches 'zebra-*'; the agents are p-1 to p-4"),
        ("crash 5", "5 agents were asked for, but there are only 4"),
        ("crash p-4", "cannot crash p-4: already down"),
        ("restart p-1", "cannot restart p-1: already running"),
        ("restart p-3", "cannot restart p-3: it is frozen, not down. The command “thaw p-3” resumes it"),
        ("restart p-1,p-2,p-3", "p-1 is up, p-2 is up, p-3 is frozen"),
        ("freeze p-3,p-4", "cannot freeze: p-3 is frozen, p-4 is crashed"),
        ("thaw p-1", "cannot thaw: p-1 is up"),
        ("leave *", "at least one agent must stay; name fewer agents to leave"),
        ("leave p-9", "no agent or role matches 'p-9'"),
        ("join baker", "there is no role 'baker' to join as; the roles are puppet"),
        (f"join {MAX_JOINS + 1}", "10001 agents are too many at once; one join command can add at most 10000"),
        ("partition p-1,p-2 | p-2,p-3", "p-2 is on two sides of the partition; each agent can be on only one"),
        ("partition p-1 > p-1", "p-1 is on two sides of the partition; each agent can be on only one"),
        ("partition p-1 | 0%", "a side of the partition is empty; each needs an agent"),
        ("partition 0% > p-1", "a side of the partition is empty; each needs an agent"),
        ("partition p-1 | p-9", "no agent or role matches 'p-9'"),
        ("latency 5ms p-9 > p-1", "no agent or role matches 'p-9'"),
        ("loss 5% p-1 > p-1", "p-1 > p-1 names no link; the two sides must differ"),
        ("duplicate 5% p-1 - p-1", "names no link"),
        ("reorder 5% p-1 > p-9", "no agent or role matches"),
        ("bandwidth 5kB/s p-9 > p-1", "no agent or role matches"),
        ("skew p-9 +1s", "no agent or role matches"),
        ("slow p-9 2x", "no agent or role matches"),
        ("byzantine p-9 liar", "no agent or role matches"),
        ("byzantine p-1 lier", "theatre has no misbehaviour 'lier'; did you mean liar?"),
        ("byzantine p-1 zombie", "theatre has no misbehaviour 'zombie'; its modes are honest, liar, mute"),
        ("drop m999", "no message m999 is in flight; it has arrived or has not been sent yet"),
        ("deliver m999", "no message m999 is in flight"),
        ("duplicate m999", "no message m999 is in flight"),
        ("edit m999 value=1", "no message m999 is in flight"),
        ("tell p-1,p-2 hello", "column 9: expected a space after PUPPET, found ','"),
        ("tell p-* hello", "there is no agent 'p-*'; did you mean 'p-4'?"),
        ("tell p-9 hello", "there is no agent 'p-9'; did you mean 'p-4'?"),
        ("tell 3 hello", "there is no agent '3'"),
        ("tell p-1 forbidden", "that may not be said; say something else"),
        ("drill p-1 soon", "column 11: expected a time such as 250ms or 1.5s, found 'soon'"),
        ("dance p-1", "column 1: there is no command 'dance'"),
        ("at 1ms crash p-1", "1ms is past; it is already 10ms"),
        ("at event 2 crash p-1", "event 2 is past; 8 events have happened"),
    ],
)
def test_an_invalid_command_gives_the_reason_and_changes_nothing(command: str, why: str) -> None:
    sim = puppet_run(4)
    sim.agent(0).ctx.send(1, "hello")
    sim.agent(2).ctx.set_timer("tea", 99 * MS)
    sim.run(until=0.01)
    sim.apply("freeze p-3")
    sim.apply("crash p-4")
    sim.apply("slow p-2 2x")
    assert why in refusal(sim, command)


def test_a_refusal_is_recorded_as_a_note() -> None:
    sim = puppet_run(2)
    refusal(sim, "thaw p-1")
    [note] = sim.trace.events()[-1:]
    assert (note.kind, note.note) == ("refused", True)
    assert note.summary == "thaw p-1: cannot thaw: p-1 is up"


def test_a_refused_command_does_not_shift_the_draws_of_later_ones() -> None:
    sim, other = busy_run(20), busy_run(20)
    refusal(sim, "crash 99")
    refusal(sim, "crash 3 of nobody")
    sim.apply("crash 30%")
    other.apply("crash 30%")
    assert observable_state(sim)["health"] == observable_state(other)["health"]
    assert sim.digest == other.digest


def test_a_refused_scheduled_command_stops_the_run_once() -> None:
    sim = puppet_run(2)
    sim.schedule("at 5ms crash p-9")
    sim.schedule("at 7ms crash p-2")
    sim.agent(0).ctx.set_timer("tea", 6 * MS)
    with pytest.raises(CommandError, match="at 5ms crash p-9: no agent or role matches 'p-9'"):
        sim.run(until=1)
    assert sim.now == 5 * MS
    sim.run(until=1)
    assert log_of(sim, 0) == [(6 * MS, "timer", "tea")]
    assert sim.commands == ["at 7ms crash p-2"]
    other = puppet_run(2)
    other.agent(0).ctx.set_timer("tea", 6 * MS)
    other.schedule("at 7ms crash p-2")
    other.run(until=1)
    assert other.digest == sim.digest


def test_a_share_that_rounds_to_zero_still_selects_an_agent() -> None:
    sim = puppet_run(4)
    for command in ("crash 0%", "leave 0%", "slow 0% 2x", "skew 0% +1s", "byzantine 0% liar", "crash 0% of p-*"):
        sim.apply(command)
    assert sim.alive() == sim.agents


# --- whom ----------------------------------------------------------------------------------------


def test_a_command_affects_only_the_agents_it_applies_to() -> None:
    sim = puppet_run(4)
    sim.apply("crash p-1")
    sim.apply("crash *")
    sim.apply("restart p-1,p-2")
    sim.apply("freeze *")
    sim.apply("thaw *")
    assert [entry[1:] for entry in log_of(sim, 0)] == [("restart",)]
    assert [str(sim.health(agent)) for agent in range(4)] == ["up", "up", "crashed", "crashed"]


def test_each_command_draws_its_own_random_agents_from_the_seed() -> None:
    def fallen(seed: int, *commands: str) -> list[int]:
        sim = puppet_run(40, seed=seed)
        for command in commands:
            sim.apply(command)
        return [agent for agent in range(40) if not sim.lifecycle.is_alive(agent)]

    assert fallen(1, "crash 25%") == fallen(1, "crash 25%")
    assert len(fallen(1, "crash 25%")) == 10
    assert fallen(1, "crash 25%") != fallen(2, "crash 25%")
    both = fallen(1, "crash 5", "crash 5")
    assert len(both) > len(fallen(1, "crash 5"))


def test_the_sides_of_a_partition_are_drawn_without_overlap() -> None:
    sim = puppet_run(40)
    sim.apply("loss 100% 3 > 3")
    sources, targets = ({pair[end] for pair in sim.network.links} for end in (0, 1))
    assert len(sources) == len(targets) == 3
    assert sources != targets


# --- one message ----------------------------------------------------------------------------------


def test_a_message_is_delivered_after_a_delay() -> None:
    sim = puppet_run(3, latency=0.02)
    number = sim.agent(0).ctx.send(1, "late")
    sim.run(until=0.005)
    sim.apply(f"deliver m{number} in 300ms")
    sim.run(until=1)
    assert log_of(sim, 1) == [(305 * MS, "message", 0, "late")]


def test_a_message_is_dropped_delivered_or_duplicated_by_its_number() -> None:
    sim = puppet_run(3, latency=0.02)
    numbers = [sim.agent(0).ctx.send(1, f"message {number}") for number in range(4)]
    sim.run(until=0.005)
    sim.apply(f"drop m{numbers[0]}")
    sim.apply(f"deliver m{numbers[1]}")
    sim.apply(f"duplicate m{numbers[2]}")
    sim.run(until=1)
    assert log_of(sim, 1) == [
        (5 * MS, "message", 0, "message 1"),
        (20 * MS, "message", 0, "message 2"),
        (20 * MS, "message", 0, "message 3"),
        (20 * MS, "message", 0, "message 2"),
    ]
    assert sim.messages == {"sent": 4, "delivered": 4, "dropped": 1, "duplicated": 1}


def test_deliver_overrides_loss_and_partitions() -> None:
    sim = puppet_run(2, loss=1.0)
    lost = sim.agent(0).ctx.send(1, "lost")
    sim.apply("loss 0%")
    cut = sim.agent(0).ctx.send_expiring(1, "cut", 50 * MS)
    sim.apply("partition p-1 | p-2")
    assert [Kind(event[4]) for event in in_flight(sim)] == [Kind.CUT, Kind.CUT]
    sim.apply(f"deliver m{lost}")
    sim.apply(f"deliver m{cut}")
    sim.run(until=1)
    assert received_messages(sim, 1) == ["lost", "cut"]


def test_partition_periods_are_restored_by_a_rewind() -> None:
    sim = puppet_run(3)
    for moment, command in ((1, "partition p-1 | p-2"), (2, "partition p-1 | p-3"), (3, "heal"), (4, "heal")):
        sim.run(until=moment)
        sim.apply(command)
    sim.run(until=5)
    before = sim.checkpoint()
    sim.apply("partition p-2 | p-3")
    ends = [(one.start, one.end, len(one.cuts)) for one in sim.network.outages]
    assert ends == [(1000 * MS, 3000 * MS, 2), (5000 * MS, -1, 1)]
    sim.restore(before)
    assert len(sim.network.outages) == 1


def test_delivered_messages_and_timers_are_not_in_flight() -> None:
    sim = puppet_run(2)
    number = sim.agent(0).ctx.send(1, "hello")
    sim.agent(0).ctx.set_timer("tea", 99 * MS)
    sim.run(until=0.01)
    for name in (f"m{number}", f"m{number + 1}"):
        assert "is in flight" in refusal(sim, f"drop {name}")


@dataclass(frozen=True)
class Bid:
    price: int
    item: str = "lamp"


class Point(NamedTuple):
    x: int
    y: int


@pytest.mark.parametrize(
    ("message", "change", "edited"),
    [
        (Parcel(), "label=urgent size=7", Parcel(7, "urgent")),
        (Parcel(), 'label="two words"', Parcel(100, "two words")),
        (("vote", 3, True), "1=4", ("vote", 4, True)),
        (("vote", 3, True), "2=false 0=veto", ("veto", 3, False)),
        (Point(1, 2), "y=5", Point(1, 5)),
        (Bid(7), "price=9", Bid(9)),
        ({"kind": "rose", "by": 1}, "by=2", {"kind": "rose", "by": 2}),
        ("text", 'value="other text"', "other text"),
        (7, "value=8", 8),
    ],
)
@pytest.mark.parametrize("wrapped", [False, True], ids=["direct", "in an envelope"])
def test_a_message_is_edited(message: Any, change: str, edited: Any, wrapped: bool) -> None:
    sim = puppet_run(2)
    ctx = sim.agent(0).ctx
    number = ctx.send_expiring(1, message, 9 * MS) if wrapped else ctx.send(1, message)
    sim.apply(f"edit m{number} {change}")
    sim.run(until=1)
    assert received_messages(sim, 1) == [edited]
    assert type(received_messages(sim, 1)[0]) is type(edited)


def test_an_edited_message_may_be_out_of_bounds_at_any_depth() -> None:
    sim = puppet_run(2)
    number = sim.agents[0].ctx.send(1, Bounded(3, (Held(1),)))
    sim.apply(EditMessage(number, {"size": -1, "held": [{"size": 99}, {"size": -7}]}))
    event = sim.calendar.find(number)
    assert event is not None
    assert event[5] == Bounded(-1, (Held(99), Held(-7)))
    assert not is_well_formed(event[5])
    for wrong in ([{"size": "big"}], [{}], 7):
        with pytest.raises(CommandError, match="invalid value for the message"):
            sim.apply(EditMessage(number, {"held": wrong}))


@pytest.mark.parametrize(
    ("message", "change", "why"),
    [
        (Parcel(), "colour=red", "the message has no field 'colour'; its fields are size, label"),
        (Parcel(), "size=big", "invalid value for the message: expected `int`, got `str`"),
        (Parcel(), "size=7 label=5", "invalid value for the message: expected `str`, got `int`"),
        (("vote", 3), "2=1", "the message has no field '2'; its fields are 0, 1"),
        (("vote", 3), "²=1", "the message has no field '²'"),
        (("vote", 3), "value=1", "the message has no field 'value'"),
        (Point(1, 2), "z=5", "the message has no field 'z'; its fields are x, y"),
        (Bid(7), "colour=red", "the message has no field 'colour'; its fields are price, item"),
        ({"kind": "rose"}, "by=2", "the message has no field 'by'; its fields are kind"),
        ("text", "text=other", "the message is a single value; edit it as value=…"),
        ("text", "value=1 other=2", "the message is a single value"),
    ],
)
def test_an_edit_of_the_wrong_shape_is_refused(message: Any, change: str, why: str) -> None:
    sim = puppet_run(2)
    number = sim.agent(0).ctx.send(1, message)
    assert why in refusal(sim, f"edit m{number} {change}")
    sim.run(until=1)
    assert received_messages(sim, 1) == [message]


# --- a scenario's own -----------------------------------------------------------------------------


def test_scenario_commands_receive_ids_microseconds_and_numbers() -> None:
    sim = puppet_run(3)
    sim.apply("tell p-2 what you   like # but not this")
    sim.apply("drill p-1,p-3 5ms 2")
    sim.apply("drill p-2 1s")
    sim.run(until=2)
    assert received_messages(sim, 1) == ["what you   like"]
    drilled = [(5 * MS, "timer", "drill 0"), (10 * MS, "timer", "drill 1")]
    assert log_of(sim, 0) == log_of(sim, 2) == drilled
    assert log_of(sim, 1, "timer") == [(1_000 * MS, "timer", "drill 0")]


def test_a_command_is_the_cause_of_the_messages_it_sends() -> None:
    sim = puppet_run(3)
    sim.apply("drill p-1 5ms")
    command = sim.events
    sim.run(until=1)
    assert [event.summary for event in causes_of_event(sim, sim.events)] == ["drill p-1 5ms", "drill 0"]
    assert causes_of_event(sim, sim.events)[0].index == command


# --- when -----------------------------------------------------------------------------------------


def test_a_command_may_be_text_data_or_data_with_a_time() -> None:
    sim = puppet_run(3)
    crash = Crash(Selector((SelectorTerm("p-1"),)))
    sim.apply(crash)
    sim.schedule(crash.__class__(Selector((SelectorTerm("p-2"),))), at=5 * MS)
    sim.schedule(ScheduledCommand(Crash(Selector((SelectorTerm("p-3"),))), at=7 * MS))
    sim.apply("# only a comment")
    sim.apply("")
    sim.run(until=1)
    assert sim.commands == ["at event 3 crash p-1", "at 5ms crash p-2", "at 7ms crash p-3"]


def test_a_command_runs_before_other_events_at_the_same_time() -> None:
    sim = puppet_run(2)
    sim.agent(0).ctx.send(1, "just too late")
    sim.schedule("at 1ms crash p-2")
    sim.run(until=1)
    assert received_messages(sim, 1) == []


def test_commands_at_the_same_time_keep_their_order() -> None:
    sim = puppet_run(2)
    for command in ("at 5ms crash p-1", "at 5ms restart p-1", "at 2ms freeze p-2", "at 5ms thaw p-2"):
        sim.schedule(command)
    sim.run(until=1)
    assert sim.commands == ["at 2ms freeze p-2", "at 5ms crash p-1", "at 5ms restart p-1", "at 5ms thaw p-2"]


def test_a_command_at_an_event_runs_right_after_it() -> None:
    sim = puppet_run(2)
    sim.agent(0).ctx.send(1, "a")
    sim.agent(0).ctx.send(1, "b")
    sim.schedule("at event 3 crash p-2")
    sim.run(until=1)
    assert received_messages(sim, 1) == ["a"]
    assert [event.kind for event in sim.trace.events() if not event.note] == [
        "start",
        "start",
        "deliver",
        "command",
        "dropped",
    ]


def test_a_command_for_an_event_that_never_happens_stays_pending() -> None:
    sim = puppet_run(2)
    sim.agent(0).ctx.send(1, "a")
    sim.schedule("at event 99 crash p-2")
    assert sim.over == ""
    sim.finish()
    assert sim.over == "no events are left"
    assert (sim.now, sim.commands) == (1 * MS, [])


def test_a_step_is_one_event_or_one_command() -> None:
    sim = puppet_run(2)
    sim.agent(0).ctx.send(1, "a")
    sim.schedule("at 1ms freeze p-1")
    sim.schedule("at 4s thaw p-1")
    steps = []
    while sim.step():
        steps.append((sim.now, sim.trace.events()[-1].index, len(sim.commands)))
    assert steps == [(1 * MS, 3, 1), (1 * MS, 4, 1), (4_000 * MS, 5, 2)]
    assert not sim.step()
    assert sim.now == 4_000 * MS


def test_a_command_event_carries_only_the_command() -> None:
    sim = puppet_run(2)
    sim.agent(0).ctx.send(1, Do((("set_timer", "tea", 5 * MS),)))
    before, digest = sim.messages, sim.digest
    sim.apply("loss 0%")
    assert sim.messages == before
    assert sim.digest != digest
    event = sim.trace.event(sim.events)
    assert event is not None
    assert (event.kind, event.summary, event.agent, event.cause) == ("command", "loss 0%", "", None)
    assert len(in_flight(sim)) == 1


@pytest.mark.parametrize(
    ("command", "text"),
    [
        ("partition p-1 | p-2", "{p-1} | {p-2}, but still connected through other agents"),
        ("partition p-1 | p-2,p-3", "{p-2, p-3} | {p-1}"),
        ("partition p-1 > p-2,p-3", "p-2, p-3 receive nothing from p-1"),
        ("latency 5ms..9ms", "latency 5ms..9ms"),
        ("latency default p-1 > p-2", "latency default p-1 > p-2"),
        ("loss 2.5% p-1 - *", "loss 2.5% p-1 - *"),
        ("bandwidth 64kB/s", "bandwidth 64kB/s"),
        ("bandwidth off", "bandwidth unlimited"),
    ],
)
def test_network_changes_are_recorded_as_notes(command: str, text: str) -> None:
    sim = puppet_run(3)
    sim.apply(command)
    note = sim.trace.events()[-1]
    assert (note.note, note.summary) == (True, text)


def test_healing_a_connected_network_records_nothing() -> None:
    sim = puppet_run(3)
    sim.apply("partition p-1 | p-2")
    sim.apply("heal")
    assert sim.trace.events()[-1].kind == "heal"
    sim.apply("heal")
    assert sim.trace.events()[-1].kind == "command"
    assert sim.commands[1:] == ["at event 4 heal", "at event 5 heal"]


def test_a_partition_among_crashed_agents_is_still_recorded() -> None:
    sim = puppet_run(3)
    sim.apply("crash p-1,p-2")
    sim.apply("partition p-1 | p-2")
    assert sim.trace.events()[-1].summary == "{p-1} | {p-2}"


def test_try_command_reports_whether_a_command_was_accepted() -> None:
    sim = puppet_run(2)
    assert try_command(sim, "crash p-1")
    assert not try_command(sim, "crash p-1")


# --- whom a misbehaviour is for -------------------------------------------------------------------


@pytest.mark.parametrize(
    ("who", "skipped", "silent"),
    [("c-1", "c-1", []), ("r1,c-1", "c-1", ["r1"]), ("client", "c-1, c-2, c-3 and 2 more", [])],
)
def test_agents_of_another_role_are_skipped_with_a_warning(who: str, skipped: str, silent: list[str]) -> None:
    sim = launch("pbft", {"clients": 5}, 1)
    sim.apply(f"byzantine {who} silent")
    assert sim.warnings == (f"at 0s: skipped {skipped}: the Byzantine mode silent applies only to the role replica",)
    assert [agent.name for agent in sim.agents if agent.mode != "honest"] == silent
    assert len(sim.commands) == 1


def test_a_misbehaviour_that_fits_no_agent_in_the_run_warns() -> None:
    sim = launch("hybrid", {"mode": "committee"}, 1)
    sim.apply("byzantine miner-1 surrounds")
    assert sim.warnings == ("at 0s: skipped miner-1: the Byzantine mode surrounds applies to no agent in this run",)


def test_a_warning_is_an_event_line_and_a_key_event() -> None:
    sim = launch("pbft", {}, 1)
    sim.apply("byzantine c-1 silent")
    note = sim.trace.notes[-1]
    assert event_line(sim, sim.trace.describe_note(note)).text.startswith("Warning: skipped c-1: ")
    assert engine_key_event(note, "").text.startswith("skipped c-1: ")


def test_rewinding_removes_a_warning() -> None:
    sim = launch("pbft", {}, 1)
    before = sim.checkpoint()
    sim.apply("byzantine c-1 silent")
    after = sim.checkpoint()
    sim.restore(before)
    assert not sim.warnings
    sim.restore(after)
    assert len(sim.warnings) == 1


@pytest.mark.parametrize(("who", "count"), [("*", 4), ("3", 3), ("50%", 2)])
def test_a_misbehaviour_without_named_agents_applies_to_its_role(who: str, count: int) -> None:
    sim = launch("pbft", {"clients": 8}, 1)
    sim.apply(f"byzantine {who} silent")
    assert [agent.role for agent in sim.agents if agent.mode == "silent"] == ["replica"] * count


# --- joining during a partition -------------------------------------------------------------------


@pytest.mark.parametrize(
    ("sides", "blocked"),
    [
        ("p-1 | *", {(0, 3), (3, 0)}),
        ("* | p-2", {(1, 3), (3, 1)}),
        ("p-1 > *", {(0, 3)}),
        ("* > p-1", {(3, 0)}),
        ("p-1 | p-2,p-3", set()),
    ],
)
def test_a_new_agent_joins_the_wildcard_side(sides: str, blocked: set[tuple[int, int]]) -> None:
    sim = puppet_run()
    sim.apply(f"partition {sides}")
    before, cuts = sim.checkpoint(), list(sim.network.cuts)
    for _ in range(2):
        sim.apply("join")
        assert {link for one in range(3) for link in ((one, 3), (3, one)) if sim.network.blocks(*link)} == blocked
        assert sim.network.outages[-1].cuts == tuple(sim.network.cuts)
        sim.restore(before)
        assert sim.network.cuts == cuts


@pytest.mark.parametrize(
    ("command", "error"),
    [
        ("heal p-1 | p-2", "the network is not partitioned"),
        (ScenarioCommand("tell", ("p-1", "\ud83d")), "half of a surrogate pair"),
    ],
)
def test_a_refusal_gives_its_reason_and_counts_no_event(command: Any, error: str) -> None:
    sim = puppet_run()
    before = sim.events, sim.digest
    with pytest.raises(CommandError, match=error):
        sim.apply(command)
    assert (sim.events, sim.digest) == before


def test_a_command_of_another_scenario_is_refused() -> None:
    command = parse("tell p-1 fame", {spec.name: spec for spec in PuppetScenario.commands})
    with pytest.raises(CommandError, match="gossip has no command 'tell'"):
        launch("gossip", {"agents": 3}, 1).apply(command)


def test_a_join_that_fails_partway_keeps_the_new_agents_and_fails_the_run() -> None:
    class OneSpareName(PuppetScenario):
        def next_name(self, role: str, number: int) -> str:
            return "spare"

    sim = Simulation(OneSpareName())
    sim.apply("join 3")
    (failure,) = sim.failures
    assert sim.names[3:] == ["spare"] and failure.error.startswith("only 1 of 3 could join")
