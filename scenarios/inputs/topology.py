"""The reader for topology files: GraphML, GML and edge lists. docs/reference/input-files.md describes them."""

import re
import unicodedata
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from functools import lru_cache
from typing import Any, NamedTuple
from warnings import catch_warnings
from xml.etree import ElementTree

import networkx as nx

from engine.base.duration import SECOND, format_duration
from engine.base.errors import FileError, ParameterError, abbreviate
from engine.base.plural import plural
from engine.runtime.topology.from_file import NetworkGraph
from scenarios.inputs.edge_list import parse_edge_list
from scenarios.inputs.link_latency import is_latency_name, read_latency
from scenarios.inputs.table import format_numbered_list
from scenarios.inputs.text import MEGABYTE, FileType, IgnoredData, decode, read_bytes

TOPOLOGY_FILE = FileType("topology file", 5 * MEGABYTE)  # a recording embeds up to 5 MB
MAX_NODES = 10_000
MAX_LINKS = 100_000

_DESCRIPTIVE_ATTRIBUTE = re.compile(r"id|key|label|graphics|LabelGraphics|Link(?:Label|Note|Speed\w*|Status|Type)")
"""Edge attributes of graph editors and of the Internet Topology Zoo. Skipping these needs no warning."""
_GML_GRAPH = re.compile(r"(?m)^[ \t]*graph\s*\[")
_GML_NUMBER_WITH_LETTERS = re.compile(
    r'"[^"]*"|(?<!\S)(?P<number>[+-]?[\d.]+)(?P<rest>[eE][+-]?\d+|[a-zµ]+)(?![^\s\]])'
)
_SPACING = re.compile(r"(?<=\D)[\s_-]+|[\s_-]+(?=\D)")


class _Edge(NamedTuple):
    """An edge as the file has it. `attributes` has no empty values, and `place` locates it in messages."""

    source: object
    target: object
    attributes: Mapping[str, Any]
    place: str


def read_topology(path: str) -> NetworkGraph:
    """Return the graph in the file at `path`. Raises ParameterError if the file is unreadable, invalid or too large."""
    label = f"topology={path}"
    try:
        return _parse(read_bytes(path, TOPOLOGY_FILE, label), label)
    except FileError as error:
        raise ParameterError(str(error)) from None


def format_topology(graph: NetworkGraph, *, with_labels: bool) -> str:
    """Return a GML file that has only the nodes, the links and the latencies of `graph`."""
    lines = ["graph ["]
    for node, label in enumerate(graph.labels):
        escaped = re.sub(r'[^ -~]|[&"]', lambda match: f"&#{ord(match[0])};", label)
        lines.append(f'node[id {node} label "{escaped}"]' if with_labels else f"node[id {node}]")
    for (source, target), latency in graph.links.items():
        delay = "" if latency is None else f" delay_us {latency}"
        lines.append(f"edge[source {source} target {target}{delay}]")
    return "\n".join([*lines, "]\n"])


@lru_cache(maxsize=8)
def _parse(data: bytes, label: str) -> NetworkGraph:
    """Parse the contents of a file. They decide the format, so that the file's suffix does not matter."""
    text = decode(data, TOPOLOGY_FILE, label)
    warnings: list[str] = []
    if text.lstrip().startswith("<"):
        graph = _parse_graphml(text, label, warnings)
    elif _GML_GRAPH.search(text):
        graph = _parse_gml(text, label)
    else:
        graph = _parse_edge_list(text, label, warnings)
    _check_size(len(graph), graph.number_of_edges(), label)
    if len(graph) < 2:
        raise FileError(f"{label} has {plural(len(graph), 'node')}; a topology needs at least 2")
    if graph.is_directed() and not all(graph.has_edge(target, source) for source, target in graph.edges()):
        warnings.append(f"{label} is a directed graph; every link is used in both directions")
    if (parts := nx.number_connected_components(graph.to_undirected(as_view=True))) > 1:
        warnings.append(f"{label} is disconnected: no link joins its {parts:,} components")
    warnings += _similar_names(map(str, graph), label)
    if any(is_latency_name(str(name)) for _, values in graph.nodes(data=True) for name in values):
        warnings.append(IgnoredData(f"{label}: ignored the latencies of nodes; only links have a latency"))
    links = _merge_links(graph, label, warnings)
    return NetworkGraph([str(values.get("label", node)) for node, values in graph.nodes(data=True)], links, warnings)


def _check_size(nodes: int, links: int, label: str) -> None:
    if nodes > MAX_NODES or links > MAX_LINKS:
        raise FileError(f"{label} is too large: the limits are {MAX_NODES:,} nodes and {MAX_LINKS:,} links")


def _similar_names(names: Iterable[str], label: str) -> list[str]:
    """Return a warning if different nodes have names such as `LONDON` and `London`, or `7` and `007`."""
    first_with: dict[str, str] = {}
    pairs = [(first, name) for name in names if (first := first_with.setdefault(_appearance(name), name)) != name]
    if not pairs:
        return []
    first, second = (repr(abbreviate(name)) for name in pairs[0])
    others = f", as are {plural(len(pairs) - 1, 'more pair')} of similar names" if len(pairs) > 1 else ""
    return [f"{label}: {first} and {second} are different nodes{others}; if they are one node, spell its name one way"]


def _appearance(name: str) -> str:
    """Return `name` without case, accents, invisible characters, spacing, outer punctuation and padding zeros."""
    letters = unicodedata.normalize("NFKD", name.casefold())
    text = "".join(letter for letter in letters if unicodedata.category(letter) not in ("Mn", "Cf"))
    text = text.strip("'.,:;!?*") or text
    text = re.sub(r"^(\d+)\.0+$", r"\1", text)
    return _SPACING.sub("", re.sub(r"(?<![\d.])0+(?=\d)", "", text))


# Formats


def _parse_graphml(text: str, label: str, warnings: list[str]) -> Any:
    if "<!ENTITY" in text:
        raise FileError(f"{label} declares XML entities, which are not supported; remove its DOCTYPE")
    try:
        with catch_warnings(action="ignore"):  # about ports and missing attribute types
            graph = nx.parse_graphml(text.lstrip(), force_multigraph=True)
        root = ElementTree.fromstring(text.lstrip())
    except MemoryError:
        raise
    except Exception as error:  # networkx passes on whatever malformed input causes
        raise FileError(f"{label} is not valid GraphML: {_describe(error)}") from None
    warnings += [f"{label}: {problem}" for problem in _graphml_problems(root, graph)]
    return graph


def _graphml_problems(root: ElementTree.Element, graph: Any) -> Iterator[str]:
    """Describe the nodes that networkx has dropped, merged or invented without an error."""
    graphs = root.findall("{*}graph")
    if len(graphs) > 1:
        yield f"read only the first of {len(graphs)} graphs"
    declared = Counter(node.get("id", "") for first in graphs[:1] for node in first.iterfind(".//{*}node"))
    if merged := [name for name, count in declared.items() if count > 1]:
        yield f"merged the repeated declarations of {_list_names('node', merged)}"
    if dropped := [name for name in declared if name not in graph]:
        yield f"skipped {_list_names('node', dropped)} of a nested graph"
    if invented := [str(name) for name in graph if name not in declared]:
        yield f"added {_list_names('node', invented)}, which an edge names but no node element declares"


def _list_names(noun: str, names: Iterable[str]) -> str:
    return format_numbered_list(noun, [repr(abbreviate(name)) for name in names])


def _parse_gml(text: str, label: str) -> Any:
    # The Topology Zoo has parallel edges without declaring a multigraph, and repeats labels.
    text = _GML_GRAPH.sub(r"\g<0> multigraph 1 ", text, count=1)
    text = _GML_NUMBER_WITH_LETTERS.sub(_as_gml_value, text)
    try:
        return nx.parse_gml(text, label=None)
    except MemoryError:
        raise
    except Exception as error:  # networkx passes on whatever malformed input causes
        raise FileError(f"{label} is not valid GML: {_describe(error)}") from None


def _as_gml_value(match: re.Match[str]) -> str:
    """Rewrite `5e-05` and `20ms`, which networkx would read as a number and another key."""
    number, rest = match["number"], match["rest"]
    if number is None:
        return match[0]
    if not rest[-1].isdigit():
        return f'"{match[0]}"'
    return match[0] if "." in number else f"{number}.0{rest}"


def _describe(error: Exception) -> str:
    return f"unknown value {error}" if isinstance(error, KeyError) else str(error)[:200]


def _parse_edge_list(text: str, label: str, warnings: list[str]) -> Any:
    """Return the graph of an edge list. Its nodes are in numeric order if all are integers, or else in file order."""
    links = parse_edge_list(text, label, warnings, MAX_LINKS)
    names = dict.fromkeys(name for link in links for name in (link.source, link.target))
    _check_size(len(names), len(links), label)
    graph = nx.MultiGraph()
    is_numbered = all(re.fullmatch(r"[0-9]{1,18}", name) for name in names)
    graph.add_nodes_from(sorted(names, key=int) if is_numbered else names)
    graph.add_edges_from((link.source, link.target, link.line, link.attributes) for link in links)
    graph.graph["keys are lines"] = True
    return graph


# Links and latencies


def _edges(graph: Any, label: str) -> Iterator[_Edge]:
    defaults = graph.graph.get("edge_default")  # of GraphML keys
    for source, target, key, attributes in graph.edges(keys=True, data=True):
        place = f"line {key}" if graph.graph.get("keys are lines") else f"the edge from {source} to {target}"
        values = {**defaults, **attributes} if isinstance(defaults, dict) else attributes
        filled = {str(name): value for name, value in values.items() if value is not None and str(value).strip()}
        yield _Edge(source, target, filled, f"{label}, {place}")


def _merge_links(graph: Any, label: str, warnings: list[str]) -> dict[tuple[int, int], int | None]:
    """Return the latency of each link between two different nodes. Of parallel edges, the fastest counts."""
    numbers = {node: number for number, node in enumerate(graph)}
    latencies: dict[tuple[int, int], set[int]] = {}
    largest_without_unit = 0
    ignored: dict[str, None] = {}
    for edge in _edges(graph, label):
        latency = read_latency(edge.attributes, edge.place)
        ignored |= dict.fromkeys(name for name in edge.attributes if latency is None or name != latency.name)
        a, b = sorted((numbers[edge.source], numbers[edge.target]))
        if a != b:
            found = latencies.setdefault((a, b), set())
            if latency is not None:
                found.add(latency.micros)
                largest_without_unit = max(largest_without_unit, 0 if latency.has_unit else latency.micros)
    if loops := nx.number_of_selfloops(graph):
        warnings.append(f"{label}: skipped {plural(loops, 'self-loop')}")
    if merged := sum(len(found) > 1 for found in latencies.values()):
        warnings.append(f"{label}: parallel edges differ in latency on {plural(merged, 'link')}; the lowest is used")
    if largest_without_unit >= SECOND:
        warnings.append(
            f"{label}: latencies without a unit are seconds, so the largest is {format_duration(largest_without_unit)}"
            "; for milliseconds, write 20ms or name the attribute or column latency_ms"
        )
    is_edge_list = graph.graph.get("keys are lines")
    if names := [name for name in ignored if is_edge_list or not _DESCRIPTIVE_ATTRIBUTE.fullmatch(name)]:
        advice = "" if any(latencies.values()) else "; to use one as the delay, name it latency or latency_ms"
        warnings.append(
            IgnoredData(
                f"{label}: ignored {_list_names('column' if is_edge_list else 'edge attribute', names)}{advice}"
            )
        )
    return {link: min(found, default=None) for link, found in sorted(latencies.items())}
