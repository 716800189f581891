"""The stories of an element that one side of a split adds and the other removes, and of the merge after it."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.base.errors import abbreviate
from engine.declarations.stories import Stories, Story, StoryStop, fitting_brief, fitting_text, stage, violation_stop
from engine.runtime.stories.change import FaultOrRepair
from engine.views.stopped import running
from scenarios.common.silence import side_of
from scenarios.crdt.protocol.clocks import Clock
from scenarios.crdt.protocol.replica import Replica
from scenarios.crdt.queries.cluster import replica_of, replicas_of
from scenarios.crdt.queries.conflicts import Update
from scenarios.crdt.queries.history import history_of
from scenarios.crdt.queries.run import CrdtRun

MAX_ELEMENT_LENGTH = 10  # in a sentence
CONFLICT_TIMEOUT_FACTOR = 3  # times the usual one, because a conflict needs a coincidence


def has_element(sim: CrdtRun, replica: int, update: Update) -> bool:
    """Return whether the set of `replica` has the element that `update` adds or removes."""
    return update.request.text in replica_of(sim, replica).payload.values()


class Divergence(Story):
    """Waits until a replica on one `side` and one of the others have made opposite updates of one element."""

    def __init__(self, sim: CrdtRun, side: set[int], earlier: Divergence | None) -> None:
        super().__init__(sim)
        self.side, self.is_continued = side, earlier is not None
        self.clock: Clock = earlier.clock if earlier else history_of(sim).clock.copy()
        self.pair: tuple[Update, Update] | None = None
        """The add and the concurrent remove."""
        self.element, self.conflict_time = "", 0

    @classmethod
    def at_change(cls, sim: CrdtRun, change: FaultOrRepair) -> Story | None:
        ids = [replica.id for replica in running(sim, Replica)] if sim.params.type == "or-set" else []
        if not ids or len(side := side_of(sim, ids[0], ids)) == len(ids):
            return None
        return cls(sim, side, change.previous if isinstance(change.previous, cls) else None)

    def stage_timeout(self, sim: CrdtRun) -> int:
        return CONFLICT_TIMEOUT_FACTOR * super().stage_timeout(sim)

    def open(self, sim: CrdtRun) -> StoryStop:
        cause = f"{self.change.cause}{', and the replicas are still split' if self.is_continued else ''}"
        rule = (
            "A replica applies each update at once and tells the others later, so both sides can still change the set."
        )
        return StoryStop(
            fitting_text(f"{cause}. {rule}", f"{cause}."),
            fitting_brief(f"{cause}, but both sides still accept updates.", self.change.brief),
        )

    @stage("Wait for a conflict", "The two sides made no opposite updates")
    def conflict(self, sim: CrdtRun) -> StoryStop | None:
        updates = [update for update in history_of(sim).updates.values() if not update.is_in(self.clock)]
        latest = {(update.request.text, update.origin in self.side): update for update in updates}
        for (element, is_on_side), add in latest.items():
            remove = latest.get((element, not is_on_side))
            if remove is None or (add.request.verb, remove.request.verb) != ("add", "remove"):
                continue
            if add.is_in(replica_of(sim, remove.origin).clock) or remove.is_in(replica_of(sim, add.origin).clock):
                continue
            if has_element(sim, add.origin, add) and not has_element(sim, remove.origin, remove):
                self.pair, self.element = (add, remove), abbreviate(element, MAX_ELEMENT_LENGTH)
                self.conflict_time = sim.now + 1
                fact = f"{sim.names[add.origin]} added {self.element} and {sim.names[remove.origin]} removed it"
                return StoryStop(
                    f"{fact}. Neither has seen the other's update, so their sets have diverged.",
                    f"{fact}: the sets diverge.",
                )
        return None


class Merging(Story):
    """Follows the same element after the repair, until all running replicas have the same updates."""

    def __init__(self, sim: CrdtRun, divergence: Divergence, add: Update, remove: Update) -> None:
        super().__init__(sim)
        self.pair, self.element = (add, remove), divergence.element
        self.adder, self.remover = sim.names[add.origin], sim.names[remove.origin]
        self.conflict_time = divergence.conflict_time
        self.accepted = sum(history_of(sim).clock.values()) - sum(divergence.clock.values())
        self.merge_time = 0
        """When every replica first had both updates (µs), or 0."""

    @classmethod
    def at_change(cls, sim: CrdtRun, change: FaultOrRepair) -> Story | None:
        previous = change.previous
        if isinstance(previous, Divergence) and previous.pair and change.is_repair:
            is_running = all(sim.lifecycle.is_up(update.origin) for update in previous.pair)
            return cls(sim, previous, *previous.pair) if is_running else None
        return None

    def follow(self, sim: CrdtRun) -> None:
        if not self.merge_time and len(self._holders(sim)) == len(running(sim, Replica)):
            self.merge_time = sim.now + 1

    def open(self, sim: CrdtRun) -> StoryStop:
        return StoryStop(
            f"{self.change.cause}. Each replica will merge {self.adder}'s add and {self.remover}'s remove of "
            f"{self.element} by the same rule, without a vote or a leader.",
            f"Reconnected. Each replica will merge both updates of {self.element}.",
        )

    @stage("Wait for the merge", "No replica received both updates of {element}")
    def merge(self, sim: CrdtRun) -> StoryStop | None:
        if not (holders := self._holders(sim)):
            return None
        name = sim.names[holders[0]]
        rule = f"{name} has both updates. A remove cancels only the adds that it has seen, so {self.adder}'s add wins"
        if not has_element(sim, holders[0], self.pair[0]):
            brief = f"The add won, but a later remove of {self.element} had seen it."
            return StoryStop(f"{rule}. A later remove had seen that add, so {self.element} is gone.", brief)
        return StoryStop(
            f"{rule}, whichever came first, and {self.element} is in the set.",
            f"{name} has {self.element}: the add wins, as the remove had not seen it.",
        )

    @stage("Wait for convergence", "New updates kept the replicas apart")
    def convergence(self, sim: CrdtRun) -> StoryStop | None:
        first, *others = running(sim, Replica)
        if not self.merge_time or any(other.clock != first.clock for other in others):
            return None
        delay, count = format_span(self.merge_time - self.conflict_time), 1 + len(others)
        cost = f"They accepted {self.accepted:,} updates while split, and took {delay} to agree on {self.element}."
        state = "running " if count < len(replicas_of(sim)) else ""
        fact = f"All {count} {state}replicas have the same updates, and so the same set"
        return violation_stop(sim, cost) or StoryStop(
            fitting_text(f"{fact}, {first.value}. {cost}", f"{fact}. {cost}"),
            f"All {count} sets are equal; resolving {self.element} took {delay}.",
            tone="good",
        )

    def _holders(self, sim: CrdtRun) -> list[int]:
        """Return the running replicas that have both updates."""
        return [one.id for one in running(sim, Replica) if all(update.is_in(one.clock) for update in self.pair)]


STORIES = Stories(responses=(Divergence, Merging))
