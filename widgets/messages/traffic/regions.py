"""Divide the network view between the picture and the lanes. Single messages do not change the division."""

from __future__ import annotations

from typing import NamedTuple

from textual.geometry import Region

from engine.base.viewdata.panes import NetworkView
from widgets.messages.traffic.orbit import place_in_orbit, rows_in_orbit
from widgets.messages.traffic.placement import EMPTY_PLACEMENT, Placement, place
from widgets.messages.traffic.rows import TIMES_MIN_WIDTH

PICTURE_MIN_WIDTH = 36
LARGE_HEIGHT = 14
"""A pane of this height has room for the picture of any traffic."""
_BESIDE_MIN_WIDTH = 96  # a narrower pane has the lanes below the picture
_SIDE_WIDTH_SHARE = 0.48  # of the lanes beside a picture
GAP = 3  # columns between the picture and the lanes beside it
_MIN_PICTURE_ROWS = 4
_GROWING_PICTURE_ROWS = 7  # when agents come and go
_TOPOLOGY_MIN_ROWS = 8  # of a picture that follows the network's own layout
_FEW_KINDS = 2
_MIN_LANE_ROWS = 3
USUAL_LANE_ROWS = 5
_LANE_SHARE = 0.4  # of a large pane's height
_MAX_LANE_ROWS = 20


class Regions(NamedTuple):
    """The size of the picture and its placement, and the region of the lanes and the list."""

    picture: tuple[int, int]
    placement: Placement
    text: Region
    has_rule: bool = False  # whether a row separates the picture from the lanes below it


def lanes_only(width: int, height: int) -> Regions:
    """Return the regions of a pane without a picture."""
    return Regions((0, 0), EMPTY_PLACEMENT, Region(0, 0, width, height))


def divide(view: NetworkView, width: int, height: int) -> Regions:
    """Give the picture its place, if the pane has the room and the traffic can be untangled in it."""
    only_lanes = lanes_only(width, height)
    if width < PICTURE_MIN_WIDTH or height <= _MIN_PICTURE_ROWS + _MIN_LANE_ROWS:
        return only_lanes
    if width >= _BESIDE_MIN_WIDTH:
        side = max(TIMES_MIN_WIDTH, round(_SIDE_WIDTH_SHARE * width))
        size, text, has_rule = (width - side - GAP, height), Region(width - side, 0, side, height), False
    elif height < LARGE_HEIGHT and (view.is_in_main_view or (view.has_broadcasts and not view.hubs)):
        return only_lanes
    else:
        rows = height - 1 - _lane_rows(view, height)
        has_rule = rows_in_orbit(view) != rows + 1  # else the agents need its row
        size, text = (width, rows + 1 - has_rule), Region(0, rows + 1, width, height - rows - 1)
    placement = _place(view, *size)
    return only_lanes if placement is None else Regions(size, placement, text, has_rule)


def division_key(view: NetworkView) -> object:
    """Return what `divide` reads from a view. Views with equal keys share their regions."""
    labels = [node.id if view.layout.clusters else (node.id, node.label) for node in view.nodes]
    traffic = view.hubs, view.has_broadcasts, _has_few_kinds(view)
    return view.layout, labels, view.is_in_main_view, view.has_newcomers, traffic


def _has_few_kinds(view: NetworkView) -> bool:
    """Return whether the lanes need so few rows that the picture can have more."""
    return len(view.lanes) <= _FEW_KINDS and not view.hubs


def _lane_rows(view: NetworkView, height: int) -> int:
    """Return the rows of the lanes below a picture."""
    if _has_few_kinds(view):
        return _FEW_KINDS + 2 * (height >= LARGE_HEIGHT)
    wanted = min(_MAX_LANE_ROWS, max(USUAL_LANE_ROWS, round(_LANE_SHARE * height)))
    if height >= LARGE_HEIGHT:
        return wanted
    picture_rows = _GROWING_PICTURE_ROWS if view.has_newcomers else max(_MIN_PICTURE_ROWS, rows_in_orbit(view))
    return max(_MIN_LANE_ROWS, min(wanted, height - 1 - picture_rows))


def _place(view: NetworkView, width: int, height: int) -> Placement | None:
    """Place the agents in two arcs, or else as the network's own layout has them."""
    is_orbit = view.layout.is_round or view.hubs
    if is_orbit and not view.layout.clusters and (placement := place_in_orbit(view, width, height)):
        return placement
    return place(view.layout, view.nodes, width, height) if height >= _TOPOLOGY_MIN_ROWS else None
