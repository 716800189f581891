"""The calls of a run, for a `CallList`.

A run may have very many. Their rows are immutable, so checkpoints share them and do not pickle them.
"""

from bisect import bisect_left
from typing import Any

from msgspec.structs import replace

from engine.base.duration import NEVER
from engine.base.viewdata.attachments import Attachments
from engine.base.viewdata.main_view.call_filter import CallFilter
from engine.base.viewdata.main_view.calls import CallList, CallRow

MAX_ROWS = 200_000  # then the oldest tenth is removed
MAX_DEPTH = 24  # a call that would be deeper follows its parent at the same depth

Place = tuple[int, ...]
"""The start and the serial number of each ancestor of a row, and then its own. The rows are sorted by this."""
CallLogState = tuple[tuple[CallRow, ...], tuple[Place, ...], int]


class CallLog:
    """Rows in the order of their starts, each followed by those that name it as their `parent`."""

    def __init__(self) -> None:
        self._rows: list[CallRow] = []
        self._places: list[Place] = []
        self._added = 0
        self._snapshot: tuple[CallRow, ...] | None = ()
        self._index: _Index | None = None  # built when it is needed, because most restores are followed by another
        self._filter = CallFilter()

    def __len__(self) -> int:
        return len(self._rows)

    @property
    def rows(self) -> tuple[CallRow, ...]:
        if self._snapshot is None:
            self._snapshot = tuple(self._rows)
        return self._snapshot

    def get(self, key: str) -> CallRow | None:
        """Return the row `key`, or None."""
        place = self._indexed().places.get(key)
        return None if place is None else self._rows[bisect_left(self._places, place)]

    def add(self, row: CallRow) -> None:
        """Add a call, and set its `depth`. Its parent may be added later. A key that is in use is ignored."""
        index = self._indexed()
        if row.key in index.places:
            return
        self._added += 1
        parent_place = index.places.get(row.parent, ())[: 2 * MAX_DEPTH]
        place = (*parent_place, row.start, self._added)
        self._insert([(place, row)])
        if row.parent and not parent_place:
            index.orphans.setdefault(row.parent, []).append(row.key)
        for orphan in index.orphans.pop(row.key, ()):
            self._adopt(index.places[orphan], place)
        if len(self._rows) > MAX_ROWS:
            del self._rows[: MAX_ROWS // 10], self._places[: MAX_ROWS // 10]
            self._index = None

    def update(self, key: str, **changes: Any) -> None:
        """Change fields of the row `key`, if there is one. The row keeps its position."""
        if (place := self._indexed().places.get(key)) is not None:
            position = bisect_left(self._places, place)
            self._rows[position] = replace(self._rows[position], **changes)
            self._snapshot = None

    def view(self, now: int, attachments: Attachments | None = None, **fields: Any) -> CallList:
        """Return the list of all calls at the time `now` (µs). `fields` are the other fields of `CallList`."""
        return CallList(self.rows, now, attachments=attachments, filter=self._filter, **fields)

    def state(self) -> CallLogState:
        """Return the rows for a checkpoint."""
        return self.rows, tuple(self._places), self._added

    def load(self, state: CallLogState) -> None:
        """Restore the rows from a checkpoint."""
        self._snapshot, places, self._added = state
        self._rows, self._places = list(state[0]), list(places)
        self._index = None

    def _indexed(self) -> _Index:
        if self._index is None:
            self._index = _Index(self._rows, self._places)
        return self._index

    def _insert(self, block: list[tuple[Place, CallRow]]) -> None:
        """Insert a row with its descendants."""
        position = bisect_left(self._places, block[0][0])
        self._places[position:position] = [place for place, _ in block]
        self._rows[position:position] = [_at_depth(row, len(place) // 2 - 1) for place, row in block]
        self._indexed().places.update([(row.key, place) for place, row in block])
        self._snapshot = None

    def _adopt(self, orphan: Place, parent: Place) -> None:
        """Move the row at `orphan` with its descendants below `parent`, unless that makes a cycle or is too deep."""
        start, end = (bisect_left(self._places, place) for place in (orphan, (*orphan, NEVER)))
        places = self._places[start:end]
        if parent[: len(orphan)] == orphan or len(parent) + max(map(len, places)) > 2 * (MAX_DEPTH + 1):
            return
        block = [((*parent, *place), row) for place, row in zip(places, self._rows[start:end], strict=True)]
        del self._places[start:end], self._rows[start:end]
        self._insert(block)


class _Index:
    """Finds rows by their key."""

    def __init__(self, rows: list[CallRow], places: list[Place]) -> None:
        self.places = dict(zip([row.key for row in rows], places, strict=True))
        self.orphans: dict[str, list[str]] = {}  # the keys of rows, by the key of the parent that they wait for
        for row in [row for row in rows if row.parent and not row.depth]:
            if row.parent not in self.places:
                self.orphans.setdefault(row.parent, []).append(row.key)


def _at_depth(row: CallRow, depth: int) -> CallRow:
    return row if row.depth == depth else replace(row, depth=depth)
