"""The columns of a sequence diagram: phases of messages, marks on the lanes, and long silences, from left to right."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from engine.base.duration import brief_duration
from engine.base.viewdata.main_view import Fold, SpaceTime, TimeMark
from engine.base.viewdata.passages import Passage
from widgets.kit.text import cells, clean, clip, format_count
from widgets.messages.traffic.flows import Flow, Phase, group_into_phases

ARROW_WIDTH = 3  # a column each for the tails, the trunk and the heads
_MARK_WIDTH = 2
FAULTS = frozenset({"crash", "restart"})
"""The marks that are labelled above the lanes, like messages."""
_MAX_LABEL_WIDTH = 25
REPEATS = "×"
_WORK_WIDTH = 14  # of a silence in which an agent works, so that its bar can have a label
_MAX_EMPTY_FRACTION = 0.3  # of the width, so that the diagram scrolls less often


class DiagramStep(NamedTuple):
    """A section of the diagram: the arrows of a phase, a column of marks, or, with neither, a period."""

    time: int
    width: int
    label: str = ""
    flows: tuple[Flow, ...] = ()
    marks: tuple[TimeMark, ...] = ()
    since: int = 0  # the start of a period, which ends at `time`
    is_fold: bool = False

    @property
    def is_period(self) -> bool:
        """Whether it is a fold, or a long time in which nothing was sent."""
        return not (self.flows or self.marks)


def visible_steps(part: SpaceTime, row_of: Mapping[int, int], width: int) -> list[DiagramStep]:
    """Return the newest steps that fit into `width` columns, oldest first."""
    phases = group_into_phases(_drawn_messages(part, row_of))
    marks = _marks_by_slot(part, phases, row_of)
    tags = dict(part.tags)
    folds = _drawn_folds(part.folds, phases)
    counts = {number: count for fold in folds for number, count in fold.counts}
    steps: list[DiagramStep] = []
    starts = [*[span.start for span in part.work], *[fold.start for fold in folds]]
    busy_until = min([*starts, phases[0].sent if phases else part.now])
    for slot in range(len(phases) + 1):
        steps += _mark_steps(marks.get(slot, ()), steps[-1].time if steps else 0)
        if slot == len(phases):
            break
        phase = phases[slot]
        while folds and folds[0].start < phase.sent:
            fold = folds.pop(0)
            steps += [*_silence_steps(part, busy_until, fold.start), _fold_step(fold, phase.sent)]
            busy_until = max(busy_until, fold.end)
        steps += _silence_steps(part, busy_until, phase.sent)
        steps.append(_phase_step(phase, width, tags, counts, part.label_gap))
        busy_until = max(busy_until, *[message.due for flow in phase.flows for message in flow.messages])
    return _newest_steps_that_fit(steps, width)


def _drawn_messages(part: SpaceTime, row_of: Mapping[int, int]) -> list[Passage]:
    """Return the messages between two lanes. Background traffic is drawn only if there is no other."""
    messages = [
        message
        for message in part.passages
        if message.source in row_of and message.target in row_of and row_of[message.source] != row_of[message.target]
    ]
    quiet = {kind.kind for kind in part.kinds if kind.quiet}
    return [message for message in messages if message.kind not in quiet] or messages


def _drawn_folds(folds: Sequence[Fold], phases: Sequence[Phase]) -> list[Fold]:
    """Return the folds that have a message among `phases`."""
    drawn = {message.number for phase in phases for flow in phase.flows for message in flow.messages} if folds else ()
    return [fold for fold in folds if any(number in drawn for number, _ in fold.counts)]


def _fold_step(fold: Fold, until: int) -> DiagramStep:
    """Return the step for the omitted messages of `fold`. The first message that is drawn was sent at `until` (µs)."""
    label = f"for {brief_duration(fold.end - fold.start)}:"
    return DiagramStep(until, len(label) + 1, label, since=fold.start, is_fold=True)


def _silence_steps(part: SpaceTime, since: int, until: int) -> list[DiagramStep]:
    """Return the step for the time from `since` to `until` (µs) without messages, or none if that is short."""
    if until - since <= part.window // 2:
        return []
    label = f"+{brief_duration(until - since)}"
    has_bar = any(since < span.end <= until and span.end - span.start > part.window // 2 for span in part.work)
    return [DiagramStep(until, max(len(label) + 1, _WORK_WIDTH if has_bar else 0), label, since=since)]


def _split_by_tag(flow: Flow, tags: Mapping[int, str]) -> list[Flow]:
    """Give the messages of each tag an arrow of their own, so that an equivocation does not look like a broadcast."""
    groups: dict[str, list[Passage]] = {}
    for message in flow.messages:
        groups.setdefault(tags.get(message.number, ""), []).append(message)
    return [Flow.from_messages(messages) for messages in groups.values()]


def _phase_step(phase: Phase, width: int, tags: Mapping[int, str], counts: Mapping[int, int], gap: int) -> DiagramStep:
    flows = tuple([one for flow in phase.flows for one in _split_by_tag(flow, tags)]) if tags else phase.flows
    flows = flows[-max(1, width // ARROW_WIDTH - 2) :]
    numbers = {message.number for flow in flows for message in flow.messages} if counts else set()
    total = sum([counts.get(number, 1) for number in numbers])
    suffix = f" {REPEATS}{format_count(total)}" if total > len(numbers) else ""
    label = clip(clean(phase.flows[0].label), min(_MAX_LABEL_WIDTH, width - gap - len(suffix))) + suffix
    return DiagramStep(phase.sent, max(ARROW_WIDTH * len(flows) + 1, cells(label) + gap), label, flows)


def _marks_by_slot(part: SpaceTime, phases: Sequence[Phase], row_of: Mapping[int, int]) -> dict[int, list[TimeMark]]:
    """Sort the marks by how many phases precede them. A mark that a message caused comes right after that message."""
    starts = [phase.sent for phase in phases]
    delivered_in = {
        (message.target, message.due): number
        for number, phase in enumerate(phases)
        for flow in phase.flows
        for message in flow.messages
    }
    slots: dict[int, list[TimeMark]] = {}
    for mark in part.marks:
        if mark.agent in row_of:
            cause = delivered_in.get((mark.agent, mark.time))
            slot = bisect_left(starts, mark.time) if cause is None or mark.meaning in FAULTS else cause + 1
            slots.setdefault(slot, []).append(mark)
    return slots


def _mark_steps(marks: Sequence[TimeMark], time: int) -> list[DiagramStep]:
    """Put marks with the same meaning into one column. `time` is that of the step before."""
    columns: dict[tuple[str, str], list[TimeMark]] = {}
    for mark in marks:
        columns.setdefault((mark.glyph, mark.meaning), []).append(mark)
    steps = []
    for (_, meaning), column in columns.items():
        if meaning in FAULTS:
            time = max(time, column[-1].time)
            steps.append(DiagramStep(time, len(meaning) + 1, meaning, marks=tuple(column)))
        else:
            steps.append(DiagramStep(time, _MARK_WIDTH, marks=tuple(column)))
    return steps


def _newest_steps_that_fit(steps: list[DiagramStep], width: int) -> list[DiagramStep]:
    """Return the newest steps that fit into `width` columns.

    Of the steps that could come first, take the one that follows the roundest time. That step stays first while further
    steps are added, so the diagram scrolls in a few jumps instead of with every message.
    """
    first, used = len(steps), 0
    while first and used + steps[first - 1].width <= width:
        first -= 1
        used += steps[first].width
    if not first:
        return steps
    candidates: list[int] = []
    for index in range(first, len(steps)):
        if candidates and used < (1 - _MAX_EMPTY_FRACTION) * width:
            break
        candidates.append(index)
        used -= steps[index].width
    start = max(candidates, key=lambda index: (steps[index - 1].time ^ steps[index].time).bit_length(), default=first)
    return steps[start:]
