"""Plays two branches of one run in step. Neither goes past the point that its branch has reached.

The original run stays paused. Both sides are extra simulations in its branch tree.
"""

import math
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple, Self

from app.runs.live.pacing.driver import Driver
from app.runs.live.pacing.runs import Runs
from app.runs.live.several_runs.compared_costs import ComparedCosts
from app.runs.recordings.divergence import describe_agreement, find_divergence
from app.runs.rewinding.branches import Branch, BranchTree, Position
from app.runs.rewinding.history import History
from engine.base.commands.vocabulary import ScheduledCommand
from engine.base.duration import NEVER, format_duration
from engine.base.errors import CommandError, abbreviate
from engine.base.viewdata.panes import KeyEvent

REFUSED = "Commands are disabled in a comparison."
SEARCH_BUDGET_S = 1.0  # the time budget for one search for the divergence point
MIN_DETAIL_WIDTH = 60  # columns needed to show both diverging events in full


class BoundedHistory(History):
    """A history that never advances past the end of its branch."""

    @classmethod
    def for_branch(cls, history: History, branch: Branch) -> Self:
        """Return a new simulation of the run of `history`, at the start of `branch`."""
        other = history.clone()
        bounded = cls(other.sim, other.clock, other.tree)
        bounded.seek_start(branch, index=0, now=0)
        return bounded

    def advance(self, until: int, events: int, *, given: int = NEVER, to_the_end: bool = False) -> int:
        """Advance like `History.advance`, but no further than the end of the branch."""
        until, left = min(until, self.branch.now), self.branch.events - self.sim.events
        if left <= 0:
            self.advance_clock(until)
            return 0
        return super().advance(until, min(events, left), given=given, to_the_end=to_the_end)

    def seek_step(
        self, *, index: int = NEVER, now: int = NEVER, given: int | None = None, budget_s: float = math.inf
    ) -> bool:
        """Seek like `History.seek_step`, but no further than the end of the branch."""
        branch = self.branch
        if index > branch.events or now < NEVER:
            now = min(now, branch.now)
        return super().seek_step(index=min(index, branch.events), now=now, given=given, budget_s=budget_s)


class SharedPrefix(NamedTuple):
    """The common history of two branches: `events` events before the divergence at `moment` (µs).

    `left` and `right` describe each branch's first different event. If one branch ends before they diverge, `moment` is
    NEVER and `left` describes that end. If the search has only reached the time `compared`, `moment` is NEVER and both
    texts are empty. A control run only lacks a fault, so its `right` is empty.
    """

    events: int
    moment: int
    left: str = ""
    right: str = ""
    compared: int = 0

    @property
    def is_open(self) -> bool:
        """Whether the branches may still diverge after the part that has been compared."""
        return self.moment == NEVER and not self.left

    def describe(self, labels: Sequence[str]) -> tuple[str, ...]:
        """Describe the divergence in up to three sentences, or its absence in one. `labels` name the branches."""
        agreement = f"No divergence in {describe_agreement(self.events)}"
        if self.is_open:
            return (f"{agreement}, up to {format_duration(self.compared)}. P searches further.",)
        if self.moment == NEVER:
            return (f"{agreement} before {self.left}.",)
        sides = [f"{label}: {event}" for label, event in zip(labels, (self.left, self.right), strict=True) if event]
        return f"Diverged at {format_duration(self.moment)}, after {self.events:,} shared events.", *sides

    def describe_in_one_line(self, labels: Sequence[str], width: int) -> str:
        """Describe the divergence in one line of at most `width` characters, shortening the longer side first."""
        head, *sides = self.describe(labels)
        if not sides:
            end = (
                f"up to {format_duration(self.compared)}. P searches further" if self.is_open else f"before {self.left}"
            )
            return head if len(head) <= width else abbreviate(f"No divergence in events {end}.", width)
        line = f"{head[:-1]} · {' | '.join(sides)}"
        if len(line) <= width:
            return line
        # the head has the time already
        sides = [side.replace(f": {format_duration(self.moment)} ", ": ", 1) for side in sides]
        if width < len(head) + MIN_DETAIL_WIDTH:
            head = f"Diverged at {format_duration(self.moment)}."
            sides = [side.removeprefix("branch ") for side in sides]
        if len(sides) == 1:
            return abbreviate(f"{head[:-1]} · {sides[0]}", width)
        room = width - len(f"{head[:-1]} · ") - len(" | ")
        first = max(room // 2, room - len(sides[1]))
        one = abbreviate(sides[0], first)
        return f"{head[:-1]} · {one} | {abbreviate(sides[1], room - len(one))}"


def fork_position(tree: BranchTree, one: Branch, other: Branch) -> Position:
    """Return the last position that two branches share in `tree`: where the later of them started."""
    first, second = dict(tree.lineage(one)), tree.lineage(other)
    return max(Position(*map(min, first[number], second[number], strict=False)) for number in first if number in second)


def find_shared_prefix(
    left: History, right: History, common: Sequence[Position], until: int, seconds: float
) -> SharedPrefix:
    """Search for the divergence of two histories, for about `seconds` at most. This moves both histories.

    The search starts at `common`, positions known to be equal, or else at the fork in the tree. It ends at the event
    `until`, or at the ends of the branches.
    """
    if not common:
        is_one_run = left.tree is right.tree
        common = [fork_position(left.tree, left.branch, right.branch) if is_one_run else Position(0, 0, 0)] * 2
    for history, position in zip((left, right), common, strict=True):
        history.seek(index=position.events, now=position.now, given=position.given)
    ends = [history.branch.events if until == NEVER else until for history in (left, right)]
    difference = find_divergence(left, right, ends, seconds)
    if difference is not None:
        return SharedPrefix(difference.shared, difference.moment, difference.left, difference.right)
    if left.sim.events < min(ends) or until < NEVER:
        return SharedPrefix(left.sim.events, NEVER, compared=left.sim.now)
    first = min((left.branch, right.branch), key=lambda branch: (branch.events, branch.now))
    return SharedPrefix(first.events, NEVER, f"branch {first.number} ends at {format_duration(first.now)}")


class TwoBranches(Runs):
    """Two branches in step.

    The one that ends later is paced, and the other follows to the same virtual time or its own end.
    """

    refusal = REFUSED
    warnings: tuple[str, ...] = ()
    """The warnings about the parameter in which the sides differ, for example that it has no effect."""
    costs: ComparedCosts | None = None
    """The cost of the faults on each side, if the sides are a run and its variation."""

    def __init__(self, left: History, right: History, clock: Callable[[], float]) -> None:
        self.sides = left, right
        self.labels = self.names = f"branch {left.branch.number}", f"branch {right.branch.number}"
        """The label of each side; `names` holds shorter ones."""
        self._searched: Sequence[History] = self.sides
        self._common_positions: tuple[Position, ...] = ()
        self._continue_search(SEARCH_BUDGET_S)
        ahead, self._behind = (left, right) if left.branch.now >= right.branch.now else (right, left)
        super().__init__(ahead, clock)

    def _continue_search(self, seconds: float) -> None:
        """Search for the divergence for about `seconds`. This moves the histories in `_searched`."""
        left, right = self._searched
        self.shared_prefix = find_shared_prefix(left, right, self._common_positions, self.search_limit, seconds)
        self._common_positions = left.position, right.position

    def search_to_position(self, seconds: float) -> bool:
        """Search for about `seconds` in the events that the sides have run since the last search.

        Return True if some of them remain. Branches get no new events, so they need no such search.
        """
        return False

    def describe_divergence(self, width: int) -> str:
        """Return the status line's sentence about the divergence, in at most `width` characters."""
        return self.shared_prefix.describe_in_one_line(self.names, width)

    @property
    def search_limit(self) -> int:
        """The event up to which to search for the divergence; NEVER for the ends of the branches."""
        return NEVER

    @property
    def histories(self) -> tuple[History, ...]:
        return self.history, self._behind

    @property
    def can_advance(self) -> bool:
        return False

    @property
    def is_at_end(self) -> bool:
        """Whether both sides have reached ends that they cannot pass."""
        return not self.can_advance and all(side.has_ended for side in self.sides)

    def follow(self) -> bool:
        sim, other = self.history.sim, self._behind
        index = self._shared_index
        if other.sim.events > index or other.sim.now > sim.now:
            other.seek_start(index=index, now=sim.now)
        other.seek_step(index=index, now=sim.now)
        return False

    def follow_seek(self, branch: Branch | None) -> None:
        self._behind.seek_start(index=self._shared_index, now=self.history.sim.now)
        self.follow()

    @property
    def _shared_index(self) -> int:
        """The event index that the follower should match while the branches are equal; NEVER after they diverge."""
        sim, shared, moment = self.history.sim, self.shared_prefix.events, self.shared_prefix.moment
        alike = sim.events < shared or (sim.events == shared and sim.now < moment)
        return sim.events if alike else NEVER

    def seek_target_of(self, history: History, index: int) -> tuple[int, int]:
        """Return the seek target (event, time) for the event `index` of `history`. One of the two values is NEVER."""
        event = None if history is self.history else history.event(index)
        return (index, NEVER) if event is None else (NEVER, event.time)

    def go_to_divergence(self, driver: Driver) -> bool:
        """Seek `driver` to the divergence point. Return False if none has been found."""
        now = self.history.sim.now
        if self.shared_prefix.is_open:
            self._continue_search(SEARCH_BUDGET_S)
        moment = self.shared_prefix.moment
        driver.go_to_time(now if moment == NEVER else moment)
        return moment != NEVER

    def key_event_seek_target(self, by: int) -> tuple[int, int] | None:
        now = self.history.sim.now
        times = [one.time for side in self.sides for one in side.branch.key_events if (one.time - now) * by > 0]
        return (NEVER, min(times) if by > 0 else max(times)) if times else None

    def current_key_events(self) -> Iterator[tuple[str, KeyEvent]]:
        """Yield each key event at the current time with the name of its side. A shared one is yielded once."""
        seen = set()
        for name, side in zip(self.names, self.sides, strict=True):
            for one in side.branch.key_events:
                if one.time == self.history.sim.now and one not in seen:
                    seen.add(one)
                    yield name, one

    def apply(self, timed: ScheduledCommand) -> None:
        """Raise CommandError: a comparison accepts no commands, not even breakpoints."""
        raise CommandError(self.refusal)


def create_comparison_driver(driver: Driver, one: Branch, other: Branch) -> tuple[Driver, TwoBranches]:
    """Return a paused driver for two branches of the run of `driver`, at its virtual time and speed."""
    left, right = (BoundedHistory.for_branch(driver.history, branch) for branch in (one, other))
    branches = TwoBranches(left, right, driver.clock)
    both = Driver(branches, speed=driver.speed, paused=True, clock=driver.clock)
    both.go_to_time(driver.sim.now)
    return both, branches
