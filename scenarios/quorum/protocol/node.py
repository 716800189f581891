"""A storage node: it serves reads and writes, keeps hints for other nodes, and compares its keys with its peers."""

from collections.abc import Collection
from typing import Any

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from scenarios.common.timers import unknown_timer
from scenarios.quorum.protocol import notes
from scenarios.quorum.protocol.anti_entropy import BRANCHES, branch_of, key_tree
from scenarios.quorum.protocol.messages import (
    Entries,
    Handoff,
    HandoffAck,
    Read,
    ReadRepair,
    ReadReply,
    SyncBranches,
    SyncKeys,
    SyncReply,
    SyncRoot,
    Write,
    WriteAck,
)
from scenarios.quorum.protocol.params import QuorumParams
from scenarios.quorum.protocol.ring import Membership, Ring, current_membership, ring_of
from scenarios.quorum.protocol.versions import Versions, reconcile

MAINTENANCE_INTERVAL = SECOND


class Node(Agent):
    """A replica of the keys in its ranges of the ring, and a fallback for the replicas before it."""

    durable = ("data", "hints", "membership")
    display = AgentDisplay(
        Field("keys", "the keys that it stores, with deleted ones", lambda agent: len(agent.data)),
        Field("data", "the value and writer of each version, by key"),
        Field(
            "siblings",
            "keys that have concurrent versions",
            lambda agent: [key for key, versions in agent.data.items() if len(versions) > 1],
        ),
        Field(
            "tombstones",
            "deleted keys that it still remembers",
            lambda agent: [key for key, versions in agent.data.items() if all(one.value is None for one in versions)],
        ),
        Field(
            "hints",
            "keys held for each unreachable replica",
            format=lambda value, formatter: formatter.text(
                {replica: list(keys) for replica, keys in value.items()}, "agent: _"
            ),
        ),
        timers={"maintain": "hinted handoff interval", "synchronize": "anti-entropy round"},
        formats={"agent": "writer", "time": "timestamp written_at"},
    )

    def __init__(self, params: QuorumParams) -> None:
        self._params = params
        self.data: Entries = {}
        self.hints: dict[int, Entries] = {}  # by the replica for which they are meant
        self.membership: Membership | None = None  # the one for which `data` is arranged
        self._interval = round(params.anti_entropy * SECOND)
        self._turn = 0

    @property
    def ring(self) -> Ring:
        """The ring as it was at the last `follow_membership`."""
        assert self.membership is not None
        return ring_of(self.membership)

    def on_start(self) -> None:
        self.maintain()
        self.start_anti_entropy()

    def on_timer(self, name: Any) -> None:
        match name:
            case "maintain":
                self.maintain()
            case "synchronize":
                self.synchronize()
            case _:
                raise unknown_timer(self, name)

    def maintain(self) -> None:
        """Move the keys whose replicas have changed, deliver hints, and purge old tombstones."""
        self.ctx.set_timer("maintain", MAINTENANCE_INTERVAL)
        self.follow_membership()
        self.redirect_hints()
        self.hand_off()
        self.purge_tombstones()

    # Reads and writes (§4.5)

    def on_read(self, sender: int, read: Read) -> None:
        self.ctx.send(sender, ReadReply(read.request, self.versions_of(read.key)))

    def on_write(self, sender: int, write: Write) -> None:
        if write.hint is None:
            self.store(write.key, write.versions, "write")
        else:
            self.store_hint(write.hint, write.key, write.versions)
        self.ctx.send(sender, WriteAck(write.request))

    def on_read_repair(self, sender: int, repair: ReadRepair) -> None:
        self.store(repair.key, repair.versions, "read repair")
        self.ctx.send(sender, WriteAck(repair.request))

    def versions_of(self, key: str) -> Versions:
        """Return the node's versions of `key`, including those that it keeps for other nodes."""
        versions = self.data.get(key, ())
        for entries in self.hints.values():
            versions = reconcile(versions, entries.get(key, ()))
        return versions

    def store(self, key: str, versions: Versions, source: notes.Source) -> None:
        """Reconcile `versions` with the stored ones. Pass them on if the key belongs to other nodes."""
        if self.id not in self.ring.replicas(key):
            self.follow_membership()  # The sender may know of a change that this node has not adopted yet.
        replicas = self.ring.replicas(key)
        if self.id not in replicas:
            for replica in replicas:
                self.store_hint(replica, key, versions)
            return
        before = self.data.get(key, ())
        after = reconcile(before, versions)
        if after == before:
            return
        if not before and self.can_purge(after):
            self.ctx.note(notes.Discarded(key, after))
            return
        self.data[key] = after
        if source in ("read repair", "anti-entropy"):
            self.ctx.note(notes.Repaired(key, source))
        self.ctx.note(notes.Stored(key, after))

    # Tombstones

    def can_purge(self, versions: Versions) -> bool:
        """Return whether `versions` are all tombstones whose grace period has ended.

        A tombstone with a live sibling stays, because purging it could change the result of a get.
        """
        cutoff = self.ctx.now - round(self._params.grace * SECOND)
        return all(version.value is None and version.timestamp <= cutoff for version in versions)

    def purge_tombstones(self) -> None:
        """Forget the deleted keys whose grace period has ended, whether or not every replica has seen the delete."""
        for key, versions in list(self.data.items()):
            if versions[-1].value is None and self.can_purge(versions):
                del self.data[key]
                self.ctx.note(notes.Purged(key, versions[-1].timestamp, versions))

    # Hinted handoff (§4.6)

    def store_hint(self, replica: int, key: str, versions: Versions) -> None:
        """Keep `versions` apart from the node's own data, until `replica` has them."""
        before = self.hints.get(replica, {}).get(key, ())
        after = reconcile(before, versions)
        if after != before:
            self.hints.setdefault(replica, {})[key] = after
            self.ctx.note(notes.HintStored(key, replica))

    def hand_off(self) -> None:
        """Send all hints to their replicas."""
        for replica, entries in self.hints.items():
            self.ctx.send(replica, Handoff(dict(entries)))

    def on_handoff(self, sender: int, handoff: Handoff) -> None:
        for key, versions in handoff.entries.items():
            self.store(key, versions, "handoff")
        self.ctx.send(sender, HandoffAck(handoff.entries))

    def on_handoff_ack(self, sender: int, ack: HandoffAck) -> None:
        entries = self.hints.get(sender, {})
        for key, versions in ack.entries.items():
            if entries.get(key) == versions:  # A newer hint needs another handoff.
                del entries[key]
                self.ctx.note(notes.HandedOff(key, sender))
        if not entries:
            self.hints.pop(sender, None)

    # Replica synchronization (§4.7)

    def start_anti_entropy(self) -> None:
        """Schedule the first comparison at a random time, so that the nodes do not all start together."""
        if self._params.anti_entropy:
            self._turn = self.rng.word()
            self.ctx.set_timer("synchronize", round(self.rng.uniform() * self._interval))

    def synchronize(self) -> None:
        """Start a comparison with the next peer."""
        self.ctx.set_timer("synchronize", self._interval)
        self.follow_membership()
        if peers := self.ring.peers[self.id]:
            self._turn += 1
            peer = peers[self._turn % len(peers)]
            self.ctx.send(peer, SyncRoot(key_tree(self.shared_with(peer)).root))

    def shared_with(self, peer: int) -> Entries:
        """Return the stored keys that `peer` replicates too, including deleted ones."""
        replicas = self.ring.replicas
        return {key: versions for key, versions in self.data.items() if peer in replicas(key)}

    def _shared_in(self, peer: int, branches: Collection[int]) -> Entries:
        return {key: versions for key, versions in self.shared_with(peer).items() if branch_of(key) in branches}

    def on_sync_root(self, sender: int, message: SyncRoot) -> None:
        tree = key_tree(self.shared_with(sender))
        if tree.root != message.root:
            self.ctx.send(sender, SyncBranches(tree.branches))

    def on_sync_branches(self, sender: int, message: SyncBranches) -> None:
        own = key_tree(self.shared_with(sender)).branches
        if different := tuple([branch for branch in range(BRANCHES) if own[branch] != message.hashes[branch]]):
            self.ctx.send(sender, SyncKeys(different, self._shared_in(sender, different)))

    def on_sync_keys(self, sender: int, message: SyncKeys) -> None:
        self._store_entries(message.entries)
        own = self._shared_in(sender, message.branches)
        if missing := {key: versions for key, versions in own.items() if versions != message.entries.get(key)}:
            self.ctx.send(sender, SyncReply(missing))

    def on_sync_reply(self, sender: int, message: SyncReply) -> None:
        self._store_entries(message.entries)

    def _store_entries(self, entries: Entries) -> None:
        for key, versions in entries.items():
            self.store(key, versions, "anti-entropy")

    # Adding and removing nodes (§4.9)

    def follow_membership(self) -> None:
        """Adopt the current ring, and turn the keys that have new replicas into hints for them."""
        previous, self.membership = self.membership, current_membership(self.ctx, self._params)
        if previous is not None and previous != self.membership:
            self._move_keys(ring_of(previous))

    def _move_keys(self, old_ring: Ring) -> None:
        ring = self.ring
        for key, versions in list(self.data.items()):
            has_moved = self.id not in ring.replicas(key)
            if has_moved:
                del self.data[key]
            for replica in ring.replicas(key):
                if has_moved or replica not in old_ring.replicas(key):
                    self.store_hint(replica, key, versions)

    def redirect_hints(self) -> None:
        """Readdress the hints for nodes that have left to the current replicas of their keys."""
        for departed in [replica for replica in self.hints if self.ctx.has_left(replica)]:
            for key, versions in self.hints.pop(departed).items():
                self.store(key, versions, "handoff")
                for replica in self.ring.replicas(key):
                    if replica != self.id:
                        self.store_hint(replica, key, versions)
