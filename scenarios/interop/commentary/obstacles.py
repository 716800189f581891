"""The obstacles of the interop scenario: a missing client or server."""

from __future__ import annotations

from collections.abc import Iterator

from engine.base.plural import abbreviate_list
from engine.declarations.obstacles import Obstacle, Reach
from scenarios.common.coordinator import is_unreachable, missing_coordinator, suggested_repair
from scenarios.interop.protocol.legacy_agent import LegacyAgent
from scenarios.interop.protocol.remote_agent import RemoteAgent
from scenarios.interop.protocol.tool_server import ToolServer
from scenarios.interop.queries.cluster import client_of
from scenarios.interop.queries.run import InteropRun


def obstacles(sim: InteropRun) -> Iterator[Obstacle]:
    """Yield an obstacle if the client can delegate no task, and one if a server answers no caller."""
    if not sim.disturbed:
        return
    client, agents = client_of(sim).id, [agent.id for agent in sim.alive(RemoteAgent)]
    effect = "agents finish their tasks and get no new ones"
    yield from missing_coordinator(sim, client, "client", effect, peers=agents, peer_noun="agent", reach=Reach.SOME)
    silent = [one.name for one in sim.agents if isinstance(one, ToolServer) and is_unreachable(sim, one.id, agents)]
    silent += [one.name for one in sim.agents if isinstance(one, LegacyAgent) and not sim.lifecycle.is_up(one.id)]
    if silent:
        yield Obstacle(Reach.SOME, lambda: _describe_silence(silent), answer=suggested_repair(sim))


def _describe_silence(servers: list[str]) -> tuple[str, ...]:
    brief = f"No answer from {abbreviate_list(servers)}"
    return f"{brief}: callers retry after every timeout", brief
