"""Chooses the lines that a full Events pane shows after a fault, so that routine lines do not push its story out."""

from __future__ import annotations

from collections.abc import Sequence

from engine.base.viewdata.panes import NarrationLine, StoryRole
from widgets.kit.text import clean, clip_lines, clip_words, format_count, wrap

KEPT_SUMMARIES = 2  # such as the recovery and the failed work; earlier ones are usually out of date


def fold(lines: Sequence[NarrationLine], rows: int, width: int) -> dict[int, tuple[str, ...]]:
    """Return the wrapped text of the `lines` that stay in view in `rows` of `width` cells, by their position.

    The result is in order. It is empty if no line is a fault, or if all lines since the first fault fit.
    The fault and the latest summaries are never left out, so they can need more than `rows`.
    """
    start = next((position for position, line in enumerate(lines) if line.role == "fault"), None)
    if start is None or rows < 1:
        return {}
    story = range(start, len(lines))
    if len(story) <= rows and sum([len(_wrapped(lines[position], width)) for position in story]) <= rows:
        return {}
    summaries, essential, others = _by_importance(lines, start)
    heights = dict.fromkeys([*summaries[:KEPT_SUMMARIES], essential[0]], 1)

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
    grant_whole([*summaries, *essential, *others])
    return {position: _clipped(lines, position, heights, width) for position in sorted(heights)}


def _by_importance(lines: Sequence[NarrationLine], start: int) -> tuple[list[int], list[int], list[int]]:
    """Return the positions of the summaries, the essential lines and all other lines, the most important first.

    The story begins at the position `start`. The first essential line is its latest fault.
    """
    newest_first = range(len(lines) - 1, start - 1, -1)
    by_role: dict[StoryRole, list[int]] = {}
    for position in newest_first:
        line, previous = lines[position], lines[position - 1] if position > start else None
        if line.role and not (previous and _is_same_step(line, previous)):
            by_role.setdefault(line.role, []).append(position)
    faults, failures, commands = by_role["fault"], by_role.get("failure", []), by_role.get("command", [])
    recovery = by_role.get("recovery", [])
    summaries = [
        position
        for position in newest_first
        if lines[position].is_summary and not 0 < lines[position].index < lines[start].index  # not of an earlier fault
    ]
    latest = max([faults[0], *commands[:1], *(summaries or recovery)[:1]])
    essential = [faults[0], *failures[-1:], latest, *by_role.get("detection", [])]
    further = [*recovery, *faults, *commands[:1]]
    if not summaries:  # otherwise their whole text matters more
        essential += further
    others = [*further, len(lines) - 1, *failures, *commands, *by_role.get("notable", []), *newest_first]
    return summaries, essential, others


def _is_same_step(line: NarrationLine, other: NarrationLine) -> bool:
    """Return whether both lines report one command, as for each agent of a group that crashes."""
    return line.role in ("fault", "command") and (line.role, line.index) == (other.role, other.index)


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
