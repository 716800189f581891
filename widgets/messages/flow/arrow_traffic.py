"""The messages that each arrow stands for."""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from engine.base.duration import NEVER
from engine.base.viewdata.flow import FlowArrow
from engine.base.viewdata.passages import Lane, Passage
from widgets.messages.traffic.window import RateWindow, between

ACTIVE_BARS = 4
"""An arrow is in use, and shows a loss, for this many bars after the message."""


class ArrowTraffic(NamedTuple):
    """An `arrow`, and the `lanes` of its messages."""

    arrow: FlowArrow
    lanes: Sequence[Lane]

    @property
    def moving(self) -> list[Passage]:
        return [message for lane in self.lanes for message in lane.moving]

    @property
    def last(self) -> Passage | None:
        """The message that ended last."""
        return max([lane.ended[-1] for lane in self.lanes if lane.ended], key=_index, default=None)

    @property
    def last_time(self) -> int:
        """When the last message ended (µs); NEVER while one is in flight, and negative if none is known."""
        return max([NEVER if lane.moving else lane.ended[-1].due for lane in self.lanes], default=-NEVER)

    def is_in_use(self, window: RateWindow) -> bool:
        """Return whether a message is in flight, or has ended lately."""
        return self.last_time >= active_since(window)

    def ended_between(self, start: int, end: int) -> list[Passage]:
        """Return the messages that ended from `start` until before `end` (µs), by lane."""
        return [message for lane in self.lanes for message in between(lane.ended, start, end)]


def active_since(window: RateWindow) -> int:
    """Return the time (µs) from which messages are recent."""
    return window.tick - ACTIVE_BARS * window.bar


def traffic_of(arrows: Iterable[FlowArrow], lanes: Iterable[Lane]) -> list[ArrowTraffic]:
    """Return each of the `arrows` with its lanes."""
    by_label: dict[str, list[Lane]] = {}
    for lane in lanes:
        by_label.setdefault(lane.label, []).append(lane)
    return [
        ArrowTraffic(
            arrow,
            [
                lane
                for label in arrow.labels
                for lane in by_label.get(label, ())
                if lane.senders in arrow.senders.roles and lane.receivers in arrow.receivers.roles
            ],
        )
        for arrow in arrows
    ]


def _index(message: Passage) -> int:
    return message.index
