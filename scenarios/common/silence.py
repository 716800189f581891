"""Finds silent agents and counts down their heartbeat timeouts, for status lines that explain a wait."""

from __future__ import annotations

from collections.abc import Collection, Hashable

from engine.base.viewdata.main_view import Countdown
from engine.declarations.agent import Agent
from engine.simulation import Simulation
from engine.views.parts.countdowns import timer_countdown


def is_silent(sim: Simulation, agent: int, observer: int) -> bool:
    """Return whether `observer` can get no message from `agent`, because of a crash, a freeze or a partition."""
    return not sim.lifecycle.is_up(agent) or sim.network.blocks(agent, observer)


def silence_countdown(
    sim: Simulation, observer: Agent, timer: Hashable, *, missed: int, limit: int, period: int
) -> Countdown | None:
    """Return the countdown until `observer` has counted more than `limit` silent intervals, or None if it has stopped.

    Its `timer` fires every `period` µs, and it has counted `missed` intervals so far.
    """
    tick = timer_countdown(observer, timer) if sim.lifecycle.is_up(observer.id) else None
    if tick is None:
        return None
    interval = period * observer.ctx.slowness // 1000
    return Countdown(tick.remaining + max(0, limit - missed) * interval, (limit + 1) * interval)


def can_exchange(sim: Simulation, agent: int, other: int) -> bool:
    """Return whether both agents are running, and no partition blocks either direction between them."""
    return not is_silent(sim, agent, other) and not is_silent(sim, other, agent)


def describe_isolation(sim: Simulation, agent: int, peers: Collection[int], noun: str) -> str:
    """Return a predicate such as `hears from no worker`, or "" if `agent` can exchange messages with one of `peers`."""
    if not peers or any(can_exchange(sim, agent, peer) for peer in peers):
        return ""
    running = [peer for peer in peers if sim.lifecycle.is_up(peer)]
    if all(is_silent(sim, agent, peer) for peer in running):
        return f"can reach no {noun}"
    if all(is_silent(sim, peer, agent) for peer in running):
        return f"hears from no {noun}"
    return f"hears from no {noun} that it reaches"
