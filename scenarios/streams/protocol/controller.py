"""The controller, which detects failed brokers and elects the leader of each partition."""

from collections.abc import Collection

from msgspec.structs import replace

from engine.declarations.display import AgentDisplay, Field
from scenarios.streams.protocol import notes
from scenarios.streams.protocol.config import Config
from scenarios.streams.protocol.messages import (
    NO_LEADER,
    AlterPartition,
    BrokerHeartbeat,
    Metadata,
    MetadataRequest,
    PartitionState,
)
from scenarios.streams.protocol.node import TICK, Node

FIRST_BROKER_EPOCH = 1


class Controller(Node):
    """Owns the cluster's metadata. A broker that misses its heartbeats is fenced: it leaves every ISR that it can."""

    durable = ("metadata",)
    display = AgentDisplay(
        Field(
            "liveBrokers",
            "the brokers that are not fenced",
            "metadata.live_brokers",
            lambda value, formatter: formatter.text(list(value), "agent"),
        ),
        Field(
            "leaders",
            "the broker that leads each partition",
            lambda agent: {name: one.leader for name, one in agent.metadata.partitions.items()},
            "_: agent",
        ),
        Field(
            "underReplicated",
            "partitions with an incomplete ISR",
            lambda agent: [name for name, one in agent.metadata.partitions.items() if len(one.isr) < len(one.replicas)],
        ),
        Field(
            "offline",
            "partitions without a leader",
            lambda agent: [name for name, one in agent.metadata.partitions.items() if one.leader == NO_LEADER],
        ),
        Field("metadataVersion", "grows with every change", "metadata.version"),
        Field("missedHeartbeats", "intervals of silence, by broker", "silent_ticks"),
        timers={TICK: "session check"},
    )

    def __init__(self, config: Config) -> None:
        super().__init__(config)
        self.metadata = _initial_metadata(config)
        self.silent_ticks: dict[int, int] = {}

    def tick(self) -> None:
        live_brokers = self.metadata.live_brokers
        self.silent_ticks = {broker: self.silent_ticks.get(broker, 0) + 1 for broker in live_brokers}
        if silent := [broker for broker, ticks in self.silent_ticks.items() if ticks > self._config.session_ticks]:
            for broker in silent:
                self.ctx.note(notes.Fenced(broker))
            self.fence(silent)

    def on_broker_heartbeat(self, broker: int, heartbeat: BrokerHeartbeat) -> None:
        known_epoch = self.metadata.live_brokers.get(broker, 0)
        self.silent_ticks[broker] = 0
        if heartbeat.broker_epoch > known_epoch:
            self.ctx.note(notes.Registered(broker))
            if known_epoch:  # It restarted within its session, and has forgotten what it knew as a leader.
                self.fence([broker])
            self.set_live_brokers(self.metadata.live_brokers | {broker: heartbeat.broker_epoch})
        elif heartbeat.version < self.metadata.version:
            self.ctx.send(broker, self.metadata)

    def on_metadata_request(self, broker: int, request: MetadataRequest) -> None:
        """Answer a broker that tests whether it can receive. That does not renew its session."""
        self.ctx.send(broker, self.metadata)

    def on_alter_partition(self, leader: int, request: AlterPartition) -> None:
        """Apply the proposals that are based on the current state of their partition."""
        changed = {}
        shrunk: dict[int, list[str]] = {}
        expanded: dict[int, list[str]] = {}
        for change in request.changes:
            state = self.metadata.partitions[change.partition]
            if change.version != state.version:
                continue
            isr = tuple([one for one in state.replicas if one in change.isr and one in self.metadata.live_brokers])
            changed[change.partition] = replace(state, isr=isr, version=state.version + 1)
            for replica in state.replicas:
                if (replica in isr) != (replica in state.isr):
                    (expanded if replica in isr else shrunk).setdefault(replica, []).append(change.partition)
        for replica, partitions in shrunk.items():
            self.ctx.note(notes.IsrShrunk(replica, tuple(partitions)))
        for replica, partitions in expanded.items():
            self.ctx.note(notes.IsrExpanded(replica, tuple(partitions)))
        if changed:
            self.publish(self.metadata.partitions | changed, self.metadata.live_brokers)

    def fence(self, brokers: Collection[int]) -> None:
        """Treat `brokers` as failed."""
        self.set_live_brokers({one: epoch for one, epoch in self.metadata.live_brokers.items() if one not in brokers})

    def set_live_brokers(self, live_brokers: dict[int, int]) -> None:
        """Update every partition's leader and in-sync replicas for a new set of live brokers."""
        partitions = {}
        elections: dict[tuple[int, bool], list[str]] = {}
        for partition, old in self.metadata.partitions.items():
            new = partitions[partition] = self.elect(old, live_brokers)
            if new.leader != old.leader:
                elections.setdefault((new.leader, new.leader in old.isr), []).append(partition)
        for (leader, is_clean), elected_for in elections.items():
            if leader == NO_LEADER:
                self.ctx.note(notes.WentOffline(tuple(elected_for)))
            else:
                election = notes.LeaderElected if is_clean else notes.UncleanElection
                self.ctx.note(election(leader, tuple(elected_for)))
        self.publish(partitions, live_brokers)

    def elect(self, state: PartitionState, live_brokers: Collection[int]) -> PartitionState:
        """Return the state of a partition once the brokers that are not live have lost their roles in it."""
        isr = tuple([replica for replica in state.isr if replica in live_brokers])
        if not isr and self._config.params.unclean_election:
            isr = tuple([replica for replica in state.replicas if replica in live_brokers][:1])
        leader = state.leader if state.leader in isr else next(iter(isr), NO_LEADER)
        isr = isr or state.isr  # The last in-sync replicas stay listed, because only they have every committed record.
        if (leader, isr) == (state.leader, state.isr):
            return state
        leader_epoch = state.leader_epoch + (leader != state.leader)
        return PartitionState(state.replicas, isr, leader, leader_epoch, state.version + 1)

    def publish(self, partitions: dict[str, PartitionState], live_brokers: dict[int, int]) -> None:
        """Store a new version of the metadata, and send it to the live brokers."""
        self.metadata = Metadata(self.metadata.version + 1, partitions, live_brokers)
        for broker in live_brokers:
            self.ctx.send(broker, self.metadata)


def _initial_metadata(config: Config) -> Metadata:
    """Place the replicas of consecutive partitions on consecutive brokers. The first replica leads."""
    brokers = config.brokers
    partitions = {}
    for partition, index in config.partition_index.items():
        replicas = tuple([brokers[(index + rank) % len(brokers)] for rank in range(config.params.replication)])
        partitions[partition] = PartitionState(replicas, replicas, replicas[0])
    return Metadata(1, partitions, dict.fromkeys(brokers, FIRST_BROKER_EPOCH))
