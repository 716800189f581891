"""General-purpose parts of the main view: plots, bar charts, matrices and text."""

from typing import ClassVar, Self

from msgspec import Struct
from msgspec.structs import replace

from engine.base.tone import Tone
from engine.base.viewdata import chart_guides
from engine.base.viewdata.filtering import Filtered, filter_table
from engine.base.viewdata.guide import ChartGuide
from engine.base.viewdata.main_view.part import MainViewPart


class Curve(Struct, frozen=True):
    """A line of a plot. `theory` marks a prediction rather than a measurement.

    Attributes:
        label: The text that is shown.
        xs, ys: The coordinates of its points.
        theory: Whether it is a prediction.
    """

    label: str
    xs: tuple[float, ...]
    ys: tuple[float, ...]
    theory: bool = False


class Plot(MainViewPart, frozen=True):
    """Curves on common axes. An axis without a range is fitted to the data.

    Attributes:
        title: The heading of the part.
        x_label, y_label: The labels of the axes.
        curves: The lines.
        x_range, y_range: The lowest and the highest value of each axis.
        percent: Y values are fractions, labelled as percentages.
        other_curves: Not drawn, but covered by the axes; set when two runs are compared.
    """

    title: str
    x_label: str
    y_label: str
    curves: tuple[Curve, ...]
    x_range: tuple[float, float] | None = None
    y_range: tuple[float, float] | None = None
    percent: bool = False
    other_curves: tuple[Curve, ...] = ()

    yields_to_details: ClassVar[bool] = True
    guide: ClassVar[ChartGuide] = chart_guides.LINE_CHART

    def with_axes_of(self, other: Self) -> Self:
        return replace(self, other_curves=other.curves)

    def without_theory(self) -> Self:
        """Return the plot without its theoretical curves."""
        return replace(self, curves=tuple([curve for curve in self.curves if not curve.theory]))


class MatrixCell(Struct, frozen=True):
    """A legend entry: a glyph, its meaning and its tone.

    Attributes:
        glyph: The character that stands for it.
        meaning: The words beside the glyph in the legend.
        tone: Its colour.
    """

    glyph: str
    meaning: str
    tone: Tone = "plain"


class Matrix(MainViewPart, frozen=True):
    """A grid with a row per agent and a column per item, such as which agents have which updates.

    `cells[row][column]` is an index into `legend`. If the rows do not fit, the pane merges them and draws shades.

    Attributes:
        title: The heading of the part.
        rows, columns: The headings of the rows and the columns.
        cells: One `bytes` object for each row.
        legend: The meaning of each symbol.
        column_notes: A second heading for each column, such as "87%".
        row_ids: The agent id of each row.
        min_width: The width that it keeps when another part is beside it; 0 for the default.
        fills_pane: Whether it grows into a ruled table if all rows and columns fit. Its cells then show their meanings,
            except for dim ones.
        is_selectable: Whether the user can select its cells. `cell_names` returns the row and the column of a selected
            cell.
    """

    title: str
    rows: tuple[str, ...]
    columns: tuple[str, ...]
    cells: tuple[bytes, ...]
    legend: tuple[MatrixCell, ...]
    column_notes: tuple[str, ...] = ()
    row_ids: tuple[int, ...] = ()
    min_width: int = 0
    fills_pane: bool = False
    is_selectable: bool = False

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
    """A titled block of text, with a tone for each line.

    Attributes:
        title: The heading of the part.
        lines: Each line, with its tone.
        dialog_lines: In the details of an item: what `enter` shows in a dialog.
    """

    title: str
    lines: tuple[tuple[str, Tone], ...]
    dialog_lines: tuple[tuple[str, Tone], ...] = ()

    is_text: ClassVar[bool] = True
    yields_to_details: ClassVar[bool] = True

    def text_lines(self) -> tuple[str, ...]:
        """Return the title and the lines, without their tones."""
        return self.title, *[text for text, _ in self.lines]


class BarRow(Struct, frozen=True):
    """A bar of a bar chart.

    Attributes:
        name: The name that is shown.
        value: The length of the bar.
        text: The formatted value.
        about: A remark after the value.
        agent: The agent whose colour the bar has if its tone is "plain"; −1 for none.
        tone: Its colour.
        grows: The value is still increasing.
    """

    name: str
    value: float
    text: str
    about: str = ""
    agent: int = -1
    tone: Tone = "plain"
    grows: bool = False


class Bars(MainViewPart, frozen=True):
    """A horizontal bar chart, with the most important rows first.

    Attributes:
        title: The heading of the part.
        rows: The bars.
        note: Shown beside the title.
        full: The value of a full-length bar; 0 for the largest value.
        others: The number of rows that are not included.
    """

    title: str
    rows: tuple[BarRow, ...]
    note: str = ""
    full: float = 0.0
    others: int = 0

    guide: ClassVar[ChartGuide] = chart_guides.BAR_CHART


class BarSegment(Struct, frozen=True):
    """A segment of a stacked bar. If it belongs to an agent, its name is its selection key.

    Attributes:
        name: The name that is shown.
        value: Its amount.
        agent: The agent whose colour it has; −1 for none.
        mark: A short form of the name for a narrow segment, such as "3" for "miner-3".
        side: The label of its side of a partition, as in the Agents pane.
        is_faulty: Whether the agent is Byzantine. Its segment then has a `☠`, and comes first.
    """

    name: str
    value: float
    agent: int = -1
    mark: str = ""
    side: str = ""
    is_faulty: bool = False


class StackedBar(MainViewPart, frozen=True):
    """A bar that divides a total among its segments. The segments of each side of a partition are drawn together.

    Each side has a bracket with its total. Unless the bar is the first part, it takes the last two rows of the view.

    Attributes:
        title: The heading of the part.
        segments: The parts of the total.
        threshold: A share of the total to mark, from 0 to 1, such as 0.5 for a majority.
        note: Shown above the bar if there is room.
    """

    title: str
    segments: tuple[BarSegment, ...]
    threshold: float | None = None
    note: str = ""

    is_traceable: ClassVar[bool] = False
    guide: ClassVar[ChartGuide] = chart_guides.STACKED_BAR
