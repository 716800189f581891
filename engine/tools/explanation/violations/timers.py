"""The timers that each event of a replay set or cancelled."""

from collections.abc import Iterable

from engine.declarations.agent import Agent
from engine.runtime.events import CAUSE, MESSAGE, TARGET, Event
from engine.runtime.messaging import Retry


class TimerLog:
    """A timer is its pending event, which has its agent, its name and its due time."""

    def __init__(self) -> None:
        self.started: dict[int, list[Event]] = {}
        """The timers that each event set, and that were running at its end."""
        self.ended: dict[int, list[Event]] = {}
        """The timers that were running before each event and not after it, because they expired or were cancelled."""
        self.changes: dict[int, list[int]] = {}
        """By agent, the events after which it had other timers. A reset, and the engine's retries, do not count."""
        self._running: dict[int, dict[object, Event]] = {}  # by agent and name

    def record(self, index: int, agents: Iterable[Agent]) -> None:
        """Record the timers that `agents` have after the event `index`."""
        for agent in agents:
            before, after = self._running.get(agent.id, {}), agent.ctx.timers
            if started := [timer for timer in after.values() if timer[CAUSE] == index]:
                self.started.setdefault(index, []).extend(started)
            if ended := [timer for name, timer in before.items() if name not in after]:
                self.ended.setdefault(index, []).extend(ended)
            if not all(isinstance(name, Retry) for name in before.keys() ^ after.keys()):
                self.changes.setdefault(agent.id, []).append(index)
            self._running[agent.id] = dict(after)

    def lost(self, agent: int, crash: int, restart: int) -> list[Event]:
        """Return the timers of `agent` that the event `crash` cancelled, and that `restart` did not set again."""
        renewed = [timer[MESSAGE] for timer in self.started.get(restart, ()) if timer[TARGET] == agent]
        return [
            timer for timer in self.ended.get(crash, ()) if timer[TARGET] == agent and timer[MESSAGE] not in renewed
        ]

    def is_set_after(self, timer: Event, index: int) -> bool:
        """Return whether the agent of `timer` set one of the same name after the event `index`."""
        later = (other for event, timers in self.started.items() if event > index for other in timers)
        return any((other[TARGET], other[MESSAGE]) == (timer[TARGET], timer[MESSAGE]) for other in later)
