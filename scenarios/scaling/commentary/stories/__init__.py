"""The stories of the faults of a worker pool, and the rules that choose among them."""

from __future__ import annotations

from engine.declarations.stories import Story
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.stories.change import Change
from scenarios.scaling.commentary.stories.load import Burst, Overload, can_shed, largest_capacity
from scenarios.scaling.commentary.stories.workers import SlowWorker, WorkerCrash, WorkerRestart, unfinished_task
from scenarios.scaling.protocol.messages import COORDINATOR
from scenarios.scaling.protocol.worker import Worker
from scenarios.scaling.queries import cluster
from scenarios.scaling.queries.run import ScalingRun


def choose(sim: ScalingRun, trigger: Change) -> Story | None:
    """Return the story of the latest fault or repair. Every story needs one coordinator that reaches its workers."""
    if sim.params.lead_count or not sim.lifecycle.is_up(COORDINATOR) or sim.network.cuts:
        return None
    if trigger.started:
        return _story_of_faults(sim, trigger)
    restarted = [span.target for span in trigger.ended_of(FaultKind.CRASH) if sim.lifecycle.is_up(span.target)]
    if workers := [agent for agent in restarted if isinstance(sim.agents[agent], Worker)]:
        return WorkerRestart(sim, workers, trigger.previous)
    return trigger.previous if all(_ends_by_itself(sim, span) for span in trigger.ended) else None


def _story_of_faults(sim: ScalingRun, trigger: Change) -> Story | None:
    if trigger.started_of(FaultKind.SCENARIO):
        return _story_of_spike(sim)
    ready = {record.id for record in cluster.records_in_state(sim, "ready")}
    if crashed := [span.target for span in trigger.started_of(FaultKind.CRASH) if span.target in ready]:
        return WorkerCrash(sim, max(crashed, key=lambda worker: bool(unfinished_task(sim, worker))))
    slow = [span.target for span in trigger.started_of(FaultKind.BYZANTINE) if span.value == "slow"]
    if len(slow) == 1 and slow[0] in ready and sim.lifecycle.is_up(slow[0]) and sim.params.eject:
        return SlowWorker(sim, slow[0])
    return None


def _story_of_spike(sim: ScalingRun) -> Story | None:
    """Return the story of a spike that multiplies a known rate of arrivals."""
    params, clients = sim.params, cluster.clients(sim)
    has_rate = params.loop == "open" and params.arrivals != "trace" and params.arrival_rate
    if not has_rate or not sim.lifecycle.is_up(clients.id):
        return None
    if clients.load.boost <= 1000 or clients.load.boost_until <= sim.now:
        return None
    return Overload(sim) if can_shed(sim) and clients.load.rate(sim.now) > largest_capacity(sim) else Burst(sim)


def _ends_by_itself(sim: ScalingRun, span: FaultSpan) -> bool:
    """Return whether a fault has ended without a repair: a spike is over, or a faulty worker has left the pool."""
    return span.kind is FaultKind.SCENARIO or span.agent in sim.lifecycle.left
