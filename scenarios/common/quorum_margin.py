"""Counts the members of a replicated group that can form a quorum now."""

from __future__ import annotations

from collections.abc import Sequence

from engine.declarations.scoreboard import AgentMargin
from engine.simulation import Simulation
from scenarios.common.silence import can_exchange


def quorum_margin(sim: Simulation, nouns: str, members: Sequence[int], quorum: int) -> AgentMargin:
    """Return the most running, honest `members` that one of them can reach. The label says why others do not count."""
    running = [member for member in members if sim.lifecycle.is_up(member)]
    honest = [member for member in running if sim.agents[member].mode == "honest"]
    count = len(honest)
    if sim.network.cuts:
        groups = [[other for other in honest if other == one or can_exchange(sim, one, other)] for one in honest]
        count = max(map(len, groups), default=0)
    if count < len(honest):
        adjective = "connected" if len(honest) == len(running) else "usable"
    else:
        adjective = "up" if len(honest) == len(running) else "correct"
    return AgentMargin((f"{nouns} {adjective}", adjective), count, len(members), quorum)
