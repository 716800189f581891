"""Plays a run beside its control, from the start of the fault period on."""

import math

from app.runs.control_run.controls import ControlRuns
from app.runs.control_run.fault_list import list_faults
from app.runs.control_run.frames import heading_of, with_control
from app.runs.control_run.run import ControlRun
from app.runs.live.pacing.driver import SEEK_BUDGET_S, Driver
from app.runs.live.several_runs.comparison import SharedPrefix, TwoBranches
from app.runs.live.several_runs.comparison_frames import BranchesFramer
from app.runs.rewinding.branches import Branch
from app.runs.rewinding.history import History
from engine.base.errors import CommandError
from engine.base.viewdata.formatting import NO_FAULT
from engine.base.viewdata.panes import AgentsView, MetricView
from engine.judge.faults import ComparedFaults
from engine.views.frame_inputs import DEFAULT_INPUTS, FrameInputs


class RunAndControl(TwoBranches):
    """A copy of a run, and its control, which follows it up to the control's limits."""

    def __init__(self, run: History, control: ControlRun, faults: ComparedFaults) -> None:
        self.control = control
        self.heading = heading_of(faults)
        self._faults = faults.commands
        super().__init__(run, control.history, run.clock)
        self.labels = self.names = ("last fault", "without it") if self.heading.omits else ("fault", NO_FAULT)

    def _continue_search(self, seconds: float) -> None:
        period = self.control.period
        self.shared_prefix = SharedPrefix(period.events, period.start.time, list_faults(self._faults))

    @property
    def can_advance(self) -> bool:
        return True

    def follow(self) -> bool:
        sim = self.history.sim
        self.control.seek(sim.fault_log.present(), sim.events, sim.fault_log.commands, math.inf)
        return False

    def follow_seek(self, branch: Branch | None) -> None:
        self.follow()


class ControlFramer(BranchesFramer):
    """Frames of a run and its control. Agents and Metrics keep the columns and the colours of the live screen."""

    def __init__(self, runs: RunAndControl) -> None:
        super().__init__(runs)
        self._runs = runs

    def agents(self, inputs: FrameInputs = DEFAULT_INPUTS) -> AgentsView:
        """Return the agents of the selected side."""
        return self._selected_framer.agents(inputs)

    def metrics(self, inputs: FrameInputs = DEFAULT_INPUTS) -> tuple[MetricView, ...]:
        """Return the run's metrics with the control's column, whichever side is selected."""
        run = self.sims[0]
        rows = tuple(run.scenario.metric_views(run))
        return with_control(rows, self._runs.control, self._runs.heading)


def create_control_driver(driver: Driver, controls: ControlRuns | None) -> tuple[Driver, RunAndControl]:
    """Return a paused driver for the run of `driver` and its current control, at its moment and speed.

    Raise CommandError if there is no control, or if it is far behind, has failed or is too large.
    """
    control = controls.current if controls else None
    if controls is None or control is None:
        raise CommandError("There is no run without the fault to compare with, because no fault is active.")
    if not controls.catch_up(SEEK_BUDGET_S):
        raise CommandError("The run without the fault is still catching up. Try again when Metrics shows its values.")
    if control.problem:
        raise CommandError(f"Cannot compare: {control.problem}.")
    controls.hand_over(control)
    runs = RunAndControl(driver.history.copy_since(control.period.events), control, controls.compared[-1])
    both = Driver(runs, speed=driver.speed, paused=True, clock=driver.clock)
    both.go_to_moment(driver.sim.events, driver.sim.now)
    return both, runs
