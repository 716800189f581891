"""The phrases that the stories share."""

from __future__ import annotations

from collections.abc import Collection

from engine.base.duration import SECOND, format_span
from engine.base.plural import plural
from scenarios.gossip.queries import cluster
from scenarios.gossip.queries.reach import helpers, running_ids
from scenarios.gossip.queries.run import GossipRun

_EXCHANGES = {"push": "sends its updates to", "pull": "requests updates from", "push-pull": "exchanges updates with"}


def exchange_rule(sim: GossipRun) -> str:
    """Return the sentence that says how often, and with whom, an agent gossips."""
    params = sim.current_params
    return f"{_period(sim).capitalize()}, each agent {_EXCHANGES[params.mode]} {_peers(sim)}."


def brief_rule(sim: GossipRun) -> str:
    """Return `exchange_rule` without its subject and its verb, as in `one random peer every 1 s`."""
    return f"{_peers(sim)} {_period(sim).removeprefix('about ')}"


def _period(sim: GossipRun) -> str:
    every = "about every" if sim.params.timing == "poisson" else "every"
    interval = sim.params.interval
    return f"{every} {format_span(round(interval * SECOND)) if interval >= 0.01 else f'{interval:g} s'}"


def _peers(sim: GossipRun) -> str:
    peer = "random peer" if sim.params.topology == "mesh" else "random neighbour"
    return f"one {peer}" if sim.params.fanout == 1 else plural(sim.params.fanout, peer)


def who(sim: GossipRun, agents: Collection[int]) -> str:
    """Return the name of a single agent, or else the number of `agents`."""
    return sim.names[next(iter(agents))] if len(agents) == 1 else plural(len(agents), "agent")


def everyone(sim: GossipRun) -> str:
    """Return `all 16 agents`, `all 15 live agents` while some are down, or `all 15 running agents`."""
    live, count = cluster.live_count(sim), len(running_ids(sim))
    return f"all {count} {'running ' if count < live else 'live ' if live < len(sim.present()) else ''}agents"


def describe_barrier(sim: GossipRun, holders: Collection[int], others: Collection[int]) -> str:
    """Return a clause that says why none of the `holders` of an update can pass it to the `others`."""
    network = sim.network
    links = [(one, other) for one in helpers(sim, holders) for other in others if sim.topology.connected(one, other)]
    if not links:
        return "each path to the others leads through a stopped or silent agent"
    if all(network.blocks(one, other) and network.blocks(other, one) for one, other in links):
        return "the partition drops every message between the sides"
    if not any(network.is_open(*link) for link in links):
        return "no message gets through to the others"
    return "an exchange needs a request and a reply"
