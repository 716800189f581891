"""Runs one test of `swarmscope node`, in real or in virtual time, headless or on the screen."""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any, NamedTuple

from app.base.reports import output
from app.base.reports.plaintext import print_error, print_text
from app.base.reports.progress import ProgressLine
from app.base.storage.files import OutputFile
from app.base.system.interrupts import TERMINATION_SIGNALS, defer_signals
from app.entry.commandline import screen
from app.entry.commandline.options import print_warnings
from app.entry.commandline.real_time import raise_run_error
from app.entry.commandline.strict import strict_status
from app.program import EXIT_FAILED, EXIT_SIGNAL_BASE
from app.runs.real_programs.node.console_log import ConsoleLog
from app.runs.real_programs.node.options import NodeTest
from app.runs.real_programs.node.report import format_result, node_evidence, result_data, result_warnings
from app.runs.real_programs.node.virtual_time import (
    ProgramUnderTest,
    TimedStandardError,
    follow_in_console,
    raise_if_aborted,
    run_to_end,
)
from engine.base.errors import CommandError, SwarmscopeError
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.real_programs.node.phases import Phase
from scenarios.real_programs.node.scenario import RealNodes
from scenarios.real_programs.node.schedule import current_phase

if TYPE_CHECKING:
    from app.runs.live.session import Session
    from app.runs.recordings.recorder import Recorder


class RunOptions(NamedTuple):
    """How to run a test. `viewing` has the fields of `ViewingOptions`, and `init_timeout_s` is seconds."""

    is_headless: bool
    viewing: Mapping[str, Any]
    log: ConsoleLog
    init_timeout_s: float
    record: str | None
    force: bool


class FinishedTest(NamedTuple):
    """A test with its `result_data`. If a signal or the application ended it, it has an exit `status` instead."""

    sim: Simulation
    data: output.Data
    status: int = 0

    def print_result(self, *, as_json: bool, strict: bool = False) -> int:
        """Print the result, and return the exit status."""
        print_text(output.as_json(self.data) if as_json else format_result(self.sim, self.data))
        if self.data["valid"] is False:
            return EXIT_FAILED
        return strict_status(node_evidence(self.sim, self.data).strict_problem, strict=strict)


def run_in_real_time(
    program: Sequence[str], test: NodeTest, seed: int, options: RunOptions, *, real_clocks: bool
) -> FinishedTest:
    """Run `test` with a process of `program` for each node. Raise SwarmscopeError."""
    from app.runs.live.session import Session
    from app.runs.real_programs.node.source import NodeProcesses
    from app.runs.real_programs.realtime.fake_clock import FakeClock, find_libfaketime
    from app.runs.real_programs.realtime.headless import serve_headless
    from app.runs.real_programs.realtime.launch import launch_real_time

    library = None if options.is_headless or real_clocks else find_libfaketime()
    source = NodeProcesses(
        program, options.init_timeout_s, FakeClock(library) if library else None, options.log or None
    )
    run = launch_real_time(
        RealNodes.name,
        test.params,
        seed,
        test.commands(seed),
        source,
        is_headless=options.is_headless,
        record=options.record,
        force=options.force,
    )
    run.sim.input_warnings += test.warnings
    if options.is_headless:
        status = _status_after_signal(serve_headless(run))
    else:
        status = _show(Session(RealNodes.name, test.params, seed, real_time=run), options)
    warnings = list(result_warnings(run.sim, source.busy_s))
    print_warnings([warning for warning in warnings if warning not in test.warnings and not status])
    raise_run_error(run)
    if status:
        return FinishedTest(run.sim, {}, status)
    return FinishedTest(run.sim, {**result_data(run.sim, source.standard_error()), "warnings": warnings})


def run_in_virtual_time(program: ProgramUnderTest, test: NodeTest, seed: int, options: RunOptions) -> FinishedTest:
    """Run `test` on the simulation's clock. Raise SwarmscopeError."""
    program.programs.forget()
    params = {**test.params, "init_timeout": str(options.init_timeout_s)}
    commands = test.commands(seed)
    sim = launch(program.scenario, params, seed, commands)
    program.runner.prepare(sim.params.nodes)
    if options.is_headless:
        status = _status_after_signal(_run_headless(sim, params, options))
    else:
        from app.runs.live.session import LiveProgram, Session

        _check_start(sim)
        if options.record:
            OutputFile(options.record, force=options.force).discard()
        shown = [sim]
        live = LiveProgram(program.scenario, options.record, shown.append)
        status = _show(Session(sim.scenario.name, params, seed, tuple(commands), program=live), options)
        sim = shown[-1]
    return FinishedTest(sim, {}, status) if status else judge(program, sim, test.warnings)


def judge(program: ProgramUnderTest, sim: Simulation, printed_warnings: Sequence[str] = ()) -> FinishedTest:
    """Return the result of the test `sim` in virtual time, after repeating it if it has failed. Print new warnings."""
    raise_if_aborted(sim)
    warnings = list(result_warnings(sim, busy_s=None))
    data = result_data(sim, TimedStandardError(sim))
    warnings += program.runner.warnings
    difference = program.repeat(sim) if data["valid"] is False else None
    if difference is not None:
        warnings.append(str(difference))
    print_warnings(warnings)
    more = {"nondeterminism": difference and difference.as_record(), "warnings": [*printed_warnings, *warnings]}
    return FinishedTest(sim, {**data, **more})


def _check_start(sim: Simulation) -> None:
    """Run the setup of `sim`, so that a program that does not start is reported before the screen opens."""
    sim.cancel_pending()
    while current_phase(sim) == Phase.SETUP and sim.step():
        raise_if_aborted(sim)


def _run_headless(sim: Simulation, params: Mapping[str, str], options: RunOptions) -> int:
    """Run `sim` to its end. Return the number of the signal that ended it before that, or 0."""
    if options.log:
        follow_in_console(sim, options.log)
    duration_s = sim.params.time_limit + sim.params.recovery
    with (
        defer_signals(TERMINATION_SIGNALS) as received_signal,
        _recording(sim, params, options) as recorder,
        ProgressLine() as progress,
    ):

        def should_continue() -> bool:
            if recorder is not None:
                recorder.write_updates()
            if not options.log:
                progress.update(sim.seconds / duration_s, f"{sim.seconds:,.1f} s, {sim.events:,} events")
            return not received_signal()

        run_to_end(sim, should_continue)
        return received_signal()


@contextmanager
def _recording(sim: Simulation, params: Mapping[str, str], options: RunOptions) -> Iterator[Recorder | None]:
    """Record `sim` if the options say so. An error in the script or in the setup leaves no file."""
    if not options.record:
        yield None
        return
    from app.runs.recordings.header import RecordingHeader
    from app.runs.recordings.recorder import Recorder
    from app.runs.rewinding.history import History

    header = RecordingHeader(sim.scenario.name, sim.scenario, params, sim.seed)
    recorder = Recorder.create_file(options.record, [History(sim, time.perf_counter)], header, force=options.force)
    with recorder:
        try:
            yield recorder
        except SwarmscopeError as error:
            if isinstance(error, CommandError) or current_phase(sim) == Phase.SETUP:
                recorder.file.discard()
            raise


def _status_after_signal(number: int) -> int:
    """Return the exit status after the signal `number` has ended a test, or 0 without a signal."""
    if number:
        print_error("interrupted before the final checks; no results are printed")
    return number and EXIT_SIGNAL_BASE + number


def _show(session: Session, options: RunOptions) -> int:
    """Show `session` on the screen, and return the application's exit status."""
    from app.runs.live.session import ViewingOptions
    from app.ui.application import run_app

    screen.require_terminal("node without --headless")
    return run_app(session, ViewingOptions(**options.viewing))
