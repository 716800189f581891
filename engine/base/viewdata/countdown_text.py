"""Formats the remaining time of a timer as a bar and as text."""

from math import ceil

from engine.base.duration import MILLISECOND, SECOND, brief_duration

REMAINING, HALF_CELL, ELAPSED = "━", "╸", "─"


def remaining_bar(remaining: int, full: int, width: int) -> str:
    """Return the bar for `remaining` µs, on a scale at which `full` µs take `width` cells."""
    whole_cells, half_cells = divmod(ceil(2 * width * max(0, remaining) / max(1, full, remaining)), 2)
    return REMAINING * whole_cells + HALF_CELL * half_cells


def format_remaining(remaining: int) -> str:
    """Format µs, rounded up, so that a timer that is still running never shows 0."""
    if remaining <= 0:
        return "0 s"
    if remaining < SECOND:
        return brief_duration(ceil(remaining / MILLISECOND) * MILLISECOND)
    return (
        f"{ceil(10 * remaining / SECOND) / 10:.1f} s" if remaining < 100 * SECOND else f"{ceil(remaining / SECOND)} s"
    )


def has_bar(text: str) -> bool:
    """Return whether `text` contains the bar of a countdown."""
    return any(glyph in text for glyph in (REMAINING, HALF_CELL, ELAPSED))
