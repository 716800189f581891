"""The leader of one partition: it appends batches, serves fetches, and tracks which followers are in sync."""

from collections.abc import Collection

from msgspec import Struct

from engine.runtime.context import Context
from scenarios.streams.protocol.log import PartitionLog
from scenarios.streams.protocol.messages import (
    Cursor,
    Diverged,
    Fetched,
    FetchResponse,
    FetchResult,
    IsrChange,
    OutOfRange,
    PartitionState,
    Produce,
    ProduceResponse,
)
from scenarios.streams.protocol.records import Batch, Position

MAX_FETCH_BATCHES = 200


class Follower(Struct):
    """The leader's record of a follower, which has caught up when its `offset` reaches `target`.

    `target` is where the leader's log ended when the follower last caught up. So a follower that keeps pace with a
    growing log stays in sync, although it is never at the very end.
    """

    offset: int = -1  # where its log ends; −1 until it has fetched from this leader
    target: int = 0
    lagging_ticks: int = 0


class Leader:
    """A broker's volatile state for one leader epoch of a partition."""

    def __init__(self, partition: str, state: PartitionState, log: PartitionLog) -> None:
        self.partition = partition
        self.state = state
        self._log = log
        self.epoch_start = log.end.offset
        self.followers = {replica: Follower() for replica in state.replicas if replica != state.leader}
        self.proposed_isr: tuple[int, ...] = ()  # until the controller has decided on it
        self.held_fetches: dict[int, Cursor] = {}
        self.held_acks: dict[tuple[int, tuple[int, int]], Position] = {}  # (producer, sequence) → the batch's end

    def update(self, ctx: Context, state: PartitionState) -> None:
        """Adopt the controller's `state`, which has this leader's epoch."""
        if state.version > self.state.version:
            self.state = state
            self.proposed_isr = ()
        self.advance_high_watermark(ctx)

    # Producing

    def produce(self, ctx: Context, producer: int, request: Produce, is_idempotent: bool) -> None:
        """Append the batch, unless it is a retry, and acknowledge it when `request.acks` is satisfied."""
        log = self._log
        batch = log.last_batches.get(producer)
        if not is_idempotent or batch is None or request.sequence > batch.sequence:
            end = Position(log.end.offset + len(request.records), self.state.leader_epoch)
            batch = Batch(request.records, producer, request.sequence, end)
            log.append(batch)
            for follower in self.followers:
                if cursor := self.held_fetches.pop(follower, None):
                    ctx.send(follower, FetchResponse((self._read(cursor, end.offset),)))
            self.advance_high_watermark(ctx)
        elif request.sequence < batch.sequence:
            return  # a delayed copy; the producer has moved on
        if request.acks == "all" and batch.end.offset > log.high_watermark:
            self.held_acks.setdefault((producer, batch.sequence), batch.end)
        elif request.acks != "0":
            ctx.send(producer, ProduceResponse(self.partition, batch.sequence, batch.end))

    def advance_high_watermark(self, ctx: Context) -> None:
        """Commit the records that all in-sync replicas have, and answer the producers and consumers that wait."""
        log = self._log
        committed = log.end.offset
        # A proposed member may already be eligible for election, so it counts from the moment of the proposal.
        members = self.state.isr + self.proposed_isr
        for replica, follower in self.followers.items():
            if follower.offset < committed and replica in members:
                committed = follower.offset
        if committed <= log.high_watermark:
            return
        log.high_watermark = committed
        for (producer, sequence), end in list(self.held_acks.items()):
            if end.offset <= committed:
                del self.held_acks[producer, sequence]
                ctx.send(producer, ProduceResponse(self.partition, sequence, end))
        for reader, cursor in list(self.held_fetches.items()):
            if reader not in self.followers and cursor.position.offset < committed:
                del self.held_fetches[reader]
                ctx.send(reader, FetchResponse((self._read(cursor, committed),)))

    # Fetching

    def fetch(self, ctx: Context, reader: int, cursor: Cursor) -> FetchResult | None:
        """Return the result for `cursor`, or hold it and return None. Consumers see only committed records."""
        log = self._log
        position = cursor.position
        if position != log.end and not log.contains(position):
            self.held_fetches.pop(reader, None)
            # A position from a later epoch means that this leader has been replaced, and cannot judge it.
            return self._correction(cursor) if position.epoch <= self.state.leader_epoch else None
        offset = position.offset
        follower = self.followers.get(reader)
        if follower is None:
            limit = log.high_watermark
        else:
            limit = log.end.offset
            if offset >= follower.target:
                follower.target = limit
                follower.lagging_ticks = 0
            if offset > follower.offset:
                follower.offset = offset
                self.advance_high_watermark(ctx)
        if offset < limit:
            self.held_fetches.pop(reader, None)
            return self._read(cursor, limit)
        self.held_fetches[reader] = cursor
        return None

    def _read(self, cursor: Cursor, limit: int) -> Fetched:
        log = self._log
        return Fetched(cursor, log.read(cursor.position.offset, limit, MAX_FETCH_BATCHES), log.high_watermark)

    def _correction(self, cursor: Cursor) -> Diverged | OutOfRange:
        """Tell a reader whose position is not in the log where to continue (KIP-101, KIP-320)."""
        log = self._log
        end = log.end_of_epoch(cursor.position.epoch)
        if end is None or cursor.position.offset < log.start.offset or end.offset <= log.start.offset:
            return OutOfRange(cursor, log.start, tuple(log.last_deleted.values()))
        return Diverged(cursor, end)

    # In-sync replicas

    def review_isr(self, max_lagging_ticks: int, live_brokers: Collection[int]) -> IsrChange | None:
        """Count a tick. Return the change to propose, or to propose again, if the in-sync replicas should change."""
        for follower in self.followers.values():
            follower.lagging_ticks += 1
        state = self.state
        if not self.proposed_isr:
            # A new leader's high watermark may be behind its predecessor's, which is at most `epoch_start`.
            needed = max(self._log.high_watermark, self.epoch_start)
            isr = [state.leader]
            for replica, follower in self.followers.items():
                is_complete = replica in state.isr or (follower.offset >= needed and replica in live_brokers)
                if is_complete and follower.lagging_ticks <= max_lagging_ticks:
                    isr.append(replica)
            if set(isr) == set(state.isr):
                return None
            self.proposed_isr = tuple(isr)
        return IsrChange(self.partition, state.version, self.proposed_isr)
