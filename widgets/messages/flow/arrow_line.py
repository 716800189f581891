"""Draw one arrow: its label at the sender, its dots, and its mark at the receiver.

├ call for proposals ──●── lost to c-02 ▶│
│◀───●────────────────────────────── bid ┤
"""

from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from engine.base.viewdata.passages import Passage
from widgets.kit.text import Line, cells, clip
from widgets.messages.flow.dots import Dot
from widgets.messages.flow.marks import IDLE, STOPPED, ArrowMark

DOT = "●"
_FRAME_WIDTH = len("├  ▶│")
_MIN_TRACK = 2
_MIN_LABEL = 4


class DrawnArrow(NamedTuple):
    """A `line`, and the message of each dot by its column."""

    line: Line
    messages: dict[int, Passage]


def arrow_line(
    labels: tuple[str, ...], label_ink: str, mark: ArrowMark, dots: Sequence[Dot], width: int, *, is_leftward: bool
) -> DrawnArrow:
    """Draw an arrow with the fullest of its `labels` and marks that fit. It is dim unless it has `dots`."""
    label, mark_text, length = _fit(labels, mark.texts, width)
    if mark is IDLE and (label != labels[0] or length < _MIN_TRACK):  # it is not worth a shorter label
        label, mark_text, length = _fit(labels, (), width)
    gap = " " if length or not mark_text else ""  # a full arrow gives the space at its head to the track
    length += not gap
    ink = "accent" if dots else "faint" if mark in (IDLE, STOPPED) else "dim"
    columns = {round((1 - dot.position if is_leftward else dot.position) * (length - 1)): dot for dot in dots}
    track: Line = []
    drawn = 0
    for column in sorted(columns) if length else ():
        track += [("─" * (column - drawn), ink), (DOT, "bad" if columns[column].is_dropped else "accent!")]
        drawn = column + 1
    track.append(("─" * (length - drawn), ink))
    spaced_text = f"{gap}{mark_text} " if is_leftward else f" {mark_text}{gap}"
    spaced_label, spaced_mark = (f" {label} ", label_ink), (spaced_text if mark_text else "", mark.ink)
    if is_leftward:
        start = len("│◀") + cells(spaced_mark[0])
        line = [("│", "faint"), ("◀", ink), spaced_mark, *track, spaced_label, ("┤", "faint")]
    else:
        start = len("├") + cells(spaced_label[0])
        line = [("├", "faint"), spaced_label, *track, spaced_mark, ("▶", ink), ("│", "faint")]
    return DrawnArrow([piece for piece in line if piece[0]], {start + at: dot.message for at, dot in columns.items()})


@lru_cache(maxsize=256)
def _fit(labels: tuple[str, ...], marks: tuple[str, ...], width: int) -> tuple[str, str, int]:
    """Return a label, a mark and the length of the track between them. A full mark matters more than a full label."""
    for min_track, options in ((_MIN_TRACK, marks[:1]), (0, marks)):
        for mark in options or ("",):
            room = _room(mark, width)
            for label in labels:
                if cells(label) + min_track <= room:
                    return label, mark, room - cells(label)
    mark = marks[-1] if marks and _room(marks[-1], width) >= _MIN_LABEL else ""
    room = max(0, _room(mark, width))
    label = clip(labels[-1], room if mark else max(0, room - _MIN_TRACK))
    return label, mark, room - cells(label)


def _room(mark: str, width: int) -> int:
    return width - _FRAME_WIDTH - (cells(mark) + 2 if mark else 0)
