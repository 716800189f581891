"""A stop of a story in the status line: beside the badges, or in a row of its own."""

from collections.abc import Sequence

from engine.base.duration import SECOND
from engine.base.viewdata.panes import ActiveFault
from engine.base.viewdata.story_lines import StoryHeadline
from widgets.kit.text import Line, cells, clean, clip_lines, clip_words, format_seconds, line_cells, wrap
from widgets.status.faults import badges_with_countdown, fault_badges, glyph_badges

MIN_CELLS_FOR_FULL_BADGES = 100
TENTHS_FROM = 100 * SECOND  # an earlier time has hundredths, as in the header
GAP = 1  # cells before the number


def compose_story(
    faults: Sequence[ActiveFault], stop: StoryHeadline, notice: Line, width: int, rows: int
) -> list[Line]:
    """Return up to `rows` lines with the badges and the longest form of the bold `stop` that fits beside them.

    In a small terminal, the badges shrink before the stop of a story does. The `notice` of a replay ends the last row
    if that has room.
    """
    timed, named = badges_with_countdown(faults, width // 3), fault_badges(faults, width // 3, with_names=True)
    full = [badges for badges in (timed or named, fault_badges(faults, width // 5)) if badges]
    small = glyph_badges(faults)
    is_tight = stop.time is not None and rows * width < MIN_CELLS_FOR_FULL_BADGES
    choices: list[list[Line]] = [[*full, *small], [[]]] if is_tight else [full, small, [[]]]
    forms = _forms(stop, is_bold=True)
    for (start, text), badges in [(form, badges) for choice in choices for form in forms for badges in choice]:
        indent = line_cells(badges) + line_cells(start)
        wrapped = wrap(text, width - indent)
        if len(wrapped) <= rows:
            break
    first, *others = clip_lines(wrapped, max(1, rows), width - indent)
    lines: list[Line] = [[*badges, *start, (first, _bold_ink(stop))]]
    lines += [[(" " * indent, "plain"), (text, _bold_ink(stop))] for text in others]
    lines += [[] for _ in range(rows - len(lines))]
    if notice and (free := width - line_cells(lines[-1]) - line_cells(notice)) >= GAP:
        lines[-1] = [*lines[-1], (" " * free, "plain"), *notice]
    return lines


def compose_stop_row(stop: StoryHeadline, width: int, *, is_bold: bool) -> Line:
    """Return a row with the longest form of `stop` that fits, or else with the start of its shortest."""
    forms = _forms(stop, is_bold=is_bold)
    start, text = next((form for form in forms if line_cells(form[0]) + cells(form[1]) <= width), forms[-1])
    return [*start, (clip_words(text, width - line_cells(start)), _bold_ink(stop) if is_bold else "plain")]


def fitting_forms(stop: StoryHeadline, width: int) -> list[bool]:
    """Return for each form of the bold `stop`, the best first, whether it fits in one row."""
    return [line_cells(start) + cells(text) <= width for start, text in _forms(stop, is_bold=True)]


def _forms(stop: StoryHeadline, *, is_bold: bool) -> list[tuple[Line, str]]:
    """Return each way to show `stop`, the best first: its number and time, and its sentence.

    The header has the time of a bold stop too, so that stop loses its time before any of its words.
    """
    label = f"{stop.label} " if stop.label else ""
    texts = [clean(text).removeprefix(label) for text in stop.texts]
    undated: Line = [(" " * GAP, "plain"), (label, "accent!" if is_bold else "dim")]
    if stop.time is None:
        return [(undated, text) for text in texts]
    dated: Line = [*undated, (f"at {format_seconds(stop.time, 1 if stop.time >= TENTHS_FROM else 2)} s  ", "dim")]
    if is_bold:
        return [(start, text) for text in texts for start in (dated, undated)]
    return [*[(dated, text) for text in texts], (undated, texts[-1])]


def _bold_ink(stop: StoryHeadline) -> str:
    return "bad!" if stop.tone == "bad" else "title"
