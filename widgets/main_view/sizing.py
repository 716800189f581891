"""Divide a width or a height among parts of the main view."""

from engine.base.viewdata.main_view import MainViewPart
from widgets.main_view.registry import renderer_of
from widgets.main_view.shared.pictures import GAP
from widgets.main_view.shared.renderer import MIN_PART_HEIGHT, Parts

_WIDTH_BESIDE_FILLING_PART = 30  # of each other part; fixed, so that the filling part keeps its size as theirs changes


def min_width(part: MainViewPart) -> int:
    """Return the width below which `part` is unreadable."""
    rules = renderer_of(part).width
    return max(rules.minimum, rules.requested(part))


def min_height(part: MainViewPart) -> int:
    """Return the height below which `part` is not stacked with another part."""
    return renderer_of(part).height.minimum(part)


def column_widths(parts: Parts, width: int, height: int) -> list[int] | None:
    """Return the widths of `parts` side by side, or None if they do not fit."""
    rules = [renderer_of(part).width for part in parts]
    room = width - GAP * (len(parts) - 1)
    has_chart = any(rule.is_chart for rule in rules)
    wide_minimums = [rule.wide_minimum for rule in rules if rule.wide_minimum]
    minimums = [
        max(min_width(part), rule.wide_minimum if has_chart else 0) for part, rule in zip(parts, rules, strict=True)
    ]
    if sum(minimums) > room or (len(wide_minimums) > 1 and width < max(wide_minimums)):
        return None if len(parts) > 1 else [width]
    widths = []
    for part, rule, minimum, share in zip(parts, rules, minimums, _shares_of_width(parts, room), strict=True):
        maximum = max(min_width(part), rule.natural(part, height))
        if wide_minimums:
            maximum = min(maximum, rule.maximum_beside_wide)
        widths.append(min(maximum, max(minimum, share)))
    while sum(widths) > room:
        widest = max(range(len(parts)), key=lambda index: widths[index] - minimums[index])
        widths[widest] -= 1
    growth = max(rule.growth for rule in rules)
    growing = [index for index, rule in enumerate(rules) if rule.growth == growth] if growth else [len(parts) - 1]
    extra, remainder = divmod(room - sum(widths), len(growing))
    for rank, index in enumerate(growing):
        widths[index] += extra + (rank < remainder)
    return widths


def _shares_of_width(parts: Parts, room: int) -> list[int]:
    """Return equal shares of `room`, unless a part fills the row: then it gets what the others leave."""
    filling = next((part for part in parts if renderer_of(part).width.fills_row(part)), None)
    if filling is None:
        return [room // len(parts)] * len(parts)
    rest = room - _WIDTH_BESIDE_FILLING_PART * (len(parts) - 1)
    return [rest if part is filling else _WIDTH_BESIDE_FILLING_PART for part in parts]


def stack_heights(parts: Parts, height: int) -> list[int]:
    """Return the heights of stacked `parts`, with 0 for each that does not fit.

    Later parts are dropped first, except for a final text part, which holds the details of the selection.
    """
    count = 1
    used = min_height(parts[0])
    while count < len(parts) and used + 1 + min_height(parts[count]) <= height:
        used += 1 + min_height(parts[count])
        count += 1
    shown = list(range(count))
    if count < len(parts) and parts[-1].is_text and height >= 2 * MIN_PART_HEIGHT:
        count = max(2, count)
        shown = [*range(count - 1), len(parts) - 1]
    share, remainder = divmod(height, count)
    heights = [share + (shown.index(index) < remainder) if index in shown else 0 for index in range(len(parts))]
    for index in shown[1:]:  # the first part lends its spare lines; one line of each later part is its rule
        lent = max(0, min(1 + min_height(parts[index]) - heights[index], heights[0] - min_height(parts[0])))
        heights[index] += lent
        heights[0] -= lent
    return heights
