"""Runs a hunt in a child process that reports its progress, so that the screen stays responsive."""

import os
import signal
import sys
import time
from contextlib import redirect_stderr
from multiprocessing import get_context
from multiprocessing.connection import Connection

from msgspec import Struct

from app.runs.hunts.budget import Budget
from app.runs.hunts.runner import Hunt, HuntSpec
from engine.base.duration import format_duration
from engine.base.errors import SwarmscopeError
from engine.base.viewdata.hunt import TrialSummary
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.tools.hunt.trial import TrialResult

REPORT_INTERVAL_S = 0.05
PROCESS_LOST = "the search process ended unexpectedly; the system may be out of memory"


class HuntProgress(Struct, frozen=True):
    """A progress report from the child process."""

    trials: tuple[TrialSummary, ...] = ()
    """The trials since the previous report."""
    counterexample: TrialResult | None = None
    """The shortest one so far."""
    script_lengths: tuple[int, ...] = ()
    """The number of commands after each step of minimization."""
    is_over: bool = False
    error: str = ""


class HuntProcess:
    """A child process that searches until it has found and minimized a counterexample, or is terminated."""

    def __init__(self, spec: HuntSpec) -> None:
        context = get_context("spawn")  # a forked process would share the terminal's state
        self._pipe, child_end = context.Pipe(duplex=False)
        self._is_over = False
        self._process = context.Process(target=_child_main, args=(spec, child_end), daemon=True)
        with redirect_stderr(sys.__stderr__):  # multiprocessing needs a file descriptor, which Textual's stderr lacks
            self._process.start()
        child_end.close()

    def poll(self) -> list[HuntProgress]:
        """Return the reports that have arrived since the last call, without blocking."""
        reports: list[HuntProgress] = []
        try:
            while not self._is_over and self._pipe.poll():
                reports.append(self._pipe.recv())
                self._is_over = reports[-1].is_over
        except EOFError, OSError:
            self._is_over = True
            reports.append(HuntProgress(is_over=True, error=PROCESS_LOST))
        return reports

    def terminate(self) -> None:
        """Stop the child process and wait for it to exit."""
        self._process.terminate()
        self._process.join()
        self._pipe.close()

    @property
    def is_alive(self) -> bool:
        return self._process.is_alive()


class _Reporter:
    """Collects trial summaries in the child process, and sends them to the parent at intervals."""

    def __init__(self, pipe: Connection) -> None:
        self._pipe = pipe
        self._trials: list[TrialSummary] = []
        self._script_lengths: list[int] = []
        self._runs = 0
        self._covered = 0
        self._last_sent = time.monotonic()

    def on_progress(self, hunt: Hunt) -> bool:
        """Record the latest trial and send a report if one is due. Return True, to continue the hunt."""
        self._collect(hunt)
        if time.monotonic() - self._last_sent >= REPORT_INTERVAL_S:
            self.send(hunt)
        return True

    def send(self, hunt: Hunt, *, is_over: bool = False) -> None:
        """Send a report with the trials collected since the previous one."""
        self._collect(hunt)
        self._pipe.send(HuntProgress(tuple(self._trials), hunt.counterexample, tuple(self._script_lengths), is_over))
        self._trials = []
        self._last_sent = time.monotonic()

    def _collect(self, hunt: Hunt) -> None:
        if hunt.counterexample is not None:
            length = len(hunt.counterexample.script)
            if self._script_lengths[-1:] != [length]:
                self._script_lengths.append(length)
        hunter = hunt.hunter
        latest = hunt.latest
        if latest is None or hunter.runs == self._runs:
            return
        covered = len(hunter.coverage) + len(hunter.states)
        self._trials.append(
            TrialSummary(
                number=hunter.runs,
                strategy=latest.strategy,
                faults=tuple([f"{format_duration(fault.at)} {fault.text}" for fault in latest.schedule.faults]),
                events=latest.events,
                new_pairs=covered - self._covered,
                has_violation=latest.violation is not None,
            )
        )
        self._runs = hunter.runs
        self._covered = covered


def _child_main(spec: HuntSpec, pipe: Connection) -> None:
    """Run the hunt. The parent owns the terminal, so the child ignores Ctrl+C and discards its own output."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    devnull = os.open(os.devnull, os.O_RDWR)
    for descriptor in range(3):
        os.dup2(devnull, descriptor)
    reporter = _Reporter(pipe)
    try:
        hunt = Hunt(spec, Budget(), 1, reporter.on_progress)
        hunt.run()
        reporter.send(hunt, is_over=True)
    except BrokenPipeError:  # the parent has closed the screen
        return
    except (SwarmscopeError, *SCENARIO_ERRORS) as error:
        pipe.send(HuntProgress(is_over=True, error=str(error) or type(error).__name__))
