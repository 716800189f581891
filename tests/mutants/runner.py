"""Runs collected tests in forked processes, with or without a mutant.

mutmut's runner skips properties, starts pytest for each mutant, and runs every test that calls the mutated function.
This one collects the tests once, and runs only those that execute the mutated statement.
"""

import os
import pickle
import signal
import sys
import time
import traceback
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from importlib import import_module
from itertools import zip_longest
from types import FrameType
from typing import Any

import pytest

from tests.mutants.mutant import Mutant

# With a mutant, a test may use this multiple of its usual CPU time, plus the margin. Load does not affect the limit.
CPU_LIMIT_FACTOR = 3
CPU_LIMIT_MARGIN_S = 0.5
TEST_FAILED = 10


@dataclass
class Baseline:
    """The CPU time of a test without a mutant, and the paths and numbers of the lines that it executes."""

    item: pytest.Item
    cpu_seconds: float
    lines: set[tuple[str, int]]


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> None:
    """End the forked process at the first failure, before pytest spends time on a report."""
    if call.excinfo and not call.excinfo.errisinstance(pytest.skip.Exception) and not item.get_closest_marker("xfail"):
        os._exit(TEST_FAILED)


def call_in_fork(function: Callable[[], object]) -> Any:
    """Return the result of `function` in a forked process, or None if a test fails or exceeds its CPU limit."""
    sys.stdout.flush()
    reader, writer = os.pipe()
    pid = os.fork()
    if pid == 0:
        try:
            os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
            with os.fdopen(writer, "wb") as pipe:
                pickle.dump(function(), pipe)
            os._exit(0)
        except Exception:
            traceback.print_exc()
        finally:
            os._exit(1)
    os.close(writer)
    with os.fdopen(reader, "rb") as pipe:
        result = pipe.read()
    status = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
    if status in (TEST_FAILED, -signal.SIGPROF):
        return None
    if status:
        pytest.exit(f"a test process ended with status {status}; continue with --survivors", returncode=1)
    return pickle.loads(result)


def measure(item: pytest.Item, paths: set[str]) -> Baseline:
    """Run a test without a mutant, and trace the files in `paths`. Exit if the test fails."""
    lines: set[tuple[str, int]] = set()

    def trace_line(frame: FrameType, event: str, argument: object) -> Any:
        lines.add((frame.f_code.co_filename, frame.f_lineno))
        return trace_line

    def run() -> object:
        loaded = set(sys.modules)
        start = time.process_time()
        sys.settrace(lambda frame, event, argument: trace_line if frame.f_code.co_filename in paths else None)
        item.ihook.pytest_runtest_protocol(item=item, nextitem=None)
        sys.settrace(None)
        return time.process_time() - start, lines, [name for name in sys.modules if name not in loaded]

    result = call_in_fork(run)
    if result is None:
        pytest.exit(f"{item.nodeid} fails without a mutant; fix it first", returncode=2)
    cpu_seconds, executed, imported = result
    for name in imported:  # so that later forks need not import them
        with suppress(ImportError):
            import_module(name)
    return Baseline(item, cpu_seconds, executed)


def is_killed(mutant: Mutant, baselines: list[Baseline]) -> bool:
    """Run the tests that reach `mutant`, fastest first, and return whether one fails."""
    lines = {(mutant.path, line) for line in mutant.statement_lines}
    tests = sorted((test for test in baselines if test.lines & lines), key=lambda test: test.cpu_seconds)
    if not tests:
        return False
    code = mutant.compile()

    def run() -> bool:
        mutant.function.__code__ = code
        for test, following in zip_longest(tests, tests[1:]):
            signal.setitimer(signal.ITIMER_PROF, CPU_LIMIT_FACTOR * test.cpu_seconds + CPU_LIMIT_MARGIN_S)
            test.item.ihook.pytest_runtest_protocol(item=test.item, nextitem=following.item if following else None)
        return True

    return call_in_fork(run) is None
