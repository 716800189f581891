"""Progress and level bars, shared by the task board and the worker pool."""

from widgets.kit.glyphs import PROGRESS_DONE, PROGRESS_REMAINING


def clamp_fraction(value: float | None) -> float:
    """Clamp `value` to the range from 0 to 1. None and NaN give 0."""
    return min(1.0, max(0.0, value)) if value is not None and value == value else 0.0


def bar(value: float | None, width: int, full: str = PROGRESS_DONE, empty: str = PROGRESS_REMAINING) -> tuple[str, str]:
    """Return the filled and the empty part of a bar of `width` cells. Only 0 is drawn empty, and only 1 full."""
    fraction = clamp_fraction(value)
    width = max(0, width)
    filled = round(fraction * width)
    if fraction > 0:
        filled = max(1, filled)
    if fraction < 1:
        filled = min(width - 1, filled)
    filled = max(0, min(width, filled))
    return full * filled, empty * (width - filled)
