"""Steps: the commands that wait for a message, a timer or a condition, and the commands that follow them.

A step and its followers form a sequence, in which one command at a time has its turn. Waiting is not an event. Steps
are tested only after an event and at times that they name, so a pause does not change when they execute. A recording
therefore needs only the executed commands, each of which names one link or one agent.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import takewhile
from typing import TYPE_CHECKING, Any

from msgspec import Struct
from msgspec.structs import replace

from engine.base.commands import vocabulary as c
from engine.base.duration import NEVER
from engine.base.errors import CommandError, ScenarioError
from engine.runtime.execution.conditions import Condition, NoteCondition, read_condition
from engine.runtime.execution.step_resolution import Resolution, resolve

if TYPE_CHECKING:
    from engine.simulation import Simulation


class Turn(Struct):
    """The command that has its turn in a sequence.

    It still `follows` until it is tested. If it must wait, its trigger becomes the time of that test.
    """

    timed: c.ScheduledCommand
    notes_read: int
    """The serial of the last note that its condition has seen."""
    note_counts: tuple[int, ...] = ()
    """The count of each part of its condition that counts notes."""
    is_tested: bool = False


class Steps:
    """The sequences of one run. Each is identified by a number from the command queue."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self.turns: dict[int, Turn] = {}
        self.followers: dict[int, list[c.ScheduledCommand]] = {}
        """The commands that wait for their turn, for each unfinished sequence. Its first step may not be due yet."""
        self.latest = 0
        """The sequence that `then` extends."""
        self.wake_time = NEVER
        """The next time (µs) at which a condition on the time changes."""
        self._tested_after = -1  # the event count at the last test
        self._conditions: dict[str, Condition] = {}  # by text

    @property
    def is_test_due(self) -> bool:
        """Whether a command may have become ready since the last test."""
        return bool(self.turns) and self._tested_after != self._sim.events

    def request_test(self) -> None:
        """Test the steps again before the next event."""
        self._tested_after, self.wake_time = -1, NEVER

    # Sequences

    def open(self, sequence: int) -> None:
        """Start a sequence without commands."""
        self.followers[sequence] = []
        self.latest = sequence

    def give_turn(self, sequence: int, timed: c.ScheduledCommand) -> None:
        """Let `timed` have its turn. Its condition counts notes from now, or from its time if that is past."""
        notes = self._sim.trace.notes
        since = self._sim.now if timed.at is None else timed.at
        missed = sum(1 for _ in takewhile(lambda note: note.time > since, reversed(notes)))
        self.turns[sequence] = Turn(timed, notes.total - missed)

    def end_turn(self, sequence: int) -> None:
        """Pass the turn to the next command of `sequence`, or end the sequence."""
        del self.turns[sequence]
        if followers := self.followers.get(sequence):
            self.give_turn(sequence, followers.pop(0))
        else:
            self.followers.pop(sequence, None)
        self.request_test()

    def clear(self) -> None:
        """Remove all sequences."""
        self.turns.clear()
        self.followers.clear()
        self.wake_time = NEVER

    def in_order(self) -> list[int]:
        """Return the sequences in which a command has its turn. One that has just advanced comes first."""
        return sorted(self.turns, key=lambda sequence: (not self.turns[sequence].timed.follows, sequence))

    def sequences_to_test(self) -> Iterator[int]:
        """Yield the sequences that may be ready. If the caller reaches the end, no test is due until something changes.

        A follower must see the effect of the step above it, so it waits for the events that the user has released.
        """
        self.wake_time = NEVER
        for sequence in self.in_order():
            if not (self.turns[sequence].timed.follows and self._sim.holds.has_release_due):
                yield sequence
        self._tested_after = self._sim.events

    # Tests

    def take_ready_commands(self, sequence: int) -> list[c.Command]:
        """Return the commands that `sequence` can execute now, and advance it. Return nothing if it must wait.

        Raise CommandError if the step is invalid.
        """
        turn = self.turns[sequence]
        if isinstance(when := turn.timed.command, c.When) and self._is_true(when.condition, turn):
            turn.timed, turn.is_tested = replace(turn.timed, command=when.command), False
        command = turn.timed.command
        if not isinstance(command, c.Step):
            self.end_turn(sequence)
            return [command]
        if isinstance(command, c.When):
            ready, rest = Resolution([], command)
        else:
            ready, rest = resolve(self._sim, command, is_first_test=not turn.is_tested)
        if rest is None:
            self.end_turn(sequence)
        elif ready or not turn.is_tested:
            since = self._sim.now if turn.timed.at is None else turn.timed.at
            turn.timed, turn.is_tested = c.ScheduledCommand(rest, since, location=turn.timed.location), True
        return ready

    def _is_true(self, text: str, turn: Turn) -> bool:
        sim = self._sim
        condition = self._condition(text)
        counters = [part for part in condition.leaf_conditions() if isinstance(part, NoteCondition)]
        for counter, count in zip(counters, turn.note_counts or [0] * len(counters), strict=True):
            counter.count = count
            for serial in range(turn.notes_read + 1, sim.trace.notes.total + 1):
                if (note := sim.trace.notes.at(serial)) is not None:
                    counter.on_note(sim, note)
        turn.notes_read, turn.note_counts = sim.trace.notes.total, tuple([one.count for one in counters])
        times = [time for part in condition.leaf_conditions() for time in part.change_times() if time > sim.now]
        self.wake_time = min([self.wake_time, *times])
        try:
            return condition.holds(sim)
        except ScenarioError as error:
            raise CommandError(f"the condition {text!r} cannot be evaluated: {error}") from error

    def _condition(self, text: str) -> Condition:
        if text not in self._conditions:
            try:
                self._conditions[text] = read_condition(text, self._sim)
            except CommandError as error:
                raise CommandError(error.message) from None  # its column is not that of the line
        return self._conditions[text]

    def state(self) -> tuple[Any, ...]:
        """Return the sequences for a checkpoint."""
        return self.turns, self.followers, self.latest, self.wake_time, self._tested_after

    def load(self, state: tuple[Any, ...]) -> None:
        """Restore the sequences from a checkpoint."""
        self.turns, self.followers, self.latest, self.wake_time, self._tested_after = state
        self._conditions.clear()
