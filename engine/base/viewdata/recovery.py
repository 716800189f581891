"""The view data of the chart that Metrics draws after a fault."""

from __future__ import annotations

from typing import Literal

from msgspec import Struct

from engine.base.tone import Tone

RunState = Literal["stalled", "degraded", "recovered", "repaired"]
"""The state of a run after a fault. At 80 columns, the title bar of Metrics has nine cells for it."""


class ComparedValue(Struct, frozen=True):
    """A formatted value of the run and of the run without the fault. `is_much_worse` emphasizes it."""

    label: str
    own: str
    normal: str
    is_much_worse: bool


class RecoveryView(Struct, frozen=True):
    """The work of a run from a fault on, beside that of the run without the fault.

    Each tuple of strings has one text at several lengths, the longest first.

    Attributes:
        start: The time from which the chart counts, in µs.
        sentences: The worst effect of the faults, with its number.
        tone: The colour of the sentence.
        titles: What the chart counts, and over which time.
        unit: What the run's last value counts, for a chart that has no room for a title.
        own: The run's values at equal intervals. The last one is exact.
        normal: The same for the run without the fault; empty if luck exceeds the difference.
        normal_label: The name of that run.
        is_backlog: Whether the values are unfinished work or the length of a fork. Otherwise they are completed work.
        fault_times: The start and the end of each fault, as fractions of the chart's time.
        fault_labels: The fault and its duration.
        end_label: `now`, or the time at which the comparison has ended or waits for a late control run.
        undated_end_label: Replaces `end_label` if the title has no room for the time of the chart. A time beside the
            fault would then be read as that of the fault.
        values: The harms and the delay since `start`, and the waiting work. None if they are not compared.
        state: The word for the title bar; None if a fault is active, and there is neither harm nor a recovery.
    """

    start: int
    sentences: tuple[str, ...]
    tone: Tone
    titles: tuple[str, ...]
    unit: str
    own: tuple[float, ...]
    normal: tuple[float, ...]
    normal_label: str
    is_backlog: bool
    fault_times: tuple[tuple[float, float], ...]
    fault_labels: tuple[str, ...]
    end_label: str
    undated_end_label: str
    values: tuple[ComparedValue, ...] | None = None
    state: RunState | None = None
