"""The producer library, which batches records and sends them until they are acknowledged.

A producer has one batch in flight per partition, and retries it without a limit.
"""

from msgspec import Struct

from engine.runtime.context import Context
from scenarios.streams.protocol import notes
from scenarios.streams.protocol.messages import NO_LEADER, Metadata, Produce, ProduceResponse
from scenarios.streams.protocol.records import Record

MAX_BATCH_RECORDS = 500
RETRY_TICKS = 2  # The first tick may come right after the request, so a retry waits for at least one whole tick.
LOSS_MEMORY_TICKS = 60


class PendingBatch(Struct):
    """A batch that has not been acknowledged, and the ticks since it was last sent."""

    request: Produce
    ticks: int = 0
    retries: int = 0  # after a timeout, to the current leader


class Producer:
    """Has one batch in flight per partition, so that retries cannot reorder records. Others wait in a queue.

    `epoch` must be higher than that of any earlier producer in the same agent, because its sequence starts again.
    """

    def __init__(self, acks: str, epoch: int = 0) -> None:
        self.acks = acks
        self.epoch = epoch
        self.batches = 0
        self.buffered = 0  # the records that are queued or in flight
        self.queues: dict[str, list[Record]] = {}
        self.in_flight: dict[str, PendingBatch] = {}
        self.lossy_ticks = 0  # counts down from the latest sign of a lost message

    def send(self, ctx: Context, metadata: Metadata, partition: str, record: Record) -> None:
        """Send `record` to `partition`, now or with the next batch."""
        self.buffered += 1
        if partition in self.in_flight:
            self.queues.setdefault(partition, []).append(record)
        else:
            self._start_batch(ctx, metadata, partition, (record,))

    def acknowledge(self, ctx: Context, metadata: Metadata, response: ProduceResponse) -> None:
        """Handle a leader's response, unless it repeats an earlier one."""
        pending = self.in_flight.get(response.partition)
        if pending is not None and pending.request.sequence == response.sequence:
            ctx.note(notes.Acknowledged(pending.request, response.end))
            if pending.retries == 1:  # One retry repairs a lost message. An outage takes more.
                self.lossy_ticks = LOSS_MEMORY_TICKS
            self._complete(ctx, metadata, pending.request)

    def retry_overdue(self, ctx: Context, metadata: Metadata) -> None:
        """Count a tick, and resend the batches whose request or response may have been lost."""
        self.lossy_ticks = max(0, self.lossy_ticks - 1)
        for pending in list(self.in_flight.values()):
            pending.ticks += 1
            if pending.ticks >= RETRY_TICKS:
                pending.retries += 1
                self._transmit(ctx, metadata, pending)

    def follow_leaders(self, ctx: Context, old: Metadata, new: Metadata) -> None:
        """Resend the batches of the partitions that have a new leader."""
        for partition, pending in list(self.in_flight.items()):
            known = old.partitions.get(partition)
            if known is None or known.leader_epoch != new.partitions[partition].leader_epoch:
                pending.retries = 0
                self._transmit(ctx, new, pending)

    def _start_batch(self, ctx: Context, metadata: Metadata, partition: str, records: tuple[Record, ...]) -> None:
        self.batches += 1
        request = Produce(partition, (self.epoch, self.batches), records, self.acks)
        pending = self.in_flight[partition] = PendingBatch(request)
        self._transmit(ctx, metadata, pending)

    def _transmit(self, ctx: Context, metadata: Metadata, pending: PendingBatch) -> None:
        request = pending.request
        state = metadata.partitions.get(request.partition)
        if state is None or state.leader == NO_LEADER:
            return
        pending.ticks = 0
        ctx.send(state.leader, request)
        if self.acks == "0":
            ctx.note(notes.SentWithoutAck(request))
            self._complete(ctx, metadata, request)

    def _complete(self, ctx: Context, metadata: Metadata, request: Produce) -> None:
        """Release a batch, and start the next one of its partition."""
        partition = request.partition
        del self.in_flight[partition]
        self.buffered -= len(request.records)
        if queue := self.queues.pop(partition, None):
            if len(queue) > MAX_BATCH_RECORDS:
                self.queues[partition] = queue[MAX_BATCH_RECORDS:]
            self._start_batch(ctx, metadata, partition, tuple(queue[:MAX_BATCH_RECORDS]))
