"""Divide the network view between the lanes and the picture.

The picture's size does not depend on the lanes, so that agents keep their places. It is left out if they need its rows.
"""

from typing import NamedTuple

from msgspec.structs import replace
from textual.geometry import Region

from engine.base.viewdata.panes import NetworkView
from widgets.messages.traffic.orbit import place_in_orbit, rows_in_orbit
from widgets.messages.traffic.placement import EMPTY_PLACEMENT, Placement, place

PICTURE_MIN_WIDTH = 36
PICTURE_MIN_HEIGHT = 14
_TEXT_MIN_WIDTH = 70  # beside a picture
GAP = 3  # columns between the lanes and the picture beside them
_BESIDE_MIN_WIDTH = _TEXT_MIN_WIDTH + GAP + PICTURE_MIN_WIDTH  # a narrower pane has the picture below the lanes
_TEXT_WIDTH_SHARE = 0.48  # beside a picture
_MIN_PICTURE_ROWS = 4
_AMPLE_PICTURE_ROWS = 12
_TOPOLOGY_MIN_ROWS = 8  # of a picture that follows the network's own layout
_PICTURE_SHARE = 0.42  # of the height, unless the agents need more
_MAX_PICTURE_SHARE = 0.6
_ROWS_BESIDE_LANES = 4  # for the column titles, the total, the sentence about losses, and a message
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
    if width < PICTURE_MIN_WIDTH or height < PICTURE_MIN_HEIGHT:
        return only_text
    if width >= _BESIDE_MIN_WIDTH:
        text = Region(0, 0, max(_TEXT_MIN_WIDTH, round(_TEXT_WIDTH_SHARE * width)), height)
        picture = Region(text.width + GAP, 0, width - text.width - GAP, height)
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
    return view.layout, labels, view.hubs, _text_rows(view)


def _text_rows(view: NetworkView) -> int:
    """Return the rows that the picture must leave. Those of kinds that are yet to be sent count too."""
    return _CAUSE_ROWS if view.causes else max(view.declared_kinds, len(view.lanes)) + _ROWS_BESIDE_LANES


def _place(view: NetworkView, picture: Region) -> Placement | None:
    """Place the agents in two arcs, or as the network's own layout has them if it has links that would cross there.

    A scenario's label that is a symbol is left out, because the picture has no legend for it.
    """
    nodes = tuple([node if node.label.isalnum() else replace(node, label="") for node in view.nodes])
    has_shape = not all(one in view.hubs or other in view.hubs for one, other in view.layout.edges)
    if (
        not view.layout.clusters
        and not has_shape
        and (placement := place_in_orbit(replace(view, nodes=nodes), *picture.size))
    ):
        return placement
    return place(view.layout, nodes, *picture.size) if picture.height >= _TOPOLOGY_MIN_ROWS else None
