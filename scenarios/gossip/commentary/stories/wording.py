"""The phrases that the stories share."""

from __future__ import annotations

from collections.abc import Collection

from engine.base.commands.values import MILLION
from engine.base.duration import SECOND, format_span
from engine.base.plural import plural
from scenarios.gossip.queries import cluster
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
    return "one random peer" if sim.params.fanout == 1 else f"{sim.params.fanout} random peers"


def who(sim: GossipRun, agents: Collection[int]) -> str:
    """Return the name of a single agent, or else the number of `agents`."""
    return sim.names[next(iter(agents))] if len(agents) == 1 else plural(len(agents), "agent")


def everyone(sim: GossipRun) -> str:
    """Return `all 16 agents`, or `all 15 live agents` while some are down."""
    live = cluster.live_count(sim)
    return f"all {live} live agents" if live < len(sim.present()) else f"all {live} agents"


def count_having(sim: GossipRun, count: int) -> str:
    """Return a subject and a verb such as `8 of 16 agents have`."""
    return f"{count} of {cluster.live_count(sim)} agents {'has' if count == 1 else 'have'}"


def loss_rate(sim: GossipRun) -> str:
    """Return the share of messages that the network loses, as a percentage."""
    return f"{100 * (sim.network.default_link.loss or 0) / MILLION:g}%"
