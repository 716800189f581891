"""Draw a phase diagram: its heading, its lanes, and the arrows and the states of each phase."""

from functools import lru_cache
from itertools import groupby

from engine.base.duration import brief_duration
from engine.base.tone import Health
from engine.base.viewdata.main_view import FALSE_MESSAGE
from engine.base.viewdata.main_view.phase_diagram import DiagramLane, PhaseArrow, PhaseColumn, PhaseDiagram
from engine.base.viewdata.passages import DROPPED, Cause
from widgets.kit.glyphs import CROWN, HEALTH, HEALTH_TONE, LOST
from widgets.kit.legend import LegendEntry, put_legend
from widgets.kit.sheet import Sheet
from widgets.kit.text import Line, cells, clean, first_fitting
from widgets.kit.viewport import Hotspot, Picture
from widgets.main_view.kinds.phase_diagram import marks
from widgets.main_view.kinds.phase_diagram.plan import arrows_width, plan_columns, plan_rows, title_of
from widgets.main_view.shared.numbering import put_numbers
from widgets.main_view.shared.versions import tag_ink

SENT, DELIVERED, IN_FLIGHT, TWICE, WALL = "●", "▶", "▷", "2", "═"
_MIN_CHAIN_CELLS = 34
_LEGEND = (
    LegendEntry(SENT, "plain", "sent"),
    LegendEntry(DELIVERED, "plain", "arrived"),
    LegendEntry(IN_FLIGHT, "plain", "in flight"),
    LegendEntry(LOST, "bad!", "lost"),
    LegendEntry(marks.VOTE, "good!", "vote"),
)
_FALSE_ENTRY = LegendEntry(FALSE_MESSAGE, "bad!", "false")
_TWICE_ENTRY = LegendEntry(TWICE, "warn!", "= duplicate")  # without the sign, it reads as a count
_COPIED_ENTRY = LegendEntry("+", "warn!", "copied")
_TIMER_ENTRY = LegendEntry("━", "warn!", "time to timeout")
_STOPPED = (Health.CRASHED, Health.FAILED, Health.FROZEN)


@lru_cache(maxsize=4)
def draw_diagram(diagram: PhaseDiagram, width: int, height: int, causes: tuple[Cause, ...]) -> Picture:
    """Draw `diagram`, and number its messages that are among the `causes`."""
    return _Drawing(diagram, width, height).picture(causes)


class _Drawing:
    def __init__(self, diagram: PhaseDiagram, width: int, height: int) -> None:
        self.diagram, self.sheet = diagram, Sheet(width, height)
        self.columns, self.rows = plan_columns(diagram, width), plan_rows(diagram, height)
        self.items: list[Hotspot] = []
        self.heads: dict[int, tuple[int, int]] = {}  # the cell of each message's arrowhead, by its number

    def picture(self, causes: tuple[Cause, ...]) -> Picture:
        for lane in self.diagram.lanes:
            self._put_lane(lane)
        self._put_walls()
        for phase, x, width in zip(self.diagram.phases, self.columns.lefts, self.columns.widths, strict=True):
            self._put_titles(phase, x, width)
            self._put_arrows(phase, x)
            self._put_states(phase, x, width)
        self._put_heading()
        if self.rows.footer is not None:
            self._put_footer(self.rows.footer)
        steps = [(step, *self.heads[one.number]) for step, one in enumerate(causes, 1) if one.number in self.heads]
        put_numbers(self.sheet, steps)
        return Picture(self.sheet.lines(), self.items)

    def _put_heading(self) -> None:
        """Write the subjects at the left, and the facts in the room that they leave."""
        sheet, subjects, x = self.sheet, self.diagram.subjects, 0
        room = (sheet.width - cells(self.diagram.facts[-1])) // len(subjects) - len(" A   ")
        for subject in subjects:
            if subject.version:
                sheet.put(x, 0, f" {subject.version} ", f"{tag_ink(subject.version)}!/reverse")
                x += len(" A  ")
            text = clean(first_fitting(subject.texts, room, subject.texts[-1]))
            sheet.put_line(x, 0, [(text, "title!")])
            self.items += [Hotspot(0, x, cells(text), subject.key)] if subject.key and x < sheet.width else []
            x += cells(text) + 2
        facts = first_fitting(self.diagram.facts, sheet.width - x, "")
        sheet.put(sheet.width - cells(facts), 0, facts, "plain")

    def _put_lane(self, lane: DiagramLane) -> None:
        y, gutter, has_roles = self.rows.lanes[lane.id], self.columns.gutter, self.columns.detail.has_roles
        end = self.columns.lefts[-1] + (-1 if self.diagram.phases[-1].has_logs else self.columns.widths[-1])
        glyph, ink = ("╌", "bad~2") if lane.health in _STOPPED else ("─", "faint")
        self.sheet.put(gutter, y, glyph * (end - gutter), ink)
        is_up, tone = lane.health == Health.UP, HEALTH_TONE[lane.health]
        label: Line = [(f"{clean(lane.name)} ", "plain!" if is_up else f"{tone}!")] if lane.name else []
        label += [(CROWN + " " * has_roles, "warn!")] if lane.leads else []
        if has_roles or not lane.name:
            label.append((clean(lane.role), "dim" if is_up else tone))
        elif not is_up:
            label.append((HEALTH[lane.health], tone))
        self.sheet.put_line(0, y, label)
        self.items += [Hotspot(y, 0, gutter - 1, lane.name)] if lane.name else []

    def _put_walls(self) -> None:
        """Draw each wall from the phase after the last one in which a message crossed it, before the partition."""
        lanes, columns = self.rows.lanes, self.columns
        for y in self.rows.walls:
            start = 0
            for phase, x, width in zip(self.diagram.phases, columns.lefts, columns.widths, strict=True):
                passed = [arrow.passage for arrow in phase.arrows if arrow.passage.fate != "cut"]
                if any((lanes.get(one.source, y) - y) * (lanes.get(one.target, y) - y) < 0 for one in passed):
                    start = x + width
            self.sheet.put(start, y, WALL * (self.sheet.width - start), "bad~2")
            self.sheet.put(0, y, "partition " if columns.detail.has_roles else "split ", "bad!")

    def _put_titles(self, phase: PhaseColumn, x: int, width: int) -> None:
        """Write the name of `phase`, its rule, and its time. Without a row of its own, the time replaces the rule."""
        sheet, rows = self.sheet, self.rows
        has_begun = phase.arrows or (phase.states and phase.tone != "dim")
        ink = f"{phase.tone}!/reverse" if has_begun else "dim/plain~3"
        sheet.put(x, rows.titles, title_of(phase, self.columns.detail).center(width), ink)
        time = "" if phase.duration is None else brief_duration(phase.duration)
        if rows.times is not None and time:
            sheet.put(x, rows.times, _time_span(time, width), "dim")
        if rows.rules is not None:
            text = time if rows.times is None and 0 < len(time) <= width else first_fitting(phase.rules, width, "")
            sheet.put(x, rows.rules, text.center(width), "dim")

    def _put_arrows(self, phase: PhaseColumn, left: int) -> None:
        pitch, lanes = self.columns.detail.pitch, self.rows.lanes
        arrows = [one for one in phase.arrows if one.passage.source in lanes and one.passage.target in lanes]
        for source, sent in groupby(arrows, lambda arrow: arrow.passage.source):
            place = phase.senders.index(source) if source in phase.senders else 0
            self._put_multicast(list(sent), left + (pitch > 2) + pitch * place, lanes[source], phase.tone)

    def _put_multicast(self, arrows: list[PhaseArrow], x: int, source_y: int, tone: str) -> None:
        """Draw a vertical line from the sender, with a branch to each receiver. A wall ends the line."""
        sheet, tags = self.sheet, {arrow.tag for arrow in arrows}
        shared_tag = arrows[0].tag if len(tags) == 1 else ""
        ink = tag_ink(shared_tag) if shared_tag else tone
        ends = [self._end_of(arrow, source_y) for arrow in arrows]
        top, bottom = min(source_y, *ends), max(source_y, *ends)
        for y in range(top, bottom + 1):
            sheet.overwrite(x, y, "│", ink)
        for arrow, y in zip(arrows, ends, strict=True):
            if y in self.rows.walls:
                head = x, y
                sheet.overwrite(*head, LOST, "bad!")
            else:
                head = x + 1, y
                sheet.overwrite(x, y, "╭" if y == top else "╰" if y == bottom else "├", ink)
                sheet.overwrite(*head, *_arrowhead(arrow, ink, has_tag=not shared_tag))
            self.heads[arrow.passage.number] = head
            self.items.append(Hotspot(y, x, head[0] - x + 1, f"message {arrow.passage.number}"))
        sheet.overwrite(x, source_y, shared_tag or SENT, f"{ink}!")

    def _end_of(self, arrow: PhaseArrow, source_y: int) -> int:
        """Return the row of the receiver, or that of the first wall on the way if a partition stopped the message."""
        y = self.rows.lanes[arrow.passage.target]
        walls = [wall for wall in self.rows.walls if arrow.passage.fate == "cut" and (wall - y) * (wall - source_y) < 0]
        return min(walls, key=lambda wall: abs(wall - source_y), default=y)

    def _put_states(self, phase: PhaseColumn, left: int, width: int) -> None:
        detail = self.columns.detail
        x = left + arrows_width(phase, detail)
        room = left + width - x
        for state in phase.states:
            y = self.rows.lanes[state.lane]
            if state.log:
                self.items += marks.put_log(self.sheet, state.log, x, y, room)
            else:
                self.sheet.put_line(x, y, marks.state_line(state, phase.need, room, has_words=detail.has_words))

    def _put_footer(self, y: int) -> None:
        """Draw the end of the chain, and the legend."""
        sheet, phases, legend = self.sheet, self.diagram.phases, list(_LEGEND)
        if phases[-1].has_logs:
            legend[-1] = _COPIED_ENTRY
        elif not any(phase.need for phase in phases):
            legend.pop()
        elif any(arrow.tag == FALSE_MESSAGE for phase in phases for arrow in phase.arrows):
            legend.insert(0, _FALSE_ENTRY)
        if any(arrow.has_arrived_twice for phase in phases for arrow in phase.arrows):
            legend.insert(0, _TWICE_ENTRY)
        caption = self.diagram.caption
        legend += [] if caption else [_TIMER_ENTRY]  # the chain needs the room
        end = max(_MIN_CHAIN_CELLS if caption else 0, sheet.width - sum([entry.width for entry in legend]))
        sheet.put(0, y, f"{caption} " if self.diagram.chain else caption, "dim")
        self.items += marks.put_entries(sheet, self.diagram.chain, len(caption) + 1, y, end - len(caption) - 1)
        put_legend(sheet, legend, y, end, sheet.width)


def _time_span(time: str, width: int) -> str:
    label = f" {time} "
    return f"├{label.center(width - 2, '─')}┤" if width >= len(label) + 2 else time * (len(time) <= width)


def _arrowhead(arrow: PhaseArrow, ink: str, *, has_tag: bool) -> tuple[str, str]:
    if arrow.passage.fate in DROPPED:
        return LOST, "bad!"
    tag = arrow.tag if has_tag else ""
    if arrow.passage.fate != "arrived":
        return IN_FLIGHT, tag_ink(tag) if tag else ink
    if tag:
        return tag, f"{tag_ink(tag)}!"
    return (TWICE, "warn!") if arrow.has_arrived_twice else (DELIVERED, ink)
