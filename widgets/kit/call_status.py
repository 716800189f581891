"""The glyph and the tone of each status of a call, and the marks of its row."""

from typing import NamedTuple

from engine.base.tone import Tone
from engine.base.viewdata.main_view import CallRow, CallStatus

STATUS: dict[CallStatus, tuple[str, Tone]] = {
    "pending": ("◌", "accent"),
    "ok": ("✓", "good"),
    "error": ("✗", "bad"),
    "no reply": ("✕", "bad"),
    "cancelled": ("⊘", "warn"),
    "sent": ("→", "dim"),
    "open": ("◌", "dim"),
}


class Mark(NamedTuple):
    """Something special about a call. A narrow row shows only the `glyph`, and the legend gives its `meaning`."""

    glyph: str
    text: str
    meaning: str
    tone: Tone


def marks_of(row: CallRow) -> list[Mark]:
    marks = []
    if row.fault:
        marks.append(Mark("◆", row.fault, "fault", "warn"))
    if row.attempt > 1:
        marks.append(Mark("↻", f"retry {row.attempt - 1}", "retry", "warn"))
    if row.progress:
        marks.append(Mark("◐", row.progress, "progress", "blue"))
    if row.status != "sent" and row.standard_error:
        marks.append(Mark("≡", "stderr", "standard error", "blue"))
    if row.parent and not row.depth:
        marks.append(Mark("○", "no parent", "parent not received", "dim"))
    return marks
