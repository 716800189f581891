"""Caches results that several metrics and views compute from the same state of a run."""

from __future__ import annotations

from collections.abc import Callable
from functools import wraps
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from engine.simulation import Simulation


def state_cache_key(sim: Simulation) -> tuple[int, ...]:
    """Return a key that changes whenever the state of `sim` may have changed."""
    calendar = sim.calendar
    return sim.restores, calendar.index, calendar.now, calendar.number, sim.trace.note_count, len(sim.commands)


def memoize[T](
    key_of: Callable[[Simulation], object] = state_cache_key,
) -> Callable[[Callable[[Simulation], T]], Callable[[Simulation], T]]:
    """Cache a function of a simulation for as long as `key_of(sim)` is unchanged.

    @memoize()
    def tally(sim): ...     # a long computation that five metrics share
    """

    def decorate(compute: Callable[[Simulation], T]) -> Callable[[Simulation], T]:
        @wraps(compute)
        def cached(sim: Simulation) -> T:
            key, entry = key_of(sim), sim.view_cache.get(cached)
            if entry is None or entry[0] != key:
                entry = sim.view_cache[cached] = key, compute(sim)
            result: T = entry[1]
            return result

        return cached

    return decorate
