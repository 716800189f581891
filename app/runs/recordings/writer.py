"""Format the lines of a recording, keeping its checksum and the current side and branch."""

import json
from copy import copy
from typing import Self

from app.runs.recordings.format import Checksum
from app.runs.rewinding.branches import Branch, DigestMark
from app.runs.rewinding.results import BranchResults
from engine.base.duration import format_duration


class LineWriter:
    """Collects lines until `take_text` is called."""

    def __init__(self) -> None:
        self._lines: list[str] = []
        self._checksum = Checksum()
        self._side = ""
        self._branch = 1

    def fork(self) -> Self:
        """Return a writer for provisional lines, which this writer's checksum and position ignore."""
        other = copy(self)
        other._lines = []
        other._checksum = self._checksum.copy()
        return other

    def take_text(self) -> str:
        """Return the text written since the last call."""
        text = "".join(f"{line}\n" for line in self._lines)
        self._lines = []
        return text

    def write(self, line: str) -> None:
        self._checksum.add(line)
        self._lines.append(line)

    def select_side(self, label: str) -> None:
        """Make the following lines belong to the side `label`."""
        if label != self._side:
            self._start_section(f"side {label}")
            self._side = label
            self._branch = 1

    def select_branch(self, number: int) -> None:
        """Make the following lines belong to a branch that has already been started."""
        if number != self._branch:
            self._start_section(f"branch {number}")
            self._branch = number

    def mark_saved_branch(self) -> None:
        """Make the selected branch the one on which the file opens, by selecting it again.

        Releases up to 0.8.0 reject an unknown line, but accept this one. Branch 1 is the default, and needs none.
        """
        if self._branch != 1:
            self.write(f"branch {self._branch}")

    def start_branch(self, branch: Branch) -> None:
        """Write where `branch` leaves its parent, and select it."""
        moment = f"at event {branch.start.events} {format_duration(branch.start.now)}"
        shared = "1 command" if branch.executed_before == 1 else f"{branch.executed_before} commands"
        self._start_section(f"branch {branch.number} of {branch.parent} {moment} after {shared}")
        self._branch = branch.number

    def write_mark(self, mark: DigestMark, word: str = "digest") -> None:
        """Write a `digest` or `end` line, preceded by the checksum of the file up to and including that line."""
        line = f"{word} {mark.events} {format_duration(mark.now)} {mark.digest}"
        self._checksum.add(line)
        self._lines += [f"checksum {self._checksum}", line]

    def write_results(self, results: BranchResults) -> None:
        self.write(f"results {results.events} {format_duration(results.now)}")
        for name, value in results.metrics.items():
            self.write(f"  metric {name} = {json.dumps(value)}")
        for name, (status, detail) in results.invariants.items():
            self.write(f"  invariant {name} = {status}: {detail}" if detail else f"  invariant {name} = {status}")
        for time, text in results.lines:
            self.write(f"  event {format_duration(time)} {text}")

    def _start_section(self, line: str) -> None:
        if self._lines[-1:] != [""]:
            self.write("")
        self.write(line)
