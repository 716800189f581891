"""Takes extra checkpoints in idle time, so that rewinding is fast without slowing the run.

First all existing checkpoints are compressed. Then a second simulation replays the branch, from its longest gap to the
shortest, and adds compressed checkpoints. This work stops once it has cost twice as much as the run.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from app.runs.rewinding.branches import Branch
from app.runs.rewinding.history import CHUNK, SMOOTHING, History
from engine.base.duration import NEVER
from engine.runtime.checkpoints.encoding import Checkpoint

TARGET_SEEK_S = 0.015  # a seek of this duration is not noticeable
MEMORY = 180_000_000  # no extra checkpoints are taken above this total size
MAX_TIME_SHARE = 2.0  # of the time that the run took; enough to divide each of its gaps into ten
SIZE_MARGIN = 1.04  # allows for checkpoints that are larger than estimated
UNNOTICEABLE_S = 0.008  # a pause of this length between frames is not noticeable
MIN_SPACING = 256  # the minimum number of events between two checkpoints
MIN_RUN_EVENTS = 5_000  # shorter runs need no extra checkpoints


class _Gap(NamedTuple):
    """The events from a checkpoint at `first` to the event `last`. `size` is the bytes of a full checkpoint there."""

    first: int  # not the checkpoint itself, which may be evicted while the gap waits
    last: int
    size: float

    def count_parts(self, spacing: int) -> int:
        """Return the number of equal parts of about `spacing` events into which the gap divides."""
        return max(1, round((self.last - self.first) / spacing + 0.25))


class CheckpointPrefetcher:
    """Fills the gaps between the checkpoints of the current branch."""

    def __init__(self, history: History, clock: Callable[[], float]) -> None:
        self._history = history
        self._clock = clock
        self._walker: History | None = None
        self._planned = (-1, 0)  # the branch that is being filled, and up to which event
        self._filling: Iterator[None] = iter(())
        self._share = 1.0  # the recent size of new checkpoints, as a share of a full one
        self._worked_s = 0.0

    def work(self, budget: float) -> bool:
        """Take checkpoints for about `budget` seconds. Return True if work remains."""
        if self._free_time < 0:
            return False
        began = self._clock()
        has_more = self._work_until(began + budget)
        self._worked_s += self._clock() - began
        return has_more

    def _work_until(self, end: float) -> bool:
        while self._is_long and self._history.tree.compress_checkpoint():
            if self._clock() >= end:
                return True
        self._keep_plan_current()
        return any(self._clock() >= end for _ in self._filling)

    @property
    def is_checkpoint_cheap(self) -> bool:
        """Whether a checkpoint is fast enough to take between the frames of a playing run."""
        return self._history.spent < UNNOTICEABLE_S

    @property
    def _is_long(self) -> bool:
        return self._history.branch.events >= MIN_RUN_EVENTS

    @property
    def _free_memory(self) -> float:
        """The bytes that are left for extra checkpoints."""
        tree = self._history.tree
        return max(0, MEMORY * tree.budget_share - tree.checkpoint_bytes)

    @property
    def _free_time(self) -> float:
        """The seconds that are left for this work."""
        return MAX_TIME_SHARE * self._history.tree.running_s - self._worked_s

    def _keep_plan_current(self) -> None:
        """Restart the work if the run has advanced considerably or switched branches."""
        branch = self._history.branch
        if self._planned[0] != branch.number or branch.events - self._planned[1] > MIN_RUN_EVENTS:
            self._planned = branch.number, branch.events
            self._filling = self._fill_gaps(branch) if self._is_long else iter(())

    def _fill_gaps(self, branch: Branch) -> Iterator[None]:
        """Fill all gaps of `branch`, longest first, yielding every few events."""
        tree = self._history.tree
        walker = self._walker = self._walker or self._history.clone()
        gaps = _checkpoint_gaps([one.checkpoint for one in tree.usable_checkpoints(branch)], branch.events)
        gaps.sort(key=lambda gap: gap.last - gap.first)
        spacing = self._affordable_spacing(gaps)
        while gaps:
            if gaps[-1].count_parts(spacing) > 1:
                spacing = self._affordable_spacing(gaps)  # the estimates have improved
            gap = gaps.pop()
            parts = gap.count_parts(spacing)
            for part in range(1, parts):
                index = gap.first + (gap.last - gap.first) * part // parts
                if not self._free_memory:
                    return
                if part == 1:
                    before = self._checkpoint_up_to(branch, gap.first)
                    walker.seek_start(branch, index=index)
                while walker.sim.events < index and walker.advance(NEVER, min(CHUNK, index - walker.sim.events)):
                    yield
                before = walker.take_checkpoint(after=before)
                self._share += (before.size / gap.size - self._share) / SMOOTHING
                yield
            yield

    def _checkpoint_up_to(self, branch: Branch, index: int) -> Checkpoint:
        """Return the latest checkpoint of `branch` up to the event `index`."""
        usable = self._history.tree.usable_checkpoints(branch)
        return usable[bisect_right(usable, index, key=lambda one: one.checkpoint.index) - 1].checkpoint

    @property
    def _ideal_spacing(self) -> int:
        """The ideal number of events between checkpoints, ignoring memory.

        A restore takes about as long as a checkpoint, and the rest of the target time is for replaying. If restoring
        dominates, more checkpoints would not help.
        """
        history = self._history
        return max(MIN_SPACING, round(max(TARGET_SEEK_S - history.usually_spent, TARGET_SEEK_S / 2) * history.rate))

    def _affordable_spacing(self, gaps: Sequence[_Gap]) -> int:
        """Return the smallest number of events between checkpoints for which the memory and the time suffice."""
        room = self._free_memory / (SIZE_MARGIN * self._share)

        def is_affordable(spacing: int) -> bool:
            divided = [(gap, parts) for gap in gaps if (parts := gap.count_parts(spacing)) > 1]
            size = sum((parts - 1) * gap.size for gap, parts in divided)
            return size <= room and sum(self._time_to_divide(*one) for one in divided) <= self._free_time

        closest = self._ideal_spacing
        gaps = [gap for gap in gaps if gap.count_parts(closest) > 1]
        longest = max((gap.last - gap.first for gap in gaps), default=closest)
        return bisect_left(range(longest), True, closest, key=is_affordable)

    def _time_to_divide(self, gap: _Gap, parts: int) -> float:
        """Estimate the seconds to restore the start of `gap`, and to replay and checkpoint all `parts` but the last."""
        history = self._history
        replayed = (gap.last - gap.first) * (parts - 1) / parts
        return parts * history.usually_spent + (replayed / history.rate if history.rate else 0.0)


def _checkpoint_gaps(saved: Sequence[Checkpoint], end: int) -> list[_Gap]:
    """Return the gaps between the `saved` checkpoints and up to the event `end`.

    Each uses its later checkpoint's size, since sizes mostly grow.
    """
    ends = [*[(one.index, one) for one in saved[1:]], (end, saved[-1])]
    return [_Gap(first.index, last, _full_checkpoint_size(one)) for first, (last, one) in zip(saved, ends, strict=True)]


def _full_checkpoint_size(checkpoint: Checkpoint) -> int:
    return max(checkpoint.size, _full_checkpoint_size(checkpoint.base)) if checkpoint.base else checkpoint.size
