"""An observer's record of the updates of a run. Replicas never read it."""

from collections.abc import Hashable

from msgspec import Struct

from engine.base.bounded import Recent
from engine.protocols.clocks import VectorClock
from engine.runtime.trace.trace import Noted
from scenarios.crdt.protocol.clocks import Clock
from scenarios.crdt.protocol.datatypes.base import Payload
from scenarios.crdt.queries.conflicts import Update, UpdateId, can_be_lost, is_cancelled, is_conflict
from scenarios.crdt.queries.run import CrdtRun

MAX_UPDATES = 256
MAX_PAIRS = 64  # this limits the explanations only; the metrics count every conflict

PairId = tuple[UpdateId, UpdateId]


class Merge(Struct):
    """Two concurrent updates, the first merge that combined them, and all replicas that have done so since."""

    first: Update
    second: Update
    time: int
    old_value: str
    value: str
    replicas: list[int]
    event: int = 0  # the index of the first merge


class History:
    """The recent updates, the conflicts among them, and the merges that resolved those."""

    def __init__(self) -> None:
        self.clock: VectorClock[int] = VectorClock()  # counts all updates
        self.updates: Recent[UpdateId, Update] = Recent(MAX_UPDATES)
        self.merges: Recent[PairId, Merge] = Recent(MAX_PAIRS)
        self.is_in_rounds = True
        """Whether each update has either observed all the latest updates of its subject, or conflicts with them all."""
        self._latest: dict[Hashable, list[Update]] = {}  # by subject, those that no later update of it has observed
        self._contested: dict[UpdateId, Update] = {}  # the latest updates that a conflict may still cancel
        self._conflicts: Recent[PairId, tuple[Update, Update]] = Recent(MAX_PAIRS)  # until all replicas have both

    def record(self, update: Update) -> None:
        """Remember a new update."""
        self.clock.tick(update.origin)
        self.updates.put(update.id, update)

    def register_conflicts(self, update: Update) -> bool:
        """Make a new update one of the latest of its subject. Return whether it conflicts with any of the others."""
        subject = update.subject
        if subject is None:
            return False
        concurrent = []
        latest = self._latest.get(subject, [])
        for other in latest:
            if other.is_in(update.clock):
                self._contested.pop(other.id, None)  # it is replaced on purpose
            else:
                concurrent.append(other)
        self._latest[subject] = [*concurrent, update]
        if not concurrent:
            return False
        rivals = [other for other in concurrent if is_conflict(other, update)]
        self.is_in_rounds &= len(rivals) == len(latest)
        for rival in rivals:
            self._conflicts.put(_pair_id(rival, update), (rival, update))
            self._contested |= {one.id: one for one in (rival, update) if can_be_lost(one)}
        return bool(rivals)

    def take_lost(self, clock: Clock, payload: Payload) -> list[Update]:
        """Return the updates that a conflict has cancelled at a replica. Each is returned only once."""
        if not self._contested:
            return []
        lost = [one for one in self._contested.values() if one.is_in(clock) and is_cancelled(one, payload)]
        for update in lost:
            del self._contested[update.id]
        return lost

    def combined_pairs(self, before: Clock, after: Clock) -> list[tuple[Update, Update]]:
        """Return the conflicts that a merge has resolved, or else one pair of concurrent updates that it combined."""
        if not self._conflicts:
            return self._concurrent_pair(before, after)
        pairs = [
            (first, second)
            for first, second in self._conflicts.values()
            if first.is_in(after) and second.is_in(after) and not (first.is_in(before) and second.is_in(before))
        ]
        return pairs or self._concurrent_pair(before, after)

    def _concurrent_pair(self, before: Clock, after: Clock) -> list[tuple[Update, Update]]:
        updates = self.updates
        for origin, last in after.items():
            first = before.get(origin, 0) + 1
            # The earliest new update has observed the least. After a long partition, it may be forgotten.
            if first <= last and (received := updates.get((origin, first)) or updates.get((origin, last))):
                for other, number in before.items():
                    if number > received.clock.get(other, 0) and (held := updates.get((other, number))):
                        return [(held, received)]
        return []

    def add_merge(self, first: Update, second: Update, merged: Noted, replicas: int) -> bool:
        """Record that one of all `replicas` has combined two updates. Return whether it is the first to do so."""
        key = _pair_id(first, second)
        merge = self.merges.get(key)
        if merge is None:
            note = merged.data
            merge = Merge(first, second, merged.time, note.old_value, note.value, [merged.agent], merged.index)
            self.merges.put(key, merge)
            return True
        merge.replicas.append(merged.agent)
        if len(merge.replicas) >= replicas:
            self._conflicts.pop(key, None)
        return False


def _pair_id(first: Update, second: Update) -> PairId:
    """Return the key of two updates, in either order."""
    return (first.id, second.id) if first.origin < second.origin else (second.id, first.id)


def history_of(sim: CrdtRun) -> History:
    """Return the history of a run. It is kept with the memory of an invariant, so that checkpoints include it."""
    memory = sim.invariant_checker.memory["causal-delivery"]
    if "history" not in memory:
        memory["history"] = History()
    history: History = memory["history"]
    return history
