"""General-purpose parts of the main view: plots, bar charts, matrices and text."""

from __future__ import annotations

from typing import ClassVar, Self

from msgspec import Struct
from msgspec.structs import replace

from engine.base.tone import Tone
from engine.base.viewdata import chart_guides
from engine.base.viewdata.filtering import Filtered, filter_table
from engine.base.viewdata.guide import ChartGuide
from engine.base.viewdata.main_view.part import MainViewPart


class Curve(Struct, frozen=True):
    """A line of a plot. `theory` marks a prediction rather than a measurement."""

    label: str
    xs: tuple[float, ...]
    ys: tuple[float, ...]
    theory: bool = False


class Plot(MainViewPart, frozen=True):
    """Curves on common axes. An axis without a range is fitted to the data."""

    title: str
    x_label: str
    y_label: str
    curves: tuple[Curve, ...]
    x_range: tuple[float, float] | None = None
    y_range: tuple[float, float] | None = None
    percent: bool = False  # y values are fractions, labelled as percentages
    other_curves: tuple[Curve, ...] = ()  # not drawn, but covered by the axes; set when two runs are compared

    yields_to_details: ClassVar[bool] = True
    guide: ClassVar[ChartGuide] = chart_guides.LINE_CHART

    def with_axes_of(self, other: Self) -> Self:
        return replace(self, other_curves=other.curves)

    def without_theory(self) -> Self:
        """Return the plot without its theoretical curves."""
        return replace(self, curves=tuple([curve for curve in self.curves if not curve.theory]))


class MatrixCell(Struct, frozen=True):
    """A legend entry: a glyph, its meaning and its tone."""

    glyph: str
    meaning: str
    tone: Tone = "plain"


class Matrix(MainViewPart, frozen=True):
    """A grid with a row per agent and a column per item, such as which agents have which updates.

    `cells[row][column]` is an index into `legend`. If the rows do not fit, the pane merges them and draws shades.
    """

    title: str
    rows: tuple[str, ...]
    columns: tuple[str, ...]
    cells: tuple[bytes, ...]
    legend: tuple[MatrixCell, ...]
    column_notes: tuple[str, ...] = ()  # a second heading for each column, such as "87 %"
    row_ids: tuple[int, ...] = ()  # the agent id of each row
    min_width: int = 0  # cells that it keeps when another part is beside it; 0 for the default
    fills_pane: bool = False  # whether it grows into spare room, as a table with larger cells
    is_selectable: bool = False  # whether the user can select its cells; `cell_key` gives their keys

    @staticmethod
    def cell_key(row: str, column: str) -> str:
        """Return the selection key of the cell in the row and the column with these names."""
        return f"cell {row}, {column}"

    @staticmethod
    def cell_names(key: str) -> tuple[str, str] | None:
        """Return the names of the row and the column of the cell `key`, or None if it is not a cell's key."""
        kind, _, names = key.partition(" ")
        row, comma, column = names.partition(", ")
        return (row, column) if kind == "cell" and comma else None

    def filter_rows(self, text: str) -> Filtered[Self]:
        """Keep the rows whose name contains `text`."""
        return filter_table(self, self.rows, ("rows", "cells", "row_ids"), text)


class Words(MainViewPart, frozen=True):
    """A titled block of text, with a tone for each line."""

    title: str
    lines: tuple[tuple[str, Tone], ...]
    dialog_lines: tuple[tuple[str, Tone], ...] = ()  # in the details of an item: what `enter` shows in a dialog

    is_text: ClassVar[bool] = True
    yields_to_details: ClassVar[bool] = True

    def text_lines(self) -> tuple[str, ...]:
        """Return the title and the lines, without their tones."""
        return self.title, *[text for text, _ in self.lines]


class BarRow(Struct, frozen=True):
    """A bar of a bar chart."""

    name: str
    value: float
    text: str  # the formatted value
    about: str = ""  # a remark after the value
    agent: int = -1  # the agent whose colour the bar has if its tone is "plain"; −1 for none
    tone: Tone = "plain"
    grows: bool = False  # the value is still increasing


class Bars(MainViewPart, frozen=True):
    """A horizontal bar chart, with the most important rows first."""

    title: str
    rows: tuple[BarRow, ...]
    note: str = ""  # shown beside the title
    full: float = 0.0  # the value of a full-length bar; 0 for the largest value
    others: int = 0  # the number of rows that are not included

    guide: ClassVar[ChartGuide] = chart_guides.BAR_CHART


class BarSegment(Struct, frozen=True):
    """A segment of a stacked bar. If it belongs to an agent, its name is its selection key."""

    name: str
    value: float
    agent: int = -1  # the agent whose colour it has; −1 for none
    mark: str = ""  # a short form of the name for a narrow segment, such as "3" for "miner-3"
    side: str = ""  # the label of its side of a partition, as in the Agents pane
    is_faulty: bool = False  # the agent is Byzantine


class StackedBar(MainViewPart, frozen=True):
    """One bar that divides a total among its segments. The segments of each side of a partition are drawn together."""

    title: str
    segments: tuple[BarSegment, ...]
    threshold: float | None = None  # a share of the total to mark, from 0 to 1, such as 0.5 for a majority
    note: str = ""  # shown above the bar if there is room

    is_traceable: ClassVar[bool] = False
    guide: ClassVar[ChartGuide] = chart_guides.STACKED_BAR
