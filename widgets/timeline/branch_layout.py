"""Choose the branches that the timeline draws, their order, and the ancestor history that each row includes."""

from typing import NamedTuple

from engine.base.viewdata.panes import BranchView, TimelineView


class Segment(NamedTuple):
    """A time interval (µs, inclusive) of one branch."""

    branch: BranchView
    start: int
    end: int


class BranchRow(NamedTuple):
    """A drawn branch. It forks from row `parent_row` at time `start` (µs).

    A root row has `parent_row` -1 and starts at 0. `segments` is the history that the row shows, oldest first,
    including ancestors that have no row.
    """

    branch: BranchView
    parent_row: int
    start: int
    segments: tuple[Segment, ...]

    @property
    def number(self) -> int:
        """The branch number."""
        return self.branch.number

    @property
    def end(self) -> int:
        """The time (µs) up to which the branch has been run."""
        return max(self.start, self.branch.end)


def lineage(view: TimelineView) -> list[BranchView]:
    """Return the current branch and its ancestors, nearest first."""
    by_number = {branch.number: branch for branch in view.branches}
    ancestry: list[BranchView] = []
    branch = by_number.get(view.current, view.branches[-1] if view.branches else None)
    while branch is not None:
        ancestry.append(branch)
        branch = by_number.get(branch.parent) if branch.parent < branch.number else None
    return ancestry


def branch_rows(view: TimelineView, max_rows: int) -> list[BranchRow]:
    """Return at most `max_rows` rows, preferring the current branch, then its ancestors, then the newest others.

    Children follow their parent, the latest fork first, so that no connecting lines cross.
    """
    by_number = {branch.number: branch for branch in view.branches}
    ancestry = [branch.number for branch in lineage(view)]
    newest = sorted((number for number in by_number if number not in ancestry), reverse=True)
    visible = set([*ancestry, *newest][: max(1, max_rows)])
    children: dict[int, list[BranchRow]] = {}
    for number in sorted(visible):
        parent_number, start, segments = _visible_history(by_number, by_number[number], visible)
        children.setdefault(parent_number, []).append(BranchRow(by_number[number], -1, start, segments))
    rows: list[BranchRow] = []
    _add_descendants(rows, children, 0)
    return rows


def _add_descendants(rows: list[BranchRow], children: dict[int, list[BranchRow]], parent_number: int) -> None:
    """Append the `children` of the branch in the last of `rows`, each followed by its own descendants."""
    parent_row = len(rows) - 1
    for child in sorted(children.get(parent_number, ()), key=lambda row: -row.start):
        rows.append(child._replace(parent_row=parent_row))
        _add_descendants(rows, children, child.number)


def _visible_history(
    by_number: dict[int, BranchView], branch: BranchView, visible: set[int]
) -> tuple[int, int, tuple[Segment, ...]]:
    """Return the number of the nearest `visible` ancestor (or 0), the fork time (µs), and the segments since."""
    segments = [Segment(branch, branch.start, max(branch.start, branch.end))]
    while True:
        parent = by_number.get(branch.parent) if branch.parent < branch.number else None
        if parent is None:
            return 0, 0, tuple(segments[::-1])
        if parent.number in visible:
            return parent.number, branch.start, tuple(segments[::-1])
        segments.append(Segment(parent, parent.start, branch.start))
        branch = parent
