"""The obstacle of the security scenario: a missing broker."""

from __future__ import annotations

from collections.abc import Iterator

from engine.declarations.obstacles import Obstacle
from scenarios.common.coordinator import missing_coordinator
from scenarios.security.protocol.messages import BROKER
from scenarios.security.queries.run import SecurityRun


def obstacles(sim: SecurityRun) -> Iterator[Obstacle]:
    """Yield an obstacle if the broker can relay nothing."""
    effect, others = "no request or response is relayed", [agent for agent in sim.present() if agent != BROKER]
    return missing_coordinator(sim, BROKER, "broker", effect, peers=others, peer_noun="other agent")
