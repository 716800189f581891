"""Draw the auction's task board: the newest tasks as blocks with their bids, and the others as single lines.

The slots depend only on the size, and tasks fill them in order, so a bid or an award moves nothing.
"""

from collections.abc import Sequence
from typing import NamedTuple

from engine.base.viewdata.main_view import Board, BoardTask
from widgets.kit.glyphs import OMITTED
from widgets.kit.text import Line, append_fitting, clean, clip_line, fit_line, format_count
from widgets.kit.viewport import DEFAULT_VIEWPORT, Hotspot, Picture, Viewport
from widgets.main_view.kinds.board.task import MIN_COLUMN_WIDTH, draw_task, field_widths, is_closed
from widgets.main_view.shared.renderer import (
    Height,
    Renderer,
    Width,
)

MIN_WIDTH = 30
_COLUMN_GAP = 3
_MAX_COLUMNS = 4
_MIN_BLOCK_HEIGHT = 3
_PREFERRED_BLOCK_HEIGHT = 10
_RECENT_TASKS = 8  # this many of the newest tasks keep their slots after they close


class _Slot(NamedTuple):
    """The position and height of a task, counted from the line below the title."""

    column: int
    y: int
    height: int


def draw(board: Board, width: int, height: int, viewport: Viewport = DEFAULT_VIEWPORT) -> Picture:
    """Draw the tasks that fit, and count the others. Every line of a task is selectable by the task's id."""
    if height < 1 or width < 1:
        return Picture([], [])
    lines = [clip_line(_title(board, width), width)]
    if not board.tasks:
        text = "no tasks yet" if board.total < 1 else f"{OMITTED} {format_count(board.total)} tasks, none of them open"
        return Picture([*lines, clip_line([(text, "dim")], width)][:height], [])
    if height == 1:
        return Picture(lines, [])
    widths = field_widths(board)
    column_count = max(1, min(_MAX_COLUMNS, (width + _COLUMN_GAP) // (MIN_COLUMN_WIDTH + _COLUMN_GAP)))
    task_count = sum(_count_open_and_closed(board))
    slots = _task_slots(column_count, height - 1) if task_count > 1 else [_Slot(0, 0, height - 1)]
    tasks = _visible_tasks(board.tasks, len(slots) - (task_count > len(slots)), viewport.displaced)
    column_width = (width - _COLUMN_GAP * (column_count - 1)) // column_count
    columns: list[list[Line]] = [[] for _ in range(column_count)]
    items: list[Hotspot] = []
    for task, slot in zip(tasks, slots, strict=False):
        column = columns[slot.column]
        column += [[] for _ in range(slot.y - len(column))]
        block = draw_task(board, task, widths, column_width, slot.height)
        x = slot.column * (column_width + _COLUMN_GAP)
        items += [Hotspot(1 + slot.y + row, x, column_width, task.id) for row in range(len(block))]
        column += block
    if summary := _hidden_summary(board, tasks, column_width):
        columns[-1] += [[] for _ in range(height - 2 - len(columns[-1]))]
        columns[-1].append(summary)
    for y in range(max(len(column) for column in columns)):
        *leading, last = [column[y] if y < len(column) else [] for column in columns]
        line: Line = []
        for cell in leading:
            line += [*fit_line(cell, column_width), (" " * _COLUMN_GAP, "plain")]
        lines.append(line + clip_line(last, column_width))
    return Picture(lines, items)


def _count_open_and_closed(board: Board) -> tuple[int, int]:
    """Return the numbers of tasks that are known to be open and closed. The board may list only the newest."""
    listed_closed = sum(is_closed(task) for task in board.tasks)
    closed = max(board.closed, listed_closed)
    return max(len(board.tasks) - listed_closed, board.total - closed if board.closed else 0), closed


def _hidden_summary(board: Board, visible: Sequence[BoardTask], width: int) -> Line:
    """Return a line that counts the tasks that are in the title's totals but not `visible`, if there are any."""
    open_count, closed_count = _count_open_and_closed(board)
    hidden = open_count + closed_count - len(visible)
    if not hidden:
        return []
    hidden_open = open_count - sum(not is_closed(task) for task in visible)
    detail = f": {format_count(hidden_open)} open, {format_count(hidden - hidden_open)} closed"
    if hidden_open in (0, hidden):
        detail = ", all open" if hidden_open else ", all closed"
    return append_fitting([(f"{OMITTED} {format_count(hidden)} more", "dim")], [[(detail, "dim")]], width)


def _title(board: Board, width: int) -> Line:
    total = max(board.total, len(board.tasks))
    open_count, closed_count = _count_open_and_closed(board)
    counts: Line = [(f"   {format_count(open_count)} open, {format_count(closed_count)} closed", "dim")]
    overall: Line = [(f", {format_count(total)} total", "dim")] if total > open_count + closed_count else []
    unit = f" in {clean(board.unit)}" if board.unit else ""
    rule: Line = [(f"   bids{unit}: the {'highest' if board.rising else 'lowest'} wins", "dim")]
    return append_fitting([(clean(board.title) or "tasks", "title!")], [counts, overall, rule], width)


def _task_slots(columns: int, height: int) -> list[_Slot]:
    """Return the slots, column by column.

    With three or more columns, all but the last hold blocks. With fewer, one block takes up to a third of the space.
    The remaining slots are single lines.
    """
    if columns > 2:
        count = max(1, round(height / _PREFERRED_BLOCK_HEIGHT))
        blocks = [[height // count + (index < height % count) for index in range(count)]] * (columns - 1)
    else:
        blocks = [[min(_PREFERRED_BLOCK_HEIGHT, columns * height // 3)]]
    slots = []
    for column in range(columns):
        sizes = [size for size in blocks[column] if size >= _MIN_BLOCK_HEIGHT] if column < len(blocks) else []
        y = 0
        for size in [*sizes, *[1] * (height - sum(sizes))]:
            slots.append(_Slot(column, y, size))
            y += size
    return slots


def _visible_tasks(tasks: Sequence[BoardTask], count: int, displaced: frozenset[str]) -> list[BoardTask]:
    """Return `count` of the `tasks`, in their order. Displaced tasks are dropped first.

    Old closed tasks are dropped next if that makes room for every open task. Otherwise the newest tasks are shown,
    because replacing each task as it closes would move the rows below it up and down.
    """
    expendable = {index for index in range(_RECENT_TASKS, len(tasks)) if is_closed(tasks[index])}
    if len(tasks) - len(expendable) > count:
        expendable = set()
    ranked = sorted(range(len(tasks)), key=lambda index: (tasks[index].id in displaced, index in expendable))
    return [tasks[index] for index in sorted(ranked[:count])]


RENDERER = Renderer(Board, draw, Width(MIN_WIDTH), height=Height(stretches=True), competes_for_rows=True)
