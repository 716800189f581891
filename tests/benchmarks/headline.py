"""Measures the results that users notice most, in about ten minutes. Each comes from one of the other benchmarks."""

import sys
from collections.abc import Iterable, Iterator
from operator import attrgetter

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
SLOWEST_FRAME = "frame at 120×40 in the slowest scenario"


def measure() -> list[Figure]:
    """Return the results in the order of the first table of docs/evidence/performance.md, and then its details."""
    node = [sys.executable, str(EXAMPLE_NODES / "broadcast.py")]
    details = [
        *start.measure(),
        *_measure_slowest_frames(),
        *latency.measure(KEY_PRESSES),
        *max_speed.measure(),
        *pace.measure(),
        *engine.measure(),
        *proxies.measure(),
    ]
    main = [
        select(details, "first paint of the menu, relative to a minimal app"),
        select(details, f"{SLOWEST_FRAME}, median"),
        select(details, "key to screen at max speed, 95th percentile"),
        select(details, max_speed.LOWEST),
        select(details, pace.LOWEST),
        select(idle.measure(), "CPU while paused"),
        _measure_seek(),
        select(details, "cost relative to the bare loop"),
        select(memory.measure(), "memory after 10,000,000 deliveries, relative to 1,000,000"),
        virtual_time.measure_speed("Python nodes in virtual time", node),
        select(details, "watch mcp: median latency added to a call"),
    ]
    return [*main, *[figure for figure in details if figure not in main]]


def select(figures: Iterable[Figure], name: str) -> Figure:
    """Return the figure called `name`. Raises KeyError if there is none."""
    return {figure.name: figure for figure in figures}[name]


def _measure_slowest_frames() -> Iterator[Figure]:
    figures = frames.measure({name: (name, {}) for name in names()}, sizes=((120, 40),))
    for statistic in ("median", "95th percentile"):
        slowest = max([figure for figure in figures if figure.name.endswith(statistic)], key=attrgetter("value"))
        yield replace(slowest, name=f"{SLOWEST_FRAME}, {statistic}")


def _measure_seek() -> Figure:
    run = travel.Run("gossip", {"agents": SEEK_AGENTS})
    run.advance(travel.MILLION, compared=False)
    run.prefetch_checkpoints()
    name = "seek in a million events, 95th percentile"
    return Figure(name, percentile(run.seek(), 0.95), "ms", at_most=travel.MOST_SEEK_MS)
