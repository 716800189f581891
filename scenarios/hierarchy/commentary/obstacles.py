"""The obstacle of the hierarchy scenario: a missing root."""

from __future__ import annotations

from collections.abc import Iterator

from engine.declarations.obstacles import Obstacle
from scenarios.common.coordinator import missing_coordinator
from scenarios.hierarchy.protocol.layout import ROOT
from scenarios.hierarchy.queries.run import HierarchyRun


def obstacles(sim: HierarchyRun) -> Iterator[Obstacle]:
    """Yield an obstacle if no result can return to the root."""
    effect, members = "teams finish their orders and keep the results", range(ROOT + 1, len(sim.agents))
    return missing_coordinator(sim, ROOT, "root", effect, peers=members, peer_noun="other agent")
