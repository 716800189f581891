"""The cluster of `raft_load.py`, built from happy-simulator's own Raft nodes and network.

Its nodes replicate only on heartbeats, and writes are passed to the leader without client messages. It therefore sends
fewer messages per write than Swarmscope does, and the two are compared per message.
"""

import random
from itertools import combinations

from happysimulator import ConstantLatency, Event, Instant, Network, NetworkLink, Simulation
from happysimulator.components.consensus.raft import RaftNode

from tests.benchmarks.figures import cpu_seconds
from tests.benchmarks.raft_load import LATENCY_S, SERVERS, WARM_UP_S

KEYS = 3


class Cluster:
    """A cluster that gets `writes_per_s` writes a second for `duration_s` seconds, once it has a leader."""

    def __init__(self, writes_per_s: int, duration_s: float) -> None:
        random.seed(7)  # happy-simulator draws from the global generator
        self.network = Network(name="network")
        self.nodes = [
            RaftNode(
                f"s{number}", self.network, election_timeout_min=0.15, election_timeout_max=0.3, heartbeat_interval=0.05
            )
            for number in range(1, SERVERS + 1)
        ]
        for node in self.nodes:
            node.set_peers(self.nodes)
        for one, other in combinations(self.nodes, 2):
            link = NetworkLink(name=f"{one.name}-{other.name}", latency=ConstantLatency(LATENCY_S))
            self.network.add_bidirectional_link(one, other, link)
        self.sim = Simulation(duration=WARM_UP_S + duration_s, entities=[self.network, *self.nodes])
        for node in self.nodes:
            self.sim.schedule(node.start())
        self._writes_per_s = writes_per_s
        self._written = 0
        if writes_per_s:
            self.sim.schedule(Event.once(Instant.from_seconds(WARM_UP_S), "write", self._write))

    def _write(self, event: Event) -> Event:
        """Submit a write to the leader, and return the event of the next write."""
        self._written += 1
        leader = next(node for node in self.nodes if node.is_leader)
        leader.submit({"op": "set", "key": f"k{self._written % KEYS}", "value": self._written})
        return Event.once(event.time + 1 / self._writes_per_s, "write", self._write)


def seconds_per_message(writes_per_s: int, duration_s: float) -> float:
    """Return the CPU seconds per message of `duration_s` virtual seconds.

    A run with an end time takes happy-simulator's fastest loop, which cannot be paused. So the warm-up is measured in a
    run of its own and subtracted.
    """
    warm_up, whole = Cluster(0, 0.0), Cluster(writes_per_s, duration_s)
    random.seed(7)
    warm_up_seconds = cpu_seconds(warm_up.sim.run)
    random.seed(7)
    seconds = cpu_seconds(whole.sim.run) - warm_up_seconds
    return seconds / (whole.network.events_routed - warm_up.network.events_routed)
