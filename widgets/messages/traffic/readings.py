"""The reading beside a lane: the share that is lost or held, how long it has been idle, or its rate.

A reading is taken at the last *tick*, a whole number of real seconds into the run at the current speed. Its text
therefore stays for a second, and depends only on the run, the moment and the speed.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Sequence
from operator import attrgetter
from typing import NamedTuple

from engine.base.duration import SECOND
from engine.base.viewdata.panes import NetworkView
from engine.base.viewdata.passages import DROPPED, LANE_EVENTS, Lane, Passage
from widgets.kit.text import Line, first_fitting

WINDOW_S = 20
"""A share counts the messages of this many real seconds, but none from before the last fault or repair."""
FORGET_S = 10
"""A lane has no share once it has lost or held nothing for this many real seconds."""
IDLE_S = 3
"""A lane is idle after this many real seconds without a message, or twice as many if it has a share."""
MIN_FOR_PERCENT = 10
"""Fewer messages are counted, as in `1 of 3 lost`."""
_EVENTS_PER_TICK = LANE_EVENTS // 4  # the lanes keep every message that a tick counted for this many more events
_BROADCAST_S = 2  # real seconds for which a partly delivered broadcast is left out of the share

_DUE, _INDEX = attrgetter("due"), attrgetter("index")


class ReadingWindow(NamedTuple):
    """The messages that a reading counts: those sent from `start` on that ended by `tick` (µs), after an event."""

    start: int
    tick: int
    after_event: int
    period: int  # between ticks: the virtual µs of a real second
    second: int  # the same, but no fewer than at the default speed

    @classmethod
    def of(cls, view: NetworkView, speed: float | None) -> ReadingWindow:
        """Return the window of the last tick at `speed`. Max speed, which is None, has the ticks of the default."""
        period = max(1, round((speed or view.default_speed) * SECOND))
        second = max(period, round(view.default_speed * SECOND))
        tick = view.now - view.now % period
        histories = [lane.ended for lane in view.lanes if lane.ended]
        newest = max([ended[-1].index for ended in histories], default=0)
        oldest = min([ended[0].index for ended in histories], default=0)
        counted = [ended[count - 1].index for ended in histories if (count := _ended_by(ended, tick))]
        last = max(counted, default=oldest)
        if newest - last > _EVENTS_PER_TICK:  # the run is so busy that the lanes have lost messages of that tick
            tick, last = view.now, newest
        start = max(view.changed_at, tick - WINDOW_S * second)
        return cls(start, tick, last - LANE_EVENTS + _EVENTS_PER_TICK, period, second)


def _ended_by(ended: Sequence[Passage], tick: int) -> int:
    """Return how many of these messages ended before `tick`. More events may follow at the tick itself."""
    return bisect_right(ended, tick - 1, key=_DUE)


class Reading(NamedTuple):
    """A lane's numbers at a tick. `missed` of `total` messages had the `outcome`, which is `lost` or `held`."""

    total: int = 0
    missed: int = 0
    outcome: str = ""
    silence: int = 0  # µs from the last message to the tick; 0 if there has been a newer one
    is_idle: bool = False
    rate: float = 0.0  # messages per virtual second


def read_lane(lane: Lane, window: ReadingWindow) -> Reading:
    """Count the messages of `lane` in `window`."""
    counted = _counted_messages(lane, window)
    failed = [message for message in counted if message.fate != "arrived"]
    outcome, missed = "lost", [message for message in failed if message.fate in DROPPED]
    forget_before = window.tick - FORGET_S * window.second
    if not missed or missed[-1].due < forget_before:
        outcome, missed = "held", [message for message in failed if message.fate == "held"]
    if not missed or missed[-1].due < forget_before:
        outcome, missed = "", []
    silence = 0 if lane.moving or not lane.ended else max(0, window.tick - lane.ended[-1].due)
    is_idle = silence >= IDLE_S * window.second * (2 if missed else 1)
    is_truncated = window.after_event > 0 and len(counted) > 1  # the period may then begin after `window.start`
    period = window.tick - (counted[0].sent if is_truncated else window.start)
    return Reading(len(counted), len(missed), outcome, silence, is_idle, len(counted) * SECOND / max(1, period))


def _counted_messages(lane: Lane, window: ReadingWindow) -> list[Passage]:
    """Return the messages of the window, oldest first. A broadcast counts whole, so that its share does not waver."""
    first = max(_ended_by(lane.ended, window.start), bisect_right(lane.ended, window.after_event, key=_INDEX))
    last = _ended_by(lane.ended, window.tick)
    since = window.tick - _BROADCAST_S * window.second
    unfinished = {(one.source, one.sent) for one in (*lane.ended[last:], *lane.moving) if one.sent >= since}
    return [
        one
        for one in lane.ended[first:last]
        if one.sent >= window.start
        and not one.is_past
        and (one.sent < since or (one.source, one.sent) not in unfinished)
    ]


def format_reading(reading: Reading, width: int, *, shows_rate: bool) -> Line:
    """Return the fullest text of a reading that fits in `width` cells; nothing for a lane that delivers everything."""
    if reading.is_idle:
        options, ink = [f"idle {text}" for text in format_duration(reading.silence)], "dim"
    elif reading.missed:
        options = [f"{share} {reading.outcome}" for share in _format_share(reading.missed, reading.total)]
        ink = "bad" if reading.outcome == "lost" else "warn"
    elif shows_rate and reading.total:
        options, ink = [_format_rate(reading.rate)], "plain"
    else:
        return []
    return first_fitting([[(text, ink)] for text in options], width, [])


def _format_share(part: int, total: int) -> list[str]:
    if total < MIN_FOR_PERCENT:
        return [f"{part} of {total}", f"{part}/{total}"]
    if part == total:
        return ["all"]
    percent = round(100 * part / total)
    return [f"{min(99, percent)}%" if percent else "<1%"]


def format_duration(micros: int) -> list[str]:
    """Round down to a whole number of the largest unit that keeps it informative."""
    if micros < SECOND:
        return [f"{micros // 1000}ms" if micros >= 1000 else f"{micros}µs", "<1s"]
    seconds = micros // SECOND
    if seconds < 100:
        return [f"{seconds}s"]
    return [f"{seconds // 60}m" if seconds < 6000 else f"{seconds // 3600}h", ">4d"]


def _format_rate(per_second: float) -> str:
    """Round to two digits, without decimals."""
    for factor, unit in (1, "s"), (60, "min"):
        if per_second * factor >= 1:
            return f"{float(f'{per_second * factor:.2g}'):.0f}/{unit}"
    return "<1/min"
