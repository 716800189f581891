"""Plans a sweep and executes its runs on a process pool or a cluster."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING

from msgspec.structs import replace

from app.base.system.worker_pool import WorkerPool
from app.runs.recordings.source import hash_source
from app.runs.sweeps.cluster import DaskPool
from app.runs.sweeps.trial import JobRunner, Row
from engine.base.commands.vocabulary import ScheduledCommand
from engine.base.plural import plural
from engine.tools.sweep.limits import check_size
from engine.tools.sweep.plan import Job, Point, make_plan
from engine.tools.sweep.ranges import Value
from scenarios.common.side_by_side import require_one_side
from scenarios.launch import read_script
from scenarios.registry import SOURCE, find, load_file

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

    Pass `scenario_class` for a scenario that cannot be found by its name. `commands` are those of `spec.script`, if
    they were read from a file whose name and lines errors should give.
    """

    def __init__(
        self, spec: SweepSpec, scenario_class: type[Scenario] | None = None, commands: Sequence[ScheduledCommand] = ()
    ) -> None:
        self.scenario_class = find(spec.scenario) if scenario_class is None else scenario_class
        require_one_side(self.scenario_class, "sweep")
        read_script(spec.script, self.scenario_class)
        safety = tuple(invariant.name for invariant in self.scenario_class.invariants if invariant.kind == "safety")
        source_hash = "" if scenario_class else hash_source(self.scenario_class)  # a class from a notebook has no file
        self.spec = replace(spec, source=source_hash, safety=safety)
        check_size(self.scenario_class.Params, spec.params, spec.seeds, spec.latin, self.scenario_class.name)
        self.plan = make_plan(
            self.scenario_class.Params, spec.params, spec.seeds, spec.seed, spec.latin, self.scenario_class.name
        )
        module = sys.modules[self.scenario_class.__module__]
        source = getattr(module, SOURCE, None)
        scenario: str | type[Scenario] = spec.scenario if scenario_class is None else scenario_class
        if scenario_class is not None and source is not None and _is_scenario_of_file(scenario_class, module, source):
            scenario = str(module.__file__)  # other processes cannot import the module of a scenario file
        locations = tuple([timed.location for timed in commands])
        self.trial = JobRunner(scenario, source, spec.script, spec.until, locations, spec.has_old_values)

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
