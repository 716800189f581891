"""The rules that each kind of part declares: how it is drawn, sized, placed and navigated.

A kind states only the rules in which it differs from the defaults. The rules that depend only on its data, such as
filtering and causal traces, are methods of `MainViewPart`.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, NamedTuple

from engine.base.viewdata.main_view import MainViewPart
from engine.base.viewdata.main_view.blackboard import Blackboard
from engine.base.viewdata.main_view.calls import CallList
from engine.base.viewdata.main_view.facts import FactGraph
from engine.base.viewdata.main_view.tree import Tree
from widgets.kit.viewport import Picture, Viewport
from widgets.main_view.shared.navigation import Navigator

if TYPE_CHECKING:
    from widgets.main_view.layout import MainViewLayout

Parts = tuple[MainViewPart, ...]

MIN_PART_HEIGHT = 5
MIN_PRIMARY_HEIGHT = 8
UNLIMITED_WIDTH = 10_000


@dataclass(frozen=True, slots=True)
class Width[P: MainViewPart]:
    """The columns that a part needs, and how it shares a row with other parts."""

    minimum: int  # below this, the part is unreadable
    requested: Callable[[P], int] = lambda part: 0  # a part's own minimum, if that is higher
    # Takes the part and its height. A wider part shows nothing more.
    natural: Callable[[P, int], int] = lambda part, height: UNLIMITED_WIDTH
    growth: int = 0  # spare columns go to the parts with the highest value, or to the last part if all have 0
    fills_row: Callable[[P], bool] = lambda part: False  # its neighbours get a fixed width, and it gets the rest
    is_chart: bool = False
    # A part that sets this is wide. It needs these columns before a chart may be beside it, and a row needs them
    # before it may hold two wide parts.
    wide_minimum: int = 0
    maximum_beside_wide: int = UNLIMITED_WIDTH
    fits_sidebar: bool = False  # it stays useful in a narrow column beside the primary part


@dataclass(frozen=True, slots=True)
class Height[P: MainViewPart]:
    """The lines that a part needs."""

    minimum: Callable[[P], int] = lambda part: MIN_PART_HEIGHT  # to be stacked with other parts
    preferred: Callable[[P], int] = lambda part: 0  # to be drawn in full; 0 if it adapts to any height
    minimum_in_row: int = MIN_PART_HEIGHT  # to end the row below the primary part
    readable: Callable[[P], int] = lambda part: 0  # in fewer lines, it leaves that row to the other parts
    is_flat: Callable[[P], bool] = lambda part: False  # it shows everything in its minimum height
    stretches: bool = False  # it uses all lines that it is given, so its neighbours must not follow its height
    as_footer: int = 0  # if set, it gets these lines across the bottom of the view, unless it is the primary part


class Room(NamedTuple):
    """The inputs from which a primary part decides how many lines to leave to the `others`."""

    height: int  # of the primary part and the others together
    share: int  # the usual limit: two fifths of the height
    spare: int  # the lines beyond the preferred height of the primary part
    others: Parts
    draw_alone: Callable[[], Picture]  # draws the primary part at the full height


def leave_a_share[P: MainViewPart](part: P, room: Room) -> int:
    """Leave the spare lines to the other parts, up to their usual share."""
    return min(room.share, room.spare)


def leave_spare_lines[P: MainViewPart](part: P, room: Room) -> int:
    """Leave all spare lines to the other parts."""
    return room.spare


def agent_of_item(part: Blackboard | CallList | FactGraph | Tree, key: str) -> int | None:
    """Return the id of the agent that the item `key` of `part` belongs to, or None."""
    item = part.find(key)
    return None if item is None else item.agent


@dataclass(frozen=True, slots=True)
class Primary[P: MainViewPart]:
    """The rules that apply to a part when it is the first of its view."""

    # Takes the part, the pane's height and the view's title, and returns the part to draw and navigate.
    adapt: Callable[[P, int, str], P] = lambda part, height, title: part
    navigator: Navigator[P] = field(default_factory=Navigator)
    # Takes the layout, the part, the other parts and the height. None selects the usual arrangement.
    arrange: Callable[[MainViewLayout, P, Parts, int], Picture | None] = lambda layout, part, others, height: None
    takes_focus: bool = False  # the pane has the focus when the screen opens
    spans_width: bool = False  # the others go below it, usually because it has a time axis; this enables the rest
    room_below: Callable[[P, Room], int] = leave_a_share
    reserved_height: int = 0  # lines that it keeps even if they are empty, so that the parts below do not jump
    ends_with_axis: bool = False  # its last line serves as the rule above the other parts
    details_width: int = 44  # of the details of the selection, which go beside it if there is no room below


@dataclass(frozen=True, slots=True)
class Renderer[P: MainViewPart]:
    """All rules for showing parts of the type `kind`."""

    kind: type[P]
    draw: Callable[[P, int, int, Viewport], Picture]  # takes the part, a width and a height, and stays within them
    width: Width[P]
    height: Height[P] = field(default_factory=Height)
    primary: Primary[P] = field(default_factory=Primary)
    owner_of: Callable[[P, str], int | None] = lambda part, key: None  # the agent that fault keys target for an item
    column_count: Callable[[P], int] = lambda part: 0  # the columns that the page keys scroll through
    competes_for_rows: bool = False  # its items take turns in its rows, so it reads `Viewport.displaced`
