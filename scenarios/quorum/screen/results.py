"""The tables that `swarmscope run` prints after a run, and adds to `--json`."""

from collections.abc import Mapping, Sequence
from typing import Any

from engine.base.plural import plural
from engine.base.viewdata.formatting import format_percent
from scenarios.quorum.checks.metrics import MAX_STALENESS, share_within
from scenarios.quorum.protocol.client import Client
from scenarios.quorum.protocol.versions import live_values
from scenarios.quorum.queries import counters
from scenarios.quorum.queries.cluster import current_ring, known_keys, latest_versions
from scenarios.quorum.queries.run import QuorumRun

MAX_PRINTED_NODES = 8


def result_tables(sim: QuorumRun) -> Mapping[str, Sequence[Mapping[str, Any]]]:
    """Return the ring, the keys, each client's last operation and, after a stale read, the staleness."""
    ring = current_ring(sim)
    last_operations = [
        {
            "client": client.name,
            "operation": str(client.last_call),
            "values": None if client.last_result is None else live_values(client.last_result),
            "timed_out": client.last_result is None,
        }
        for client in sim.agents
        if isinstance(client, Client) and client.last_call is not None
    ]
    keys = [
        {
            "key": key,
            "replicas": [sim.names[replica] for replica in ring.replicas(key)],
            "values": live_values(latest_versions(sim, key)),
        }
        for key in known_keys(sim)
    ]
    tables: dict[str, Sequence[Mapping[str, Any]]] = {
        "ring": [{"node": sim.names[node], "share": share} for node, share in ring.shares.items()],
        "keys": keys,
        "clients": last_operations,
    }
    if counters.STALE_READS.value(sim):
        limits = range(1, MAX_STALENESS + 1)
        tables["staleness"] = [{"within_versions": limit, "share": share_within(sim, limit)} for limit in limits]
    return tables


def result_rows(sim: QuorumRun) -> Mapping[str, Sequence[Sequence[str]]]:
    """Return the largest shares of the ring, and the staleness, as text."""
    shares = sorted(current_ring(sim).shares.items(), key=lambda item: -item[1])
    ring = [(sim.names[node], f"{format_percent(share)} of the ring") for node, share in shares[:MAX_PRINTED_NODES]]
    if len(shares) > MAX_PRINTED_NODES:
        ring.append(("", f"… and {len(shares) - MAX_PRINTED_NODES:,} more; --json lists all"))
    staleness = [
        (f"within {plural(limit, 'version')}", f"{format_percent(share)} of the gets")
        for limit in range(1, MAX_STALENESS + 1)
        if (share := share_within(sim, limit)) is not None
    ]
    return {"ring": ring, "staleness": staleness}
