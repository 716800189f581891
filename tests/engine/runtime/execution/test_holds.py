"""`hold`, `unhold` and `fire`."""

import pytest
from msgspec.structs import replace

from engine.base.duration import MILLISECOND, SECOND
from engine.base.errors import CommandError
from engine.runtime.execution.holds import HoldRule
from engine.runtime.liveness.stalls import stall_of
from engine.views.badges import active_faults
from engine.views.messages.sequence import sequence_of
from engine.views.messages.traffic import latest_messages
from scenarios.launch import launch
from tests.support.engine import Do, Parcel, S, log_of, puppet, puppet_run, received_messages


def given(*commands, agents=3):
    sim = puppet_run(agents)
    for command in commands:
        sim.apply(command)
    return sim


def labels(sim, agent):
    return [message.label[-1] for message in received_messages(sim, agent) if isinstance(message, Parcel)]


def test_a_hold_applies_to_messages_in_flight_and_to_later_ones():
    sim = given(
        "parcel p-1 p-2 1 1", "hold parcel * > p-2", "parcel p-3 p-2 1 2", "parcel p-1 p-3 1 1", "send p-1 p-2 hi"
    )
    sim.run()
    assert (received_messages(sim, 1), labels(sim, 2)) == (["hi"], ["1"])
    assert sim.holds.describe() == "3 messages" and sim.messages["delivered"] == 2
    sim.apply("unhold")
    sim.run()
    assert [(entry[2], entry[3].label[-1]) for entry in log_of(sim, 1)[1:]] == [(0, "1"), (2, "1"), (2, "2")]
    assert sim.messages == {"sent": 5, "delivered": 5, "dropped": 0, "duplicated": 0}
    assert not sim.holds.is_active


def test_unhold_can_end_a_part_of_a_hold():
    sim = given("hold parcel", "hold timers", "parcel p-1 p-2 1 1", "parcel p-1 p-3 1 1", "drill p-2 1ms")
    sim.run()
    sim.apply("unhold parcel * > p-2")
    sim.apply("parcel p-3 p-2 1 1")
    sim.run()
    assert (labels(sim, 1), labels(sim, 2), sim.holds.describe()) == (["1", "1"], [], "1 message and 1 timer")
    sim.apply("unhold parcel")
    assert [rule.text for rule in sim.holds.rules] == ["hold timers"]


def test_one_message_is_held_and_delivered_by_its_number():
    sim = given("parcel p-1 p-2 1 2", "hold m4")
    sim.run()
    assert labels(sim, 1) == ["2"] and not sim.holds.rules
    sim.apply("hold parcel")
    sim.apply("deliver m4")
    sim.run()
    assert labels(sim, 1) == ["2", "1"]


def test_a_hold_on_all_agents_includes_those_that_join_later():
    sim = given("hold parcel p-1 > *", "join", "parcel p-1 p-4 1 1")
    sim.run()
    assert sim.holds.describe() == "1 message"


def test_a_held_message_survives_a_crash_of_its_receiver_but_not_a_partition():
    sim = given("hold parcel", "parcel p-1 p-2 1 1", "parcel p-1 p-3 1 1", "crash p-2")
    sim.run()
    for command in ("restart p-2", "partition p-1 | p-3", "unhold"):
        sim.apply(command)
    sim.run()
    assert (labels(sim, 1), labels(sim, 2), sim.messages["dropped"]) == (["1"], [], 1)


def test_a_message_in_an_envelope_is_named_by_its_content():
    sim = given("hold parcel")
    puppet(sim, 0).ctx.send_acknowledged(1, Parcel(), timeout=SECOND)
    sim.apply("drop ack p-2 > p-1")
    sim.run(until=0.5)
    assert received_messages(sim, 1) == []
    sim.apply("deliver parcel")
    sim.run(until=0.6)
    assert received_messages(sim, 1) == [Parcel()] and sim.commands[-1].endswith("drop ack p-2 > p-1")


@pytest.mark.parametrize("ending", ["crash p-1", "leave p-1", "drill p-1 1s"])
def test_a_held_timer_that_is_cancelled_never_expires(ending):
    sim = given("hold timers", "drill p-1 1ms")
    sim.run()
    sim.apply(ending)
    assert not sim.holds.held
    sim.apply("unhold")
    sim.run(until=0.5)
    assert log_of(sim, 0, "timer") == []


def test_held_work_has_none_left_and_completes_after_a_thaw():
    sim = given("hold timers")
    puppet(sim, 0).on_message(0, Do((("work", "job", MILLISECOND),)))
    sim.run(until=1)
    assert puppet(sim, 0).ctx.remaining_work("job") == 0
    for command in ("freeze p-1", "unhold", "at 2s thaw p-1"):
        sim.apply(command)
    sim.run()
    assert log_of(sim, 0, "timer") == [(2 * SECOND, "timer", "job")] and not sim.failures


def test_fire_takes_the_next_timer_and_advances_only_the_monotonic_clock():
    sim = given("drill p-1 1s 2", "fire p-1")
    ctx = puppet(sim, 0).ctx
    sim.step()
    assert log_of(sim, 0) == [(0, "timer", "drill 0")]
    assert (ctx.steady, ctx.now, active_faults(sim)) == (SECOND, 0, ())
    sim.run()
    assert log_of(sim, 0)[1:] == [(2 * SECOND, "timer", "drill 1")] and not ctx.is_timer_fired


@pytest.mark.parametrize("name", ["election", "ELECTION", "election timer check"])
def test_a_fired_election_timer_starts_an_election_despite_recent_heartbeats(name):
    sim = launch("raft", {"servers": 3, "rate": 0}, 0)
    sim.run(until=1)
    follower = next(agent for agent in sim.agents if agent.raft_state == "follower")
    term = follower.term
    sim.apply(f"fire {follower.name} {name}")
    sim.step()
    assert (follower.raft_state, follower.term) == ("candidate", term + 1)


def test_a_kind_that_the_protocol_lacks_is_refused():
    sim = launch("pbft", {}, 0)
    for verb in ("hold", "drop"):
        with pytest.raises(CommandError, match="pbft has no kind of message 'prepar'; did you mean 'prepare'"):
            sim.apply(f"{verb} prepar")
    assert not sim.pending and not sim.holds.rules


@pytest.mark.parametrize(
    ("scenario", "words", "label"), [("auction", '"call for proposals"', "cfp"), ("pow", "announcement", "inv")]
)
def test_the_plain_words_of_a_kind_are_refused_with_the_name_that_commands_accept(scenario, words, label):
    sim = launch(scenario, {}, 0)
    for verb in ("hold", "drop"):
        with pytest.raises(CommandError, match=f"has no kind of message .*; commands call it '{label}'"):
            sim.apply(f"{verb} {words}")
    sim.apply(f"hold {label}")
    assert sim.holds.rules


def test_a_run_that_holds_something_is_neither_stalled_nor_finished_and_is_inconclusive():
    sim = launch(
        "pbft", {"clients": 1, "requests": 1}, 0, "hold commit\nhold timers r*\nhold timers c-1 retransmit", record=True
    )
    sim.finish(until=60)
    assert (sim.over, stall_of(sim)) == ("", None)
    assert "with 12 messages and" in sim.evidence()["inconclusive"]
    assert "every-request-is-answered pending" in sim.evidence()["inconclusive"]
    (badge,) = active_faults(sim)
    assert badge.text.startswith("▷ hold commit; hold timers r*; …: ") and badge.brief.startswith("12 messages and")
    held = [event for event in sim.trace.events() if event.kind == "held" and event.peer]
    assert {arrow.reason for arrow in sequence_of(sim, held).items} == {"held by a command"}
    assert all(message.source != message.target for message in latest_messages(sim, 100))
    sim.apply("unhold")
    sim.finish()
    assert sim.over.startswith("the request completed") and sim.evidence()["inconclusive"] is None


@pytest.mark.parametrize(("held", "problem"), [("commit", "and 1 request not answered; "), ("commit * > r3", None)])
def test_a_run_that_ends_before_its_work_is_overdue_is_inconclusive_only_if_work_waits(held, problem):
    sim = launch("pbft", {"clients": 1, "requests": 1}, 0, f"hold timers\nhold {held}\nfire c-1")
    sim.finish()
    reason = sim.evidence()["inconclusive"]
    assert sim.holds.held and (reason is None if problem is None else problem in reason)


@pytest.mark.integration
@pytest.mark.parametrize(("reads", "names_the_timer"), [("lease", True), ("read-index", False)])
def test_a_violation_names_a_fired_timer_only_if_the_protocol_assumes_bounded_clocks(reads, names_the_timer):
    sim = launch("raft", {"servers": 3, "reads": reads}, 0, "fire s2 election")
    sim.run(until=0.1)
    sim.invariant_checker.record_violation("election-safety", "two leaders")
    detail = sim.invariant_checker.broken["election-safety"].detail
    assert ("a timer of s2 was fired early at 0s, which breaks" in detail) == names_the_timer


@pytest.mark.integration
def test_firing_an_owners_lease_timer_causes_a_violation_that_names_the_assumption():
    sim = launch("negotiation", {}, 0, "when acquired hold timers owner\nfire owner expire leases")
    sim.finish(until=30)
    assert "assumption of bounded clocks" in sim.invariant_checker.broken["no-over-allocation"].detail


@pytest.mark.parametrize(
    ("wide", "narrow"),
    [
        ({}, {"name": "ping"}),
        ({}, {"senders": frozenset({0})}),
        ({"receivers": frozenset({0, 1})}, {"receivers": frozenset({0})}),
        ({"both_ways": True}, {}),
    ],
)
def test_a_rule_covers_only_narrower_rules_of_its_type(wide: dict, narrow: dict) -> None:
    outer, inner = HoldRule("", **wide), HoldRule("", **narrow)
    assert outer.covers(inner) and not inner.covers(outer) and not outer.covers(replace(inner, is_for_timers=True))


def test_everything_is_held_only_with_rules_for_messages_and_timers() -> None:
    sim = puppet_run()
    for command, is_everything in (("hold *", False), ("hold timers", True)):
        sim.apply(command)
        assert sim.holds.holds_everything == is_everything


def test_firing_work_does_not_advance_the_clock() -> None:
    sim = puppet_run()
    ctx = sim.agents[0].ctx
    ctx.work("a", S)
    sim.holds.fire(ctx.timers["a"])
    assert (ctx.steady, sim.holds.clock_hint) == (0, "")


@pytest.mark.parametrize("mining", ["real", "sampled"])
def test_a_fired_timer_that_its_agent_restarts_first_still_expires(mining):
    params = {"miners": 2, "transactions": 0, "attacker": "selfish", "mining": mining}
    sim = launch("pow", params, 1, "hold timers\nfire miner-2 find\nfire miner-2 find")
    sim.run(until=0)
    assert sim.meters.value("mined") == 2


def test_a_fired_timer_that_a_command_restarts_still_expires():
    sim = launch("pow", {"miners": 2, "transactions": 0}, 1, "hold timers")
    sim.run(until=0)
    sim.apply("fire miner-2 find")
    sim.apply("reseed 5")
    sim.run(until=0)
    assert sim.meters.value("mined") == 1


def test_a_fired_timer_that_is_cancelled_is_reported():
    sim = launch("raft", {"rate": 0}, 1, "hold timers")
    sim.run(until=0)
    sim.apply("fire s1 election")
    sim.apply("crash s1")
    warnings = [note.data["text"] for note in sim.trace.notes if note.kind == "command-warning"]
    assert warnings == ["s1's timer “election” was cancelled before it could expire"]


def test_a_held_message_cannot_be_held_again():
    sim = puppet_run()
    number = sim.agents[0].ctx.send(1, "a")
    sim.apply(f"hold m{number}")
    sim.run(until=1)
    with pytest.raises(CommandError, match=f"m{number} is already held"):
        sim.apply(f"hold m{number}")
