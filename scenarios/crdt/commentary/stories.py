"""The stories of an element that one side of a partition adds and the other removes, and of the merge after it."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.base.errors import abbreviate
from engine.declarations.stories import Story, StoryStop, fitting_text, stage, violation_stop
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.stories.change import Change
from scenarios.crdt.queries.cluster import replica_of, replicas_of
from scenarios.crdt.queries.conflicts import Update
from scenarios.crdt.queries.history import history_of
from scenarios.crdt.queries.run import CrdtRun

MAX_ELEMENT_LENGTH = 10  # in a sentence
CONFLICT_TIMEOUT_FACTOR = 3  # times the usual one, because a conflict needs a coincidence


def choose(sim: CrdtRun, trigger: Change) -> Story | None:
    """Return a story if the only fault cuts off one replica of an observed-remove set, or if that has just ended."""
    active, previous = sim.fault_log.spans.active(), trigger.previous
    if isinstance(previous, Divergence) and not active and not trigger.started:
        return Merging(sim, previous, *previous.pair) if previous.pair else None
    if len(active) != 1 or trigger.started_of(FaultKind.PARTITION) != active or sim.params.type != "or-set":
        return None
    ids, cut = [replica.id for replica in replicas_of(sim)], active[0].target
    for one in ids:
        if all(cut.blocks(one, other) and cut.blocks(other, one) for other in ids if other != one):
            return Divergence(sim, one)
    return None


def has_element(sim: CrdtRun, replica: int, update: Update) -> bool:
    """Return whether the set of `replica` has the element that `update` adds or removes."""
    return update.request.text in replica_of(sim, replica).payload.values()


class Divergence(Story):
    """Waits until the two sides have made opposite updates of one element."""

    def __init__(self, sim: CrdtRun, isolated: int) -> None:
        super().__init__(sim)
        self.isolated, self.name = isolated, sim.names[isolated]
        self.clock = history_of(sim).clock.copy()
        self.pair: tuple[Update, Update] | None = None
        """The add and the concurrent remove."""
        self.element = ""

    def stage_timeout(self, sim: CrdtRun) -> int:
        return CONFLICT_TIMEOUT_FACTOR * super().stage_timeout(sim)

    def open(self, sim: CrdtRun) -> StoryStop:
        return StoryStop(
            f"{self.name} is cut off. A replica applies each update at once and tells the others later, "
            "so both sides can still change the set.",
            f"{self.name} is cut off, but both sides still accept updates.",
        )

    @stage("Wait for a conflict", "The two sides made no opposite updates")
    def conflict(self, sim: CrdtRun) -> StoryStop | None:
        updates = [update for update in history_of(sim).updates.values() if not update.is_in(self.clock)]
        latest = {(update.request.text, update.origin == self.isolated): update for update in updates}
        for (element, is_isolated), add in latest.items():
            remove = latest.get((element, not is_isolated))
            if remove is None or (add.request.verb, remove.request.verb) != ("add", "remove"):
                continue
            if has_element(sim, add.origin, add) and not has_element(sim, remove.origin, remove):
                self.pair, self.element = (add, remove), abbreviate(element, MAX_ELEMENT_LENGTH)
                fact = f"{sim.names[add.origin]} added {self.element} and {sim.names[remove.origin]} removed it"
                return StoryStop(
                    f"{fact}. Neither has seen the other's update, so their sets have diverged.",
                    f"{fact}: the sets diverge.",
                )
        return None


class Merging(Story):
    """Follows the same element after the heal, until all replicas have the same updates."""

    def __init__(self, sim: CrdtRun, divergence: Divergence, add: Update, remove: Update) -> None:
        super().__init__(sim)
        self.pair, self.element = (add, remove), divergence.element
        self.adder, self.remover = sim.names[add.origin], sim.names[remove.origin]
        self.conflict_time = sim.fault_log.stories.stops[-1].time
        self.merge_time = 0
        """When every replica first had both updates (µs), or 0."""

    def follow(self, sim: CrdtRun) -> None:
        if not self.merge_time and len(self._holders(sim)) == len(replicas_of(sim)):
            self.merge_time = sim.now + 1

    def open(self, sim: CrdtRun) -> StoryStop:
        return StoryStop(
            f"The partition has healed. Each replica will merge {self.adder}'s add and {self.remover}'s remove of "
            f"{self.element} by the same rule, without a vote or a leader.",
            f"Healed. Each replica will merge both updates of {self.element}.",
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
        first, *others = replicas_of(sim)
        if not self.merge_time or any(other.clock != first.clock for other in others):
            return None
        delay, count = format_span(self.merge_time - self.conflict_time), 1 + len(others)
        cost = f"The conflict over {self.element} took {delay} to resolve everywhere."
        fact = f"All {count} replicas have the same updates, and so the same set"
        return violation_stop(sim, cost) or StoryStop(
            fitting_text(f"{fact}, {first.value}. {cost}", f"{fact}. {cost}"),
            f"All {count} sets are equal; resolving {self.element} took {delay}.",
            tone="good",
        )

    def _holders(self, sim: CrdtRun) -> list[int]:
        """Return the replicas that have both updates."""
        return [one.id for one in replicas_of(sim) if all(update.is_in(one.clock) for update in self.pair)]
