"""Every kind of part that a stage can have, and how it is drawn: the one place that knows them all."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, NamedTuple

from engine.views.stage import (
    Bars,
    Board,
    Chain,
    Election,
    Journeys,
    Ledgers,
    Lifelines,
    Logs,
    Matrix,
    PhaseGrid,
    Plot,
    Polls,
    Pool,
    SpaceTime,
    Spread,
    StagePart,
    Tree,
    Words,
)
from widgets.kit.viewport import Picture, Viewport
from widgets.stage import (
    bars,
    board,
    chain,
    election,
    journeys,
    ledgers,
    lifelines,
    logs,
    matrix,
    phases,
    plot,
    polls,
    pool,
    spacetime,
    spread,
    tree,
    words,
)


class _Kind(NamedTuple):
    """How a part is drawn in so many cells and lines; the columns below which it says nothing; those beyond which more
    gain it nothing (None: it is the better the wider it is); and whether it runs from side to side, as time does."""

    draw: Callable[[Any, int, int, Viewport], Picture]
    least: int
    natural: Callable[[Any, int], int] | None = None
    runs: bool = False


_KINDS: dict[type[Any], _Kind] = {
    Chain: _Kind(chain.draw, chain.LEAST_WIDTH, chain.natural_width, runs=True),
    SpaceTime: _Kind(spacetime.draw, spacetime.LEAST_WIDTH, runs=True),
    Spread: _Kind(spread.draw, spread.LEAST_WIDTH, runs=True),
    Lifelines: _Kind(lifelines.draw, lifelines.LEAST_WIDTH, runs=True),
    Journeys: _Kind(journeys.draw, journeys.LEAST_WIDTH, runs=True),
    Ledgers: _Kind(ledgers.draw, ledgers.LEAST_WIDTH, runs=True),
    Election: _Kind(election.draw, election.LEAST_WIDTH, runs=True),
    Logs: _Kind(logs.draw, logs.LEAST_WIDTH, runs=True),
    Tree: _Kind(tree.draw, tree.LEAST_WIDTH),
    Polls: _Kind(polls.draw, polls.LEAST_WIDTH, polls.natural_width),
    Board: _Kind(board.picture, board.LEAST_WIDTH),
    PhaseGrid: _Kind(lambda part, width, height, _: phases.picture(part, width, height), phases.LEAST_WIDTH,
                           phases.natural_width),
    Pool: _Kind(lambda part, width, height, _: pool.picture(part, width, height), pool.LEAST_WIDTH,
                      pool.natural_width),
    Matrix: _Kind(lambda part, width, height, viewport: matrix.draw(part, width, height, viewport.back),
                        matrix.LEAST_WIDTH, matrix.natural_width),
    Plot: _Kind(lambda part, width, height, _: Picture(plot.draw(part, width, height), []), plot.LEAST_WIDTH),
    Bars: _Kind(bars.draw, bars.LEAST_WIDTH, bars.natural_width),
    Words: _Kind(lambda part, width, height, _: Picture(words.draw(part, width, height), []), words.LEAST_WIDTH,
                       lambda part, _: words.natural_width(part)),
}  # fmt: skip

ENDLESS = 10_000  # the natural width of what is the better the wider it is


def draw(part: StagePart, width: int, height: int, viewport: Viewport) -> Picture:
    """One part in at most `height` lines of at most `width` cells."""
    return _KINDS[type(part)].draw(part, width, height, viewport)


def runs_through_time(part: StagePart) -> bool:
    """Whether a part has time along its width, and wants all of it."""
    return _KINDS[type(part)].runs


def least_width(part: StagePart) -> int:
    """The columns below which a part says nothing."""
    return _KINDS[type(part)].least


def most_width(part: StagePart, height: int) -> int:
    """The columns beyond which more room gains a part nothing."""
    kind = _KINDS[type(part)]
    return ENDLESS if kind.natural is None else max(kind.least, kind.natural(part, height))
