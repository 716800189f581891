"""Which response is told for a fault, and when."""

import pytest

from engine.base.duration import NEVER
from engine.declarations.stories import Effect
from engine.runtime.observers.fault_kinds import EFFECTS, FaultKind
from scenarios.launch import launch
from tests.engine.runtime.stories.support import Requests, Retry, run, told

SILENCING_FAULTS = [
    "crash server-1",
    "freeze server-1",
    "leave server-1",
    "partition server-1 | *",
    "partition server-1 > *",
    "partition * > server-1",
    "loss 100% client-1 - server-1",
]


def test_each_kind_of_fault_has_an_effect():
    assert set(FaultKind) - set(EFFECTS) == {FaultKind.WAITING_CRASH}
    assert set(EFFECTS.values()) == set(Effect) - {Effect.REPAIR}


@pytest.mark.parametrize("fault", SILENCING_FAULTS)
def test_one_response_is_told_for_every_fault_that_provokes_it(fault):
    first, *others = told(run(f"at 2.5s {fault}", 6))
    assert first.startswith("1/… ") and others == ["2/… The client retries.", "3/3 All is well."]


def test_a_cued_story_counts_from_one_after_a_first_stop_without_a_number():
    assert told(run("at 2.5s loss 60%", 8))[:3] == [
        "The network began to lose 60% of the messages.",
        "1/… The client retries.",
        "2/2 All is well.",
    ]


def test_only_an_earlier_response_follows_a_conclusion_and_it_is_told_once():
    assert told(run("at 2.5s crash server-1", 60))[2:] == ["3/3 All is well.", "The client gives up."]


def test_a_response_that_interrupts_a_story_continues_its_numbers(monkeypatch):
    monkeypatch.setattr(Retry, "outcome", Retry.outcome._replace(find=lambda story, sim: None))
    assert told(run("at 2.5s crash server-1", 20))[1:] == ["2/… The client retries.", "3/3 The client gives up."]


def test_a_fault_without_a_response_concludes_with_the_rule():
    assert told(run("at 2.5s duplicate 50%", 11)) == [
        "1/… The network began to duplicate 50% of the messages.",
        "2/2 The client counts one answer.",
    ]


def test_a_fault_without_a_rule_has_only_its_first_stop():
    sim = run("at 2.5s skew client-1 +1s", 6)
    log = sim.fault_log.stories
    assert told(sim) == ["The clock of client-1 was set 1 s ahead."]
    assert not log.has_conclusion and log.current is None


def test_the_log_stops_listening_long_after_a_fault():
    log = run("at 2.5s duplicate 50%", 100).fault_log.stories
    assert log.next_time == NEVER and log.count == 2


@pytest.mark.parametrize("fault", SILENCING_FAULTS)
def test_no_stop_is_green_while_work_has_stopped(fault):
    stop = run(f"at 2.5s {fault}", 5).fault_log.stories.stops[-1].stop
    assert (stop.text, stop.tone) == ("All is well.", "warn")


def test_a_rule_does_not_reassure_while_an_earlier_fault_stops_the_work():
    assert told(run("at 2.5s freeze client-1; at 20s duplicate 50%", 29))[-1] == "2/2 No invariant was violated."


def test_a_run_without_a_screen_tells_no_story():
    sim = launch(Requests, {}, 1, "at 2.5s crash server-1")
    sim.run(until=6)
    assert sim.fault_log.stories.change is None and not told(sim)
