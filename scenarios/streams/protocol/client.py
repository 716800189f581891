"""The base class of the orchestrator and the consumers, which both read from and write to the brokers."""

from scenarios.streams.protocol.config import Config
from scenarios.streams.protocol.messages import (
    Diverged,
    Metadata,
    MetadataRequest,
    Offsets,
    OutOfRange,
    ProduceResponse,
)
from scenarios.streams.protocol.node import Node, send_fetches
from scenarios.streams.protocol.producer import Producer
from scenarios.streams.protocol.records import Position


class Client(Node):
    """Asks the brokers in turn for newer metadata, and repeats produce and fetch requests that have no answer."""

    def __init__(self, config: Config) -> None:
        super().__init__(config)
        self.metadata = Metadata()
        self.metadata_requests = 0
        self.producer = Producer(config.params.acks)

    def fetch_positions(self) -> Offsets:
        """Return the position in each partition from which the client wants more records."""
        raise NotImplementedError

    def on_start(self) -> None:
        super().on_start()
        self.request_metadata()

    def tick(self) -> None:
        self.request_metadata()
        self.producer.retry_overdue(self.ctx, self.metadata)
        send_fetches(self.ctx, self.metadata, self.fetch_positions())

    def request_metadata(self) -> None:
        brokers = self._config.brokers
        self.metadata_requests += 1
        broker = brokers[(self.id + self.metadata_requests) % len(brokers)]
        self.ctx.send(broker, MetadataRequest(self.metadata.version))

    def on_produce_response(self, broker: int, response: ProduceResponse) -> None:
        self.producer.acknowledge(self.ctx, self.metadata, response)

    def on_metadata(self, broker: int, metadata: Metadata) -> None:
        old = self.metadata
        if metadata.version > old.version:
            self.metadata = metadata
            self.producer.follow_leaders(self.ctx, old, metadata)
            send_fetches(self.ctx, metadata, self.fetch_positions())


def corrected_position(result: Diverged | OutOfRange) -> Position:
    """Return where a client continues: at the earliest record, or where its log and the leader's diverge (KIP-320)."""
    if isinstance(result, OutOfRange):
        return result.start
    return Position(min(result.cursor.position.offset, result.end.offset), result.end.epoch)
