"""A node's data: the keys that it replicates, their tombstones, and the hints that it keeps for other nodes."""

from __future__ import annotations

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay
from scenarios.quorum import notes
from scenarios.quorum.messages import Entries, Handoff, HandoffAck
from scenarios.quorum.params import QuorumParams
from scenarios.quorum.ring import Membership, Ring, current_membership, ring_of
from scenarios.quorum.versions import Versions, reconcile


class Storage(Agent):
    """The part of a node that stores versions and moves them to the replicas that should have them."""

    durable = ("data", "hints", "membership")
    display = AgentDisplay(formats={"agent": "writer", "time": "timestamp written_at"})

    def __init__(self, params: QuorumParams) -> None:
        self._params = params
        self.data: Entries = {}
        self.hints: dict[int, Entries] = {}  # by the replica for which they are meant
        self.membership: Membership | None = None  # the one for which `data` is arranged

    @property
    def ring(self) -> Ring:
        """The ring as it was at the last `follow_membership`."""
        assert self.membership is not None
        return ring_of(self.membership)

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
