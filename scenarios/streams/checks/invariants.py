"""The invariants of the streams scenario.

`lost` and `no-acknowledged-loss` cover commands, results and dead letters. These settings give up a guarantee. If the
invariant then fails, `run` reports it as `? unknown`, with a `detail`:

- `acks=0` gives up `no-acknowledged-loss`. The detail has the number of records found to be lost so far, and their
  partitions.
- `acks=0`, `idempotent=no` and `unclean_election=yes` give up `ordered-without-duplicates`. The detail has the latest
  duplicate or reordered command.
- `unclean_election=yes` gives up `no-skipped-records` and `results-before-commit`. The detail has the latest such
  offset.
"""

from collections.abc import Iterator
from typing import Any

from engine.base.plural import abbreviate_list, plural
from engine.declarations.agent import Agent
from engine.declarations.decorators import durability, liveness, safety
from engine.declarations.scenario import Scenario
from engine.declarations.work import LONGEST_EXPONENTIAL, Harm, Work
from engine.runtime.observers.invariants import NOT_CHECKED, Unpromised
from engine.runtime.trace.trace import Noted
from scenarios.streams.protocol import notes
from scenarios.streams.protocol.broker import Broker
from scenarios.streams.protocol.config import RESULTS, Config
from scenarios.streams.protocol.controller import Controller
from scenarios.streams.protocol.coordinator import Coordinator
from scenarios.streams.protocol.orchestrator import Orchestrator
from scenarios.streams.protocol.params import StreamsParams
from scenarios.streams.protocol.records import Record
from scenarios.streams.protocol.schema_registry import Registry
from scenarios.streams.queries import accounting, cluster, counters
from scenarios.streams.queries.run import StreamsRun
from scenarios.streams.queries.tally import tally_of

OVERDUE_TICKS = 4  # in an endless run, a command that is older than this and not committed is overdue

OffsetMove = notes.Committed | notes.Skipped | notes.OffsetReset


def _is_fully_replicated(sim: StreamsRun, noted: Noted) -> bool:
    return sim.params.acks == "all" and not sim.params.unclean_election and not sim.lifecycle.misbehaved


def measure_work(sim: StreamsRun) -> Work:
    """Count the commands that were consumed and not dead-lettered, and those that were produced and still can be."""
    consumed, lost, expired = counters.CONSUMED.value(sim), counters.LOST.value(sim), counters.EXPIRED.value(sim)
    waiting = max(0, cluster.orchestrator(sim).produced - consumed - lost - expired)
    dead_letters = counters.DEAD_LETTERS.value(sim)
    harms = (
        Harm("record", "lost", lost),
        Harm("record", "expired", expired),
        Harm("record", "dead-lettered", dead_letters),
        Harm("command", "processed again", counters.DUPLICATES.value(sim)),
    )
    gap = LONGEST_EXPONENTIAL * sim.params.process_time
    return Work(
        "command",
        "processed",
        consumed - dead_letters,
        waiting,
        gap,
        harms,
        delay=counters.LATENCY.name,
        open_arrivals=accounting.open_arrivals,
    )


class StreamsInvariants(Scenario):
    """The guarantees of the log and of the consumer group."""

    params: StreamsParams
    config: Config

    @safety(notes.RecordsLost)
    def no_acknowledged_loss(self, sim: StreamsRun, noted: Noted[notes.RecordsLost], memory: dict[Any, Any]) -> str:
        """an acknowledged record stays in its partition until retention deletes it; acks=1 and unclean elections give
        this up"""
        memory[noted.data.partition] = None  # The keys are the partitions that have lost records.
        text = f"{abbreviate_list(list(memory))} lost {plural(counters.LOST.value(sim), 'record')}"
        if self.params.acks == "0":
            return Unpromised(f"{text}; with acks=0 no broker acknowledges them")
        return f"{text} that a leader had acknowledged"

    @safety(notes.Committed)
    def in_sync_replicas_complete(self, sim: StreamsRun, noted: Noted[notes.Committed], memory: dict[Any, Any]) -> str:
        """every in-sync replica has all the records below the leader's high watermark"""
        states = cluster.controller(sim).metadata.partitions
        for partition in noted.data.partitions:
            state = states[partition]
            if tally_of(sim).leaders.get(partition) != (state.leader_epoch, state.leader):
                continue  # The elected leader has not taken over yet.
            log = cluster.replica_log(sim, state.leader, partition)
            for batch in log.read(log.high_watermark - 1, log.high_watermark, 1):
                for replica in state.isr:
                    copy = cluster.replica_log(sim, replica, partition)
                    if batch.end.offset > copy.start.offset and not copy.contains(batch.end):
                        return f"{sim.names[replica]} is in the ISR of {partition}, but lacks offset {batch.offset}"
        return ""

    @safety(notes.Committed)
    def ordered_without_duplicates(self, sim: StreamsRun, noted: Noted[notes.Committed], memory: dict[Any, Any]) -> str:
        """with idempotent producers, a partition has each command once, in the order in which they were created"""
        for partition in noted.data.partitions:
            checked, previous = memory.get(partition, (0, -1))
            for offset, record in _committed_records(sim, partition, checked):
                memory[partition] = offset + 1, record.id
                if record.id <= previous:
                    return self._describe_disorder(partition, offset, record, previous)
                previous = record.id
        return ""

    def _describe_disorder(self, partition: str, offset: int, record: Record, previous: int) -> str:
        text = f"offset {offset} of {partition} has command {record.id}, which follows command {previous}"
        if not self.config.is_idempotent:
            return Unpromised(f"{text}; the producer is not idempotent")
        return self._unless_unclean(text)

    @safety(notes.Acknowledged, only_if=_is_fully_replicated)
    def replicated_before_ack(self, sim: StreamsRun, noted: Noted[notes.Acknowledged], memory: dict[Any, Any]) -> str:
        """with acks=all, clean elections and honest agents, all in-sync replicas have each acknowledged batch"""
        partition, end = noted.data.request.partition, noted.data.end
        for replica in cluster.controller(sim).metadata.partitions[partition].isr:
            copy = cluster.replica_log(sim, replica, partition)
            if copy.end != end and end.offset > copy.start.offset and not copy.contains(end):
                return f"offset {end.offset - 1} of {partition} is acknowledged, but {sim.names[replica]} lacks it"
        return ""

    @safety(notes.Acknowledged, only_if=_is_fully_replicated)
    def results_appended_once(self, sim: StreamsRun, noted: Noted[notes.Acknowledged], memory: dict[Any, Any]) -> str:
        """with the same settings, a retry by an idempotent producer never appends a batch of results again"""
        if noted.agent == self.config.orchestrator or not self.config.is_idempotent:
            return NOT_CHECKED
        partition, end = noted.data.request.partition, noted.data.end.offset
        checked = memory.get(partition, 0)
        for batch in cluster.leader_log(sim, partition).read(checked, end, end - checked):
            if batch.sequence <= memory.get((partition, batch.producer), ()):
                return f"offset {batch.offset} of {partition} repeats a batch of {sim.names[batch.producer]}"
            memory[partition, batch.producer] = batch.sequence
            memory[partition] = batch.end.offset
        return ""

    @safety(notes.Committed, notes.Skipped, notes.OffsetReset)
    def no_skipped_records(self, sim: StreamsRun, noted: Noted[OffsetMove], memory: dict[Any, Any]) -> str:
        """the group commits an offset only after it has consumed the earlier records, except after retention or seek"""
        for consumer, partition, offset, record in _newly_committed(sim, noted, memory):
            if not accounting.has_reached(sim, record.id, "consumed"):
                return self._unless_unclean(f"{consumer} committed past the unconsumed offset {offset} of {partition}")
        return "" if isinstance(noted.data, notes.Committed) else NOT_CHECKED

    @safety(notes.Committed, notes.Skipped, notes.OffsetReset)
    def results_before_commit(self, sim: StreamsRun, noted: Noted[OffsetMove], memory: dict[Any, Any]) -> str:
        """the group commits a consumed command only after its result or dead letter is acknowledged"""
        for consumer, partition, offset, record in _newly_committed(sim, noted, memory):
            is_unanswered = not accounting.has_reached(sim, record.id, "answered")
            if is_unanswered and accounting.has_reached(sim, record.id, "consumed"):
                commit = f"{consumer} committed past offset {offset} of {partition}"
                return self._unless_unclean(f"{commit} before its result was stored; a crash would lose that result")
        return "" if isinstance(noted.data, notes.Committed) else NOT_CHECKED

    def _unless_unclean(self, violation: str) -> str:
        """Return `violation`, which is outside the guarantees if elections may be unclean."""
        return Unpromised(f"{violation}; elections may be unclean") if self.params.unclean_election else violation

    @safety(notes.Assigned)
    def single_owner(self, sim: StreamsRun, noted: Noted[notes.Assigned], memory: dict[Any, Any]) -> str:
        """no two members of the group hold the same partition at the same time"""
        members = list(cluster.members(sim))
        if all(member.id != noted.agent for member in members):
            return ""  # It was evicted while its assignment was in flight, and cannot commit.
        for other in members:
            shared = [partition for partition in noted.data.partitions if partition in other.partitions]
            if shared and other.id != noted.agent:
                return f"{sim.names[noted.agent]} and {other.name} both hold {shared[0]}"
        return ""

    @durability
    def state_is_durable(self, sim: StreamsRun, agent: Agent) -> Iterator[str]:
        """a crash loses no log, election, group membership, committed offset, schema or unacknowledged command"""
        match agent:
            case Broker():
                for partition, log in agent.logs.items():
                    if log.end.offset:
                        yield f"offset {log.end.offset - 1} of {partition}"
                    for producer, batch in log.last_batches.items():
                        yield f"the sequence number {batch.sequence[1]} of {sim.names[producer]} in {partition}"
            case Controller():
                yield f"version {agent.metadata.version} of the metadata"
            case Coordinator():
                yield f"generation {agent.group.generation} of the group"
                for consumer, member in agent.group.members.items():
                    yield from [f"the claim of {sim.names[consumer]} to {one}" for one in member.assigned + member.kept]
                for partition, position in agent.offsets.positions.items():
                    yield f"the committed offset {position.offset} of {partition}"
            case Orchestrator():
                yield f"its count of {plural(agent.produced, 'command')}"
                yield from [f"the unacknowledged command {record.id}" for record in _buffered_records(agent)]
                for partition, position in agent.result_positions.items():
                    yield f"its offset {position.offset} in {partition}"
            case Registry():
                yield from [f"version {version} of the schema" for version in agent.versions]

    @liveness(work=measure_work)
    def all_commands_consumed(self, sim: StreamsRun) -> str:
        """every stored command is eventually consumed and committed, and the orchestrator reads the results"""
        return next(self._outstanding_work(sim), "")

    @liveness
    def all_commands_answered(self, sim: StreamsRun) -> str:
        """in a finite run without lost, expired or skipped records, every command gets a result or a dead letter"""
        params = self.params
        if not params.records or params.acks != "all" or params.unclean_election:
            return ""
        if counters.LOST.value(sim) or counters.EXPIRED.value(sim) or "seek" in sim.disturbed:
            return ""
        command = accounting.first_unfinished(sim, "answered")
        return f"command {command} has no result" if command < cluster.orchestrator(sim).produced else ""

    def _outstanding_work(self, sim: StreamsRun) -> Iterator[str]:
        """Describe what a finite run still has to do, or what is overdue in an endless one."""
        config = self.config
        orchestrator = cluster.orchestrator(sim)
        is_finite = bool(self.params.records)
        if is_finite and not orchestrator.is_done:
            yield f"{plural(self.params.records - orchestrator.produced, 'command')} not yet produced"
        due = sim.now - OVERDUE_TICKS * config.tick - config.process_time
        for partition, pending in orchestrator.producer.in_flight.items():
            if is_finite or pending.request.records[0].created < due:
                yield f"command {pending.request.records[0].id} for {partition} is not acknowledged"
        for partition in config.input_partitions:
            log = cluster.leader_log(sim, partition)
            first = cluster.first_uncommitted(sim, partition, log)
            for offset, record in log.records(first, first + 1):
                if is_finite or record.created < due:
                    yield f"offset {offset} of {partition} is not committed"
        for partition in config.topics[RESULTS]:
            first = orchestrator.result_positions[partition].offset
            for offset, record in cluster.leader_log(sim, partition).records(first, first + 1):
                if is_finite or record.created < due:
                    yield f"the orchestrator has not read offset {offset} of {partition}"
        if is_finite and accounting.has_unappended_batches(sim):
            yield "records are in flight"


def _committed_records(sim: StreamsRun, partition: str, first: int) -> Iterator[tuple[int, Record]]:
    """Yield the offsets and records of `partition` from `first` up to the group's committed offset."""
    log = cluster.leader_log(sim, partition)
    return log.records(first, cluster.first_uncommitted(sim, partition, log))


def _newly_committed(
    sim: StreamsRun, noted: Noted[OffsetMove], checked: dict[str, int]
) -> Iterator[tuple[str, str, int, Record]]:
    """Yield the consumer, partition, offset and record of each command that `noted` is the first to commit.

    `checked` holds the next offset of each partition. Retention and `seek` move it past the records that they skip.
    """
    note = noted.data
    if not isinstance(note, notes.Committed):
        checked[note.partition] = max(checked.get(note.partition, 0), note.new)
        return
    for partition in note.partitions:
        for offset, record in _committed_records(sim, partition, checked.get(partition, 0)):
            checked[partition] = offset + 1
            yield sim.names[note.consumer], partition, offset, record


def _buffered_records(orchestrator: Orchestrator) -> Iterator[Record]:
    """Yield the commands that no broker has acknowledged yet."""
    for pending in orchestrator.producer.in_flight.values():
        yield from pending.request.records
    for queue in orchestrator.producer.queues.values():
        yield from queue
