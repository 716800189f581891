"""Draw a worker pool as tiles below its queue. In a large pool each worker is one cell, shaded by its load."""

from collections import Counter
from math import ceil
from typing import NamedTuple

from engine.base.tone import Health
from engine.base.viewdata.main_view import Pool, PoolWorker
from widgets.kit.glyphs import (
    BAR_EMPTY,
    BAR_FILLED,
    HEALTH,
    HEALTH_TONE,
    OMITTED,
    SHADES,
    SUSPECT,
    THEORY_LINE,
    TONE,
    shade,
)
from widgets.kit.text import Line, cells, clean, clip, clip_line, fit, format_count, line_cells
from widgets.kit.viewport import DEFAULT_VIEWPORT, Hotspot, Picture, Viewport
from widgets.main_view.shared.meter import bar, clamp_fraction
from widgets.main_view.shared.renderer import (
    Renderer,
    Width,
)

MIN_WIDTH = 30
_MAX_NAME_WIDTH = 10
_MAX_TEXT_WIDTH = 20
_MAX_TEAM_NAME_WIDTH = 12
_MAX_QUEUE_BAR_WIDTH = 20
_CELLS_PER_GROUP = 10  # one-cell workers are grouped, so that they can be counted
_MAX_NAMED_WORKERS = 150  # for a larger pool, an overview is more useful than names
_NOT_RUNNING = {Health.STARTING, Health.CRASHED, Health.FAILED}
"""The states in which a worker's load is meaningless."""

_Teams = tuple[tuple[str, tuple[PoolWorker, ...]], ...]


class _TileStyle(NamedTuple):
    """The widths of a worker's tile and its fields. A field of width 0 is omitted."""

    width: int
    gap: int  # to the next tile
    name: int = 0
    bar: int = 0
    text: int = 0
    phi: int = 0
    is_grouped: bool = False  # there is a space after every `_CELLS_PER_GROUP` tiles


class _Plan(NamedTuple):
    """The arrangement of the workers: in their teams, or in one unnamed team. `gutter` is the width of row headings."""

    teams: _Teams
    gutter: int
    style: _TileStyle
    tiles_per_row: int
    header: list[Line]
    legend: list[Line]
    notes: list[Line]


def natural_width(pool: Pool, height: int) -> int:
    """Return the width at which every worker has a full tile."""
    head = line_cells(_title_line(pool, 10_000))
    if not pool.workers:
        return max(MIN_WIDTH, head)
    style = _tile_styles(pool)[0]
    teams = _group_by_team(pool)
    rows = max(1, (height - 2 - min(len(pool.notes), 3)) // len(teams))
    tiles_per_row = max(ceil(len(members) / rows) for _, members in teams)
    return max(MIN_WIDTH, head, _team_heading_width(teams) + tiles_per_row * (style.width + style.gap) - style.gap)


def draw(pool: Pool, width: int, height: int, viewport: Viewport = DEFAULT_VIEWPORT) -> Picture:
    """Draw the pool. A worker is selectable by its name."""
    if height < 1 or width < 1:
        return Picture([], [])
    plan = _plan_tiles(pool, width, height)
    lines = [*plan.header, *plan.legend, *plan.notes]
    items: list[Hotspot] = []
    if not pool.workers:
        lines.append([("no workers yet", "dim")])
    else:
        items = _append_tiles(pool, plan, lines, width, height)
    return Picture([clip_line(line, width) for line in lines[:height]], items)


# Header


def _header(pool: Pool, width: int, height: int) -> list[Line]:
    """Return the title, size and queue in one or two lines. A low pane drops the title rather than use two."""
    title_line = _title_line(pool, width)
    title = clean(pool.title)
    if not title or line_cells(title_line) <= width:
        return [title_line]
    if height < 7:
        return [_size_and_queue(pool, width)]
    return [[(clip(title, width), "title!")], _size_and_queue(pool, width)]


def _title_line(pool: Pool, width: int) -> Line:
    title = clean(pool.title)
    if not title:
        return _size_and_queue(pool, width)
    return [(title, "title!"), ("   ", "plain"), *_size_and_queue(pool, max(0, width - cells(title) - 3))]


def _size_and_queue(pool: Pool, width: int) -> Line:
    """Return the current and desired number of workers, and the queue length with a bar if that fits."""
    missing = 0 if pool.wanted is None else pool.wanted - pool.actual
    ink = "warn!" if missing else "plain!"
    if pool.wanted is None:
        line: Line = [("queue", "dim")]
    elif width < 50:
        line = [("pool ", "dim"), (format_count(pool.actual), ink), (f" of {format_count(pool.wanted)}  queue", "dim")]
    else:
        line = [("desired ", "dim"), (format_count(pool.wanted), "plain!"), (f" {THEORY_LINE} ", "faint")]
        line += [("pool ", "dim"), (format_count(pool.actual), ink)]
        if missing:
            line.append((f" ({format_count(abs(missing))} {'short' if missing > 0 else 'over'})", "warn"))
        line.append(("   queue", "dim"))
    is_overfull = pool.queue > pool.queue_scale
    tail: Line = [(f" {'! ' if is_overfull else ''}{format_count(pool.queue)}", "warn" if is_overfull else "plain!")]
    room = width - line_cells(line) - line_cells(tail) - 1
    size = min(_MAX_QUEUE_BAR_WIDTH, room)
    if size >= 3:
        full, empty = bar(
            pool.queue / pool.queue_scale if pool.queue_scale > 0 else pool.queue, size, BAR_FILLED, BAR_EMPTY
        )
        line += [(" " + full, "warn" if is_overfull else "accent"), (empty, "faint")]
    return line + tail


def _legend(pool: Pool, style: _TileStyle, width: int, room: int, is_merged: bool) -> list[Line]:
    """Return up to `room` lines that count the workers by state, which also explains the glyphs and shades."""
    health_counts = Counter(worker.health for worker in pool.workers)
    parts: list[Line] = [[("teams merged", "dim")]] if is_merged else []
    for health in Health:
        if not health_counts[health]:
            continue
        if health == Health.UP and not style.bar:
            parts.append([(f"{SHADES} {format_count(health_counts[health])}", "plain"), (" up, 0–100% load", "dim")])
        else:
            parts.append([(f"{HEALTH[health]} {format_count(health_counts[health])}", HEALTH_TONE[health])])
            parts[-1].append((f" {health.value}", "dim"))
    suspected = sum(worker.suspected for worker in pool.workers)
    if suspected:
        parts.append([(f"{SUSPECT} {format_count(suspected)}", "warn"), (" suspected", "dim")])
    if style.phi:
        parts.append([("φ", "plain"), (" suspicion", "dim")])
    lines: list[Line] = []
    while parts and len(lines) < room:
        line: Line = []
        last = len(lines) == room - 1
        while parts:
            part: Line = [("  ", "plain"), *parts[0]] if line else parts[0]
            if line and line_cells(line) + line_cells(part) + (2 if last and len(parts) > 1 else 0) > width:
                break
            line += part
            parts = parts[1:]
        if parts and last:
            line.append((f" {OMITTED}", "dim"))
        lines.append(line)
    return lines


def _note_lines(pool: Pool, room: int, width: int) -> list[Line]:
    shown = len(pool.notes) if len(pool.notes) <= room else max(0, room - 1)
    lines: list[Line] = [[(f"{TONE[tone]} {clip(clean(text), width - 2)}", tone)] for text, tone in pool.notes[:shown]]
    hidden = len(pool.notes) - shown
    if hidden and room > 0:
        lines.append([(f"{OMITTED} {format_count(hidden)} more {'note' if hidden == 1 else 'notes'}", "dim")])
    return lines


# Workers


def _plan_tiles(pool: Pool, width: int, height: int) -> _Plan:
    """Choose the most detailed tiles that all fit. Otherwise merge the teams, and finally use the smallest tiles."""
    header = _header(pool, width, height)
    legend_rows = (height >= 3) + (height >= 10) if pool.workers else 0
    notes = _note_lines(pool, min(4, (height - len(header) - legend_rows) // 3), width)
    teams, styles = _group_by_team(pool), _tile_styles(pool)
    name_gutter = min(_MAX_NAME_WIDTH, max((cells(clean(worker.name)) for worker in pool.workers), default=0)) + 2
    options = [(teams, _team_heading_width(teams), style) for style in styles]
    if options[0][1]:
        options += [((("", pool.workers),), 0, style) for style in styles[-3:]]
    else:  # one-cell tiles have no names, so head each row with its first worker's name if that fits
        options = [option for option in options if option[2].width > 1]
        options += [(teams, gutter, style) for style in styles if style.width == 1 for gutter in (name_gutter, 0)]
    for members, gutter, style in options:
        legend = _legend(pool, style, width, legend_rows, len(members) < len(teams))
        room = max(1, height - len(header) - len(legend) - len(notes))
        gutter = min(gutter, width // 2)
        tiles_per_row = _tiles_per_row(style, width - gutter)
        if tiles_per_row and sum(ceil(len(team) / tiles_per_row) for _, team in members) <= room:
            break
    return _Plan(members, gutter, style, max(1, tiles_per_row), header, legend, notes)


def _group_by_team(pool: Pool) -> _Teams:
    """Group the workers by team, in order of first appearance."""
    members: dict[str, list[PoolWorker]] = {}
    for worker in pool.workers:
        members.setdefault(worker.group, []).append(worker)
    return tuple((name, tuple(members)) for name, members in members.items())


def _team_heading_width(teams: _Teams) -> int:
    """Return the width of the team headings, which give a name and the number of running workers."""
    if not any(name for name, _ in teams):
        return 0
    return (
        max(
            min(_MAX_TEAM_NAME_WIDTH, cells(clean(name) or "none")) + 1 + len(_running_count(members))
            for name, members in teams
        )
        + 2
    )


def _running_count(members: tuple[PoolWorker, ...]) -> str:
    up = sum(worker.health not in _NOT_RUNNING for worker in members)
    return f"{up}/{len(members)}"


def _tile_styles(pool: Pool) -> list[_TileStyle]:
    """Return the tile styles, from the most detailed down to a single cell."""
    name_width = min(_MAX_NAME_WIDTH, max((cells(clean(worker.name)) for worker in pool.workers), default=0))
    longest_text = max(
        (cells(_status_text(worker)) - 9 * (worker.health in _NOT_RUNNING) for worker in pool.workers), default=0
    )
    # Round up, so that tiles do not shift whenever a text gets longer.
    longest_text = min(_MAX_TEXT_WIDTH, ceil(max(0, longest_text) / 4) * 4)
    longest_phi = max((cells(_phi_text(worker)) for worker in pool.workers), default=0)
    glyphs_width = 1 + 1 + any(worker.suspected for worker in pool.workers)  # a space, health and suspicion
    styles: list[_TileStyle] = []
    if len(pool.workers) <= _MAX_NAMED_WORKERS:
        for bar_width, text_width, phi_width in (
            (8, longest_text, longest_phi),
            (5, longest_text, longest_phi),
            (5, min(longest_text, 8), 0),
            (5, 0, 0),
            (3, 0, 0),
        ):
            tile_width = (
                name_width
                + glyphs_width
                + 1
                + bar_width
                + (1 + text_width if text_width else 0)
                + (1 + phi_width if phi_width else 0)
            )
            styles.append(_TileStyle(tile_width, 3 if text_width else 2, name_width, bar_width, text_width, phi_width))
        styles.append(_TileStyle(name_width + glyphs_width, 2, name_width))
    return [*styles, _TileStyle(1, 1), _TileStyle(1, 0, is_grouped=True), _TileStyle(1, 0)]


def _tiles_per_row(style: _TileStyle, width: int) -> int:
    """Return the number of tiles that fit into `width` cells."""
    if style.is_grouped:
        return (width + 1) // (_CELLS_PER_GROUP + 1) * _CELLS_PER_GROUP
    return max(0, (width + style.gap) // (style.width + style.gap))


def _append_tiles(pool: Pool, plan: _Plan, lines: list[Line], width: int, height: int) -> list[Hotspot]:
    """Append the rows of tiles to `lines` and return their items. A last line counts the workers that do not fit."""
    style = plan.style
    room = height - len(lines)
    has_teams = any(name for name, _ in plan.teams)
    rows: list[tuple[str, tuple[PoolWorker, ...], tuple[PoolWorker, ...]]] = []
    for name, members in plan.teams:
        for start in range(0, len(members), plan.tiles_per_row):
            rows.append((name if start == 0 else "", members, members[start : start + plan.tiles_per_row]))
    shown = rows if len(rows) <= room else rows[: max(0, room - 1)]
    items: list[Hotspot] = []
    for name, members, tiles in shown:
        y = len(lines)
        line: Line = []
        size = max(0, plan.gutter - 2)
        if size and has_teams:
            first = tiles[0] is members[0]
            tally = _running_count(members) if first else ""
            team_name = clean(name) or "none"
            head = fit(team_name if first else "", max(0, size - len(tally) - 1))
            line = [(head, "title!"), (fit(" " + tally, size - cells(head)) + "  ", "dim")]
        elif size:
            line = [(fit(clean(tiles[0].name), size) + "  ", "dim")]
        x = plan.gutter
        for index, worker in enumerate(tiles):
            gap = 1 if style.is_grouped and index and index % _CELLS_PER_GROUP == 0 else 0
            x += gap
            line.append((" " * (gap + (style.gap if index else 0)), "plain"))
            if style.width == 1:
                line.append(_draw_cell(worker))
            else:
                line += _draw_tile(worker, style, index == len(tiles) - 1)
            if x < width:
                items.append(Hotspot(y, x, min(style.width, width - x), worker.name))
            x += style.width + style.gap
        lines.append(line)
    hidden = len(pool.workers) - len(items)
    if len(shown) < len(rows) and room > 0:
        lines.append([(f"{OMITTED} {format_count(hidden)} more", "dim")])
    return items


def _draw_tile(worker: PoolWorker, style: _TileStyle, is_last: bool) -> Line:
    """Draw a worker in the width of `style`. The last tile of a row is not padded."""
    glyph = HEALTH[worker.health] if style.bar or worker.health != Health.UP else shade(clamp_fraction(worker.fill))
    line: Line = [(fit(clean(worker.name), style.name) + " ", _worker_ink(worker)), (glyph, HEALTH_TONE[worker.health])]
    rest = (
        (1 + style.bar if style.bar else 0)
        + (1 + style.text if style.text else 0)
        + (1 + style.phi if style.phi else 0)
    )
    if style.width - style.name - 2 > rest:
        line.append((SUSPECT if worker.suspected else " ", "warn"))
    if style.bar:
        status = _status_text(worker)
        tone = "dim" if HEALTH_TONE[worker.health] == "plain" else HEALTH_TONE[worker.health]
        if worker.health in _NOT_RUNNING:
            room = style.bar + (1 + style.text if style.text else 0)
            line.append((" " + fit(status if style.text or cells(status) <= room else "", room), tone))
        else:
            full, empty = bar(worker.fill, style.bar)
            line += [(" " + full, _worker_ink(worker)), (empty, "faint")]
            line += [(" " + fit(status, style.text), tone)] if style.text else []
    if style.phi:
        line.append((" " + fit(_phi_text(worker), style.phi), "warn" if worker.suspected else "dim"))
    used = line_cells(line)
    if used < style.width and not is_last:
        line.append((" " * (style.width - used), "plain"))
    return line


def _draw_cell(worker: PoolWorker) -> tuple[str, str]:
    """Draw a worker in one cell: its fault if it has one, and otherwise its load."""
    if worker.suspected:
        return SUSPECT, "warn"
    if worker.health != Health.UP:
        return HEALTH[worker.health], HEALTH_TONE[worker.health]
    return shade(clamp_fraction(worker.fill)), "accent" if clamp_fraction(worker.fill) >= 1 else "plain"


def _worker_ink(worker: PoolWorker) -> str:
    return f"@{worker.id}" if worker.id >= 0 else "plain"


def _status_text(worker: PoolWorker) -> str:
    """Return a worker's text or, for an unhealthy worker without one, its health."""
    return clean(worker.text) or ("" if worker.health == Health.UP else worker.health.value)


def _phi_text(worker: PoolWorker) -> str:
    value = worker.suspicion
    if value is None or value != value:
        return ""
    if abs(value) < 100:
        return f"φ {value:.1f}"
    return "φ >99" if value > 0 else "φ <0"


RENDERER = Renderer(Pool, draw, Width(MIN_WIDTH, natural=natural_width))
