"""Runs a sweep into a folder. A folder with rows only takes more if this release reproduces a sample of them and their
input files are unchanged. Otherwise its rows are stale: they are shown only if the user names the folder alone."""

from collections.abc import Callable, Iterator
from functools import partial
from itertools import islice, product
from operator import attrgetter
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from app.base.reports.plaintext import print_error
from app.base.reports.progress import ProgressLine
from app.base.storage.files import FileError, shell_quote
from app.base.system.platforms import program_command
from app.base.system.worker_pool import WorkerError, WorkerPool, available_cores, workers_can_load
from app.runs.recordings.old_inputs import refused_times, with_stored_times
from app.runs.sweeps.cluster import DaskPool
from app.runs.sweeps.execution import Sweep
from app.runs.sweeps.fingerprint import files_fingerprint, hash_input_file, module_hashes
from app.runs.sweeps.folder import RowWriter, SweepFolder
from app.runs.sweeps.results import SweepResults, UntrustedScenarioError, plan_stored_sweep
from app.runs.sweeps.spec import SPEC_FILE, SweepSpec, newer_release_message, read_spec
from app.runs.sweeps.trial import Row, format_params
from engine.base.errors import CommandError, ParameterError, ScenarioError, SwarmscopeError
from engine.base.plural import plural
from engine.declarations.params import has_parameter, split_variables
from engine.tools.sweep.plan import Job, Point
from engine.tools.sweep.ranges import Axis
from scenarios.inputs.parameters import input_files, setup_warnings
from scenarios.old_values import with_old_values
from scenarios.registry import is_file_name
from scenarios.scripts import Script
from scenarios.user_imports import importable_modules

SAMPLE_SIZE = 4  # stored rows that are run again
MAX_CANDIDATES = 10_000  # points from which they are chosen
WARNING_POINTS = 100  # points that are checked for warnings

RerunHint = Callable[[SweepSpec, SweepFolder, str], str]
"""Returns what the user types to run the sweep of a folder into a new folder with the given name."""


class StaleRowsError(FileError):
    """A folder whose rows the present code and input files may not give."""

    def __init__(self, message: str, is_writable: bool = False) -> None:
        super().__init__(message)
        self.is_writable = is_writable


class SweepOutcome(NamedTuple):
    """The rows in the folder after a sweep ended, or was refused."""

    results: SweepResults
    refusal: str = ""
    """Why the folder was not resumed, and what to do instead."""
    is_writable: bool = True
    """Whether tables and charts may be written to the folder."""
    is_interrupted: bool = False
    failure: str = ""
    """Why the worker processes or the cluster stopped before the end."""
    input_warnings: tuple[str, ...] = ()

    @property
    def warnings(self) -> list[str]:
        """The warnings about inputs and damaged lines, followed by the refusal."""
        folder = self.results.folder
        messages = [self.refusal] if self.refusal else []
        if lines := sorted(folder.damaged_lines):
            more = f" and {len(lines) - 1:,} more" if len(lines) > 1 else ""
            messages.insert(0, f"{folder.results}, line {lines[0]}{more}: not a valid row, so it is ignored; remove it")
        return [*self.input_warnings, *messages]


def new_folder_command(spec: SweepSpec, folder: SweepFolder, new: str) -> str:
    """Return the command line that runs the sweep into a new folder."""
    return spec.as_command(new, str(folder.script))


class SweepRunner:
    """Runs sweeps into a folder with `jobs` processes, or on the Dask cluster at an address."""

    def __init__(
        self,
        folder: SweepFolder,
        jobs: int | None,
        cluster: str | None,
        progress: ProgressLine,
        rerun_hint: RerunHint = new_folder_command,
    ) -> None:
        self._folder = folder
        self._jobs = jobs
        self._cluster = cluster
        self._progress = progress
        self._rerun_hint = rerun_hint

    def resume(self) -> SweepOutcome:
        """Run the sweep that the folder defines. Raises SwarmscopeError only if there are no rows to show."""
        folder = self._folder
        spec = read_spec(folder.path / SPEC_FILE)
        sweep = None
        try:
            sweep = plan_stored_sweep(folder, spec)
        except UntrustedScenarioError as error:
            refusal = str(error)
        except SwarmscopeError as error:
            refusal = f"{folder.path} cannot be resumed: {error}"
        else:
            results = partial(SweepResults.from_stored_spec, folder, spec, sweep)
            try:
                return self._run(sweep, results)
            except StaleRowsError as error:
                return self._refuse(results(), str(error), is_writable=error.is_writable)
        if spec.is_from_newer_release:
            refusal = newer_release_message(folder.path / SPEC_FILE)
        return self._refuse(SweepResults.from_stored_spec(folder, spec, None), refusal, is_writable=False)

    def run(self, sweep: Sweep) -> SweepOutcome:
        """Run a sweep, except for the rows that the folder already has. Raises SwarmscopeError if the folder holds
        another sweep or stale rows, or if it cannot be resumed and has no rows to show."""
        return self._run(sweep, lambda: SweepResults.from_sweep(self._folder, sweep))

    def _run(self, sweep: Sweep, stored_results: Callable[[], SweepResults]) -> SweepOutcome:
        folder = self._folder
        if (stored := self._stored_spec(sweep)) and stored.is_from_newer_release:
            raise StaleRowsError(newer_release_message(folder.path / SPEC_FILE), is_writable=False)
        folder.check_nothing_is_overwritten(sweep.spec, _all_input_paths(sweep))
        try:
            writer = RowWriter(folder)
        except FileError as error:
            self._require_current_rows(sweep, stored, is_writable=False)
            return self._refuse(stored_results(), str(error), is_writable=False)
        with writer:
            stored = self._stored_spec(sweep)  # another sweep may have written before the lock was taken
            try:
                self._require_current_rows(sweep, stored, is_writable=True)
                self._add_missing_rows(sweep, stored, writer)
            except KeyboardInterrupt:
                return SweepOutcome(SweepResults.from_sweep(folder, sweep), is_interrupted=True)
            except WorkerError as error:
                return SweepOutcome(SweepResults.from_sweep(folder, sweep), failure=str(error))
        warnings = _input_warnings(sweep)
        if sweep.spec.has_old_values and (replaced := _describe_old_values(sweep, folder)):
            rerun_hint = self._rerun_hint(sweep.spec, folder, folder.unused_name())
            warnings += (
                f"the rows in {folder.path} are from an earlier release: {replaced}. "
                f"To use the values as written: {rerun_hint}",
            )
        return SweepOutcome(SweepResults.from_sweep(folder, sweep), input_warnings=warnings)

    def _require_current_rows(self, sweep: Sweep, stored: SweepSpec | None, *, is_writable: bool) -> None:
        """Raise StaleRowsError unless `sweep` would give the stored rows again."""
        if stored is None:
            return
        would_mix_values = stored.has_old_values and not sweep.spec.has_old_values
        replaced = _describe_old_values(sweep, self._folder) if would_mix_values else ""
        reason = self._describe_changed_input(sweep, stored) or replaced or self._check_sample(sweep, stored)
        if reason := reason or self._describe_refused_times(sweep):
            folder = self._folder
            rerun_hint = self._rerun_hint(sweep.spec, folder, folder.unused_name())
            raise StaleRowsError(
                f"the rows in {folder.path} are from earlier code or input: {reason}. "
                f"To run the sweep in a new folder: {rerun_hint}",
                is_writable=is_writable,
            )

    def _add_missing_rows(self, sweep: Sweep, stored: SweepSpec | None, writer: RowWriter) -> None:
        finished = sweep.find_finished_runs(self._folder)
        missing = sweep.plan.runs - sum(map(len, finished.values()))
        if stored is not None and not missing and _has_same_runs(stored, sweep.spec):
            return
        inputs = {path: hash_input_file(path) for path in _all_input_paths(sweep)}
        modules = _imported_code(sweep)
        writer.begin(replace(sweep.spec, inputs={**(stored.inputs if stored else {}), **inputs}, modules=modules))
        if missing:
            with self._cluster_for(sweep, self._cluster) if self._cluster else self._pool_for(sweep, missing) as pool:
                sweep.execute(finished, writer.add, pool, self._progress.update)

    def _pool_for(self, sweep: Sweep, runs: int) -> WorkerPool[Job, Row]:
        scenario = sweep.trial.scenario
        if isinstance(scenario, type) and not workers_can_load(scenario):
            return WorkerPool(sweep.trial, 1)
        return WorkerPool(sweep.trial, min(self._jobs or available_cores(), runs))

    def _cluster_for(self, sweep: Sweep, address: str) -> DaskPool[Job, Row]:
        fingerprint = partial(files_fingerprint, importable_modules(sweep.scenario_class), _all_input_paths(sweep))
        return DaskPool(sweep.trial, address, fingerprint, self._notify)

    def _notify(self, message: str) -> None:
        self._progress.clear()
        print_error(message)

    def _refuse(self, results: SweepResults, refusal: str, *, is_writable: bool = True) -> SweepOutcome:
        if not results.count:
            raise FileError(refusal)
        return SweepOutcome(results, refusal, is_writable)

    def _stored_spec(self, sweep: Sweep) -> SweepSpec | None:
        """Return the definition of the stored rows. Raises FileError if they belong to another sweep."""
        stored = self._folder.stored_spec()
        spec = sweep.spec
        if stored is None:
            return None
        if stored.scenario != spec.scenario and not (is_file_name(stored.scenario) and is_file_name(spec.scenario)):
            difference = f"its scenario is {stored.scenario}"
        elif stored.until != spec.until:
            difference = "its runs end at another time"
        elif not _has_same_script(sweep, stored.script):
            difference = "it has a different script"
        else:
            return stored
        path = str(self._folder.path)
        raise FileError(
            f"{path} holds another sweep: {difference}. Name a new folder, such as {self._folder.unused_name()}, or "
            f"show the stored rows: {program_command()} sweep {shell_quote(path)}"
        )

    def _describe_changed_input(self, sweep: Sweep, stored: SweepSpec) -> str:
        """Return which input file has changed since the rows were stored, or ""."""
        if is_file_name(stored.scenario) and stored.source != sweep.spec.source:
            return f"the scenario file {sweep.spec.scenario} has changed since its rows were stored"
        for name, digest in _imported_code(sweep).items():
            if stored.modules.get(name, digest) != digest:
                return f"the module {name} has changed since its rows were stored"
        for path, digest in stored.inputs.items():
            try:
                if hash_input_file(path) != digest:
                    return f"the input file {path} has changed since its rows were stored"
            except FileError as error:
                return f"the input file {error}"
        return ""

    def _describe_refused_times(self, sweep: Sweep) -> str:
        """Return why the missing runs refuse times that an earlier release accepted, or ""."""
        kind = sweep.scenario_class
        doubts = [doubt for point in _non_numeric_points(sweep) for doubt in refused_times(kind, point).values()]
        has_missing_runs = doubts and sum(map(len, sweep.find_finished_runs(self._folder).values())) < sweep.plan.runs
        return doubts[0] if has_missing_runs else ""

    def _check_sample(self, sweep: Sweep, stored: SweepSpec) -> str:
        """Run a sample of the stored rows again, and return how one of them differs, or ""."""
        rows = _choose_rows_to_repeat(sweep, stored, self._folder)
        kind, file = sweep.scenario_class, str(self._folder.path)
        jobs = [Job(with_stored_times(kind, row["params"], file), row["seed"]) for row in rows]
        self._progress.update(0.0, f"checking {len(rows)} of the stored runs")
        try:
            with self._pool_for(sweep, len(jobs)) as pool:
                for job, fresh in pool.map(jobs):
                    row = rows[jobs.index(job)]
                    if difference := _describe_difference(row, fresh):
                        return f"the run with {format_params(row['params'])}, seed {job.seed} {difference}"
        except (ScenarioError, CommandError) as error:
            return f"a stored run cannot be repeated ({error})"
        return ""


def _describe_old_values(sweep: Sweep, folder: SweepFolder) -> str:
    """Name the first point of a folder from an earlier release that ran with other values than it has, or return ""."""
    for point in dict.fromkeys(tuple(row["params"].items()) for row in folder):
        written = dict(point)
        used = with_old_values(sweep.scenario_class, written)
        if changes := {name: value for name, value in used.items() if written.get(name) != value}:
            return f"the runs with {format_params(written)} used {format_params(changes)}"
    return ""


def _imported_code(sweep: Sweep) -> dict[str, str]:
    return module_hashes(importable_modules(sweep.scenario_class))


def _has_same_runs(first: SweepSpec, second: SweepSpec) -> bool:
    runs_of = attrgetter("params", "seeds", "seed", "latin")
    return bool(runs_of(first) == runs_of(second))


def _has_same_script(sweep: Sweep, script: str) -> bool:
    """Compare commands, not text, which depends on the release and on whether the script came from Python."""
    kind = sweep.scenario_class
    try:
        return all(Script(script).read(kind, one) == sweep.script.read(kind, one) for one in sweep.variable_values())
    except CommandError, ParameterError:
        return False


def _describe_difference(stored: Row, fresh: Row) -> str:
    """Describe how a repeated run differs from its stored row. Metrics and invariants added since do not count."""
    fresh = msgspec.json.decode(msgspec.json.encode(fresh))  # as it would be stored: NaN becomes null
    if stored["digest"] != fresh["digest"]:
        return "now has a different digest"
    if stored["failures"] != fresh["failures"]:
        return f"now has {plural(fresh['failures'], 'exception')} instead of {stored['failures']:,}"
    if fresh["hang"] and not stored.get("hang"):
        return "hangs, which its row does not say"
    if "evaluation_error" in fresh and "evaluation_error" not in stored:
        return "has an evaluation error, which its row does not say"
    for part in ("metrics", "invariants", "fault_cost"):
        for name, value in stored.get(part, {}).items():
            if name == "verdicts" and part == "fault_cost":  # their wording may change
                continue
            if name not in fresh.get(part, {}):
                return f"no longer reports {name}"
            if fresh[part][name] != value:
                return f"now gives {name} = {fresh[part][name]} instead of {value}"
    return ""


def _choose_rows_to_repeat(sweep: Sweep, stored: SweepSpec, folder: SweepFolder) -> list[Row]:
    """Choose the rows to run again, so that they cover as many parameter values as possible. Every input file without
    a stored hash is covered too."""
    by_point: dict[frozenset[object], Row] = {}
    first_rows: list[Row] = []
    for row in folder:
        point = frozenset(row["params"].items())
        if len(by_point) < MAX_CANDIDATES or point in by_point:
            by_point[point] = row  # the last one, which a later release may have added
        if len(first_rows) < SAMPLE_SIZE:
            first_rows.append(row)
    chosen = first_rows[:1]
    covered = set(chosen[0]["params"].items())
    remaining = [row for row in [*reversed(by_point.values()), *first_rows] if row is not chosen[0]]
    while remaining and len(chosen) < SAMPLE_SIZE:
        best = max(remaining, key=lambda row: len(row["params"].items() - covered))
        chosen.append(best)
        covered |= best["params"].items()
        remaining = [row for row in remaining if row is not best]
    checked = {*stored.inputs, *(path for row in chosen for path in _input_paths(sweep, row["params"]))}
    for row in by_point.values():
        if unchecked := _input_paths(sweep, row["params"]) - checked:
            chosen.append(row)
            checked |= unchecked
    return chosen


def _non_numeric_points(sweep: Sweep) -> Iterator[Point]:
    """Yield one point for each combination of the parameters that are not numbers. Only those can select files."""
    axes = _parameter_axes(sweep)
    choices = [axis.values if isinstance(axis.values[0], (str, bool)) else axis.values[:1] for axis in axes]
    for values in product(*choices):
        yield dict(zip([axis.name for axis in axes], values, strict=True))


def _input_warnings(sweep: Sweep) -> tuple[str, ...]:
    """Return the warnings about parameters and input files, for the first and last values of numeric parameters."""
    points = list(islice(_non_numeric_points(sweep), WARNING_POINTS))
    last_numbers = {
        axis.name: axis.values[-1] for axis in _parameter_axes(sweep) if not isinstance(axis.values[0], (str, bool))
    }
    points += [point | last_numbers for point in points]
    commands = sweep.script.read(sweep.scenario_class, sweep.variable_values()[-1])
    return tuple(setup_warnings(sweep.scenario_class, points, commands))


def _parameter_axes(sweep: Sweep) -> list[Axis]:
    """Return the axes without the variables of the script."""
    return [axis for axis in sweep.plan.axes if has_parameter(sweep.scenario_class.Params, axis.name)]


def _all_input_paths(sweep: Sweep) -> list[str]:
    return sorted({path for point in _non_numeric_points(sweep) for path in _input_paths(sweep, point)})


def _input_paths(sweep: Sweep, point: Point) -> set[str]:
    params, _ = split_variables(sweep.scenario_class.Params, point)
    try:
        return {str(path) for path in input_files(sweep.scenario_class, params).values()}
    except ScenarioError:  # the run reports invalid parameters
        return set()
