"""The view data of the verdict on a fault."""

from __future__ import annotations

from typing import Literal

from msgspec import Struct

from engine.base.tone import Tone

RunState = Literal["stalled", "degraded", "recovered", "repaired"]
"""The state of a run after a fault. At 80 columns, the title bar of Metrics has nine cells for it."""


class RecoveryView(Struct, frozen=True):
    """The verdict on the latest faults.

    Attributes:
        start: The time from which the runs are compared, in µs.
        sentences: The worst effect of the faults with its number, at several lengths, the longest first.
        tone: The colour of the sentence.
        state: The word for the title bar; None if a fault is active, and there is neither harm nor a recovery.
    """

    start: int
    sentences: tuple[str, ...]
    tone: Tone
    state: RunState | None = None
