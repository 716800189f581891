"""Plans a sweep and executes its runs on a process pool or a cluster."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterable
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING

from msgspec.structs import replace

from app.base.system.worker_pool import WorkerPool
from app.runs.recordings.source import hash_source
from app.runs.sweeps.cluster import DaskPool
from app.runs.sweeps.trial import JobRunner, Row
from engine.base.plural import plural
from engine.declarations.params import split_variables
from engine.tools.sweep.limits import check_size
from engine.tools.sweep.plan import Job, Point, make_plan
from engine.tools.sweep.ranges import Value
from scenarios.common.side_by_side import require_one_side
from scenarios.registry import SOURCE, find, load_file
from scenarios.scripts import Script

if TYPE_CHECKING:
    from app.runs.sweeps.spec import SweepSpec
    from engine.declarations.scenario import Scenario

OnProgress = Callable[[float, str], None]
"""Receives the fraction of the work that is done, from 0 to 1, and a description."""
Pool = WorkerPool[Job, Row] | DaskPool[Job, Row]
FinishedSeeds = dict[tuple[Value, ...], set[int]]
"""The seeds of the finished runs, by the values of their parameters."""


class Sweep:
    """A sweep with its scenario loaded and its runs planned. Raises ScenarioError, ParameterError or CommandError.

    Pass `scenario_class` for a scenario that cannot be found by its name. `script` is `spec.script` as the user
    wrote it, so that errors give its file and lines.
    """

    def __init__(
        self, spec: SweepSpec, scenario_class: type[Scenario] | None = None, script: Script | None = None
    ) -> None:
        self.scenario_class = find(spec.scenario) if scenario_class is None else scenario_class
        require_one_side(self.scenario_class, "sweep")
        self.script = script or Script(spec.script)
        _, self._variables = split_variables(self.scenario_class.Params, spec.params)
        self.script.check_names(self.scenario_class, self._variables)
        safety = tuple(invariant.name for invariant in self.scenario_class.invariants if invariant.kind == "safety")
        source_hash = "" if scenario_class else hash_source(self.scenario_class)  # a class from a notebook has no file
        self.spec = replace(spec, source=source_hash, safety=safety)
        check_size(self.scenario_class.Params, spec.params, spec.seeds, spec.latin)
        self.plan = make_plan(self.scenario_class.Params, spec.params, spec.seeds, spec.seed, spec.latin)
        for variables in self.variable_values():
            self.script.read(self.scenario_class, variables)  # refuses an invalid value before the first run
        module = sys.modules[self.scenario_class.__module__]
        source = getattr(module, SOURCE, None)
        scenario: str | type[Scenario] = spec.scenario if scenario_class is None else scenario_class
        if scenario_class is not None and source is not None and _is_scenario_of_file(scenario_class, module, source):
            scenario = str(module.__file__)  # other processes cannot import the module of a scenario file
        self.trial = JobRunner(scenario, source, self.script, spec.until, spec.has_old_values)

    def variable_values(self) -> list[Point]:
        """Return each combination of values that the script's variables take. Without variables, it is one."""
        points = self.plan.each_point() if self._variables else [{}]
        distinct = dict.fromkeys(tuple([(name, point[name]) for name in self._variables]) for point in points)
        return list(map(dict, distinct))

    def find_finished_runs(self, rows: Iterable[Row]) -> FinishedSeeds:
        """Return which of the planned runs are among `rows`."""
        finished: FinishedSeeds = {}
        for row in rows:
            if self.plan.includes_run(row["params"], row["seed"]):
                finished.setdefault(self._axis_values(row["params"]), set()).add(row["seed"])
        return finished

    def execute(
        self, finished: FinishedSeeds, store: Callable[[Row], None], pool: Pool, on_progress: OnProgress
    ) -> None:
        """Execute the runs that are not `finished` on `pool`, and pass each row to `store` as soon as it arrives."""
        stored = sum(map(len, finished.values()))
        runs = self.plan.runs
        missing = (job for job in self.plan.jobs() if job.seed not in finished.get(self._axis_values(job.params), ()))
        for count, (_, row) in enumerate(pool.map(missing), stored + 1):
            store(row)
            on_progress(count / runs, f"{count:,} of {plural(runs, 'run')}")

    def _axis_values(self, params: Point) -> tuple[Value, ...]:
        return tuple([params[axis.name] for axis in self.plan.axes])


def _is_scenario_of_file(scenario_class: type[Scenario], module: ModuleType, source: bytes) -> bool:
    return load_file(Path(str(module.__file__)), source) is scenario_class
