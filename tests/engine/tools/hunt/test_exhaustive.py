"""The exhaustive search executes every run that it claims to cover, and its counterexamples have the fewest faults."""

import pytest

from engine.base.duration import MILLISECOND, SECOND
from engine.base.errors import CommandError, ParameterError
from engine.runtime.events import KIND, NUMBER, SOURCE, TARGET, TIME, Kind
from engine.tools.hunt.enumeration import Enumeration, ExhaustiveOptions
from engine.tools.hunt.exhaustive import ExhaustiveSearch
from engine.tools.hunt.search_space import SearchSpace
from scenarios.launch import launch, read_script
from scenarios.registry import find
from tests.engine.tools.hunt.support import TIMEOUT, Bank, ForgetfulBank, ImpatientBank


def search(scenario, faults, *, kinds=(), until=None, script="", checkpoints=True, **space_options):
    space = SearchSpace(scenario, space_options.pop("params", {}), faults=kinds, **space_options)
    options = ExhaustiveOptions(faults, until, tuple(read_script(script, scenario)))
    found = ExhaustiveSearch(Enumeration(space, options, checkpoints=checkpoints))
    found.run()
    return found


def run_script(lines):
    sim = launch(Bank, {}, 0, "\n".join(lines))
    sim.run()
    return sim


def plain_faults(lines, first_event, outages):
    """Yield every fault of the manual's table for the run of `lines`, as script lines, and whether it is a drop or a
    duplicate of a message to an agent that is down. This uses only scripts and steps."""
    sim = launch(Bank, {}, 0, "\n".join(lines))
    while True:
        before = f"at event {sim.events}"
        now = sim.now
        timers = [[timer[TIME] for timer in agent.ctx.timers.values()] for agent in sim.agents]
        if not sim.step():
            return
        event = sim.trace.ring.at(sim.events)
        time, target = event[TIME], event[TARGET]
        if sim.events > first_event and event[KIND] in (Kind.DELIVER, Kind.DROPPED):
            is_down = event[KIND] == Kind.DROPPED
            arrival = min(timers[target]) + 1 if timers[target] else time + outages.long
            yield [f"{before} drop m{event[NUMBER]}"], is_down
            yield [f"{before} duplicate m{event[NUMBER]}"], is_down
            yield [f"{before} deliver m{event[NUMBER]} in {arrival - now}us"], False
            if not is_down:
                name = sim.names[target]
                yield [f"{before} crash {name}", f"at {time + outages.short}us restart {name}"], False
            for name in (sim.names[event[SOURCE]], sim.names[target]):
                for length in outages:
                    yield [f"{before} partition {name} | *", f"at {time + length}us heal"], False
        is_restart = event[KIND] == Kind.COMMAND and " restart " in sim.commands[-1]
        if sim.events >= first_event and (is_restart or event[KIND] in (Kind.DELIVER, Kind.TIMER, Kind.START)):
            name = sim.commands[-1].split()[-1] if is_restart else sim.names[target]
            crash = f"at event {sim.events} crash {name}"
            yield [crash, f"at event {sim.events + 1} restart {name}"], False
            yield [crash, f"at {time + outages.long}us restart {name}"], False


@pytest.mark.integration
def test_the_count_equals_a_plain_enumeration_less_the_runs_that_equal_another():
    found = search(Bank, 2)
    outages = found.enumeration.faults.outages
    runs, skipped = 1, 0
    for first, _ in plain_faults([], 0, outages):
        runs += 1
        injected = int(first[0].split()[2]) + sum(line.startswith("at event") for line in first)
        parent = run_script(first)
        for second, is_skipped in plain_faults(first, injected, outages):
            runs += 1
            if is_skipped:
                skipped += 1
                child = run_script([*first, *second])
                assert [agent.state() for agent in child.agents] == [agent.state() for agent in parent.agents]
                assert (child.now, child.messages["delivered"]) == (parent.now, parent.messages["delivered"])
    assert found.is_complete and found.counterexample is None and found.runs_cut_short == 0
    assert skipped > 0 and found.runs == runs - skipped > 400


def test_one_fault_is_tried_at_each_start_and_each_delivery():
    found = search(Bank, 1)
    assert found.runs == 1 + 2 * 2 + 2 * 10
    short, long = found.enumeration.faults.outages
    assert short < TIMEOUT < long


@pytest.mark.integration
def test_runs_from_the_start_equal_runs_from_checkpoints():
    first, second = (search(Bank, 2, kinds=("crash", "latency"), checkpoints=flag) for flag in (True, False))
    assert (first.runs, first.events) == (second.runs, second.events)


def test_a_scenario_whose_state_cannot_be_saved_is_run_from_the_start():
    class Unsaved(Bank):
        def begin(self, sim):
            sim.agents[1].callback = lambda: None

    assert search(Unsaved, 1).runs == search(Bank, 1).runs


@pytest.mark.integration
def test_a_counterexample_has_the_fewest_faults_and_its_script_reproduces_it():
    found = search(ForgetfulBank, 3, kinds=("crash", "loss"))
    assert found.complete_faults == 1 and len(found.counterexample_faults) == 2 and not found.is_complete
    violation = found.counterexample.violation
    sim = launch(ForgetfulBank, {}, 0, "\n".join(found.counterexample.script))
    sim.run()
    assert sim.invariant_checker.broken["counted-once"].index == violation.event


def test_liveness_is_checked_only_in_runs_that_go_to_the_end():
    found = search(ImpatientBank, 1, kinds=("loss",))
    assert found.counterexample.violation.invariant == "confirmed"
    assert found.counterexample_faults[0].description.endswith("drop deposit from client to server")
    assert search(ImpatientBank, 1, kinds=("loss",), until=SECOND).is_complete
    with pytest.raises(ParameterError, match="confirmed is a liveness invariant"):
        search(ImpatientBank, 1, until=SECOND, invariant="confirmed")


@pytest.mark.parametrize(
    ("unsafe", "kinds", "actions"),
    [
        ((), ("loss", "reorder"), ("drop", "delay")),
        (("crash", "reorder"), (), ("drop", "duplicate", "isolate")),
        (("crash",), ("crash",), ("crash",)),
    ],
)
def test_the_fault_model_and_the_named_kinds_restrict_the_faults(unsafe, kinds, actions):
    found = search(type("Bank", (Bank,), {"unsafe": unsafe}), 1, kinds=kinds)
    per_action = {"drop": 2, "duplicate": 2, "delay": 2, "crash": 10, "isolate": 8}
    assert found.enumeration.faults.actions == actions
    assert found.runs == 1 + sum(per_action[action] for action in actions)


def test_until_leaves_out_later_events():
    assert search(Bank, 1, until=MILLISECOND).runs == 1 + 2 * 2


@pytest.mark.integration(everywhere=True)
def test_an_endless_run_is_stopped_after_the_survey_window():
    found = search(find("raft"), 0)
    assert SECOND <= found.enumeration.until <= 2 * SECOND and found.is_complete


def test_the_script_precedes_the_faults_and_counts_as_none():
    found = search(ForgetfulBank, 1, kinds=("crash",), script="at event 3 drop m5")
    assert found.counterexample.script[0] == "at event 3 drop m5" and len(found.counterexample_faults) == 1


@pytest.mark.integration(everywhere=True)
def test_a_run_that_the_script_keeps_from_ending_lasts_beyond_its_retries():
    found = search(ForgetfulBank, 1, kinds=("crash",), script="at 0s partition server > client")
    assert found.counterexample.violation.invariant == "counted-once"
    assert found.enumeration.until > 100 * TIMEOUT


@pytest.mark.parametrize(
    ("options", "error", "message"),
    [
        ({"kinds": ("skew",)}, ParameterError, "cannot inject the fault 'skew'"),
        ({"script": "at 1s crash nobody"}, CommandError, "nobody"),
        ({"script": "at event 99 heal"}, ParameterError, "the run ends before the script's command"),
        ({"script": "at 2s heal", "until": SECOND}, ParameterError, "a later --until"),
    ],
)
def test_invalid_options_are_refused(options, error, message):
    with pytest.raises(error, match=message):
        search(Bank, 1, **options)
