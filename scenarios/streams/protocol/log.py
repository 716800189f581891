"""A replica's copy of a partition."""

from bisect import bisect_right
from collections.abc import Iterable, Iterator
from operator import attrgetter

from engine.declarations.display import Formatter
from scenarios.streams.protocol.records import Batch, Position, Record

_END_OFFSET = attrgetter("end.offset")
_LEADER_EPOCH = attrgetter("end.epoch")


class PartitionLog:
    """The batches between `start` and `end`. Records below `high_watermark` are on every in-sync replica.

    `last_batches` has the latest batch of each producer, with which a leader recognizes a retry (KIP-98).
    `last_deleted` is the same for the batches before `start`, so that a truncation can rebuild `last_batches`.
    """

    def __init__(self) -> None:
        self.batches: list[Batch] = []
        self.start = Position()
        self.end = Position()
        self.high_watermark = 0
        self.last_batches: dict[int, Batch] = {}
        self.last_deleted: dict[int, Batch] = {}

    def append(self, batch: Batch) -> None:
        """Add a batch that begins at the end of the log."""
        self.batches.append(batch)
        self.last_batches[batch.producer] = batch
        self.end = batch.end

    def read(self, offset: int, limit: int, max_batches: int) -> tuple[Batch, ...]:
        """Return up to `max_batches`, from the one that contains `offset`, that end at or before the offset `limit`."""
        batches = self.batches
        first = bisect_right(batches, offset, key=_END_OFFSET)
        last = bisect_right(batches, limit, first, key=_END_OFFSET)
        return tuple(batches[first : min(last, first + max_batches)])

    def records(self, first: int, limit: int) -> Iterator[tuple[int, Record]]:
        """Yield the offset and the record for each retained offset from `first` up to, but excluding, `limit`."""
        for index in range(bisect_right(self.batches, first, key=_END_OFFSET), len(self.batches)):
            batch = self.batches[index]
            for offset, record in enumerate(batch.records, batch.offset):
                if offset >= limit:
                    return
                if offset >= first:
                    yield offset, record

    def end_of_epoch(self, epoch: int) -> Position | None:
        """Return the end of the latest leader epoch up to `epoch`, or None if all such records were deleted."""
        if epoch >= self.end.epoch:
            return self.end
        if index := bisect_right(self.batches, epoch, key=_LEADER_EPOCH):
            return self.batches[index - 1].end
        return self.start if self.start.epoch <= epoch else None

    def contains(self, position: Position) -> bool:
        """Return whether a reader at `position` has read a prefix of this log, and can continue from there."""
        end = self.end_of_epoch(position.epoch)
        return end is not None and end.epoch == position.epoch and self.start.offset <= position.offset <= end.offset

    def truncate(self, leader_end: Position) -> None:
        """Delete the batches that the leader does not have, given where an epoch ends in its log (KIP-279)."""
        own_end = self.end_of_epoch(leader_end.epoch)
        if own_end is None or leader_end.offset <= self.start.offset:
            self.reset(Position(), ())
            return
        del self.batches[bisect_right(self.batches, min(own_end.offset, leader_end.offset), key=_END_OFFSET) :]
        self.end = self.batches[-1].end if self.batches else self.start
        self.high_watermark = min(self.high_watermark, self.end.offset)
        self.last_batches = self.last_deleted | {batch.producer: batch for batch in self.batches}

    def reset(self, start: Position, last_deleted: Iterable[Batch]) -> None:
        """Delete everything and continue at `start`. `last_deleted` has each producer's last batch before it."""
        self.batches = []
        self.start = self.end = start
        self.high_watermark = start.offset
        self.last_deleted = {batch.producer: batch for batch in last_deleted}
        self.last_batches = dict(self.last_deleted)

    def apply_retention(self, retention: int) -> None:
        """Delete the oldest batches, but keep at least `retention` records below the high watermark."""
        limit = self.high_watermark - retention
        if limit <= self.start.offset:
            return
        count = bisect_right(self.batches, limit, key=_END_OFFSET)
        for batch in self.batches[:count]:
            self.last_deleted[batch.producer] = batch
            self.start = batch.end
        del self.batches[:count]

    def display_text(self, formatter: Formatter) -> str:
        return f"offsets {self.start.offset:,}–{self.end.offset:,}, HW {self.high_watermark:,}"
