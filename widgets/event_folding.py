"""Chooses the lines that a full Events pane shows after a fault, so that routine lines do not push its story out."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from engine.base.viewdata.panes import NarrationLine, StoryRole
from engine.base.viewdata.story_lines import COMMAND_ROLES, StoryStage, folded_text, stage_of
from widgets.event_rows import Folded, RowPacker
from widgets.kit.text import clean, clip_lines, format_seconds, wrap

_CHANGE_ROLES = ("fault", "ended", "repair")


def _format_time(time: int) -> str:
    return f"{format_seconds(time, 3)}s"


def fold(
    lines: Sequence[NarrationLine], rows: int, width: int, format_time: Callable[[int], str] = _format_time
) -> dict[int, Folded]:
    """Return the `lines` that start a row in `rows` of `width` cells, by their position.

    The result is in order. It is empty if no line is a fault, or if all lines of the story fit.
    """
    if rows < 1 or not any(line.role in ("fault", "ended") for line in lines):
        return {}
    start = next(position for position, line in enumerate(lines) if line.role in ("fault", "ended", "failure"))
    story = lines[start:]
    if len(story) <= rows and sum([len(wrap(clean(line.text), width)) for line in story]) <= rows:
        return {}
    candidates = _Candidates(lines, start)
    if candidates.at_stage("change"):
        return _fold_to_stages(candidates, RowPacker(lines, rows, width, format_time))
    return _fold_by_roles(candidates, rows, width)


class _Candidates:
    """The positions of the `lines` from `start` on, the newest first. One line stands for a group of agents."""

    def __init__(self, lines: Sequence[NarrationLine], start: int) -> None:
        self.lines = lines
        groups: dict[tuple[int, str], int] = {}
        others = []
        for position in range(start, len(lines)):
            line = lines[position]
            if line.role not in COMMAND_ROLES:
                others.append(position)
                continue
            first = groups.setdefault(key := (line.index, folded_text(line)), position)
            if line.role == "fault" and lines[first].role != "fault":  # a group is active while any of its faults is
                groups[key] = position
        commanded = {(lines[position].index, lines[position].tone) for position in groups.values()}
        notable = [one for one in others if lines[one].role or lines[one].is_summary or stage_of(lines[one])]
        self.notable = sorted([*groups.values(), *notable], reverse=True)
        """The lines that are not routine."""
        routine = [one for one in others if (lines[one].index, lines[one].tone) not in commanded]
        self.newest_first = sorted({*self.notable, *routine}, reverse=True)
        """Also the routine lines, except those of a large group that have no role."""
        self.changes = self.having(*_CHANGE_ROLES)
        """The faults and the repairs."""
        self.summary = self.current([position for position in self.notable if lines[position].is_summary])[:1]
        """The cost of the faults, unless it may be out of date."""

    def having(self, *roles: StoryRole) -> list[int]:
        """Return the lines that have one of the `roles`."""
        return [position for position in self.notable if self.lines[position].role in roles]

    def at_stage(self, *stages: StoryStage) -> list[int]:
        """Return the lines that report one of the `stages`."""
        return [position for position in self.notable if stage_of(self.lines[position]) in stages]

    def current(self, positions: Sequence[int]) -> list[int]:
        """Return the `positions` that follow the latest fault or repair. Earlier lines may be out of date."""
        return [position for position in positions if position > self.changes[0]]


def _fold_to_stages(candidates: _Candidates, packer: RowPacker) -> dict[int, Folded]:
    """Return the stages of the story. Other lines get only the rows that the stages leave."""
    having, changes = candidates.having, candidates.changes
    stages = candidates.at_stage("detection", "response", "work")
    response = candidates.at_stage("response")[:1]
    newest = max([changes[0], *stages[:1], *candidates.summary])
    faults = having("fault") or having("ended")[:1]
    packer.require([*having("failure")[-1:], *having("outcome"), faults[0], newest, *response])

    command = [position for position in having("command")[:1] if position > newest]
    guesses = [*([] if stages else having("detection")), *candidates.current(having("recovery"))]
    packer.offer([*faults, *command, changes[0], *candidates.summary])
    if len(changes) <= packer.capacity // 2:  # otherwise the response matters more than the earlier faults
        packer.offer_in_order(changes)
    packer.offer(stages)
    packer.offer_in_order(changes)
    packer.offer(guesses)

    others = [*having("detection", "recovery"), *candidates.notable, *candidates.newest_first]
    lines = candidates.lines
    packer.fill([one for one in others if lines[one].role != "ended" and not lines[one].is_summary])
    return packer.folded()


def _fold_by_roles(candidates: _Candidates, rows: int, width: int) -> dict[int, Folded]:
    """Return the story of a scenario that declares no stages."""
    essential, others = _by_importance(candidates)
    heights: dict[int, int] = {}

    def wrapped(position: int) -> tuple[str, ...]:
        return wrap(clean(folded_text(candidates.lines[position])), width)

    def grant(position: int, wanted: int) -> None:
        """Give the line at `position` up to `wanted` rows, as far as any are left."""
        given = heights.get(position, 0)
        more = min(wanted - given, rows - sum(heights.values()))
        if more > 0:
            heights[position] = given + more

    for position in essential:
        grant(position, 1)
    for position in others:
        if sum(heights.values()) >= rows:
            break
        grant(position, len(wrapped(position)))
    return {position: (clip_lines(wrapped(position), heights[position], width), ()) for position in sorted(heights)}


def _by_importance(candidates: _Candidates) -> tuple[list[int], list[int]]:
    """Return the positions of the lines that get one row first, and then of all lines, the most important first.

    A fault that has ended ranks below all later faults and repairs, so it is never shown without its own repair.
    """
    having, notable, changes, summary = candidates.having, candidates.notable, candidates.changes, candidates.summary
    detection, recovery = candidates.current(having("detection")), candidates.current(having("recovery"))
    lead = having("outcome") or notable[:1]
    essential = [*lead, *having("failure")[-1:], *having("fault"), *summary, changes[0], *detection]
    if not summary:  # otherwise its whole text matters more
        essential += recovery
    further = [notable[0], *recovery, *having("command")[:1], candidates.newest_first[0], *changes]
    return essential, [*summary, *essential, *further, *notable, *candidates.newest_first]
