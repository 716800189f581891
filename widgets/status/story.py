"""A stop of a story in the status line, on one row or two."""

from __future__ import annotations

from collections.abc import Sequence

from engine.base.viewdata.headline_text import dated_texts
from engine.base.viewdata.panes import ActiveFault
from engine.base.viewdata.story_lines import StoryHeadline
from widgets.kit.text import Line, cells, clean, clip_lines, line_cells, wrap
from widgets.status.faults import badges_with_countdown, fault_badges, glyph_badges

MIN_CELLS_FOR_FULL_BADGES = 100
GAP = 1  # cells before the number, and after the sentence


def compose_story(
    faults: Sequence[ActiveFault], stop: StoryHeadline, notice: Line, width: int, rows: int
) -> list[Line]:
    """Return up to `rows` lines with the badges and the longest text of `stop` that fits beside them.

    In a small terminal, the badges shrink before a numbered stop does. The `notice` of a replay ends the last row if
    that has room.
    """
    label = f"{stop.label} " if stop.label else ""
    texts = [clean(text).removeprefix(label) for text in dated_texts(stop)]
    timed, named = badges_with_countdown(faults, width // 3), fault_badges(faults, width // 3, with_names=True)
    full = [badges for badges in (timed or named, fault_badges(faults, width // 5)) if badges]
    small = glyph_badges(faults)
    is_tight = stop.is_numbered and rows * width < MIN_CELLS_FOR_FULL_BADGES
    choices: list[list[Line]] = [[*full, *small], [[]]] if is_tight else [full, small, [[]]]
    for text, badges in [(text, badges) for choice in choices for text in texts for badges in choice]:
        indent = line_cells(badges) + GAP + cells(label)
        wrapped = wrap(text, width - indent - GAP)
        if len(wrapped) <= rows:
            break
    first, *others = clip_lines(wrapped, max(1, rows), width - indent - GAP)
    ink = "bad!" if stop.tone == "bad" else "title"
    lines: list[Line] = [[*badges, (" " * GAP, "plain"), (label, "accent!"), (first, ink)]]
    lines += [[(" " * indent, "plain"), (text, ink)] for text in others]
    lines += [[] for _ in range(rows - len(lines))]
    if notice and (free := width - line_cells(lines[-1]) - line_cells(notice)) >= GAP:
        lines[-1] = [*lines[-1], (" " * free, "plain"), *notice]
    return lines
