"""How long the values of a set take to reach every node, as Jepsen's `set-full` checker defines it.

A value is known from its acknowledgement, or from the end of the first read that has it. It is stable if the read that
started last has it. Its stable latency runs from the time it is known to the start of the last read that lacks it.
"""

from collections.abc import Iterable
from typing import Any

from engine.base.duration import NEVER, seconds
from engine.views.memoize import memoize
from scenarios.real_programs.node import counters
from scenarios.real_programs.node.calls import Call
from scenarios.real_programs.node.run import NodeRun


def _values(sim: NodeRun) -> dict[int, tuple[int, ...]]:
    """Return the time at which each value was known, and the start of the last read that lacks it, in µs."""
    return sim.meters.tables.setdefault("values", {})


def _unconfirmed(sim: NodeRun) -> dict[int, tuple[int, ...]]:
    """Return the values that are not known yet, as keys."""
    return sim.meters.tables.setdefault("unconfirmed values", {})


def _last_read_start(sim: NodeRun) -> int:
    return round(counters.LAST_READ_START.value(sim, -1))


def record_sent(sim: NodeRun, value: int) -> None:
    """Record that a client has sent `value`. All reads so far lack it."""
    _values(sim)[value] = NEVER, _last_read_start(sim)
    _unconfirmed(sim)[value] = ()


def record_known(sim: NodeRun, value: int) -> None:
    """Record that `value` was acknowledged or read now."""
    if _unconfirmed(sim).pop(value, None) is not None:
        _values(sim)[value] = sim.now, _values(sim)[value][1]


def record_read(sim: NodeRun, read: Call, result: Iterable[Any]) -> None:
    """Record a `read` that has returned `result` now."""
    values = _values(sim)
    present = {value for value in result if type(value) is int}
    for value in _unconfirmed(sim).keys() & present:
        record_known(sim, value)
    for value in values.keys() - present:
        known, last_absent = values[value]
        values[value] = known, max(last_absent, read.start)
    counters.LAST_READ_START.set(sim, max(_last_read_start(sim), read.start))
    counters.SET_READS.add(sim)


@memoize(lambda sim: (sim.restores, counters.SET_READS.value(sim)))
def _sorted_latencies(sim: NodeRun) -> list[int]:
    last_read = _last_read_start(sim)
    values = sim.meters.tables.get("values", {}).values()
    return sorted([max(0, last_absent - known) for known, last_absent in values if last_absent < last_read])


def stable_latency(sim: NodeRun, share: float) -> float | None:
    """Return the percentile `share` (0 to 1) of the stable latencies in seconds, or None if no value is stable."""
    latencies = _sorted_latencies(sim)
    return seconds(latencies[min(len(latencies) - 1, int(len(latencies) * share))]) if latencies else None
