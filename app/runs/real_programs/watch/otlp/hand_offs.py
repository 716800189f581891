"""Finds the agent that has handed off to another one. Their spans are usually siblings."""

from typing import NamedTuple

from engine.base.bounded import Recent

MAX_SCOPES = 10_000
MAX_STEPS = 32  # the latest agents of one graph that are remembered of its current step, and of earlier ones


class Sender(NamedTuple):
    """An agent that passes on control."""

    agent: str
    call: str  # the key of the agent's span
    end: int = 0
    via: str = ""  # the key of the span that shows the hand-off, if there is one
    step: int | None = None  # the number of the graph's step in which the agent runs

    def is_parallel_to(self, step: int | None) -> bool:
        """Return whether the agent runs in the step with this number. Its times do not show that."""
        return step is not None and step == self.step


class HandOffs:
    """A *scope* is the key of the span below which the agents run. Report them in the order of their starts."""

    def __init__(self) -> None:
        self._announced: Recent[str, Sender] = Recent(MAX_SCOPES)
        self._steps: Recent[str, list[Sender]] = Recent(MAX_SCOPES)

    def announce(self, scope: str, sender: Sender) -> None:
        """Record that `sender` hands off to the next agent that starts."""
        self._announced.put(scope, sender)

    def take(self, scope: str, step: int | None = None) -> Sender | None:
        """Return the hand-off that waits for an agent in `scope` and in the step `step`, and forget it."""
        sender = self._announced.get(scope)
        return None if sender is None or sender.is_parallel_to(step) else self._announced.pop(scope)

    def add_step(self, graph: str, sender: Sender) -> None:
        """Record that an agent runs in `graph`."""
        known = self._steps.get(graph, [])
        earlier = [one for one in known if not one.is_parallel_to(sender.step)]
        parallel = [one for one in known if one.is_parallel_to(sender.step)]
        self._steps.put(graph, [*earlier[-MAX_STEPS:], *parallel[-MAX_STEPS:], sender])

    def step_before(self, graph: str, start: int, step: int | None) -> Sender | None:
        """Return the last agent of `graph` that ended by the time `start`, outside the step with the number `step`."""
        ended = [one for one in self._steps.get(graph, ()) if one.end <= start and not one.is_parallel_to(step)]
        return max(ended, key=lambda one: one.end, default=None)
