"""The picture: agents in fixed places, their links, and the trails of their messages."""

from collections.abc import Iterable, Sequence
from itertools import compress, count, pairwise
from typing import NamedTuple

from engine.base.viewdata.panes import NetworkView
from engine.base.viewdata.passages import Cause, Lane, Passage
from widgets.kit.canvas import BRAILLE
from widgets.kit.glyphs import LOST
from widgets.kit.routing import Point
from widgets.kit.sheet import Dots, Sheet
from widgets.kit.text import Line, cells
from widgets.kit.viewport import CAUSE_INK
from widgets.messages.traffic.lanes import label_ink
from widgets.messages.traffic.links import draw_links
from widgets.messages.traffic.nodes import NodeLayer
from widgets.messages.traffic.placement import Placement, with_selected_name
from widgets.messages.traffic.trails import LOSS_POSITION, Pace, Trail, trail_of
from widgets.messages.traffic.ways import Way, way_between
from widgets.messages.traffic.window import between

_CELLS_PER_TRAIL = 10  # of the picture; further trails would hide the others, so only the newest are drawn
_MAX_TRAILS = 40
_MAX_TRAILS_AMONG_CLUSTERS = 16
_CELLS_PER_BACKGROUND_TRAIL = 24


class DrawnTrail(NamedTuple):
    """A trail, the way that it is on, and its ink."""

    trail: Trail
    way: Way
    ink: str
    is_faint: bool


class AgentPicture:
    """Draws the frames of one placement, and finds what is in a cell of the last one."""

    def __init__(self, placement: Placement, width: int, height: int) -> None:
        self.placement = placement
        self.width, self.height = width, height
        self.trails: list[DrawnTrail] = []
        """The trails of the last frame, oldest first."""
        self._named = placement  # with the name of the selected agent
        self._selected: int | None = None
        self._agents: NodeLayer | None = None
        self._sheet = Sheet(width, height)
        self._lines = self._sheet.lines()
        self._wall_positions: dict[Way, float] = {}

    def lines(self, view: NetworkView, lanes: Sequence[Lane], pace: Pace, selected: int | None) -> list[Line]:
        """Draw the agents, and the trails of the messages in `lanes` or else the steps of a causal trace."""
        if self._agents is None or selected != self._selected:
            self._selected = selected
            self._named = with_selected_name(self.placement, view.nodes, selected, self.width, self.height)
            self._agents = NodeLayer(self._named, selected, self.width, self.height)
        self._agents.update(view)
        sheet = self._agents.sheet.copy()
        self.trails = [] if view.causes or pace.is_too_fast else self._find_trails(view, lanes, pace)
        self._draw_trails(sheet)
        self._draw_causes(sheet, view.causes)
        draw_links(sheet, view.layout.edges, self.placement.positions)
        self._lines = sheet.lines_after(self._sheet, self._lines)
        self._sheet = sheet
        return self._lines

    def _find_trails(self, view: NetworkView, lanes: Sequence[Lane], pace: Pace) -> list[DrawnTrail]:
        """Return the newest trails that the picture has room for, those of the background kinds first."""
        since, area = view.now - pace.glow, self.width * self.height
        trails = []
        max_trails = _MAX_TRAILS_AMONG_CLUSTERS if self.placement.is_clustered else _MAX_TRAILS
        background_limit = area // _CELLS_PER_BACKGROUND_TRAIL
        for is_background, limit in (True, background_limit), (False, area // _CELLS_PER_TRAIL):
            chosen = [lane for lane in lanes if lane.is_background == is_background]
            recent = [(message, lane) for lane in chosen for message in _latest_messages(lane, since, view.now)]
            recent.sort(key=lambda entry: (entry[0].sent, entry[0].number))
            for message, lane in recent[max(0, len(recent) - min(limit, max_trails)) :]:
                way = self._way(message.source, message.target)
                if way and (trail := trail_of(message, view.now, pace.glow, self._loss_position(message, way))):
                    ink = "dim" if is_background else label_ink(lane)
                    trails.append(DrawnTrail(trail, way, ink, is_background or lane.tone == "dim"))
        return trails

    def _way(self, source: int, target: int) -> Way | None:
        return way_between(self.placement, source, target, self.width)

    def _loss_position(self, message: Passage, way: Way) -> float:
        """Return where a message stops if it is lost: before the first wall that blocks it, or else half-way."""
        if message.fate != "cut":
            return LOSS_POSITION
        if way not in self._wall_positions:
            steps = pairwise(way.cells_between(0, 1))
            blocked = (position for (position, _), (_, cell) in steps if cell in self.placement.walls)
            self._wall_positions[way] = next(blocked, LOSS_POSITION)
        return self._wall_positions[way]

    def _draw_trails(self, sheet: Sheet) -> None:
        lines = []
        for trail, way, ink, is_faint in sorted(self.trails, key=lambda drawn: not drawn.is_faint):
            dropped_ink, usual_ink = ("bad~3", "faint") if is_faint else ("bad", ink)
            lines.append((way, trail.tail, trail.head, dropped_ink if trail.is_dropped else usual_ink))
        self._draw_lines(sheet, lines)
        for trail, way, ink, is_faint in sorted(self.trails, key=_head_priority):
            ink = "dim~2" if is_faint else ink
            ink = "bad" if trail.is_dropped else "warn" if trail.message.fate == "held" else ink
            if trail.is_dropped and trail.has_stopped:
                self._put_loss(sheet, way.cell_at(trail.head))
            else:
                self._put(sheet, way.cell_at(trail.head), way.arrowhead_at(trail.head), ink)

    def _draw_causes(self, sheet: Sheet, causes: Sequence[Cause]) -> None:
        steps = [
            (str(number), way)
            for number, cause in enumerate(causes, 1)
            for source, target in pairwise(cause.way)
            if (way := self._way(source, target))
        ]
        self._draw_lines(sheet, [(way, 0.0, 1.0, "chosen") for _, way in steps])
        for _, way in steps:
            self._put(sheet, way.cell_at(1), way.last_arrowhead, "chosen!")
        taken: set[Point] = set()
        for number, way in reversed(steps):  # if not all numbers have room, the last ones do
            for position in (0.5, 0.3, 0.7, 0.15, 0.85):
                x, y = way.cell_at(position)
                span = [(x + offset, y) for offset in range(len(number))]
                if taken.isdisjoint(span) and all(map(self._is_free, span)):
                    sheet.put(x, y, number, CAUSE_INK)
                    taken.update([(x - 1, y), *span, (x + len(number), y)])
                    break

    def _draw_lines(self, sheet: Sheet, lines: Iterable[tuple[Way, float, float, str]]) -> None:
        """Draw parts of ways in braille, behind the agents and their names. A later line sets a shared cell's ink."""
        dots = Dots(self.width, self.height)
        for rank, (way, start, end, ink) in enumerate(lines, 1):
            for segment in way.segments(start, end):
                dots.line(*segment, ink, min(rank, 255))
        for index in compress(count(), dots.bits):
            y, x = divmod(index, self.width)
            if sheet.cells[y][x] == " " and sheet.inks[y][x] == "plain":
                sheet.cells[y][x], sheet.inks[y][x] = BRAILLE[dots.bits[index]], dots.inks[index]

    def _put(self, sheet: Sheet, cell: Point, glyph: str, ink: str) -> None:
        if self._is_free(cell):
            sheet.put(*cell, glyph, ink)

    def _put_loss(self, sheet: Sheet, cell: Point) -> None:
        """Mark where a message was lost. A space follows, since many fonts draw the mark wider than a cell."""
        assert self._agents is not None
        x, y = cell
        for column in (x, x - 1):
            if self._agents.sheet.is_free(column, y, 2) and LOST not in sheet.cells[y][max(0, column - 1) : column + 2]:
                sheet.put(column, y, f"{LOST} ", "bad")
                return

    def _is_free(self, cell: Point) -> bool:
        """Return whether a cell has neither an agent nor a name."""
        assert self._agents is not None
        return cell in self.placement.walls or self._agents.sheet.is_free(*cell, 1)

    def agent_at(self, point: Point) -> int | None:
        """Return the agent whose mark or name is in a cell."""
        placement = self._named
        for agent, position in placement.positions.items():
            if position == point:
                return self._selected if self._selected in placement.shared_cells.get(point, ()) else agent
        for agent, (x, y, text) in placement.names.items():
            if y == point[1] and x <= point[0] < x + cells(text):
                return agent
        return None

    def trail_at(self, point: Point) -> Trail | None:
        """Return the trail whose head is in or next to a cell, or else the one that passes through it."""

        def distance(way: Way, position: float) -> int:
            x, y = way.cell_at(position)
            return max(abs(x - point[0]), abs(y - point[1]))

        def is_hit(drawn: DrawnTrail) -> bool:
            trail, way = drawn.trail, drawn.way
            passed = [cell for _, cell in way.cells_between(trail.tail, trail.head)]
            return distance(way, trail.head) <= 1 or point in passed

        hits = [drawn for drawn in reversed(self.trails) if is_hit(drawn)]
        nearest = min(
            hits, key=lambda drawn: (distance(drawn.way, drawn.trail.head), drawn.trail.has_stopped), default=None
        )
        return None if nearest is None else nearest.trail


def _latest_messages(lane: Lane, since: int, now: int) -> list[Passage]:
    """Return the last messages of a lane that ended after `since` (µs), except past drops, and then those in flight."""
    ended = between(lane.ended, since + 1, now + 1)[-_MAX_TRAILS:]
    return [*[message for message in ended if not message.is_past], *lane.moving]


def _head_priority(drawn: DrawnTrail) -> tuple[bool, bool]:
    """Rank the heads that share a cell: the mark of a loss is on top."""
    return drawn.trail.is_dropped, drawn.trail.has_stopped
