"""The broker, which stores replicas of partitions and leads or follows in each."""

from typing import Any

from engine.declarations.display import AgentDisplay, Field
from scenarios.streams.protocol import notes
from scenarios.streams.protocol.config import Config
from scenarios.streams.protocol.leader import Leader
from scenarios.streams.protocol.log import PartitionLog
from scenarios.streams.protocol.messages import (
    AlterPartition,
    BrokerHeartbeat,
    Diverged,
    Fetch,
    Fetched,
    FetchResponse,
    FetchResult,
    Metadata,
    MetadataRequest,
    Produce,
)
from scenarios.streams.protocol.node import Node, send_fetches


class Broker(Node):
    """Leads or follows as the controller's metadata says. Requests for partitions that it does not lead are ignored."""

    durable = ("logs", "broker_epoch")
    display = AgentDisplay(
        Field(
            "leaderOf", "the partitions that it leads", "leaders", lambda value, formatter: formatter.text(list(value))
        ),
        Field(
            "logEndOffset",
            "the next offset to write, by partition",
            lambda agent: {partition: log.end for partition, log in agent.logs.items()},
        ),
        Field(
            "highWatermark",
            "the end of the committed records",
            lambda agent: {partition: log.high_watermark for partition, log in agent.logs.items()},
        ),
        Field(
            "underReplicated",
            "partitions it leads with an incomplete ISR",
            lambda agent: [name for name, one in agent.leaders.items() if len(one.state.isr) < len(one.state.replicas)],
        ),
        Field("brokerEpoch", "counts its starts", "broker_epoch"),
        Field("metadataVersion", "the cluster metadata that it has", "metadata.version"),
    )

    def __init__(self, config: Config) -> None:
        super().__init__(config)
        self.broker_epoch = 0  # counts its starts
        self.metadata = Metadata()
        self.logs: dict[str, PartitionLog] = {}
        self.leaders: dict[str, Leader] = {}
        self.missed_fetches = 0  # ticks in which in-sync followers should have fetched, since its latest message

    def on_start(self) -> None:
        super().on_start()
        self.broker_epoch += 1
        self.send_heartbeat()

    def on_message(self, sender: int, message: Any) -> None:
        self.missed_fetches = 0
        super().on_message(sender, message)

    def tick(self) -> None:
        self.count_missed_fetch()
        self.send_heartbeat()
        self.fetch_from_leaders()
        if not self.is_cut_off:  # It would shrink each ISR to itself, and then no other replica could be elected.
            self.propose_isr_changes()
        for log in self.logs.values():
            log.apply_retention(self._config.params.retention)

    @property
    def is_cut_off(self) -> bool:
        """Whether it has received nothing for over half a session, although its followers fetch at every tick."""
        return self.missed_fetches > self._config.session_ticks // 2 + 1

    def count_missed_fetch(self) -> None:
        """Count a tick, if it has in-sync followers. Any other broker may receive nothing because it is idle."""
        if not self.is_cut_off and any(len(leader.state.isr) > 1 for leader in self.leaders.values()):
            self.missed_fetches += 1
            if self.is_cut_off:
                self.ctx.note(notes.HeartbeatsStopped())

    # Metadata

    def send_heartbeat(self) -> None:
        """Renew the session. A broker that is cut off only asks for metadata, and resumes when a reply arrives."""
        version = self.metadata.version
        request = MetadataRequest(version) if self.is_cut_off else BrokerHeartbeat(self.broker_epoch, version)
        self.ctx.send(self._config.controller, request)

    def on_metadata(self, controller: int, metadata: Metadata) -> None:
        if metadata.version <= self.metadata.version:
            return
        if metadata.live_brokers.get(self.id, self.broker_epoch) != self.broker_epoch:
            return  # The controller does not know of the restart yet, and may still accept proposals from before it.
        self.metadata = metadata
        for partition, state in metadata.partitions.items():
            if self.id in state.replicas and partition not in self.logs:
                self.logs[partition] = PartitionLog()
            if state.leader != self.id:
                self.leaders.pop(partition, None)
                continue
            leader = self.leaders.get(partition)
            if leader is None or leader.state.leader_epoch != state.leader_epoch:
                leader = self.leaders[partition] = Leader(partition, state, self.logs[partition])
                self.ctx.note(notes.BecameLeader(partition, state.leader_epoch))
            leader.update(self.ctx, state)
        self.fetch_from_leaders()

    def on_metadata_request(self, client: int, request: MetadataRequest) -> None:
        if request.version < self.metadata.version:
            self.ctx.send(client, self.metadata)

    # As a leader

    def propose_isr_changes(self) -> None:
        """Ask the controller to remove the followers that lag from each ISR, and to add those that have caught up."""
        config, live_brokers = self._config, self.metadata.live_brokers
        reviews = [leader.review_isr(config.session_ticks, live_brokers) for leader in self.leaders.values()]
        if changes := tuple(filter(None, reviews)):
            self.ctx.send(config.controller, AlterPartition(changes))

    def on_produce(self, producer: int, request: Produce) -> None:
        if leader := self.leaders.get(request.partition):
            leader.produce(self.ctx, producer, request, self._config.is_idempotent)
            if request.acks == "0":
                self.ctx.note(notes.AppendedWithoutAck(producer, request))

    def on_fetch(self, reader: int, request: Fetch) -> None:
        results = []
        for cursor in request.cursors:
            leader = self.leaders.get(cursor.partition)
            is_current = leader is not None and leader.state.leader_epoch == cursor.leader_epoch
            if leader and is_current and (result := leader.fetch(self.ctx, reader, cursor)):
                results.append(result)
        if results:
            self.ctx.send(reader, FetchResponse(tuple(results)))

    # As a follower

    def fetch_from_leaders(self) -> None:
        """Renew the fetch of every partition that this broker follows."""
        positions = {partition: log.end for partition, log in self.logs.items() if partition not in self.leaders}
        send_fetches(self.ctx, self.metadata, positions)

    def on_fetch_response(self, leader: int, response: FetchResponse) -> None:
        positions = {}
        for result in response.results:
            cursor = result.cursor
            state = self.metadata.partitions.get(cursor.partition)
            if state is None or state.leader_epoch != cursor.leader_epoch:
                continue
            log = self.logs[cursor.partition]
            if cursor.position == log.end:  # Otherwise the response is a duplicate.
                self.replicate(log, result)
                positions[cursor.partition] = log.end
        send_fetches(self.ctx, self.metadata, positions)

    def replicate(self, log: PartitionLog, result: FetchResult) -> None:
        """Bring `log` closer to the leader's: append its batches, or delete records that it does not have."""
        if isinstance(result, Fetched):
            for batch in result.batches:
                log.append(batch)
            log.high_watermark = min(result.high_watermark, log.end.offset)
            return
        old_end = log.end.offset
        if isinstance(result, Diverged):
            log.truncate(result.end)
        else:
            log.reset(result.start, result.last_deleted)
        if log.end.offset < old_end:
            self.ctx.note(notes.Truncated(result.cursor.partition, old_end - log.end.offset))
