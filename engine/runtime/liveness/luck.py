"""Tests whether a rare random draw can free a run that seems stuck.

Code usually compares a draw with a threshold, so its rare case needs a very low or a very high number. A copy of the
run therefore gets such numbers often. The real run could draw the same numbers, so a success proves that it is not
stuck. Draws that only vary a delay or a target free nothing, however extreme they are.
"""

from __future__ import annotations

from array import array
from collections.abc import Collection
from contextlib import suppress
from functools import cache
from typing import TYPE_CHECKING

from engine.base.duration import NEVER
from engine.base.errors import SwarmscopeError
from engine.base.muted_output import muted_output
from engine.base.streams import MAX_WORD, Stream
from engine.runtime.execution.reseeding import streams_in_state
from engine.runtime.liveness.copies import can_look_ahead, copy_of

if TYPE_CHECKING:
    from engine.simulation import Simulation

LUCKY_EVENTS = 4096
EVENTS_PER_CHECK = 64
WORDS_PER_REFILL = 512  # enough for the draws of one agent between two checks
POOL_WORDS = 8192


def agent_streams(sim: Simulation) -> list[Stream]:
    """Return the random streams of the agents: each one's `rng`, and those in its attributes."""
    return [*sim.lifecycle.streams, *streams_in_state(sim.agents)]


def can_be_freed_by_luck(sim: Simulation, invariants: Collection[str]) -> bool:
    """Return whether each of the pending `invariants` comes to hold in a copy of `sim` that gets extreme draws."""
    if not can_look_ahead(sim):
        return False
    with muted_output(), suppress(SwarmscopeError):  # such as state that cannot be saved
        copy = copy_of(sim)
        streams, pending, offsets = agent_streams(copy), set(invariants), Stream(0, "luck/offsets")
        for _ in range(LUCKY_EVENTS // EVENTS_PER_CHECK):
            for stream in streams:
                if len(stream.words) < WORDS_PER_REFILL // 2:
                    start = offsets.below(POOL_WORDS - WORDS_PER_REFILL)
                    stream.words[:] = _extreme_words()[start : start + WORDS_PER_REFILL]
            copy.run_to(NEVER, EVENTS_PER_CHECK)
            if copy.failure_count > sim.failure_count:  # an invariant may hold only because an agent has failed
                return False
            pending.intersection_update(copy.invariant_checker.unmet_liveness())
            if not pending:
                return True
    return False


@cache
def _extreme_words() -> array[int]:
    """Return random words of which a third are the lowest and a third the highest possible."""
    draws = Stream(0, "luck")
    return array("I", [draws.choice((0, MAX_WORD, draws.word())) for _ in range(POOL_WORDS)])
