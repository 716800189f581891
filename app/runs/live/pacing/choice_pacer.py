"""Plays a dictated schedule one choice at a time. Its deliveries take no virtual time, so no speed separates them."""

from app.runs.rewinding.history import History
from engine.base.commands import vocabulary as c
from engine.runtime.events import KIND, MESSAGE, Kind

CHOICE_DELAY_S = 0.7  # real seconds after each choice

_CHOICES = c.DeliverMessage | c.DeliverMatching | c.DropMessage | c.Fire


class ChoicePacer:
    """Advances a playing `history`, with a delay in real time after each message or timer that a command chooses."""

    def __init__(self, history: History) -> None:
        self._history = history
        self._delayed_until = 0.0
        self._choice = 0  # the event of the latest choice
        self._shown = 0  # the event of the latest choice that has had its delay

    @property
    def is_delaying(self) -> bool:
        """Whether the run stands still to show a choice."""
        return self._history.clock() < self._delayed_until

    def advance(self, until: int, events: int) -> int:
        """Advance like `History.advance`, but no further than the effect of the next choice."""
        history, sim = self._history, self._history.sim
        if self.is_delaying:
            return 0
        if not self._has_schedule():
            return history.advance(until, events)
        first = sim.events
        while sim.events - first < events and not sim.stops.has_stopped:
            if self._has_completed_choice() and self._has_schedule():
                self._delayed_until = history.clock() + CHOICE_DELAY_S
                break
            if not history.advance(until, 1):
                break
        return sim.events - first

    def _has_schedule(self) -> bool:
        """Return whether further commands may choose messages or timers."""
        history, sim = self._history, self._history.sim
        inputs = history.branch.given[history.applied_input_count : history.applied_input_count + 1]
        if sim.steps.followers or any(isinstance(entry.timed.command, c.Hold | _CHOICES) for entry in inputs):
            return True
        return sim.holds.is_active and bool(inputs or sim.pending)

    def _has_completed_choice(self) -> bool:
        """Return True once for each choice, when the events that it has released have happened."""
        sim = self._history.sim
        event = sim.trace.ring.at(sim.events) if sim.events else None
        if event is not None and event[KIND] == Kind.COMMAND and isinstance(event[MESSAGE], _CHOICES):
            self._choice = sim.events
        if self._choice == self._shown or self._choice > sim.events or sim.holds.has_release_due:
            return False
        self._shown = self._choice
        return True
