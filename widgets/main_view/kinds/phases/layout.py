"""Arrange a vote grid: it shares the top row with its chain, if it has one, above a sequence diagram."""

from __future__ import annotations

from bisect import bisect_right
from typing import TYPE_CHECKING

from engine.base.viewdata.main_view import MainViewPart, PhaseGrid
from widgets.kit.viewport import Picture
from widgets.main_view.shared.pictures import GAP, horizontal_rule, join_horizontally, join_vertically
from widgets.main_view.shared.renderer import MIN_PART_HEIGHT, Parts

if TYPE_CHECKING:
    from widgets.main_view.layout import MainViewLayout

_HEADER_ROWS = 3  # the title with the legend, requests and phases
_GRID_WIDTH = 78  # two requests, or one with a note and a timer
_MIN_WIDTH_BESIDE_GRID = 30
_MIN_WIDTH_FOR_FLAT_SIDEBAR = 96  # in a narrower brief view, the votes keep the whole row
_GRID_WIDTH_BESIDE_DIAGRAM = 54  # one request, and a brief note or a timer
_MIN_DIAGRAM_WIDTH = 50
_MAX_SPARE_ROWS = 5  # extra rows for the top row if the sequence diagram does not need them
_MIN_WIDTHS_FOR_TOP_PARTS = (0, 52, 170)  # for one, two and three parts in the top row


def arrange(layout: MainViewLayout, grid: PhaseGrid, others: Parts, height: int) -> Picture | None:
    """Draw the grid beside a part that fits a sidebar, with a sequence diagram below and a chart in any room left.

    Text, such as the details of the selection, goes below if there is no diagram. Otherwise it replaces the sidebar
    or, if the selected item is in the sidebar, the grid. A diagram that does not fit below replaces a sidebar
    that is flat, such as a chain without a fork.
    """
    if not others:
        return None
    sidebars = [part for part in others[:1] if layout.rules(part).width.fits_sidebar]
    if not sidebars and not others[0].shows_traffic:
        return None
    top_height = min(height, _HEADER_ROWS + len(grid.rows))
    room_below = height - top_height - 1
    diagram = next((part for part in others if part.shows_traffic), None)
    charts = [part for part in others[1:] if not part.shows_traffic and not part.is_text]
    if diagram is not None and not charts and layout.width < _MIN_WIDTH_FOR_FLAT_SIDEBAR:
        sidebars = [part for part in sidebars if not layout.rules(part).height.is_flat(part)]
    text = others[-1] if others[-1].is_text else None
    if diagram is not None and room_below < layout.rules(diagram).height.minimum(diagram):
        can_replace = all(layout.rules(part).height.is_flat(part) for part in sidebars)
        if can_replace and (picture := _beside_diagram(layout, grid, diagram, text, height)):
            return picture
        diagram = None
    top: list[MainViewPart] = [grid, *sidebars, *charts]
    bottom = diagram
    if text is not None and diagram is None and room_below >= MIN_PART_HEIGHT:
        bottom = text
    elif text is not None:
        owners = [sidebar for sidebar in sidebars if sidebar.has_item(layout.viewport.selected)]
        top = [text, *owners] if owners else [grid, text]
    shown = tuple(top[: bisect_right(_MIN_WIDTHS_FOR_TOP_PARTS, layout.width)])
    widths = _row_widths(layout.width, len(shown))
    if bottom is None:
        has_hidden_chart = len(shown) == 2 < len(top)
        picture = _with_chart_below_sidebar(layout, top, widths, height) if has_hidden_chart else None
        return picture or layout.side_by_side(shown, widths, height)
    if diagram is not None:
        spare = room_below - layout.rules(diagram).height.preferred(diagram)
        top_height += max(0, min(_MAX_SPARE_ROWS, spare))
    above = layout.side_by_side(shown, widths, top_height)
    above = above._replace(lines=[*above.lines, horizontal_rule(layout.width)])
    return join_vertically(above, layout.side_by_side((bottom,), [layout.width], height - top_height - 1, len(shown)))


def _beside_diagram(
    layout: MainViewLayout, grid: PhaseGrid, diagram: MainViewPart, text: MainViewPart | None, height: int
) -> Picture | None:
    """Draw the grid, or the `text` about a selected message, to the left of the diagram.

    Return None if they do not fit, or if `text` is about something else and needs the diagram's place.
    """
    grid_width = max(_GRID_WIDTH_BESIDE_DIAGRAM, min(_GRID_WIDTH, 2 * layout.width // 5))
    diagram_width = layout.width - grid_width - GAP
    if diagram_width < _MIN_DIAGRAM_WIDTH or height < layout.rules(diagram).height.minimum(diagram):
        return None
    if text is not None and not diagram.has_item(layout.viewport.selected):
        return None
    return layout.side_by_side((grid if text is None else text, diagram), [grid_width, diagram_width], height)


def _with_chart_below_sidebar(
    layout: MainViewLayout, parts: list[MainViewPart], widths: list[int], height: int
) -> Picture | None:
    """Draw the third part below the sidebar, or return None if the sidebar may need those lines."""
    grid, sidebar, chart = parts[:3]
    rules = layout.rules(sidebar).height
    sidebar_height = rules.minimum(sidebar)
    if not rules.is_flat(sidebar) or height < 2 * sidebar_height:
        return None
    left = layout.draw(grid, widths[0], height, 0)
    upper = layout.draw(sidebar, widths[1], sidebar_height, 1)
    lower = layout.draw(chart, widths[1], height - sidebar_height, 2)
    return join_horizontally([left, join_vertically(upper, lower)], widths, height)


def _row_widths(width: int, count: int) -> list[int]:
    """Return the widths of `count` parts: a vote grid, and others that share the rest of `width` equally."""
    if count == 1:
        return [width]
    grid_width = max(width // 2 if count == 2 else 0, min(_GRID_WIDTH, width - GAP - _MIN_WIDTH_BESIDE_GRID))
    return [grid_width, *[(width - grid_width) // (count - 1) - GAP] * (count - 1)]
