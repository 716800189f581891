"""Computes the regions of the panes, and of the borders between them, from a division of the screen."""

from collections.abc import Mapping, Sequence
from itertools import accumulate, pairwise
from typing import NamedTuple

from textual.geometry import Region, Size

from app.ui.screens.live.layout.layout_presets import MAIN_VIEW, Division

MIN_PANE_SIZE = Size(20, 3)  # without the rows of the frame
MIN_MAIN_VIEW_SIZE = Size(40, 6)

Sizes = Mapping[str, Sequence[int]]
"""The lengths that the user gave to the parts of each division, by the `size_key` of that division."""


class Border(NamedTuple):
    """The boundary between two parts of a division. `region` is the area that the mouse can drag."""

    path: str  # of the division
    part_before: int  # the index of the part above or left of the border
    region: Region
    is_vertical: bool
    lengths: tuple[int, ...]  # of all parts of the division
    min_lengths: tuple[int, ...]


class PaneLayout(NamedTuple):
    """The region of each pane by its number, and the borders between the panes, innermost first."""

    regions: dict[int, Region]
    borders: list[Border]


def size_key(path: str, parts: int) -> str:
    """Return the key of a division's lengths. The panes that share a path differ in number between arrangements."""
    return f"{path}/{parts}"


def chosen_lengths(sizes: Sizes, path: str, parts: int) -> Sequence[int]:
    """Return the lengths that the user gave to a division, if any. Releases before 2.0.0 stored them by path alone."""
    lengths = sizes.get(size_key(path, parts)) or sizes.get(path, ())
    return lengths if len(lengths) == parts else ()


def lay_out(
    division: Division, region: Region, sizes: Sizes, frame: int, path: str = "", *, is_row: bool = False
) -> PaneLayout:
    """Divide `region` among the panes of `division`, whose frames take `frame` rows each.

    `is_row` is whether its parts lie side by side.
    """
    shares = chosen_lengths(sizes, path, len(division)) or [share for share, _ in division]
    min_sizes = [_min_size(part, frame, is_row=not is_row) for _, part in division]
    min_lengths = tuple([size.width if is_row else size.height for size in min_sizes])
    lengths = divide(region.width if is_row else region.height, shares, min_lengths)
    regions: dict[int, Region] = {}
    inner_borders: list[Border] = []
    borders: list[Border] = []
    x, y, width, height = region
    for index, ((_, part), length) in enumerate(zip(division, lengths, strict=True)):
        part_region = Region(x, y, length, height) if is_row else Region(x, y, width, length)
        if isinstance(part, int):
            regions[part] = part_region
        else:
            inner = lay_out(part, part_region, sizes, frame, f"{path}{index}", is_row=not is_row)
            regions |= inner.regions
            inner_borders += inner.borders
        if index:
            # The handle consists of the edges that the two panes turn to each other.
            handle = Region(x - 1, y, 2, height) if is_row else Region(x, y + 1 - frame, width, frame)
            borders.append(Border(path, index - 1, handle, is_row, tuple(lengths), min_lengths))
        if is_row:
            x += length
        else:
            y += length
    return PaneLayout(regions, inner_borders + borders)


def _min_size(part: int | Division, frame: int, *, is_row: bool) -> Size:
    """Return the smallest size of a pane or of a division."""
    if isinstance(part, int):
        return (MIN_MAIN_VIEW_SIZE if part == MAIN_VIEW else MIN_PANE_SIZE) + Size(0, frame)
    widths, heights = zip(*[_min_size(inner, frame, is_row=not is_row) for _, inner in part], strict=True)
    return Size(sum(widths), max(heights)) if is_row else Size(max(widths), sum(heights))


def divide(total: int, shares: Sequence[int], min_lengths: Sequence[int]) -> list[int]:
    """Split `total` cells in proportion to `shares`, giving each part its minimum length if there is room."""
    if sum(min_lengths) >= total:
        return _split(total, min_lengths)
    fixed: dict[int, int] = {}
    while True:
        flexible = [index for index in range(len(shares)) if index not in fixed]
        split = _split(total - sum(fixed.values()), [shares[index] for index in flexible])
        lengths = dict(zip(flexible, split, strict=True))
        too_short = {index: min_lengths[index] for index, length in lengths.items() if length < min_lengths[index]}
        if not too_short:
            lengths |= fixed
            return [lengths[index] for index in range(len(shares))]
        fixed |= too_short


def _split(total: int, shares: Sequence[int]) -> list[int]:
    ends = [total * end // sum(shares) for end in accumulate(shares)]
    return [end - start for start, end in pairwise([0, *ends])]


def lengths_after_move(border: Border, cells: int) -> tuple[int, ...]:
    """Return the lengths of a division after `border` has moved by `cells`, or as far as the minimum lengths allow."""
    lengths = list(border.lengths)
    before = border.part_before
    after = before + 1
    furthest_back = min(0, border.min_lengths[before] - lengths[before])
    furthest_forward = max(0, lengths[after] - border.min_lengths[after])
    cells = max(furthest_back, min(cells, furthest_forward))
    lengths[before] += cells
    lengths[after] -= cells
    return tuple(lengths)
