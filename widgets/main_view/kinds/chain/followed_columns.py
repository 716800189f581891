"""Choose the heights that the picture of a followed fork shows, and fold the others."""

from collections.abc import Collection, Sequence

from widgets.main_view.kinds.chain.columns import HeightColumn

FOLD_WIDTH = 5


def column_width(column: HeightColumn, pitch: int) -> int:
    """Return the distance from `column` to the next, in cells."""
    return FOLD_WIDTH if column.folded_count else pitch


def fit_columns(
    first: int, required: Collection[int], wanted: Sequence[int], pitch: int, room: int
) -> list[HeightColumn] | None:
    """Return columns from the height `first` on that fit into `room` cells, or None if the `required` heights do not.

    They show as many of the `wanted` heights as fit, the most important first.
    """

    def fitting(heights: Collection[int]) -> list[HeightColumn] | None:
        columns = _columns(first, heights)
        return columns if sum([column_width(column, pitch) for column in columns]) <= room else None

    shown = set(required)
    best = fitting(shown)
    for height in wanted if best else ():
        if columns := fitting({*shown, height}):
            best = columns
            shown.add(height)
    return best


def _columns(first: int, shown: Collection[int]) -> list[HeightColumn]:
    """Return a column for each of the heights `shown`, and one for each gap. A gap of one height shows it."""
    columns = []
    for height in sorted(shown):
        if height > first:
            columns.append(HeightColumn(first, height - 1))
        columns.append(HeightColumn(height, height))
        first = height + 1
    return columns
