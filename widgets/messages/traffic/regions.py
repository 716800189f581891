"""Divide the network view between the lanes and the picture.

The picture's size does not depend on the lanes, so that agents keep their places. It is left out if they need its rows.
"""

from __future__ import annotations

from typing import NamedTuple

from msgspec.structs import replace
from textual.geometry import Region

from engine.base.viewdata.panes import NetworkView
from widgets.messages.traffic.lane_choice import rows_for
from widgets.messages.traffic.message_list import TIMES_MIN_WIDTH
from widgets.messages.traffic.orbit import place_in_orbit, rows_in_orbit
from widgets.messages.traffic.placement import EMPTY_PLACEMENT, Placement, place

PICTURE_MIN_WIDTH = 36
LARGE_HEIGHT = 13
"""A pane of this height has room for the picture of any traffic."""
GAP = 3  # columns between the lanes and the picture beside them
_BESIDE_MIN_WIDTH = 96  # a narrower pane has the picture below the lanes
_TEXT_WIDTH_SHARE = 0.48  # beside a picture
_MIN_PICTURE_ROWS = 4
_AMPLE_PICTURE_ROWS = 12
_TOPOLOGY_MIN_ROWS = 8  # of a picture that follows the network's own layout
_PICTURE_SHARE = 0.42  # of the height, unless the agents need more
_MAX_PICTURE_SHARE = 0.6
_CAUSE_ROWS = 3  # that a causal trace keeps above the picture


class Regions(NamedTuple):
    """The region of the lanes and the list, and that of the picture with its placement.

    A rule separates the text from a picture below it.
    """

    text: Region
    picture: Region = Region()
    placement: Placement = EMPTY_PLACEMENT


def divide(view: NetworkView, width: int, height: int) -> Regions:
    """Give the picture its place, if the lanes leave the room and the traffic can be untangled in it."""
    only_text = Regions(Region(0, 0, width, height))
    if width < PICTURE_MIN_WIDTH or height <= _MIN_PICTURE_ROWS or view.is_picture_in_main_view:
        return only_text
    if width >= _BESIDE_MIN_WIDTH:
        text = Region(0, 0, max(TIMES_MIN_WIDTH, round(_TEXT_WIDTH_SHARE * width)), height)
        picture = Region(text.width + GAP, 0, width - text.width - GAP, height)
    elif height < LARGE_HEIGHT and (view.is_in_main_view or (view.has_broadcasts and not view.hubs)):
        return only_text
    else:
        is_orbit = rows_in_orbit(view) <= _MAX_PICTURE_SHARE * height
        needed = max(_MIN_PICTURE_ROWS, rows_in_orbit(view)) if is_orbit else int(_MAX_PICTURE_SHARE * height)
        rows = max(needed, min(_AMPLE_PICTURE_ROWS, round(_PICTURE_SHARE * height)))
        text, picture = Region(0, 0, width, height - rows - 1), Region(0, height - rows, width, rows)
        if text.height < _text_rows(view):
            return only_text
    placement = _place(view, picture)
    return only_text if placement is None else Regions(text, picture, placement)


def division_key(view: NetworkView) -> object:
    """Return what `divide` reads from a view. Views with equal keys share their regions."""
    labels = [node.id if view.layout.clusters else (node.id, node.label) for node in view.nodes]
    traffic = view.hubs, view.has_broadcasts, _text_rows(view)
    return view.layout, labels, view.is_in_main_view, view.is_picture_in_main_view, traffic


def _text_rows(view: NetworkView) -> int:
    """Return the rows that the picture must leave. Those of kinds that are yet to be sent count too."""
    return _CAUSE_ROWS if view.causes else max(view.expected_rows, rows_for(view.lanes), 2)


def _place(view: NetworkView, picture: Region) -> Placement | None:
    """Place the agents in two arcs, or else as the network's own layout has them.

    A scenario's label that is a symbol is left out, because the picture has no legend for it.
    """
    nodes = tuple([node if node.label.isalnum() else replace(node, label="") for node in view.nodes])
    if not view.layout.clusters and (placement := place_in_orbit(replace(view, nodes=nodes), *picture.size)):
        return placement
    return place(view.layout, nodes, *picture.size) if picture.height >= _TOPOLOGY_MIN_ROWS else None
