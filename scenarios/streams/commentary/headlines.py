"""The status line of the streams scenario: what the run is waiting for, or else the size of the lag."""

from collections.abc import Iterator

from engine.base.plural import abbreviate_list, plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view import Wait
from engine.base.viewdata.panes import Headline
from engine.declarations.obstacles import Obstacle, Reach
from engine.views.parts.countdowns import status_texts
from engine.views.stopped import stopped_label
from scenarios.common.coordinator import missing_coordinator
from scenarios.common.silence import silence_countdown
from scenarios.streams.protocol.consumer import Consumer
from scenarios.streams.protocol.messages import NO_LEADER
from scenarios.streams.protocol.node import TICK, Node
from scenarios.streams.queries import cluster, counters
from scenarios.streams.queries.run import StreamsRun

UNAVAILABLE_RANK = 52
REBALANCE_RANK = 50
OUTAGE_RANK = 46
STEADY_RANK = 10
LATE_TICKS = 3  # an agent that sends heartbeats is never silent for this long


def headlines(sim: StreamsRun) -> Iterator[Headline]:
    """Yield the status lines about the brokers, the consumer group and the controller."""
    yield from _broker_headlines(sim)
    yield from _group_headlines(sim)
    if not sim.is_up(cluster.controller(sim).id):
        brief = "the controller is not running"
        yield Headline((f"{brief}: no partition can get a new leader", brief), "warn", OUTAGE_RANK)


def _broker_headlines(sim: StreamsRun) -> Iterator[Headline]:
    controller = cluster.controller(sim)
    states = controller.metadata.partitions
    for leader in sorted({state.leader for state in states.values()} - {NO_LEADER}):
        ticks = controller.silent_ticks.get(leader, 0)
        if problem := _silence(sim, leader, ticks):
            wait = _session_timeout(
                sim, controller, ticks, "the controller fences it in", f"{sim.names[leader]} is fenced in"
            )
            yield Headline(status_texts(f"leader {sim.names[leader]} {problem}", wait), "warn", UNAVAILABLE_RANK)


def _group_headlines(sim: StreamsRun) -> Iterator[Headline]:
    coordinator = cluster.coordinator(sim)
    group = coordinator.group
    if group.is_rebalancing and sim.is_up(coordinator.id):
        brief, _ = group_status(sim)
        awaited = [sim.names[consumer] for consumer, member in group.members.items() if not member.has_joined]
        full = f"{brief}; waiting for {abbreviate_list(awaited)}" if awaited else brief
        yield Headline((full, brief), "warn", REBALANCE_RANK)
    for consumer, member in group.members.items():
        name, ticks = sim.names[consumer], member.silent_ticks
        problem = _silence(sim, consumer, ticks)
        texts = "the coordinator evicts it in", f"{name} is evicted in"
        if problem and (wait := _session_timeout(sim, coordinator, ticks, *texts)):
            yield Headline(status_texts(f"{name} {problem}", wait), "warn", REBALANCE_RANK)
    inputs = cluster.config_of(sim).input_partitions
    lag = f"lag {plural(sum([cluster.lag_of(sim, partition) for partition in inputs]), 'record')}"
    sizes = f"{plural(len(inputs), 'partition')}, {plural(len(group.members), 'consumer')} in the group"
    commands = plural(cluster.orchestrator(sim).produced, "command")
    work = f"the orchestrator has sent {commands} and read {plural(counters.RESULTS_READ.value(sim), 'result')}"
    yield Headline((f"{sizes}, {lag} · {work}", f"{sizes}, {lag}", lag), "dim", STEADY_RANK)


def _silence(sim: StreamsRun, agent: int, silent_ticks: int) -> str:
    """Say why the heartbeats of `agent` are missing, or return "" if they are not."""
    if not sim.is_up(agent):
        return "is not running"
    return "has missed heartbeats" if silent_ticks >= LATE_TICKS else ""


def _session_timeout(sim: StreamsRun, observer: Node, silent_ticks: int, *texts: str) -> Wait | None:
    """Return the wait until `observer` ends a session after `silent_ticks`, or None if it is not running."""
    config = cluster.config_of(sim)
    timer = silence_countdown(sim, observer, TICK, missed=silent_ticks, limit=config.session_ticks, period=config.tick)
    return None if timer is None else Wait(texts, timer)


def group_status(sim: StreamsRun) -> tuple[str, Tone]:
    """Describe the state of the consumer group in a few words."""
    coordinator = cluster.coordinator(sim)
    if stopped := stopped_label(sim, coordinator.id):
        return f"the coordinator is {stopped.text}", stopped.tone
    group = coordinator.group
    if group.is_rebalancing:
        joined = sum([member.has_joined for member in group.members.values()])
        return f"rebalancing: {joined} of {len(group.members)} joined", "warn"
    if not group.members:
        return "the group is empty", "warn"
    return f"consumer group: generation {group.generation}", "dim"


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
