"""Finds the attributes of agents that a handler or an invariant reads."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from functools import lru_cache
from typing import Any, NamedTuple

from engine.declarations.agent import ENGINE_ATTRIBUTES, Agent

Reads = dict[int, list[str]]
"""Attribute names by agent id, in the order in which they were first read."""


class _Recording(NamedTuple):
    unread: dict[str, Any]  # the attributes with their values at the start
    reads: Reads


_RECORDINGS: dict[int, _Recording] = {}  # by the `id` of the agent object, so runs in other threads share no entry


class _RecordedAgent(Agent):
    """The first base of the class that an agent has while its reads are recorded."""

    def __init_subclass__(cls, **kwargs: Any) -> None:
        """Do nothing, because the author's hooks and the engine's checks have run for the agent's own class."""

    def __getattribute__(self, name: str) -> Any:
        value = super().__getattribute__(name)
        recording = _RECORDINGS.get(id(self))
        if recording is not None and name in recording.unread and recording.unread.pop(name) is value:
            recording.reads.setdefault(self.id, []).append(name)
        return value


@lru_cache(maxsize=256)
def _recorded_class(kind: Any) -> Any:
    namespace = {"__module__": kind.__module__, "__qualname__": kind.__qualname__}
    return type(kind)(kind.__name__, (_RecordedAgent, kind), namespace)


@contextmanager
def recorded_reads(agents: Iterable[Agent]) -> Iterator[Reads]:
    """Record the attributes of `agents` that the block reads before it assigns them.

    Within the block, each of them is an instance of a subclass of its own class. Code that tests the exact type may
    therefore behave differently, so the result may only guide the selection of facts.
    """
    reads: Reads = {}
    classes: list[tuple[Agent, Any]] = [(agent, type(agent)) for agent in agents]
    try:
        for agent, kind in classes:
            state = {name: value for name, value in vars(agent).items() if name not in ENGINE_ATTRIBUTES}
            _RECORDINGS[id(agent)] = _Recording(state, reads)
            with suppress(TypeError):  # a class may forbid subclasses
                agent.__class__ = _recorded_class(kind)
        yield reads
    finally:
        for agent, kind in classes:
            agent.__class__ = kind
            _RECORDINGS.pop(id(agent), None)
