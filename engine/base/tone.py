"""Health and tone: the two enumerations that all views share."""

from __future__ import annotations

from enum import StrEnum
from typing import Literal


class Health(StrEnum):
    """An agent's health as the engine sees it. Panes show it as a glyph, never by colour alone."""

    UP = "up"
    SLOW = "slow"
    FROZEN = "frozen"
    CRASHED = "crashed"
    FAILED = "failed"  # its own code raised; the traceback is in the trace
    BYZANTINE = "byzantine"
    STARTING = "starting"
    DRAINING = "draining"


Tone = Literal["plain", "good", "bad", "warn", "accent", "dim", "blue", "violet", "rose"]
"""A semantic colour, which the theme maps to a real one. The last three have no meaning and only distinguish kinds."""
