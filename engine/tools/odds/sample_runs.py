"""Sample runs: continuations of a run with the same commands and different random choices.

Sample run N is the original run up to some event, followed by the command `reseed N`, so a user can replay it.
"""

from msgspec import Struct

from engine.base.commands.vocabulary import Reseed, ScheduledCommand
from engine.base.errors import CommandError
from engine.runtime.checkpoints.encoding import Checkpoint
from engine.simulation import Simulation

EVENTS_PER_STEP = 1_024


class StartPoint(Struct, frozen=True):
    """A checkpoint from which sample runs start, and the commands that the original run received after it."""

    checkpoint: Checkpoint
    commands: tuple[ScheduledCommand, ...] = ()


class OddsQuery(Struct, frozen=True):
    """A condition, and the virtual time (µs) by which a sample run must meet it. `max_events` ends a livelock."""

    condition: str
    until: int
    max_events: int


class SampleRun:
    """Runs one sample after another in a dedicated simulation. Raises CommandError for an invalid condition."""

    def __init__(self, sim: Simulation, query: OddsQuery) -> None:
        self._sim = sim
        self._query = query
        self._breakpoint = sim.stops.wait_for(query.condition, lambda _: True)

    @property
    def events(self) -> int:
        """The event count of the current sample."""
        return self._sim.events

    def start(self, point: StartPoint, number: int) -> None:
        """Start sample `number` at `point`, where the condition must not have been met yet."""
        sim = self._sim
        sim.restore(point.checkpoint)
        self._breakpoint.was_true = False
        for command in point.commands:
            sim.schedule(command)
        sim.apply(ScheduledCommand(Reseed(number)))

    def advance(self, events: int = EVENTS_PER_STEP) -> bool | None:
        """Run up to `events` more events. Return whether the sample meets the condition, or None if not yet known."""
        sim = self._sim
        last_event = sim.events + events
        with sim.stops.enforced() as stopped:
            while sim.events < last_event:
                try:
                    sim.run_to(self._query.until, last_event - sim.events)
                except CommandError:
                    continue  # a command may not apply in this sample, such as the crash of an agent that is down
                break
        if stopped():
            return True
        return None if last_event <= sim.events < self._query.max_events else False

    def run(self, point: StartPoint, number: int) -> bool:
        """Run sample `number` from `point`, and return whether it meets the condition."""
        self.start(point, number)
        while (is_met := self.advance()) is None:
            pass
        return is_met
