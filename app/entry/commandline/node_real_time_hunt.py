"""`swarmscope node --hunt --real-time`: searches any program on the real clock."""

import dataclasses
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from typing import Any

import click
from msgspec.structs import replace

from app.base.reports.progress import ProgressLine
from app.base.system.interrupts import SignalError, defer_signals
from app.entry.commandline.node_hunt import ClusterHuntCommand
from app.entry.commandline.options import print_warnings
from app.entry.commandline.search_options import SearchOptions, check_recording_path
from app.runs.real_programs.node.options import NodeTest
from app.runs.real_programs.node.real_time_search.cluster import LiveCluster, RealProgram
from app.runs.real_programs.node.real_time_search.folders import WorkingFolders
from app.runs.real_programs.node.real_time_search.results import RealTimeResult
from app.runs.real_programs.node.real_time_search.search import (
    RealTimeHunt,
    RealTimeHuntSpec,
    max_clusters,
    plan_search,
)
from app.runs.real_programs.node.search import choose_faults
from app.runs.real_programs.realtime.processes import check_program
from engine.base.duration import SECOND
from engine.base.plural import plural
from engine.tools.hunt.trial import TrialResult
from scenarios.real_programs.node.search import CLOCK_FAULTS

REPEATED_TESTS = 20  # of a script that does not always reproduce its violation
SHARED_STATE = (
    "the test failed without faults while other clusters were running. If the nodes use fixed ports, add --jobs 1. "
    "All tests also share absolute paths, and the files and folders that existed before the search"
)


def hunt_in_real_time(
    command: Sequence[str],
    test: NodeTest,
    options: SearchOptions,
    seed: int,
    record: str | None,
    *,
    force: bool,
    as_json: bool,
) -> int:
    """Search the runs of the program that `command` starts, and return the exit status. Raise SwarmscopeError."""
    check_recording_path(record, (), force=force)
    faults = choose_faults(options.fault_kinds(), test.faults)
    _check_options(options, faults, has_script=bool(test.script))
    check_program(command)
    params = dict(test.params)
    init_timeout_s = float(params.pop("init_timeout"))
    test = dataclasses.replace(test, params=params)
    options = options._replace(jobs=max_clusters(params, options.jobs))
    with WorkingFolders() as folders:
        program = RealProgram(tuple(command), init_timeout_s, folders)
        with _calibration_progress() as on_poll:
            spec = plan_search(program, test, seed, faults, options.invariant, on_poll)
        return RealTimeHuntCommand(spec, command).run(options, record, force=force, as_json=as_json)


@contextmanager
def _calibration_progress() -> Iterator[Callable[[LiveCluster], None]]:
    """Yield a function that shows the progress of a test. Ctrl+C takes effect there, and never within an event."""
    with ProgressLine() as progress, defer_signals() as received_signal:

        def on_poll(cluster: LiveCluster) -> None:
            if number := received_signal():
                raise SignalError(number)
            progress.update(0, f"measuring the program's timeouts ({cluster.now // SECOND}s)")

        with suppress(SignalError):
            yield on_poll
        if received_signal():
            raise KeyboardInterrupt


def _check_options(options: SearchOptions, faults: Sequence[str], *, has_script: bool) -> None:
    """Raise UsageError for an option that needs virtual time."""
    if options.exhaustive is not None or options.until is not None or has_script:
        raise click.UsageError(
            "--exhaustive, --until, --script and --command need a search whose runs can be repeated exactly; "
            "remove them or --real-time"
        )
    for kind in faults:
        if kind in CLOCK_FAULTS:
            raise click.UsageError(f"{kind} changes a process only in virtual time; remove it or --real-time")


class RealTimeHuntCommand(ClusterHuntCommand):
    """Also reports how often the script reproduces its violation, and what the load of the machine has changed."""

    _spec: RealTimeHuntSpec
    _hunt: RealTimeHunt
    _doubted_files: list[str]

    def new_search(self, options: SearchOptions, on_progress: Callable[[Any], bool]) -> RealTimeHunt:
        self._hunt = RealTimeHunt(self._spec, options.budget, options.jobs or 1, on_progress)
        return self._hunt

    def keep_other_runs(self, record: str | None, *, force: bool) -> None:
        self._doubted_files = []
        for result in self._hunt.doubted:
            name = None if self._doubted_files else record
            file, _ = self.record(result, name, force=force and name is not None)
            if file:
                self._doubted_files.append(file)
                doubt = "The load of the machine may be the cause"
                print_warnings([f"{result.violation}. {doubt}; see {self.replay_command(file)}"])

    def confirm(self, counterexample: TrialResult | None) -> dict[str, Any]:
        print_warnings(list(self._load_warnings(counterexample)))
        return {**super().confirm(counterexample), "doubted_recordings": self._doubted_files}

    def how_to_repeat(self, counterexample: TrialResult) -> str:
        failed, runs, late = self._hunt.reproduction
        outcome = f"The script reproduced the violation in {failed} of {plural(runs, 'run')}"
        if not runs:
            outcome = "No further run of the script has finished, so it may not reproduce the violation"
        elif late:
            outcome += f" ({late} late on this busy machine)"
        if failed < runs:
            outcome += f"; add --test-count {REPEATED_TESTS} to repeat the test until it fails"
        return f"{outcome}\n{super().how_to_repeat(counterexample)}"

    def _repeating_command(self, counterexample: TrialResult) -> str:
        params = {**counterexample.schedule.params, "init_timeout": self._spec.program.init_timeout_s}
        schedule = replace(counterexample.schedule, params=params)
        return super()._repeating_command(replace(counterexample, schedule=schedule))

    def transcript(self, counterexample: TrialResult) -> Sequence[str]:
        assert isinstance(counterexample, RealTimeResult)
        return counterexample.transcript

    def _load_warnings(self, counterexample: TrialResult | None) -> Iterator[str]:
        runner = self._hunt.runner
        if runner.late_runs:
            yield (
                f"the machine was too busy to keep {plural(runner.late_runs, 'run')} on time, so fewer clusters ran at "
                "once. A missed deadline in a late run does not count"
            )
        for invariant, count in (+runner.dismissed).items() if counterexample is None else ():
            yield (
                f"{plural(count, 'run')} violated {invariant} under load, but passed when repeated; "
                "to check, search again with fewer --jobs or on an idle machine"
            )
        if isinstance(counterexample, RealTimeResult) and counterexample.was_shared and not counterexample.script:
            yield SHARED_STATE
