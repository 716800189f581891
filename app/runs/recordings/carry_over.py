"""Carries the faults of a recording over to changed code, whose events and messages have other numbers.

The recorded run is replayed first, to learn when each command ran and which message it named.
"""

from collections.abc import Callable, Iterator, Mapping, Set
from enum import Enum
from typing import Any, NamedTuple

from msgspec.structs import replace

from app.runs.recordings.check import CheckedRecording, NewReplay, RunReplay, Steps
from app.runs.recordings.recording import RecordedBranch, Recording
from engine.base.commands.vocabulary import DeliverMessage, DropMessage, DuplicateMessage, EditMessage, ScheduledCommand
from engine.base.duration import MILLISECOND, NEVER, format_duration
from engine.base.errors import CommandError
from engine.declarations.describe import kind_of
from engine.runtime.events import IN_FLIGHT, KIND, MESSAGE, NUMBER, SENT, SOURCE, TARGET, TIME, Event
from engine.runtime.trace.value_text import SCALARS, record_fields

MessageCommand = DropMessage | DeliverMessage | DuplicateMessage | EditMessage

MAX_LATENESS = 100 * MILLISECOND  # of a message of the changed program, after the recorded one was due


class ChangedCode(NamedTuple):
    """The name of the changed code in warnings, and a test whether its message is the same as a recorded one."""

    name: str
    is_same_message: Callable[[Any, Any], bool]


class _Placement(NamedTuple):
    """The time (µs) of a command in the recorded run, and the message that it names or that arrives next, if any."""

    now: int
    message: Event | None


def carry_over(
    recording: Recording, check_new_code: Callable[[NewReplay], Steps[CheckedRecording]], code: ChangedCode
) -> Steps[CheckedRecording]:
    """Repeat the commands of `recording` with the changed `code`.

    `check_new_code` checks the recording with that code, and with the kind of replay that it is given.
    """
    checked = yield from check_new_code(RunReplay)
    commands = [timed for branch in recording.branches for timed in (*branch.commands, *branch.later)]
    if checked.report.is_verified or not any(map(_is_numbered, commands)):
        return checked
    originals = [_ObservedReplay(recording, side) for side in range(len(recording.runs))]
    for original in originals:
        yield from original.run()

    def carried_replay(changed: Recording, side: int) -> RunReplay:
        return _CarriedReplay(changed, side, iter(originals[side].placements), code)

    return (yield from check_new_code(carried_replay))


class _ObservedReplay(RunReplay):
    """Replays the recorded output, and lists the placement of each command in the order of execution."""

    def __init__(self, recording: Recording, side: int) -> None:
        super().__init__(recording, side)
        self.placements: list[_Placement] = []

    def _execute_one(self, timed: ScheduledCommand, latest: int) -> Steps[None]:
        sim = self._history.sim
        if timed.after is not None:
            yield from self._run_until(latest, timed.after + self._offset)
        if isinstance(timed.command, MessageCommand):
            if timed.after is None and sim.now < latest:
                yield from self._run_until(latest - 1, NEVER)
            event = sim.calendar.find(timed.command.message)
        else:
            event = next(iter(sim.calendar), None)
        message = event if event is not None and event[KIND] in IN_FLIGHT else None
        self.placements.append(_Placement(latest if timed.after is None else sim.now, message))
        yield from super()._execute_one(timed, latest)


class _CarriedReplay(RunReplay):
    """Executes each command that has an event or message number at its place among `placements`."""

    def __init__(self, recording: Recording, side: int, placements: Iterator[_Placement], code: ChangedCode) -> None:
        super().__init__(recording, side)
        self._placements = placements
        self._code = code

    def _replay_branch(self, recorded: RecordedBranch) -> Steps[RecordedBranch]:
        later = tuple(timed for timed in recorded.later if not _is_numbered(timed))
        branch = yield from super()._replay_branch(recorded._replace(later=later))
        for timed in filter(_is_numbered, recorded.later):
            self.warnings.append(f"Skipped “{timed}”: the recording ends before it, so it has no known place")
        return branch

    def _execute_one(self, timed: ScheduledCommand, latest: int) -> Steps[None]:
        placement, command = next(self._placements), timed.command
        if not _is_numbered(timed):
            yield from super()._execute_one(timed, latest)
            return
        if not isinstance(command, MessageCommand):
            yield from self._run_to_placement(placement)
            self._history.apply(ScheduledCommand(command), fork=False)
            return
        recorded = placement.message
        if recorded is None:
            raise CommandError(f"the recorded run has no message m{command.message} in flight")
        limit = min(latest, recorded[TIME] + MAX_LATENESS)
        message = yield from self._run_to_counterpart(recorded, placement.now, limit)
        if message is None:
            raise CommandError(f"{self._code.name} does not send {self._describe(recorded)}")
        command = replace(command, message=message[NUMBER])
        if isinstance(command, DeliverMessage):
            command = replace(command, delay=max(0, placement.now + command.delay - self._history.sim.now))
        self._history.apply(ScheduledCommand(command), fork=False)
        if not self._is_same_message(message, recorded):
            self.warnings.append(
                f"Applied “{timed}” to another message on the same link: "
                f"{self._code.name} does not send {self._describe(recorded)}"
            )

    def _run_to_placement(self, placement: _Placement) -> Steps[None]:
        """Run to the time of `placement`, but do not deliver the message that followed the command."""
        sim = self._history.sim
        if sim.now < placement.now:
            yield from self._run_until(placement.now - 1, NEVER)
        while (upcoming := next(iter(sim.calendar), None)) is not None and upcoming[TIME] <= placement.now:
            if placement.message is not None and self._is_same_message(upcoming, placement.message):
                return
            if not (yield from self._step(upcoming)):
                return

    def _run_to_counterpart(self, recorded: Event, now: int, limit: int) -> Steps[Event | None]:
        """Run to about the time `now`, at most to `limit` (both µs), and return the message that matches `recorded`.

        If none is in flight, return the next message that arrives on the same link, or None.
        """
        sim = self._history.sim
        if sim.now < recorded[SENT]:
            yield from self._run_until(recorded[SENT] - 1, NEVER)
        while (upcoming := next(iter(sim.calendar), None)) is not None:
            same = [event for event in sim.calendar if self._is_same_message(event, recorded)]
            nearest = min(same, key=lambda event: abs(event[TIME] - recorded[TIME]), default=None)
            is_due = upcoming[TIME] > now
            if nearest is not None and (is_due or nearest is upcoming):
                return nearest
            if is_due and _is_on_same_link(upcoming, recorded) and upcoming[TIME] >= recorded[TIME]:
                return upcoming
            if upcoming[TIME] > limit or not (yield from self._step(upcoming)):
                return nearest
        return None

    def _step(self, upcoming: Event) -> Steps[bool]:
        """Run the event `upcoming`. Return False if the run cannot continue."""
        events = self._history.sim.events
        yield from self._run_until(upcoming[TIME], events + 1)
        return self._history.sim.events > events

    def _is_same_message(self, event: Event, recorded: Event) -> bool:
        return _is_on_same_link(event, recorded) and self._code.is_same_message(event[MESSAGE], recorded[MESSAGE])

    def _describe(self, message: Event) -> str:
        source, target = (self._history.sim.name_of(message[end]) for end in (SOURCE, TARGET))
        sent = format_duration(message[SENT])
        return f"the {kind_of(message[MESSAGE])} message that {source} sent to {target} at {sent}"


def _is_numbered(timed: ScheduledCommand) -> bool:
    return timed.after is not None or isinstance(timed.command, MessageCommand)


def _is_on_same_link(event: Event, recorded: Event) -> bool:
    return event[KIND] in IN_FLIGHT and (event[SOURCE], event[TARGET]) == (recorded[SOURCE], recorded[TARGET])


def is_same_value(value: Any, recorded: Any) -> bool:
    """Return whether `value` equals `recorded`, although each version of a scenario file has classes of its own."""
    if type(value).__name__ != type(recorded).__name__:
        return False
    if isinstance(recorded, Enum):
        return bool(value.name == recorded.name)
    if isinstance(recorded, (*SCALARS, Set)):
        return bool(value == recorded)
    if isinstance(recorded, Mapping):
        return is_same_value(list(value.items()), list(recorded.items()))
    if (recorded_fields := record_fields(recorded)) is None:
        return len(value) == len(recorded) and all(map(is_same_value, value, recorded, strict=False))
    fields = dict(record_fields(value) or ())
    return all(is_same_value(fields[name], one) for name, one in recorded_fields if name in fields)
