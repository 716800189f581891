"""Count the messages of a lane: its history, how many were lost or held, and whether it has stopped or appeared."""

from collections.abc import Iterable, Sequence
from itertools import chain
from typing import NamedTuple

from engine.base.duration import NEVER
from engine.base.viewdata.passages import DROPPED, Lane, Passage
from widgets.messages.traffic.window import BARS, RateWindow, between

MIN_SILENT_BARS = 3
"""A lane has not stopped, and is not new, unless it was silent for this many bars."""
RECENT_BARS = 2 * BARS
"""A lane is recent for this many bars after its last message."""
MIN_FOR_SHARE = 5
"""Fewer messages have no share, because a partial loss would often look total."""
_MIN_ACTIVE_BARS = 3  # with fewer, the messages were a burst, which ends without a cause
_MAX_CHANCE = 0.02  # that a lane which has not stopped has a gap of that length


class Reading(NamedTuple):
    """The numbers of one or more lanes in a window."""

    counted: Sequence[Passage]
    missed: Sequence[Passage]  # those of them that were lost or are held
    delivered: Sequence[int]  # in each bar
    lost: Sequence[int]  # in each bar
    is_recent: bool = False
    is_silent: bool = False  # for `MIN_SILENT_BARS`, however short the window is
    has_stopped: bool = False
    is_new: bool = False

    def main_outcome(self) -> tuple[str, list[Passage]]:
        """Return `lost` or `held`, whichever applies to more messages, and those messages."""
        lost = [one for one in self.missed if one.fate != "held"]
        if 2 * len(lost) >= len(self.missed):
            return "lost", lost
        return "held", [one for one in self.missed if one.fate == "held"]


def after_stops(lanes: Sequence[Lane], window: RateWindow) -> RateWindow:
    """Shorten the window to exclude the last messages of lanes that have stopped, so that the rates add up.

    If no message would be left, keep the window, whose losses may explain the silence.
    """
    stops = [lane.ended[-1].due for lane in lanes if has_stopped(lane, window)]
    if not stops:
        return window
    shortened = window.after(max(stops))
    return shortened if any(shortened.select(lane.ended) for lane in lanes) else window


def read_lane(lane: Lane, window: RateWindow) -> Reading:
    """Count the messages of `lane`."""
    counted = window.select(lane.ended)
    first, bar = window.bar_starts.start, window.bar
    failed = [one for one in between(lane.ended, first, window.end) if one.fate != "arrived"]
    delivered, lost = window.count_by_bar(lane.ended), [0] * BARS
    for message in between(failed, first, window.tick):
        index = (message.due - first) // bar
        delivered[index] -= 1
        lost[index] += message.fate in DROPPED and not message.is_past
    is_recent = bool(lane.moving) or lane.ended[-1].due >= window.tick - RECENT_BARS * bar
    return Reading(
        counted=counted,
        missed=[one for one in window.select(failed) if not one.is_past],
        delivered=delivered,
        lost=lost,
        is_recent=is_recent,
        is_silent=not lane.moving and lane.ended[-1].due <= window.tick - MIN_SILENT_BARS * bar,
        has_stopped=has_stopped(lane, window),
        is_new=is_recent and _is_new(lane, window),
    )


def combine(readings: Sequence[Reading]) -> Reading:
    """Return the sum of one or more readings."""
    if len(readings) == 1:
        return readings[0]
    running = [one for one in readings if not one.has_stopped]
    return Reading(
        counted=list(chain.from_iterable([one.counted for one in readings])),
        missed=[message for one in readings for message in one.missed],
        delivered=list(map(sum, zip(*[one.delivered for one in readings], strict=True))),
        lost=list(map(sum, zip(*[one.lost for one in readings], strict=True))),
        is_recent=any(one.is_recent for one in readings),
        is_silent=all(one.is_silent for one in readings),
        has_stopped=len(running) < len(readings) and all(one.is_silent and not one.counted for one in running),
        is_new=all(one.is_new for one in readings),
    )


def has_stopped(lane: Lane, window: RateWindow) -> bool:
    """Return whether the lane fell silent during a fault, for longer than its earlier gaps explain.

    A minor type, such as a registration, is sent only when it is needed, so its silence is normal. So is that of a
    type that only the faults have brought about.
    """
    if lane.moving or lane.is_minor or not window.changed_at or window.disturbed_at == NEVER:
        return False
    last, bar = lane.ended[-1].due, window.bar
    silent_bars = (window.tick - last) // bar
    follows_change = window.disturbed_at - MIN_SILENT_BARS * bar <= last <= window.changed_at + RECENT_BARS * bar
    if silent_bars < MIN_SILENT_BARS or not follows_change or _was_silent_before(lane, window, window.disturbed_at):
        return False
    known_bars = min(BARS, max(0, last - window.retained_from) // bar + 1)
    active_bars = len({(last - one.due) // bar for one in between(lane.ended, last + 1 - known_bars * bar, last + 1)})
    chance_of_gap = 1 - active_bars / (known_bars + 1)
    return active_bars >= _MIN_ACTIVE_BARS and chance_of_gap**silent_bars < _MAX_CHANCE


def _is_new(lane: Lane, window: RateWindow) -> bool:
    """Return whether the lane has appeared during a fault, since the last change. One that has resumed is not new."""
    if window.disturbed_at == NEVER or _messages_before(lane, window, window.disturbed_at):
        return False
    changed_at = window.changed_at
    return _was_silent_before(lane, window, changed_at) and bool(between(lane.ended, changed_at, window.end))


def _was_silent_before(lane: Lane, window: RateWindow, time: int) -> bool:
    """Return whether the lane is known to have had no message for some bars before `time` (µs)."""
    known_bars = (time - window.retained_from) // window.bar
    return known_bars >= (BARS if window.retained_from else MIN_SILENT_BARS) and not _messages_before(
        lane, window, time
    )


def _messages_before(lane: Lane, window: RateWindow, time: int) -> Sequence[Passage]:
    return between(lane.ended, time - BARS * window.bar, time)


def format_share(part: int, total: int) -> str:
    """Return `all`, or a percentage that is never rounded to none or to all."""
    if part == total:
        return "all"
    percent = round(100 * part / total)
    return f"{min(99, percent)}%" if percent else "<1%"


def outcome_of(missed: Iterable[Passage]) -> str:
    """Return `lost`, `held` or `lost or held` for some messages that have not arrived."""
    outcomes = {"held" if one.fate == "held" else "lost" for one in missed}
    return outcomes.pop() if len(outcomes) == 1 else "lost or held"


def outcome_ink(outcome: str) -> str:
    """Return the ink of a text about messages that have this `outcome_of`."""
    return "warn" if outcome == "held" else "bad"
