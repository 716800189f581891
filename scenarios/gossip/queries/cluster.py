"""Queries about the agents and updates of a run, for metrics, invariants and views.

Most read the records of `tally.py`, which `checks/observers.py` maintains.
"""

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import cast

from engine.base.duration import SECOND
from engine.runtime.events import KIND, MESSAGE, Kind
from engine.views.memoize import memoize
from engine.views.stopped import running
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.protocol.messages import Entry
from scenarios.gossip.protocol.params import GossipParams
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.tally import Receipts, Update, tally_of


def live_agents(sim: GossipRun) -> Iterator[Gossiper]:
    """Iterate over the agents that have neither crashed nor left."""
    is_alive = sim.lifecycle.is_alive
    return (agent for agent in cast("list[Gossiper]", sim.agents) if is_alive(agent.id))


def live_count(sim: GossipRun) -> int:
    """Return the number of live agents."""
    return len(sim.agents) - len(tally_of(sim).absent)


def entries_of(sim: GossipRun, agents: Iterable[int], key: str) -> list[Entry | None]:
    """Return the entry that each of the `agents` has for `key`, or will have in the next round."""
    gossipers = cast("list[Gossiper]", sim.agents)
    return [gossipers[agent].deferred.get(key) or gossipers[agent].facts.get(key) for agent in agents]


def published_updates(sim: GossipRun) -> dict[str, Update]:
    """Return all published updates by key, oldest first, except deleted ones that no live agent holds."""
    tally = tally_of(sim)
    return {key: one for key in tally.published if (one := tally.update(key)).holders or not one.deleted_version}


def count_agents_distrusting(sim: GossipRun, agent: int) -> int:
    """Return how many other agents, including crashed ones, distrust `agent` or have yet to lift the distrust."""
    return tally_of(sim).distrusted_by.get(agent, 0)


def is_avoiding(agent: Gossiper, peer: int) -> bool:
    """Return whether `agent` avoids `peer` now. It keeps an expired distrust on record until it next draws the peer."""
    return agent.ticks < agent.distrusted_until.get(peer, 0)


def active_warnings(agent: Gossiper) -> dict[int, tuple[int, int]]:
    """Return the peers that `agent` avoids now because of warnings, each with the two agents that sent them."""
    return {peer: witnesses for peer, witnesses in agent.warned_by.items() if is_avoiding(agent, peer)}


@memoize()
def avoidance_counts(sim: GossipRun) -> Counter[int]:
    """Return how many running agents avoid each peer now."""
    agents = running(sim, Gossiper) if tally_of(sim).distrusted_by else ()
    return Counter([peer for agent in agents for peer in agent.distrusted_until if is_avoiding(agent, peer)])


def count_holders_by_version(sim: GossipRun, key: str) -> Counter[int]:
    """Return how many live agents have each version of `key`, or will have it in the next round."""
    entries = [agent.deferred.get(key) or agent.facts.get(key) for agent in live_agents(sim)]
    return Counter([entry.version for entry in entries if entry is not None])


def all_informed(sim: GossipRun) -> bool:
    """Return whether at least one update exists and every live agent has received every published update."""
    tally = tally_of(sim)
    live = len(sim.agents) - len(tally.absent)
    for key in reversed(tally.published):  # this runs after every event, and the newest is the likeliest to be missing
        update = tally.updates[key]
        if update.holders < live and (update.holders or not update.deleted_version):
            return False
    return bool(tally.published and live)


def divergent_keys(sim: GossipRun) -> Iterator[str]:
    """Yield the key of each stored entry that differs from the first live agent's entry for that key."""
    first: dict[str, Entry] = {}
    for agent in live_agents(sim):
        for key, entry in agent.facts.items():
            before = first.setdefault(key, entry)
            if entry is not before and entry != before:
                yield key


def receipt_cycle(sim: GossipRun, agent: int, key: str, time: int) -> int:
    """Return the cycle in which `agent` received `key` at `time` (µs), counted from the update's publication.

    The publisher has cycle 0. With synchronous rounds, cycle 1 is the first round that starts after publication.
    """
    update = tally_of(sim).updates[key]
    return 0 if update.publisher == agent else _cycle_at(sim.params, update.published_at, time)


def last_receipt_cycle(sim: GossipRun, receipts: Receipts) -> int:
    """Return the cycle of the last of one version's `receipts`, counted from the publication of that version."""
    if len(receipts) < 2:
        return 0
    first, last = next(iter(receipts.values())), next(reversed(receipts.values()))
    return _cycle_at(sim.params, first.received_at, last.received_at)


def _cycle_at(params: GossipParams, published_at: int, time: int) -> int:
    interval = round(params.interval * SECOND)
    if params.timing == "rounds":
        return 1 + time // interval + -published_at // interval
    return 1 + (time - published_at) // interval


def is_spreading(sim: GossipRun) -> bool:
    """Return whether any agent is still infective or an update is in flight. Silent agents do not count."""
    hot = any(update.spreaders for update in tally_of(sim).updates.values())
    if hot and "byzantine" in sim.disturbed:
        hot = any((agent.hot or agent.deferred) and agent.mode != "silent" for agent in live_agents(sim))
    return hot or is_in_flight(sim)


def is_in_flight(sim: GossipRun, key: str = "") -> bool:
    """Return whether a message in flight carries an update; with `key`, that update."""
    payloads = [getattr(event[MESSAGE], "entries", ()) for event in sim.calendar if event[KIND] == Kind.DELIVER]
    return any(not key or entry.key == key for entries in payloads for entry in entries)
