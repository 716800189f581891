"""Health and tone: the two enumerations that all views share."""

from enum import StrEnum
from typing import Literal


class Health(StrEnum):
    """An agent's health as the engine sees it. Panes show it as a glyph, never by colour alone.

    Attributes:
        UP: The agent runs normally.
        SLOW: The `slow` command has slowed its work.
        FROZEN: It is paused, and its messages wait until it resumes.
        CRASHED: It has crashed, and has not restarted.
        FAILED: Its own code raised an exception. The traceback is in the trace.
        BYZANTINE: It has a misbehaviour.
        STARTING: It is not yet ready for work. Only a scenario's views use this value.
        DRAINING: It finishes its work before it leaves. Only a scenario's views use this value.
    """

    UP = "up"
    SLOW = "slow"
    FROZEN = "frozen"
    CRASHED = "crashed"
    FAILED = "failed"
    BYZANTINE = "byzantine"
    STARTING = "starting"
    DRAINING = "draining"


Tone = Literal["plain", "good", "bad", "warn", "accent", "dim", "blue", "violet", "rose"]
"""A semantic colour, which the theme maps to a real one. The last three have no meaning and only distinguish kinds."""
