"""Topologies from files: the graph that a file describes, and the agents that are placed on its nodes.

The engine does no I/O, so the package `scenarios` supplies the function that reads a file.
"""

from array import array
from collections.abc import Callable, Mapping, Sequence
from functools import lru_cache
from typing import Any

from engine.base.errors import ScenarioError
from engine.runtime.topology.graph import Links, RandomSource, Topology

JOIN_LINKS = 2  # links of an agent that joins
UNREACHABLE = -1


class NetworkGraph:
    """An undirected graph without loops or parallel links. Nodes are numbered from 0, and have `labels`.

    `links` maps each link (a, b), with a < b, to its latency in µs, or to None if the file gives none.
    """

    def __init__(
        self, labels: Sequence[str], links: Mapping[tuple[int, int], int | None], warnings: Sequence[str] = ()
    ) -> None:
        self.labels = tuple(labels)
        self.links = links
        self.warnings = tuple(warnings)
        self.has_latencies = any(latency is not None for latency in links.values())

    @property
    def size(self) -> int:
        """The number of nodes."""
        return len(self.labels)

    def latency(self, a: int, b: int, default: int) -> int:
        """Return the latency in µs between two nodes: that of their link, or else of the fastest path between them.

        `default` is the latency of a link that has none, and the result if the nodes are the same or have no path.
        """
        link = (a, b) if a < b else (b, a)
        if link in self.links:
            latency = self.links[link]
            return default if latency is None else latency
        total = UNREACHABLE if a == b else _path_latencies(self, link[0], default)[link[1]]
        return default if total == UNREACHABLE else total


@lru_cache(maxsize=1024)
def _path_latencies(graph: NetworkGraph, source: int, default: int) -> Sequence[int]:
    """Return the latency in µs of the fastest path from `source` to each node, or UNREACHABLE."""
    import networkx as nx

    lengths = nx.single_source_dijkstra_path_length(_weighted_graph(graph, default), source)
    return array("q", [lengths.get(node, UNREACHABLE) for node in range(graph.size)])


@lru_cache(maxsize=4)
def _weighted_graph(graph: NetworkGraph, default: int) -> Any:
    import networkx as nx

    weighted = nx.empty_graph(graph.size)
    weighted.add_weighted_edges_from((a, b, graph.latency(a, b, default)) for a, b in graph.links)
    return weighted


class FileTopology(Topology):
    """The `n` agents of a run on the nodes of `network_graph`. `placed` has the id of the agent on each node.

    Any other initial agent shares the first node. A new agent is linked to two random agents, and has no node. When
    an agent leaves, its neighbours are linked only if they would otherwise have no path between them.
    """

    kind = "file"

    def __init__(self, n: int, seed: int, network_graph: NetworkGraph, placed: Sequence[int]) -> None:
        self.network_graph = network_graph
        self._placed = placed
        self._nodes = dict.fromkeys(range(n), 0) | {agent: node for node, agent in enumerate(placed)}
        super().__init__(n, seed)

    def label(self, agent: int) -> str:
        """Return the label that the node of `agent` has in the file, or an empty string for an agent that joined."""
        return self.network_graph.labels[self._nodes[agent]] if agent in self._nodes else ""

    def latency(self, source: int, target: int, default: int) -> int:
        """Return the median latency in µs between two agents. `default` applies where the file gives none."""
        if source in self._nodes and target in self._nodes:
            return self.network_graph.latency(self._nodes[source], self._nodes[target], default)
        return default

    def _build(self, n: int) -> Links:
        placed = self._placed
        pairs = [(placed[a], placed[b]) for a, b in self.network_graph.links]
        pairs += [(placed[0], agent) for agent, node in self._nodes.items() if placed[node] != agent]
        neighbours: dict[int, list[int]] = {agent: [] for agent in range(n)}
        for a, b in pairs:
            neighbours[a].append(b)
            neighbours[b].append(a)
        return {agent: tuple(sorted(row)) for agent, row in neighbours.items()}

    def _attach(self, agent: int, stream: RandomSource) -> None:
        candidates = list(self._members)
        for _ in range(min(JOIN_LINKS, len(candidates))):
            self._link(candidates.pop(stream.below(len(candidates))), agent)

    def _repair(self, agent: int, former: tuple[int, ...]) -> None:
        self._reconnect(former)


_reader: Callable[[str], NetworkGraph] | None = None


def set_graph_reader(reader: Callable[[str], NetworkGraph]) -> None:
    """Install the function that `read_graph` calls."""
    global _reader
    _reader = reader


def read_graph(path: str) -> NetworkGraph:
    """Return the graph in the file at `path`. Raises ParameterError if the file is invalid."""
    if _reader is None:
        raise ScenarioError(f"topology={path} is a file; start the run with swarmscope.simulate, which reads it")
    return _reader(path)
