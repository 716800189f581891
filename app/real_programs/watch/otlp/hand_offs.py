"""Finds the agent that has handed off to another one. Their spans are usually siblings."""

from __future__ import annotations

from typing import NamedTuple

from engine.base.bounded import Recent

MAX_SCOPES = 10_000
MAX_STEPS = 32  # the latest agents of one graph


class Sender(NamedTuple):
    """An agent that passes on control."""

    agent: str
    call: str  # the key of the agent's span
    end: int = 0
    via: str = ""  # the key of the span that shows the hand-off, if there is one


class HandOffs:
    """A *scope* is the key of the span below which the agents run. Report them in the order of their starts."""

    def __init__(self) -> None:
        self._announced: Recent[str, Sender] = Recent(MAX_SCOPES)
        self._steps: Recent[str, list[Sender]] = Recent(MAX_SCOPES)

    def announce(self, scope: str, sender: Sender) -> None:
        """Record that `sender` hands off to the next agent that starts."""
        self._announced.put(scope, sender)

    def take(self, scope: str) -> Sender | None:
        """Return the hand-off that waits for an agent in `scope`, and forget it."""
        return self._announced.pop(scope, None)

    def add_step(self, graph: str, step: Sender) -> None:
        """Record that an agent runs in `graph`."""
        self._steps.put(graph, [*self._steps.get(graph, [])[-MAX_STEPS:], step])

    def step_before(self, graph: str, start: int) -> Sender | None:
        """Return the last agent of `graph` that ended by the time `start`."""
        ended = [step for step in self._steps.get(graph, ()) if step.end <= start]
        return max(ended, key=lambda step: step.end, default=None)
