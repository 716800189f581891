"""Helpers that run programs in virtual time, without a simulation."""

import os
import subprocess
from contextlib import contextmanager
from pathlib import Path

from app.runs.real_programs.virtual.program import recognize_program
from app.runs.real_programs.virtual.runner import ProgramRunner
from engine.base.duration import SECOND
from scenarios.real_programs.node.virtual_time.node import EPOCH, INITIAL_UPTIME
from scenarios.real_programs.node.virtual_time.programs import Programs, Stimulus


class DrivenNode:
    """A node that a test controls. `lines` and `log` have its output so far, and `last` is its latest reaction."""

    def __init__(self, runner, seed):
        self._programs = Programs(runner)
        self._state = "n1"
        self.now = 0
        self.lines, self.log = [], []
        self.start(seed)

    def start(self, seed):
        """Start a process, in place of any earlier one."""
        return self._step(seed=seed)

    def send(self, line):
        return self._step(line=line)

    def run(self, seconds=60):
        """Fire the program's timers for `seconds` of virtual time."""
        end = self.now + round(seconds * SECOND)
        while self.last.deadline is not None and self.last.deadline - INITIAL_UPTIME <= end:
            self.now = max(self.now, self.last.deadline - INITIAL_UPTIME)
            self._step()
        self.now = end
        return self

    def _step(self, **fields):
        stimulus = Stimulus(self.now, INITIAL_UPTIME + self.now, EPOCH + self.now, **fields)
        step = self._programs.step("n1", self._state, stimulus)
        self._state, self.last = step.state, step.reaction
        self.lines += self.last.lines
        self.log += self.last.log
        return self


@contextmanager
def loaded(*command):
    """Load a program, and yield a function that starts it with a seed and an empty folder."""
    with ProgramRunner(recognize_program([str(word) for word in command])) as runner:
        yield lambda seed=1: DrivenNode(runner, seed)


def build_go_module(source: Path, folder: Path) -> Path:
    """Compile the Go file `source` to a WebAssembly module in `folder`, and return its path."""
    module = folder / f"{source.stem}.wasm"
    subprocess.run(
        ["go", "build", "-o", module, source], env={**os.environ, "GOOS": "wasip1", "GOARCH": "wasm"}, check=True
    )
    return module
