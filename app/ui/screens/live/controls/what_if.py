"""Repeats the faults of a run with another value of one parameter, and ends that run's story with both costs."""

from functools import cached_property, partial

from msgspec.structs import replace

from app.runs.control_run.controls import has_control_runs
from app.runs.live.seed_spec import SEED
from app.runs.live.session import EarlierRun
from app.runs.live.several_runs.compared_costs import ComparedCosts
from app.runs.live.several_runs.variation import check_commands, timed_commands, vary_parameter
from app.ui.screens.fields import format_value
from app.ui.screens.live.controls.lifecycle import LifecycleController
from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.shown_run import ShownRun
from engine.base.errors import SwarmscopeError, abbreviate
from engine.base.viewdata.status_text import CostHeadline
from engine.declarations.params import find_spec, named_values
from engine.declarations.stories import screen_time
from engine.judge.verdict import Verdict

MAX_VALUE_CHARS = 16
OPEN_COST_DISPLAY_TIME_S = 15.0  # on the screen, in a run that does not get well; its present state then returns


class WhatIfController:
    """Starts a what-if run from this run. If this run is one, it also measures both costs in idle time."""

    def __init__(self, host: ScreenHost, run: ShownRun, lifecycle: LifecycleController) -> None:
        self._host = host
        self._run = run
        self._lifecycle = lifecycle

    @property
    def is_offered(self) -> bool:
        """Whether the run has had a fault, and can be repeated with another value."""
        sim = self._run.sim
        return bool(sim.fault_log.periods) and has_control_runs(sim) and self._lifecycle.can_change_parameters

    def start(self, name: str, value: str) -> None:
        """Leave this run for one with the same commands, in which the parameter `name` or the seed has `value`."""
        run, sim = self._run, self._run.sim
        kind = type(sim.scenario)
        try:
            session = replace(self._lifecycle.session_at_speed(), seed=sim.seed, paused=False)
            variation = vary_parameter(kind, session, timed_commands(run.history), name, value)
            check_commands(kind, variation.after, sim.now)
        except SwarmscopeError as error:
            self._host.refuse(f"Cannot repeat the faults with {name}={value}: {error}", timeout=15)
            return
        earlier = EarlierRun(variation.before, f"{name}={self._present_value(name)}")
        start = max(0, sim.fault_log.periods[0].start.time - 1)
        self._lifecycle.leave_for(replace(variation.after, earlier_run=earlier, plays_from=start))

    def _present_value(self, name: str) -> str:
        """Return the value with which this run has started, as the user would type it."""
        sim = self._run.sim
        if name == SEED.name:
            return str(sim.seed)
        unit = "s" if find_spec(type(sim.params), name).type == "duration" else ""
        return abbreviate(format_value(named_values(sim.params)[name]) + unit, MAX_VALUE_CHARS)

    @cached_property
    def _costs(self) -> ComparedCosts | None:
        run, session = self._run, self._run.session
        if session.earlier_run is None or session.replay is not None or run.is_side_by_side:
            return None
        return ComparedCosts(type(run.scenario), session.earlier_run.session, session, run.driver.clock)

    def work(self, seconds: float) -> bool:
        """Measure the costs for about `seconds`. Return True if work remains."""
        return self._costs is not None and self._costs.work(seconds, partial(self._host.draw, everything=True))

    def headline(self, verdict: Verdict | None) -> CostHeadline | None:
        """Return both costs, once the story and the present `verdict` have nothing more to tell.

        After a command of the user's, the two runs no longer have the same faults.
        """
        costs, sim, earlier = self._costs, self._run.sim, self._run.session.earlier_run
        if costs is None or costs.after is None or earlier is None or self._run.history.applied_input_count:
            return None
        stories = sim.fault_log.stories
        if sim.now < costs.last_command_time or stories.next_stage:
            return None
        if costs.after.is_final and not costs.after.problem:
            is_shown = sim.now >= costs.after.time or (verdict is not None and verdict.is_well)
        else:
            ending = max([costs.last_command_time, *[told.time for told in stories.stops[-1:]]])
            is_shown = sim.now - ending <= screen_time(sim, OPEN_COST_DISPLAY_TIME_S)
        return CostHeadline(costs.describe("", f"with {earlier.setting}"), "accent", rank=0) if is_shown else None
