"""The rules of a partition's leader for appends, fetches, the high watermark and the in-sync replicas."""

import pytest

from scenarios.streams.protocol import messages as m
from scenarios.streams.protocol.node import TICK
from scenarios.streams.protocol.records import Position, Record
from tests.support.handlers import (
    expire,
    receive,
    started_run,
    types_of,
)

PARTITION = "t0-0"
PRODUCER, LEADER, FOLLOWER, OTHER_FOLLOWER, CONTROLLER, CONSUMER = 1, 2, 3, 4, 5, 7
REPLICAS = (LEADER, FOLLOWER, OTHER_FOLLOWER)
SESSION_TICKS = 6


def announce(broker, isr, *, epoch=0, version=0, live=REPLICAS) -> list:
    """Pass `broker` new metadata in which it leads the partition, and return what it sends."""
    partitions = {PARTITION: m.PartitionState(REPLICAS, isr, LEADER, epoch, version)}
    return receive(broker, CONTROLLER, m.Metadata(broker.metadata.version + 1, partitions, dict.fromkeys(live, 1)))


def new_leader(isr=REPLICAS, **params):
    broker = started_run("streams", **params).agents[LEADER]
    announce(broker, isr)
    return broker


def produce(broker, *numbers: int, acks: str = "all") -> list:
    """Pass `broker` a batch of one record for each sequence number, and return what it sends."""
    requests = [m.Produce(PARTITION, (0, number), (Record(number, "key", 0, 1),), acks) for number in numbers]
    return [sent for request in requests for sent in receive(broker, PRODUCER, request)]


def fetch(broker, reader: int, offset: int, epoch: int = 0) -> list:
    position = Position(offset, epoch) if offset else Position()
    return receive(
        broker, reader, m.Fetch((m.Cursor(PARTITION, broker.leaders[PARTITION].state.leader_epoch, position),))
    )


def ack(number: int) -> m.ProduceResponse:
    return m.ProduceResponse(PARTITION, (0, number), Position(number, 0))


def fetched(messages: list) -> list[list[int]]:
    """Return the sequence numbers of the batches in each fetch response."""
    results = [message.results[0] for message in messages if isinstance(message, m.FetchResponse)]
    return [[batch.sequence[1] for batch in result.batches] for result in results]


def tick(broker) -> tuple[int, ...] | None:
    """Run one tick, and return the in-sync replicas that `broker` proposes, if any."""
    return next((sent.changes[0].isr for sent in expire(broker, TICK) if isinstance(sent, m.AlterPartition)), None)


@pytest.mark.parametrize(("acks", "replies"), [("0", []), ("1", [ack(1)]), ("all", [])])
def test_only_acks_1_is_acknowledged_before_replication(acks: str, replies: list) -> None:
    assert produce(new_leader(), 1, acks=acks) == replies


def test_a_batch_is_acknowledged_once_when_all_in_sync_replicas_have_it() -> None:
    broker = new_leader()
    produce(broker, 1, 2, 2)
    assert fetch(broker, FOLLOWER, 2) == []
    assert fetch(broker, OTHER_FOLLOWER, 1)[:-1] == [ack(1)]
    assert fetch(broker, OTHER_FOLLOWER, 2) == [ack(2)]


def test_a_retry_is_acknowledged_again_and_an_older_copy_is_ignored() -> None:
    assert produce(new_leader((LEADER,)), 1, 2, 2, 1) == [ack(1), ack(2), ack(2)]


def test_without_idempotence_a_retry_is_appended_again() -> None:
    assert [sent.end.offset for sent in produce(new_leader((LEADER,), idempotent=False), 1, 1)] == [1, 2]


def test_a_followers_held_fetch_is_answered_by_the_next_append() -> None:
    broker = new_leader()
    assert fetch(broker, FOLLOWER, 0) == []
    assert fetched(produce(broker, 1, 2)) == [[1]]


def test_a_consumers_held_fetch_is_answered_once_with_committed_records() -> None:
    broker = new_leader((LEADER, FOLLOWER))
    produce(broker, 1, 2, 3)
    assert fetch(broker, CONSUMER, 0) == fetch(broker, CONSUMER + 1, 2) == []
    assert fetched(fetch(broker, FOLLOWER, 2)) == [[1, 2], [3]]  # for the first consumer, and for the follower
    assert fetched(fetch(broker, FOLLOWER, 3)) == [[3]]


@pytest.mark.parametrize("offset", [0, 5], ids=["answered", "corrected"])
def test_a_new_fetch_cancels_the_held_one(offset: int) -> None:
    broker = new_leader((LEADER,))
    produce(broker, 1)
    fetch(broker, CONSUMER, 1)
    assert len(fetch(broker, CONSUMER, offset)) == 1
    assert produce(broker, 2) == [ack(2)]


def test_a_delayed_fetch_does_not_lower_a_followers_offset() -> None:
    broker = new_leader()
    produce(broker, 1)
    fetch(broker, FOLLOWER, 1)
    fetch(broker, FOLLOWER, 0)
    assert fetch(broker, OTHER_FOLLOWER, 1) == [ack(1)]


def test_a_new_epoch_does_not_lower_the_high_watermark() -> None:
    broker = new_leader((LEADER,))
    produce(broker, 1)
    announce(broker, REPLICAS, epoch=1)
    assert fetched(fetch(broker, CONSUMER, 0)) == [[1]]


def test_a_diverged_reader_learns_where_its_epoch_ends_unless_that_epoch_is_later() -> None:
    broker = new_leader()
    produce(broker, 1)
    announce(broker, REPLICAS, epoch=1)
    produce(broker, 2)
    assert fetch(broker, FOLLOWER, 2)[0].results[0].end == Position(1, 0)
    assert fetch(broker, FOLLOWER, 2, epoch=2) == []


@pytest.mark.parametrize(
    ("start", "offset", "epoch", "result"),
    [(2, 5, 0, m.OutOfRange), (2, 1, 1, m.OutOfRange), (1, 5, 0, m.OutOfRange), (2, 2, 2, m.Diverged)],
    ids=["deleted epoch", "deleted offset", "epoch ends at the start", "diverged at the start"],
)
def test_a_reader_is_out_of_range_if_no_retained_record_can_match(
    start: int, offset: int, epoch: int, result: type
) -> None:
    broker = new_leader((LEADER,))
    for number, leader_epoch in enumerate((0, 1, 1, 3), 1):
        announce(broker, (LEADER,), epoch=leader_epoch)
        produce(broker, number)
    broker.logs[PARTITION].apply_retention(4 - start)
    assert types_of(fetch(broker, FOLLOWER, offset, epoch)[0].results) == [result]


def test_a_follower_that_keeps_pace_stays_in_sync_and_one_that_is_stuck_does_not() -> None:
    broker, proposals = new_leader(), []
    for offset in range(SESSION_TICKS + 1):
        produce(broker, offset + 1)
        fetch(broker, FOLLOWER, offset)
        fetch(broker, OTHER_FOLLOWER, 0)
        proposals.append(tick(broker))
    assert proposals == [None] * SESSION_TICKS + [(LEADER, FOLLOWER)]


def test_a_silent_follower_delays_commits_until_the_controller_removes_it() -> None:
    broker = new_leader()
    proposals = []
    for _ in range(SESSION_TICKS + 1):
        fetch(broker, CONSUMER, 0)
        proposals.append(tick(broker))
    assert proposals == [None] * SESSION_TICKS + [(LEADER,)]
    assert produce(broker, 1) == []
    assert announce(broker, (LEADER,), version=1)[:1] == [ack(1)]


def test_a_leader_that_receives_nothing_keeps_its_followers_and_sends_no_heartbeat_until_a_reply() -> None:
    broker = new_leader()
    sent = [types_of(expire(broker, TICK)) for _ in range(SESSION_TICKS + 2)]
    assert sent == [[m.BrokerHeartbeat]] * 4 + [[m.MetadataRequest]] * 4
    receive(broker, CONTROLLER, broker.metadata)
    assert types_of(expire(broker, TICK)) == [m.BrokerHeartbeat]


def test_a_proposed_member_must_have_a_batch_before_it_commits() -> None:
    broker = new_leader((LEADER,))
    fetch(broker, FOLLOWER, 0)
    assert tick(broker) == (LEADER, FOLLOWER)
    assert ack(1) not in produce(broker, 1)
    assert fetch(broker, FOLLOWER, 1) == [ack(1)]


def test_a_proposal_is_repeated_unchanged_until_the_controller_decides() -> None:
    broker = new_leader((LEADER,))
    for follower in (FOLLOWER, OTHER_FOLLOWER):
        fetch(broker, follower, 0)
        announce(broker, (LEADER,))
        assert tick(broker) == (LEADER, FOLLOWER)
    announce(broker, (LEADER, FOLLOWER), version=1)
    assert tick(broker) == REPLICAS


@pytest.mark.parametrize(("isr", "epoch"), [((LEADER,), 0), ((LEADER, FOLLOWER), 1)], ids=["watermark", "epoch start"])
def test_a_follower_rejoins_only_with_every_record_that_may_be_committed(isr: tuple, epoch: int) -> None:
    broker = new_leader(isr)
    produce(broker, 1, 2)
    announce(broker, isr, epoch=epoch)
    for offset, proposal in ((1, None), (2, (*isr, OTHER_FOLLOWER))):
        fetch(broker, OTHER_FOLLOWER, offset)
        assert tick(broker) == proposal


def test_a_follower_that_the_controller_considers_dead_does_not_rejoin() -> None:
    broker = new_leader((LEADER,))
    announce(broker, (LEADER,), live=(LEADER,))
    fetch(broker, FOLLOWER, 0)
    assert tick(broker) is None


@pytest.mark.parametrize("follower", [FOLLOWER, OTHER_FOLLOWER])
def test_no_follower_commits_a_batch_alone(follower: int) -> None:
    broker = new_leader()
    produce(broker, 1)
    assert fetch(broker, follower, 1) == []


def test_a_follower_of_an_idle_partition_stays_in_sync() -> None:
    broker = new_leader((LEADER, FOLLOWER))
    for _ in range(SESSION_TICKS + 1):
        fetch(broker, FOLLOWER, 0)
        assert tick(broker) is None


def test_one_fetch_can_commit_several_batches() -> None:
    broker = new_leader((LEADER, FOLLOWER))
    produce(broker, 1, 2)
    assert fetch(broker, FOLLOWER, 2) == [ack(1), ack(2)]


def test_a_follower_ahead_of_the_high_watermark_rejoins_after_a_long_silence() -> None:
    broker = new_leader((LEADER, FOLLOWER))
    for _ in range(SESSION_TICKS):
        tick(broker)
    fetch(broker, FOLLOWER, 0)
    produce(broker, 1)
    fetch(broker, OTHER_FOLLOWER, 1)
    assert tick(broker) == REPLICAS
