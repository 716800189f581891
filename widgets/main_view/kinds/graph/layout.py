"""Place the nodes of a state graph on a grid of columns and lanes, and size the grid to fit a pane."""

from functools import lru_cache
from itertools import accumulate
from typing import NamedTuple

from widgets.main_view.kinds.graph.routing import Box, GraphLink, Route, route_links

BOX_HEIGHT = 3
MIN_GUTTER = 3  # a stub, a vertical line and an arrowhead
MIN_GUTTER_WITH_LOOPS = 5
MAX_GUTTER = 9
MIN_LABEL_WIDTH = 11  # labels are not clipped further to fit the graph into the pane
SCROLLED_LABEL_WIDTH = 18
MAX_LABEL_WIDTH = 32


class Shape(NamedTuple):
    """The inputs of a layout: the width of each label, which nodes are on the error path, and the links."""

    label_widths: tuple[int, ...]
    on_error_path: tuple[bool, ...]
    links: tuple[GraphLink, ...]


class GraphLayout(NamedTuple):
    """A box for each node and a route for each link, within the rectangle `bounds`."""

    boxes: tuple[Box, ...]
    routes: tuple[Route, ...]
    bounds: Box


@lru_cache(maxsize=32)
def grid_places(shape: Shape) -> tuple[tuple[int, int], ...]:
    """Return the column and the lane of each node.

    A normal node is to the right of its predecessors. A node on the error path is in a lower lane, below the state
    whose error leads to it, and to the left of the compensation before it.
    """
    places: dict[int, tuple[int, int]] = {}
    for is_error_pass in (False, True):
        first_lane = max([lane + 1 for _, lane in places.values()], default=0)
        for node in range(len(shape.label_widths)):
            if shape.on_error_path[node] != is_error_pass:
                continue
            earlier = [link for link in shape.links if link.target == node and link.source in places]
            if is_error_pass:
                columns = [places[link.source][0] - shape.on_error_path[link.source] for link in earlier]
                column = max(0, min(columns, default=0))
            else:
                column = max([places[link.source][0] + 1 for link in earlier], default=0)
            lane = max(first_lane, min([places[link.source][1] for link in earlier], default=0))
            if is_error_pass:
                column, lane = _nearest_free(places, column, lane)
            while (column, lane) in places.values():
                lane += 1
            places[node] = column, lane
    return tuple([places[node] for node in sorted(places)])


def _nearest_free(places: dict[int, tuple[int, int]], column: int, lane: int) -> tuple[int, int]:
    """Return a free place beside the given one, so that the handlers of one state share a lane."""
    candidates = [(other, lane) for other in (column, column + 1, column - 1) if other >= 0]
    return next((place for place in candidates if place not in places.values()), (column, lane))


def natural_height(shape: Shape) -> int:
    """Return the lines that the graph needs with one line between its lanes."""
    return (BOX_HEIGHT + 1) * (1 + max([lane for _, lane in grid_places(shape)], default=0))


@lru_cache(maxsize=16)
def lay_out(shape: Shape, width: int, height: int) -> GraphLayout:
    """Return the roomiest layout that fits `width` by `height` cells, or a compact one if none does."""
    places = grid_places(shape)
    widths, gutter = _column_widths(shape, places, width)
    lefts = [0, *accumulate(column_width + gutter for column_width in widths)]
    tops = _lane_tops(shape, places, height)
    boxes = tuple([Box(lefts[column], tops[lane], widths[column], BOX_HEIGHT) for column, lane in places])
    routes = route_links(boxes, shape.links)
    corners = [corner for box in boxes for corner in ((box.x, box.y), (box.right, box.bottom))]
    xs, ys = zip(*corners, *((step.x, step.y) for route in routes for step in route), strict=True)
    return GraphLayout(boxes, routes, Box(min(xs), min(ys), max(xs) - min(xs) + 1, max(ys) - min(ys) + 1))


def _column_widths(shape: Shape, places: tuple[tuple[int, int], ...], width: int) -> tuple[list[int], int]:
    """Return the width of each column's boxes, and of the gutters between them."""
    labels = [0] * (1 + max([column for column, _ in places]))
    for label_width, (column, _) in zip(shape.label_widths, places, strict=True):
        labels[column] = max(labels[column], label_width)
    gutters = max(1, len(labels) - 1)
    has_loops = any(link.target <= link.source for link in shape.links)
    min_gutter = MIN_GUTTER_WITH_LOOPS if has_loops else MIN_GUTTER
    options = [(MAX_LABEL_WIDTH, 2), *((limit, 0) for limit in range(MAX_LABEL_WIDTH, MIN_LABEL_WIDTH - 1, -1))]
    for limit, padding in options:
        widths = [min(label, limit) + padding + 2 for label in labels]
        if (gutter := (width - sum(widths)) // gutters) >= min_gutter:
            return widths, min(gutter, MAX_GUTTER)
    return [min(label, SCROLLED_LABEL_WIDTH) + 2 for label in labels], min_gutter


def _lane_tops(shape: Shape, places: tuple[tuple[int, int], ...], height: int) -> list[int]:
    """Return the first line of each lane. A lane of the error path always has a line above it, for arrows."""
    lanes = 1 + max([lane for _, lane in places])
    error_lanes = [lane for (_, lane), is_error in zip(places, shape.on_error_path, strict=True) if is_error]
    first_error_lane = min(error_lanes, default=lanes)
    for gap, error_gap in ((1, 2), (1, 1), (0, 1)):
        gaps = [
            gap if lane < first_error_lane else error_gap if lane == first_error_lane else 1 for lane in range(1, lanes)
        ]
        steps = [BOX_HEIGHT + lines for lines in gaps]
        if sum(steps) + BOX_HEIGHT < height:
            break
    return [0, *accumulate(steps)]
