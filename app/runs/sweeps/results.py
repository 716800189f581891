"""The stored rows of a sweep. They can be read even if the scenario has changed or cannot be loaded."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Literal

from msgspec.structs import replace

from app.base.config.settings_file import trusted_folders
from app.runs.recordings.trust import Trust, has_changed
from app.runs.sweeps.execution import Sweep
from app.runs.sweeps.spec import SPEC_FILE, SweepSpec, read_spec
from engine.base.errors import ScenarioError, SwarmscopeError
from engine.tools.sweep.plan import Plan
from engine.tools.sweep.ranges import Axis, Range, Value
from engine.tools.sweep.samples import COSTS, SweepMetric, metrics_of
from scenarios.registry import is_file_name

if TYPE_CHECKING:
    from app.runs.sweeps.folder import SweepFolder
    from app.runs.sweeps.trial import Row
    from engine.declarations.scenario import Scenario


class SweepResults:
    """The rows of a folder that belong to a plan. `scenario_class` is None if the scenario is not loaded."""

    def __init__(self, folder: SweepFolder, spec: SweepSpec, plan: Plan, scenario_class: type[Scenario] | None) -> None:
        self.folder = folder
        self.spec = spec
        self.plan = plan
        self.scenario_class = scenario_class
        self.count = 0
        self._stored_metrics: dict[str, None] = {}
        self._stored_invariants: dict[str, None] = {}
        for row in self:
            self.count += 1
            self._stored_metrics.update(
                {name: None for name, value in row["metrics"].items() if isinstance(value, int | float | None)}
            )
            self._stored_invariants.update(dict.fromkeys(row["invariants"]))

    @classmethod
    def from_sweep(cls, folder: SweepFolder, sweep: Sweep) -> SweepResults:
        """Return the rows of a planned sweep."""
        return cls(folder, sweep.spec, sweep.plan, sweep.scenario_class)

    @classmethod
    def from_stored_spec(cls, folder: SweepFolder, spec: SweepSpec, sweep: Sweep | None) -> SweepResults:
        """Return the rows of the folder's own definition. `sweep` is its plan, or None if it cannot be planned."""
        if sweep is not None and (results := cls(folder, spec, sweep.plan, sweep.scenario_class)).count:
            return results
        return cls(folder, spec, _plan_of_rows(spec, folder), None if sweep is None else sweep.scenario_class)

    def __iter__(self) -> Iterator[Row]:
        return (row for row in self.folder if self.plan.includes_run(row["params"], row["seed"]))

    @property
    def metrics(self) -> list[SweepMetric]:
        """The scenario's metrics and invariants, followed by those that only the rows have, and the faults' costs."""
        declared = [] if self.scenario_class is None else metrics_of(self.scenario_class)
        stored = [
            *map(SweepMetric, self._stored_metrics),
            *(SweepMetric(name, is_invariant=True) for name in self._stored_invariants),
        ]
        names = {metric.name for metric in declared}
        own = [*declared, *(metric for metric in stored if metric.name not in names)]
        names = {metric.name for metric in own}
        names.update([spec.name for spec in self.scenario_class.metrics] if self.scenario_class else ())
        return [*own, *(cost for cost in COSTS if self.spec.script and cost.name not in names)]

    @property
    def safety_invariants(self) -> list[str]:
        """The names of the invariants whose violation is a failure."""
        declared = () if self.scenario_class is None else self.scenario_class.invariants
        return list(dict.fromkeys([*self.spec.safety, *(spec.name for spec in declared if spec.kind == "safety")]))

    @property
    def title(self) -> str:
        """The scenario's title, or its name if it is not loaded."""
        return self.spec.scenario if self.scenario_class is None else self.scenario_class.title


class UntrustedScenarioError(ScenarioError):
    """A folder names a Python file that it may not run."""


def plan_stored_sweep(folder: SweepFolder, spec: SweepSpec) -> Sweep:
    """Plan the sweep that a folder defines. Raises SwarmscopeError if its scenario cannot be loaded or rejects it.

    As with recordings, a folder can only run a user's scenario file that is unchanged and in a trusted folder.
    """
    if not is_file_name(spec.scenario):
        return Sweep(spec)
    warnings: list[str] = []  # a mistake in the settings may be why a folder is not trusted
    try:
        _, path = Trust(folders=trusted_folders(warnings.append)).find(
            str(folder.path / SPEC_FILE), spec.scenario, spec.source
        )
    except SwarmscopeError:
        if has_changed(spec.scenario, str(folder.path / SPEC_FILE), spec.source):
            raise UntrustedScenarioError(
                f"the rows in {folder.path} are from earlier code: the scenario file {spec.scenario} has changed. "
                f"To run the sweep in a new folder: {spec.as_command(folder.unused_name(), str(folder.script))}"
            ) from None
        command = spec.as_command(str(folder.path), str(folder.script))
        raise UntrustedScenarioError(
            f"{folder.path} uses the Python file {spec.scenario}, which was not run: it is outside the trusted "
            f"folders, or missing. To check or resume the sweep, name the file: {command}"
            + "".join([f"\n{warning}" for warning in warnings])
        ) from None
    return Sweep(replace(spec, scenario=path))


def read_results(folder: SweepFolder) -> SweepResults:
    """Read a folder without running or writing anything. Raises FileError if it has no valid `sweep.toml`."""
    spec = read_spec(folder.path / SPEC_FILE)
    try:
        sweep = plan_stored_sweep(folder, spec)
    except SwarmscopeError:
        return SweepResults.from_stored_spec(folder, spec, None)
    return SweepResults.from_stored_spec(folder, replace(spec, scenario=sweep.spec.scenario), sweep)


def _plan_of_rows(spec: SweepSpec, rows: Iterable[Row]) -> Plan:
    """Reconstruct a plan from the parameter values in the rows."""
    seeds = range(spec.seed, spec.seed + spec.seeds)
    points = dict.fromkeys(
        tuple(row["params"][name] for name in spec.params)
        for row in rows
        if row["params"].keys() == spec.params.keys() and row["seed"] in seeds
    )
    axes = tuple(
        _infer_axis(name, raw, [point[index] for point in points])
        for index, (name, raw) in enumerate(spec.params.items())
    )
    if spec.latin is None or not points:
        return Plan(axes, seeds)
    sampled = dict.fromkeys(
        tuple((axis.name, value) for axis, value in zip(axes, point, strict=True) if axis.range) for point in points
    )
    return Plan(axes, seeds, tuple(map(dict, sampled)))


def _infer_axis(name: str, raw: object, values: list[Value]) -> Axis:
    numbers = sorted({value for value in values if isinstance(value, (int, float)) and not isinstance(value, bool)})
    if not numbers or len(numbers) < len(set(values)):
        return Axis(name, tuple(dict.fromkeys(values)))
    if ".." not in str(raw):
        return Axis(name, tuple(numbers))
    scale: Literal["", "log"] = "log" if "log" in str(raw) and numbers[0] > 0 else ""
    return Axis(name, tuple(numbers), Range(numbers[0], numbers[-1], scale))
