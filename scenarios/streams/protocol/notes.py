"""The notes of the streams scenario, and their text in the Events pane."""

from engine.base.plural import abbreviate_list, plural
from engine.declarations.display import Field, NoteDisplay
from engine.declarations.notes import AgentId, Note, Quiet
from scenarios.common.key_events import Recurring
from scenarios.streams.protocol.messages import Produce
from scenarios.streams.protocol.records import Position


class _AboutPartitions:
    """Gives a note with the field `partitions` the placeholder `{listed}`."""

    __slots__ = ()
    partitions: tuple[str, ...]

    @property
    def listed(self) -> str:
        return abbreviate_list(self.partitions)


# Producing


class Produced(Note):
    """The orchestrator sends a command that the user asked for."""

    key: str
    partition: str
    event_text = "{who} sends a command with the key {key} to {partition}, which the hash of that key selects."


class Acknowledged(Quiet):
    """A producer learns that a batch is stored, and ends at `end`."""

    request: Produce
    end: Position


class SentWithoutAck(Quiet):
    """A producer with acks=0 sends a batch, and takes it to be stored."""

    request: Produce


class AppendedWithoutAck(Quiet):
    """A leader appends a batch that was sent with acks=0."""

    producer: AgentId
    request: Produce


class ResultsRead(Quiet):
    """The orchestrator reads results."""

    count: int


class RecordsLost(Recurring):
    """Acknowledged records are no longer stored. The scenario records this note."""

    partition: str
    count: int
    key_event = "✕ {partition} loses records"
    tone = "bad"

    display = NoteDisplay(Field("records", "the acknowledged records that are gone", "count"))

    def get_event_text(self) -> str:
        return f"{{partition}} has lost {plural(self.count, 'acknowledged record')}."


# Replication


class Fenced(Note):
    """The controller declares a broker failed."""

    broker: AgentId
    event_text = "{who} fences {broker}: its heartbeats have stopped."
    tone = "warn"


class HeartbeatsStopped(Note):
    """A broker with in-sync followers has received nothing for over half a session."""

    event_text = "{who} stops its heartbeats: it has received nothing for half a session timeout."
    tone = "warn"


class Registered(Note):
    """The controller accepts a broker that is new, has restarted or was fenced."""

    broker: AgentId
    event_text = "{who} registers {broker} as live."


class LeaderElected(Recurring, _AboutPartitions):
    """The controller elects an in-sync replica."""

    leader: AgentId
    partitions: tuple[str, ...]
    event_text = "{who} elects {leader} leader of {listed}."
    key_event = "♛ {leader} is elected leader"
    tone = "accent"


class UncleanElection(Recurring, _AboutPartitions):
    """The controller elects a replica that is not in sync."""

    leader: AgentId
    partitions: tuple[str, ...]
    event_text = "Unclean election: {leader} is not in sync, but becomes leader of {listed}."
    key_event = "♛ unclean election of {leader}"
    tone = "bad"


class WentOffline(Note, _AboutPartitions):
    """The controller finds no replica to elect."""

    partitions: tuple[str, ...]
    event_text = "No in-sync replica is available to lead {listed}."
    tone = "bad"


class BecameLeader(Note):
    """A broker starts to serve a partition."""

    partition: str
    leader_epoch: int

    display = NoteDisplay(Field("leaderEpoch", "counts the partition's leaders", "leader_epoch"))


class IsrShrunk(Note, _AboutPartitions):
    """The controller removes a lagging follower from in-sync replica sets."""

    broker: AgentId
    partitions: tuple[str, ...]
    event_text = "{broker} leaves the ISR of {listed}."
    tone = "warn"


class IsrExpanded(Note, _AboutPartitions):
    """The controller adds a follower that has caught up to in-sync replica sets."""

    broker: AgentId
    partitions: tuple[str, ...]
    event_text = "{broker} rejoins the ISR of {listed}."


class Truncated(Note):
    """A follower deletes records that its leader does not have."""

    partition: str
    count: int
    tone = "warn"

    display = NoteDisplay(Field("records", "the deleted records", "count"))

    def get_event_text(self) -> str:
        return f"{{who}} truncates {plural(self.count, 'record')} from {{partition}} to match the leader."


# The consumer group


class RebalanceStarted(Note):
    """The coordinator starts a rebalance."""

    reason: str
    event_text = "A rebalance starts: {reason}."
    tone = "warn"


class Rebalanced(Recurring):
    """The coordinator completes a rebalance. `withheld` partitions have to be revoked before they are assigned."""

    generation: int
    members: int
    assigned: int
    withheld: int
    key_event = "⇄ generation {generation}"
    tone = "accent"

    display = NoteDisplay(Field("members", "the consumers in the group"))

    def get_event_text(self) -> str:
        text = f"Generation {{generation}} assigns {plural(self.assigned, 'partition')}"
        suffix = "; {withheld} must be revoked first" if self.withheld else ""
        return f"{text} to {plural(self.members, 'consumer')}{suffix}."


class Evicted(Recurring):
    """The coordinator ends a membership."""

    consumer: AgentId
    reason: str
    event_text = "{who} evicts {consumer}: {reason}."
    key_event = "▽ {consumer} is evicted"
    tone = "warn"


class Assigned(Note, _AboutPartitions):
    """A consumer starts to read partitions."""

    partitions: tuple[str, ...]
    event_text = "{who} starts reading {listed}."


class Revoked(Note, _AboutPartitions):
    """A consumer gives up partitions in a rebalance."""

    partitions: tuple[str, ...]
    event_text = "{who} revokes {listed}."


class SessionExpired(Note):
    """A consumer has had no response from the coordinator for the session timeout."""

    event_text = "{who} has had no response from the coordinator for a whole session timeout."
    tone = "warn"


class PartitionsLost(Note, _AboutPartitions):
    """A consumer drops its partitions because its membership has ended."""

    partitions: tuple[str, ...]
    event_text = "{who} is out of the group, and drops {listed} without committing."
    tone = "warn"


# Consuming


class Consumed(Quiet):
    """A consumer has written the result or the dead letter of the command `record`."""

    record: int
    created: int


class DeadLettered(Recurring):
    """A consumer writes a record that it cannot process to the dead-letter topic."""

    partition: str
    offset: int
    reason: str
    event_text = "{who} dead-letters offset {offset} of {partition}: {reason}."
    key_event = "☠ {who} writes a dead letter"
    tone = "warn"


class Committed(Note):
    """The coordinator stores new offsets for `partitions`."""

    consumer: AgentId
    partitions: tuple[str, ...]
    event_text = "A consumer commits its offsets."
    tone = "dim"


class OffsetReset(Note):
    """The `seek` command moves the group's offset."""

    partition: str
    old: int
    new: int
    event_text = "The group's offset in {partition} moves from {old} to {new}."
    tone = "accent"

    display = NoteDisplay(Field("fromOffset", "the offset before", "old"), Field("toOffset", "the offset after", "new"))


class Skipped(Note):
    """A consumer or the orchestrator continues at the earliest retained offset."""

    partition: str
    old: int
    new: int
    event_text = "{who} skips from offset {old} to {new} in {partition}: retention has deleted those records."
    tone = "bad"

    display = NoteDisplay(Field("fromOffset", "the offset before", "old"), Field("toOffset", "the offset after", "new"))


class Rewound(Note):
    """A consumer finds that the new leader lacks records that it has read."""

    partition: str
    old: int
    new: int
    event_text = "{who} rewinds from offset {old} to {new} in {partition}: the log was truncated."
    tone = "warn"

    display = NoteDisplay(Field("fromOffset", "the offset before", "old"), Field("toOffset", "the offset after", "new"))


# Schemas


class SchemaAccepted(Note):
    """The registry stores a new version."""

    compatibility: str
    version: int
    event_text = "{who} accepts schema v{version} under {compatibility} compatibility."
    key_event = "✓ schema v{version} is accepted"
    tone = "accent"


class SchemaRejected(Note):
    """The registry refuses an incompatible schema."""

    compatibility: str
    reason: str
    event_text = "{who} rejects a schema under {compatibility} compatibility: {reason}."
    key_event = "✗ a schema is rejected"
    tone = "warn"


class SchemaKnown(Note):
    """The registry already has a proposed schema."""

    version: int
    event_text = "{who} already has that schema as v{version}."


class Upgraded(Note):
    """A consumer gets a newer reader schema."""

    version: int
    event_text = "{who} now reads with schema v{version}."
