"""Where the dots are on an arrow. Positions run from 0 at the sender to 1 at the receiver."""

from typing import NamedTuple

from engine.base.duration import NEVER
from engine.base.viewdata.passages import DROPPED, Passage
from widgets.messages.flow.arrow_traffic import ArrowTraffic
from widgets.messages.traffic.trails import LOSS_POSITION

MAX_DOTS = 3  # in the time of one flight
_STEPS_OF_SWEEP = 8  # frames in which a dot crosses an arrow whose messages are too fast to follow


class Dot(NamedTuple):
    """A `message` at a `position`."""

    position: float
    message: Passage

    @property
    def is_dropped(self) -> bool:
        return self.message.fate in DROPPED


def dots_of(traffic: ArrowTraffic, now: int, min_flight: int) -> list[Dot]:
    """Return the messages in flight at `now` (µs). Of those that were sent at about the same time, one gets a dot.

    A flight takes at least `min_flight` (µs) on the screen, so that a viewer can follow a hop of one or two frames.
    """
    dots: dict[int, Dot] = {}
    messages = [*traffic.ended_between(now - min_flight, NEVER), *traffic.moving]
    longest = max([min_flight, 1, *[one.due - one.sent for one in messages]])
    period = 1 << (longest // MAX_DOTS).bit_length()  # a power of two, so that it rarely changes between frames
    ranks: dict[int, tuple[bool, int]] = {}  # of each dot; the first message that is not dropped has the lowest
    for message in messages:
        slot, rank = message.sent // period, (message.fate in DROPPED, message.sent)
        if slot in ranks and ranks[slot] <= rank:
            continue
        flight = max(min_flight, message.due - message.sent)
        position = (now - message.sent) / flight if flight else 1.0
        if position > 1 or message.is_past or (message.fate in ("lost", "cut") and position > LOSS_POSITION):
            continue
        dots[slot], ranks[slot] = Dot(position, message), rank
    return list(dots.values())


def sweeping_dot(traffic: ArrowTraffic, since: int, frame: int) -> list[Dot]:
    """Return one dot that moves with each `frame`, if a message has been in flight after the time `since` (µs)."""
    if traffic.last_time <= since:
        return []
    message = traffic.last or traffic.moving[0]
    return [Dot((frame % _STEPS_OF_SWEEP + 0.5) / _STEPS_OF_SWEEP, message)]
