"""The remaining time of agents' timers, for status lines that explain a wait."""

from __future__ import annotations

from collections.abc import Hashable

from engine.agent import Agent
from engine.base.duration import SECOND, ceil_div
from engine.runtime.events import TIME
from engine.simulation import Simulation


def time_left(sim: Simulation, agent: Agent, timer: Hashable, *, repeats: int = 0, period: int = 0) -> int | None:
    """Return the µs until `timer` fires, or None if it or its agent is not running.

    For a periodic timer, add `repeats` further intervals of `period` µs.
    """
    event = agent.ctx.timers.get(timer) if sim.lifecycle.is_up(agent.id) else None
    if event is None:
        return None
    return int(event[TIME]) - sim.now + max(0, repeats) * period * agent.ctx.slowness // 1000


def is_silent(sim: Simulation, agent: int, observer: int) -> bool:
    """Return whether `observer` can get no message from `agent`, because of a crash, a freeze or a partition."""
    return not sim.lifecycle.is_up(agent) or sim.network.blocks(agent, observer)


def format_time_left(micros: int) -> str:
    """Format a remaining time in tenths of a second, rounded up: `2.4s`."""
    return f"{ceil_div(micros, SECOND // 10) / 10:,.1f}s"
