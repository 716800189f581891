"""Queries about the whole run, for commands, metrics, invariants and views. Agents cannot use them."""

from collections.abc import Iterator

from engine.declarations.agent import Agent
from engine.declarations.decorators import one_of
from scenarios.streams.protocol.broker import Broker
from scenarios.streams.protocol.config import Config
from scenarios.streams.protocol.consumer import Consumer
from scenarios.streams.protocol.controller import Controller
from scenarios.streams.protocol.coordinator import Coordinator
from scenarios.streams.protocol.log import PartitionLog
from scenarios.streams.protocol.orchestrator import Orchestrator
from scenarios.streams.protocol.schema_registry import Registry
from scenarios.streams.queries.run import StreamsRun
from scenarios.streams.queries.tally import tally_of

_EMPTY_LOG = PartitionLog()


def config_of(sim: StreamsRun) -> Config:
    config: Config = vars(sim.scenario)["config"]
    return config


def orchestrator(sim: StreamsRun) -> Orchestrator:
    return one_of(Orchestrator, sim, config_of(sim).orchestrator)


def controller(sim: StreamsRun) -> Controller:
    return one_of(Controller, sim, config_of(sim).controller)


def coordinator(sim: StreamsRun) -> Coordinator:
    return one_of(Coordinator, sim, config_of(sim).coordinator)


def registry(sim: StreamsRun) -> Registry:
    return one_of(Registry, sim, config_of(sim).registry)


def consumers(sim: StreamsRun) -> list[Consumer]:
    """Return all consumers that have not left the run."""
    return [agent for agent in sim.agents if isinstance(agent, Consumer) and agent.id not in sim.lifecycle.left]


def members(sim: StreamsRun) -> Iterator[Consumer]:
    """Yield the consumers whose current membership the coordinator recognizes. They may have crashed."""
    for consumer_id, member in coordinator(sim).group.members.items():
        consumer = one_of(Consumer, sim, consumer_id)
        if consumer.member_epoch == member.epoch:
            yield consumer


def owners(sim: StreamsRun) -> dict[str, Consumer]:
    """Return the member that holds each partition. A partition that is changing hands has no entry."""
    return {partition: consumer for consumer in members(sim) for partition in consumer.partitions}


def replica_log(sim: StreamsRun, broker: int, partition: str) -> PartitionLog:
    """Return the copy of `partition` on `broker`, which is empty if the broker has not created it yet."""
    return one_of(Broker, sim, broker).logs.get(partition, _EMPTY_LOG)


def leader_log(sim: StreamsRun, partition: str) -> PartitionLog:
    """Return the log of the latest leader of `partition`, even if that broker is down. It defines the contents."""
    latest = tally_of(sim).leaders.get(partition)
    return _EMPTY_LOG if latest is None else replica_log(sim, latest[1], partition)


def first_uncommitted(sim: StreamsRun, partition: str, log: PartitionLog) -> int:
    """Return the offset in `log`, the leader's, from which a new owner of the input `partition` would read."""
    committed = coordinator(sim).offsets.positions[partition]
    end = log.end_of_epoch(committed.epoch) or log.start
    return max(log.start.offset, min(committed.offset, end.offset))


def lag_of(sim: StreamsRun, partition: str) -> int:
    """Return the number of records in the input `partition` after the group's committed offset."""
    log = leader_log(sim, partition)
    return log.end.offset - first_uncommitted(sim, partition, log)


def leads_first_partition(sim: StreamsRun, agent: Agent) -> bool:
    return controller(sim).metadata.partitions["t0-0"].leader == agent.id
