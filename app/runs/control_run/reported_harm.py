"""The harms that the sentence about a recovery can report, as data."""

from __future__ import annotations

from enum import Enum, auto
from typing import NamedTuple

from engine.runtime.observers.work_trail import HarmKind


class Measure(Enum):
    """The quantity that shows a harm."""

    VIOLATION = auto()
    FAILURES = auto()
    """The count of one `Harm` of the scenario."""
    OUTAGE = auto()
    FORK = auto()
    BACKLOG = auto()
    DELAY = auto()
    WORK = auto()
    """The units of completed work."""


class ReportedHarm(NamedTuple):
    """A `measure` in which the run is worse than its control. A violation has an `invariant`, and failures a `kind`."""

    measure: Measure
    invariant: str = ""
    kind: HarmKind = ("", "")
    is_past: bool = False
    """Whether it is the worst value of the chart, rather than the value at its end."""
