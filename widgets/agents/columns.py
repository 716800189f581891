"""Measures the columns of the agents' table, and chooses those that fit."""

from collections.abc import Sequence
from typing import NamedTuple

from engine.base.viewdata.panes import AgentRow, AgentsView, Column
from widgets.agents.status import status_forms
from widgets.kit.text import cells, clean, fit, line_cells

LOAD_BAR_WIDTH = 6
STATE_TITLE = "state"
ACTIVITY_TITLE = "activity"
TITLE_GAP = 2  # cells between two titles, so that they do not read as one
_WIDE = 45  # cells from which the table has the secondary columns
_WHOLE_NAME = 14  # a name of up to this many cells is shortened only after the state
_MAX_ROLE_WIDTH = 12
_BRIEF_ACTIVITY = 18  # cells for an activity in the zoomed pane, where the numbers come first
_FULL_ACTIVITY = 32  # cells for an activity, before a pane that is not zoomed has other columns
_LONGEST_ACTIVITY = 48
_STATE_COLUMN_WIDTH = 14
_MAX_TEXT_WIDTH = 28  # of a state or a cell


class DrawnColumn(NamedTuple):
    """A column to the right of the state. `key` is state, role, load, or the index of a scenario's column."""

    key: str | int
    title: str
    width: int
    align: str

    @property
    def gap(self) -> int:
        """The blank cells before the column. A title at its right end may leave one of them itself."""
        return 1 if self.align == "right" and cells(self.title) < self.width else TITLE_GAP


class TableLayout(NamedTuple):
    """The cells of each column."""

    name: int = 0
    side: int = 0
    state: int = 0  # shared with the pinned columns
    pinned: tuple[DrawnColumn, ...] = ()
    others: tuple[DrawnColumn, ...] = ()
    is_value_first: bool = False  # whether the pinned values replace the states, because not both fit
    describes_faults: bool = False  # whether only faulty agents have pinned values
    has_activities: bool = False  # whether they replace the states


class ColumnWidths:
    """The cells that the columns need. They only grow, so that the columns rarely move as values change."""

    def __init__(self, columns: Sequence[Column] = ()) -> None:
        self.columns = columns
        self.varying: set[int] = set()
        """The indices of the scenario's columns in which agents have differed."""
        self._cells = [0] * len(columns)  # 0 until a column has had a value
        self._name = self._role = self._side = 0
        self._member_name = 0  # of the longest name, other than those of the agents that are listed first
        self._has_load = False
        self._state = 0  # of the longest status with all its faults
        self._row = 0  # of the longest row's status, with one fault, and its pinned values
        self._healthy_row = 0  # of the longest row that has a pinned value and no fault
        self._measured: dict[int, tuple[AgentRow, str]] = {}  # by agent id: its last row and marks

    @property
    def needs_header(self) -> bool:
        """Whether a pinned column has numbers, which mean nothing without their title."""
        return any(self.columns[index].align == "right" for index in self._pinned_indices())

    def measure_names(self, rows: Sequence[AgentRow]) -> None:
        """Measure the names and roles of all `rows`."""
        self._name = max([cells(clean(row.name)) for row in rows], default=0)
        self._member_name = max([cells(clean(row.name)) for row in rows if not row.is_first], default=self._name)
        roles = {row.role for row in rows}
        self._role = min(_MAX_ROLE_WIDTH, max(len("role"), *map(cells, roles))) if len(roles) > 1 else 0

    def measure(self, view: AgentsView, visible: Sequence[AgentRow]) -> None:
        """Widen the columns for the `visible` rows of `view`."""
        self._side = max(map(len, set(view.sides.values())), default=0)
        before, self._measured = self._measured, {row.id: (row, view.marks.get(row.id, "")) for row in visible}
        changed = [entry for agent, entry in self._measured.items() if entry != before.get(agent)]
        for row, _ in changed:
            self._has_load |= row.load is not None
            for index, cell in enumerate(row.cells[: len(self._cells)]):
                self._cells[index] = max(self._cells[index], min(_MAX_TEXT_WIDTH, cells(clean(cell))))
        pinned = self._pinned_fields() if changed else ()
        for row, marks in changed:
            forms = [min(_MAX_TEXT_WIDTH, line_cells(form)) for form in status_forms(row, marks)]
            value = cells(pinned_text(row.cells, pinned))
            self._state = max(self._state, forms[0])
            self._row = max(self._row, forms[len(forms) // 2] + (value and value + 1))
            if value and len(forms) == 1:
                self._healthy_row = max(self._healthy_row, forms[0] + 1 + value)

    def find_varying(self, visible: Sequence[AgentRow]) -> None:
        """Note the columns in which the `visible` rows differ."""
        for index in range(len(self.columns)):
            if index not in self.varying and len({row.cells[index : index + 1] for row in visible}) > 1:
                self.varying.add(index)

    def fit(self, width: int, *, has_header: bool = True) -> TableLayout:
        """Return the columns that fit in `width` cells, of which the first is the cursor's.

        The name, the side, the state and the pinned columns are always shown. The others need the header.
        """
        pinned = self._pinned_fields()
        titles = sum([cells(field.title) + TITLE_GAP for field in pinned])
        least_state = max(self._row, len(STATE_TITLE) + bool(self._side) + titles if has_header and self._row else 0)
        room = width - 2 - (self._side and self._side + 1)
        name = min(self._name, max(width // 2, min(_WHOLE_NAME, room - len(STATE_TITLE))))
        room = max(0, room - name)
        state = min(room, least_state)
        room -= state
        main, extra = self._optional_fields(width) if has_header else ([], [])
        others, room = _fitting_fields(main, room)
        values = sum([self._cells[int(field.key)] + 1 for field in pinned])
        growth = max(0, min(room, self._state + max(values, titles) - state))
        state += growth
        more, _ = _fitting_fields(extra, room - growth)
        others += more
        others.sort(key=lambda field: field.key if isinstance(field.key, int) else len(self.columns))
        is_value_first = self._healthy_row > state and not self.needs_header
        describes_faults = not self._healthy_row and not self.needs_header
        return TableLayout(name, self._side, state, pinned, tuple(others), is_value_first, describes_faults)

    def fit_with_activities(self, width: int, *, has_header: bool, is_zoomed: bool) -> TableLayout:
        """Return the columns that fit in `width` cells if activities replace the states.

        The activities have a fixed width, so that no column moves when a row gets longer. In a narrow pane, the long
        name of a coordinator takes its cells from its own row only.
        """
        room = width - 2 - (self._side and self._side + 1)
        name = min(self._name if room - self._name >= _BRIEF_ACTIVITY else self._member_name, width // 2)
        room = max(0, room - name)
        activity = min(room, _BRIEF_ACTIVITY if is_zoomed else _FULL_ACTIVITY)
        main, extra = self._optional_fields(width)
        fields = [*[self._field(index) for index in self._pinned_indices()], *main, *extra] if has_header else []
        others, room = _fitting_fields([field for field in fields if field.key != "role"], room - activity)
        others.sort(key=lambda field: field.key if isinstance(field.key, int) else len(self.columns))
        growth = min(room, _FULL_ACTIVITY - activity)
        labels = [DrawnColumn("state", STATE_TITLE, _STATE_COLUMN_WIDTH, "left")]
        labels += [field for field in fields if field.key == "role"]
        labels, room = _fitting_fields(labels if is_zoomed and has_header else [], room - growth)
        activity = min(_LONGEST_ACTIVITY, activity + growth + room)
        return TableLayout(name, self._side, activity, others=(*others, *labels), has_activities=True)

    def _pinned_indices(self) -> list[int]:
        return [index for index, column in enumerate(self.columns) if column.is_pinned and self._cells[index]]

    def _pinned_fields(self) -> tuple[DrawnColumn, ...]:
        return tuple([self._field(index)._replace(align="right") for index in self._pinned_indices()])

    def _field(self, index: int) -> DrawnColumn:
        column = self.columns[index]
        least = 0 if column.is_pinned else column.width
        return DrawnColumn(
            index, clean(column.title), max(least, cells(column.title), self._cells[index]), column.align
        )

    def _optional_fields(self, width: int) -> tuple[list[DrawnColumn], list[DrawnColumn]]:
        """Return the columns that are more important than a long status, and those that are less so.

        In each list, the columns in which agents differ come first. Empty columns are left out.
        """
        indices = [index for index, column in enumerate(self.columns) if self._cells[index] and not column.is_pinned]
        indices.sort(key=lambda index: index not in self.varying)
        main = [self._field(index) for index in indices if not self.columns[index].is_secondary]
        extra = [DrawnColumn("load", "load", LOAD_BAR_WIDTH, "left")] if self._has_load else []
        if width >= _WIDE:
            extra += [self._field(index) for index in indices if self.columns[index].is_secondary]
        if self._role:
            extra.append(DrawnColumn("role", "role", self._role, "left"))
        return main, extra


def _fitting_fields(fields: Sequence[DrawnColumn], room: int) -> tuple[list[DrawnColumn], int]:
    """Return the `fields` that fit in `room` cells, and the cells that remain. A narrow one may replace a wide one."""
    fitting = []
    for field in fields:
        if field.gap + field.width <= room:
            fitting.append(field)
            room -= field.gap + field.width
    return fitting, room


def pinned_text(texts: Sequence[str], pinned: Sequence[DrawnColumn]) -> str:
    """Return the `texts` of the `pinned` columns, aligned to the right, without the blanks before the first."""
    padded = [
        fit(clean(texts[int(one.key)]) if int(one.key) < len(texts) else "", one.width, "right") for one in pinned
    ]
    return " ".join(padded).lstrip()
