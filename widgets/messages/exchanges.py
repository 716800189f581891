"""The exchanges view of the Messages pane: a matrix with one row per sender and one column per receiver."""

from bisect import bisect_left
from collections.abc import Iterator
from itertools import accumulate
from math import ceil
from typing import ClassVar, NamedTuple

from textual.binding import Binding, BindingType

from engine.base.duration import brief_duration
from engine.base.viewdata.panes import ExchangesView
from widgets.kit.drawing import Drawing
from widgets.kit.sheet import Sheet
from widgets.kit.strips import LeanStrip
from widgets.kit.text import Line, cells, clean, clip, format_count
from widgets.messages.network import NetworkPane

_EMPTY = ExchangesView(agents=(), ids=(), sides=(), calls=(), window=1)
_SHADE_MAX_AGES = (0.25, 0.6)  # as fractions of the time window
_SHADES = ("accent", "accent~3", "accent~4")
_DROPPED = ("╱", "bad")
_IN_FLIGHT = ("▸", "title!")
_AXES_LABEL = "from ↓ to →"  # drawn above the names if they are at least as wide
_MAX_CELL_WIDTH = 8
_MAX_NAME_WIDTH = 12


class CellSize(NamedTuple):
    """The size of a matrix cell: `width` columns by `width / 2` lines.

    A cell of width 1 may combine several `agents`.
    """

    width: int
    agents: int


class ExchangesPane(Drawing, can_focus=True):
    """The matrix of recent messages. It posts `NetworkPane`'s messages to select or inspect an agent."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up", "select(-1)", "Up", show=False, id="calls.up", tooltip="Select the agent above"),
        Binding("down", "select(1)", "Down", show=False, id="calls.down", tooltip="Select the agent below"),
        Binding("enter", "inspect", "Inspect", show=False, id="calls.inspect", tooltip="Inspect the selected agent"),
    ]

    def __init__(self, *, id: str | None = None) -> None:
        super().__init__(id=id)
        self._view = _EMPTY
        self._selected: int | None = None
        self._lines: list[Line] | None = None

    @property
    def selected_agent(self) -> int | None:
        """The id of the highlighted agent."""
        return self._selected

    @selected_agent.setter
    def selected_agent(self, agent: int | None) -> None:
        if agent != self._selected:
            self._selected = agent
            self._redraw()

    def show(self, view: ExchangesView) -> None:
        """Draw this view."""
        self._view = view
        self._redraw()

    def _redraw(self) -> None:
        old, self._lines = self._lines, None
        if old is None or len(old) != self.size.height:
            self.refresh()
            return
        self._lines = draw(self._view, *self.size, self._selected)
        self.refresh_lines([y for y, line in enumerate(self._lines) if line != old[y]])

    def clear_cache(self) -> None:
        self._lines = None

    def draw_line(self, y: int) -> LeanStrip:
        if self._lines is None:
            self._lines = draw(self._view, *self.size, self._selected)
        return self.strip(self._lines[y] if y < len(self._lines) else [], self.size.width)

    def action_select(self, by: int) -> None:
        """Select the agent `by` rows down, or up if `by` is negative."""
        ids = self._view.ids
        if ids:
            position = ids.index(self._selected) + by if self._selected in ids else 0
            self.selected_agent = ids[max(0, min(len(ids) - 1, position))]
            self.post_message(NetworkPane.Selected(self.selected_agent))

    def action_inspect(self) -> None:
        """Request the inspector for the selected agent."""
        if self._selected is not None:
            self.post_message(NetworkPane.Inspect(self._selected))


def draw(view: ExchangesView, width: int, height: int, selected: int | None = None) -> list[Line]:
    """Return the legend, the agents' names and the matrix, with the agent id `selected` highlighted."""
    sheet = Sheet(width, height)
    count = len(view.agents)
    if not count or width < 8 or height < 3:
        return sheet.lines()
    names = [clip(clean(name), _MAX_NAME_WIDTH) for name in view.agents]
    left = max(map(cells, names)) + 1
    cell = _cell_size(count, width - left, height - 2)
    is_paired = cell == (1, 1) and 2 * left + count <= width  # room to name both senders of a line
    left *= 1 + is_paired
    if view.calls:
        _draw_legend(sheet, cell, left, count)
    else:
        sheet.put(0, 0, clip(f"No messages in the last {brief_duration(view.window)}", width), "dim")
    positions = {agent: number for number, agent in enumerate(view.ids)}
    selected_position = positions.get(selected, -1) if selected is not None else -1
    _draw_names(sheet, names, view.sides, selected_position, cell, left, is_paired=is_paired)
    if cell.width > 1:
        _draw_large_cells(sheet, view, cell, left)
    else:
        _draw_small_cells(sheet, view, cell, left)
    return sheet.lines()


def _cell_size(agents: int, width: int, height: int) -> CellSize:
    """Return the largest cell size at which the matrix of `agents` agents fits."""
    largest = min(_MAX_CELL_WIDTH, width // agents, 2 * (height // agents)) // 2 * 2
    if largest > 1:
        return CellSize(largest, 1)
    return CellSize(1, max(1, ceil(agents / width), ceil(agents / (2 * height))))


def _draw_legend(sheet: Sheet, cell: CellSize, left: int, count: int) -> None:
    """Draw the legend above the matrix. Entries that do not fit there go below it, or else beside it."""
    entries = [("█", "accent", "delivered"), (*_DROPPED, "dropped"), (*_IN_FLIGHT, "in flight")]
    if cell.width == 1:
        entries.append(("", "", f"{format_count(2 * cell.agents)} senders per row"))
    if left > len(_AXES_LABEL):
        sheet.put(0, 1, _AXES_LABEL, "dim")
    else:
        entries.insert(0, ("", "", "sender ↓ receiver →"))
    matrix_width = ceil(count / cell.agents) * cell.width
    below = 2 + ceil(matrix_width / 2)
    next_x = (
        {0: 0} | dict.fromkeys(range(below, sheet.height), 0) | dict.fromkeys(range(2, below), left + matrix_width + 1)
    )
    for mark, ink, meaning in entries:
        text = f"{mark} {meaning}".lstrip()
        y = next((y for y, x in next_x.items() if x + len(text) <= sheet.width), None)
        if y is not None:
            sheet.put(next_x[y], y, text, "dim")
            sheet.put(next_x[y], y, mark, ink)
            next_x[y] += len(text) + 2


def _draw_names(
    sheet: Sheet,
    names: list[str],
    sides: tuple[int, ...],
    selected_position: int,
    cell: CellSize,
    left: int,
    *,
    is_paired: bool,
) -> None:
    """Draw the names that fit. The selected agent and the first agent of each partition side have priority."""
    occupied: dict[tuple[int, int], int] = {}
    side_starts = [0, *accumulate(sides)][:-1] if sides else [0]
    for position in ([selected_position] if selected_position >= 0 else []) + side_starts + list(range(len(names))):
        y = 2 + (position * cell.width // 2 if cell.width > 1 else position // cell.agents // 2)
        x = left // 2 if is_paired and position % 2 else 0
        if position < len(names) and occupied.setdefault((x, y), position) == position:
            sheet.put(x, y, names[position], "chosen!" if position == selected_position else "dim")
    names_fit = max(map(cells, names)) < cell.width
    for position in range(len(names)) if names_fit else [selected_position]:
        x = left + position // cell.agents * cell.width
        if position >= 0:
            sheet.put(
                x, 1, names[position] if names_fit else "▼", "chosen!" if position == selected_position else "dim"
            )


def _draw_large_cells(sheet: Sheet, view: ExchangesView, cell: CellSize, left: int) -> None:
    width = cell.width
    height = width // 2
    side = _side_by_position(view)
    for row in range(len(side)):
        for column in range(len(side)):
            x, y = left + column * width, 2 + row * height
            if row == column:
                sheet.put(x, y, "·", "faint")
            elif side[row] != side[column]:
                sheet.set_background(x, y, width, height, "bad~4")
    for row, column, age, is_dropped in view.calls:
        if is_dropped:
            text, ink = _DROPPED
        elif not age:
            text, ink = _IN_FLIGHT
        else:
            text, ink = "█", _SHADES[_shade(age)]
        for y in range(2 + row * height, 2 + (row + 1) * height):
            sheet.put(left + column * width, y, text * (width - 1), ink)


def _draw_small_cells(sheet: Sheet, view: ExchangesView, cell: CellSize, left: int) -> None:
    """Draw two matrix rows per line, using half blocks."""
    group_size = cell.agents
    side = _side_by_position(view)[::group_size]
    shades: dict[tuple[int, int], int] = {}
    marks: dict[tuple[int, int], tuple[str, str]] = {}  # a mark covers both halves of its character cell
    for row, column, age, is_dropped in view.calls:
        position = row // group_size, column // group_size
        if is_dropped:
            marks[position[0] // 2, position[1]] = _DROPPED
        elif not age:
            marks.setdefault((position[0] // 2, position[1]), _IN_FLIGHT)
        else:
            shades[position] = min(shades.get(position, 9), _shade(age))
    for x, y in _partitioned_cells(side):
        sheet.set_background(left + x, 2 + y, 1, 1, "bad~4")
    for (row, column), shade in shades.items():
        other = shades.get((row ^ 1, column))  # the shade of the other half
        half = "▄" if row % 2 else "▀"
        if (row // 2, column) in marks or (other is not None and other < shade):
            continue
        if other is None:
            sheet.put(left + column, 2 + row // 2, half, _SHADES[shade])
        elif other and not shade:
            sheet.put(left + column, 2 + row // 2, half, "accent/accent~1")
        else:  # a 16-colour terminal shows both faded shades as the same grey
            sheet.put(left + column, 2 + row // 2, "█", _SHADES[shade])
    for (row, column), mark in marks.items():
        sheet.put(left + column, 2 + row, *mark)


def _shade(age: float) -> int:
    return bisect_left(_SHADE_MAX_AGES, age)


def _side_by_position(view: ExchangesView) -> list[int]:
    """Return the number of each agent's partition side, in matrix order."""
    return [number for number, size in enumerate(view.sides) for _ in range(size)] or [0] * len(view.agents)


def _partitioned_cells(side: list[int]) -> Iterator[tuple[int, int]]:
    """Yield the (column, line) of each cell whose sender and receiver are on different sides."""
    for row in range(0, len(side), 2):
        for column, number in enumerate(side):
            if side[row] != number:
                yield column, row // 2
