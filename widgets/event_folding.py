"""Chooses the lines that a full Events pane shows after a fault, so that routine lines do not push its story out."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from msgspec.structs import replace

from engine.base.viewdata.panes import NarrationLine, StoryRole
from engine.base.viewdata.story_lines import (
    CHANGE_ROLES,
    COMMAND_ROLES,
    StoryStage,
    as_story_line,
    brief_text,
    folded_text,
    is_related,
    stage_of,
)
from widgets.event_rows import Folded, RowPacker
from widgets.kit.text import clean, clip_lines, format_seconds, wrap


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
    if not candidates.at_stage("change"):
        return _fold_by_roles(candidates, rows, width)
    folded = _fold_to_stages(candidates, RowPacker(lines, rows, width, format_time))
    story_lines = {*candidates.at_stage("change", "detection", "response", "work"), *candidates.summary}
    hidden = story_lines - _shown(folded)
    if hidden and (joined := _with_repair_in_fault(candidates, format_time)):
        repair, fault = candidates.changes
        other = _fold_to_stages(_Candidates(joined, start), RowPacker(joined, rows, width, format_time))
        if fault in other and len(story_lines - {repair} - _shown(other)) < len(hidden):
            return other
    return folded


def _shown(folded: dict[int, Folded]) -> set[int]:
    return {position for first, (_, later) in folded.items() for position in (first, *later)}


def _with_repair_in_fault(candidates: _Candidates, format_time: Callable[[int], str]) -> list[NarrationLine]:
    """Return the lines with the repair as a remark on its fault, which takes less room.

    The result is empty unless the story has one fault and one repair, and has continued since.
    """
    lines, changes = list(candidates.lines), candidates.changes
    if [lines[position].role for position in changes] != ["repair", "ended"]:
        return []
    repair, fault = changes
    if not candidates.current([*candidates.at_stage("detection", "response", "work"), *candidates.summary]):
        return []
    text = f"{brief_text(lines[fault]).removesuffix('.')}; repaired at {format_time(lines[repair].time)}."
    lines[fault] = replace(as_story_line(lines[fault]), folded=text, brief=text)
    lines[repair] = replace(as_story_line(lines[repair]), role="", stage="")
    return lines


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
        self.changes = self.having(*CHANGE_ROLES)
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
    lines, having, changes = candidates.lines, candidates.having, candidates.changes
    stages, responses = candidates.at_stage("detection", "response", "work"), candidates.at_stage("response")
    newest = max([changes[0], *stages[:1], *candidates.summary])
    faults = having("fault") or having("ended")[:1]
    packer.require([*having("failure")[-1:], *having("outcome"), faults[0], newest, *responses[:1]])

    command = [position for position in having("command")[:1] if position > newest]
    packer.offer([*faults, *command, changes[0], *candidates.summary])
    if len(changes) <= packer.capacity // 2:  # otherwise the responses matter more than the earlier faults
        packer.offer_in_order(changes)
    packer.offer([position for position in stages if position > max(responses, default=0)])
    packer.offer(responses)
    packer.offer(stages)
    packer.offer_in_order(changes)
    packer.offer(_stand_ins(candidates, max(stages, default=0)))

    unusual = [one for one in candidates.notable if lines[one].tone != "plain" or is_related(lines[one])]
    others = [*having("detection", "recovery", "command"), *unusual, *candidates.newest_first]
    packer.fill([one for one in others if lines[one].role != "ended" and not lines[one].is_summary])
    return packer.folded()


def _stand_ins(candidates: _Candidates, last_stage: int) -> list[int]:
    """Return the lines that tell what the declared stages do not, such as how a restarted agent has caught up.

    `last_stage` is the position of the newest stage of a response, or 0.
    """
    lines, having = candidates.lines, candidates.having
    latest_fault = having("fault", "ended")[0]
    summary = [one for one in candidates.notable if lines[one].is_summary and one > latest_fault]
    if last_stage > candidates.changes[0] > latest_fault and stage_of(lines[last_stage]) == "work":
        return summary[:1]  # the stages have told what followed the repair
    related = [one for one in candidates.notable if is_related(lines[one]) and one > last_stage]
    detection = [] if last_stage else having("detection")
    return [*summary[:1], *detection, *candidates.current(having("recovery")), *related[:1]]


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
