"""Tells whether a process that takes long to answer is computing, is blocked, or only lacks a free core."""

import os
from pathlib import Path

BLOCKED_SAMPLES = 3  # in a row. One is not enough, because the threads are not sampled at the same instant.
_STATE, _USER_TIME, _SYSTEM_TIME = 0, 11, 12  # fields of /proc/PID/stat after the name


class TurnMonitor:
    """Samples `process`. Without /proc, it assumes that the process is always running."""

    def __init__(self, process: int) -> None:
        self.computed_s = 0.0
        self.idle_s = 0.0  # since it last used the processor
        self._process = process
        self._first_cpu_s: float | None = None  # On a busy machine, many turns end before the first sample.
        self._sleeping_samples = 0

    @property
    def is_blocked(self) -> bool:
        """Whether all threads have been waiting in system calls, other than for the disk."""
        return self._sleeping_samples >= BLOCKED_SAMPLES

    def sample(self, silent_s: float) -> None:
        """Take a sample after the process has written nothing for `silent_s`, which is 0 if it has just written."""
        cpu_s = self._cpu_seconds()
        if self._first_cpu_s is None:
            self._first_cpu_s = cpu_s
        computed_s = cpu_s - self._first_cpu_s
        self.idle_s = 0.0 if computed_s > self.computed_s else self.idle_s + silent_s
        self.computed_s = computed_s
        self._sleeping_samples = self._sleeping_samples + 1 if silent_s and self.idle_s and self._is_sleeping() else 0

    def _cpu_seconds(self) -> float:
        try:
            fields = _read_status(Path(f"/proc/{self._process}"))
        except OSError:
            return os.times().elapsed
        return (int(fields[_USER_TIME]) + int(fields[_SYSTEM_TIME])) / os.sysconf("SC_CLK_TCK")

    def _is_sleeping(self) -> bool:
        try:
            return all(_read_status(thread)[_STATE] == b"S" for thread in Path(f"/proc/{self._process}/task").iterdir())
        except OSError:
            return False


def _read_status(folder: Path) -> list[bytes]:
    return (folder / "stat").read_bytes().rpartition(b")")[2].split()
