"""The story of an evicted consumer: the group resumes one of its partitions at the committed offset."""

from itertools import takewhile

from engine.base.duration import SECOND, format_span
from engine.base.plural import list_names, plural
from engine.declarations.decorators import one_of
from engine.declarations.stories import Stories, Story, StoryStop, stage, violation_stop
from engine.runtime.liveness.stalls import stall_of
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.common.agent_names import names_of
from scenarios.common.silence import can_exchange
from scenarios.common.stops import fitting_stop
from scenarios.streams.commentary.headlines import obstacles
from scenarios.streams.protocol import notes
from scenarios.streams.protocol.consumer import Consumer
from scenarios.streams.protocol.coordinator import ASSIGNMENT_SESSIONS, SESSION_TIMED_OUT
from scenarios.streams.queries import cluster
from scenarios.streams.queries.accounting import has_reached
from scenarios.streams.queries.run import StreamsRun


def has_lag(sim: StreamsRun) -> bool:
    """Return whether the first consumer has uncommitted records in a stable group."""
    consumer = one_of(Consumer, sim, sim.ids[names_of(sim, "consumer")[0]])
    is_stable = not cluster.coordinator(sim).group.is_rebalancing
    return is_stable and any(cluster.lag_of(sim, partition) > 1 for partition in consumer.partitions)


def _partitions_of(sim: StreamsRun, consumer: int) -> list[str]:
    target = cluster.coordinator(sim).group.target
    return [one for one in cluster.config_of(sim).input_partitions if target.get(one) == sim.names[consumer]]


class Takeover(Story):
    """Follows the `partition` with the largest lag of a consumer that loses its session, and waits for the others."""

    cues = (notes.Evicted,)
    hears = (notes.Evicted, notes.Assigned, notes.Skipped, notes.OffsetReset)

    def __init__(self, sim: StreamsRun, consumer: int) -> None:
        super().__init__(sim)
        self.consumer, self.name = consumer, sim.names[consumer]
        self.partitions = _partitions_of(sim, consumer)
        self.partition = max(self.partitions, key=lambda partition: cluster.lag_of(sim, partition))
        self.offset = 0  # the committed offset from which the new owner reads
        self.repeated = 0  # the records after it that were processed before the takeover
        self.ends: dict[str, int] = {}  # the end offset of each of the `partitions` at the takeover
        self.follow(sim)

    @classmethod
    def at_change(cls, sim: StreamsRun, change: FaultOrRepair) -> Story | None:
        coordinator, previous = cluster.coordinator(sim), change.previous
        absent = [one for one in coordinator.group.members if not can_exchange(sim, one, coordinator.id)]
        if len(absent) == len(coordinator.group.members):
            return None
        if isinstance(previous, cls) and not previous.is_over and (previous.stops > 1 or previous.consumer in absent):
            return previous
        return next((cls(sim, one) for one in absent if _partitions_of(sim, one)), None)

    @classmethod
    def at_cue(cls, sim: StreamsRun, change: FaultOrRepair, cue: Noted[notes.Evicted]) -> Story | None:
        consumer = cue.data.consumer
        return cls(sim, consumer) if cluster.coordinator(sim).group.members and _partitions_of(sim, consumer) else None

    def stage_timeout(self, sim: StreamsRun) -> int:
        return super().stage_timeout(sim) + round((1 + ASSIGNMENT_SESSIONS) * sim.params.session_timeout * SECOND)

    def follow(self, sim: StreamsRun) -> None:
        if not self._assignment():
            self.offset, log = self._committed(sim, self.partition), cluster.leader_log(sim, self.partition)
            records = log.records(max(self.offset, log.start.offset), log.end.offset)
            self.repeated = len(list(takewhile(lambda one: has_reached(sim, one[1].id, "consumed"), records)))

    def _committed(self, sim: StreamsRun, partition: str) -> int:
        return cluster.coordinator(sim).offsets.positions[partition].offset

    def _has_committed_all(self, sim: StreamsRun) -> bool:
        """Return whether the group has committed the records that waited at the takeover."""
        return all(self._committed(sim, one) >= end for one, end in self.ends.items())

    def _assignment(self) -> Noted[notes.Assigned] | None:
        return self.first(notes.Assigned, lambda one: self.partition in one.data.partitions)

    def _stalled(self, sim: StreamsRun) -> StoryStop | None:
        """Return the last stop if the whole group has stopped for longer than an eviction explains."""
        stall = stall_of(sim)
        if stall is None or stall.duration < (2 + ASSIGNMENT_SESSIONS) * sim.params.session_timeout * SECOND:
            return None
        return StoryStop(f"The whole group stalled, so {self.partition} had no reader.", tone="warn", is_ending=True)

    def open(self, sim: StreamsRun) -> StoryStop:
        owner = "it" if self.change.has_subject(self.consumer) else self.name
        fact = f"{self.change.cause} while {owner} owned {list_names(self.partitions)}."
        rule = "A partition has one reader, so no other consumer reads it until the coordinator notices."
        return fitting_stop(
            f"{fact} {rule}",
            f"{self.change.cause}. {rule}",
            f"{self.partition} lost its only reader, {self.name}.",
        )

    @stage("Wait for the timeout", "The coordinator did not evict {name}")
    def eviction(self, sim: StreamsRun) -> StoryStop | None:
        noted = self.first(notes.Evicted, lambda one: one.data.consumer == self.consumer)
        if noted is None:
            return None
        if noted.data.reason != SESSION_TIMED_OUT:
            text = f"The coordinator evicted {self.name}, because {noted.data.reason}."
            return fitting_stop(
                text,
                f"{self.name} was evicted: {noted.data.reason}.",
                f"{self.name} was evicted.",
                note=noted,
                tone="warn",
            )
        timeout = format_span(round(sim.params.session_timeout * SECOND))
        return fitting_stop(
            f"The coordinator had no heartbeat for the session timeout of {timeout}, so it evicted {self.name}. "
            "A rebalance reassigns an evicted consumer's partitions.",
            f"No heartbeat came for {timeout}, so {self.name} was evicted.",
            note=noted,
            tone="warn",
        )

    @stage("Wait for the takeover", "No consumer took over {partition}")
    def takeover(self, sim: StreamsRun) -> StoryStop | None:
        if (noted := self._assignment()) is None:
            return self._stalled(sim)
        log, offset = cluster.leader_log(sim, self.partition), f"the committed offset {self.offset:,}"
        self.ends = {one: cluster.leader_log(sim, one).end.offset for one in self.partitions}
        verb = "got back" if noted.agent == self.consumer else "took over"
        fact = f"{sim.names[noted.agent]} {verb} {self.partition}"
        if log.start.offset > self.offset:
            text = f"{fact} at {offset}, but retention had deleted that record."
            return fitting_stop(text, f"{fact}, but offset {self.offset:,} was deleted.", note=noted, tone="warn")
        again = f" That repeated {plural(self.repeated, 'uncommitted record')}." if self.repeated else ""
        return fitting_stop(
            f"{fact} at {offset}, the last position that the group saved.{again}",
            f"{fact} at {offset}.",
            note=noted,
            is_ending=self._has_committed_all(sim),
        )

    @stage("Wait for the commit", "The group did not commit the records that {name} left")
    def catch_up(self, sim: StreamsRun) -> StoryStop | None:
        skips = {one.data.partition: one for one in reversed(self.notes(notes.Skipped))}
        if skip := next(filter(None, map(skips.get, (self.partition, *self.partitions))), None):
            fact = f"{sim.names[skip.agent]} skipped from offset {skip.data.old:,} to {skip.data.new:,}"
            rule = "so it resumed at the earliest one left (Kafka's auto.offset.reset=earliest)"
            text = f"{fact} in {skip.data.partition}. Retention had deleted those records, {rule}."
            return fitting_stop(text, f"{fact}, because of retention.", note=skip, tone="warn")
        if reset := self.first(notes.OffsetReset, lambda one: one.data.partition in self.partitions):
            return StoryStop(f"A seek moved the offset of {reset.data.partition}.", tone="warn")
        if not self._has_committed_all(sim):
            return self._stalled(sim)
        reason = "a new owner starts at the committed offset"
        return violation_stop(sim) or fitting_stop(
            f"The group committed the records that had waited in {list_names(self.partitions)}. It skipped none, "
            f"because {reason}.",
            f"The group skipped no record, because {reason}.",
            "No record was skipped: reading resumes at a committed offset.",
            tone="good",
        )


STORIES = Stories(responses=(Takeover,), role=lambda sim, agent: sim.agents[agent].role, obstacles=obstacles)
