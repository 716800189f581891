"""The declarations with which `swarmscope node --hunt` searches the runs of a program, on either clock."""

from typing import Any

from engine.tools.hunt.faults import KINDS
from scenarios.real_programs.node.cluster import Cluster
from scenarios.real_programs.node.scenario import RealNodes

DEFAULT_FAULTS = ("partition", "loss", "reorder", "latency")
"""Programs for Maelstrom keep no durable state, and its network never duplicates a message."""
CLOCK_FAULTS = ("slow", "skew")
"""These change a process only in virtual time."""
FAULTS = (*DEFAULT_FAULTS, "duplicate", "crash", "freeze", *CLOCK_FAULTS)


class SearchedCluster(Cluster):
    """Faults affect only the nodes and the links between them, as those of Maelstrom do."""

    hunt_roles = ("node",)
    hunt_params = {"nodes": 3, "time_limit": 4, "rate": 20, "clients": 1, "latency": 0.01}  # noqa: RUF012
    hunt_variations = ("nodes=3,5", "time_limit=2,4,12", "rate=10,20,50", "clients=1,2", "latency=0.001,0.01,0.05")
    unsafe = tuple([kind for kind in KINDS if kind not in DEFAULT_FAULTS])

    def __init__(self, params: Any = None) -> None:
        super().__init__(params)
        self.hunt_window = self.params.time_limit


class SearchedRealNodes(SearchedCluster, RealNodes):
    name = RealNodes.name

    def __init__(self, params: Any = None) -> None:
        super().__init__(params)
        self.horizon = self.params.longest_test_s
