"""Chooses the lines that a full Events pane shows after a fault, so that routine lines do not push its story out."""

from __future__ import annotations

from collections.abc import Hashable, Sequence

from engine.base.viewdata.panes import NarrationLine, StoryRole
from widgets.kit.text import clean, clip_lines, clip_words, format_count, wrap

_COMMAND_ROLES = ("fault", "ended", "repair", "command")


def fold(lines: Sequence[NarrationLine], rows: int, width: int) -> dict[int, tuple[str, ...]]:
    """Return the wrapped text of the `lines` that stay in view in `rows` of `width` cells, by their position.

    The result is in order. It is empty if no line is a fault, or if all lines of the story fit.
    """
    if rows < 1 or not any(line.role in ("fault", "ended") for line in lines):
        return {}
    start = next(position for position, line in enumerate(lines) if line.role in ("fault", "ended", "failure"))
    story = range(start, len(lines))
    if len(story) <= rows and sum([len(_wrapped(lines[position], width)) for position in story]) <= rows:
        return {}
    essential, others = _by_importance(lines, start)
    heights: dict[int, int] = {}

    def grant(position: int, wanted: int) -> None:
        """Give the line at `position` up to `wanted` rows, as far as any are left."""
        given = heights.get(position, 0)
        more = min(wanted - given, rows - sum(heights.values()))
        if more > 0:
            heights[position] = given + more

    def grant_whole(positions: Sequence[int]) -> None:
        for position in positions:
            if sum(heights.values()) >= rows:
                break
            grant(position, len(_wrapped(lines[position], width)))

    for position in essential:
        grant(position, 1)
    grant_whole(others)
    return {position: _clipped(lines, position, heights, width) for position in sorted(heights)}


def _by_importance(lines: Sequence[NarrationLine], start: int) -> tuple[list[int], list[int]]:
    """Return the positions of the lines that get one row first, and then of all lines, the most important first.

    The story begins at the position `start`. A fault that has ended ranks below all later faults and repairs, so it
    is never shown without its own repair.
    """
    newest_first = range(len(lines) - 1, start - 1, -1)
    steps: dict[Hashable, int] = {}  # the first line of each
    for position in reversed(newest_first):
        line = lines[position]
        if line.role or line.is_summary:
            steps.setdefault((line.role, line.index) if line.role in _COMMAND_ROLES else position, position)
    notable = list(reversed(steps.values()))

    def having(*roles: StoryRole) -> list[int]:
        return [position for position in notable if lines[position].role in roles]

    changes = having("fault", "ended", "repair")
    current = [position for position in notable if position > changes[0]]  # earlier ones may be out of date
    summary = [position for position in current if lines[position].is_summary][:1]
    detection = [position for position in having("detection") if position in current]
    recovery = [position for position in having("recovery") if position in current]
    lead = having("outcome") or notable[:1]
    essential = [*lead, *having("failure")[-1:], *having("fault"), *summary, changes[0], *detection]
    if not summary:  # otherwise its whole text matters more
        essential += recovery
    further = [notable[0], *recovery, *having("command")[:1], len(lines) - 1, *changes]
    return essential, [*summary, *essential, *further, *notable, *newest_first]


def _is_same_step(line: NarrationLine, other: NarrationLine) -> bool:
    """Return whether both lines report one command, as for each agent of a group that crashes."""
    return line.role in _COMMAND_ROLES and (line.role, line.index) == (other.role, other.index)


def _wrapped(line: NarrationLine, width: int) -> tuple[str, ...]:
    return wrap(clean(line.text), width)


def _clipped(lines: Sequence[NarrationLine], position: int, heights: dict[int, int], width: int) -> tuple[str, ...]:
    """Return the rows of the line at `position`. The first line of a command counts those that are left out."""
    line = lines[position]
    wrapped = clip_lines(_wrapped(line, width), heights[position], width)
    same_step = [other for other in range(len(lines)) if _is_same_step(line, lines[other])]
    hidden = sum([other not in heights for other in same_step])
    if not hidden or position != same_step[0]:
        return wrapped
    more = f" (and {format_count(hidden)} more)"
    return (*wrapped[:-1], clip_words(wrapped[-1].removesuffix("."), max(1, width - len(more))) + more)
