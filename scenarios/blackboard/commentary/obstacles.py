"""The obstacles of the blackboard scenario: a missing board, controller or source."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from engine.base.plural import abbreviate_list, plural
from engine.declarations.obstacles import Obstacle, Reach
from scenarios.blackboard.protocol.messages import BOARD, CONTROLLER
from scenarios.blackboard.queries.cluster import board_of
from scenarios.blackboard.queries.run import BlackboardRun
from scenarios.common.coordinator import missing_coordinator, suggested_repair
from scenarios.common.silence import can_exchange

CUT_OFF_TEXTS = ("The controller is cut off from the board", "The controller is cut off")


def obstacles(sim: BlackboardRun) -> Iterator[Obstacle]:
    """Yield an obstacle if the problem is open, and some source cannot post its entries."""
    if board_of(sim).contents.is_open:
        effect = "no source gets another turn"
        sources = range(max(BOARD, CONTROLLER) + 1, len(sim.agents))
        yield from missing_coordinator(sim, BOARD, "board", effect, peers=sources, peer_noun="source")
        yield from missing_coordinator(sim, CONTROLLER, "controller", effect, peers=sources, peer_noun="source")
        if not can_exchange(sim, BOARD, CONTROLLER):
            yield Obstacle(Reach.ALL, lambda: CUT_OFF_TEXTS, answer=suggested_repair(sim))
        if silent := [source for source in sources if not can_exchange(sim, BOARD, source)]:
            yield Obstacle(Reach.SLOWS, partial(_describe_silent, sim, silent))


def _describe_silent(sim: BlackboardRun, sources: list[int]) -> tuple[str, ...]:
    names = abbreviate_list([sim.names[source] for source in sources])
    return f"The board gets no entries from {names}", f"No entries from {plural(len(sources), 'source')}"
