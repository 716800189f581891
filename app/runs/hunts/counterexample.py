"""Turns a counterexample into a simulation or a recording that stops at the violation, and explains it."""

import time
from collections.abc import Iterator, Sequence

from app.base.recovery.watchdog import StuckError, raise_if_stuck
from app.base.storage.files import OutputFile
from app.runs.cause_search.explainer import Explainer
from app.runs.hunts.runner import HuntSpec
from app.runs.recordings.header import RecordingHeader
from app.runs.recordings.recorder import Recorder
from app.runs.rewinding.history import History
from engine.declarations.params import parameter_text
from engine.declarations.scenario import Scenario
from engine.runtime.liveness.horizon import horizon_of
from engine.simulation import Simulation
from engine.tools.explanation.violations.builder import ViolationReport
from engine.tools.explanation.violations.symptom import symptom_at, symptom_of
from engine.tools.hunt.trial import TrialResult, Violation
from scenarios.launch import launch, read_script

EVENTS_PER_STEP = 1_000


def replay_to_violation(counterexample: TrialResult, scenario_class: type[Scenario]) -> Simulation:
    """Run the script of `counterexample`, and return the simulation at the violating event."""
    violation = counterexample.violation
    assert violation is not None
    schedule = counterexample.schedule
    sim = launch(scenario_class, schedule.params, schedule.seed, "\n".join(counterexample.script), record=True)
    with raise_if_stuck(lambda: sim.events):
        sim.run_to(violation.time, violation.event)
    return sim


def time_to_repeat(counterexample: TrialResult, spec: HuntSpec) -> int:
    """Return the time (µs) until which `run` must go to repeat `counterexample`, or 0 if it does so anyway.

    It stops at the goal or the horizon, and judges liveness only there.
    """
    violation = counterexample.violation
    assert violation is not None
    sim = _start(counterexample, spec).sim
    horizon = horizon_of(sim)
    if violation.time > horizon:
        return violation.time
    if violation.signature.endswith(StuckError.__name__):  # repeating it would wait for the watchdog
        return max(1, violation.time)
    with raise_if_stuck(lambda: sim.events):
        sim.finish(events=violation.event)
    if sim.events >= violation.event:
        return 0
    is_liveness = any(one.name == violation.invariant and one.kind == "liveness" for one in sim.scenario.invariants)
    return horizon if is_liveness else max(1, violation.time)


def record_violation(
    counterexample: TrialResult, spec: HuntSpec, file: str, *, force: bool = False, transcript: Sequence[str] = ()
) -> str:
    """Write a recording that ends at the violating event to `file`, and return its digest. Raises FileError.

    For a run in real time, `transcript` has the commands that record what the programs did.
    """
    violation = counterexample.violation
    assert violation is not None
    history = _start(counterexample, spec)
    sim, params = history.sim, _parameter_texts(counterexample)
    header = RecordingHeader(spec.scenario, sim.scenario, params, sim.seed, found=violation.invariant)
    with Recorder([history], header, OutputFile(file, force=force)) as recorder:
        for _ in _advance_to(violation, history, transcript):
            recorder.write_updates()
    return sim.digest


def explain_violation(counterexample: TrialResult, spec: HuntSpec, transcript: Sequence[str] = ()) -> ViolationReport:
    """Return the explanation that `W` shows for the recording of `counterexample`. See `record_violation`."""
    violation = counterexample.violation
    assert violation is not None
    history = _start(counterexample, spec)
    for _ in _advance_to(violation, history, transcript):
        pass
    symptom = symptom_of(history.sim, violation.invariant) or symptom_at(history.sim, violation.event)
    if symptom is None:
        return ViolationReport((), (), "A replay of the script does not repeat the violation.")
    return Explainer(history, symptom).finish()


def _parameter_texts(counterexample: TrialResult) -> dict[str, str]:
    return {name: parameter_text(value) for name, value in counterexample.schedule.params.items()}


def _start(counterexample: TrialResult, spec: HuntSpec) -> History:
    scenario_class = spec.load_scenario()
    script = read_script("\n".join(counterexample.script), scenario_class)
    sim = launch(scenario_class, _parameter_texts(counterexample), counterexample.schedule.seed, script)
    return History(sim, time.perf_counter)


def _advance_to(violation: Violation, history: History, transcript: Sequence[str]) -> Iterator[None]:
    """Advance `history` to `violation` with the commands of `transcript`, and yield between the steps."""
    sim = history.sim
    # They cannot be scheduled with the script, because the time limit cancels all pending commands.
    for timed in read_script("\n".join(transcript), type(sim.scenario)):
        assert timed.at is not None
        history.advance(timed.at - 1, violation.event - sim.events)
        if sim.events >= violation.event:
            break
        history.apply_at(timed.command, timed.at)
    while (left := violation.event - sim.events) > 0 and history.advance(violation.time, min(EVENTS_PER_STEP, left)):
        yield
    history.advance(violation.time, violation.event - sim.events)
