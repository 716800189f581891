"""The story of an evicted consumer: the group resumes one of its partitions at the committed offset."""

from __future__ import annotations

from itertools import takewhile

from engine.base.duration import SECOND, format_span
from engine.base.plural import list_names, plural
from engine.declarations.decorators import one_of
from engine.declarations.stories import Stories, Story, StoryStop, fitting_text, stage, violation_stop
from engine.runtime.liveness.stalls import stall_of
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.common.agent_names import names_of
from scenarios.common.silence import can_exchange, describe_absence
from scenarios.streams.commentary.obstacles import obstacles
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
        self.backlog = 0  # the uncommitted records of all `partitions` at the takeover
        self.ends: dict[str, int] = {}  # the offset after those records in each partition
        self.pause = 0  # µs from the start to the takeover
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

    def _assignment(self) -> Noted[notes.Assigned] | None:
        return self.first(notes.Assigned, lambda one: self.partition in one.data.partitions)

    def _stalled(self, sim: StreamsRun) -> StoryStop | None:
        """Return the last stop if the whole group has stopped for longer than an eviction explains."""
        stall = stall_of(sim)
        if stall is None or stall.duration < (2 + ASSIGNMENT_SESSIONS) * sim.params.session_timeout * SECOND:
            return None
        return StoryStop(f"Records of {list_names(self.partitions)} still wait.", tone="warn", is_ending=True)

    def open(self, sim: StreamsRun) -> StoryStop:
        absence = describe_absence(sim, [self.consumer], cluster.coordinator(sim).id)
        owned, is_down = plural(len(self.partitions), "partition"), sim.lifecycle.is_down
        fact = f"{absence} while it {'owned' if is_down(self.consumer) else 'owns'} {owned}. A partition has one reader"
        text = f"{fact}, so no other consumer reads {list_names(self.partitions)} until the coordinator notices."
        return StoryStop(fitting_text(text, f"{fact}."), f"{absence}; no other consumer reads {self.partition} yet.")

    @stage("Wait for the timeout", "The coordinator did not evict {name}")
    def eviction(self, sim: StreamsRun) -> StoryStop | None:
        noted = self.first(notes.Evicted, lambda one: one.data.consumer == self.consumer)
        if noted is None:
            return None
        timeout, brief = (
            format_span(round(sim.params.session_timeout * SECOND)),
            f"{self.name} is evicted and loses its partitions.",
        )
        cause = f"evicted {self.name}, because {noted.data.reason}"
        if noted.data.reason == SESSION_TIMED_OUT:
            cause = f"had no heartbeat from {self.name} for the session timeout of {timeout}, so it evicted {self.name}"
            brief = f"No heartbeat for {timeout}: {brief}"
        return StoryStop(f"The coordinator {cause}. A rebalance reassigns its partitions.", brief, noted, "warn")

    @stage("Wait for the takeover", "No consumer took over {partition}")
    def takeover(self, sim: StreamsRun) -> StoryStop | None:
        if (noted := self._assignment()) is None:
            return self._stalled(sim)
        log, offset = cluster.leader_log(sim, self.partition), f"the committed offset {self.offset:,}"
        lag, self.pause = max(0, log.end.offset - self.offset), noted.time - self.start
        self.ends = {one: cluster.leader_log(sim, one).end.offset for one in self.partitions}
        self.backlog = sum([max(0, end - self._committed(sim, one)) for one, end in self.ends.items()])
        fact = (
            f"{sim.names[noted.agent]} {'got back' if noted.agent == self.consumer else 'took over'} {self.partition}"
        )
        if log.start.offset > self.offset:
            brief = f"{fact}, but its offset {self.offset:,} is deleted."
            return StoryStop(f"{fact} at {offset}, but retention has deleted that record.", brief, noted, "warn")
        again = f" It processes {plural(self.repeated, 'uncommitted record')} again." if self.repeated else ""
        return StoryStop(
            f"{fact} with a lag of {plural(lag, 'record')}. It resumed at {offset}, the last position that "
            f"the group saved.{again}",
            f"{fact} at {offset}; lag {lag:,}.",
            noted,
            is_ending=not self.backlog,
        )

    @stage("Wait for the commit", "The group did not commit the records that {name} left")
    def catch_up(self, sim: StreamsRun) -> StoryStop | None:
        skips = {one.data.partition: one for one in reversed(self.notes(notes.Skipped))}
        if skip := next(filter(None, map(skips.get, (self.partition, *self.partitions))), None):
            fact = f"{sim.names[skip.agent]} skipped from offset {skip.data.old:,} to {skip.data.new:,}"
            rule = "so it resumed at the earliest one left (Kafka's auto.offset.reset=earliest)"
            text = f"{fact} in {skip.data.partition}. Retention had deleted those records, {rule}."
            return StoryStop(fitting_text(text, f"{fact}."), f"{fact}, because of retention.", skip, "warn")
        if reset := self.first(notes.OffsetReset, lambda one: one.data.partition in self.partitions):
            return StoryStop(f"A seek has moved the offset of {reset.data.partition}.", tone="warn")
        if any(self._committed(sim, one) < end for one, end in self.ends.items()):
            return self._stalled(sim)
        records, pause = plural(self.backlog, "record"), format_span(self.pause)
        lag = sum([cluster.lag_of(sim, one) for one in self.partitions])
        cost = f"The takeover took {pause}."
        return violation_stop(sim, cost) or StoryStop(
            f"The group committed the {records} that waited in {list_names(self.partitions)}, and skipped none. {cost}"
            + (f" Newer records cause the remaining lag of {lag:,}." if lag else ""),
            f"{records} committed, none skipped; takeover in {pause}.",
            tone="good",
        )


STORIES = Stories(responses=(Takeover,), role=lambda sim, agent: sim.agents[agent].role, obstacles=obstacles)
