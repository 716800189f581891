"""Draw the timeline: one bar per branch with its key events, connected to its parent at the fork."""

from typing import NamedTuple

from engine.base.viewdata.panes import KeyEvent, TimelineView
from widgets.kit.clickable import KeyOf, hint_line
from widgets.kit.glyphs import COMMAND, CURSOR, FUTURE, PAST, POSITION
from widgets.kit.text import Line, cells, clean, clip, first_fitting, fit, fit_line, format_seconds, line_cells
from widgets.timeline.branch_layout import BranchRow, branch_rows, lineage
from widgets.timeline.marks import KeyEventIndex, TimeScale, rank, single_cell
from widgets.timeline.odds import odds_line

MAX_LABELLED_COMMANDS = 100  # per branch, counted from the newest
MAX_LABEL_WIDTH = 24
KEY_HINTS = (
    ("{timeline.back}{timeline.on}", " move in time", " time"),
    ("{landmark-before} {landmark-next}", " key events", " events"),
    ("{timeline.branch-above}{timeline.branch-below}", " branches", " branches"),
    ("{branch}", " new branch", " new"),
    ("{compare}", " compare", " compare"),
    ("{timeline.leave}", "", ""),
)
"""The keys of the focused timeline, each with its label and a shorter one."""

FORKS = "┬┯╮"  # the glyphs at which a child branch leaves a bar
END = "┤"
ALERT, TICK = "!", "┿"  # the plain marks of a harmful key event and of any other

Cell = tuple[str, str]
"""A character and its ink."""


class BranchBar(NamedTuple):
    """A drawn branch: its row, and its visible key events by column."""

    row: BranchRow
    marks: dict[int, KeyEvent]


class TimelinePicture(NamedTuple):
    """A drawn timeline. `left` is the cell of the scale's first column; line y shows bar y."""

    lines: list[Line]
    bars: list[BranchBar]
    scale: TimeScale
    left: int


class TimelineRenderer:
    """A timeline renderer that caches each branch's key events by importance and by column."""

    def __init__(self, key_of: KeyOf) -> None:
        self._key_of = key_of
        self._indexes: dict[int, tuple[tuple[KeyEvent, ...], KeyEventIndex]] = {}
        self._key_event_cache: dict[int, tuple[TimeScale, BranchRow, dict[int, KeyEvent]]] = {}

    def compose(self, view: TimelineView, width: int, max_rows: int, *, focused: bool = False) -> TimelinePicture:
        """Draw up to `max_rows` branches of the run as bars, in lines of exactly `width` cells.

        Key events have their own glyphs only with the focus, when the footer has room for their legend.
        If the user has asked for the odds of a condition, a last line shows its estimated probability over time.
        """
        shown = branch_rows(view, max_rows)
        if not shown:
            return TimelinePicture([fit_line([], width)], [], TimeScale(1, 0), 0)
        has_branches = len(view.branches) > 1
        digits = max([len(str(row.number)) for row in shown])
        margin = digits + 3 if has_branches else 1
        text_width = _text_width(width)
        span = max([view.now, *[row.end for row in shown]])
        scale = TimeScale(max(2, width - margin - 2 - text_width), span)
        bars = [BranchBar(row, self._key_events_by_column(row, scale)) for row in shown]
        drawn = _draw_bars(view, bars, scale, focused)
        lines: list[Line] = []
        for y, (bar, cells_of_bar) in enumerate(zip(bars, drawn, strict=True)):
            number = _branch_number(bar.row, digits, view.current) if has_branches else []
            pieces = [(" ", "plain"), *number, *_merge_cells(cells_of_bar)]
            line = fit_line(pieces, min(width, margin + 2 + scale.width))
            room = width - line_cells(line)
            hidden_count = len(view.branches) - len(bars) if y == len(bars) - 1 else 0
            line += (
                _status_text(view, room, hidden_count, self._key_of if focused else None)
                if y == 0
                else _branch_summary(bar.row, room, hidden_count)
            )
            lines.append(fit_line(line, width))
        if view.odds is not None:
            lines.append(odds_line(view.odds, view.now, scale, margin + 1, width))
        return TimelinePicture(lines, bars, scale, margin + 1)

    def _key_events_by_column(self, row: BranchRow, scale: TimeScale) -> dict[int, KeyEvent]:
        """Return the most important key event in each column of `row`."""
        cached = self._key_event_cache.get(row.number)
        if cached is not None and cached[0] == scale and _has_same_key_events(cached[1], row):
            return cached[2]
        by_column: dict[int, KeyEvent] = {}
        for branch, start, end in row.segments:
            in_segment = self._key_event_index(branch.number, branch.key_events).by_column(scale, start, end)
            for column, mark in in_segment.items():
                if column not in by_column or rank(mark.tone) <= rank(by_column[column].tone):
                    by_column[column] = mark
        self._key_event_cache[row.number] = (scale, row, by_column)
        return by_column

    def _key_event_index(self, number: int, key_events: tuple[KeyEvent, ...]) -> KeyEventIndex:
        cached = self._indexes.get(number)
        if cached is None or cached[0] is not key_events:
            cached = self._indexes[number] = (key_events, KeyEventIndex(key_events))
        return cached[1]


def _has_same_key_events(old: BranchRow, new: BranchRow) -> bool:
    """Return whether two rows show the same key events. The end of the last segment may differ."""
    return len(old.segments) == len(new.segments) and all(
        a.branch.key_events is b.branch.key_events and a.start == b.start and (a is old.segments[-1] or a.end == b.end)
        for a, b in zip(old.segments, new.segments, strict=True)
    )


def key_event_at(picture: TimelinePicture, y: int, column: int) -> KeyEvent | None:
    """Return the key event drawn in `column` of bar `y`, or None."""
    return picture.bars[y].marks.get(column) if 0 <= y < len(picture.bars) else None


def _text_width(width: int) -> int:
    """Return the cells reserved for text beside the bars. Only `width` matters, so that bars keep their length."""
    if width < 24:
        return 0
    if width < 26:
        return 9
    if width < 40:
        return 13
    if width < 54:
        return 18
    return 25 if width < 60 else max(30, width * 9 // 20)


# Bars


def _draw_bars(view: TimelineView, bars: list[BranchBar], scale: TimeScale, focused: bool) -> list[list[Cell]]:
    """Return the cells of each bar: the scale's columns, plus one at each end."""
    path = {branch.number for branch in lineage(view)}
    on_path = [y for y, bar in enumerate(bars) if bar.row.number in path]
    current_row = max([y for y in on_path if bars[y].row.start <= view.now], default=0)
    drawn = []
    for y, bar in enumerate(bars):
        until = -1
        if y in on_path and y <= current_row:
            until = view.now if y == current_row else min(bars[on_path[on_path.index(y) + 1]].row.start, view.now)
        drawn.append(_draw_bar(bar, scale, until))
    for y, bar in enumerate(bars):
        if bar.row.parent_row >= 0:
            _draw_fork_connector(drawn, bar.row.parent_row, y, scale.column(bar.row.start))
    has_branches = len(view.branches) > 1
    for bar, line in zip(bars, drawn, strict=True):
        _draw_marks(bar, line, scale, labels=has_branches, glyphs=focused)
    drawn[current_row][scale.column(view.now) + 1] = (POSITION, "accent!/cursor")
    return drawn


def _draw_bar(bar: BranchBar, scale: TimeScale, until: int) -> list[Cell]:
    """Return a bar without marks: heavy up to the time `until` (µs; -1 for none), and light after it."""
    row = bar.row
    line: list[Cell] = [(" ", "plain")] * (scale.width + 2)
    first, last = scale.column(row.start), scale.column(row.end)
    line[first] = ("├" if row.parent_row < 0 else "╰", "dim")
    reached = scale.column(until) if until >= 0 else -1
    for column in range(first, last + 1):
        line[column + 1] = (PAST, "dim") if column <= reached else (FUTURE, "faint")
    line[last + 2 if last + 2 < len(line) else -1] = (END, "dim")
    return line


def _draw_fork_connector(drawn: list[list[Cell]], above: int, below: int, cell: int) -> None:
    """Draw a vertical line in column `cell` from bar `above` down to bar `below`."""
    glyph, ink = drawn[above][cell]
    fork = {PAST: "┯", FUTURE: "┬", "╰": "├", " ": "╮", "┤": "┤"}.get(glyph, glyph)
    drawn[above][cell] = (fork, ink)
    for line in drawn[above + 1 : below]:
        glyph, ink = line[cell]
        if glyph == " ":
            line[cell] = ("│", "dim")
        elif glyph == "╰":
            line[cell] = ("├", ink)


def _draw_marks(bar: BranchBar, line: list[Cell], scale: TimeScale, *, labels: bool, glyphs: bool) -> None:
    """Draw a bar's key events, as plain marks unless `glyphs` is set. With `labels`, also draw its commands."""
    for column, mark in bar.marks.items():
        line[column + 1] = (single_cell(mark.glyph), mark.tone) if glyphs else _plain_mark(mark)
    if not labels:
        return
    texts: dict[int, str] = {}
    for branch, start, end in bar.row.segments:
        for time, command in branch.commands[-MAX_LABELLED_COMMANDS:]:
            if start <= time <= end:
                texts.setdefault(scale.column(time) + 1, command)
    taken = {column + 1 for column in bar.marks} | texts.keys()
    taken |= {cell for cell, (glyph, _) in enumerate(line) if glyph in FORKS or glyph == END}
    for cell, command in texts.items():
        if cell - 1 not in bar.marks:
            line[cell] = (COMMAND, "title")
        label = " " + clip("".join(map(single_cell, clean(command))), MAX_LABEL_WIDTH)
        after = cell + 1 + len(label)
        if after < min((other for other in taken if other > cell), default=len(line)):
            line[cell + 1 : after] = [(char, "dim") for char in label]


def _plain_mark(mark: KeyEvent) -> Cell:
    return (ALERT, mark.tone) if mark.tone in ("bad", "warn") else (TICK, "dim")


def _merge_cells(line: list[Cell]) -> Line:
    """Merge neighbouring cells that have the same ink."""
    merged: Line = []
    for glyph, ink in line:
        if merged and merged[-1][1] == ink:
            merged[-1] = (merged[-1][0] + glyph, ink)
        else:
            merged.append((glyph, ink))
    return merged


# Text beside the bars


def legend_entries(bars: list[BranchBar]) -> list[Line]:
    """Return the glyph and the name of each kind of key event that is drawn on `bars`, most important first."""
    tones: dict[tuple[str, str], str] = {}
    for mark in sorted(
        [mark for bar in bars for mark in bar.marks.values()], key=lambda one: (rank(one.tone), one.kind)
    ):
        tones.setdefault((single_cell(mark.glyph), clean(mark.kind)), mark.tone)
    return [[(glyph, tone), (f" {kind}", "dim")] for (glyph, kind), tone in tones.items()]


def _status_text(view: TimelineView, room: int, hidden_count: int, key_of: KeyOf | None) -> Line:
    """Return the text beside the first bar: the time, with `key_of` the keys, and the branch count."""
    clock = clip(_format_clock(view, room - 1), room - 1)
    free = room - cells(clock) - 5
    middle = _key_hints(free, key_of) if key_of else []
    count = _format_branch_count(view, hidden_count, free - line_cells(middle))
    gap = free - line_cells(middle) - line_cells(count)
    return [(" ", "plain"), (clock, "title"), ("   ", "plain"), *middle, (" " * max(0, gap), "plain"), *count]


def _branch_number(row: BranchRow, digits: int, current: int) -> Line:
    """Return a branch's number, with a cursor if it is the `current` branch."""
    if row.number == current:
        return [(CURSOR, "accent!"), (f"{row.number:>{digits}} ", "title")]
    return [(f" {row.number:>{digits}} ", "dim")]


def _format_clock(view: TimelineView, room: int) -> str:
    """Return the current time, followed by the branch's end if that is later and fits in `room` cells."""
    end = next((branch.end for branch in view.branches if branch.number == view.current), view.now)
    current, total = (f"{format_seconds(time, 1)}s" for time in (view.now, max(end, view.now)))
    both = f"{current} of {total}"
    return current if current == total or len(both) > room else both


def _format_branch_count(view: TimelineView, hidden_count: int, room: int) -> Line:
    """Return a text such as `branch 3 of 4` that fits in `room` cells. A single branch gets none."""
    if len(view.branches) < 2:
        return []
    short = f"{view.current} of {view.branches[-1].number}"
    hidden = f"  … {hidden_count} more" if hidden_count else ""
    for text, rest in ((f"branch {short}", hidden), (f"branch {short}", ""), (short, hidden), (short, "")):
        if cells(text + rest) + 3 <= room:
            return [("   ", "plain"), (text, "plain"), (rest, "dim")]
    return []


def _key_hints(room: int, key_of: KeyOf) -> Line:
    """Return the key hints that fit in `room` cells."""
    full = [keys + label for keys, label, _ in KEY_HINTS]
    short = [keys + label for keys, _, label in KEY_HINTS]
    shorter = [short[:count] for count in range(len(short), 0, -1)]
    lines = (hint_line(" · ".join(hints), key_of) for hints in (full, *shorter))
    return first_fitting(lines, room, [])


def _branch_summary(row: BranchRow, room: int, hidden_count: int) -> Line:
    """Return a branch's fork time and first commands, followed by the number of hidden branches."""
    hidden = f" … {hidden_count} more" if hidden_count else ""
    room = max(0, room - 2 - cells(hidden))
    when = f"from {format_seconds(row.branch.start, 1)}s"
    commands = ", ".join(clean(text) for _, text in row.branch.commands[:3])
    return [(" ", "plain"), (fit(f"{when}: {commands}" if commands else when, room), "dim"), (hidden, "plain")]
