"""The total rate in the title bar."""

from collections.abc import Sequence

from engine.base.viewdata.passages import Lane
from widgets.messages.traffic.window import RateWindow, between, two_digit_duration

_BARS = 3  # a longer window would contradict arrows that have stopped


def total_captions(lanes: Sequence[Lane], window: RateWindow) -> tuple[str, ...]:
    """Return the ways to give the rate of the messages that were delivered, lost or held, the longest first.

    Unlike those of the table, its window does not restart at a fault.
    """
    whole = window.across_changes(_BARS)
    count = sum([len(between(lane.ended, whole.start, whole.end)) for lane in lanes])
    span = f"last {two_digit_duration(whole.length)}"
    if not whole.has_rates:
        return (f"{count:,} so far",) if count and not whole.retained_from else ("",)
    if not count:
        return f"none arrived in the {span}", f"0 arrived, {span}", ""
    rate = whole.format_amount(count)
    return f"{rate} in the {span}", f"{rate}, {span}", rate
