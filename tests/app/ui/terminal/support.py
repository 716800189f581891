"""A pseudo-terminal with Swarmscope running in it."""

import errno
import os
import select
import signal
import struct
import subprocess
import sys
import time
from collections.abc import Callable
from types import TracebackType
from typing import Self

import pytest

from app.base.system.platforms import IS_WINDOWS
from tests.support.paths import ROOT

if not IS_WINDOWS:
    import fcntl
    import pty
    import termios

pyte = pytest.importorskip("pyte")

TIMEOUT_S = 60.0  # long enough for a heavily loaded machine
KEYS = {"enter": "\r", "escape": "\x1b", "space": " ", "tab": "\t", "down": "\x1b[B", "ctrl+s": "\x13"}
MODES = {
    "alternate screen": (b"\x1b[?1049h", b"\x1b[?1049l"),
    "bracketed paste": (b"\x1b[?2004h", b"\x1b[?2004l"),
    "mouse": (b"\x1b[?1000h", b"\x1b[?1000l"),
    "mouse moves": (b"\x1b[?1003h", b"\x1b[?1003l"),
    "cursor hidden": (b"\x1b[?25l", b"\x1b[?25h"),
    "reports of focus": (b"\x1b[?1004h", b"\x1b[?1004l"),
}


class Terminal:
    """A pseudo-terminal with the program in it."""

    def __init__(
        self,
        *arguments: str,
        size: tuple[int, int] = (120, 40),
        errors: int | None = None,
        program: tuple[str, ...] = (sys.executable, "-m", "app"),
        **environment: str,
    ) -> None:
        self.screen = pyte.Screen(*size)
        self.written = b""
        self._stream = pyte.ByteStream(self.screen)
        self._master, self._slave = pty.openpty()
        self._set_size(*size)
        self.flags = termios.tcgetattr(self._slave)
        env = {**os.environ, "TERM": "xterm-256color", "COLORTERM": "truecolor", "PYTHONPATH": str(ROOT), **environment}
        self.process = subprocess.Popen(
            [*program, *arguments],
            stdin=self._slave,
            stdout=self._slave,
            stderr=self._slave if errors is None else errors,
            env=env,
            cwd=ROOT,
            start_new_session=True,
        )

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait()
        os.close(self._master)
        os.close(self._slave)

    # the screen

    @property
    def text(self) -> str:
        """The text on the screen."""
        return "\n".join(line.rstrip() for line in self.screen.display)

    def read(self, seconds: float = 0.05) -> None:
        """Read the program's output, waiting up to `seconds` for it."""
        enough = len(self.written) + (1 << 19)  # on a busy machine it may write faster than this loop reads
        while len(self.written) < enough and select.select([self._master], [], [], seconds)[0]:
            try:
                data = os.read(self._master, 1 << 16)
            except OSError as problem:
                if problem.errno == errno.EIO:  # the other side is closed
                    return
                raise
            self.written += data
            self._stream.feed(data)
            seconds = 0.0

    def wait_for(self, *texts: str, gone: str = "") -> str:
        """Wait until all these texts are on the screen, and `gone` is not."""
        return self.wait_until(
            lambda: all(text in self.text for text in texts) and not (gone and gone in self.text),
            f"{texts}{f', and not {gone!r}' if gone else ''}",
        )

    def wait_for_focus(self, title: str) -> None:
        """Wait until the pane with this number and title has the focus: its corner has the colour of its number."""

        def has_focus() -> bool:
            for y, line in enumerate(self.screen.display):
                if (x := line.find(f"╭─ {title}")) >= 0:
                    return self.screen.buffer[y][x].fg == self.screen.buffer[y][x + 3].fg
            return False

        self.wait_until(has_focus, f"the focus on {title}")

    def wait_until(self, condition: Callable[[], bool], what: str) -> str:
        """Wait until a condition holds."""
        end = time.monotonic() + TIMEOUT_S
        while not condition():
            if time.monotonic() > end:
                pytest.fail(f"waited {TIMEOUT_S:.0f} s for {what}; the screen shows\n{self.text}")
            self.read()
            if self.process.poll() is not None:
                self.read()
                if not condition():
                    pytest.fail(f"the program ended while waiting for {what}; the screen shows\n{self.text}")
        return self.text

    def wait_for_live_screen(self) -> str:
        """Wait until every pane and row of a live screen has been drawn. The second status row may be blank."""
        self.wait_for("2 Agents", "3 Messages", "4 Metrics", "5 Events", "q Quit")

        def is_drawn() -> bool:
            header, status, _, *others = self.screen.display
            return all(line.strip() for line in (header, status, *others))

        return self.wait_until(is_drawn, "text in every row")

    def is_silent_for(self, seconds: float) -> bool:
        """Return whether the program writes nothing for this long."""
        length = len(self.written)
        self.read(seconds)
        return len(self.written) == length

    # user input

    def press(self, *keys: str) -> None:
        """Press keys, by name or character."""
        for key in keys:
            os.write(self._master, KEYS.get(key, key).encode())

    def click(self, text: str) -> None:
        """Click on a text on the screen."""
        row = next(y for y, line in enumerate(self.screen.display) if text in line)
        column = self.screen.display[row].index(text)
        where = f"{column + 1};{row + 1}"
        os.write(self._master, f"\x1b[<0;{where}M\x1b[<0;{where}m".encode())

    def resize(self, width: int, height: int) -> None:
        """Make the window larger or smaller."""
        self.read(0.0)
        self.screen.resize(height, width)
        self._set_size(width, height)
        self.process.send_signal(signal.SIGWINCH)

    def _set_size(self, width: int, height: int) -> None:
        fcntl.ioctl(self._master, termios.TIOCSWINSZ, struct.pack("HHHH", height, width, 0, 0))

    def wait_until_stopped(self) -> None:
        """Wait until the process is stopped, as by ctrl+Z in a shell. Read meanwhile, so that it can write."""
        options = os.WSTOPPED | os.WNOWAIT | os.WNOHANG
        self.wait_until(lambda: os.waitid(os.P_PID, self.process.pid, options) is not None, "the process to stop")

    def hang_up(self) -> None:
        """Close the window."""
        for end in (self._master, self._slave):
            os.close(end)
        self._master, self._slave = pty.openpty()

    # the end

    def status(self) -> int:
        """Wait for the program to exit, and return its exit status."""
        end = time.monotonic() + TIMEOUT_S
        while self.process.poll() is None:
            if time.monotonic() > end:
                pytest.fail(f"the program does not end; the screen shows\n{self.text}")
            self.read()
        self.read()
        return self.process.returncode

    def modes(self) -> dict[str, bool]:
        """Return whether each terminal mode is on."""
        return {name: self.written.rfind(on) > self.written.rfind(off) for name, (on, off) in MODES.items()}

    def assert_restored(self) -> None:
        """Assert that the program restored the terminal's modes and flags."""
        assert self.modes() == dict.fromkeys(MODES, False)
        assert termios.tcgetattr(self._slave) == self.flags


Open = Callable[..., Terminal]
GOSSIP = ("play", "gossip", "--preset", "defaults", "-p", "agents=8", "--seed", "7")
