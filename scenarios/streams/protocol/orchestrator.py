"""The orchestrator, which produces keyed commands and reads their results.

It keeps its unacknowledged commands across a crash, and pauses at 10,000 of them.
"""

from collections.abc import Hashable

from msgspec import Struct

from engine.declarations.display import AgentDisplay, Field
from scenarios.streams.protocol import notes
from scenarios.streams.protocol.client import Client, corrected_position
from scenarios.streams.protocol.config import RESULTS, Config
from scenarios.streams.protocol.messages import (
    Fetched,
    FetchResponse,
    Offsets,
    RegisterSchema,
    SchemaVerdict,
    format_offsets,
)
from scenarios.streams.protocol.node import TICK, send_fetches
from scenarios.streams.protocol.records import Position, Record, partition_for
from scenarios.streams.protocol.schema_registry import FIRST_VERSION

NEXT_COMMAND = "next command"
KEYS = 10_000
MAX_BUFFERED_RECORDS = 10_000  # like buffer.memory: no commands are created while this many are unacknowledged


class WriterSchema(Struct):
    """The schema with which commands are written, and the one that awaits the registry's verdict, if any."""

    text: str
    version: int = FIRST_VERSION
    proposals: int = 0
    proposed: str = ""


class Orchestrator(Client):
    """Creates commands at a constant rate, with random keys. Its producer is a durable outbox."""

    durable = ("produced", "producer", "result_positions", "schema")
    display = AgentDisplay(
        Field("produced", "the commands that it has created"),
        Field("unacked", "records queued or in flight to brokers", "producer.buffered"),
        Field("acks", "the copies that a write waits for", "producer.acks"),
        Field("resultOffsets", "results read so far, as partition@offset", "result_positions", format_offsets),
        Field("writerSchema", "the schema version that it writes with", "schema.version"),
        Field("metadataVersion", "the cluster metadata that it has", "metadata.version"),
        timers={TICK: "metadata refresh and retries"},
    )

    def __init__(self, config: Config) -> None:
        super().__init__(config)
        self.produced = 0
        self.result_positions = dict.fromkeys(config.topics[RESULTS], Position())
        self.schema = WriterSchema(config.schema)
        self._topics = tuple(config.input_topics)

    @property
    def is_done(self) -> bool:
        """Whether it has created all the commands of a finite run."""
        return 0 < self._config.params.records <= self.produced

    def on_start(self) -> None:
        super().on_start()
        if self._config.params.rate:
            self.ctx.set_timer(NEXT_COMMAND, self._config.command_interval)

    def on_timer(self, name: Hashable) -> None:
        if name != NEXT_COMMAND:
            super().on_timer(name)
        elif not self.is_done:
            self.ctx.set_timer(NEXT_COMMAND, self._config.command_interval)
            if self.producer.buffered < MAX_BUFFERED_RECORDS:
                self.produce(f"key-{self.rng.below(KEYS)}", self._topics[self.produced % len(self._topics)])

    def tick(self) -> None:
        super().tick()
        self.send_proposal()

    # Commands and results

    def produce(self, key: str, topic: str, *, is_poison: bool = False) -> str:
        """Create a command with `key`, send it to `topic`, and return its partition."""
        partition = partition_for(key, self._config.input_topics[topic])
        record = Record(self.produced, key, self.ctx.true_time, self.schema.version, is_poison)
        self.produced += 1
        self.producer.send(self.ctx, self.metadata, partition, record)
        return partition

    def fetch_positions(self) -> Offsets:
        return self.result_positions

    def on_fetch_response(self, broker: int, response: FetchResponse) -> None:
        positions = {}
        for result in response.results:
            cursor = result.cursor
            if cursor.position != self.result_positions[cursor.partition]:
                continue
            if isinstance(result, Fetched):
                position = result.batches[-1].end
                self.ctx.note(notes.ResultsRead(position.offset - cursor.position.offset))
            else:
                position = corrected_position(result)
                if position.offset > cursor.position.offset:
                    self.ctx.note(notes.Skipped(cursor.partition, cursor.position.offset, position.offset))
            positions[cursor.partition] = self.result_positions[cursor.partition] = position
        send_fetches(self.ctx, self.metadata, positions)

    # Schema evolution

    def propose_schema(self, text: str) -> None:
        """Ask the registry to register a schema. If it agrees, later commands are written with that schema."""
        self.schema.proposals += 1
        self.schema.proposed = text
        self.send_proposal()

    def send_proposal(self) -> None:
        if self.schema.proposed:
            self.ctx.send(self._config.registry, RegisterSchema(self.schema.proposals, self.schema.proposed))

    def on_schema_verdict(self, registry: int, verdict: SchemaVerdict) -> None:
        schema = self.schema
        if not schema.proposed or verdict.number != schema.proposals:
            return
        if verdict.version is not None:
            schema.text = schema.proposed
            schema.version = verdict.version
        schema.proposed = ""
