"""Draw message deliveries. Attempts go down from the sender's line to the receiver's, and acks go back up.

This shows why a message is delivered twice, and what each end can know. All deliveries start at the left, so that they
can be compared. The time axis has a square-root scale, because messages are fast and ack timeouts are long.
"""

import math
from typing import NamedTuple

from engine.base.duration import brief_duration
from engine.base.viewdata.main_view import Journey, Journeys, Stay
from engine.base.viewdata.passages import DROPPED, Passage
from widgets.kit.sheet import Sheet
from widgets.kit.text import clean, clip
from widgets.kit.viewport import CAUSE_INK, Hotspot, Picture, Viewport
from widgets.main_view.shared.renderer import (
    Primary,
    Renderer,
    Width,
)

MIN_WIDTH = 40
_MAX_OUTCOME_WIDTH = 27  # and at most a third of the width
_MAX_NAME_WIDTH = 12
_CONTENTS_WIDTH = 18  # fixed, so that the axis stays in place
_MIN_WIDTH_FOR_CONTENTS = 90
_MIN_JOURNEYS = 5  # journeys get more than two rows each only if this many still fit
_MAX_JOURNEY_ROWS = 7
_AXIS_HEADROOM = 1.1  # the axis is at least this many times as long as the longest journey
_MIN_ARROW_WIDTH = 3
_LEGEND = "╰─▶1 message, first delivery   ╭─▶✓ ack   ┈ awaiting ack   ✕ lost"
_BRIEF_LEGEND = "╰─▶1 delivery  ╭─▶✓ ack  ┈ awaiting ack  ✕ lost"
_TICKS_MS = (1, 2, 5, 10, 20, 50, 100, 200, 500, *[1_000 * 2**power for power in range(9)])


class _TimeScale(NamedTuple):
    """A square-root scale of `width` columns for `window` µs from `start` on."""

    start: int
    window: int
    width: int

    def x(self, time: int) -> int:
        """Return the column of `time`."""
        return int(math.sqrt(max(0, time - self.start) / self.window) * self.width)


class _Label(NamedTuple):
    """A text at a position in the drawing area."""

    x: int
    y: int
    text: str
    ink: str


def owner_of(part: Journeys, key: str) -> int | None:
    """Return the id of the sender of the delivery `key`, or None."""
    return next((journey.source for journey in part.journeys if journey.key == key), None)


def draw(part: Journeys, width: int, height: int, viewport: Viewport) -> Picture:
    """Draw the journeys that fit, the latest on top."""
    sheet = Sheet(width, height)
    top = _draw_shares(sheet, part, width, height)
    rows = height - top - 1
    if rows < 2 or width < MIN_WIDTH // 2:
        return Picture(sheet.lines(), [])
    if not part.journeys:
        since = "recently" if any(share.count for share in part.shares) else "yet"
        sheet.put(0, top + rows // 2, f"no messages sent {since}".center(width), "dim")
    pitch = max(2, min(_MAX_JOURNEY_ROWS, rows // max(1, min(_MIN_JOURNEYS, len(part.journeys)))))
    receiver_offset = max(1, pitch - 2)
    candidates = [journey for journey in part.journeys if journey.key not in viewport.displaced] or part.journeys
    shown = sorted(candidates[: (rows + pitch - receiver_offset - 1) // pitch], key=lambda journey: -journey.begun)
    names = [clean(name) for journey in shown for name in (journey.sender, journey.receiver)]
    name_width = min(_MAX_NAME_WIDTH, max(map(len, names), default=0))
    shows_contents = width >= _MIN_WIDTH_FOR_CONTENTS and any(any(journey.contents) for journey in part.journeys)
    left = name_width + 1 + (_CONTENTS_WIDTH + 1 if shows_contents else 0)
    outcome_width = min(_MAX_OUTCOME_WIDTH, width // 3)
    axis_width = width - left - outcome_width - 2
    window = _axis_duration(part)
    marks: list[_Label] = []
    items = []
    for index, journey in enumerate(shown):
        y = pitch * index
        is_selected = journey.key == viewport.selected
        scale = _TimeScale(journey.begun, window, axis_width - _MIN_ARROW_WIDTH)
        if pitch == 2 and index % 2:
            sheet.set_background(0, top + y, width, 2, "plain~4")
        _shade_outages(sheet, part, journey, scale, left, top + y, receiver_offset + 1)
        marks += _journey_labels(journey, scale, part.now, y, y + receiver_offset, is_selected=is_selected)
        if is_selected:
            marks += _cause_numbers(journey, scale, viewport, y, y + receiver_offset)
        sent, returned = journey.contents
        for row, name, content in ((y, journey.sender, sent), (y + receiver_offset, journey.receiver, returned)):
            is_highlighted = is_selected or name == viewport.selected
            sheet.put(0, top + row, clip(clean(name), name_width), "chosen!" if is_highlighted else "plain")
            if shows_contents:
                sheet.put(name_width + 1, top + row, clip(clean(content), _CONTENTS_WIDTH), "dim")
        sheet.put(width - outcome_width, top + y, clip(journey.outcome, outcome_width), f"{journey.tone}!")
        sheet.put(width - outcome_width, top + y + 1, _shorten_reason(journey.why, outcome_width), "dim")
        items.append(Hotspot(top + y, 0, name_width, journey.key))
    for mark in marks:
        if mark.x < axis_width:
            sheet.put(left + mark.x, top + mark.y, mark.text[: axis_width - mark.x], mark.ink)
    _draw_axis(sheet, _TimeScale(0, window, axis_width - _MIN_ARROW_WIDTH), left, axis_width, top + rows)
    if len(shown) < sum(share.count for share in part.shares) and outcome_width >= 16:
        sheet.put(width - 9, top + rows, f"{len(shown)} shown".rjust(9), "dim")
    return Picture(sheet.lines(), items)


def _draw_shares(sheet: Sheet, part: Journeys, width: int, height: int) -> int:
    """Draw the counts of all outcomes, with a stacked bar and the legend if they fit. Return the rows used."""
    total = sum(share.count for share in part.shares)
    if height < 5 or not total:
        return 0
    row = int(height >= 12)
    x = 0
    for share in part.shares:  # the dim count of pending messages is shown even at 0, or it would flicker
        text = f"{share.glyph} {share.count:,} {share.text}"
        if (share.count or share.tone == "dim") and x + len(text) <= width:
            sheet.put(x, row, share.glyph, share.tone)
            sheet.put(x + 2, row, text[2:], "dim" if share.tone == "dim" else "title!")
            x += len(text) + 3
    counted = 0
    for share in part.shares if row else ():
        start = round(counted * width / total)
        counted += share.count
        sheet.put(start, 0, share.glyph * (round(counted * width / total) - start), f"{share.tone}~2")
    has_legend_row = height >= 16 or (height >= 8 and (height - row) % 2 == 1)  # journeys cannot use an odd row
    for legend in (_LEGEND, _BRIEF_LEGEND):
        if x + len(legend) < width:
            sheet.put(width - len(legend), row, legend, "dim")
            break
        if has_legend_row and len(legend) <= width:
            sheet.put(0, row + 1, legend, "dim")
            break
    return row + 1 + has_legend_row


def _shorten_reason(text: str, width: int) -> str:
    """Fit `text` into `width` cells by dropping everything from its colon on."""
    return text if len(text) <= width else clip(text.partition(":")[0], width)


def _end_time(part: Journeys, journey: Journey) -> int:
    """Return the time of a journey's last event, or the current time if it has not ended."""
    ends = [stay.end for stay in (journey.kept, *journey.stays) if stay is not None]
    return part.now if -1 in ends else max([*ends, *[message.due for message in journey.passages]])


def _axis_duration(part: Journeys) -> int:
    """Return the length of the axis in µs: a round value above the longest journey, and at most `part.window`."""
    longest = max([part.longest, *[_end_time(part, journey) - journey.begun for journey in part.journeys]])
    spans = [1_000 * tick_ms for tick_ms in _TICKS_MS]
    return next((span for span in spans if longest * _AXIS_HEADROOM <= span < part.window), part.window)


def _shade_outages(
    sheet: Sheet, part: Journeys, journey: Journey, scale: _TimeScale, left: int, y: int, height: int
) -> None:
    """Tint the parts of a journey that overlap a crash or a partition."""
    end_time = _end_time(part, journey)
    for outage in part.outages:
        start = scale.x(outage.start)
        stop = min(scale.width, scale.x(end_time if outage.end < 0 else min(end_time, outage.end)))
        sheet.set_background(left + start, y, stop - start, height, f"{outage.tone}~4")


def _journey_labels(
    journey: Journey, scale: _TimeScale, now: int, sender_row: int, receiver_row: int, *, is_selected: bool
) -> list[_Label]:
    """Return the arrows between the sender's row and the receiver's, then the marks that are drawn over them."""
    lines: list[_Label] = []
    marks: list[_Label] = []
    if journey.kept is not None:
        end = min(scale.width, scale.x(now if journey.kept.end < 0 else journey.kept.end))
        lines.append(_Label(0, sender_row, "┈" * end, "chosen" if is_selected else f"{journey.kept.tone}~1"))
    deliveries = delivered_at = 0
    for message in journey.passages:
        is_attempt = message.source == journey.source
        is_lost = message.fate in DROPPED
        has_ended = message.due <= now and message.fate != "held"
        start = scale.x(message.sent) if is_attempt else max(delivered_at + 1, scale.x(message.sent))
        end = max(start + _MIN_ARROW_WIDTH, scale.x(min(now, message.due)))
        if is_attempt and has_ended and not is_lost:
            deliveries += 1
            delivered_at = end
        ink = "accent" if is_attempt else "good"
        head = "▶" if has_ended else "▷"
        if is_lost and has_ended:
            ink, head = "bad", "─"
        if is_selected:
            ink = "chosen!"
        source, target, corners = (sender_row, receiver_row, "╮╰") if is_attempt else (receiver_row, sender_row, "╯╭")
        lines.append(_Label(start, source, corners[0], ink))
        lines += [_Label(start, y, "│", ink) for y in range(sender_row + 1, receiver_row)]
        lines.append(_Label(start, target, corners[1] + "─" * min(scale.width, end - start - 2) + head, ink))
        if has_ended:
            marks.append(_result_label(message, end, target, deliveries if is_attempt else 0))
    stays = [_stay_label(stay, scale, now, receiver_row, delivered_at + 1) for stay in journey.stays]
    return [*lines, *marks, *stays]


def _cause_numbers(
    journey: Journey, scale: _TimeScale, viewport: Viewport, sender_row: int, receiver_row: int
) -> list[_Label]:
    """Return the step numbers of the causal trace, each where its attempt or ack was sent."""
    labels: list[_Label] = []
    for number, cause in viewport.numbered:
        x = max([scale.x(cause.sent), *[label.x + len(label.text) + 1 for label in labels]])
        labels.append(_Label(x, sender_row if cause.way[0] == journey.source else receiver_row, str(number), CAUSE_INK))
    return labels


def _result_label(message: Passage, x: int, y: int, delivery: int) -> _Label:
    """Return the mark at an arrow's end: a cross if it was lost, the `delivery` number, or a tick for an ack (0)."""
    if message.fate in DROPPED:
        return _Label(x, y, "✕ ", "bad!")
    return _Label(x, y, str(min(delivery, 9)) if delivery else "✓", "warn!" if delivery > 1 else "good!")


def _stay_label(stay: Stay, scale: _TimeScale, now: int, y: int, after: int) -> _Label:
    """Return a bar for the duration of `stay`, starting right of column `after`, with its text if that fits."""
    start = max(after + 1, scale.x(stay.start))
    length = max(1, scale.x(now if stay.end < 0 else stay.end) - start)
    text = f" {stay.text} " if length > len(stay.text) + 2 else ""
    fill, ink = ("▄", f"@{stay.agent}") if stay.agent >= 0 else ("░", stay.tone)
    return _Label(start, y, text + fill * (length - len(text)), ink)


def _draw_axis(sheet: Sheet, scale: _TimeScale, left: int, axis_width: int, y: int) -> None:
    """Draw the axis of the time since the first attempt."""
    sheet.put(left, y, "─" * axis_width, "faint")
    sheet.put(left, y, "┴sent", "dim")
    next_free = left + 7
    for tick_ms in _TICKS_MS:
        x = left + scale.x(1_000 * tick_ms)
        label = f"┴{brief_duration(1_000 * tick_ms)}"
        if x >= next_free and x + len(label) <= left + axis_width:
            sheet.put(x, y, label, "dim")
            next_free = x + len(label) + 4
    sheet.put(left + axis_width + 2, y, "elapsed", "dim")


RENDERER = Renderer(
    Journeys, draw, Width(MIN_WIDTH), primary=Primary(spans_width=True), owner_of=owner_of, competes_for_rows=True
)
