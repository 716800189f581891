"""Steps: commands that wait, and the lines that follow them."""

import random
import re

import pytest

from engine.base.commands.completion import complete
from engine.base.commands.vocabulary import DropMessage
from engine.base.duration import SECOND
from engine.base.errors import CommandError
from engine.runtime.events import MESSAGE
from engine.runtime.execution import matching
from engine.runtime.execution.pending_words import pending_words
from scenarios.launch import launch, launch_side
from scenarios.presets import with_preset
from scenarios.registry import find, names
from tests.support.engine import PuppetScenario, log_of, received_messages

SEEDS = range(5)
ONE_REQUEST = {"clients": 1, "requests": 1}


def scripted(script):
    return launch(PuppetScenario, {"latency": 0.001, "latency_model": "constant"}, 1, script)


def executed(sim):
    return [re.sub(r"^at (event )?\S+ ", "", text) for text in sim.commands]


# Sequences


def test_a_step_delays_the_untimed_lines_below_it_and_they_see_its_effect():
    sim = scripted("send p-1 p-3 early\nat 1s parcel p-1 p-2 1 1\ndeliver parcel\ncrash p-2\nat 500ms heal")
    sim.run(until=0.9)
    assert executed(sim) == ["send p-1 p-3 early", "heal"]
    sim.finish()
    assert [entry[:2] for entry in log_of(sim, 1)] == [(SECOND, "message"), (SECOND, "crash")]
    assert not sim.warnings


def test_a_step_with_a_time_starts_to_wait_then():
    sim = scripted("at 1s drop text\ncrash p-3\nsend p-1 p-2 never\nat 0 send p-1 p-2 first\nat 2s send p-1 p-2 second")
    sim.finish()
    assert received_messages(sim, 1) == ["first", "never"] and log_of(sim, 2) == [(2 * SECOND, "crash")]


def test_a_step_waits_for_every_named_agent_and_takes_the_oldest_message_of_each_link():
    sim = scripted("hold parcel\nparcel p-1 p-2 1 2\nat 1s parcel p-1 p-3 1 2\ndrop parcel p-1 > p-2,p-3\nunhold")
    sim.finish()
    assert executed(sim)[2:] == ["drop parcel p-1 > p-2", "parcel p-1 p-3 1 2", "drop parcel p-1 > p-3", "unhold"]
    assert [[one.label for one in received_messages(sim, agent)] for agent in (1, 2)] == [["parcel 2"], ["parcel 2"]]


def test_a_glob_includes_the_agents_that_have_not_started_yet():
    sim = launch("pow", {"miners": 3}, 0, "fire miner-* find")
    sim.run(until=0)
    assert [agent.tree.tip.height for agent in sim.agents] == [1, 1, 1]


def test_typed_steps_wait_independently_and_other_commands_do_not_wait():
    sim = scripted("")
    for command in ("when p-2 crashed restart p-2", "when p-1 crashed crash p-2", "then freeze p-3", "crash p-1"):
        sim.apply(command)
    sim.run()
    assert executed(sim) == ["crash p-1", "crash p-2", "freeze p-3", "restart p-2"]


def test_cancel_removes_waiting_steps():
    sim = scripted("drop parcel\ncrash p-1\nat 1s cancel\nat 500ms heal")
    sim.finish()
    assert not sim.pending and not sim.warnings and executed(sim) == ["heal", "cancel"]


def test_a_condition_on_the_time_needs_no_event_and_does_not_depend_on_pauses():
    whole, paused = (scripted("when time >= 2s crash p-1\nwhen time > 3s restart p-1") for _ in range(2))
    whole.finish()
    for tenths in range(0, 50, 7):
        paused.run(until=tenths / 10)
    assert whole.commands == paused.commands == ["at 2s crash p-1", "at 3.000001s restart p-1"]


def test_when_counts_notes_from_its_turn_and_keeps_the_count_in_a_checkpoint():
    sim = scripted("crash p-3\nwhen crash 2 times restart *\nat 1s crash p-1\nat 2s crash p-2")
    sim.run(until=1.5)
    assert len(sim.commands) == 2
    other = scripted("")
    other.restore(sim.checkpoint())
    other.run()
    assert other.commands[-1] == "at event 6 restart *"


@pytest.mark.parametrize(("time", "expected"), [("500ms", ["restart p-1"]), ("1s", []), ("1.5s", [])])
def test_a_condition_whose_time_is_past_counts_the_notes_after_that_time(time, expected):
    sim = scripted("at 1s crash p-1")
    sim.run(until=2)
    sim.apply(f"at {time} when crash restart p-1")
    sim.run(until=3)
    assert executed(sim) == ["crash p-1", *expected]


def test_a_refused_step_names_its_line_and_passes_the_turn_on():
    sim = scripted("parcel p-1 p-2 1 1\nedit parcel colour=red\ncrash p-1")
    with pytest.raises(CommandError, match=r"script, line 2: .*no field 'colour'"):
        sim.finish()
    sim.finish()
    assert executed(sim)[-1] == "crash p-1"


@pytest.mark.parametrize("until", [None, 5])
@pytest.mark.parametrize(
    ("step", "reason"),
    [
        ("deliver commit r0 > r3", "pending instead: pre-prepare r0 > r3, pre-prepare r0 > r1, pre-prepare r0 > r2"),
        ("fire c-1 election", "pending instead: c-1 retransmit"),
        ('when "r3 view > 0" heal', "its condition is false, with 3 messages and 3 timers held"),
    ],
)
def test_a_step_that_never_runs_is_reported_with_its_line_and_what_was_pending(step, reason, until):
    sim = launch("pbft", ONE_REQUEST, 0, f"hold timers\nhold pre-prepare\nfire c-1\n{step}\nheal\nheal")
    sim.finish(until)
    assert sim.warnings == (f"script, line 4: “{step}” never ran, nor did the 2 commands after it; {reason}",)


def test_a_hold_that_held_nothing_is_reported():
    sim = launch("pbft", ONE_REQUEST, 0, "hold timers r0 electon")
    sim.finish()
    assert sim.warnings == ("“hold timers r0 electon” held nothing, because no such timer was due",)


# Faults and replays


@pytest.mark.parametrize("verb", ["drop {}", "duplicate {}", "edit {} seq=2"])
def test_a_fault_by_name_is_the_same_fault_as_by_number(verb):
    named = launch("pbft", ONE_REQUEST, 0, verb.format("PRE-PREPARE r0 > r2"), record=True)
    named.finish()
    index = int(named.commands[0].split()[2])
    resolved = named.trace.ring.at(index + 1)[MESSAGE]
    assert str(resolved) == verb.format(f"m{resolved.message}")
    numbered = launch("pbft", ONE_REQUEST, 0, f"at event {index} {resolved}", record=True)
    numbered.finish()
    assert named.digest == numbered.digest and named.fault_log.periods == numbered.fault_log.periods
    assert named.fault_log.commands == numbered.fault_log.commands
    assert isinstance(resolved, DropMessage) == verb.startswith("drop")


def test_scheduling_choices_start_no_fault_period():
    sim = launch("pbft", ONE_REQUEST, 0, "hold commit\nfire c-1\ndeliver commit r0 > r3\nunhold", record=True)
    sim.finish()
    assert len(sim.commands) == 4 and not sim.fault_log.periods and not sim.evidence()["faults"]


def test_a_step_that_waits_does_not_change_the_run():
    plain, waiting = (launch("pbft", {}, 0, script) for script in ("", "drop new-view\nwhen r1 view > 5 heal"))
    plain.run(until=2)
    waiting.run(until=2)
    assert plain.digest == waiting.digest and plain.events > 50


def random_choice(sim, rng):
    messages, timers = matching.pending_messages(sim), matching.pending_timers(sim, sim.present())
    choices = ["unhold"]
    if messages:
        pattern = matching.pattern_of_message(sim, rng.choice(messages))
        choices += [f"{verb} {pattern}" for verb in ("hold", "deliver", "drop", "duplicate")]
    if timers:
        pattern = matching.pattern_of_timer(sim, rng.choice(timers))
        choices += [f"fire {pattern}", f"hold timers {pattern}"]
    return rng.choice(choices)


@pytest.mark.integration
@pytest.mark.parametrize("name", names())
def test_any_pending_message_or_timer_can_be_named_and_the_run_repeats(name):
    kind, rng = find(name), random.Random(1)
    sim, replay = (launch_side(kind, with_preset(kind, "demo", {}), 1, 0) for _ in range(2))
    for count in range(1, 21):
        sim.run(events=rng.randrange(5, 25))
        sim.apply(random_choice(sim, rng))
        assert len(sim.user_commands) == count
        if count == 10:
            replay.restore(sim.checkpoint())
    sim.run(events=100)
    for command in sim.commands[10:]:
        replay.schedule(command)
    replay.run(events=sim.events - replay.events)
    assert replay.digest == sim.digest and not sim.failures


def test_completion_offers_what_is_pending():
    sim = launch("pbft", ONE_REQUEST, 0, "drop pre-prepare r0 > r1")
    while not sim.commands:
        sim.step()

    def completed(text):
        return complete(text, pending=lambda hint: pending_words(sim, hint))

    assert (
        completed("deliver ")[0] == "pre-prepare" and "commit" in completed("hold ") and "timers" in completed("hold ")
    )
    assert completed("drop m") == [f"m{event[1]}" for event in matching.pending_messages(sim)]
    assert completed("drop pre-prepare ") == ["r0", "*"]
    assert completed("drop pre-prepare r0 > ") == ["r2", "r3", "*"]
    assert completed("fire c-1 ") == ["retransmit"]
    assert "crash" in completed("when r3 view > 0 cr") and completed("when r3 up fire c-1 ") == ["retransmit"]


@pytest.mark.parametrize("links", ["p-1,p-2 > p-3", "p-3 - p-1,p-2"])
def test_a_step_waits_for_every_named_sender(links):
    sim = scripted(f"at 1s send p-1 p-3 a\nat 2s send p-1 p-3 b\nat 3s send p-2 p-3 c\ndrop text {links}")
    sim.finish()
    assert received_messages(sim, 2) == ["b"] and not sim.pending


def test_a_step_matches_an_old_message_once_its_sender_has_the_selected_attribute():
    sim = scripted("hold parcel\nparcel p-1 p-2 1 1\nat 1s send p-3 p-1 fame\ndrop parcel fame:1 > p-2\nunhold")
    sim.finish()
    assert executed(sim)[-2:] == ["drop parcel p-1 > p-2", "unhold"] and received_messages(sim, 1) == []


def test_a_step_that_waits_for_a_timer_of_a_crashed_agent_reports_the_crash():
    sim = scripted("crash p-1\nfire p-1")
    sim.finish()
    (warning,) = sim.warnings
    assert "p-1 is crashed" in warning
