"""What takes the time and the memory of a run."""

from __future__ import annotations

import gc
import time
import tracemalloc
from collections.abc import Callable, Iterator
from cProfile import Profile
from pathlib import Path
from types import FunctionType
from typing import Any

import engine
from engine.agent import Agent
from engine.simulation import Simulation

ENGINE = str(Path(engine.__file__ or "").parent)
CodeLocation = tuple[str, int, str]
"""Where a function stands: file, line, name."""


def shares(sim: Simulation, until: float | None) -> tuple[list[dict[str, Any]], dict[str, float]]:
    """Run it, and say what part of the time each handler of its agents and each method of its scenario took, with all
    that it called, the dearest first; and what part the scenario's code, the engine and Python itself took alone."""
    profile = Profile(time.process_time)
    profile.runcall(sim.finish, until)
    profile.create_stats()
    stats: Any = profile.stats
    whole = sum(own for _, _, own, _, _ in stats.values()) or 1.0
    kinds = dict.fromkeys([*map(type, sim.agents), type(sim.scenario)])
    places = {place: name for kind in kinds for place, name in _methods(kind)}
    found = [
        {"name": places[place], "share": total / whole, "calls": calls}
        for place, (_, calls, _, total, _) in stats.items()
        if place in places
    ]
    parts = {"the scenario": 0.0, "the engine": 0.0, "Python": 0.0}
    for (file, _, _), (_, _, own, _, _) in stats.items():
        is_python = file.startswith(("~", "<")) or "/lib/python" in file
        part = "the engine" if file.startswith(ENGINE) else "Python" if is_python else "the scenario"
        parts[part] += own / whole
    return sorted(found, key=lambda one: -one["share"]), parts


def _methods(kind: type[Any]) -> Iterator[tuple[CodeLocation, str]]:
    """What the engine calls of a class: the handlers of an agent, and whatever a scenario has."""
    beginning = "on_" if issubclass(kind, Agent) else ""
    for base in kind.__mro__:
        for name, method in vars(base).items():
            code = method.__code__ if isinstance(method, FunctionType) else None
            if code is None or code.co_filename.startswith(ENGINE) or not name.startswith(beginning):
                continue
            yield (code.co_filename, code.co_firstlineno, code.co_name), f"{base.__name__}.{name}"


def memory(begin: Callable[[], Simulation], until: float | None) -> int:
    """Bytes that a run holds at most, from before it is set up."""
    gc.collect()
    tracemalloc.start()
    try:
        begin().finish(until)
        return tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
