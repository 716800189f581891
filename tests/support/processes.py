"""Helpers for tests with real processes. They wait for conditions, never for durations."""

import asyncio
import sys
import time

import psutil

from tests.support.paths import ROOT

PYTHON = (sys.executable, "-S")
EXAMPLE_NODES = ROOT / "docs" / "examples" / "nodes"
PATIENCE_S = 90


def broken_copy(folder, name, old, new):
    """Return a copy of the example node `name` in `folder`, with the code `old` replaced."""
    source = (EXAMPLE_NODES / name).read_text(encoding="utf-8")
    assert source.count(old) == 1
    (folder / name).write_text(source.replace(old, new), encoding="utf-8")
    return folder / name


async def until(condition):
    """Wait until `condition()` is true."""
    deadline = time.monotonic() + PATIENCE_S
    while not condition():
        assert time.monotonic() < deadline, "the condition did not become true"
        await asyncio.sleep(0.02)


def status_of(pid):
    """Return `stopped`, `running` or `gone`."""
    try:
        status = psutil.Process(pid).status()
    except psutil.NoSuchProcess:
        return "gone"
    return {psutil.STATUS_ZOMBIE: "gone", psutil.STATUS_STOPPED: "stopped"}.get(status, "running")


class Transcript:
    """A `ProgramListener` that keeps everything."""

    def __init__(self):
        self.lines, self.exits, self.errors = [], [], []

    def on_lines(self, name, lines):
        self.lines += [line.decode() for line in lines]

    def on_exit(self, name, how):
        self.exits.append(how)

    def on_error(self, error):
        self.errors.append(str(error))
