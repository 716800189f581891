"""The status line of the streams scenario: what the run is waiting for, or else the size of the lag."""

from __future__ import annotations

from collections.abc import Iterator

from engine.history.describe import plural, some
from engine.simulation import Simulation
from engine.views.panes import Headline
from scenarios.common.countdowns import format_time_left, time_left
from scenarios.streams import cluster
from scenarios.streams.messages import NO_LEADER
from scenarios.streams.node import TICK, Node
from scenarios.streams.views import group_status

OFFLINE_RANK = 54
UNAVAILABLE_RANK = 52
REBALANCE_RANK = 50
OUTAGE_RANK = 46
STEADY_RANK = 10
LATE_TICKS = 3  # an agent that sends heartbeats is never silent for this long


def headlines(sim: Simulation) -> Iterator[Headline]:
    """Yield the status lines about the brokers, the consumer group and the other agents."""
    yield from _broker_headlines(sim)
    yield from _group_headlines(sim)
    for agent, effect in (
        (cluster.coordinator(sim), "consumers cannot commit offsets or rebalance"),
        (cluster.controller(sim), "no partition can get a new leader"),
        (cluster.orchestrator(sim), "no new records are produced"),
    ):
        if not sim.lifecycle.is_up(agent.id):
            brief = f"the {agent.name} is not running"
            yield Headline((f"{brief}: {effect}", brief), "warn", OUTAGE_RANK)


def _broker_headlines(sim: Simulation) -> Iterator[Headline]:
    controller = cluster.controller(sim)
    states = controller.metadata.partitions
    if offline := [partition for partition, state in states.items() if state.leader == NO_LEADER]:
        brief = f"{plural(len(offline), 'partition')} offline"
        yield Headline((f"{brief}: no in-sync replica is available for {some(offline)}", brief), "bad", OFFLINE_RANK)
    for leader in sorted({state.leader for state in states.values()} - {NO_LEADER}):
        ticks = controller.silent_ticks.get(leader, 0)
        if problem := _silence(sim, leader, ticks):
            brief, wait = f"leader {sim.names[leader]} {problem}", _session_left(sim, controller, ticks)
            remedy = f"the controller fences it in {wait}" if wait else "the controller cannot replace it"
            yield Headline((f"{brief}: {remedy}", brief), "warn", UNAVAILABLE_RANK)


def _group_headlines(sim: Simulation) -> Iterator[Headline]:
    coordinator = cluster.coordinator(sim)
    group = coordinator.group
    if group.is_rebalancing:
        brief, _ = group_status(sim)
        awaited = [sim.names[consumer] for consumer, member in group.members.items() if not member.has_joined]
        full = f"{brief}; waiting for {some(awaited)}" if awaited else brief
        yield Headline((full, brief), "warn", REBALANCE_RANK)
    for consumer, member in group.members.items():
        problem = _silence(sim, consumer, member.silent_ticks)
        if problem and (wait := _session_left(sim, coordinator, member.silent_ticks)):
            name = sim.names[consumer]
            full = f"{name} {problem}: the coordinator evicts it in {wait}"
            yield Headline((full, f"{name} is evicted in {wait}"), "warn", REBALANCE_RANK)
    inputs = cluster.config_of(sim).input_partitions
    lag = f"lag {plural(sum([cluster.lag_of(sim, partition) for partition in inputs]), 'record')}"
    sizes = f"{plural(len(inputs), 'partition')}, {plural(len(group.members), 'consumer')} in the group"
    yield Headline((f"{sizes}, {lag}", lag), "dim", STEADY_RANK)


def _silence(sim: Simulation, agent: int, silent_ticks: int) -> str:
    """Say why the heartbeats of `agent` are missing, or return "" if they are not."""
    if not sim.lifecycle.is_up(agent):
        return "is not running"
    return "has missed heartbeats" if silent_ticks >= LATE_TICKS else ""


def _session_left(sim: Simulation, observer: Node, silent_ticks: int) -> str:
    """Format the time until `observer` ends a session after `silent_ticks`, or return "" if it is not running."""
    config = cluster.config_of(sim)
    wait = time_left(sim, observer, TICK, repeats=config.session_ticks - silent_ticks, period=config.tick)
    return "" if wait is None else format_time_left(wait)
