"""Show a phase diagram where it fits, and the vote matrix with the other parts where it does not."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.viewdata.main_view.phase_diagram import GridWithDiagram
from widgets.kit.viewport import Picture, Viewport
from widgets.main_view.kinds.phase_diagram import plan
from widgets.main_view.kinds.phase_diagram.drawing import draw_diagram
from widgets.main_view.kinds.phases import view as phases
from widgets.main_view.shared.pictures import GAP, indent
from widgets.main_view.shared.renderer import Parts, Primary, Renderer, Width

if TYPE_CHECKING:
    from widgets.main_view.layout import MainViewLayout

_MIN_VIEW_WIDTH = 70  # a narrower view, such as one of two runs side by side, has the matrix
_MIN_DETAILS_WIDTH, _MAX_DETAILS_WIDTH = 20, 44


def _fits(part: GridWithDiagram, width: int, height: int) -> bool:
    return width >= plan.min_width(plan.narrowed(part.diagram, width)) and height >= plan.min_height(part.diagram)


def draw(part: GridWithDiagram, width: int, height: int, viewport: Viewport) -> Picture:
    """Draw the diagram, or the matrix if the diagram does not fit."""
    if not _fits(part, width, height):
        return phases.draw(part.grid, width, height, viewport)
    return draw_diagram(plan.narrowed(part.diagram, width), width, height, viewport.causes)


def arrange(layout: MainViewLayout, part: GridWithDiagram, others: Parts, height: int) -> Picture:
    """Draw the diagram alone, or beside the details of the selection. Otherwise arrange the matrix and the `others`."""
    details = others[-1] if others and others[-1].is_text else None
    details_width = min(_MAX_DETAILS_WIDTH, layout.width - GAP - plan.min_width(plan.narrowed(part.diagram, 0)))
    has_room = layout.width >= _MIN_VIEW_WIDTH and _fits(part, layout.width, height)
    if not has_room or _needs_other_parts(part, layout.viewport) or (details and details_width < _MIN_DETAILS_WIDTH):
        return layout.arrange((part.grid, *others), height)
    if details:
        return layout.with_sidebar(part, details, details_width, height)
    return indent(layout.draw(part, layout.width, height, 0))


def _needs_other_parts(part: GridWithDiagram, viewport: Viewport) -> bool:
    """Return whether a causal trace consists of messages that the diagram lacks."""
    traced = {cause.number for cause in viewport.causes if cause.number}
    return bool(traced) and traced.isdisjoint([passage.number for passage in part.diagram.passages()])


def owner_of(part: GridWithDiagram, key: str) -> int | None:
    """Return the sender of the message `key`, or None."""
    return next((one.source for one in part.diagram.passages() if key == f"message {one.number}"), None)


RENDERER = Renderer(GridWithDiagram, draw, Width(phases.MIN_WIDTH), primary=Primary(arrange=arrange), owner_of=owner_of)
