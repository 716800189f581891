"""The status line of the blackboard scenario."""

from __future__ import annotations

from collections.abc import Iterator

from engine.base.plural import plural
from engine.base.viewdata.panes import Headline
from scenarios.blackboard.protocol.identification import latest_posterior
from scenarios.blackboard.protocol.sudoku.grid import grid_of
from scenarios.blackboard.protocol.sudoku.puzzles import CELLS
from scenarios.blackboard.queries.cluster import board_of, conflicting_entries
from scenarios.blackboard.queries.run import BlackboardRun

PROGRESS_RANK = 15  # below the headlines about recent key events and partitions
CONTRADICTION_RANK = 45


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
