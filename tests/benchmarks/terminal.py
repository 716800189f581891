"""Runs a program in a pseudo-terminal, and times its raw output."""

import os
import re
import select
import signal
import struct
import subprocess
import sys
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from tempfile import gettempdir
from types import TracebackType

import psutil  # type: ignore[import-untyped]

from app.base.system.platforms import IS_WINDOWS
from tests.support.paths import ROOT

if not IS_WINDOWS:
    import fcntl
    import pty
    import termios

SIZE = (120, 40)
ESCAPES = re.compile(r"\x1b(?:\[[0-?]*[ -/]*[@-~]|[PX^_\]].*?(?:\x1b\\|\x07)|[ -/]*[0-~])", re.DOTALL)


def usual_environment() -> dict[str, str]:
    """Return an environment without user settings, in which Python caches bytecode."""
    nowhere = str(Path(gettempdir()) / "swarmscope-benchmarks-without-settings")
    own = {name: value for name, value in os.environ.items() if name != "PYTHONDONTWRITEBYTECODE"}
    homes = dict.fromkeys(("HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME", "XDG_STATE_HOME"), nowhere)
    return {**own, **homes, "PYTHONPATH": str(ROOT)}


class OutputTimeoutError(Exception):
    """The expected output did not appear in time."""


class Terminal:
    """`python ARGV…` with a terminal of its own; leave the `with` block to end it."""

    def __init__(
        self, argv: Sequence[str], size: tuple[int, int] = SIZE, environment: Mapping[str, str] | None = None
    ) -> None:
        self._master, slave = pty.openpty()
        width, height = size
        fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("HHHH", height, width, 0, 0))
        env = {**usual_environment(), "TERM": "xterm-256color", "COLORTERM": "truecolor", **(environment or {})}
        self.began = time.perf_counter()
        self.process = subprocess.Popen(
            [sys.executable, *argv], stdin=slave, stdout=slave, stderr=slave, env=env, start_new_session=True
        )
        os.close(slave)
        self._raw = b""

    def __enter__(self) -> Terminal:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.process.send_signal(signal.SIGTERM)
        end = time.perf_counter() + 5
        while self.process.poll() is None and time.perf_counter() < end:
            self._read(0.05)
        if self.process.poll() is None:
            self.process.kill()
        self.process.wait()
        os.close(self._master)

    @property
    def text(self) -> str:
        """The output since `press` or `forget`, without escape sequences."""
        return ESCAPES.sub("", self._raw.decode("utf-8", "replace"))

    @property
    def received(self) -> int:
        """The number of bytes received since `press` or `forget`."""
        return len(self._raw)

    def cpu_time(self) -> float:
        """Return the CPU seconds that the program has used."""
        times = psutil.Process(self.process.pid).cpu_times()
        return round(float(times.user + times.system), 6)  # so that rounding errors cannot make it decrease

    def forget(self) -> None:
        """Discard the output collected so far."""
        self._raw = b""

    def press(self, keys: str) -> float:
        """Discard the output so far, send `keys`, and return the time of sending."""
        self.rest(0)
        return self.send(keys)

    def send(self, keys: str) -> float:
        """Send keys like `press`, without first reading the output that is waiting."""
        self.forget()
        now = time.perf_counter()
        os.write(self._master, keys.encode())
        return now

    def rest(self, seconds: float) -> None:
        """Keep reading output for `seconds`."""
        end = time.perf_counter() + seconds
        while self._read(max(0.0, end - time.perf_counter())) or time.perf_counter() < end:
            pass

    def read_throttled(self, size: int, bytes_per_second: int) -> None:
        """Read up to `size` bytes, then sleep for as long as a link of that bandwidth needs for them."""
        before = self.received
        self._read(0.05, size)
        time.sleep((self.received - before) / bytes_per_second)

    def wait_for(self, pattern: str, timeout: float = 20.0) -> float:
        """Wait for output that matches `pattern`, and return its arrival time. Raises OutputTimeoutError."""
        compiled = re.compile(pattern)
        end = time.perf_counter() + timeout
        while not compiled.search(self.text):
            left = end - time.perf_counter()
            if left <= 0 or (not self._read(left) and self.process.poll() is not None):
                raise OutputTimeoutError(f"no output matches {pattern!r}; the output ends with {self.text[-300:]!r}")
        return time.perf_counter()

    def _read(self, timeout: float, size: int = 1 << 16) -> bool:
        """Read up to `size` bytes, waiting up to `timeout` seconds. Return True if any arrived."""
        if not select.select([self._master], [], [], timeout)[0]:
            return False
        try:
            came = os.read(self._master, size)
        except OSError:  # the other side is closed
            return False
        self._raw += came
        return bool(came)
