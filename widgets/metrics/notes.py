"""The notes below the metrics: the time that the recent values cover, and the part that luck plays."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from operator import attrgetter

from engine.base.viewdata.panes import MetricView
from widgets.kit.text import clean, clip, wrap


def window_names(metrics: Sequence[MetricView]) -> list[str]:
    """Return the name of each recent window, such as `last 3s`. The sides of a side-by-side run have their own."""
    return list(dict.fromkeys([metric.window_name for metric in metrics if metric.window]))


def period_notes(metrics: Sequence[MetricView], width: int, free_rows: int, *, names_windows: bool) -> list[str]:
    """Return the lines that say which metrics cover the time since the fault and, with `names_windows`, each window.

    Only the name of a window may take more than the `free_rows`. The delays are then listed under their window.
    """
    recent = [metric for metric in metrics if metric.window and (names_windows or metric.since_fault)]
    groups = _labels_by_period(recent, attrgetter("period"))
    if len(groups) > free_rows:
        groups = _labels_by_period(recent, attrgetter("window_name")) if names_windows else {}
    notes = [wrap(f"{period}: {', '.join(labels)}", max(1, width)) for period, labels in groups.items()]
    if sum(map(len, notes)) > max(free_rows, len(notes)):
        return [clip(f"{period}: {', '.join(_first_words(labels))}", width) for period, labels in groups.items()]
    return [line for note in notes for line in note]


def _labels_by_period(metrics: Sequence[MetricView], period_of: Callable[[MetricView], str]) -> dict[str, list[str]]:
    labels: dict[str, list[str]] = {}
    for metric in metrics:
        labels.setdefault(period_of(metric), []).append(clean(metric.label))
    return labels


def _first_words(labels: Sequence[str]) -> list[str]:
    return list(dict.fromkeys([label.partition(" ")[0].removesuffix(":") for label in labels]))


def luck_caveat(metrics: Sequence[MetricView]) -> tuple[str, ...]:
    """Return the warning that the values differ from those of the control run by chance, longest first, if any."""
    source = next((clean(metric.luck) for metric in metrics if metric.luck and metric.control), "")
    return (f"differences include {source} luck", f"includes {source} luck") if source else ()
