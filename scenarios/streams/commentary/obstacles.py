"""The obstacles of the streams scenario: offline partitions, and a missing coordinator or orchestrator."""

from __future__ import annotations

from collections.abc import Iterator

from engine.base.plural import abbreviate_list, plural
from engine.declarations.obstacles import Obstacle, Reach
from scenarios.common.coordinator import missing_coordinator
from scenarios.streams.protocol.consumer import Consumer
from scenarios.streams.protocol.messages import NO_LEADER
from scenarios.streams.queries import cluster
from scenarios.streams.queries.run import StreamsRun


def obstacles(sim: StreamsRun) -> Iterator[Obstacle]:
    """Yield the obstacles. None holds up all work, because consumers can process the records that they can read."""
    states = cluster.controller(sim).metadata.partitions
    if offline := [partition for partition, state in states.items() if state.leader == NO_LEADER]:
        yield Obstacle(Reach.SOME, lambda: _describe_offline(offline))
    if not sim.disturbed:
        return
    leaders = {state.leader for state in states.values()} - {NO_LEADER}
    consumers = [consumer.id for consumer in sim.alive(Consumer)]
    for agent, effect, peers, noun in (
        (cluster.coordinator(sim), "consumers cannot commit offsets or rebalance", consumers, "consumer"),
        (cluster.orchestrator(sim), "no new records are produced", list(leaders), "partition leader"),
    ):
        yield from missing_coordinator(sim, agent.id, agent.name, effect, peers=peers, peer_noun=noun, reach=Reach.SOME)


def _describe_offline(partitions: list[str]) -> tuple[str, ...]:
    brief = f"{plural(len(partitions), 'partition')} {'is' if len(partitions) == 1 else 'are'} offline"
    return f"{brief}: no in-sync replica is available for {abbreviate_list(partitions)}", brief
