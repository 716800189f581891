"""The columns of a sequence diagram: phases of messages, marks on the lanes, and long silences, from left to right."""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from engine.base.duration import brief_duration
from engine.base.viewdata.main_view import Fold, SpaceTime, TimeMark
from engine.base.viewdata.passages import DROPPED, Passage
from widgets.kit.text import cells, clean, clip, format_count
from widgets.main_view.kinds.spacetime.order import Arrow, DiagramPhase, Head, order_phases

_ARROW_WIDTH = 3  # a column each for the tails, the trunk and the heads
_MARK_WIDTH = 2
_MAX_LABEL_WIDTH = 25
REPEATS = "×"
_WORK_WIDTH = 14  # of a silence in which an agent works, so that its bar can have a label
_MAX_EMPTY_FRACTION = 0.3  # of the width, so that the diagram scrolls less often


class DiagramStep(NamedTuple):
    """A section of the diagram: the arrows of a phase, a column of marks, or, with neither, a period.

    Its arrows, heads and marks have their offsets. That of an arrow is its trunk's, and its tails are left of that.
    """

    time: int
    width: int
    label: str = ""
    kind: str = ""  # of its messages
    arrows: tuple[tuple[int, Arrow], ...] = ()
    heads: tuple[tuple[int, Head], ...] = ()
    marks: tuple[tuple[int, TimeMark], ...] = ()
    since: int = 0  # the start of a period, which ends at `time`
    is_fold: bool = False

    @property
    def is_period(self) -> bool:
        """Whether it is a fold, or a long time in which nothing was sent."""
        return not (self.arrows or self.marks)

    @property
    def messages(self) -> list[Passage]:
        """The messages that use its trunks."""
        return [message for _, arrow in self.arrows for message in arrow.routed]


def visible_steps(part: SpaceTime, row_of: Mapping[int, int], width: int) -> list[DiagramStep]:
    """Return the newest steps that fit into `width` columns, oldest first."""
    messages = _drawn_messages(part, row_of)
    if 0 < width < len(messages):  # ordering is slow, and most diagrams show less than a message per column
        steps = _steps_of(part, messages[-width:], row_of, width)
        if steps and steps[0].time > max([message.due for message in messages[:-width]]):
            return steps
    return _steps_of(part, messages, row_of, width)


def _steps_of(part: SpaceTime, messages: Sequence[Passage], row_of: Mapping[int, int], width: int) -> list[DiagramStep]:
    folds = _drawn_folds(part.folds, messages)
    counts = {number: count for fold in folds for number, count in fold.counts}
    steps: list[DiagramStep] = []
    used = 0
    for section in reversed(_with_periods(part, order_phases(part, messages, row_of), folds)):
        if used > width:
            break
        if isinstance(section, DiagramStep):
            older = [section]
        else:
            older = _phase_steps(section, row_of, width, counts, part.label_gap)
        steps[:0] = older
        used += sum([step.width for step in older])
    return _newest_steps_that_fit(steps, width)


def _with_periods(
    part: SpaceTime, phases: Sequence[DiagramPhase], folds: Sequence[Fold]
) -> list[DiagramPhase | DiagramStep]:
    """Return the `phases`, and between them the steps of the `folds` and of long silences."""
    folds = list(folds)
    sections: list[DiagramPhase | DiagramStep] = []
    starts = [*[span.start for span in part.work], *[fold.start for fold in folds]]
    busy_until = min([*starts, next((phase.time for phase in phases if phase.arrows), part.now)])
    for phase in phases:
        while phase.arrows and folds and folds[0].start < phase.time:
            fold = folds.pop(0)
            sections += [*_silence_steps(part, busy_until, fold.start), _fold_step(fold, phase.time)]
            busy_until = max(busy_until, fold.end)
        sections += [*_silence_steps(part, busy_until, phase.time), phase]
        busy_until = max([busy_until, phase.time, *[one.due for arrow in phase.arrows for one in arrow.routed]])
    return sections


def _drawn_messages(part: SpaceTime, row_of: Mapping[int, int]) -> list[Passage]:
    """Return the messages between two lanes. Background traffic is drawn only if there is no other."""
    messages = [
        message
        for message in part.passages
        if message.source in row_of and message.target in row_of and row_of[message.source] != row_of[message.target]
    ]
    quiet = {kind.kind for kind in part.kinds if kind.quiet}
    return [message for message in messages if message.kind not in quiet] or messages


def _drawn_folds(folds: Sequence[Fold], messages: Sequence[Passage]) -> list[Fold]:
    """Return the folds that have one of `messages`."""
    drawn = {message.number for message in messages} if folds else ()
    return [fold for fold in folds if any(number in drawn for number, _ in fold.counts)]


def _fold_step(fold: Fold, until: int) -> DiagramStep:
    """Return the step for the omitted messages of `fold`. The first message that is drawn was sent at `until` (µs)."""
    label = f"for {brief_duration(fold.end - fold.start)}:"
    return DiagramStep(until, len(label) + 1, label, since=fold.start, is_fold=True)


def _silence_steps(part: SpaceTime, since: int, until: int) -> list[DiagramStep]:
    """Return the step for the time from `since` to `until` (µs) without messages, or none if that is short."""
    if until - since <= part.window // 2:
        return []
    label = f"{brief_duration(until - since)} later"
    has_bar = any(since < span.end <= until and span.end - span.start > part.window // 2 for span in part.work)
    return [DiagramStep(until, max(len(label) + 1, _WORK_WIDTH if has_bar else 0), label, since=since)]


def _phase_steps(
    phase: DiagramPhase, row_of: Mapping[int, int], width: int, counts: Mapping[int, int], gap: int
) -> list[DiagramStep]:
    """Return the step of `phase`, or several if it would take more than half of `width`."""
    if not phase.arrows:
        marks = tuple([(0, mark) for mark in phase.marks])
        return [DiagramStep(phase.time, max(_MARK_WIDTH, len(phase.label) + 1), phase.label, marks=marks)]
    steps = []
    for step in _place_arrows(phase, row_of, width // 2):
        numbers = {message.number for message in step.messages} if counts else set()
        total = sum([counts.get(number, 1) for number in numbers])
        suffix = f" {REPEATS}{format_count(total)}" if total > len(numbers) else ""
        label = clip(clean(phase.label), min(_MAX_LABEL_WIDTH, width - gap - len(suffix))) + suffix
        steps.append(step._replace(width=max(step.width, cells(label) + gap), label=label))
    return steps


def _place_arrows(phase: DiagramPhase, row_of: Mapping[int, int], max_width: int) -> Iterator[DiagramStep]:
    """Put each arrow as far left as the rows that it crosses allow. Yield a step whenever `max_width` is reached."""
    free = [0] * (max(row_of.values()) + 1)  # by row: the first offset that is not taken
    arrows: list[tuple[int, Arrow]] = []
    heads: list[tuple[int, Head]] = []
    marks: list[tuple[int, TimeMark]] = []
    for arrow in phase.arrows:
        sources = {row_of[message.source] for message in arrow.sent or arrow.routed}
        rows = sources.union([row_of[message.target] for message in arrow.routed])
        earliest = arrows[-1][0] + _ARROW_WIDTH if arrows else 0
        trunk = max(earliest, *[free[row] + 1 for row in sources], *free[min(rows) : max(rows) + 1])
        arrows.append((trunk, arrow))
        for row, ends in arrow.ends.items():
            # A gap keeps the head of an earlier arrow from looking like one of this arrow.
            offset = trunk + 1 + (isinstance(ends[0], TimeMark) or ends[0].arrow is not arrow)
            for end in ends:
                if isinstance(end, Head):
                    heads.append((offset, end))
                else:
                    marks.append((offset, end))
                offset += _MARK_WIDTH if isinstance(end, TimeMark) or end.messages[0].fate in DROPPED else 1
            free[row] = offset
        width = max(trunk + 2, *free)
        if width >= max_width or arrow is phase.arrows[-1]:
            yield DiagramStep(phase.time, width + 1, "", phase.kind, tuple(arrows), tuple(heads), tuple(marks))
            free, arrows, heads, marks = [0] * len(free), [], [], []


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
