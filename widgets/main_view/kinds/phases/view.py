"""Draw the votes of each replica in each phase of the requests in flight, with the newest request at the right.

A replica's view-change timer follows its note, or takes its place in a narrow grid.
"""

from collections import Counter
from typing import NamedTuple

from msgspec.structs import replace
from rich.cells import set_cell_size

from engine.base.tone import Health
from engine.base.viewdata.main_view import PhaseCell, PhaseGrid, PhaseRow
from widgets.kit.glyphs import CROWN, HEALTH, HEALTH_TONE, NO, NO_DATA, OMITTED, SHADES, TONE, YES, shade
from widgets.kit.text import (
    Line,
    append_fitting,
    cells,
    clean,
    clip,
    clip_clauses,
    clip_line,
    fit,
    format_count,
    line_cells,
)
from widgets.kit.viewport import DEFAULT_VIEWPORT, Hotspot, Picture, Viewport
from widgets.main_view.kinds.phases.cells import KEPT, NO_VOTE, OTHER_VOTES, VOTE, draw_shade, draw_votes, votes_width
from widgets.main_view.kinds.phases.layout import arrange
from widgets.main_view.shared import countdown
from widgets.main_view.shared.renderer import (
    Primary,
    Renderer,
    Width,
)
from widgets.main_view.shared.versions import tag_ink

MIN_WIDTH = 30
_MAX_NAME_WIDTH = 12
_MAX_PHASE_WIDTH = 11
_SHORT_PHASE_WIDTH = 8  # a name is still readable if it is cut to this
_MAX_ABBREVIATION = 4  # letters of a phase's name
_MAX_REQUEST_WIDTH = 14
_MAX_NOTE_WIDTH = 30
_BRIEF_NOTE_WIDTH = 8
_NOTE_AND_TIMER_WIDTH = _BRIEF_NOTE_WIDTH + 1 + countdown.FULL_WIDTH
_MIN_WIDTH_FOR_NOTE_AND_TIMER = 66
_MAX_HEADER_ROWS = 5  # with the banner, so that the rows keep their spacing when it appears
_MIN_HEIGHT_FOR_FULL_HEADER = 7
_UNLIMITED_WIDTH = 100_000


class _Detail(NamedTuple):
    """A level of detail of the grid."""

    heading_width: int  # the most cells that a phase gets for the sake of its name
    votes: bool  # votes are shown as squares or counts, rather than as one shade per phase

    @property
    def separator(self) -> str:
        """The text between two requests."""
        return " │ " if self.votes else "  "


_FULL = _Detail(heading_width=_MAX_PHASE_WIDTH, votes=True)
_SHORTENED = _Detail(heading_width=_SHORT_PHASE_WIDTH, votes=True)
_ABBREVIATED = _Detail(heading_width=2, votes=True)
_COMPACT = _Detail(heading_width=1, votes=True)
_SHADED = _Detail(heading_width=1, votes=False)


class _Plan(NamedTuple):
    """The visible requests and replicas, and the widths of the columns."""

    detail: _Detail
    first_request: int
    request_count: int
    widths: tuple[int, ...]  # of the phases, which are the same in every request
    gutter: int  # the width of a name with its status glyphs
    name_width: int
    note_width: int
    rows: tuple[int, ...]  # the indexes of the visible replicas
    hidden: tuple[int, ...]  # the indexes of the replicas that are only counted
    header: _Header
    has_health_line: bool  # for the hidden replicas


class _Header(NamedTuple):
    """Flags for the lines above the replicas, in their order."""

    banner: bool
    title: bool
    legend: bool  # on a line of its own
    requests: bool
    phases: bool


def natural_width(grid: PhaseGrid, height: int) -> int:
    """Return the width at which all requests are shown in full detail."""
    plan = _plan_grid(grid, _UNLIMITED_WIDTH, height)
    body = (
        plan.gutter
        + 1
        + _requests_width(plan.widths, plan.request_count, plan.detail)
        + (2 + plan.note_width if plan.note_width else 0)
    )
    title = line_cells(_title(grid, _FULL, _UNLIMITED_WIDTH))
    return max(MIN_WIDTH, body, title, *map(line_cells, _banner_lines(grid, _UNLIMITED_WIDTH)))


def draw(grid: PhaseGrid, width: int, height: int, viewport: Viewport = DEFAULT_VIEWPORT) -> Picture:
    """Draw the grid. Every line of a request's columns is selectable by the request's heading."""
    if height < 1 or width < 1:
        return Picture([], [])
    if not grid.rows:
        lines = [*_banner_lines(grid, width), _title(grid, _FULL, width), [("no replicas yet", "dim")]]
        return Picture([clip_line(line, width) for line in lines[:height]], [])
    plan = _plan_grid(grid, width, height)
    header = plan.header
    lines = _banner_lines(grid, width) if header.banner else []
    visible = _visible_part(grid, plan)
    if lines and not header.title:
        lines = [_with_legend(lines[0], visible, plan.detail, width)]
    lines += [_title(visible, plan.detail, 0 if header.legend else width)] if header.title else []
    lines += [_fitting_legend(visible, plan.detail, width)] if header.legend else []
    lines += [_request_headings(grid, plan)] if header.requests else []
    lines += [_phase_headings(grid, plan)] if header.phases else []
    is_spaced = not plan.hidden and height >= _MAX_HEADER_ROWS + 2 * len(plan.rows) - 1
    for position, index in enumerate(plan.rows):
        line = _replica_line(grid, plan, index)
        lines += [_separators_only(line), line] if is_spaced and position else [line]
    bottom = min(height, len(lines) + bool(plan.hidden))
    if plan.hidden:
        lines += _hidden_summary(grid, plan, width)
    return Picture([clip_line(line, width) for line in lines[:height]], _hotspots(grid, plan, width, bottom))


def _visible_part(grid: PhaseGrid, plan: _Plan) -> PhaseGrid:
    """Return the grid without the cells that are not drawn, which the legend need not explain."""
    requests = slice(plan.first_request, plan.first_request + plan.request_count)
    rows = [grid.rows[index] for index in plan.rows]
    return replace(grid, rows=tuple([replace(row, cells=row.cells[requests]) for row in rows]))


def _separators_only(line: Line) -> Line:
    """Return a blank line that continues the separators of `line`."""
    return [(text if text.strip() == "│" else " " * cells(text), "faint") for text, _ in line]


def _hotspots(grid: PhaseGrid, plan: _Plan, width: int, bottom: int) -> list[Hotspot]:
    top = sum(plan.header[:3])
    size = _request_width(plan.widths)
    items: list[Hotspot] = []
    for index in range(plan.request_count):
        x = plan.gutter + 1 + index * (size + len(plan.detail.separator))
        key = grid.requests[plan.first_request + index]
        items += [Hotspot(y, x, min(size, width - x), key) for y in range(top, bottom) if x < width]
    return items


# Layout


def _plan_grid(grid: PhaseGrid, width: int, height: int) -> _Plan:
    """Choose the highest level of detail at which at least one request fits."""
    header = _choose_header(grid, width, height)
    room = max(1, height - sum(header))
    has_health_line = False
    shown: tuple[int, ...] = tuple(range(len(grid.rows)))
    hidden: tuple[int, ...] = ()
    if len(grid.rows) > room:
        has_health_line = room >= 6
        shown, hidden = _choose_replicas(grid, max(0, room - 1 - has_health_line))
    name_width = min(_MAX_NAME_WIDTH, max((cells(clean(row.name)) for row in grid.rows), default=0))
    gutter = name_width + 1 + any(row.crowned for row in grid.rows) + any(row.health != Health.UP for row in grid.rows)
    if hidden:
        count = format_count(len(hidden))
        gutter = max(gutter, len(f"{OMITTED} {count} more" if width >= 46 else f"{OMITTED}{count}"))
    longest_note = min(_MAX_NOTE_WIDTH, max((cells(clean(grid.rows[index].note)) for index in shown), default=0))
    min_note_width = min(longest_note, 24 if width >= 100 else _BRIEF_NOTE_WIDTH)
    if any(grid.rows[index].timer for index in shown):
        longest_note = max(longest_note, _NOTE_AND_TIMER_WIDTH)
        min_note_width = _NOTE_AND_TIMER_WIDTH if width >= _MIN_WIDTH_FOR_NOTE_AND_TIMER else _BRIEF_NOTE_WIDTH
    total = len(grid.requests)
    plan = _Plan(_FULL, 0, 0, (), gutter, name_width, 0, shown, hidden, header, has_health_line)
    if not total:
        return plan._replace(note_width=max(0, min(longest_note, width - gutter - 3)))
    for detail, reserved in (
        (_FULL, min_note_width),
        (_SHORTENED, min_note_width),
        (_ABBREVIATED, min_note_width),
        (_COMPACT, min_note_width),
        (_SHADED, min_note_width),
        (_COMPACT, 0),
        (_SHADED, 0),
    ):
        widths = _phase_widths(grid, plan, detail)
        room = width - gutter - 1 - (2 + reserved if reserved else 0)
        gap = len(detail.separator)
        fitting = max(0, min(total, (room + gap) // (_request_width(widths) + gap)))
        if fitting:
            break
    note_width = min(longest_note, max(0, width - gutter - 1 - _requests_width(widths, fitting, detail) - 2))
    first = total - fitting if grid.focus < 0 else min(grid.focus, total - fitting)
    return plan._replace(
        detail=detail, first_request=first, request_count=fitting, widths=widths, note_width=note_width
    )


def _choose_header(grid: PhaseGrid, width: int, height: int) -> _Header:
    """Choose the header lines. Drop the legend and the title if all replicas then fit, and in a low grid the phases."""
    banner = bool(grid.banner or grid.wait)
    has_requests = bool(grid.requests)
    has_phases = has_requests and bool(grid.phases)
    needs_legend_line = has_requests and line_cells(_title(grid, _FULL, _UNLIMITED_WIDTH)) > width
    options = [
        _Header(banner, True, needs_legend_line, has_requests, has_phases),
        _Header(banner, True, False, has_requests, has_phases),
        _Header(banner, False, False, has_requests, has_phases),
    ]
    if height < _MIN_HEIGHT_FOR_FULL_HEADER:
        options.append(_Header(banner, False, False, has_requests, False))
    for header in options:
        if sum(header) + len(grid.rows) <= height:
            return header
    if height >= _MIN_HEIGHT_FOR_FULL_HEADER:
        return options[0 if height >= 10 else 1]
    return _Header(banner and height > 1, False, False, has_requests and height > 2, has_phases and height > 4)


def _choose_replicas(grid: PhaseGrid, room: int) -> tuple[tuple[int, ...], tuple[int, ...]]:
    """Return the indexes of `room` visible replicas, and of the others. Prefer primaries and unhealthy replicas."""
    rows = grid.rows
    primaries = [index for index, row in enumerate(rows) if row.crowned]
    unhealthy = [index for index, row in enumerate(rows) if row.health != Health.UP and not row.crowned]
    selected = dict.fromkeys([*primaries[: max(1, room // 3)], *unhealthy[: room // 3]][:room])
    for index in range(len(rows)):
        if len(selected) >= room:
            break
        selected[index] = None
    return tuple(sorted(selected)), tuple(index for index in range(len(rows)) if index not in selected)


def _phase_widths(grid: PhaseGrid, plan: _Plan, detail: _Detail) -> tuple[int, ...]:
    """Return the width of each phase. It allows for a full quorum, so that nothing moves as votes arrive."""
    if not detail.votes:
        return (1,) * len(grid.phases)
    min_width = len(str(len(plan.hidden))) if plan.hidden else 1
    widths = [max(min_width, min(detail.heading_width, cells(clean(heading)))) for heading in grid.phases]
    if detail == _FULL:  # a second blank keeps the names apart
        widths[:-1] = [width + 1 for width in widths[:-1]]
    if widths and detail == _SHORTENED:  # the last phase is a single step, and its column is mostly blank
        widths[-1] = max(min_width, min(widths[-1], _MAX_ABBREVIATION))
    requests = range(len(grid.requests))
    for phase in range(len(widths)):
        distinct = {_phase_cell(grid.rows[index], request, phase) for index in plan.rows for request in requests}
        is_last = phase == len(widths) - 1
        widths[phase] = max([widths[phase], *[votes_width(cell, is_last_phase=is_last) for cell in distinct if cell]])
    # Widen the last phase if the request's heading is wider than all phases together.
    heading = min(_MAX_REQUEST_WIDTH if detail == _FULL else 8, max(cells(clean(heading)) for heading in grid.requests))
    if widths:
        widths[-1] += max(0, heading - _request_width(tuple(widths)))
    return tuple(widths)


def _request_width(phases: tuple[int, ...]) -> int:
    return max(1, sum(phases) + len(phases) - 1)


def _requests_width(widths: tuple[int, ...], requests: int, detail: _Detail) -> int:
    return max(0, requests * (_request_width(widths) + len(detail.separator)) - len(detail.separator))


def _phase_cell(row: PhaseRow, request: int, phase: int) -> PhaseCell | None:
    phases = row.cells[request] if request < len(row.cells) else ()
    return phases[phase] if phase < len(phases) else None


# Header


def _banner_lines(grid: PhaseGrid, width: int) -> list[Line]:
    if grid.wait is not None:
        return [countdown.waits_line([grid.wait], width)]
    if not grid.banner:
        return []
    tone = grid.banner_tone
    return [[(f"{TONE[tone]} {clip_clauses(clean(grid.banner), max(1, width - 2))}", f"{tone}!")]]


def _title(grid: PhaseGrid, detail: _Detail, width: int) -> Line:
    return _with_legend([(clean(grid.title) or "replicas", "title!")], grid, detail, width)


def _with_legend(line: Line, grid: PhaseGrid, detail: _Detail, width: int) -> Line:
    """Return `line` followed by the legend entries that fit in `width` cells."""
    legend = _fitting_legend(grid, detail, width - line_cells(line) - 3) if grid.requests else []
    return [*line, ("   ", "plain"), *legend] if legend else line


def _fitting_legend(grid: PhaseGrid, detail: _Detail, width: int) -> Line:
    """Return the legend entries that fit in `width` cells, with brief labels if the marks of the votes need room."""
    legend = append_fitting([], _legend(grid, detail, is_brief=False), width)
    if detail.votes and (NO_VOTE, "dim") not in legend:
        return append_fitting([], _legend(grid, detail, is_brief=True), width)
    return legend


def _legend(grid: PhaseGrid, detail: _Detail, *, is_brief: bool) -> list[Line]:
    """Return the legend entries for this level of detail. Those that are hardest to guess come first."""
    drawn = {cell for row in grid.rows for phases in row.cells for cell in phases if cell is not None}
    parts: list[Line] = []
    if letters := {letter for cell in drawn for letter in cell.version + cell.others}:
        samples: Line = [(f"{letter} ", f"{tag_ink(letter)}!") for letter in sorted({"A", "B", *letters})]
        parts.append([*samples, ("versions", "dim")])
    if detail.votes and any(cell.is_kept for cell in drawn):
        parts.append([(KEPT, "accent"), (" earlier view" if is_brief else " from an earlier view", "dim")])
    if any(cell.wrong > 0 for cell in drawn):
        parts.append([(NO, "bad"), (" false vote", "dim")])
    if any(row.timer for row in grid.rows):
        parts.append([(countdown.SAMPLE, countdown.INK), (" timer" if is_brief else " view-change timer", "dim")])
    if detail.votes and any(cell.others for cell in drawn):
        parts.append([(OTHER_VOTES, "plain"), (" for another version", "dim")])
    if detail.votes:
        parts += [
            [(VOTE, "good"), (" vote", "dim")],
            [(NO_VOTE, "dim"), (" missing" if is_brief else " vote missing", "dim")],
        ]
    else:
        parts.append([(SHADES, "plain"), (" 0–100% of votes", "dim")])
    if any(row.crowned for row in grid.rows):
        parts.append([(CROWN, "warn"), (" primary", "dim")])
    parts.append([(NO_DATA, "dim"), (" nothing received", "dim")])
    return [[("  ", "plain"), *part] if index else part for index, part in enumerate(parts)]


def _request_headings(grid: PhaseGrid, plan: _Plan) -> Line:
    line: Line = [(" " * (plan.gutter + 1), "dim")]
    size = _request_width(plan.widths)
    for index in range(plan.request_count):
        name = clean(grid.requests[plan.first_request + index])
        if cells(name) > size and any(character.isdigit() for character in name):
            # Keep the number of "seq 124" rather than the word.
            name = clip(name.split()[-1], size)
        line += [(plan.detail.separator, "faint")] if index else []
        line.append((fit(name, size), "plain!"))
    return line


def _phase_headings(grid: PhaseGrid, plan: _Plan) -> Line:
    line: Line = [(" " * (plan.gutter + 1), "dim")]
    headings = [clean(heading) for heading in grid.phases]
    clipped = [_abbreviate(heading, size) for heading, size in zip(headings, plan.widths, strict=True)]
    for index in range(plan.request_count):
        line += [(plan.detail.separator, "faint")] if index else []
        line.append((" ".join(clipped), "dim"))
    return line


def _abbreviate(heading: str, width: int) -> str:
    """Return `heading` in `width` cells. In a narrow column, a compound becomes its initials, as in "pp"."""
    if width >= _SHORT_PHASE_WIDTH:
        return set_cell_size(heading, width)
    if cells(heading) > width and "-" in heading:
        heading = "".join([word[:1] for word in heading.split("-")])
    return set_cell_size(heading if cells(heading) <= width else heading[:_MAX_ABBREVIATION], width)


# Replicas


def _replica_line(grid: PhaseGrid, plan: _Plan, index: int) -> Line:
    row = grid.rows[index]
    line: Line = [(fit(clean(row.name), plan.name_width) + " ", "plain")]
    if row.crowned:
        line.append((CROWN, "warn"))
    if row.health != Health.UP:
        line.append((HEALTH[row.health], HEALTH_TONE[row.health]))
    line.append((" " * (plan.gutter + 1 - line_cells(line)), "plain"))
    for number in range(plan.request_count):
        line += [(plan.detail.separator, "faint")] if number else []
        for phase, size in enumerate(plan.widths):
            line += [(" ", "plain")] if phase else []
            cell = _phase_cell(row, plan.first_request + number, phase)
            line += _draw_cell(cell, phase == len(plan.widths) - 1, size, plan.detail)
    if (row.note or row.timer) and plan.note_width:
        line += [("  ", "plain"), *_note_and_timer(row, plan.note_width)]
    return line


def _note_and_timer(row: PhaseRow, width: int) -> Line:
    note, ink = clean(row.note), "dim" if row.tone == "plain" else row.tone
    if row.timer is None:
        return [(clip_clauses(note, width), ink)]
    if width < _NOTE_AND_TIMER_WIDTH:
        return countdown.timer_line(row.timer, 0, width)
    room = width - countdown.FULL_WIDTH - 1
    return [(fit(clip_clauses(note, room), room + 1), ink), *countdown.timer_line(row.timer, 0, countdown.FULL_WIDTH)]


def _draw_cell(cell: PhaseCell | None, is_last_phase: bool, size: int, detail: _Detail) -> Line:
    """Draw a cell of the grid in exactly `size` columns."""
    if cell is None:
        return [(fit(NO_DATA, size), "dim")]
    line = draw_votes(cell, is_last_phase=is_last_phase) if detail.votes else draw_shade(cell)
    used = line_cells(line)
    return [*line, (" " * (size - used), "plain")] if used < size else line


def _hidden_summary(grid: PhaseGrid, plan: _Plan, width: int) -> list[Line]:
    """Count the hidden replicas that have finished each phase, and those that are unhealthy."""
    hidden = [grid.rows[index] for index in plan.hidden]
    total = format_count(len(hidden))
    label = f"{OMITTED} {total} more"
    line: Line = [(fit(label if cells(label) <= plan.gutter else f"{OMITTED}{total}", plan.gutter) + " ", "dim")]
    for number in range(plan.request_count):
        line += [(plan.detail.separator, "faint")] if number else []
        for phase, size in enumerate(plan.widths):
            phase_cells = [_phase_cell(row, plan.first_request + number, phase) for row in hidden]
            done = sum(cell is not None and cell.have >= max(1, cell.need) for cell in phase_cells)
            line += [(" ", "plain")] if phase else []
            if done == len(hidden):
                glyph, ink = YES, "good"
            else:
                glyph, ink = shade(done / len(hidden)), "plain" if done else "dim"
            line.append((fit(str(done) if plan.detail.votes else glyph, size), ink))
    caption = ""
    if plan.request_count and plan.widths:
        caption = "have finished the phase"
        if line_cells(line) + 2 + len(caption) <= width:
            line.append((f"  {caption}", "dim"))
            caption = ""
    if not plan.has_health_line:
        return [line]
    unhealthy: Counter[Health] = Counter(row.health for row in hidden if row.health != Health.UP)
    parts: list[Line] = [
        [(f" {HEALTH[health]} {format_count(unhealthy[health])}", HEALTH_TONE[health]), (f" {health}", "dim")]
        for health in Health
        if unhealthy[health]
    ]
    parts = parts or [[(" all up", "dim")]]
    start: Line = [(f"↑ {caption} " if caption else " ", "dim")]
    return [line, append_fitting(start, parts, width)]


RENDERER = Renderer(PhaseGrid, draw, Width(MIN_WIDTH, natural=natural_width), primary=Primary(arrange=arrange))
