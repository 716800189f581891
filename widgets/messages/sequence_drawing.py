"""Draw the header and the rows of a laid-out sequence diagram."""

from itertools import accumulate

from engine.base.duration import brief_duration
from engine.base.tone import Health
from engine.base.viewdata.panes import SequenceArrow, SequenceItem, SequenceMark
from widgets.kit.glyphs import (
    ARROW,
    ARROW_HELD,
    ARROW_MOVING,
    EVENT,
    EVENT_TONE,
    HEALTH,
    HEALTH_TONE,
    LOST,
    PARTITION,
    SELF_SENT,
    VOTE,
    event_glyph,
)
from widgets.kit.text import Line, cells, clean, clip, fitting_fields, shorten
from widgets.messages.sequence_layout import (
    LOSS_GAP,
    NO_EMPHASIS,
    TIMES_MIN_WIDTH,
    Emphasis,
    SequenceLayout,
    item_key,
    mark_label,
    message_label,
)


class _RowCanvas:
    """A line of cells that can be written in any order."""

    def __init__(self, width: int) -> None:
        self.width = width
        self.chars = [" "] * width
        self.inks = ["plain"] * width
        self.lanes: set[int] = set()
        self.drawn_fields = 0  # the number of fields on the arrow that was drawn last

    def write(self, x: int, text: str, ink: str) -> None:
        """Write `text` from column `x`, clipped to the line. Wide characters take two cells."""
        if len(text) == 1 and text in "│╎┃" and 0 <= x < self.width:
            self.lanes.add(x)
        for char in text:
            size = 1 if char.isascii() else cells(char)
            if size == 0:
                continue
            if x < 0 or x + size > self.width:
                return
            self.chars[x] = char
            self.inks[x] = ink
            if size == 2:
                self.chars[x + 1] = ""
                self.inks[x + 1] = ink
            x += size

    def fill(self, start: int, end: int, char: str, ink: str) -> None:
        """Fill the columns from `start` up to but excluding `end`."""
        for x in range(max(0, start), min(end, self.width)):
            self.chars[x], self.inks[x] = char, ink

    def shade(self, start: int, end: int) -> None:
        """Give the heavy cells from column `start` to `end`, inclusive, the cursor's background."""
        for x in range(max(0, start), min(end + 1, self.width)):
            if self.inks[x] == "accent!":
                self.inks[x] = "accent!/cursor"

    def line(self) -> Line:
        """Return the cells, with runs of the same ink merged."""
        line: Line = []
        start = 0
        for x in range(1, self.width + 1):
            if x == self.width or self.inks[x] != self.inks[start]:
                line.append(("".join(self.chars[start:x]), self.inks[start]))
                start = x
        return line


def draw_header(layout: SequenceLayout) -> Line:
    """Return each agent's name and fault above its lane, after the number of agents without a lane."""
    canvas = _RowCanvas(layout.width)
    hidden = layout.view.agents - len(layout.lanes)
    more = f"+{hidden}" if hidden > 0 else ""
    canvas.write(0, more, "dim")
    free = len(more) + 1
    for lane in layout.lanes:
        fault = HEALTH[lane.health] if lane.health != Health.UP else ""
        if lane.gone:
            fault = EVENT["leave"]
        end = min(layout.width, layout.column[lane.id] + (layout.pitch + 1) // 2)
        room = end - free
        full_name = clean(lane.name)
        mark = f" {fault}" if fault and cells(full_name) <= room - 2 else fault
        name = shorten(full_name, room - cells(mark)) + mark
        size = cells(name)
        x = max(free, min(layout.column[lane.id] - size // 2, end - size))
        free = x + size + 1
        is_selected = lane.id in layout.view.chosen and len(layout.view.chosen) == 1
        canvas.write(x, name, "chosen!" if is_selected else f"@{lane.id}")
        if fault:
            canvas.write(x + size - 1, fault, "dim" if lane.gone else HEALTH_TONE[lane.health])
    return canvas.line()


def row_cache_key(layout: SequenceLayout, index: int, emphasis: Emphasis) -> tuple[object, ...]:
    """Return the data that row `index` depends on, besides the lanes and the width."""
    keys = [item_key(item) for item in layout.rows[index].items]
    heavy_items = tuple([(key in emphasis.items, key == emphasis.selected) for key in keys])
    lane_segments = tuple(
        [(lane, index == end) for lane, start, end in emphasis.lane_segments if start <= index <= end]
    )
    return layout.rows[index], heavy_items, lane_segments, layout.view.now if not layout.rows[index].time else 0


def draw_row(layout: SequenceLayout, index: int, emphasis: Emphasis = NO_EMPHASIS) -> Line:
    """Return row `index`: its time, the lanes, and its arrows and marks."""
    row = layout.rows[index]
    canvas = _RowCanvas(layout.width)
    if layout.width >= TIMES_MIN_WIDTH:
        canvas.write(layout.left - 1 - len(row.time), row.time, "dim")
    heavy_lanes = {lane for lane, start, end in emphasis.lane_segments if start <= index < end}
    for lane in layout.lanes:
        x = layout.column[lane.id]
        if lane.id in heavy_lanes:
            canvas.write(x, "┃", "accent!")
        elif row.after >= lane.born:
            is_down = any(start <= row.after and (not end or row.after < end) for start, end in lane.down)
            canvas.write(x, PARTITION if is_down else "│", "bad" if is_down else "faint")
    for item in row.items:
        is_heavy = item_key(item) in emphasis.items
        placement = layout.placement(item)
        if not row.is_caption:
            _draw_shape(layout, canvas, item, is_heavy)
        if placement.is_below == row.is_caption:
            canvas.write(placement.x, placement.text, "accent!" if is_heavy else _label_ink(item))
            if len(row.items) == 1 and isinstance(item, SequenceArrow):
                _draw_remaining_fields(layout, canvas, item)
        if item_key(item) == emphasis.selected:
            canvas.shade(*layout.span(item))
    return canvas.line()


def _draw_shape(layout: SequenceLayout, canvas: _RowCanvas, item: SequenceItem, is_heavy: bool) -> None:
    if isinstance(item, SequenceMark):
        _draw_mark(layout, canvas, item, is_heavy)
    elif item.source == item.target:
        canvas.write(layout.column[item.source], SELF_SENT, _arrow_ink(item, is_heavy))
    elif item.source in layout.column and item.target in layout.column:
        _draw_arrow(layout, canvas, item, is_heavy)
    else:
        _draw_stub(layout, canvas, item, is_heavy)


def _draw_remaining_fields(layout: SequenceLayout, canvas: _RowCanvas, item: SequenceArrow) -> None:
    """Draw the fields that are not on a message's arrow beside it, on the side that has room for more of them."""
    first, last, x, text, is_below = layout.placement(item)
    if text:
        first, last = (x, x + cells(text) - 1) if is_below else (min(first, x), max(last, x + cells(text) - 1))
    remaining = item.summary.fields[canvas.drawn_fields :]
    right = fitting_fields(remaining, layout.width - last - 1)
    left = fitting_fields(remaining, first - layout.left)
    if len(right) >= len(left):
        canvas.write(last + 1, right, "dim")
    elif first == x and text:  # the label is on the left too, and has to come first
        canvas.write(x - cells(left), text, _label_ink(item))
        canvas.write(x - cells(left) + cells(text), left, "dim")
    else:
        canvas.write(first - cells(left), f"{left[1:]} ", "dim")


def _draw_mark(layout: SequenceLayout, canvas: _RowCanvas, item: SequenceMark, is_heavy: bool) -> None:
    glyph = event_glyph(item.kind) if item.kind in EVENT or not item.serial else VOTE
    ink = "accent!" if is_heavy else _label_ink(item)
    if item.agent < 0:
        canvas.fill(layout.left, layout.width, "━" if is_heavy else "┄", "accent!" if is_heavy else "faint")
        canvas.write(
            layout.left + 1, f" {glyph} {clip(mark_label(item), max(0, layout.width - layout.left - 6))} ", ink
        )
        return
    x = layout.column[item.agent]
    canvas.write(x, glyph, ink)
    if is_heavy:
        canvas.write(x - 1, "▐", ink)
        canvas.write(x + 1, "▌", ink)


def _draw_arrow(layout: SequenceLayout, canvas: _RowCanvas, item: SequenceArrow, is_heavy: bool) -> None:
    start, end = layout.column[item.source], layout.column[item.target]
    step = 1 if end > start else -1
    ink = _arrow_ink(item, is_heavy)
    body = _arrow_shaft(item, is_heavy)
    last = end - step  # the cell of the head
    if item.fate in ("lost", "cut"):
        last = end - step * LOSS_GAP
    elif item.fate == "moving":
        latency = max(1, item.time - item.sent)
        progress = min(1.0, max(0.0, (layout.view.now - item.sent) / latency))
        last = start + step * max(1, round(progress * (abs(end - start) - 1)))
    for x in range(start + step, last, step):
        if x not in canvas.lanes or is_heavy:
            canvas.write(x, body, ink)
    canvas.write(start, _arrow_tail(step > 0, is_heavy), ink)
    canvas.write(last, *_arrowhead(item, step, ink))
    if item.fate == "moving" and abs(end - last) > abs(last - start):  # more room for the label ahead
        start, last = last, end
    if cells(clean(item.label)) <= layout.arrow_extent(item)[2]:
        _draw_label(canvas, item, min(start, last) + 1, max(start, last), step, is_heavy)


def _draw_label(canvas: _RowCanvas, item: SequenceArrow, low: int, high: int, step: int, is_heavy: bool) -> None:
    """Draw an arrow's label between columns `low` and `high`, and its latency near the head if it fits."""
    if high - low >= cells(clean(item.label)) + 2:
        low, high = low + 1, high - 1
    room = high - low
    text = message_label(item, room)
    canvas.drawn_fields = _count_fields(item, text)
    size = cells(text)
    canvas.write(low if step > 0 else high - size, text, "accent!" if is_heavy else "plain")
    if item.fate != "arrived":
        return
    latency = brief_duration(item.time - item.sent)
    if room - size >= len(latency) + 4:
        x = high - len(latency) if step > 0 else low
        canvas.write(x, latency, "dim")


def _count_fields(item: SequenceArrow, text: str) -> int:
    """Return how many fields follow the label in `text`, a result of `message_label`."""
    ends = accumulate([1 + len(clean(field)) for field in item.summary.fields], initial=len(clean(item.label)))
    return max(0, sum([end <= len(text) for end in ends]) - 1)


def _arrow_shaft(item: SequenceArrow, is_heavy: bool) -> str:
    if is_heavy:
        return "━"
    return "╌" if item.fate == "moving" else "─"


def _arrow_tail(points_right: bool, is_heavy: bool) -> str:
    if is_heavy:
        return "┣" if points_right else "┫"
    return "├" if points_right else "┤"


def _arrowhead(item: SequenceArrow, step: int, ink: str) -> tuple[str, str]:
    match item.fate:
        case "lost" | "cut" | "dropped":
            return LOST, "bad"
        case "moving":
            return ARROW_MOVING[step < 0], ink
        case "held":
            return ARROW_HELD[step < 0], "warn"
        case _:
            return ARROW[step < 0], ink


def _draw_stub(layout: SequenceLayout, canvas: _RowCanvas, item: SequenceArrow, is_heavy: bool) -> None:
    """Draw a message whose other end has no lane, as a short arrow with that agent's name."""
    ink = _arrow_ink(item, is_heavy)
    other = layout.hidden_end_name(item)
    sends = item.source in layout.column
    x = layout.column[item.source if sends else item.target]
    first, _, room = layout.arrow_extent(item)
    to_the_right = first == x
    body = _arrow_shaft(item, is_heavy)
    if label := message_label(item, room):
        body = f"{body} {label} {body}"
        canvas.drawn_fields = _count_fields(item, label)
    head, _ = _arrowhead(item, 1 if sends == to_the_right else -1, ink)
    text = body + head if sends == to_the_right else head + body
    text = f"{text} {other}" if to_the_right else f"{other} {text}"
    canvas.write(x + 1 if to_the_right else x - cells(text), text, "bad" if head == LOST else ink)
    if sends:
        canvas.write(x, _arrow_tail(to_the_right, is_heavy), ink)


def _arrow_ink(item: SequenceArrow, is_heavy: bool) -> str:
    if is_heavy:
        return "accent!"
    return "dim" if item.fate == "moving" else f"@{item.source}"


def _label_ink(item: SequenceItem) -> str:
    if isinstance(item, SequenceMark):
        return EVENT_TONE.get(item.kind, item.tone)
    if item.fate == "held":
        return "warn"
    return "bad" if item.reason else "plain"
