"""The stories of a replica that misses a write while it is down, and of the get that then repairs it."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.base.errors import abbreviate
from engine.declarations.stories import Story, StoryStop, fitting_brief, fitting_text, stage, violation_stop
from engine.runtime.events import IN_FLIGHT, KIND, MESSAGE, SENT, SOURCE, TARGET, Kind
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.stories.change import Change
from scenarios.quorum.protocol import notes
from scenarios.quorum.protocol.client import Client
from scenarios.quorum.protocol.messages import Read, Write
from scenarios.quorum.protocol.params import QuorumParams
from scenarios.quorum.protocol.versions import Versions, format_versions, is_stale
from scenarios.quorum.queries.cluster import current_ring, known_keys, latest_versions, node_of
from scenarios.quorum.queries.run import QuorumRun

MAX_TERM_LENGTH = 14  # of a key or a value in a sentence


def tolerates_a_crash(params: QuorumParams) -> bool:
    """Return whether operations still reach their quorums with one replica down."""
    return max(params.r, params.w) < params.n and params.fanout == "all"


def has_keys(sim: QuorumRun, node: int) -> bool:
    """Return whether `node` is a replica of a key that the clients use."""
    ring = current_ring(sim)
    return any(node in ring.replicas(key) for key in known_keys(sim))


def choose(sim: QuorumRun, trigger: Change) -> Story | None:
    """Return a story if the only fault is the crash of a replica, or if that has just ended and left it stale."""
    active, previous, params = sim.fault_log.spans.active(), trigger.previous, sim.params
    if isinstance(previous, MissedWrite) and not active and not trigger.started:
        is_back = sim.lifecycle.is_up(previous.node)
        return StaleReplica(sim, previous) if is_back and previous.is_stale(sim) else None
    if len(active) != 1 or trigger.started_of(FaultKind.CRASH) != active or params.uptime < 1:
        return None
    node = active[0].target
    is_strict = params.quorums_intersect and sim.disturbed.keys().isdisjoint(("join", "leave", "byzantine"))
    is_told = has_keys(sim, node) and is_strict and params.read_repair and tolerates_a_crash(params)
    return MissedWrite(sim, node) if is_told else None


def is_get_on_its_way(sim: QuorumRun) -> bool:
    """Return whether a get of the missed key, and nothing else, is about to reach the crashed replica.

    At any other moment, anti-entropy or a put usually updates a restarted replica before a get reads it.
    """
    story = sim.fault_log.stories.latest
    if not isinstance(story, MissedWrite) or not story.key:
        return True  # there is nothing to wait for
    arriving = [event[MESSAGE] for event in sim.calendar if event[KIND] in IN_FLIGHT and event[TARGET] == story.node]
    operations = [one.operation for one in sim.alive(Client) if one.operation and one.operation.call.key == story.key]
    if len(operations) != 1 or operations[0].call.name != "get":
        return False
    return story.is_stale(sim) and arriving == [Read((operations[0].number, "read"), story.key)]


def _describe(versions: Versions) -> str:
    return abbreviate(format_versions(versions, "a deletion") or "nothing", MAX_TERM_LENGTH)


class MissedWrite(Story):
    """Waits for a put that succeeds without the crashed replica."""

    hears = (notes.Wrote,)

    def __init__(self, sim: QuorumRun, node: int) -> None:
        super().__init__(sim)
        self.node, self.name = node, sim.names[node]
        self.key = ""

    def is_stale(self, sim: QuorumRun) -> bool:
        """Return whether the replica has missed a write, and still has an older version of that key."""
        return bool(self.key) and is_stale(
            node_of(sim, self.node).data.get(self.key, ()), latest_versions(sim, self.key)
        )

    def open(self, sim: QuorumRun) -> StoryStop:
        n, r, w = sim.params.n, sim.params.r, sim.params.w
        return StoryStop(
            f"{self.name} crashed. Each of its keys still has {n - 1} of {n} replicas, "
            f"which is enough: a read needs {r}, and a write {w}.",
            f"{self.name} crashed; its keys still have {n - 1} of {n} replicas.",
        )

    @stage("Wait for a write", "No put missed {name}")
    def write(self, sim: QuorumRun) -> StoryStop | None:
        for note in self.heard.pop(notes.Wrote, []):
            wrote, held = note.data, node_of(sim, self.node).data.get(note.data.key, ())
            is_replica = self.node in current_ring(sim).replicas(wrote.key)
            is_newer = all(wrote.version.descends_from(old) and old != wrote.version for old in held)
            if is_replica and is_newer and wrote.value is not None:
                self.key = wrote.key
                label = abbreviate(self.key, MAX_TERM_LENGTH)
                put = f"{sim.names[note.agent]} put {label} = {_describe((wrote.version,))}"
                return StoryStop(
                    f"{put}. The write succeeded once {sim.params.w} of {sim.params.n} replicas had acknowledged it. "
                    f"{self.name} missed it, and still has {_describe(held)}.",
                    f"{put} without {self.name}, which is now stale.",
                    note,
                )
        return None


class StaleReplica(Story):
    """Follows the same key after the restart, until the replica has a newer version of it."""

    hears = (notes.Repaired, notes.Got)

    def __init__(self, sim: QuorumRun, missed: MissedWrite) -> None:
        super().__init__(sim)
        self.node, self.name, self.key = missed.node, missed.name, missed.key
        self.label = abbreviate(self.key, MAX_TERM_LENGTH)
        self.held = node_of(sim, self.node).data.get(self.key, ())
        self.old = _describe(self.held)
        self.missed_time = self.repair_time = sim.fault_log.stories.stops[-1].time

    def follow(self, sim: QuorumRun) -> None:
        """Forget the notes about other keys, which would fill the limit under a high load."""
        for heard in self.heard.values():
            heard[:] = [note for note in heard if note.data.key == self.key]

    def open(self, sim: QuorumRun) -> StoryStop:
        calls = [(client.name, client.operation.call) for client in sim.alive(Client) if client.operation]
        reader = next((name for name, call in calls if (call.name, call.key) == ("get", self.key)), "")
        fact = f"{self.name} restarted with a stale {self.label}"
        new = _describe(latest_versions(sim, self.key))
        text = f"{fact}: it has {self.old}, and the latest version is {new}."
        if not reader:
            return StoryStop(text, f"{fact}.")
        return StoryStop(f"{text} {reader} is reading {self.label} right now.", f"{fact}, which {reader} is reading.")

    @stage("Wait for the read", "Nothing updated {label} on {name}")
    def repair(self, sim: QuorumRun) -> StoryStop | None:
        if node_of(sim, self.node).data.get(self.key, ()) == self.held:
            return None
        repaired = self.first(notes.Repaired, lambda note: note.agent == self.node)
        if repaired is None or self._has_write_before(sim, repaired.index):
            self.repair_time = sim.now + 1
            return StoryStop(f"A new write updated {self.label} on {self.name} before any read repair.")
        self.repair_time, event = repaired.time, sim.trace.ring.at(repaired.index)
        if repaired.data.source != "read repair" or event is None:
            return StoryStop(f"{self.name} got a newer {self.label} by {repaired.data.source}.", note=repaired)
        client = sim.agents[event[SOURCE]]
        assert isinstance(client, Client)
        if client.operation and client.operation.number == event[MESSAGE].request[0]:
            return None  # the get waits for the ack of its repair
        gets = [note for note in self.notes(notes.Got) if note.agent == client.id]
        got = next((note for note in reversed(gets) if note.time - note.data.latency < event[SENT]), None)
        if got is None:
            return StoryStop(f"{client.name} updated {self.label} on {self.name} by read repair.", note=repaired)
        new = _describe(got.data.versions)
        return StoryStop(
            fitting_text(
                f"{self.name} answered {client.name}'s get of {self.label} with {self.old}, but another replica had "
                f"the newer {new}. The get returned {new}, and a read repair updated {self.name}.",
                f"{self.name} sent a stale {self.label}, but {client.name} got {new}, and repaired {self.name}.",
            ),
            fitting_brief(
                f"{self.name} sent {self.old}, but {client.name} got the newer {new} and repaired {self.name}.",
                f"{client.name} got the newer value, and repaired {self.name}.",
            ),
            repaired,
        )

    @stage("Check the guarantee", "The reads were not checked")
    def guarantee(self, sim: QuorumRun) -> StoryStop:
        params, delay = sim.params, format_span(self.repair_time - self.missed_time)
        rule, cost = f"{params.r} + {params.w} > {params.n}", f"{self.label} was stale on {self.name} for {delay}."
        return violation_stop(sim, cost) or StoryStop(
            f"No get has missed an acknowledged write: r + w > n ({rule}), so every read quorum overlaps every write "
            f"quorum. {cost}",
            fitting_brief(f"No stale read, as {rule}. {cost}", f"No stale read, as {rule}."),
            tone="good",
        )

    def _has_write_before(self, sim: QuorumRun, index: int) -> bool:
        """Return whether a write of the key reached the replica between its restart and the event `index`."""
        events = filter(None, map(sim.trace.ring.at, range(self.start_event + 1, index)))
        messages = [event[MESSAGE] for event in events if event[KIND] == Kind.DELIVER and event[TARGET] == self.node]
        return any(isinstance(message, Write) and message.key == self.key for message in messages)
