"""The queue of commands that wait for a time or an event number.

It is separate from the calendar queue, so that scheduling a command early or just in time gives the same run.
"""

import heapq
from typing import Any

from msgspec.structs import replace

from engine.base.commands.vocabulary import ScheduledCommand
from engine.base.duration import NEVER, format_duration
from engine.base.errors import CommandError


class CommandQueue:
    """Scheduled commands in execution order.

    Commands due at the same point run in the order in which they were added.
    """

    def __init__(self) -> None:
        self._by_time: list[tuple[int, int, ScheduledCommand]] = []  # a heap of (time, order, command)
        self._by_event: list[tuple[int, int, ScheduledCommand]] = []  # and of (index, order, command)
        self._added = 0

    def __bool__(self) -> bool:
        return bool(self._by_time or self._by_event)

    def next_number(self) -> int:
        """Return a number that is greater than that of every earlier command."""
        self._added += 1
        return self._added

    def add(self, timed: ScheduledCommand, now: int, events: int, last_event_time: int) -> int:
        """Schedule a command, after `events` events and at time `now`, and return its number.

        `last_event_time` is the time of the latest event. Times are in µs. Raise CommandError if its time has passed.
        """
        number = self.next_number()
        if timed.after is not None:
            if timed.after < events:
                raise CommandError(f"event {timed.after} is past; {events} events have happened")
            heapq.heappush(self._by_event, (timed.after, number, timed))
            return number
        moment = now if timed.at is None else timed.at
        if moment < now:
            raise CommandError(f"{format_duration(moment)} is past; it is already {format_duration(now)}")
        if events and moment == last_event_time:  # too late to come before the events of this moment
            heapq.heappush(self._by_event, (events, number, replace(timed, at=None, after=events)))
        else:
            heapq.heappush(self._by_time, (moment, number, replace(timed, at=moment)))
        return number

    @property
    def next_event(self) -> int:
        """The event number after which the next event-triggered command runs; NEVER if there is none."""
        return self._by_event[0][0] if self._by_event else NEVER

    @property
    def next_time(self) -> int:
        """The time in µs of the next timed command; NEVER if there is none."""
        return self._by_time[0][0] if self._by_time else NEVER

    def pop_by_event(self) -> tuple[int, ScheduledCommand]:
        """Remove the next event-triggered command, and return it after its number."""
        return heapq.heappop(self._by_event)[1:]

    def pop_by_time(self) -> tuple[int, ScheduledCommand]:
        """Remove the next timed command, and return it after its number."""
        return heapq.heappop(self._by_time)[1:]

    def pending(self, events: int) -> dict[int, ScheduledCommand]:
        """Return the commands by number, in execution order. One whose event is below `events` is due at `events`."""
        due = {number: replace(timed, after=max(after, events)) for after, number, timed in sorted(self._by_event)}
        return due | {number: timed for _, number, timed in sorted(self._by_time)}

    def clear(self) -> None:
        """Remove all commands."""
        self._by_time.clear()
        self._by_event.clear()

    def state(self) -> tuple[Any, ...]:
        """Return the scheduled commands for a checkpoint."""
        return self._by_time, self._by_event, self._added

    def load(self, state: tuple[Any, ...]) -> None:
        """Restore the scheduled commands from a checkpoint."""
        self._by_time, self._by_event, self._added = state
