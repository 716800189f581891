"""The obstacles of the blackboard scenario: a missing board or controller."""

from __future__ import annotations

from collections.abc import Iterator

from engine.declarations.obstacles import Obstacle, Reach
from scenarios.blackboard.protocol.messages import BOARD, CONTROLLER
from scenarios.blackboard.queries.cluster import board_of
from scenarios.blackboard.queries.run import BlackboardRun
from scenarios.common.coordinator import missing_coordinator, suggested_repair
from scenarios.common.silence import can_exchange

CUT_OFF_TEXTS = ("The controller is cut off from the board", "The controller is cut off")


def obstacles(sim: BlackboardRun) -> Iterator[Obstacle]:
    """Yield an obstacle if the problem is open, and the controller cannot give the sources their turns."""
    if board_of(sim).contents.is_open:
        effect = "no source gets another turn"
        sources = range(max(BOARD, CONTROLLER) + 1, len(sim.agents))
        yield from missing_coordinator(sim, BOARD, "board", effect, peers=sources, peer_noun="source")
        yield from missing_coordinator(sim, CONTROLLER, "controller", effect, peers=sources, peer_noun="source")
        if not can_exchange(sim, BOARD, CONTROLLER):
            yield Obstacle(Reach.ALL, lambda: CUT_OFF_TEXTS, answer=suggested_repair(sim))
