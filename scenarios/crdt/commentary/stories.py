"""The stories of an element that one side of a split adds and the other removes, and of the merge after it."""

from engine.base.errors import abbreviate
from engine.declarations.stories import Stories, Story, StoryStop, stage, violation_stop
from engine.runtime.stories.change import FaultOrRepair
from engine.views.stopped import running
from scenarios.common.silence import side_of
from scenarios.common.stops import fitting_stop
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
        self.side = side
        self.clock: Clock = earlier.clock if earlier else history_of(sim).clock.copy()
        self.pair: tuple[Update, Update] | None = None
        """The add and the concurrent remove."""
        self.element = ""

    @classmethod
    def at_change(cls, sim: CrdtRun, change: FaultOrRepair) -> Story | None:
        ids = [replica.id for replica in running(sim, Replica)] if sim.params.type == "or-set" else []
        if not ids or len(side := side_of(sim, ids[0], ids)) == len(ids):
            return None
        return cls(sim, side, change.previous if isinstance(change.previous, cls) else None)

    def stage_timeout(self, sim: CrdtRun) -> int:
        return CONFLICT_TIMEOUT_FACTOR * super().stage_timeout(sim)

    def open(self, sim: CrdtRun) -> StoryStop:
        cause = self.change.cause
        return fitting_stop(
            f"{cause}. A replica applies each update at once and tells the others later, so both sides accept updates.",
            f"{cause}, but both sides accept updates.",
            "Both sides of a split accept updates, without waiting.",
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
                fact = f"{sim.names[add.origin]} added {self.element} and {sim.names[remove.origin]} removed it"
                return fitting_stop(
                    f"{fact}. Neither had seen the other's update, so their sets diverged.",
                    f"{fact}, unaware of each other.",
                    f"{fact}: the sets diverged.",
                )
        return None


class Merging(Story):
    """Follows the same element after the repair, until all running replicas have the same updates."""

    def __init__(self, sim: CrdtRun, divergence: Divergence, add: Update, remove: Update) -> None:
        super().__init__(sim)
        self.pair, self.element = (add, remove), divergence.element
        self.adder, self.remover = sim.names[add.origin], sim.names[remove.origin]

    @classmethod
    def at_change(cls, sim: CrdtRun, change: FaultOrRepair) -> Story | None:
        previous = change.previous
        if isinstance(previous, Divergence) and previous.pair and change.is_repair:
            is_running = all(sim.is_up(update.origin) for update in previous.pair)
            return cls(sim, previous, *previous.pair) if is_running else None
        return None

    def open(self, sim: CrdtRun) -> StoryStop:
        rule = f"merges {self.adder}'s add and {self.remover}'s remove of {self.element} by the same rule"
        return fitting_stop(
            f"{self.change.cause}. Each replica {rule}, without a vote or a leader.",
            f"{self.change.cause}. Each replica {rule}.",
            f"{self.change.cause}. All replicas merge by the same rule.",
            "The sides reconnected. All replicas merge by the same rule.",
        )

    @stage("Wait for the merge", "No replica received both updates of {element}")
    def merge(self, sim: CrdtRun) -> StoryStop | None:
        if not (holders := self._holders(sim)):
            return None
        name = sim.names[holders[0]]
        if not has_element(sim, holders[0], self.pair[0]):
            return fitting_stop(
                f"{name} merged both updates. {self.adder}'s add won, but a later remove had seen that add, so {name} "
                f"dropped {self.element}.",
                f"The add won, but a later remove of {self.element} had seen it.",
            )
        return fitting_stop(
            f"{name} merged both updates and kept {self.element}. A remove cancels only the adds that it has seen, so "
            f"{self.adder}'s add won, whichever came first.",
            f"{name} kept {self.element}, as the remove had not seen the add.",
        )

    @stage("Wait for convergence", "New updates kept the replicas apart")
    def convergence(self, sim: CrdtRun) -> StoryStop | None:
        first, *others = running(sim, Replica)
        count = 1 + len(others)
        if len(self._holders(sim)) < count or any(other.clock != first.clock for other in others):
            return None
        state = "running " if count < len(replicas_of(sim)) else ""
        fact = f"All {count} {state}replicas had the same updates, and so the same set"
        return violation_stop(sim) or fitting_stop(
            f"{fact}, {first.value}.",
            f"{fact}.",
            f"All {count} sets were equal, as they had the same updates.",
            tone="good",
        )

    def _holders(self, sim: CrdtRun) -> list[int]:
        """Return the running replicas that have both updates."""
        return [one.id for one in running(sim, Replica) if all(update.is_in(one.clock) for update in self.pair)]


STORIES = Stories(responses=(Divergence, Merging))
