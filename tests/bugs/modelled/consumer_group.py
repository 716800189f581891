"""A consumer group with eager rebalancing, in the style of Kafka.

Consumers join the group and send heartbeats. When a member joins or its session expires, the others must join again.
The coordinator then divides the partitions among them in a new generation. Consumers fetch records from the broker,
process them in order, and commit their offsets. A record may be processed more than once.
"""

from typing import Annotated, Literal

from swarmscope import Agent, Message, Note, Role, liveness, param, safety
from tests.bugs.textbook.scaling import Latency, ScaledParams, ScaledScenario

HEARTBEAT = 1  # seconds
SESSION_TIMEOUT = 6
Offsets = tuple[tuple[int, int], ...]  # partitions, each with an offset
Bugs = Literal["none", "commits-fetched", "keeps-position", "keeps-member-id", "join-not-rechecked", "stays-paused"]


class Params(ScaledParams, frozen=True, kw_only=True):
    latency: Latency = 0.02
    consumers: Annotated[int, param("number of consumers", low=1, high=9)] = 2
    partitions: Annotated[int, param("number of partitions", low=1, high=32)] = 2
    records: Annotated[int, param("records per partition", low=1, high=1000)] = 8
    bug: Annotated[Bugs, param("the bug")] = "none"


class JoinGroup(Message):
    member: str
    generation: int  # 0 for a new member


class Assignment(Message):
    member: str
    generation: int
    offsets: Offsets


class Heartbeat(Message):
    member: str
    generation: int


class Rejoin(Message):
    member: str
    generation: int
    is_unknown: bool


class Commit(Message):
    member: str
    generation: int
    sequence: int
    offsets: Offsets


class CommitResult(Message):
    member: str
    sequence: int
    ok: bool


class Fetch(Message):
    offsets: Offsets


class Records(Message):
    partition: int
    first: int
    end: int


class Processed(Note):
    partition: int
    offset: int
    event_text = "{who} processed record {offset} of partition {partition}."


class Committed(Note):
    partition: int
    offset: int
    event_text = "{who} stored offset {offset} for partition {partition}."


class Broker(Agent):
    durable = ("end",)

    def __init__(self, params):
        self.records, self.interval = params.records, params.scaled(4)
        self.end = 0  # the length of every partition

    def on_start(self):
        if self.end < self.records:
            self.ctx.set_timer("append", self.interval)

    def on_timer(self, name):
        self.end += 1
        self.on_start()

    def on_fetch(self, sender, fetch):
        for partition, offset in fetch.offsets:
            if offset < self.end:
                self.ctx.send(sender, Records(partition, offset, self.end))


class Coordinator(Agent):
    durable = ("members", "awaited", "is_stable", "generation", "offsets", "sequences")

    def __init__(self, params):
        self.bug, self.timeout = params.bug, params.scaled(SESSION_TIMEOUT)
        self.members = {}  # the agent of each member id
        self.awaited = []  # the members that have yet to join again
        self.is_stable, self.generation = True, 0
        self.offsets = dict.fromkeys(range(params.partitions), 0)
        self.sequences = {}  # each member's latest commit in this generation

    def on_start(self):
        for member in self.members:
            self.ctx.set_timer(("session", member), self.timeout)

    def start_rebalance(self):
        if self.is_stable:
            self.is_stable, self.awaited = False, list(self.members)

    def try_to_complete(self):
        if not self.awaited:
            self.is_stable, self.generation, self.sequences = True, self.generation + 1, {}
            for member in self.members:
                self.assign(member)

    def assign(self, member):
        share = tuple(self.offsets.items())[sorted(self.members).index(member) :: len(self.members)]
        self.ctx.send(self.members[member], Assignment(member, self.generation, share))

    def renew(self, sender, request):
        """Renew the session and return True, or tell the sender that its member id is unknown."""
        if request.member in self.members:
            self.ctx.set_timer(("session", request.member), self.timeout)
        else:
            self.ctx.send(sender, Rejoin(request.member, request.generation, is_unknown=True))
        return request.member in self.members

    def on_timer(self, name):
        member = name[1]
        del self.members[member]
        self.start_rebalance()
        self.awaited = [one for one in self.awaited if one != member]
        if self.bug != "join-not-rechecked":
            self.try_to_complete()

    def on_join_group(self, sender, join):
        if join.generation == 0 and join.member not in self.members:
            self.start_rebalance()
            self.members[join.member] = sender
            self.awaited.append(join.member)
        if not self.renew(sender, join):
            return
        if self.is_stable:
            self.assign(join.member)
        elif join.member in self.awaited:
            self.awaited.remove(join.member)
            self.try_to_complete()

    def on_heartbeat(self, sender, heartbeat):
        if self.renew(sender, heartbeat) and not (self.is_stable and heartbeat.generation == self.generation):
            self.ctx.send(sender, Rejoin(heartbeat.member, heartbeat.generation, is_unknown=False))

    def on_commit(self, sender, commit):
        ok = commit.member in self.members and commit.generation == self.generation
        if ok and commit.sequence > self.sequences.get(commit.member, 0):
            self.sequences[commit.member] = commit.sequence
            for partition, offset in commit.offsets:
                self.offsets[partition] = offset
                self.ctx.note(Committed(partition, offset))
        self.ctx.send(sender, CommitResult(commit.member, commit.sequence, ok))


class Consumer(Agent):
    durable = ("identities",)

    def __init__(self, params):
        self.bug, self.interval, self.duration = params.bug, params.scaled(HEARTBEAT), params.scaled(1.5)
        self.identities, self.member, self.generation = 0, "", 0
        self.is_joining, self.is_paused = True, False
        self.fetched, self.positions, self.committed = {}, {}, ()  # `fetched` has only the assigned partitions
        self.sequence, self.commit = 0, None  # the commit that awaits its result

    def on_start(self):
        self.reset_member()
        self.on_timer("poll")

    def reset_member(self):
        self.identities += 1
        self.member, self.generation = f"{self.name}-{self.identities}", 0

    def on_timer(self, name):
        if name != "poll":
            self.process(name[1])
            return
        coordinator = self.ctx.peers("coordinator")[0]
        self.ctx.send(coordinator, (JoinGroup if self.is_joining else Heartbeat)(self.member, self.generation))
        progress = self.fetched if self.bug == "commits-fetched" else self.positions
        offsets = tuple((partition, progress[partition]) for partition in self.fetched)
        if offsets and offsets != self.committed and not self.commit:
            self.sequence += 1
            self.commit, self.committed = Commit(self.member, self.generation, self.sequence, offsets), offsets
        if self.commit:
            self.ctx.send(coordinator, self.commit)
        if self.fetched and not self.is_paused:
            self.ctx.send(self.ctx.peers("broker")[0], Fetch(tuple(self.fetched.items())))
        self.ctx.set_timer("poll", self.interval)

    def process(self, partition):
        self.ctx.note(Processed(partition, self.positions[partition]))
        self.positions[partition] += 1
        if self.positions[partition] < self.fetched[partition]:
            self.ctx.work(("process", partition), self.duration)

    def revoke(self):
        for partition in self.fetched:
            self.ctx.cancel_timer(("process", partition))
        self.fetched, self.is_joining = {}, True

    def on_rejoin(self, sender, rejoin):
        if (rejoin.member, rejoin.generation) == (self.member, self.generation):
            self.revoke()
            if rejoin.is_unknown and self.bug != "keeps-member-id":
                self.reset_member()

    def on_assignment(self, sender, assignment):
        if assignment.member == self.member and assignment.generation > self.generation:
            self.revoke()
            self.generation, self.committed, self.is_joining = assignment.generation, assignment.offsets, False
            self.is_paused = self.commit is not None
            for partition, offset in assignment.offsets:
                start = self.positions.get(partition, offset) if self.bug == "keeps-position" else offset
                self.fetched[partition] = self.positions[partition] = start

    def on_commit_result(self, sender, result):
        if self.commit and (result.member, result.sequence) == (self.commit.member, self.commit.sequence):
            self.commit = None
            if result.ok or self.bug != "stays-paused":
                self.is_paused = False

    def on_records(self, sender, records):
        if self.fetched.get(records.partition) == records.first:
            if self.positions[records.partition] == records.first:
                self.ctx.work(("process", records.partition), self.duration)
            self.fetched[records.partition] = records.end


class ConsumerGroup(ScaledScenario):
    """Consumers share the partitions of a topic, and commit how far they have processed them."""

    name = "consumer-group"
    title = "Consumer group"
    goal = "every record is committed, and every consumer is in the group"
    Params = Params
    roles = (Role("coordinator", Coordinator, 1), Role("broker", Broker, 1), Role("c{}", Consumer, "consumers"))
    unsafe = ("join", "leave")
    horizon = 600

    @safety(Processed)
    def no_gap(self, sim, noted, memory):
        """A record is processed only after all earlier records of its partition."""
        partition, offset = noted.data.partition, noted.data.offset
        expected = memory.get(partition, 0)
        memory[partition] = max(expected, offset + 1)
        return f"record {expected} of partition {partition} was skipped" if offset > expected else ""

    @safety(Committed)
    def no_rewind(self, sim, noted, memory):
        """A committed offset never decreases."""
        partition, offset = noted.data.partition, noted.data.offset
        before, memory[partition] = memory.get(partition, 0), offset
        return f"the offset of partition {partition} fell from {before} to {offset}" if offset < before else ""

    @liveness
    def all_committed(self, sim):
        """Every record is eventually committed."""
        offsets = sim.agents[0].offsets
        return ", ".join(f"partition {one}" for one, offset in offsets.items() if offset < self.params.records)

    @liveness
    def all_joined(self, sim):
        """Every consumer eventually has an assignment."""
        return ", ".join(one.name for one in sim.agents if isinstance(one, Consumer) and one.is_joining)
