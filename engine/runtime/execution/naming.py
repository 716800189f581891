"""Names one pending message or timer in a command. This is the inverse of `engine.runtime.execution.matching`."""

from __future__ import annotations

from collections.abc import Collection
from typing import TYPE_CHECKING, Any

from engine.base.commands import vocabulary as c
from engine.base.commands.values import MessagePattern, TimerPattern
from engine.base.errors import CommandError
from engine.runtime.events import KIND, NUMBER, TARGET, Event, Kind
from engine.runtime.execution import matching

if TYPE_CHECKING:
    from engine.simulation import Simulation


def find_pending(sim: Simulation, number: int) -> Event | None:
    """Return the pending message or timer with this number, or None."""
    events = (*matching.pending_messages(sim), *matching.pending_timers(sim, sim.present()))
    return next((event for event in events if event[NUMBER] == number), None)


class EventCommands:
    """The commands on the pending `event`.

    They give a message's kind and link if no older message has the same ones, and otherwise its number. A run that
    refuses steps, as one in real time does, sets `by_number`.
    """

    def __init__(self, sim: Simulation, event: Event, *, by_number: bool = False) -> None:
        self._sim = sim
        self.event = event
        self._number = event[NUMBER]
        self._by_number = by_number

    @property
    def is_timer(self) -> bool:
        return self.event[KIND] == Kind.TIMER

    def deliver_or_fire(self) -> c.Command:
        """Return the command that makes the event happen now. Raise CommandError for a timer that has no such name."""
        if self.is_timer:
            return c.Fire(self._timer_pattern())
        pattern = self._message_pattern(excluded=self._sim.holds.released)
        return c.DeliverMatching(pattern) if pattern else c.DeliverMessage(self._number)

    def drop(self) -> c.Command:
        pattern = self._message_pattern()
        return c.DropMatching(pattern) if pattern else c.DropMessage(self._number)

    def duplicate(self) -> c.Command:
        pattern = self._message_pattern()
        return c.DuplicateMatching(pattern) if pattern else c.DuplicateMessage(self._number)

    def edit(self, fields: dict[str, Any]) -> c.Command:
        pattern = self._message_pattern()
        return c.EditMatching(pattern, fields) if pattern else c.EditMessage(self._number, fields)

    def toggle_hold(self) -> c.Command:
        """Return `hold`, or `unhold` if a hold applies. A message is numbered: its kind would select later ones too."""
        target = matching.pattern_of_timer(self._sim, self.event) if self.is_timer else self._number
        return c.Unhold(target) if self._sim.holds.applies_to(self.event) else c.Hold(target)

    def _message_pattern(self, excluded: Collection[int] = ()) -> MessagePattern | None:
        pattern = matching.pattern_of_message(self._sim, self.event)
        is_exact = not self._by_number and self._is_only(matching.matching_messages(self._sim, pattern, excluded))
        return pattern if is_exact else None

    def _timer_pattern(self) -> TimerPattern:
        sim, label = self._sim, matching.timer_label(self._sim, self.event)
        for name in (None, label):
            pattern = matching.pattern_of_timer(sim, self.event, name)
            if self._is_only(matching.matching_timers(sim, pattern)):
                return pattern
        raise CommandError(f"{sim.names[self.event[TARGET]]} has an earlier timer {label!r}; fire that one first")

    def _is_only(self, matches: list[Event]) -> bool:
        return [event[NUMBER] for event in matches] == [self._number]
