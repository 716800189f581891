"""Finds the agents that an update can reach while the faults stay as they are."""

from collections.abc import Callable, Collection

from engine.runtime.events import KIND, MESSAGE, TARGET, Kind
from engine.views.memoize import memoize
from engine.views.stopped import running
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.tally import Tracked, Version

MAX_AGENTS = 100  # for which each link is examined


def running_ids(sim: GossipRun) -> set[int]:
    """Return the ids of the agents that are neither down nor frozen."""
    return {agent.id for agent in running(sim, Gossiper)}


def helpers(sim: GossipRun, agents: Collection[int]) -> set[int]:
    """Return those of the `agents` that pass on updates: they are running, and are not silent."""
    return {agent for agent in agents if sim.is_up(agent) and sim.agents[agent].mode != "silent"}


def within_reach(
    sim: GossipRun, holders: Collection[int], without: Callable[[int, int], bool] | None = None
) -> set[int]:
    """Return the running agents that have an update of the `holders`, or can get it directly or through others.

    The links for which `without` is true are left out. In a large run, only partitions count as barriers.
    """
    reached, senders = running_ids(sim).intersection(holders), list(helpers(sim, holders))
    if len(sim.agents) > MAX_AGENTS:
        reach = sim.reachability()
        sources = {reach.group_of(sender): sender for sender in senders}.values()
        groups = [group for group in reach.groups if any(reach.reaches(source, group[0]) for source in sources)]
        return reached | running_ids(sim).intersection(set().union(*groups))
    receivers = _receivers(sim)
    for sender in senders:
        if len(reached) == len(receivers):
            break
        new = [agent for agent in receivers[sender] - reached if not (without and without(sender, agent))]
        reached.update(new)
        senders += helpers(sim, new)
    return reached


def beyond_reach(sim: GossipRun, update: Tracked) -> set[int]:
    """Return the running agents that cannot get `update`, not even from a message that is in flight."""
    lacking = running_ids(sim) - update.receipts.keys()
    if not lacking or not lacking - within_reach(sim, update.receipts):
        return set()
    return lacking - within_reach(sim, {*update.receipts, *awaiting(sim, update)})


def awaiting(sim: GossipRun, update: Tracked) -> set[int]:
    """Return the agents to which a message with `update` is in flight."""
    return {event[TARGET] for event in sim.calendar if event[KIND] == Kind.DELIVER and carries(event[MESSAGE], update)}


def carries(message: object, update: Tracked) -> bool:
    """Return whether `message` has `update` among its entries."""
    return any(update.includes(Version(one.key, one.version, one.origin)) for one in getattr(message, "entries", ()))


def has_died_out(sim: GossipRun, update: Tracked) -> bool:
    """Return whether `update` is a rumour that running agents have, and that none of them will spread any further."""
    if sim.params.protocol != "rumour" or not (holders := helpers(sim, update.receipts)):
        return False
    key, agents = update.version.key, [agent for agent in running(sim, Gossiper) if agent.id in holders]
    if any(key in agent.hot or key in agent.deferred for agent in agents):
        return False
    return not awaiting(sim, update) & running_ids(sim)


def _state_of_links(sim: GossipRun) -> object:
    versions = [agent.ctx.protocol_version for agent in sim.agents]
    return sim.restores, sim.fault_log.spans.changes, sim.current_params.mode, versions


@memoize(_state_of_links)
def is_divided(sim: GossipRun) -> bool:
    """Return whether a new update of some agent that passes updates on would not reach all running agents."""
    agents = running_ids(sim)
    if len(sim.agents) > MAX_AGENTS:
        return len(sim.reachability().groups) > 1
    return any(within_reach(sim, [agent]) != agents for agent in helpers(sim, agents))


@memoize(_state_of_links)
def _receivers(sim: GossipRun) -> dict[int, set[int]]:
    """Return the agents that can get an update from each running agent in one exchange, unless it is silent."""
    agents, mode = running_ids(sim), sim.current_params.mode

    def can_send(sender: int, receiver: int) -> bool:
        is_pushed = mode != "pull" and _can_start_exchange(sim, sender, receiver)
        is_pulled = mode != "push" and _can_start_exchange(sim, receiver, sender)
        return sim.network.is_open(sender, receiver) and (is_pushed or is_pulled)

    return {
        sender: {peer for peer in agents.intersection(sim.topology.neighbours(sender)) if can_send(sender, peer)}
        for sender in agents
    }


def _can_start_exchange(sim: GossipRun, agent: int, peer: int) -> bool:
    """Return whether `peer` gets a push or a pull of `agent`. In version 2, it must first answer a checksum."""
    if not sim.network.is_open(agent, peer):
        return False
    if sim.params.protocol == "rumour" or sim.agents[agent].ctx.protocol_version < 2:
        return True
    return sim.agents[peer].ctx.protocol_version > 1 and bool(helpers(sim, [peer])) and sim.network.is_open(peer, agent)
