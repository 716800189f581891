"""The messages of the streams scenario. A partition is named by its topic and number, as in `t0-3`."""

from msgspec import Struct

from engine.base.plural import plural
from engine.declarations.display import Field, Formatter, MessageDisplay
from engine.declarations.messages import Message
from scenarios.streams.protocol.records import Batch, Position, Record

NO_LEADER = -1

Offsets = dict[str, Position]
"""A position for each of several partitions."""


# Cluster metadata


class PartitionState(Struct, frozen=True):
    """The controller's record of a partition. `version` grows with every change, `leader_epoch` with each election."""

    replicas: tuple[int, ...]
    isr: tuple[int, ...]
    leader: int
    leader_epoch: int = 0
    version: int = 0

    def display_text(self, formatter: Formatter) -> str:
        isr = " ".join(map(formatter.agent, self.isr))
        return f"leader {formatter.agent(self.leader)}, epoch {self.leader_epoch}, ISR {isr}"


def format_offsets(offsets: Offsets, formatter: Formatter) -> str:
    """Format the position in each partition as in `t0-3@120`."""
    return formatter.text([f"{partition}@{position.offset}" for partition, position in offsets.items()])


PARTITION = Field("partition", "the topic and the number of the partition")
SEQUENCE = Field(
    "sequence",
    "the producer's epoch and its count of batches, by which a retry is recognized",
    format=lambda value, _: f"{value[0]}:{value[1]}",
)
MEMBER_EPOCH = Field("memberEpoch", "identifies one membership of the consumer", "member_epoch")
GENERATION = Field("generation", "the number of the rebalance that gave the member its assignment")
COMMITS = Field("commitOffsets", "the offsets to commit, as partition@offset", "offsets", format_offsets, optional=True)
LAST_SEEK = Field("lastSeek", "the number of the last seek that the member has applied", "seek_number", summary=False)
SCHEMA = Field("schema", "the Avro schema, as JSON", summary=False)


class Metadata(Message):
    """The state of all partitions, and the epoch of each live broker. Version 0 means that none has arrived yet."""

    version: int = 0
    partitions: dict[str, PartitionState] = {}  # noqa: RUF012 - msgspec copies an empty default
    live_brokers: dict[int, int] = {}  # noqa: RUF012

    display = MessageDisplay(
        "Metadata",
        Field("version", "grows with every change of the metadata"),
        Field(
            "liveBrokers",
            "the brokers that are not fenced",
            "live_brokers",
            lambda value, formatter: formatter.text(list(value), "agent"),
        ),
        Field("partitions", "the leader and the in-sync replicas of each partition", count=True),
        rule="Adopt it if it is newer. A broker then leads or follows each partition as it says. A client "
        "resends its batches and fetches to the new leaders.",
        name="metadata",
    )


class MetadataRequest(Message):
    """A client asks a broker for metadata that is newer than `version`, or a broker probes the controller."""

    version: int

    display = MessageDisplay(
        "MetadataRequest",
        Field("knownVersion", "the version of the metadata that the sender has", "version"),
        short_label="MetadataReq",
        rule="A broker replies with the metadata if it is newer than the client's. The controller always replies, "
        "but does not renew the sender's session.",
        name=("metadata request", "get metadata"),
    )


class BrokerHeartbeat(Message):
    """A broker tells the controller that it is alive, and which version of the metadata it has."""

    broker_epoch: int
    version: int

    display = MessageDisplay(
        "BrokerHeartbeat",
        Field("brokerEpoch", "counts the broker's starts", "broker_epoch"),
        Field("metadataVersion", "the version of the metadata that the broker has", "version"),
        short_label="BrokerHB",
        rule="Renew the broker's session, and send it newer metadata. Register a higher epoch; if the broker "
        "restarted within its session, fence it first, which takes it out of the ISRs.",
        name=("broker heartbeat", "heartbeat"),
    )


class IsrChange(Struct, frozen=True):
    """The in-sync replicas that a leader proposes for a partition whose state has `version`."""

    partition: str
    version: int
    isr: tuple[int, ...]

    def display_text(self, formatter: Formatter) -> str:
        return f"{self.partition}: {' '.join(map(formatter.agent, self.isr))}"


class AlterPartition(Message):
    """A leader asks the controller to change in-sync replica sets (KIP-497)."""

    changes: tuple[IsrChange, ...]

    display = MessageDisplay(
        "AlterPartition",
        Field("newIsr", "the proposed in-sync replicas of each partition", "changes"),
        short_label="AlterIsr",
        rule="Apply each proposal that is based on the partition's current state, without the fenced brokers, "
        "and publish the new metadata (KIP-497).",
        name="in-sync change",
    )


# Producing


class Produce(Message):
    """A batch of records for the leader of `partition`."""

    partition: str
    sequence: tuple[int, int]
    records: tuple[Record, ...]
    acks: str

    display = MessageDisplay(
        "Produce",
        PARTITION,
        Field("records", "the records of the batch", count=True),
        Field("acks", "the copies to wait for: 0, 1 (the leader) or all in-sync replicas"),
        SEQUENCE,
        rule="The partition's leader appends the batch, unless idempotence shows it to be a retry. It responds "
        "at once for acks=1, after the high watermark has passed the batch for acks=all, and never for "
        "acks=0. Another broker ignores it.",
        name=("produce request", "produce"),
    )


class ProduceResponse(Message):
    """The acknowledgement of the batch `sequence`, which ends at `end`."""

    partition: str
    sequence: tuple[int, int]
    end: Position

    display = MessageDisplay(
        "ProduceResponse",
        PARTITION,
        Field("endOffset", "the offset that follows the batch", "end"),
        SEQUENCE,
        short_label="ProduceResp",
        rule="Release the batch, and send the next one for this partition.",
        name=("produce ack", "ack"),
    )


# Fetching


class Cursor(Struct, frozen=True, gc=False):
    """A reader's position in a partition, and the epoch of the leader that it expects to answer."""

    partition: str
    leader_epoch: int
    position: Position

    def display_text(self, formatter: Formatter) -> str:
        return f"{self.partition}@{self.position.offset}"


class Fetch(Message):
    """A follower or consumer asks for records. The leader holds each cursor until it has something to return."""

    cursors: tuple[Cursor, ...]

    display = MessageDisplay(
        "Fetch",
        Field("from", "where to read, as partition@offset", "cursors"),
        rule="For each partition that this broker leads in the expected epoch, return the records from the "
        "offset, or hold the request until there are some. Consumers read only up to the high watermark. A "
        "follower's offset can advance it.",
        name=("fetch request", "fetch"),
    )


class Fetched(Struct, frozen=True):
    """The batches that follow `cursor`. The first one may begin before it."""

    cursor: Cursor
    batches: tuple[Batch, ...]
    high_watermark: int

    @property
    def record_count(self) -> int:
        return sum([len(batch.records) for batch in self.batches])

    def display_text(self, formatter: Formatter) -> str:
        return f"{formatter.text(self.cursor)}: {plural(self.record_count, 'record')}, HW {self.high_watermark}"


class Diverged(Struct, frozen=True):
    """The reader has records that the leader lacks. `end` is where the reader's epoch ends in the leader's log."""

    cursor: Cursor
    end: Position

    def display_text(self, formatter: Formatter) -> str:
        return f"{self.cursor.partition}: diverges at {self.end.offset}"


class OutOfRange(Struct, frozen=True):
    """Retention has deleted the records at `cursor`. `last_deleted` has each producer's last batch before `start`."""

    cursor: Cursor
    start: Position
    last_deleted: tuple[Batch, ...]

    def display_text(self, formatter: Formatter) -> str:
        return f"{self.cursor.partition}: OFFSET_OUT_OF_RANGE, log starts at {self.start.offset}"


FetchResult = Fetched | Diverged | OutOfRange


class FetchResponse(Message):
    """The results for those cursors of a fetch that the leader can answer."""

    results: tuple[FetchResult, ...]

    @property
    def record_count(self) -> int:
        return sum([result.record_count for result in self.results if isinstance(result, Fetched)])

    display = MessageDisplay(
        "FetchResponse",
        Field("records", "how many records the results hold", "record_count"),
        Field("results", "the records and the high watermark (HW) for each partition@offset"),
        short_label="FetchResp",
        rule="A follower appends the records, or truncates a diverging log, and fetches again. A consumer queues "
        "the records, and the orchestrator reads its results. A response for another offset is ignored.",
        name=("fetched records", "records"),
    )


# The consumer group


class JoinGroup(Message):
    """A consumer asks for an assignment, and commits `offsets`. `owned` are the partitions that it keeps meanwhile.

    `member_epoch` identifies one membership of the consumer, and `generation` the last assignment that it received.
    """

    member_epoch: int
    generation: int
    topics: tuple[str, ...]
    owned: tuple[str, ...]
    offsets: Offsets
    seek_number: int

    display = MessageDisplay(
        "JoinGroup",
        Field("topics", "the topics to which the consumer subscribes"),
        GENERATION,
        Field("ownedPartitions", "the partitions that it keeps during a cooperative rebalance", "owned", optional=True),
        COMMITS,
        MEMBER_EPOCH,
        LAST_SEEK,
        rule="Add the member, commit its offsets, and start a rebalance. Once all members have joined, assign "
        "the partitions in a new generation. Resend an assignment that the member has missed, or evict the "
        "member after two session timeouts.",
        name=("join request", "join"),
    )


class Heartbeat(Message):
    """A member renews its session, and commits `offsets`. `seek_number` is that of the last `Seek` it applied."""

    member_epoch: int
    generation: int
    offsets: Offsets
    seek_number: int

    display = MessageDisplay(
        "Heartbeat",
        GENERATION,
        COMMITS,
        MEMBER_EPOCH,
        LAST_SEEK,
        rule="Renew the member's session, and commit its offsets if the generation is current. Reply "
        "REBALANCE_IN_PROGRESS during a rebalance, and UNKNOWN_MEMBER_ID to a consumer that is not a "
        "member.",
        name="heartbeat",
    )


class HeartbeatResponse(Message):
    """The coordinator confirms the membership `member_epoch`, and has nothing else to tell."""

    member_epoch: int

    display = MessageDisplay(
        "HeartbeatResponse",
        MEMBER_EPOCH,
        short_label="HBResp",
        rule="Record that the coordinator has responded, so that the session has not timed out.",
        name=("heartbeat reply", "reply"),
    )


class Seek(Message):
    """The coordinator tells a member to continue from `offsets`, which the `seek` command has set."""

    generation: int
    number: int
    offsets: Offsets

    display = MessageDisplay(
        "Seek",
        Field("offsets", "where to continue, as partition@offset", format=format_offsets),
        GENERATION,
        Field("seekNumber", "counts the seeks", "number", summary=False),
        rule="If the seek is new and for this generation, discard the fetched records of these partitions, and "
        "fetch from the new offsets.",
        name="seek",
    )


class Assignment(Message):
    """A member's partitions in `generation`, each with its committed position."""

    member_epoch: int
    generation: int
    offsets: Offsets
    seek: Seek

    display = MessageDisplay(
        "SyncGroupResponse",
        GENERATION,
        Field("assignment", "the member's partitions, as partition@committed offset", "offsets", format_offsets),
        Field(
            "seek",
            "offsets that the seek command has set in the meantime",
            "seek.offsets",
            format_offsets,
            optional=True,
        ),
        MEMBER_EPOCH,
        short_label="SyncResp",
        rule="Start fetching the new partitions from their committed offsets. Revoke any partition that is no "
        "longer assigned, and then join again (KIP-429).",
        name="assignment",
    )


class RebalanceInProgress(Message):
    """The coordinator tells a member of `generation` to join again."""

    generation: int

    display = MessageDisplay(
        "REBALANCE_IN_PROGRESS",
        GENERATION,
        short_label="REBALANCE",
        rule="Join the group again. An eager member first finishes its work and revokes all its partitions; a "
        "cooperative member keeps them.",
        name=("rebalance notice", "rebalance"),
    )


class UnknownMember(Message):
    """The coordinator tells a consumer that its membership has ended."""

    member_epoch: int

    display = MessageDisplay(
        "UNKNOWN_MEMBER_ID",
        MEMBER_EPOCH,
        short_label="UNKNOWN_ID",
        rule="Drop all partitions without committing, and join as a new member.",
        name=("unknown-member error", "unknown"),
    )


class LeaveGroup(Message):
    """A consumer ends its membership because it has exceeded the maximum poll interval."""

    member_epoch: int

    display = MessageDisplay(
        "LeaveGroup",
        MEMBER_EPOCH,
        rule="Remove the member, and start a rebalance among the others.",
        name=("leave request", "leave"),
    )


# The schema registry


class RegisterSchema(Message):
    """The orchestrator proposes a schema, as JSON text. `number` counts its proposals."""

    number: int
    schema: str

    display = MessageDisplay(
        "RegisterSchema",
        Field("requestId", "counts the orchestrator's proposals", "number"),
        SCHEMA,
        short_label="Register",
        rule="Register the schema as the next version if it is compatible with the latest one, and reply. A "
        "known schema keeps its version.",
        name="new schema",
    )


class SchemaVerdict(Message):
    """The version of the schema in proposal `number`, or None if the registry rejected it."""

    number: int
    version: int | None

    display = MessageDisplay(
        "RegisterResponse",
        Field(
            "schemaVersion",
            "the version of the schema, unless it is incompatible",
            "version",
            lambda value, _: "rejected" if value is None else str(value),
        ),
        Field("requestId", "the number of the proposal", "number"),
        short_label="Registered",
        rule="If the schema was registered, write later commands with it. Stop resending the proposal.",
        name=("schema verdict", "verdict"),
    )


class SchemaRequest(Message):
    """A consumer asks for the schema with this version."""

    version: int

    display = MessageDisplay(
        "GetSchema",
        Field("version", "the version with which a record was written, or is to be read"),
        rule="Reply with the schema if this version is registered.",
        name=("schema request", "get schema"),
    )


class SchemaResponse(Message):
    """A registered schema, as JSON text."""

    version: int
    schema: str

    display = MessageDisplay(
        "GetSchemaResponse",
        Field("version", "the version of the schema"),
        SCHEMA,
        short_label="SchemaResp",
        rule="Cache the schema, and continue with the record that needed it.",
        name="schema",
    )
