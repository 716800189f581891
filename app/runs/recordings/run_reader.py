"""Parse the body of a recording: the branches, commands, digests and results of one run."""

import json
import re
from typing import Any

from app.runs.recordings.format import MARK_WORDS, NOTHING_LATER, remove_executed
from app.runs.recordings.recording import RecordedBranch, RecordedRun
from app.runs.rewinding.branches import DigestMark
from app.runs.rewinding.results import BranchResults, InvariantResult
from engine.base.commands.grammar import parse
from engine.base.commands.vocabulary import ScheduledCommand, Stop
from engine.base.duration import parse_duration
from engine.base.errors import CommandError, ParameterError
from engine.declarations.scenario import Scenario

MARK = re.compile(r"(?:digest|end) ([0-9]{1,18}) (\S+) ([0-9a-f]{32})")
MAX_SHARED_COMMANDS = 60_000_000
"""Limits memory use: in a replay, each branch holds its own copy of the commands that it shares with its parent."""

_BRANCH = re.compile(
    r"branch ([0-9]{1,9})(?: of ([0-9]{1,9}) at event ([0-9]{1,18}) (\S+) after ([0-9]{1,9}) commands?)?"
)
_RESULTS = re.compile(r"results ([0-9]{1,18}) (\S+)")
_RESULT_WORDS = ("metric", "invariant", "event")


class LineError(Exception):
    """A line is invalid. The caller adds the file name and line number."""


class RunReader:
    """Reads the lines of one run of scenario `kind`. Commands that `kind` does not accept go into `warnings`."""

    def __init__(self, kind: type[Scenario], label: str) -> None:
        self.warnings: list[str] = []
        self.saved_branch = 1
        """The last branch that a line has selected while it was selected already."""
        self._label = label
        self._specs = {spec.name: spec for spec in kind.commands}
        self._branches = {1: _BranchBuilder(1)}
        self._branch = self._branches[1]
        self._shared_commands = 0
        self._stops: list[str] = []

    def select(self, number: int) -> None:
        """Make the following lines belong to branch `number`."""
        if number not in self._branches:
            raise LineError(f"there is no branch {number} to continue; start it with “branch {number} of …” first")
        self._branch = self._branches[number]

    def parse_line(self, number: int, line: str) -> None:
        """Read `line`, which is line `number` of the file. Raises LineError."""
        word, _, rest = line.partition(" ")
        if word in MARK_WORDS:
            self._parse_digest(line)
        elif word == "branch":
            self._parse_branch(line)
        elif word == "results":
            self._parse_results_heading(line)
        elif word in _RESULT_WORDS:
            if self._branch.new_results is None:
                raise LineError(f"“{word}” must follow a “results” line")
            self._branch.new_results.parse_line(word, rest)
        elif line == NOTHING_LATER:
            self._branch.later.clear()
        elif word == "later":
            text = rest.strip()
            if timed := self._parse(number, text) if text.startswith("then ") else self._parse_command(number, text):
                self._branch.later.append(timed)
        elif word == "stop":
            self._parse_stop(number, line)
        else:
            self._branch.add_command(self._parse_command(number, line))

    def finish(self) -> RecordedRun:
        return RecordedRun(
            self._label, tuple(branch.finish() for branch in self._branches.values()), tuple(self._stops)
        )

    def _parse_digest(self, line: str) -> None:
        match = MARK.fullmatch(line)
        now = None if match is None else _parse_time(match[2])
        if match is None or now is None:
            raise LineError("expected a digest such as “digest 20000 3.2s” followed by 32 hexadecimal digits")
        self._branch.add_mark(DigestMark(int(match[1]), now, match[3]))

    def _parse_branch(self, line: str) -> None:
        match = _BRANCH.fullmatch(line)
        if match is not None and match[2] is None:
            if self._branch is self._branches.get(int(match[1])):
                self.saved_branch = int(match[1])
            self.select(int(match[1]))
            return
        now = None if match is None else _parse_time(match[4])
        if match is None or now is None:
            raise LineError("expected a branch such as “branch 2 of 1 at event 20345 3.9s after 1 command”")
        number, parent, events, shared = (int(match[group]) for group in (1, 2, 3, 5))
        if number in self._branches:
            raise LineError(f"branch {number} is started twice; remove one")
        if number != len(self._branches) + 1:
            raise LineError(f"the next branch is number {len(self._branches) + 1}, not {number}")
        if parent not in self._branches:
            raise LineError(f"the parent, branch {parent}, does not exist")
        self._shared_commands += shared
        branch = self._branches[parent].start_child(number, events, now, shared)
        if self._shared_commands > MAX_SHARED_COMMANDS:
            raise LineError(f"the branches exceed the limit of {MAX_SHARED_COMMANDS:,} commands in total")
        self._branch = self._branches[number] = branch

    def _parse_results_heading(self, line: str) -> None:
        match = _RESULTS.fullmatch(line)
        now = None if match is None else _parse_time(match[2])
        if match is None or now is None:
            raise LineError("expected a line such as “results 20000 3.2s”")
        self._branch.new_results = _ResultsBuilder(int(match[1]), now)

    def _parse_stop(self, number: int, line: str) -> None:
        timed = self._parse(number, line)
        if timed is None or not isinstance(timed.command, Stop):
            return
        if timed.command.condition:
            self._stops.append(timed.command.condition)
        else:
            self._stops.clear()

    def _parse_command(self, number: int, line: str) -> ScheduledCommand | None:
        """Parse a command with its time. Return None, after a warning, if the scenario does not accept it."""
        if not line.startswith("at "):
            raise LineError(f"“{line[:40]}” has no time; write it like “at 2s crash a-03”")
        return self._parse(number, line)

    def _parse(self, number: int, line: str) -> ScheduledCommand | None:
        try:
            return parse(line, self._specs)
        except CommandError as error:
            self.warnings.append(f"Skipped “{line[:80]}” on line {number}: {error.message}")
            return None


class _ResultsBuilder:
    """Collects the lines below a `results` line."""

    def __init__(self, events: int, now: int) -> None:
        self._events = events
        self._now = now
        self._metrics: dict[str, Any] = {}
        self._invariants: dict[str, InvariantResult] = {}
        self._lines: list[tuple[int, str]] = []

    def parse_line(self, word: str, rest: str) -> None:
        if word == "event":
            moment, _, text = rest.partition(" ")
            time = _parse_time(moment)
            if time is None:
                raise LineError("expected “event TIME TEXT”")
            self._lines.append((time, text))
            return
        name, separator, value = rest.partition(" = ")
        if not separator:
            raise LineError(f"expected “{word} NAME = VALUE”")
        if word == "invariant":
            status, _, detail = value.partition(": ")
            self._invariants[name] = InvariantResult(status, detail)
            return
        try:
            self._metrics[name] = json.loads(value)
        except ValueError, RecursionError:
            raise LineError(f"the value of the metric {name[:40]} is not valid JSON") from None

    def finish(self) -> BranchResults:
        return BranchResults(self._events, self._now, self._metrics, self._invariants, tuple(self._lines))


class _BranchBuilder:
    """Collects the lines of one branch, and checks that they are in chronological order."""

    def __init__(self, number: int, parent: int = 0, events: int = 0, now: int = 0, shared: int = 0) -> None:
        self.later: list[ScheduledCommand] = []
        self.new_results: _ResultsBuilder | None = None
        """Results that count once their digest line follows. Without it, the file was cut off among them."""
        self._start = RecordedBranch(number, parent, events, now, shared, (), (), ())
        self._commands: list[ScheduledCommand] = []
        self._marks: list[tuple[int, DigestMark]] = []
        self._results: tuple[int, BranchResults] | None = None
        self._last_event = events
        self._last_time = now
        # Commands as the file counts them: the shared ones, and the positions of those that could not be parsed.
        self._inherited = shared
        self._count = shared
        self._skipped: list[int] = []

    def start_child(self, number: int, events: int, now: int, shared: int) -> _BranchBuilder:
        """Start a branch that leaves this one after `shared` of the file's commands."""
        start = self._start
        if shared > self._count:
            raise LineError(f"branch {start.number} has {self._count} commands up to here, not {shared}")
        if events < start.events or now < start.now or shared < self._inherited:
            raise LineError(f"this branch starts before its parent, branch {start.number}")
        child = _BranchBuilder(number, start.number, events, now, shared)
        child._skipped = [position for position in self._skipped if position < shared]
        child._start = child._start._replace(shared=shared - len(child._skipped))
        return child

    def add_command(self, timed: ScheduledCommand | None) -> None:
        """Append an executed command. None stands for one that could not be parsed."""
        self._count += 1
        if timed is None:
            self._skipped.append(self._count - 1)
            return
        self._advance(timed.after, timed.at, "command")
        self._commands.append(timed)
        remove_executed(self.later, str(timed))

    def add_mark(self, mark: DigestMark) -> None:
        self._advance(mark.events, mark.now, "digest")
        self._marks.append((len(self._commands), mark))
        if self.new_results is not None:
            self._results = (len(self._commands), self.new_results.finish())
            self.new_results = None

    def finish(self) -> RecordedBranch:
        return self._start._replace(
            commands=tuple(self._commands), later=tuple(self.later), marks=tuple(self._marks), results=self._results
        )

    def _advance(self, event: int | None, time: int | None, what: str) -> None:
        event = self._last_event if event is None else event
        time = self._last_time if time is None else time
        if event < self._last_event or time < self._last_time:
            raise LineError(f"this {what} is earlier than a command or digest above it; put the lines in time order")
        self._last_event = event
        self._last_time = time


def _parse_time(text: str) -> int | None:
    """Parse a virtual time to µs. Return None if `text` is not one."""
    try:
        return parse_duration(text)
    except ParameterError:
        return None
