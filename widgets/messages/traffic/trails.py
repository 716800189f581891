"""The rule by which messages move. A trail depends only on the message, the moment and the speed.

Positions run from 0 at the sender to 1 at the receiver. The head of a trail is where the message is. Its tail follows
for `GLOW_S` of real time, so that a hop of one or two frames is still seen, and so is its direction.
"""

from typing import NamedTuple

from engine.base.duration import SECOND
from engine.base.viewdata.passages import DROPPED, Passage

GLOW_S = 0.5
MAX_TRAIL_SPEEDUP = 8
"""From this multiple of the default speed on, single messages are not drawn."""
LOSS_POSITION = 0.5
"""Where a message stops that the network loses. One that its receiver drops travels the whole way."""


class Pace(NamedTuple):
    """How messages are drawn at a speed."""

    glow: int  # the virtual µs for which a trail remains after its message has ended
    is_too_fast: bool = False  # for single messages to be followed

    @classmethod
    def at(cls, speed: float | None, default_speed: float, *, is_paused: bool) -> Pace:
        """Return the pace for `speed`, where None is max speed. A paused run always has trails."""
        if speed is None or speed >= MAX_TRAIL_SPEEDUP * default_speed:
            return cls.at(default_speed, default_speed, is_paused=True)._replace(is_too_fast=not is_paused)
        return cls(max(1, round(GLOW_S * speed * SECOND)))


class Trail(NamedTuple):
    """The visible part of a message's way. `has_stopped` is whether the head has reached the end of that way."""

    message: Passage
    tail: float
    head: float
    has_stopped: bool

    @property
    def is_dropped(self) -> bool:
        """Whether the message has been dropped, or will be."""
        return self.message.fate in DROPPED


def trail_of(message: Passage, now: int, glow: int, loss_position: float = LOSS_POSITION) -> Trail | None:
    """Return the trail of `message` at the time `now` (µs), or None if it has faded."""
    age, flight = now - message.sent, message.due - message.sent
    if age >= flight + glow:
        return None
    end = loss_position if message.fate in ("lost", "cut") else 1.0
    progress = 1.0 if message.index or age > flight else age / max(1, flight)
    has_stopped = bool(message.index) or (end < 1 and progress >= end)
    return Trail(message, end * age / (flight + glow), min(end, progress), has_stopped)
