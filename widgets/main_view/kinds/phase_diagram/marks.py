"""Draw what the agents of a phase diagram have reached: votes, timers and log entries."""

from collections.abc import Sequence

from msgspec.structs import replace

from engine.base.viewdata.countdown_text import ELAPSED, format_remaining, remaining_bar
from engine.base.viewdata.main_view import Countdown
from engine.base.viewdata.main_view.phase_diagram import LaneState, LogEntry
from widgets.kit.glyphs import OMITTED
from widgets.kit.sheet import Sheet
from widgets.kit.text import Line, line_cells
from widgets.kit.viewport import Hotspot
from widgets.main_view.kinds.phase_diagram.plan import MAX_SQUARES
from widgets.main_view.shared.versions import tag_ink

VOTE, NO_VOTE = "■", "□"
_TIME_CELLS = len(" 999ms")
_MIN_BAR_CELLS = 3
_MAX_BAR_CELLS = 12
_ENTRY_INKS = {"executed": "plain/accent~1", "followed": "good!/reverse", "copied": "warn!/reverse", "missing": "bad!"}


def state_line(state: LaneState, need: int, width: int, *, has_words: bool) -> Line:
    """Return the votes of `state`, of the `need` of its phase, and its word or its timer, in about `width` cells."""
    if state.timer:
        votes = [] if state.have is None else state_line(replace(state, timer=None), need, width, has_words=False)
        return [*votes, *_timer_line(state.timer, width - line_cells(votes), state.tone)]
    ink = f"{tag_ink(state.version) if state.version else state.tone}!"
    if state.have is None:
        return [(f" {state.word} " if has_words else state.sign, f"{ink}/reverse" if state.version else ink)]
    vote_ink = ink if state.word or state.version else "warn!"
    if need > MAX_SQUARES:
        votes = [(f"{state.have}/{need}", vote_ink)]
    else:
        votes = [((state.version or VOTE) * state.have, vote_ink), (NO_VOTE * (need - state.have), "dim")]
    if not has_words:
        return [*votes, (state.sign, f"{state.tone}!")]
    if state.word:
        return [(" ", "plain"), *votes, (f" {state.word}", f"{state.tone}!")]
    return [(" ", "plain"), *votes, (f" {state.have} of {need} " if need <= MAX_SQUARES else " ", "warn")]


def _timer_line(timer: Countdown, width: int, tone: str) -> Line:
    has_time = width >= _MIN_BAR_CELLS + _TIME_CELLS
    cells = min(_MAX_BAR_CELLS, width - _TIME_CELLS if has_time else width)
    bar = remaining_bar(timer.remaining, timer.duration, cells)
    time = format_remaining(timer.remaining).rjust(_TIME_CELLS) if has_time else ""
    return [(bar, f"{tone}!"), (ELAPSED * (cells - len(bar)), "faint"), (time, f"{tone}!")]


def put_entries(sheet: Sheet, entries: Sequence[LogEntry], x: int, y: int, width: int) -> list[Hotspot]:
    """Draw the last `entries` that fit in `width` cells, or else those around the followed one and the last."""
    if not entries:
        return []
    size = len(f"[#{entries[-1].seq}]")
    count = max(1, (width + 1 - len(f"{OMITTED} ")) // (size + 1))
    followed = next((index for index, entry in enumerate(entries) if entry.state == "followed"), len(entries))
    first = max(0, min(len(entries) - count, followed - (count - 1) // 2))
    return _put_row(sheet, [*entries[first:-1][: count - 1], entries[-1]], x, y, size, has_names=False)


def put_log(sheet: Sheet, entries: Sequence[LogEntry], x: int, y: int, width: int) -> list[Hotspot]:
    """Draw the first entry and the last ones that fit, each with the name of its block."""
    size = len(f"+#{entries[-1].seq} abcd ")
    count = max(1, (width - len(OMITTED)) // (size + 1) - 1)
    return _put_row(sheet, [entries[0], *entries[1:][-count:]], x, y, size, has_names=True)


def _put_row(sheet: Sheet, entries: Sequence[LogEntry], x: int, y: int, size: int, *, has_names: bool) -> list[Hotspot]:
    items, previous = [], entries[0].seq
    for entry in entries:
        if entry.seq > previous + 1:
            sheet.put(x, y, f"{OMITTED} ", "dim")
            x += 2
        text = {"followed": "[#{}]", "copied": "+#{}"}.get(entry.state, " #{}").format(entry.seq)
        name = "?" if entry.state == "missing" else entry.name
        sheet.put(x, y, (f"{text} {name}" if has_names else text).ljust(size), _ENTRY_INKS[entry.state])
        items.append(Hotspot(y, x, size, f"seq {entry.seq}"))
        x, previous = x + size + 1, entry.seq
    return items
