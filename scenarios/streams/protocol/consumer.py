"""The consumer: a worker that processes the commands of its partitions, and writes a result for each.

`max_poll_interval` applies to each attempt at a poison record.
"""

from collections import deque
from collections.abc import Hashable, Iterable
from typing import Literal

from msgspec import Struct

from engine.declarations.display import AgentDisplay, Field
from scenarios.streams.protocol import notes
from scenarios.streams.protocol.client import Client, corrected_position
from scenarios.streams.protocol.compatibility import read_problem
from scenarios.streams.protocol.config import DEAD_LETTERS, RESULTS, Config
from scenarios.streams.protocol.messages import (
    Assignment,
    Fetched,
    FetchResponse,
    FetchResult,
    Heartbeat,
    HeartbeatResponse,
    JoinGroup,
    LeaveGroup,
    Metadata,
    Offsets,
    ProduceResponse,
    RebalanceInProgress,
    SchemaRequest,
    SchemaResponse,
    Seek,
    UnknownMember,
    format_offsets,
)
from scenarios.streams.protocol.node import send_fetches
from scenarios.streams.protocol.producer import Producer
from scenarios.streams.protocol.records import Position, Record, partition_for
from scenarios.streams.protocol.schema_registry import FIRST_VERSION

PROCESS = "process"
MAX_ATTEMPTS = 3  # on a poison record
LOSSY_FLUSH_TICKS = 10  # the commit interval on a network that loses messages

Phase = Literal["joining", "stable", "revoking", "left"]


class Task(Struct, frozen=True, gc=False):
    """A fetched record, and the position that follows it."""

    partition: str
    record: Record
    end: Position


class OwnedPartition(Struct):
    """The records that are fetched but not processed, and the position from which the next fetch starts."""

    fetch_position: Position
    tasks: deque[Task]


class Consumer(Client):
    """Processes one record at a time, taking its partitions in turn.

    It commits an offset only after the results of all earlier records are acknowledged. So every record is processed
    at least once, and those after the last commit are processed again if the consumer fails.
    """

    durable = ("member_epoch", "reader_version")
    display = AgentDisplay(
        Field("memberState", "joining, stable, revoking or left", "phase"),
        Field("generation", "the rebalance that gave its assignment"),
        Field(
            "assignment",
            "the partitions that it reads",
            "partitions",
            lambda value, formatter: formatter.text(list(value)),
        ),
        Field(
            "processing",
            "the record in progress, as partition@offset",
            "task",
            lambda value, _: "none" if value is None else f"{value.partition}@{value.end.offset - 1}",
        ),
        Field(
            "fetched",
            "records fetched, but not yet processed",
            lambda agent: sum([len(owned.tasks) for owned in agent.partitions.values()]),
        ),
        Field("committable", "offsets whose results are all acknowledged", format=format_offsets),
        Field("readerSchema", "the schema version that it reads with", "reader_version"),
        timers={PROCESS: "record processing"},
    )

    def __init__(self, config: Config, topics: tuple[str, ...]) -> None:
        super().__init__(config)
        self.topics = topics
        self.member_epoch = 0  # counts its memberships
        self.generation = 0
        self.phase: Phase = "joining"
        self.silent_ticks = 0  # since the coordinator's latest response
        self.partitions: dict[str, OwnedPartition] = {}
        self.revoking: tuple[str, ...] = ()
        self.ready: deque[str] = deque()  # the partitions that have tasks
        self.task: Task | None = None
        self.started = 0  # when the current attempt at `task` began
        self.attempts = 0
        self.unflushed: Offsets = {}  # processed, but the results may not be acknowledged yet
        self.committable: Offsets = {}
        self.is_flushing = False
        self.unflushed_ticks = 0  # since all results were last acknowledged
        self.seek_number = 0
        self.reader_version = FIRST_VERSION
        self.schemas = {FIRST_VERSION: config.schema}
        self.missing_version: int | None = None  # the schema that it waits for

    def on_start(self) -> None:
        super().on_start()
        self.join_as_new_member()
        self.producer = Producer(self._config.params.acks, self.member_epoch)

    def on_timer(self, name: Hashable) -> None:
        if name == PROCESS:
            self.finish_attempt()
        else:
            super().on_timer(name)

    def tick(self) -> None:
        super().tick()
        config = self._config
        self.flush_if_due()
        self.request_missing_schema()
        if self.phase == "left":
            return
        self.silent_ticks += 1
        if self.task is not None and self.ctx.steady - self.started > config.max_poll_interval:  # KIP-62
            self.ctx.send(config.coordinator, LeaveGroup(self.member_epoch))
            self.lose_partitions()
            self.phase = "left"
        elif self.partitions and self.silent_ticks > config.session_ticks:  # Others may own them, as in librdkafka.
            self.ctx.note(notes.SessionExpired())
            self.lose_partitions()
            self.join_as_new_member()
        elif self.phase == "joining":
            self.send_join()
        else:
            heartbeat = Heartbeat(self.member_epoch, self.generation, self.offsets_to_commit(), self.seek_number)
            self.ctx.send(config.coordinator, heartbeat)

    def flush_if_due(self) -> None:
        """Pause processing until all results are acknowledged, as Kafka Streams does before each commit.

        Under load the producer is never empty by chance. A lost message extends the pause by a retry, so the consumer
        pauses less often after a loss.
        """
        self.unflushed_ticks = self.unflushed_ticks + 1 if self.producer.buffered else 0
        self.is_flushing = self.unflushed_ticks >= (LOSSY_FLUSH_TICKS if self.producer.lossy_ticks else 1)

    # Membership

    def join_as_new_member(self) -> None:
        self.member_epoch += 1
        self.generation = 0
        self.send_join()

    def send_join(self) -> None:
        self.phase = "joining"
        owned = tuple(self.partitions)
        offsets = self.offsets_to_commit()
        request = JoinGroup(self.member_epoch, self.generation, self.topics, owned, offsets, self.seek_number)
        self.ctx.send(self._config.coordinator, request)

    def offsets_to_commit(self) -> Offsets:
        """Return the positions up to which all results are acknowledged."""
        return dict(self.committable)

    def on_heartbeat_response(self, coordinator: int, response: HeartbeatResponse) -> None:
        if response.member_epoch == self.member_epoch:
            self.silent_ticks = 0

    def on_rebalance_in_progress(self, coordinator: int, notice: RebalanceInProgress) -> None:
        self.silent_ticks = 0
        if self.phase == "stable" and notice.generation == self.generation:
            self.revoke(() if self._config.is_cooperative else self.partitions)

    def on_assignment(self, coordinator: int, assignment: Assignment) -> None:
        if self.phase != "joining" or assignment.member_epoch != self.member_epoch:
            return
        if assignment.generation <= self.generation:
            return
        self.generation = assignment.generation
        self.silent_ticks = 0
        self.phase = "stable"
        # The join request has committed the revoked partitions.
        self.committable = {one: position for one, position in self.committable.items() if one in self.partitions}
        self.on_seek(coordinator, assignment.seek)
        added = {one: position for one, position in assignment.offsets.items() if one not in self.partitions}
        if added:
            self.partitions |= {one: OwnedPartition(position, deque()) for one, position in added.items()}
            self.ctx.note(notes.Assigned(tuple(added)))
            send_fetches(self.ctx, self.metadata, added)
        if surplus := [partition for partition in self.partitions if partition not in assignment.offsets]:
            self.revoke(surplus)

    def on_unknown_member(self, coordinator: int, notice: UnknownMember) -> None:
        if notice.member_epoch == self.member_epoch and self.phase != "left":
            self.lose_partitions()
            self.join_as_new_member()

    def revoke(self, partitions: Iterable[str]) -> None:
        """Give up `partitions` once the work on them is complete, and then join the rebalance."""
        self.phase = "revoking"
        self.revoking = tuple(partitions)
        self.poll()

    def try_to_finish_revoking(self) -> None:
        if any(partition in self.unflushed for partition in self.revoking):
            return
        for partition in self.revoking:
            del self.partitions[partition]
        self.ready = deque([partition for partition in self.ready if partition in self.partitions])
        if self.revoking:
            self.ctx.note(notes.Revoked(self.revoking))
        self.revoking = ()
        self.send_join()

    def lose_partitions(self) -> None:
        """Drop all partitions without committing, because other members may own them by now."""
        if self.partitions:
            self.ctx.note(notes.PartitionsLost(tuple(self.partitions)))
        self.partitions = {}
        self.revoking = ()
        self.ready.clear()
        self.unflushed = {}
        self.committable = {}

    # Fetching

    def fetch_positions(self) -> Offsets:
        return {partition: owned.fetch_position for partition, owned in self.partitions.items() if not owned.tasks}

    def on_fetch_response(self, broker: int, response: FetchResponse) -> None:
        for result in response.results:
            owned = self.partitions.get(result.cursor.partition)
            if owned is not None and not owned.tasks and owned.fetch_position == result.cursor.position:
                self.accept(owned, result)
        self.poll()

    def accept(self, owned: OwnedPartition, result: FetchResult) -> None:
        """Queue the fetched records, or move to the position that the leader proposes."""
        partition = result.cursor.partition
        first = owned.fetch_position.offset
        if isinstance(result, Fetched):
            for batch in result.batches:
                for offset, record in enumerate(batch.records, batch.offset):
                    if offset >= first:
                        owned.tasks.append(Task(partition, record, Position(offset + 1, batch.end.epoch)))
            owned.fetch_position = result.batches[-1].end
            self.ready.append(partition)
            return
        position = corrected_position(result)
        if position.offset > first:
            self.ctx.note(notes.Skipped(partition, first, position.offset))
        elif position.offset < first:
            self.ctx.note(notes.Rewound(partition, first, position.offset))
        owned.fetch_position = self.unflushed[partition] = position
        send_fetches(self.ctx, self.metadata, {partition: position})

    def on_seek(self, coordinator: int, seek: Seek) -> None:
        self.silent_ticks = 0
        if seek.generation != self.generation or seek.number <= self.seek_number:
            return
        self.seek_number = seek.number
        for partition, position in seek.offsets.items():
            self.unflushed.pop(partition, None)
            self.committable.pop(partition, None)
            if partition in self.partitions:
                self.partitions[partition] = OwnedPartition(position, deque())
        self.ready = deque([partition for partition in self.ready if partition not in seek.offsets])
        send_fetches(self.ctx, self.metadata, self.fetch_positions())
        self.poll()

    # Processing

    def poll(self) -> None:
        """Do whatever has become possible: finish a flush, continue a rebalance, or start on the next record."""
        if not self.producer.buffered:
            self.is_flushing = False
            self.unflushed_ticks = 0
            if self.unflushed:
                self.committable |= self.unflushed
                self.unflushed = {}
        if self.task is not None:
            return
        if self.phase == "left":
            self.join_as_new_member()
        elif self.phase == "revoking":
            self.try_to_finish_revoking()
        if self.ready and not self.is_flushing and self.phase != "revoking":
            task = self.partitions[self.ready[0]].tasks[0]
            if self.has_schemas_for(task.record):
                self.task = task
                self.attempts = 0
                self.start_attempt()

    def start_attempt(self) -> None:
        """Start to process the current record. Each attempt is a poll, so `max_poll_interval` applies to it alone."""
        self.started = self.ctx.steady
        self.ctx.work(PROCESS, self._config.process_time)

    def finish_attempt(self) -> None:
        """Write the result of the current record. If it cannot be processed, try again or write a dead letter."""
        task = self.task
        assert task is not None
        record = task.record
        self.attempts += 1
        if record.is_poison and self.attempts < MAX_ATTEMPTS:
            self.start_attempt()
            return
        failure = f"it failed {MAX_ATTEMPTS} times" if record.is_poison else self.schema_problem(record)
        output = partition_for(record.key, self._config.topics[DEAD_LETTERS if failure else RESULTS])
        self.producer.send(self.ctx, self.metadata, output, record)
        self.ctx.note(notes.Consumed(record.id, record.created))
        if failure:
            self.ctx.note(notes.DeadLettered(task.partition, task.end.offset - 1, failure))
        self.task = None
        self.advance_past(task)
        self.poll()

    def advance_past(self, task: Task) -> None:
        """Remove a finished task from its partition, unless a seek or an eviction has discarded it already."""
        partition = task.partition
        owned = self.partitions.get(partition)
        if owned is None or not owned.tasks or owned.tasks[0].end != task.end:
            return
        owned.tasks.popleft()
        self.unflushed[partition] = task.end
        self.ready.remove(partition)
        if owned.tasks:
            self.ready.append(partition)
        else:
            send_fetches(self.ctx, self.metadata, {partition: owned.fetch_position})

    def on_produce_response(self, broker: int, response: ProduceResponse) -> None:
        super().on_produce_response(broker, response)
        self.poll()

    def on_metadata(self, broker: int, metadata: Metadata) -> None:
        super().on_metadata(broker, metadata)
        self.poll()  # With acks=0, learning of a leader can complete a flush.

    # Schemas

    def upgrade(self, version: int, schema: str) -> None:
        """Read all further records with `schema`."""
        self.reader_version = version
        self.schemas[version] = schema
        self.ctx.note(notes.Upgraded(version))

    def has_schemas_for(self, record: Record) -> bool:
        """Return whether the reader's and the writer's schema are cached. If not, ask the registry."""
        for version in (self.reader_version, record.schema_version):
            if version not in self.schemas:
                if version != self.missing_version:
                    self.missing_version = version
                    self.request_missing_schema()
                return False
        return True

    def request_missing_schema(self) -> None:
        if self.missing_version is not None:
            self.ctx.send(self._config.registry, SchemaRequest(self.missing_version))

    def on_schema_response(self, registry: int, response: SchemaResponse) -> None:
        self.schemas[response.version] = response.schema
        if response.version == self.missing_version:
            self.missing_version = None
        self.poll()

    def schema_problem(self, record: Record) -> str:
        """Return why the consumer's schema cannot read `record`, or an empty string if it can."""
        if record.schema_version == self.reader_version:
            return ""
        problem = read_problem(self.schemas[self.reader_version], self.schemas[record.schema_version])
        return problem and f"schema v{self.reader_version} cannot read v{record.schema_version}, because {problem}"
