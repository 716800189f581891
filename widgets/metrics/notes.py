"""The notes below the metrics: the time that the recent values cover, and the part that luck plays."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from operator import attrgetter

from engine.base.viewdata.panes import MetricView
from widgets.kit.text import cells, clean, clip, wrap


def window_names(metrics: Sequence[MetricView]) -> list[str]:
    """Return the name of each recent window, such as `last 3s`. The sides of a side-by-side run have their own."""
    return list(dict.fromkeys([metric.window_name for metric in metrics if metric.window]))


def period_notes(metrics: Sequence[MetricView], width: int, free_rows: int, *, names_windows: bool) -> list[str]:
    """Return the lines that say which metrics cover the time since the fault and, with `names_windows`, each window.

    Only the name of a window may take more than the `free_rows`. The delays are then listed under their window.
    """
    recent = [metric for metric in metrics if metric.window and (names_windows or metric.since_fault)]
    by_window = _labels_by_period(recent, attrgetter("window_name")) if names_windows else {}
    for groups in (_labels_by_period(recent, attrgetter("period")), by_window):
        lines = [line for group in groups.items() for line in wrap(_note(*group), max(1, width))]
        if len(lines) <= free_rows:
            return lines
    return [_one_line_note(*group, width) for group in by_window.items()]


def _note(period: str, labels: Iterable[str]) -> str:
    return f"{period}: {', '.join(labels)}"


def _one_line_note(period: str, labels: Sequence[str], width: int) -> str:
    """Return the note in `width` cells: whole, or with the first word of each label, or else cut."""
    whole = _note(period, labels)
    brief = _note(period, dict.fromkeys([label.partition(" ")[0].removesuffix(":") for label in labels]))
    return brief if cells(brief) <= width < cells(whole) else clip(whole, width)


def _labels_by_period(metrics: Sequence[MetricView], period_of: Callable[[MetricView], str]) -> dict[str, list[str]]:
    labels: dict[str, list[str]] = {}
    for metric in metrics:
        labels.setdefault(period_of(metric), []).append(clean(metric.label))
    return labels


def luck_caveat(metrics: Sequence[MetricView]) -> tuple[str, ...]:
    """Return the warning that the values differ from those of the control run by chance, longest first, if any."""
    source = next((clean(metric.luck) for metric in metrics if metric.luck and metric.control), "")
    return (f"differences include {source} luck", f"includes {source} luck") if source else ()
