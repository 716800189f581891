"""The harms that the sentence about a recovery can report, as data."""

from collections.abc import Sequence
from enum import Enum, auto
from typing import NamedTuple

from engine.runtime.observers.fault_spans import FaultSpan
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


class HarmPeriod(NamedTuple):
    """A `harm` that lies between the times `start` and `end` (µs), and the `faults` that it has followed."""

    harm: ReportedHarm
    start: int
    end: int
    faults: Sequence[FaultSpan]
    is_over: bool
    """Whether the harm has ended, or was measured earlier. The agents' present state then says nothing about it."""
