"""The status line of the blackboard scenario: the progress, or a missing board, controller or source."""

from collections.abc import Iterator
from functools import partial

from engine.base.plural import abbreviate_list, plural
from engine.base.viewdata.panes import Headline
from engine.declarations.obstacles import Obstacle, Reach
from scenarios.blackboard.protocol.identification import latest_posterior
from scenarios.blackboard.protocol.messages import BOARD, CONTROLLER
from scenarios.blackboard.protocol.sudoku.grid import grid_of
from scenarios.blackboard.protocol.sudoku.puzzles import CELLS
from scenarios.blackboard.queries.cluster import board_of, conflicting_entries
from scenarios.blackboard.queries.run import BlackboardRun
from scenarios.common.coordinator import missing_coordinator, suggested_repair
from scenarios.common.silence import can_exchange

PROGRESS_RANK = 15  # below the headlines about recent key events and partitions
CONTRADICTION_RANK = 45
CUT_OFF_TEXTS = ("The controller is cut off from the board", "The controller is cut off")


def headlines(sim: BlackboardRun) -> Iterator[Headline]:
    """Yield the status line: the progress on the problem, or a contradiction."""
    contents = board_of(sim).contents
    if not contents.is_open:
        return
    if sim.params.problem == "sudoku":
        if contradiction := conflicting_entries(sim):
            text = f"Contradiction between {plural(len(contradiction), 'entry')}, marked !"
            yield Headline((text, "Contradiction"), "warn", CONTRADICTION_RANK)
        else:
            filled = len(grid_of(contents.entries).filled)
            yield Headline((f"{filled} of {len(CELLS)} cells are filled",), "accent", PROGRESS_RANK)
    elif latest := latest_posterior(contents.entries):
        text = f"Leading hypothesis after {plural(len(latest.support), 'observation')}: {latest.text}"
        yield Headline((text, latest.text), "accent", PROGRESS_RANK)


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
