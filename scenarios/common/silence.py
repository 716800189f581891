"""Finds out which agents are silent or cut off from others, and counts down their heartbeat timeouts."""

from collections.abc import Collection, Container, Hashable

from engine.base.commands.values import MILLION
from engine.base.viewdata.main_view import Countdown
from engine.declarations.agent import Agent
from engine.runtime.topology.connectivity import Reachability
from engine.simulation import Simulation
from engine.views.memoize import memoize
from engine.views.parts.countdowns import timer_countdown


def is_silent(sim: Simulation, agent: int, observer: int) -> bool:
    """Return whether `observer` can get no message from `agent`, whichever fault is the cause."""
    return not sim.is_up(agent) or not sim.network.is_open(agent, observer)


def may_have_closed_links(sim: Simulation) -> bool:
    """Return False if every link is certainly open, so that a caller need not test each pair of agents."""
    network = sim.network
    return bool(network.cuts or network.links) or network.default_link.loss == MILLION


def silence_countdown(
    sim: Simulation, observer: Agent, timer: Hashable, *, missed: int, limit: int, period: int
) -> Countdown | None:
    """Return the countdown until `observer` has counted more than `limit` silent intervals, or None if it has stopped.

    Its `timer` fires every `period` µs, and it has counted `missed` intervals so far.
    """
    tick = timer_countdown(observer, timer) if sim.is_up(observer.id) else None
    if tick is None:
        return None
    interval = period * observer.ctx.slowness // 1000
    return Countdown(tick.remaining + max(0, limit - missed) * interval, (limit + 1) * interval)


def can_exchange(sim: Simulation, agent: int, other: int) -> bool:
    """Return whether both agents are running, and messages pass between them in both directions."""
    return not is_silent(sim, agent, other) and not is_silent(sim, other, agent)


def side_of(sim: Simulation, agent: int, peers: Collection[int]) -> set[int]:
    """Return `agent`, and the `peers` that can exchange messages with it, directly or through each other."""
    side, others = [agent], set(peers) - {agent}
    for one in side:
        reached = [other for other in others if can_exchange(sim, one, other)]
        side += reached
        others.difference_update(reached)
    return set(side)


def stop_verb(sim: Simulation, agent: int) -> str:
    """Return `left`, `crashed` or `froze` for an `agent` that has stopped, or "" if it runs."""
    if agent in sim.lifecycle.left:
        return "left"
    if sim.is_up(agent):
        return ""
    return "crashed" if sim.lifecycle.is_down(agent) else "froze"


def describe_isolation(sim: Simulation, agent: int, peers: Collection[int], noun: str) -> str:
    """Return a predicate such as `hears from no worker`, or "" if `agent` can exchange messages with one of `peers`."""
    if not peers or any(can_exchange(sim, agent, peer) for peer in peers):
        return ""
    running = [peer for peer in peers if sim.is_up(peer)]
    if all(is_silent(sim, agent, peer) for peer in running):
        return f"can reach no {noun}"
    if all(is_silent(sim, peer, agent) for peer in running):
        return f"hears from no {noun}"
    return f"hears from no {noun} that it reaches"


def is_separated(sim: Simulation, agent: int, other: int) -> bool:
    """Return whether a partition blocks either direction between two agents."""
    return bool(sim.network.cuts) and (sim.network.blocks(agent, other) or sim.network.blocks(other, agent))


def hears_everyone(sim: Simulation, agent: int) -> bool:
    """Return whether no partition blocks a message to `agent`."""
    return not any(sim.network.blocks(other, agent) for other in sim.present())


@memoize(lambda sim: (sim.restores, sim.fault_log.spans.changes, len(sim.agents), len(sim.lifecycle.left)))
def _reachability(sim: Simulation) -> Reachability:
    return sim.reachability()


def outnumbered_agents(sim: Simulation) -> set[int]:
    """Return the agents that a partition confines to a smaller group than another, although messages are relayed."""
    groups = _reachability(sim).groups if sim.network.cuts else []
    largest = max(map(len, groups), default=0)
    return {agent for group in groups if len(group) < largest for agent in group}


def unreached_agents(sim: Simulation, sources: Container[int]) -> set[int]:
    """Return the agents that none of the `sources` can reach during a partition, not even through other agents."""
    if not sim.network.cuts:
        return set()
    reach = _reachability(sim)
    senders = [group[0] for group in reach.groups if any(agent in sources for agent in group)]
    unreached = [group for group in reach.groups if not any(reach.reaches(sender, group[0]) for sender in senders)]
    return {agent for group in unreached for agent in group} if senders else set()
