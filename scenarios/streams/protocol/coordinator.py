"""The group coordinator, which tracks the consumers, assigns partitions to them and stores their offsets."""

from collections.abc import Hashable

from msgspec import Struct

from engine.declarations.display import AgentDisplay, Field
from scenarios.streams.protocol import notes
from scenarios.streams.protocol.assignors import ASSIGNORS, Owners
from scenarios.streams.protocol.config import Config
from scenarios.streams.protocol.messages import (
    Assignment,
    Heartbeat,
    HeartbeatResponse,
    JoinGroup,
    LeaveGroup,
    Offsets,
    RebalanceInProgress,
    Seek,
    UnknownMember,
    format_offsets,
)
from scenarios.streams.protocol.node import TICK, Node
from scenarios.streams.protocol.records import Position

INITIAL_DELAY = "initial rebalance delay"
SESSION_TIMED_OUT = "its session timed out"
ASSIGNMENT_SESSIONS = 2  # session timeouts in which a member must confirm its assignment


class Member(Struct):
    """The coordinator's record of a consumer."""

    epoch: int
    topics: tuple[str, ...]
    generation: int = 0
    assigned: tuple[str, ...] = ()
    kept: tuple[str, ...] = ()  # the partitions that it still held at its latest join
    has_joined: bool = False  # the current rebalance
    seek_number: int = 0
    silent_ticks: int = 0
    unconfirmed_ticks: int = 0  # since its latest request with its current generation


class Group(Struct):
    """The membership of the consumer group."""

    members: dict[int, Member]
    retired: dict[int, int]  # the epoch of each consumer's last ended membership, whose late requests are refused
    target: Owners  # the assignor's latest result
    generation: int = 0
    is_rebalancing: bool = False
    rebalance_ticks: int = 0


class CommittedOffsets(Struct):
    """The group's position in each partition. `seeks` has the number of the last `seek` that set each one."""

    positions: Offsets
    seeks: dict[str, int]
    seek_number: int = 0


class Coordinator(Node):
    """Starts a rebalance when the membership changes, and ends it when every member has joined again.

    An eager member revokes all its partitions before it joins. A cooperative member keeps them (KIP-429): a partition
    that must move is left unassigned, its owner revokes it and joins again, and a second rebalance hands it over.
    """

    durable = ("group", "offsets")
    display = AgentDisplay(
        Field(
            "groupState",
            "the state of the consumer group",
            lambda agent: (
                "PreparingRebalance" if agent.group.is_rebalancing else "Stable" if agent.group.members else "Empty"
            ),
        ),
        Field("generation", "counts the completed rebalances", "group.generation"),
        Field(
            "members",
            "the consumers in the group",
            "group.members",
            lambda value, formatter: formatter.text(list(value), "agent"),
        ),
        Field(
            "assignment",
            "the partitions of each member",
            lambda agent: {consumer: member.assigned for consumer, member in agent.group.members.items()},
            "agent: _",
        ),
        Field("committedOffsets", "where to resume, as partition@offset", "offsets.positions", format_offsets),
        timers={TICK: "session check"},
    )

    def __init__(self, config: Config) -> None:
        super().__init__(config)
        self.group = Group({}, {}, {})
        self.offsets = CommittedOffsets(dict.fromkeys(config.input_partitions, Position()), {})
        self.is_delaying = False

    def on_timer(self, name: Hashable) -> None:
        if name == INITIAL_DELAY:
            self.is_delaying = False
            self.try_to_complete_rebalance()
        else:
            super().on_timer(name)

    def tick(self) -> None:
        """Evict the members whose session has expired, and those that hold up a rebalance for too long."""
        config, group = self._config, self.group
        group.rebalance_ticks = group.rebalance_ticks + 1 if group.is_rebalancing else 0
        is_overdue = (group.rebalance_ticks - config.session_ticks) * config.tick > config.max_poll_interval
        for consumer, member in list(group.members.items()):
            member.silent_ticks += 1
            member.unconfirmed_ticks += 1
            if member.silent_ticks > config.session_ticks:
                self.evict(consumer, SESSION_TIMED_OUT)
            elif is_overdue and not member.has_joined:
                self.evict(consumer, "it did not join the rebalance in time")
        self.try_to_complete_rebalance()

    # Membership

    def on_join_group(self, consumer: int, request: JoinGroup) -> None:
        member = self.current_member(consumer, request.member_epoch) or self.admit(consumer, request)
        if member is None:
            self.ctx.send(consumer, UnknownMember(request.member_epoch))
            return
        member.seek_number = max(member.seek_number, request.seek_number)
        if request.generation < member.generation:  # Its assignment is lost or still in flight.
            self.resend_assignment(consumer, member)
            return
        member.unconfirmed_ticks = 0
        self.commit(consumer, member, request)
        member.kept = request.owned
        member.has_joined = True
        self.start_rebalance(f"{self.ctx.name_of(consumer)} has revoked partitions")
        self.try_to_complete_rebalance()
        if member.has_joined and member.kept:  # While it waits for the others, its join requests are its heartbeats.
            self.ctx.send(consumer, HeartbeatResponse(member.epoch))

    def on_heartbeat(self, consumer: int, heartbeat: Heartbeat) -> None:
        member = self.current_member(consumer, heartbeat.member_epoch)
        if member is None:
            self.ctx.send(consumer, UnknownMember(heartbeat.member_epoch))
        elif heartbeat.generation == member.generation and not member.has_joined:
            member.unconfirmed_ticks = 0
            self.commit(consumer, member, heartbeat)
            if self.group.is_rebalancing:
                self.ctx.send(consumer, RebalanceInProgress(member.generation))
            elif heartbeat.seek_number < self.offsets.seek_number:
                self.ctx.send(consumer, self.seeks_after(heartbeat.seek_number, member))
            else:
                self.ctx.send(consumer, HeartbeatResponse(member.epoch))

    def on_leave_group(self, consumer: int, request: LeaveGroup) -> None:
        if self.current_member(consumer, request.member_epoch):
            self.evict(consumer, "it exceeded the maximum poll interval")
            self.try_to_complete_rebalance()

    def current_member(self, consumer: int, epoch: int) -> Member | None:
        """Return the member that sent a request, and renew its session. Return None if there is no such member."""
        member = self.group.members.get(consumer)
        if member is None or member.epoch != epoch:
            return None
        member.silent_ticks = 0
        return member

    def admit(self, consumer: int, request: JoinGroup) -> Member | None:
        """Begin a membership, which replaces an earlier one of `consumer`. Return None if the request is outdated."""
        group = self.group
        earlier = group.members.get(consumer)
        if request.member_epoch <= (earlier.epoch if earlier else group.retired.get(consumer, 0)):
            return None
        if not group.members:  # Like group.initial.rebalance.delay.ms: consumers tend to start together.
            self.is_delaying = True
            self.ctx.set_timer(INITIAL_DELAY, self._config.tick)
        member = group.members[consumer] = Member(request.member_epoch, request.topics)
        self.start_rebalance(f"{self.ctx.name_of(consumer)} joins the group")
        return member

    def evict(self, consumer: int, reason: str) -> None:
        self.group.retired[consumer] = self.group.members.pop(consumer).epoch
        self.ctx.note(notes.Evicted(consumer, reason))
        if self.group.members:
            self.start_rebalance(f"{self.ctx.name_of(consumer)} is no longer a member")
        else:
            self.group.is_rebalancing = False

    # Rebalancing

    def start_rebalance(self, reason: str) -> None:
        """Start a rebalance, unless one is in progress. Members learn of it from the reply to their next heartbeat."""
        if not self.group.is_rebalancing:
            self.group.is_rebalancing = True
            self.group.rebalance_ticks = 0
            self.ctx.note(notes.RebalanceStarted(reason))

    def try_to_complete_rebalance(self) -> None:
        group = self.group
        members = group.members
        if not group.is_rebalancing or self.is_delaying or not all(member.has_joined for member in members.values()):
            return
        ids = {self.ctx.name_of(consumer): consumer for consumer in members}
        subscriptions = {name: members[consumer].topics for name, consumer in ids.items()}
        group.target = ASSIGNORS[self._config.params.assignor](self._config.input_topics, subscriptions, group.target)
        holders = self.holders()
        assigned: dict[int, list[str]] = {consumer: [] for consumer in members}
        withheld = 0
        for partition in self._config.input_partitions:
            if partition in group.target:
                owner = ids[group.target[partition]]
                if holders.get(partition, owner) == owner:
                    assigned[owner].append(partition)
                else:
                    withheld += 1
        group.generation += 1
        group.is_rebalancing = False
        for consumer, member in members.items():
            member.generation = group.generation
            member.assigned = tuple(assigned[consumer])
            member.has_joined = False
            self.send_assignment(consumer, member)
        self.ctx.note(notes.Rebalanced(group.generation, len(members), len(group.target) - withheld, withheld))

    def holders(self) -> dict[str, int]:
        """Return the member that still reads each partition. No other member may get that partition yet."""
        return {partition: consumer for consumer, member in self.group.members.items() for partition in member.kept}

    def send_assignment(self, consumer: int, member: Member) -> None:
        offsets = {partition: self.offsets.positions[partition] for partition in member.assigned}
        seek = self.seeks_after(member.seek_number, member)
        self.ctx.send(consumer, Assignment(member.epoch, member.generation, offsets, seek))

    def resend_assignment(self, consumer: int, member: Member) -> None:
        """Repeat an assignment, or evict a member that has failed to receive it for too long."""
        if member.unconfirmed_ticks > ASSIGNMENT_SESSIONS * self._config.session_ticks:
            self.evict(consumer, "it did not confirm its assignment in time")
            self.try_to_complete_rebalance()
        else:
            self.send_assignment(consumer, member)

    # Offsets

    def commit(self, consumer: int, member: Member, request: Heartbeat | JoinGroup) -> None:
        """Store a member's offsets, except those that were computed before it heard of a `seek`."""
        positions, seeks = self.offsets.positions, self.offsets.seeks
        changed = [
            partition
            for partition, position in request.offsets.items()
            if position != positions[partition]
            and seeks.get(partition, 0) <= request.seek_number
            and (partition in member.assigned or partition in member.kept)
        ]
        for partition in changed:
            positions[partition] = request.offsets[partition]
        if changed:
            self.ctx.note(notes.Committed(consumer, tuple(changed)))

    def seek(self, partition: str, position: Position) -> None:
        """Set the group's position in `partition`. Its owner learns of it from the reply to its next heartbeat."""
        offsets = self.offsets
        old = offsets.positions[partition]
        offsets.seek_number += 1
        offsets.seeks[partition] = offsets.seek_number
        offsets.positions[partition] = position
        self.ctx.note(notes.OffsetReset(partition, old.offset, position.offset))

    def seeks_after(self, number: int, member: Member) -> Seek:
        """Return the message that brings a member up to date, if it has applied the seeks up to `number`."""
        offsets = self.offsets
        moved = [partition for partition in member.assigned + member.kept if offsets.seeks.get(partition, 0) > number]
        return Seek(member.generation, offsets.seek_number, {one: offsets.positions[one] for one in moved})
