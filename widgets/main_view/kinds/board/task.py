"""Draw one task of the auction's board, as a block or as a single line."""

from functools import lru_cache
from typing import NamedTuple

from engine.base.tone import Tone
from engine.base.viewdata.main_view import Board, BoardTask
from widgets.kit.glyphs import BAR_EMPTY, BAR_FILLED, NO_DATA, TONE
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
    format_percent,
    line_cells,
)
from widgets.main_view.kinds.board.bids import BID_BAR_WIDTH, MAX_NAME_WIDTH, agent_label, draw_bids, format_amounts
from widgets.main_view.shared.meter import bar, clamp_fraction

MIN_COLUMN_WIDTH = 50  # of a task, if the board has several columns
_MAX_ID_WIDTH = 14
_MIN_STATE_WIDTH = len("bidding")
_MAX_STATE_WIDTH = 14
_MAX_DESCRIPTION_WIDTH = 28
_BAR_WIDTHS = ((12, 6), (12, 0), (6, 0), (3, 0), (0, 0))  # (progress, lease), from the widest to the narrowest
_LOW_LEASE_FRACTION = 0.3
_CLOSED_STATES = {
    "abandoned",
    "canceled",
    "cancelled",
    "closed",
    "completed",
    "done",
    "dropped",
    "expired",
    "failed",
    "finished",
    "refused",
    "unsold",
    "withdrawn",
}


class FieldWidths(NamedTuple):
    """The widths of the fields that are aligned across all tasks."""

    id: int
    state: int


def field_widths(board: Board) -> FieldWidths:
    """Measure the aligned fields of a board that has at least one task."""
    return FieldWidths(
        min(_MAX_ID_WIDTH, max(cells(clean(task.id)) for task in board.tasks)),
        min(_MAX_STATE_WIDTH, max(_MIN_STATE_WIDTH, *[cells(clean(task.state)) for task in board.tasks])),
    )


def is_closed(task: BoardTask) -> bool:
    """Return whether `task` is in a final state."""
    return _is_closed_state(task.state)


@lru_cache(maxsize=1024)
def _is_closed_state(state: str) -> bool:
    """Judge `state` by its first word. The rest may name a time or an agent."""
    words = state.casefold().split()
    return bool(words) and words[0].strip(".,:;") in _CLOSED_STATES


def draw_task(board: Board, task: BoardTask, widths: FieldWidths, width: int, height: int) -> list[Line]:
    """Draw `task` in at most `height` lines: its heading, its winner's progress and its bids."""
    prefix = _task_prefix(task, widths, width)
    if height <= 1:
        return [clip_line(_single_line(task, prefix, width), width)]
    description, note = clean(task.about), clean(task.note)
    heading = [*prefix, (clip(description, width - line_cells(prefix)), "plain")]
    lines = [heading]
    spare_lines = height - 1 - _is_awarded(task) - bool(task.bids)  # keep a line for at least one bid
    if spare_lines > 0 and task.about and line_cells(prefix) + cells(description) > width:
        lines = [prefix, [("  ", "plain"), (description, "plain")]]
    if task.note and line_cells(heading) + 2 + cells(note) <= width:
        lines[0] = [*heading, ("  ", "plain"), (note, "dim")]
    elif task.note and spare_lines >= len(lines):
        lines.append([("  ", "plain"), (note, "dim")])
    if _is_awarded(task):
        lines.append(_progress_line(task, width))
    lines += draw_bids(task, board.unit, width, height - len(lines), max(BID_BAR_WIDTH, width - MIN_COLUMN_WIDTH))
    return [clip_line(line, width) for line in lines[:height]]


def _has_winner(task: BoardTask) -> bool:
    return bool(task.winner_name) or task.winner >= 0


def _is_awarded(task: BoardTask) -> bool:
    return _has_winner(task) or task.progress is not None or task.lease is not None


def _task_prefix(task: BoardTask, widths: FieldWidths, width: int) -> Line:
    """Return the aligned fields that start a task's first line: its glyph, id and state."""
    gap = "  " if width >= 56 else " "
    glyph = TONE[task.tone]
    is_open = not is_closed(task)
    return [
        (f"{NO_DATA} ", "dim") if glyph == " " else (f"{glyph} ", task.tone),
        (fit(clean(task.id), widths.id) + gap, "title!" if is_open else "plain"),
        (fit(clean(task.state), widths.state) + gap, task.tone if is_open or task.tone != "plain" else "dim"),
    ]


def _single_line(task: BoardTask, prefix: Line, width: int) -> Line:
    """Return `prefix` followed by the description and as much of the status as fits."""
    room = width - line_cells(prefix)
    status = _status_parts(task, room)
    ink = "dim" if is_closed(task) else "plain"
    if room < 20 and (task.progress is not None or not task.about):
        return prefix + [piece for part in status for piece in part]
    if room < 20:
        return [*prefix, (clip(clean(task.about), room), ink)]
    # This width is the same for all tasks, so that their statuses are aligned.
    description_width = min(_MAX_DESCRIPTION_WIDTH, room * 2 // 5) if status else room
    description = fit(clip_clauses(clean(task.about), description_width), description_width)
    line: Line = [*prefix, (description, ink), ("  ", "plain"), *(status[0] if status else [])]
    return append_fitting(line, status[1:], width)  # drop a whole part rather than half a number


def _status_parts(task: BoardTask, room: int) -> list[Line]:
    """Return the parts of a task's status, most important first. All but the first start with a gap."""
    parts: list[Line] = []
    offers = [bid for bid in task.bids if bid.status != "refused"]
    bid_count = f"{format_count(len(offers))} {'bid' if len(offers) == 1 else 'bids'}"
    winner = agent_label(task.winner, task.winner_name)
    if is_closed(task) and (_has_winner(task) or not task.bids):
        if _has_winner(task):
            won = next((bid for bid in offers if bid.status == "won"), None)
            parts.append([winner])
            if won is not None and won.amount is not None:
                parts[-1].append((f" bid {format_amounts(task, '')[task.bids.index(won)]}", "dim"))
    elif task.lease is not None and clamp_fraction(task.lease) < _LOW_LEASE_FRACTION:
        parts.append([winner, (f" ! lease {clean(task.lease_text)}".rstrip(), "warn")])  # the progress rarely fits too
    elif task.progress is not None or task.lease is not None:
        full, empty = bar(task.progress, 6 if room >= 16 else 0)
        percent = format_percent(clamp_fraction(task.progress))
        parts.append([winner, (" " + full, "accent"), (empty, "faint"), (f" {percent}", "plain")])
    elif _has_winner(task):
        parts.append([("to ", "dim"), winner])
    elif offers and not is_closed(task):
        best = next((index for index, bid in enumerate(task.bids) if bid.status in ("best", "won")), None)
        if best is not None:
            bidder = agent_label(task.bids[best].bidder, task.bids[best].name)
            parts.append([("best ", "dim"), bidder, (f" {format_amounts(task, '')[best]}", "plain")])
        parts.append([(bid_count, "dim")])
    elif offers:
        parts.append([(f"{bid_count}, no winner", "dim")])
    elif task.bids:
        parts.append([(f"{format_count(len(task.bids))} refused", "warn")])
    if task.note:
        parts.append([(clean(task.note), "dim")])
    return [[("  ", "plain"), *part] if index else part for index, part in enumerate(parts)]


def _progress_line(task: BoardTask, width: int) -> Line:
    """Return a line with the winner, its progress and its remaining lease."""
    name, colour = agent_label(task.winner, task.winner_name)
    start: Line = [("  ", "plain"), ("└ ", "faint"), (clip(name, MAX_NAME_WIDTH if width >= 40 else 8), colour)]
    if task.progress is None and task.lease is None:
        return [*start, (" won" if is_closed(task) else " assigned", "dim")]
    remaining = clamp_fraction(task.lease)
    tone: Tone = "warn" if remaining < _LOW_LEASE_FRACTION else "plain"
    lease_text = clean(task.lease_text) or format_percent(remaining)
    warning = "! " if tone == "warn" else "  "
    for progress_width, lease_width in _BAR_WIDTHS:  # shorten the bars rather than lose the lease
        line = list(start)
        if task.progress is not None:
            if progress_width:
                full, empty = bar(task.progress, progress_width)
                line += [(" " + full, "accent"), (empty, "faint")]
            line.append((f" {format_percent(clamp_fraction(task.progress)):>4}", "plain"))
        if task.lease is not None:
            full, empty = bar(remaining, lease_width, BAR_FILLED, BAR_EMPTY)
            gap = " " if lease_width else ""
            line += [(f" {warning}lease ", tone), (full, tone), (empty + gap, "faint"), (lease_text, tone)]
        if line_cells(line) <= width:
            break
    return line
