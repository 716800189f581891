"""A run is late if its event loop, or a thread of one of its programs, waits too long for a processor."""

import os
import threading
from pathlib import Path

import pytest

from app.runs.real_programs.realtime.delays import DelayMonitor, processor_waits


@pytest.mark.parametrize(
    ("elapsed_s", "waits", "is_late"),
    [(1.05, {1: 5.1}, False), (1.15, {1: 5.0}, True), (1.0, {1: 5.3}, True), (1.0, {1: 5.0, 2: 0.3}, True)],
)
def test_a_delay_above_the_tolerance_makes_the_whole_run_late(elapsed_s, waits, is_late):
    monitor = DelayMonitor(0.1, iter([{1: 5.0}, waits, waits]).__next__, iter([0, elapsed_s, elapsed_s + 1]).__next__)
    for _ in range(2):
        monitor.check(slept_s=1)
        assert monitor.is_late == is_late


@pytest.mark.posix
@pytest.mark.skipif(not Path("/proc/self/schedstat").exists(), reason="needs the scheduler statistics of Linux")
def test_only_the_threads_of_the_named_sessions_are_measured():
    assert threading.get_native_id() in processor_waits({os.getsid(0)})
    assert processor_waits(()) == {}
