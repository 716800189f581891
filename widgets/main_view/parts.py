"""The registry of the kinds of part."""

from __future__ import annotations

from typing import Any

from engine.base.viewdata.main_view import MainViewPart
from widgets.kit.viewport import Picture, Viewport
from widgets.main_view import (
    allocations,
    bars,
    blackboard,
    board,
    calls,
    chain,
    convergence,
    election,
    fact_graph,
    gantt,
    graph,
    hash_ring,
    journeys,
    ledgers,
    lifelines,
    logs,
    matrix,
    order_book,
    org_chart,
    partitions,
    phases,
    plot,
    polls,
    pool,
    spacetime,
    spread,
    stacked_bar,
    table,
    tree,
    wait_graph,
    words,
)
from widgets.main_view.renderer import Renderer

_ALL: tuple[Renderer[Any], ...] = (
    allocations.RENDERER,
    bars.RENDERER,
    blackboard.RENDERER,
    board.RENDERER,
    calls.RENDERER,
    chain.RENDERER,
    convergence.RENDERER,
    election.RENDERER,
    fact_graph.RENDERER,
    gantt.RENDERER,
    graph.RENDERER,
    hash_ring.RENDERER,
    journeys.RENDERER,
    ledgers.RENDERER,
    lifelines.RENDERER,
    logs.RENDERER,
    matrix.RENDERER,
    order_book.RENDERER,
    org_chart.RENDERER,
    partitions.RENDERER,
    phases.RENDERER,
    plot.RENDERER,
    polls.RENDERER,
    pool.RENDERER,
    spacetime.RENDERER,
    spread.RENDERER,
    stacked_bar.RENDERER,
    table.RENDERER,
    tree.RENDERER,
    wait_graph.RENDERER,
    words.RENDERER,
)
RENDERERS = {renderer.kind: renderer for renderer in _ALL}


def renderer_of(part: MainViewPart) -> Renderer[Any]:
    """Return the rules for showing `part`."""
    return RENDERERS[type(part)]


def draw(part: MainViewPart, width: int, height: int, viewport: Viewport) -> Picture:
    """Draw `part` in at most `height` lines of at most `width` cells."""
    return renderer_of(part).draw(part, width, height, viewport)


def owner_of(part: MainViewPart, key: str) -> int | None:
    """Return the id of the agent that owns the item `key` of `part`, or None. Fault keys target that agent."""
    owner = renderer_of(part).owner_of(part, key)
    return owner if owner is not None and owner >= 0 else None
