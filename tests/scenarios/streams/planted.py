"""Common bugs in brokers, controllers, coordinators and consumers."""

from msgspec.structs import replace

from scenarios.streams.protocol.broker import Broker
from scenarios.streams.protocol.consumer import Consumer
from scenarios.streams.protocol.controller import Controller
from scenarios.streams.protocol.coordinator import Coordinator
from tests.support.planted import without


class AcksBeforeReplicating(Broker):
    """a leader acknowledges a write with acks=all before the followers have it"""

    def on_produce(self, producer, request):
        super().on_produce(producer, request.but(acks="1"))


class AppendsRetries(Broker):
    """a leader does not check the sequence numbers of an idempotent producer"""

    def on_produce(self, producer, request):
        if leader := self.leaders.get(request.partition):
            leader.produce(self.ctx, producer, request, is_idempotent=False)


class KeepsLogsInMemory(Broker):
    """the logs are not written to disk"""

    durable = without(Broker, "logs")


class KeepsFencedReplicasInSync(Controller):
    """the controller considers every live replica to be in sync"""

    def elect(self, state, live_brokers):
        return super().elect(replace(state, isr=state.replicas), live_brokers)


class ReassignsBeforeRevocation(Coordinator):
    """a cooperative rebalance assigns a partition that its owner has not revoked"""

    def holders(self):
        return {}


class CommitsFetchedOffsets(Consumer):
    """a consumer commits the offsets that it has fetched, rather than those that it has processed"""

    def offsets_to_commit(self):
        return self.committable | {partition: owned.fetch_position for partition, owned in self.partitions.items()}


class CommitsBeforeStoringResults(Consumer):
    """a consumer commits an offset before the result of its record is acknowledged"""

    def offsets_to_commit(self):
        return self.committable | self.unflushed


FAULTY = (
    AcksBeforeReplicating,
    AppendsRetries,
    KeepsLogsInMemory,
    KeepsFencedReplicasInSync,
    ReassignsBeforeRevocation,
    CommitsFetchedOffsets,
    CommitsBeforeStoringResults,
)
