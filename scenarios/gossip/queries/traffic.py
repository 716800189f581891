"""The totals of the updates that the agents have received.

Every sample of a run needs them. Reading a thousand agents takes longer than the events between two samples, so only
the agents that have handled an event are read again.
"""

from collections.abc import Iterable
from typing import NamedTuple, cast

from engine.runtime.events import TARGET
from engine.runtime.trace.ring import CAPACITY
from engine.views.memoize import memoize
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.queries.run import GossipRun


class Traffic(NamedTuple):
    """Of all `received` updates, the `redundant` ones are those that the receiver already had."""

    redundant: int
    received: int


class _Counts:
    """The counters of each agent, by id, as they were after the event `index`."""

    def __init__(self, agents: int) -> None:
        self.received = [0] * agents
        self.redundant = [0] * agents
        self.index = -CAPACITY

    def update(self, sim: GossipRun) -> None:
        """Read the counters that may have changed since the last call."""
        ring, agents = sim.trace.ring, cast("list[Gossiper]", sim.agents)
        changed: Iterable[int] = range(len(agents))
        is_between_events = ring.total == sim.events  # the ring is not up to date during an event
        if is_between_events and ring.total - self.index < min(len(agents), CAPACITY):
            changed = {event[TARGET] for event in ring.after(self.index) if 0 <= event[TARGET] < len(agents)}
        for agent in changed:
            self.received[agent], self.redundant[agent] = agents[agent].received, agents[agent].redundant
        self.index = ring.total - 1  # the latest event may be a command that is about to be refused


@memoize(lambda sim: (sim.restores, len(sim.commands), len(sim.agents)))
def _counts_of(sim: GossipRun) -> _Counts:
    return _Counts(len(sim.agents))


@memoize()
def traffic_of(sim: GossipRun) -> Traffic:
    """Return the totals over all agents, including those that have crashed or left."""
    counts = _counts_of(sim)
    counts.update(sim)
    return Traffic(sum(counts.redundant), sum(counts.received))
