"""Keeps processes at the states that simulations need."""

import os
import shutil
from collections import defaultdict
from collections.abc import Iterable
from itertools import count
from pathlib import Path
from typing import Self

from app.base.recovery.watchdog import report_progress
from app.runs.real_programs.realtime.processes import ProgramError
from app.runs.real_programs.virtual.fork_server import ForkServer
from app.runs.real_programs.virtual.process import VirtualTimeProcess
from app.runs.real_programs.virtual.program import VirtualTimeProgram
from app.runs.real_programs.virtual.repetition import compare_reaction
from scenarios.real_programs.node.virtual_time.programs import Reaction, Step, Stimulus

MAX_COPIES = 3  # of one node: for the run on the screen, and for two that it is compared with


class _NodeCopy:
    """A node's folder, and its latest process."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.process: VirtualTimeProcess | None = None


class ProgramRunner:
    """The `Runner` of `program`, for any number of runs. Use it as a context manager. Raises ProgramError.

    A process cannot go back. For a state that no process is in, it starts a new one with an empty folder, and replays
    the node's input. In a forked worker, it starts processes of its own, which end with the worker.
    """

    def __init__(self, program: VirtualTimeProgram) -> None:
        self.program = program
        self.warnings: list[str] = []
        """The first wait on the real clock, if there was one. It is not part of any run."""
        self._inherited: list[object] = []  # the connections of a worker's parent, which it must leave alone
        self._start_server()

    def _start_server(self) -> None:
        self._owner = os.getpid()
        self._server = ForkServer(self.program)
        self._copies: dict[str, dict[str, _NodeCopy]] = defaultdict(dict)  # by node and state, the latest used last
        self._spare_processes: list[VirtualTimeProcess] = []
        self._folder_numbers = count(1)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def close(self) -> None:
        """Kill all processes, and remove their files."""
        current = [copy.process for copies in self._copies.values() for copy in copies.values()]
        for process in filter(None, [*current, *self._spare_processes]):
            process.disconnect()
        self._server.close()

    def prepare(self, nodes: int) -> None:
        """Wait until the program is loaded, and get ready to start `nodes` processes. Raise ProgramError."""
        self._server.wait_until_ready()
        while self.program.starts_slowly and len(self._spare_processes) < nodes:
            self._spare_processes.append(VirtualTimeProcess(self._server, self._warn))

    def run(self, node: str, previous: str, state: str, stimulus: Stimulus, past: Iterable[Step]) -> Reaction:
        if self._owner != os.getpid():
            self._inherited += self._server, self._copies, self._spare_processes
            self._start_server()
        copies = self._copies[node]
        copy, missed = copies.pop(previous, None), list[Step]()
        if copy is None:
            copy, missed = self._nearest_copy(node, past)
        try:
            self._replay(node, copy, missed)
            reaction = self._stimulate(node, copy, stimulus)
        except ProgramError as error:
            reaction = Reaction(problem=str(error))
        except BaseException:
            self._discard(copy)
            raise
        if reaction.problem or state in copies:
            self._discard(copy)
        else:
            copies[state] = copy
            if len(copies) > MAX_COPIES:
                self._discard(copies.pop(next(iter(copies))))
        return reaction

    def _warn(self, message: str) -> None:
        self.warnings = self.warnings or [message]

    def _nearest_copy(self, node: str, past: Iterable[Step]) -> tuple[_NodeCopy, list[Step]]:
        """Return a copy of `node` at an earlier state or a new one, and the steps that it lacks, oldest first."""
        missed = []
        for step in past:
            missed.append(step)
            if copy := self._copies[node].pop(step.previous, None):
                return copy, missed[::-1]
        return _NodeCopy(self._server.folder / str(next(self._folder_numbers))), missed[::-1]

    def _replay(self, node: str, copy: _NodeCopy, steps: Iterable[Step]) -> None:
        for step in steps:
            report_progress()
            if difference := compare_reaction(node, step, self._stimulate(node, copy, step.stimulus)):
                raise ProgramError(str(difference))

    def _stimulate(self, node: str, copy: _NodeCopy, stimulus: Stimulus) -> Reaction:
        if stimulus.seed is None:
            assert copy.process is not None
            return copy.process.react(stimulus)
        if copy.process is not None:  # The node has crashed.
            copy.process.stop()
        try:
            copy.folder.mkdir(exist_ok=True)
        except OSError as error:
            raise ProgramError(f"cannot create the folder of {node}, {copy.folder}: {error.strerror}") from None
        copy.process = (
            self._spare_processes.pop(0) if self._spare_processes else VirtualTimeProcess(self._server, self._warn)
        )
        return copy.process.start(node, copy.folder, stimulus)

    def _discard(self, copy: _NodeCopy) -> None:
        try:
            if copy.process is not None:
                copy.process.stop()
        except ProgramError:  # The server has ended, and its guardian has killed the process.
            pass
        shutil.rmtree(copy.folder, ignore_errors=True)
