"""Measures the results that users notice most, in about ten minutes. Each comes from one of the other benchmarks."""

from __future__ import annotations

import sys
from collections.abc import Iterable

from msgspec.structs import replace

from scenarios.registry import names
from tests.benchmarks import (
    engine,
    frames,
    idle,
    latency,
    max_speed,
    memory,
    pace,
    proxies,
    start,
    travel,
    virtual_time,
)
from tests.benchmarks.figures import Figure, percentile
from tests.support.processes import EXAMPLE_NODES

KEY_PRESSES = 30  # of each kind
SEEK_AGENTS = 500


def measure() -> list[Figure]:
    """Return the results in the order of the first table of docs/evidence/performance.md."""
    node = [sys.executable, str(EXAMPLE_NODES / "broadcast.py")]
    return [
        select(start.measure(), "first paint of the menu, relative to a minimal app"),
        _measure_slowest_frame(),
        select(latency.measure(KEY_PRESSES), "key to screen at max speed, 95th percentile"),
        measure_lowest_max_speed(),
        select(pace.measure_pace(), pace.LOWEST),
        select(idle.measure(), "CPU while paused"),
        _measure_seek(),
        select(engine.measure(), "cost relative to the bare loop", "cost of a delivery, relative to a bare loop"),
        select(memory.measure(), "memory after 10,000,000 deliveries, relative to 1,000,000"),
        virtual_time.measure_speed("Python nodes in virtual time", node),
        select(proxies.measure(), "watch mcp: median latency added to a call"),
    ]


def select(figures: Iterable[Figure], name: str, new_name: str = "") -> Figure:
    """Return the figure called `name`, renamed to `new_name` if that is given. Raises KeyError if there is none."""
    return replace({figure.name: figure for figure in figures}[name], name=new_name or name)


def _measure_slowest_frame() -> Figure:
    figures = frames.measure({name: (name, {}) for name in names()}, sizes=((120, 40),))
    slowest = max((figure for figure in figures if figure.name.endswith("median")), key=lambda figure: figure.value)
    return replace(slowest, name="median frame at 120×40 in the slowest scenario")


def measure_lowest_max_speed() -> Figure:
    """Return the max speed, relative to a headless run, of the demo in which that ratio is lowest."""
    return select(max_speed.measure(), max_speed.LOWEST)


def _measure_seek() -> Figure:
    run = travel.Run("gossip", {"agents": SEEK_AGENTS})
    run.advance(travel.MILLION, compared=False)
    run.prefetch_checkpoints()
    name = "seek in a million events, 95th percentile"
    return Figure(name, percentile(run.seek(), 0.95), "ms", at_most=travel.MOST_SEEK_MS)
