"""Finds how long a run must last, so that its horizon cuts off no command of its script."""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress
from typing import TYPE_CHECKING

from engine.base.duration import NEVER
from engine.base.errors import CommandError, SwarmscopeError
from engine.base.muted_output import muted_output
from engine.runtime.liveness.copies import can_look_ahead, copy_of
from engine.runtime.liveness.follow_up import CHEAP_EVENTS
from engine.runtime.liveness.horizon import horizon_of

if TYPE_CHECKING:
    from engine.base.commands.vocabulary import ScheduledCommand
    from engine.simulation import Simulation

EVENTS_PER_CHECK = 20


def default_end(horizon: int, commands: Iterable[ScheduledCommand]) -> int:
    """Return `horizon` (µs) or, if the last of the timed `commands` is later, the time one horizon after it."""
    last = max([timed.at or 0 for timed in commands], default=0)
    return horizon if last <= horizon else min(last + horizon, NEVER - 1)


def later_end(sim: Simulation) -> int | None:
    """Return a later end (µs) for a run that has reached its horizon, or None if no further command would run."""
    if sim.over or not sim.pending:
        return None
    due = _next_command_time(sim)
    if due is None:
        return None
    last = max(due, *[timed.at or 0 for timed in sim.pending])
    end = min(last + horizon_of(sim), NEVER - 1)
    return end if end > sim.now else None


def _next_command_time(sim: Simulation) -> int | None:
    """Return a time (µs) until which the run must continue for its next command, or None if that never runs."""
    if sim.next_command_time < NEVER:
        return sim.next_command_time
    if not sim.calendar:
        return None
    if any(timed.after is not None and timed.after > sim.events for timed in sim.pending):
        return max(sim.now, sim.calendar.earliest)
    return _time_of_next_step(sim) if can_look_ahead(sim) else None


def _time_of_next_step(sim: Simulation) -> int | None:
    """Continue a copy of `sim`, and return about when (µs) a waiting step runs, or None if none does."""
    with muted_output(), suppress(SwarmscopeError):  # such as state that cannot be saved
        copy = copy_of(sim, with_commands=True)
        for _ in range(CHEAP_EVENTS // EVENTS_PER_CHECK):
            try:
                copy.run_to(NEVER, EVENTS_PER_CHECK)
            except CommandError:  # the run itself must report that the step is refused
                return copy.now
            if len(copy.commands) > len(sim.commands):
                return copy.now
    return None
