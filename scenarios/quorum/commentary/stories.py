"""The story of a replica that misses a write, and of the get that then repairs it."""

from engine.base.errors import abbreviate
from engine.declarations.decorators import one_of
from engine.declarations.stories import (
    Effect,
    Stories,
    Story,
    StoryStop,
    stage,
    violation_stop,
)
from engine.runtime.events import IN_FLIGHT, KIND, MESSAGE, SOURCE, TARGET, Kind
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.common.stops import fitting_stop
from scenarios.quorum.commentary.obstacles import obstacles
from scenarios.quorum.protocol import notes
from scenarios.quorum.protocol.client import Client
from scenarios.quorum.protocol.messages import Read, Write
from scenarios.quorum.protocol.params import QuorumParams
from scenarios.quorum.protocol.versions import Versions, format_versions, is_stale
from scenarios.quorum.queries.cluster import current_ring, fewest_replicas, known_keys, latest_versions, node_of
from scenarios.quorum.queries.run import QuorumRun

MAX_TERM_LENGTH = 14  # of a key or a value in a sentence


def tolerates_a_crash(params: QuorumParams) -> bool:
    """Return whether operations still reach their quorums with one replica down."""
    return max(params.r, params.w) < params.n and params.fanout == "all"


def has_keys(sim: QuorumRun, node: int) -> bool:
    """Return whether `node` is a replica of a key that the clients use."""
    ring = current_ring(sim)
    return any(node in ring.replicas(key) for key in known_keys(sim))


def has_values(sim: QuorumRun) -> bool:
    """Return whether each replica has a version of its keys, so that a missed put leaves an old value there."""
    return all(key in node_of(sim, node).data for key in known_keys(sim) for node in current_ring(sim).replicas(key))


def is_get_on_its_way(sim: QuorumRun) -> bool:
    """Return whether a get of the missed key, and nothing else, is about to reach the crashed replica.

    At any other moment, anti-entropy or a put usually updates a restarted replica before a get reads it.
    """
    story = sim.fault_log.stories.latest
    if not isinstance(story, StaleReplica) or not story.key:
        return True  # there is nothing to wait for
    arriving = [event[MESSAGE] for event in sim.calendar if event[KIND] in IN_FLIGHT and event[TARGET] == story.node]
    operations = [one.operation for one in sim.alive(Client) if one.operation and one.operation.call.key == story.key]
    if len(operations) != 1 or operations[0].call.name != "get":
        return False
    return _is_stale(sim, story.node, story.key) and arriving == [Read((operations[0].number, "read"), story.key)]


def _describe(versions: Versions, deletion: str = "a deletion") -> str:
    return abbreviate(format_versions(versions, deletion) or "nothing", MAX_TERM_LENGTH)


def _is_stale(sim: QuorumRun, node: int, key: str) -> bool:
    is_replica = node in current_ring(sim).replicas(key)
    return is_replica and is_stale(node_of(sim, node).data.get(key, ()), latest_versions(sim, key))


def _has_missed(sim: QuorumRun, node: int, put: Noted[notes.Wrote]) -> bool:
    """Return whether `node` is a replica of the key of `put`, and has only earlier versions."""
    wrote, held = put.data, node_of(sim, node).data.get(put.data.key, ())
    is_newer = all(wrote.version.descends_from(old) and old != wrote.version for old in held)
    return is_newer and wrote.value is not None and node in current_ring(sim).replicas(wrote.key)


def _is_strict(sim: QuorumRun) -> bool:
    """Return whether quorums overlap and gets repair replicas, as the story says."""
    params, is_stable = sim.params, sim.disturbed.keys().isdisjoint(("join", "leave", "byzantine"))
    return (
        params.quorums_intersect
        and params.read_repair
        and params.uptime == 1
        and tolerates_a_crash(params)
        and is_stable
    )


class StaleReplica(Story):
    """Follows one key of a replica. At a fault, it waits for a put that misses it; at a repair, for its update."""

    cues = (notes.Wrote,)
    hears = (notes.Wrote, notes.Repaired)

    def __init__(self, sim: QuorumRun, node: int, key: str = "") -> None:
        super().__init__(sim)
        self.node, self.name = node, sim.names[node]
        self._hold(sim, key)
        self.old = _describe(self.held) if key else ""

    def _hold(self, sim: QuorumRun, key: str) -> None:
        self.key, self.label = key, abbreviate(key, MAX_TERM_LENGTH)
        self.held = node_of(sim, self.node).data.get(key, ())

    @classmethod
    def at_change(cls, sim: QuorumRun, change: FaultOrRepair) -> Story | None:
        if not _is_strict(sim):
            return None
        clients = [client.id for client in sim.alive(Client) if sim.is_up(client.id)]
        previous = change.previous if isinstance(change.previous, cls) else None
        for node in current_ring(sim).nodes:
            cut = [one for one in clients if not (sim.is_up(node) and sim.network.is_open(one, node))]
            if any(change.separates(node, client) for client in cut) and has_keys(sim, node):
                story = cls(sim, node)
                story.plan = ["write"]
                return story if fewest_replicas(sim) >= max(sim.params.r, sim.params.w) else None
            if not cut and any(change.reconnects(node, client) for client in clients):
                missed = [previous.key] if previous and previous.node == node else []
                if key := next((key for key in (*missed, *known_keys(sim)) if _is_stale(sim, node, key)), ""):
                    story = cls(sim, node, key)
                    story.plan = ["repair", "guarantee"]
                    return story
        return None

    @classmethod
    def at_cue(cls, sim: QuorumRun, change: FaultOrRepair, cue: Noted[notes.Wrote]) -> Story | None:
        """Begin at a put whose message to a running replica was lost."""
        if change.effect is not Effect.LOSS or not _is_strict(sim):
            return None
        awaited = {one[TARGET] for one in sim.calendar if one[KIND] in IN_FLIGHT and isinstance(one[MESSAGE], Write)}
        nodes = [one for one in current_ring(sim).replicas(cue.data.key) if one not in awaited]
        return next((cls(sim, one) for one in nodes if sim.is_up(one) and _has_missed(sim, one, cue)), None)

    def follow(self, sim: QuorumRun) -> None:
        """Forget the notes about other keys, which would fill the limit under a high load."""
        for heard in self.heard.values() if self.key else ():
            heard[:] = [note for note in heard if note.data.key == self.key]

    def open(self, sim: QuorumRun) -> StoryStop:
        return self._describe_return(sim) if self.key else self._describe_fault(sim)

    def _describe_fault(self, sim: QuorumRun) -> StoryStop:
        n, r, w, cause = sim.params.n, sim.params.r, sim.params.w, self.change.cause
        replicas = f"{'' if fewest_replicas(sim) == n - 1 else 'at least '}{fewest_replicas(sim)} of {n} replicas"
        whose = "its keys" if self.change.has_subject(self.node) else f"the keys of {self.name}"
        fact = f"Each of {whose} kept {replicas}, which is enough: a read needs {r}, and a write {w}."
        return fitting_stop(
            f"{cause}. {fact}",
            f"{cause}; {whose} kept {replicas}, a quorum.",
            f"Each key kept {replicas}, a quorum.",
        )

    def _describe_return(self, sim: QuorumRun) -> StoryStop:
        calls = [(client.name, client.operation.call) for client in sim.alive(Client) if client.operation]
        reader = next((name for name, call in calls if (call.name, call.key) == ("get", self.key)), "")
        verb = "restarted" if self.change.has_restarted(sim, self.node) else "came back"
        fact = f"{self.name} {verb} with a stale {self.label}"
        text = f"{fact}: it had {self.old}, and the latest version was {_describe(latest_versions(sim, self.key))}."
        brief = f"{fact}, as it missed a write."
        return fitting_stop(f"{text} {reader} was reading {self.label}." if reader else text, text, brief)

    @stage("Wait for a write", "No put missed {name}")
    def write(self, sim: QuorumRun) -> StoryStop | None:
        for note in self.take(notes.Wrote):
            is_reached = sim.is_up(self.node) and sim.network.is_open(note.agent, self.node)
            if _has_missed(sim, self.node, note) and (note.index == self.start_event or not is_reached):
                self._hold(sim, note.data.key)
                put = f"{sim.names[note.agent]} put {self.label} = {_describe((note.data.version,))}"
                missed = "did not handle it" if sim.lifecycle.is_frozen(self.node) else "missed it"
                old = f"the older {_describe(self.held)}" if self.held else "nothing"
                quorum = f"{sim.params.w} of {sim.params.n} replicas"
                return fitting_stop(
                    f"{put}, which succeeded with {quorum}. {self.name} {missed}, and kept {old}.",
                    f"{put} without {self.name}, as {quorum} suffice.",
                    f"A put succeeded without {self.name}, as {quorum} suffice.",
                    note=note,
                )
        return None

    @stage("Wait for the read", "Nothing updated {label} on {name}")
    def repair(self, sim: QuorumRun) -> StoryStop | None:
        if node_of(sim, self.node).data.get(self.key, ()) == self.held:
            return None
        repaired = self.first(notes.Repaired, lambda note: note.agent == self.node)
        if repaired is None or self._has_write_before(sim, repaired.index):
            return StoryStop(f"A write updated {self.label} on {self.name} before any read repair.")
        event = sim.trace.ring.at(repaired.index)
        if repaired.data.source != "read repair" or event is None:
            return StoryStop(f"{self.name} got a newer {self.label} by {repaired.data.source}.", note=repaired)
        get = one_of(Client, sim, event[SOURCE]).operation if sim.is_up(event[SOURCE]) else None
        if get and get.number == event[MESSAGE].request[0]:
            return None  # the get returns only after the replica's ack
        client, old = sim.names[event[SOURCE]], _describe(self.held)
        new = _describe(event[MESSAGE].versions, "deletion")
        return fitting_stop(
            f"{self.name} answered {client}'s get of {self.label} with {old}, but another replica had the newer {new}. "
            f"{client} wrote that back, which is called read repair.",
            f"{self.name} sent {old}, but {client} got the newer {new} and repaired {self.name}.",
            f"{client} got the newer value, and repaired {self.name}.",
            note=repaired,
        )

    @stage("Check the guarantee", "The reads were not checked")
    def guarantee(self, sim: QuorumRun) -> StoryStop:
        rule = f"{sim.params.r} + {sim.params.w} > {sim.params.n}"
        return violation_stop(sim) or fitting_stop(
            f"No get missed an acknowledged write: read and write quorums overlap, as r + w > n ({rule}).",
            f"No read was stale, as quorums overlap: {rule}.",
            tone="good",
        )

    def _has_write_before(self, sim: QuorumRun, index: int) -> bool:
        """Return whether a write of the key reached the replica between the start and the event `index`."""
        events = filter(None, map(sim.trace.ring.at, range(self.start_event + 1, index)))
        messages = [event[MESSAGE] for event in events if event[KIND] == Kind.DELIVER and event[TARGET] == self.node]
        return any(isinstance(message, Write) and message.key == self.key for message in messages)


STORIES = Stories(responses=(StaleReplica,), obstacles=obstacles)
