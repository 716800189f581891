"""The data of running timers, which several kinds of parts show."""

from msgspec import Struct

from engine.base.tone import Tone


class Countdown(Struct, frozen=True):
    """A running timer, in µs of virtual time. It has expired if nothing remains.

    Attributes:
        remaining: The time until it expires.
        duration: The time from its latest reset to its expiry.
    """

    remaining: int
    duration: int


class Wait(Struct, frozen=True):
    """A timer that progress depends on, and what happens when it expires.

    Attributes:
        texts: Its wordings, longest first. Each leads up to the remaining time, as in "if no heartbeat, election in".
            If the outcome has a condition, each wording names it.
        timer: The timer.
        tone: Its colour.
    """

    texts: tuple[str, ...]
    timer: Countdown
    tone: Tone = "warn"
