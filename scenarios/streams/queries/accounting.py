"""Tracks which commands are finished and which records are lost, in memory that does not grow with the length of a run.

The state is in `sim.meters`, so that checkpoints include it.

`retention` bounds the memory of a run, except for two bits per command in each block of 1,024 that has a lost or
expired command.
"""

from collections.abc import Iterable
from itertools import chain, takewhile
from typing import Literal, get_args

from engine.declarations.counters import Count
from engine.runtime.events import MESSAGE, SOURCE
from scenarios.streams.protocol import notes
from scenarios.streams.protocol.messages import Produce
from scenarios.streams.protocol.records import Position
from scenarios.streams.queries import counters
from scenarios.streams.queries.cluster import config_of, controller, leader_log, orchestrator, replica_log
from scenarios.streams.queries.run import StreamsRun
from scenarios.streams.queries.tally import BatchKey, tally_of

CHUNK = 1_024  # commands per bit mask in `Tally.unfinished`

Stage = Literal["consumed", "answered"]
"""A command is consumed when a consumer has sent its result or dead letter, and answered when that is acknowledged."""

_CHUNKS = {stage: Count(f"{stage} chunks") for stage in get_args(Stage)}  # those that each stage has begun


# The progress of commands


def has_reached(sim: StreamsRun, command: int, stage: Stage) -> bool:
    """Return whether the command with this id has reached `stage` at any consumer."""
    chunk, bit = divmod(command, CHUNK)
    return chunk < _CHUNKS[stage].value(sim) and not tally_of(sim).unfinished[stage].get(chunk, 0) >> bit & 1


def first_unfinished(sim: StreamsRun, stage: Stage) -> int:
    """Return the lowest number of a command that has not reached `stage`. That command may not exist yet."""
    table = tally_of(sim).unfinished[stage]
    if not table:
        return _CHUNKS[stage].value(sim) * CHUNK
    chunk, mask = min(table.items())
    return chunk * CHUNK + (mask & -mask).bit_length() - 1


def mark_reached(sim: StreamsRun, command: int, stage: Stage) -> bool:
    """Record that a command has reached `stage`. Return whether this is the first time."""
    table, chunks = tally_of(sim).unfinished[stage], _CHUNKS[stage]
    chunk, bit = divmod(command, CHUNK)
    while chunks.value(sim) <= chunk:
        table[chunks.add(sim) - 1] = (1 << CHUNK) - 1
    mask = table.get(chunk, 0)
    if not mask >> bit & 1:
        return False
    if mask := mask ^ 1 << bit:
        table[chunk] = mask
    else:
        del table[chunk]
    return True


# Acknowledged batches


def record_acknowledgement(sim: StreamsRun, producer: int, request: Produce, end: Position) -> None:
    """Remember an acknowledged batch, and forget those that retention has deleted."""
    partition = request.partition
    table = tally_of(sim).acknowledged[partition]
    table[producer, request.sequence] = end.offset, len(request.records)
    log = leader_log(sim, partition)
    # A leader that has been replaced may still acknowledge writes, and an acknowledgement can outlive its sender.
    if not log.contains(end) or (sim.lifecycle.left and _is_abandoned(sim, partition)):
        find_lost_records(sim, partition)
    if start := log.start.offset:
        for key in list(takewhile(lambda key: table[key][0] <= start, table)):
            del table[key]


def record_leader(sim: StreamsRun, broker: int, partition: str, epoch: int) -> None:
    """Make the log of `broker` the contents of `partition`, unless a later leader has already taken over."""
    leaders = tally_of(sim).leaders
    if partition not in leaders or epoch > leaders[partition][0]:
        leaders[partition] = epoch, broker
        _restore_returned_records(sim, partition)
        find_lost_records(sim, partition)


def record_departure(sim: StreamsRun) -> None:
    """Report the records that have left the run with the last in-sync replica of their partition."""
    for partition in config_of(sim).partition_index:
        if _is_abandoned(sim, partition):
            find_lost_records(sim, partition)


def record_offline(sim: StreamsRun, partitions: Iterable[str]) -> None:
    """Report the records that have left the run with the leader of one of `partitions`, which has no successor."""
    for partition in partitions:
        if _has_leader_left(sim, partition):
            find_lost_records(sim, partition)


def _has_leader_left(sim: StreamsRun, partition: str) -> bool:
    latest = tally_of(sim).leaders.get(partition)
    return latest is not None and latest[1] in sim.lifecycle.left


def _is_abandoned(sim: StreamsRun, partition: str) -> bool:
    """Return whether the leader of `partition` and all its in-sync replicas have left the run permanently."""
    isr = controller(sim).metadata.partitions[partition].isr
    return _has_leader_left(sim, partition) and all(replica in sim.lifecycle.left for replica in isr)


def _stored_batches(sim: StreamsRun, partition: str) -> set[BatchKey]:
    """Return the keys of the batches in the leader's log or, if the leader has left, in any remaining replica."""
    logs = [leader_log(sim, partition)]
    if _has_leader_left(sim, partition):
        replicas = controller(sim).metadata.partitions[partition].replicas
        logs = [replica_log(sim, replica, partition) for replica in replicas if replica not in sim.lifecycle.left]
    return {(batch.producer, batch.sequence) for log in logs for batch in log.batches}


def _restore_returned_records(sim: StreamsRun, partition: str) -> None:
    """Stop counting batches as lost if the new leader has them. A second unclean election can bring them back."""
    start = leader_log(sim, partition).start.offset
    lost = tally_of(sim).lost[partition]
    stored = _stored_batches(sim, partition)
    for key, (end, size) in list(lost.items()):
        if key in stored:
            tally_of(sim).acknowledged[partition][key] = lost.pop(key)
            _count_loss(sim, partition, -size)
        elif end <= start:
            del lost[key]


def find_lost_records(sim: StreamsRun, partition: str) -> None:
    """Report the acknowledged batches that are no longer stored, although retention spares them."""
    start = leader_log(sim, partition).start.offset
    table = tally_of(sim).acknowledged[partition]
    stored = _stored_batches(sim, partition)
    missing = [key for key, (end, _) in table.items() if end > start and key not in stored]
    batches = {key: table.pop(key) for key in missing}
    tally_of(sim).lost[partition].update(batches)
    _report_loss(sim, partition, sum([size for _, size in batches.values()]))


def _report_loss(sim: StreamsRun, partition: str, count: int) -> None:
    if count:
        _count_loss(sim, partition, count)
        sim.note(None, notes.RecordsLost(partition, count))


def _count_loss(sim: StreamsRun, partition: str, count: int) -> None:
    counters.LOST.add(sim, count)
    counters.LOST_IN.per(partition).add(sim, count)


# Batches that were sent with acks=0


def record_unacknowledged_send(sim: StreamsRun, producer: int, request: Produce) -> None:
    """Remember a batch until it is appended. At most once per tick, report the batches that never will be."""
    table = tally_of(sim).unappended
    if sim.now >= counters.NEXT_LOSS_CHECK.value(sim, 0):
        counters.NEXT_LOSS_CHECK.set(sim, sim.now + config_of(sim).tick)
        for key in _dropped_batches(sim):
            _report_loss(sim, *table.pop(key))
    table[producer, request.sequence] = request.partition, len(request.records)


def record_unacknowledged_append(sim: StreamsRun, broker: int, producer: int, request: Produce) -> None:
    """Treat a batch as acknowledged if the latest leader has appended it. A replaced leader's copy is lost."""
    _, leader = tally_of(sim).leaders[request.partition]
    table, key = tally_of(sim).unappended, (producer, request.sequence)
    if broker == leader and key in table:
        del table[key]
        record_acknowledgement(sim, producer, request, leader_log(sim, request.partition).end)


def _dropped_batches(sim: StreamsRun) -> list[BatchKey]:
    """Return the key of each batch that is neither appended, nor in flight, nor queued for a frozen broker."""
    table = tally_of(sim).unappended
    if not table:
        return []
    in_flight = {
        (event[SOURCE], event[MESSAGE].sequence)
        for event in chain(sim.calendar, *sim.lifecycle.frozen_queues.values())
        if isinstance(event[MESSAGE], Produce)
    }
    return [key for key in table if key not in in_flight]


def has_unappended_batches(sim: StreamsRun) -> bool:
    """Return whether a batch that was sent with acks=0 may still reach its leader."""
    return len(_dropped_batches(sim)) < len(tally_of(sim).unappended)


def lost_records(sim: StreamsRun) -> int:
    """Return the number of records that their producers take to be stored, and that are not."""
    return counters.LOST.value(sim) + sum([tally_of(sim).unappended[key][1] for key in _dropped_batches(sim)])


def lost_results(sim: StreamsRun) -> int:
    """Return how many of the `lost_records` are results or dead letters."""
    config = config_of(sim)
    inputs = len(config.input_partitions)
    reported = sum([counters.LOST_IN.per(partition).value(sim) for partition in config.partitions[inputs:]])
    dropped = [tally_of(sim).unappended[key] for key in _dropped_batches(sim)]
    return reported + sum([size for partition, size in dropped if not config.is_input(partition)])


def open_arrivals(sim: StreamsRun) -> list[int]:
    """Return when each unconsumed command in the orchestrator's outbox or in an input partition was created."""
    producer = orchestrator(sim).producer
    records = [record for queue in producer.queues.values() for record in queue]
    records += [record for batch in producer.in_flight.values() for record in batch.request.records]
    for partition in config_of(sim).input_partitions:
        for batch in reversed(leader_log(sim, partition).batches):
            if all(has_reached(sim, record.id, "consumed") for record in batch.records):
                break  # a partition is consumed in order
            records += batch.records
    created = {record.id: record.created for record in records}
    return [time for command, time in created.items() if not has_reached(sim, command, "consumed")]
