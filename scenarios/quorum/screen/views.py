"""The views of the store: the ring with each replica's versions, the agent rows, the details and the status line."""

from collections.abc import Iterator
from functools import lru_cache

from engine.base.duration import brief_duration
from engine.base.plural import abbreviate_list, noun_for, plural
from engine.base.tone import Tone
from engine.base.viewdata.formatting import format_percent
from engine.base.viewdata.main_view import CopyStatus, HashRing, KeyCopy, RingKey, RingNode, StageView, Words
from engine.base.viewdata.panes import AgentRow, Headline
from engine.declarations.agent import Agent
from engine.views.rows import row_of
from engine.views.stopped import stopped_label
from scenarios.quorum.protocol.client import Client
from scenarios.quorum.protocol.node import Node
from scenarios.quorum.protocol.ring import RING_SIZE, Ring, position_of
from scenarios.quorum.protocol.versions import Version, Versions, format_versions, is_stale, missing_versions
from scenarios.quorum.queries import counters
from scenarios.quorum.queries.cluster import (
    current_ring,
    known_keys,
    lagging_keys,
    latest_versions,
    node_of,
)
from scenarios.quorum.queries.run import QuorumRun
from scenarios.quorum.screen.table import OTHER_ROWS, TOMBSTONE, answer_table, shown_clients

KEY_ROWS = 4, 8  # the fewest and the most rows that the main view asks for to list the keys
MAX_KEYS = 16
MAX_NODES = 32
MAX_TOKENS = 512  # a ring with more is drawn from a sample, because it has fewer cells than that
MAX_DETAIL_LINES = 24
MAX_UNNAMED_ENTRIES = 5  # of a vector clock
MAX_UNSORTED_NODES = 8  # in a larger ring, the replicas of the first keys come first
KEY_PREFIX = "key "  # of the selection key of a key
LAGGING_RANK = 20
SUMMARY_RANK = 10


def _values(versions: Versions) -> str:
    return format_versions(versions, TOMBSTONE)


def _clock(sim: QuorumRun, version: Version) -> str:
    return " ".join([f"{sim.names[client]}:{count}" for client, count in sorted(version.clock.items())])


def _brief_clock(sim: QuorumRun, version: Version) -> str:
    """Return the entries of the clock for c1, c2 and so on, without names, unless there are too many clients."""
    first, count = sim.params.nodes, sim.params.clients
    if count > MAX_UNNAMED_ENTRIES or max(version.clock) >= first + count:
        return _clock(sim, version)
    return f"clock {','.join([str(version.clock.get(client, 0)) for client in range(first, first + count)])}"


# The main view


def main_view(sim: QuorumRun, selected: str = "") -> StageView:
    """Build the main view: the answers and the values of the replicas. Zoomed, it has the ring and the clocks."""
    params, ring = sim.params, hash_ring(sim)
    chosen = next((key.name for key in ring.keys if key.key == selected), "")
    table = answer_table(sim, ring, chosen)
    fewest, most = KEY_ROWS
    view = StageView(
        f"A read needs {params.r} of {plural(params.n, 'replica')}, and a write {params.w}",
        (table,),
        height=OTHER_ROWS + len(shown_clients(sim)) + min(most, max(fewest, params.keys)),
        zoomed_parts=(ring, table),
        zoomed_title="Ring and replicas",
    )
    return view.following(selected) if chosen else view


def hash_ring(sim: QuorumRun) -> HashRing:
    """Build the ring with each node's copies. In a large run, it has the first keys and their replicas."""
    params, ring, all_keys = sim.params, current_ring(sim), known_keys(sim)
    keys = all_keys[:MAX_KEYS]
    latest = {key: latest_versions(sim, key) for key in keys}
    by_relevance = dict.fromkeys([*(replica for key in keys for replica in ring.replicas(key)), *ring.nodes])
    shown = ring.nodes if len(ring.nodes) <= MAX_UNSORTED_NODES else list(by_relevance)[:MAX_NODES]
    nodes = [
        RingNode(
            id=node,
            name=sim.names[node],
            health=sim.health(node),
            share=ring.shares[node],
            copies=tuple([_copy(sim, ring, node_of(sim, node), key, latest[key]) for key in keys]),
        )
        for node in shown
    ]
    return HashRing(
        title=f"n={params.n} r={params.r} w={params.w}, {'sloppy' if params.sloppy else 'strict'}",
        tokens=_tokens(ring),
        keys=tuple([RingKey(key, position_of(key) / RING_SIZE, KEY_PREFIX + key) for key in keys]),
        nodes=tuple(nodes),
        other_keys=len(all_keys) - len(keys),
        other_nodes=len(ring.nodes) - len(nodes),
    )


@lru_cache(maxsize=2)
def _tokens(ring: Ring) -> tuple[tuple[float, int], ...]:
    step = 1 + len(ring.tokens) // MAX_TOKENS
    return tuple([(position / RING_SIZE, node) for position, node in ring.tokens[::step]])


def _copy(sim: QuorumRun, ring: Ring, node: Node, key: str, latest: Versions) -> KeyCopy | None:
    """Describe what `node` holds of `key`. Return None if it neither is a replica nor holds a copy."""
    status: CopyStatus
    missing: Versions = ()
    if node.id in ring.replicas(key):
        versions = node.data.get(key, ())
        status = "stale" if is_stale(versions, latest) else "latest"
        missing = missing_versions(versions, latest) if status == "latest" else ()
    elif versions := node.versions_of(key):
        status = "hint"
    else:
        return None
    note = f"{len(versions)} siblings" if len(versions) > 1 else _brief_clock(sim, versions[0]) if versions else ""
    lacking = f", lacks {' or '.join([_values((version,)) for version in reversed(missing)])}" if missing else ""
    return KeyCopy(_values(versions) + lacking, status, note)


# Agent rows


def agent_row(sim: QuorumRun, agent: Agent) -> AgentRow:
    """Return the agent's row in the Agents pane."""
    if isinstance(agent, Client):
        return client_row(sim, agent)
    assert isinstance(agent, Node)
    return node_row(sim, agent)


def node_style(sim: QuorumRun, agent: Agent) -> tuple[Tone, str]:
    """Colour a node in the network drawing by whether it keeps hints."""
    if isinstance(agent, Node):
        return "warn" if agent.hints else "blue", ""
    return "plain", ""


def node_row(sim: QuorumRun, node: Node) -> AgentRow:
    hints = sum(map(len, node.hints.values()))
    state, category = plural(len(node.data), "key"), noun_for(len(node.data), "key")
    cell = plural(hints, "hint") if hints else ""
    return row_of(sim, node, state, {"activity": cell}, tone="warn" if hints else "plain", category=category)


def client_row(sim: QuorumRun, client: Client) -> AgentRow:
    if client.operation is not None:
        call = client.operation.call
        cells = {"activity": _last_result(client)}
        return row_of(sim, client, f"{call.name} {call.key}", cells, tone="accent", category=call.name)
    has_failed = client.last_call is not None and client.last_result is None
    return row_of(sim, client, "idle", {"activity": _last_result(client)}, tone="warn" if has_failed else "dim")


def _last_result(client: Client) -> str:
    call, result = client.last_call, client.last_result
    if call is None:
        return ""
    if result is None:
        return f"{call.key} timed out"
    return f"{call.key} {'→' if call.name == 'get' else '←'} {_values(result) or 'not found'}"


# Details


def detail(sim: QuorumRun, key: str) -> Words | None:
    """Describe the selection `key`, which names a key of the store or a node."""
    if key.startswith(KEY_PREFIX) and (stored_key := key.removeprefix(KEY_PREFIX)) in known_keys(sim):
        return _key_detail(sim, stored_key)
    node = sim.agents[sim.ids[key]] if key in sim.ids else None
    return _node_detail(sim, node) if isinstance(node, Node) else None


def _key_detail(sim: QuorumRun, key: str) -> Words:
    latest, replicas = latest_versions(sim, key), current_ring(sim).replicas(key)
    lines: list[tuple[str, Tone]] = [(f"replicas: {', '.join(map(sim.name_of, replicas)) or 'none'}", "plain")]
    for version in reversed(latest):
        written = f"written by {sim.names[version.writer]} at {brief_duration(version.written_at)}"
        lines.append((f"{format_versions((version,))} [{_clock(sim, version)}], {written}", "good"))
    for replica in replicas:
        name, versions = sim.names[replica], node_of(sim, replica).data.get(key, ())
        if is_stale(versions, latest):
            lines.append((f"{name} is stale: it has {format_versions(versions) or 'nothing'}", "warn"))
        elif missing := missing_versions(versions, latest):
            writes = f"concurrent {noun_for(len(missing), 'write')}"
            lines.append((f"{name} lacks the {writes} {format_versions(missing)}", "warn"))
    return Words(key, tuple(lines))


def _node_detail(sim: QuorumRun, node: Node) -> Words:
    lines: list[tuple[str, Tone]] = [stopped] if (stopped := stopped_label(sim, node.id)) else []
    lines.append((f"first replica for {format_percent(current_ring(sim).shares.get(node.id, 0))} of the ring", "plain"))
    for replica, entries in node.hints.items():
        lines.append((f"hints for {sim.names[replica]}: {abbreviate_list(list(entries))}", "warn"))
    for key in sorted(node.data)[:MAX_DETAIL_LINES]:
        lines += [(f"{key}: {format_versions((one,))} [{_clock(sim, one)}]", "plain") for one in node.data[key]]
    return Words(node.name, tuple(lines))


# The status line


def headlines(sim: QuorumRun) -> Iterator[Headline]:
    """Yield the status lines for replicas that disagree, and for the ordinary state."""
    params = sim.params
    if keys := lagging_keys(sim):
        brief = f"replicas of {abbreviate_list(keys)} disagree"
        remedy = "anti-entropy repairs those that it can reach" if params.anti_entropy else "anti-entropy is off"
        yield Headline((f"{brief} · {remedy}", brief), "warn", LAGGING_RANK)
    if params.sloppy:
        rule = "sloppy quorums: a read can miss a write"
    elif params.quorums_intersect:
        rule = "r + w > n: read and write quorums overlap"
    else:
        rule = "r + w ≤ n: a read can miss a write"
    counts = f"{plural(counters.READS.value(sim), 'read')}, {counters.STALE_READS.value(sim):,} stale"
    yield Headline((f"{rule} · {counts}", counts), "dim", SUMMARY_RANK)
