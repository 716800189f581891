"""A replica's log: reading, leader epochs, truncation and retention."""

import pytest

from scenarios.streams.protocol.log import PartitionLog
from scenarios.streams.protocol.records import Batch, Position, Record


def log_of(epochs, size=2):
    """Return a committed log with one batch of `size` records for each of the leader `epochs`."""
    log = PartitionLog()
    for number, epoch in enumerate(epochs, 1):
        records = tuple(Record(log.end.offset + index, "key", 0, 1) for index in range(size))
        log.append(Batch(records, 0, (0, number), Position(log.end.offset + size, epoch)))
    log.high_watermark = log.end.offset
    return log


def test_a_read_returns_whole_batches_up_to_the_limit():
    log = log_of([0, 0, 0, 0])
    assert [batch.offset for batch in log.read(3, 6, 10)] == [2, 4]
    assert [batch.offset for batch in log.read(0, 8, 1)] == [0]
    assert [offset for offset, _ in log.records(3, 6)] == [3, 4, 5]


@pytest.mark.parametrize(
    ("offset", "epoch", "expected"),
    [(0, -1, True), (3, 0, True), (4, 0, True), (5, 0, False), (5, 1, False), (6, 2, True), (7, 2, False)],
)
def test_a_position_is_contained_only_within_its_epoch(offset, epoch, expected):
    assert log_of([0, 0, 2]).contains(Position(offset, epoch)) == expected


def test_a_follower_truncates_until_it_is_a_prefix_of_the_leader():
    """After two quick elections, the logs diverge before the end of the leader's epoch 0 (KIP-279)."""
    leader, follower = log_of([0, 0, 2]), log_of([0, 1, 1])
    follower.truncate(leader.end_of_epoch(follower.end.epoch))
    assert follower.end == Position(2, 0)
    assert leader.contains(follower.end)
    assert follower.high_watermark == 2
    assert follower.last_batches[0].sequence == (0, 1)


def test_retention_spares_uncommitted_records_and_remembers_producers():
    log = log_of([0, 0, 1, 1])
    log.high_watermark = 6
    log.apply_retention(2)
    assert (log.start, len(log.batches)) == (Position(4, 0), 2)
    assert not log.contains(Position(2, 0))
    log.truncate(Position(5, 0))
    assert log.end == log.start
    assert log.last_batches[0].sequence == (0, 2)
