"""The cost of all faults of a headless run, for `run`, `sweep` and the Python API."""

import time
from collections.abc import Callable
from typing import Any

from app.runs.control_run.controls import ControlRuns, has_control_runs
from app.runs.control_run.report import last_verdict, period_costs
from app.runs.control_run.run import ControlRun
from app.runs.rewinding.branches import BranchTree, Input
from app.runs.rewinding.executed import executed_commands
from app.runs.rewinding.history import History
from engine.analysis.replay import repeat
from engine.base.errors import StateError
from engine.base.muted_output import muted_output
from engine.judge.cost_metrics import CatchUp
from engine.runtime.liveness.copies import new_run_like
from engine.runtime.observers.fault_log import FaultPeriod
from engine.simulation import Simulation

MAX_SHARED = 8  # control runs that a process keeps for further points of a sweep
_UNKNOWN: dict[str, Any] = {"recovery": None, "verdicts": []}


class FinishedRun:
    """A run that has no history, as the source of its control runs. They replay its commands from the start."""

    def __init__(self, sim: Simulation) -> None:
        self.sim = sim
        self.clock: Callable[[], float] = time.perf_counter
        self._tree = BranchTree()
        self.branch = self._tree.branches[1]
        self.branch.given += map(Input.from_recording, executed_commands(sim))

    def clone(self) -> History:
        """Return a history of the same run, at its start."""
        return History(_new_run(self.sim, digest=False), self.clock, self._tree)


class SharedControls:
    """The latest control runs of one scenario. Runs that differ only in their faults have the same one."""

    def __init__(self) -> None:
        self._kept: list[tuple[object, ControlRun]] = []
        self._seed = -1

    def control_of(self, run: FinishedRun, period: FaultPeriod) -> ControlRun:
        """Return the control of `period`, which may have run already."""
        sim = run.sim
        if period is not sim.fault_log.periods[0]:  # its control has the earlier faults
            return ControlRun(run, period)
        if sim.seed != self._seed:  # a sweep finishes one seed before it starts the next
            self._seed, self._kept = sim.seed, []
        inputs = sim.params, period.events, period.start, sim.fault_log.commands
        for kept_inputs, control in self._kept:
            if kept_inputs == inputs and control.is_valid_for(sim.events):
                return control
        control = ControlRun(run, period)
        self._kept = [*self._kept, (inputs, control)][-MAX_SHARED:]
        return control


def fault_cost(sim: Simulation) -> dict[str, Any]:
    """Return what the faults of `sim` have cost so far, as [`run --json`](json.md#cost-of-a-run) prints it.

        sim = simulate("pbft", preset="demo", until=15, script="at 3s crash r0")
        print(fault_cost(sim)["outage"])

    This repeats the run with and without its faults.
    """
    return measure_cost(sim)


def measure_cost(
    sim: Simulation, shared: SharedControls | None = None, on_progress: Callable[[int], None] = lambda now: None
) -> dict[str, Any]:
    """Return the cost of the faults of `sim`. At short intervals, `on_progress` gets the time (µs) of a control run.

    The run is repeated first, unless it has kept the readings of its work.
    """
    if not sim.fault_log.has_fault:
        return _total([])
    if not has_control_runs(sim):
        return _total([_UNKNOWN])
    if not sim.fault_log.periods:
        try:
            with muted_output():
                sim = repeat(sim, _new_run(sim, digest=bool(sim.digest)))
        except StateError:  # the scenario is not deterministic
            return _total([_UNKNOWN])
    run, control_of = FinishedRun(sim), (shared or SharedControls()).control_of
    controls = ControlRuns(run, ends_here=True, create_control=lambda period: control_of(run, period))
    return _total(period_costs(controls, on_progress))


def _new_run(sim: Simulation, *, digest: bool) -> Simulation:
    other = new_run_like(sim, sim.params, digest=digest)
    other.sampler.read_only_work()
    return other


def _total(periods: list[dict[str, Any]]) -> dict[str, Any]:
    """Return the cost of all faults of a run, as `run --json` prints it under `fault_cost`.

    Faults that overlap, or that start before the run has recovered, count as one. The values are those of its
    [recovery](#recovery-from-a-fault). They are null if the scenario measures no work, if a control run has a
    problem, or if the run cannot be repeated.

    Keys:
        outage: The longest outage of any fault, in seconds.
        outage_lasts: Whether an outage had not ended, so that `outage` is a lower bound.
        catch_up: The first of `luck`, `still behind`, `caught up` and `never behind` that applies to any fault.
        caught_up_after, behind_for: The longest such time of any fault, in seconds.
        behind: The sum over all faults.
        verdicts: The `faults`, the `start` and the last verdict's `text` for each fault.
    """
    recoveries = [period["recovery"] for period in periods]

    def combined(key: str, combine: Callable[[list[Any]], Any]) -> Any:
        values = [recovery and recovery[key] for recovery in recoveries]
        return None if None in values else combine(values)

    catch_up = combined("catch_up", lambda found: min(found, key=list(CatchUp).index, default=CatchUp.NEVER_BEHIND))
    behind_for = combined("behind_for", _longest)
    return {
        "outage": combined("outage", _longest),
        "outage_lasts": combined("outage_lasts", any),
        "catch_up": catch_up and str(catch_up),
        "caught_up_after": behind_for if catch_up == CatchUp.CAUGHT_UP else None,
        "behind_for": behind_for,
        "behind": combined("behind", sum),
        "verdicts": [
            {"faults": period["faults"], "start": period["start"], "text": text}
            for period in periods
            if (text := last_verdict(period).get("text"))
        ],
    }


def _longest(times: list[float]) -> float:
    return max(times, default=0.0)
