"""The story of a consumer's crash: another consumer resumes one of its partitions at the committed offset."""

from __future__ import annotations

from engine.base.duration import SECOND, format_span
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.declarations.stories import Story, StoryStop, stage, violation_stop
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.stories.change import Change
from scenarios.common.agent_names import names_of
from scenarios.common.sole_fault import sole_fault
from scenarios.streams.protocol import notes
from scenarios.streams.protocol.consumer import Consumer
from scenarios.streams.queries import cluster
from scenarios.streams.queries.run import StreamsRun


def choose(sim: StreamsRun, trigger: Change) -> Story | None:
    """Return the story of the crash of a consumer that has partitions, if no other fault is active."""
    crash, group = sole_fault(sim, trigger, FaultKind.CRASH), cluster.coordinator(sim).group
    member = group.members.get(crash.target) if crash else None
    if crash is None or member is None or not member.assigned or len(group.members) < 2 or group.is_rebalancing:
        return None
    return ConsumerCrash(sim, crash.target, member.assigned) if sim.params.rate else None


def has_lag(sim: StreamsRun) -> bool:
    """Return whether the first consumer has uncommitted records in a stable group."""
    consumer = one_of(Consumer, sim, sim.ids[names_of(sim, "consumer")[0]])
    is_stable = not cluster.coordinator(sim).group.is_rebalancing
    return is_stable and any(cluster.lag_of(sim, partition) > 1 for partition in consumer.partitions)


class ConsumerCrash(Story):
    """Follows the crashed consumer's `partition` with the largest lag."""

    hears = (notes.Evicted, notes.Assigned, notes.Skipped, notes.OffsetReset)

    def __init__(self, sim: StreamsRun, consumer: int, partitions: tuple[str, ...]) -> None:
        super().__init__(sim)
        self.consumer, self.name, self.partitions = consumer, sim.names[consumer], partitions
        self.partition = max(partitions, key=lambda partition: cluster.lag_of(sim, partition))
        self.offset = 0  # the committed offset from which the new owner reads
        self.backlog = 0  # the records after it at the takeover
        self.pause = 0  # µs from the crash to the takeover

    def _committed(self, sim: StreamsRun) -> int:
        return cluster.first_uncommitted(sim, self.partition, cluster.leader_log(sim, self.partition))

    def open(self, sim: StreamsRun) -> StoryStop:
        return StoryStop(
            f"{self.name} crashed while it owned {plural(len(self.partitions), 'partition')}. A partition has one "
            f"reader, so the records of {self.partition} wait until the coordinator notices the crash.",
            f"{self.name} crashed; records of {self.partition} wait for their one reader.",
        )

    @stage("Wait for the timeout", "The coordinator did not evict {name}")
    def eviction(self, sim: StreamsRun) -> StoryStop | None:
        noted = self.first(notes.Evicted, lambda one: one.data.consumer == self.consumer)
        if noted is None:
            return None
        self.offset, timeout = self._committed(sim), format_span(round(sim.params.session_timeout * SECOND))
        return StoryStop(
            f"The coordinator had no heartbeat from {self.name} for the session timeout of {timeout}, so it evicted "
            f"{self.name}. A rebalance finds a new reader for {self.partition}.",
            f"No heartbeat for {timeout}: {self.name} is evicted and loses {self.partition}.",
            noted,
            "warn",
        )

    @stage("Wait for the takeover", "No consumer took over {partition}")
    def takeover(self, sim: StreamsRun) -> StoryStop | None:
        noted = self.first(
            notes.Assigned, lambda one: self.partition in one.data.partitions and one.agent != self.consumer
        )
        if noted is None:
            return None
        self.backlog = cluster.leader_log(sim, self.partition).end.offset - self.offset
        self.pause, owner = noted.time - self.start, sim.names[noted.agent]
        return StoryStop(
            f"{owner} took over {self.partition} with a lag of {plural(self.backlog, 'record')}. It resumed at the "
            f"committed offset {self.offset:,}, the group's record of its progress.",
            f"{owner} took over {self.partition} at the committed offset {self.offset:,}; lag {self.backlog:,}.",
            noted,
        )

    @stage("Wait for the commit", "The group did not commit the waiting records of {partition}")
    def catch_up(self, sim: StreamsRun) -> StoryStop | None:
        skipped = [noted.data.partition for noted in self.notes(notes.Skipped)]
        if self.partition in skipped or self.first(notes.OffsetReset, lambda one: one.data.partition == self.partition):
            return StoryStop(f"Retention or a seek has moved the offset of {self.partition}.", tone="warn")
        if self._committed(sim) < self.offset + self.backlog:
            return None
        records, pause = plural(self.backlog, "record"), format_span(self.pause)
        cost = f"The crash left {self.partition} unread for {pause}."
        return violation_stop(sim, cost) or StoryStop(
            f"The group has processed and committed the {records} that waited in {self.partition}, and skipped none. "
            f"Any lag there is from newer records. {cost}",
            f"{self.partition}: {records} committed, none skipped; unread for {pause}.",
            tone="good",
        )


def followed_partition(sim: StreamsRun) -> str:
    """Return the partition that the present story follows, or an empty string."""
    story = sim.fault_log.stories.current
    return story.partition if isinstance(story, ConsumerCrash) else ""
