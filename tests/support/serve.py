"""A real `swarmscope serve` on a loopback port, and the screen of one of its visitors."""

import os
import re
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import NamedTuple

import psutil
import pyte

from tests.support.paths import ROOT

PATIENCE_S = 100  # only a failing test waits this long
POLL_INTERVAL_S = 0.05


class RunningServer(NamedTuple):
    process: subprocess.Popen[str]
    link: str
    temporary: Path
    """The folder in which the server creates the folders of its visitors."""

    @property
    def base(self) -> str:
        """The URL under which the WebSocket and the downloads are."""
        return self.link.replace("?token=", "")

    def visitor_processes(self) -> list[psutil.Process]:
        """Return the live processes that work in a visitor's folder, even if they have lost their parent."""
        found = []
        for process in psutil.process_iter():
            with suppress(psutil.Error):
                if process.cwd().startswith(str(self.temporary)):
                    found.append(process)
        return found

    def is_clean(self) -> bool:
        return not self.visitor_processes() and not any(self.temporary.iterdir())


@contextmanager
def run_server(folder: Path, *arguments: str, installed: Path | None = None) -> Iterator[RunningServer]:
    """Run `swarmscope serve` in `folder`, on a free port. `installed` is a program to use instead of the checkout."""
    temporary = folder.resolve() / "visitors"
    temporary.mkdir()
    program = [installed] if installed else [sys.executable, "-P", "-m", "app"]
    command = [*program, "serve", "--port", "0", *arguments]
    environment = {**os.environ, "PYTHONPATH": "" if installed else str(ROOT), "TMPDIR": str(temporary)}
    with subprocess.Popen(command, cwd=folder, env=environment, stdout=subprocess.PIPE, text=True) as process:
        try:
            link = re.search(r"http://\S+", process.stdout.readline())
            assert link, "the server did not start"
            yield RunningServer(process, link[0], temporary)
        finally:
            process.terminate()
            output = process.communicate(timeout=PATIENCE_S)[0]
    assert "Traceback" not in output, output


def wait_until(condition: Callable[[], object], describe: Callable[[], object] = str, sleep=time.sleep) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while not condition():
        assert time.monotonic() < deadline, describe()
        sleep(POLL_INTERVAL_S)


class Terminal:
    """Shows what a visitor's application has drawn."""

    def __init__(self, columns: int, rows: int) -> None:
        self._screen = pyte.Screen(columns, rows)
        self._stream = pyte.ByteStream(self._screen)

    def feed(self, data: bytes) -> None:
        self._stream.feed(re.sub(rb"\x1b\[(?:[\d;]*m|\?2026\$p)", b"", data))  # pyte is slow with colours

    @property
    def text(self) -> str:
        return "\n".join(self._screen.display)
