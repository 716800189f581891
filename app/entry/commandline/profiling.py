"""Profiles the CPU time and the memory of a run, for `swarmscope bench`."""

import gc
import tracemalloc
from collections.abc import Callable, Iterator
from cProfile import Profile
from types import FunctionType
from typing import Any

from app.base.system.platforms import cpu_time
from engine.base.module_names import ROOT
from engine.declarations.agent import Agent
from engine.simulation import Simulation

ENGINE_PATH = str(ROOT / "engine")
CodeLocation = tuple[str, int, str]
"""The file, line and name of a function, as cProfile reports them."""


def profile_cpu(sim: Simulation, until: float | None) -> tuple[list[dict[str, Any]], dict[str, float]]:
    """Run `sim` for up to `until` virtual seconds, and return two breakdowns of its CPU time.

    The first lists each agent handler and scenario method with its cumulative share, the largest first. The second
    splits the time between the scenario's code, the engine and Python itself.
    """
    profile = Profile(cpu_time)
    profile.runcall(sim.finish, until)
    profile.create_stats()
    stats: Any = profile.stats
    total = sum(own_time for _, _, own_time, _, _ in stats.values()) or 1.0
    classes = dict.fromkeys([*map(type, sim.agents), type(sim.scenario)])
    names = {location: name for cls in classes for location, name in _entry_points(cls)}
    handlers = [
        {"name": names[location], "share": cumulative_time / total, "calls": calls}
        for location, (_, calls, _, cumulative_time, _) in stats.items()
        if location in names
    ]
    layers = {"the scenario": 0.0, "the engine": 0.0, "Python": 0.0}
    for (file, _, _), (_, _, own_time, _, _) in stats.items():
        layers[_layer_of(file)] += own_time / total
    return sorted(handlers, key=lambda handler: -handler["share"]), layers


def _layer_of(file: str) -> str:
    if file.startswith(ENGINE_PATH):
        return "the engine"
    if file.startswith(("~", "<")) or any(part in file for part in ("/lib/python", "\\Lib\\")):
        return "Python"
    return "the scenario"


def _entry_points(cls: type[Any]) -> Iterator[tuple[CodeLocation, str]]:
    """Yield the location and name of each handler of an agent class, or of each method of a scenario class."""
    prefix = "on_" if issubclass(cls, Agent) else ""
    for base in cls.__mro__:
        for name, method in vars(base).items():
            code = method.__code__ if isinstance(method, FunctionType) else None
            if code is None or code.co_filename.startswith(ENGINE_PATH) or not name.startswith(prefix):
                continue
            yield (code.co_filename, code.co_firstlineno, code.co_name), f"{base.__name__}.{name}"


def peak_memory(new_simulation: Callable[[], Simulation], until: float | None) -> int:
    """Return the peak number of bytes allocated while a simulation is created and run for `until` virtual seconds."""
    gc.collect()
    tracemalloc.start()
    try:
        new_simulation().finish(until)
        return tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
