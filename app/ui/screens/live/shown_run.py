"""The run that a live screen shows."""

from functools import cached_property
from pathlib import PurePath

from app.runs.live.pacing.driver import Driver
from app.runs.live.session import Session
from app.runs.live.several_runs.run_and_control import ControlFramer
from app.runs.rewinding.history import History
from app.ui.screens.fields import format_value
from engine.base.errors import SwarmscopeError
from engine.declarations.params import all_file_parameters, named_values, read_params
from engine.declarations.scenario import Scenario, requested_params
from engine.runtime.trace.trace import TraceEvent
from engine.simulation import Simulation
from engine.views.frame_inputs import DEFAULT_INPUTS
from engine.views.framing import Framer
from scenarios.changed_params import ChangedParams, find_changed_params
from scenarios.presets import DEMO, presets_of
from scenarios.registry import REAL_TIME_SCENARIOS


class ShownRun:
    """A run with its driver, session and framer. For side-by-side runs, `sim` and `history` are the selected side."""

    def __init__(self, driver: Driver, session: Session, framer: Framer) -> None:
        self.driver = driver
        self.session = session
        self.framer = framer
        self.frame_inputs = DEFAULT_INPUTS
        """The inputs of the latest frame."""

    @property
    def sim(self) -> Simulation:
        """The simulation that Agents, Messages and Metrics show."""
        return self.framer.sim

    @property
    def history(self) -> History:
        """The history of `sim`."""
        return next(history for history in self.driver.runs.histories if history.sim is self.sim)

    @property
    def sims(self) -> tuple[Simulation, ...]:
        """The simulations of all sides."""
        return tuple([history.sim for history in self.driver.runs.histories])

    @property
    def is_side_by_side(self) -> bool:
        return len(self.driver.runs.histories) > 1

    @property
    def shows_activities(self) -> bool:
        """Whether Agents may say what the agents do. Tutorials quote the states, and two runs are compared by them."""
        is_compared = self.is_side_by_side and not isinstance(self.framer, ControlFramer)
        return not (is_compared or self.frame_inputs.has_tutorial)

    @property
    def scenario(self) -> Scenario:
        """The scenario. A side-by-side scenario has the commands and Byzantine faults of all its sides."""
        return self.driver.runs.scenario

    @property
    def has_real_programs(self) -> bool:
        """Whether the agents are real programs, or a recording of them."""
        return self.scenario.name in REAL_TIME_SCENARIOS

    @cached_property
    def _changed_params(self) -> ChangedParams:
        scenario = self.scenario
        if self.has_real_programs:  # Their parameters name private servers.
            return ChangedParams("", {})
        return find_changed_params(type(scenario), requested_params(scenario))

    @cached_property
    def is_demo(self) -> bool:
        """Whether the parameters have the values of the demo, however they are written."""
        kind = type(self.scenario)
        try:
            return read_params(kind.Params, self.session.params) == read_params(kind.Params, presets_of(kind)[DEMO])
        except SwarmscopeError:  # `check` reports an invalid preset
            return False

    @property
    def preset(self) -> str:
        """The preset on which the parameters are based, or "". A tutorial that changes its preset names none."""
        preset, changes = self._changed_params
        return "" if self.session.tutorial and changes else preset

    @property
    def changes(self) -> dict[str, str]:
        """The parameters that differ from the preset or the defaults, as text. A switched one reads `old→new`.

        A tutorial introduces its parameters itself.
        """
        if self.session.tutorial:
            return {}
        sim = self.driver.sim
        if self.is_side_by_side or sim.current_params is sim.params:
            return self._initial_changes
        before = named_values(sim.params)
        switched = {
            name: f"{format_value(before[name])}→{format_value(value)}"
            for name, value in named_values(sim.current_params).items()
            if value != before[name]
        }
        return self._initial_changes | switched

    @cached_property
    def _initial_changes(self) -> dict[str, str]:
        files = all_file_parameters(self.scenario.params)
        return {
            name: PurePath(value).name if name in files else format_value(value)
            for name, value in self._changed_params.changes.items()
        }

    def agent_name(self, agent: int) -> str:
        return self.sim.names[agent]

    def trace_back(self, key: str, index: int) -> None:
        """Compute the causal trace of the item `key` in the main view as it is drawn, or else of the event `index`."""
        self.framer.trace_back(key, index, self.find_event, self.frame_inputs)

    def find_event(self, index: int) -> TraceEvent | None:
        """Return the event with this index. An event that is older than the trace is recovered from the history."""
        return self.history.event(index)
