"""The rules that absorb a fault for which the pool has no response."""

from __future__ import annotations

from math import inf

from engine.base.duration import SECOND
from engine.base.plural import plural
from engine.declarations.stories import Effect, Rule, StoryStop, fitting_text
from engine.runtime.behaviours import count_during_attack
from engine.runtime.stories.change import FaultOrRepair
from scenarios.scaling.commentary.headlines import has_backlog
from scenarios.scaling.commentary.obstacles import client_obstacle, coordinator_obstacle
from scenarios.scaling.commentary.stories.pool import describe_pool
from scenarios.scaling.commentary.why import attacks, autoscaler, health, status, tasks
from scenarios.scaling.protocol.manager.silence import SilenceRule
from scenarios.scaling.protocol.messages import COORDINATOR
from scenarios.scaling.protocol.params import UTILIZATION_POLICIES
from scenarios.scaling.protocol.worker import Worker
from scenarios.scaling.queries import cluster, counters
from scenarios.scaling.queries.run import ScalingRun


def _silence(sim: ScalingRun, change: FaultOrRepair) -> StoryStop:
    if obstacle := coordinator_obstacle(sim) or client_obstacle(sim):
        harm = f"{obstacle.texts()[-1]}."
        return StoryStop(
            f"{harm} {_describe_outage(sim)}", f"{harm} No new task can run.", tone="warn", names_harm=True
        )
    if change.separates(COORDINATOR, cluster.clients(sim).id):
        brief = "The clients get no acks and resend, but a task is admitted only once."
        return StoryStop(f"{brief} Their tasks still reach the coordinator.", brief)
    started_after = change.time - sim.params.startup * SECOND
    if change.agents and all(sim.lifecycle.joined.get(agent, -inf) > started_after for agent in change.agents):
        return StoryStop(SilenceRule.FAILED_START, "A worker that is still starting has no task to lose.")
    links = [(one.id, one.manager) for one in cluster.workers(sim)]
    links += [(lead.id, COORDINATOR) for lead in cluster.managers(sim)]
    if any(change.separates(*link) for link in links):
        return StoryStop(SilenceRule.SUMMARY, "A silent worker's tasks are retried once its lease expires.")
    return StoryStop("The pool sends no message over the links that are closed.")


def _describe_outage(sim: ScalingRun) -> str:
    """Say why the pool cannot overcome its obstacle, and where the tasks wait."""
    if not coordinator_obstacle(sim):
        return f"The autoscaler cannot see their load, and the pool has {describe_pool(sim)}."
    if not sim.lifecycle.is_up(COORDINATOR):
        return "It has no standby, and only it assigns tasks. The clients keep each new task until it is accepted."
    return "New workers cannot help. The coordinator keeps each task that it has accepted until it has the result."


def _loss(sim: ScalingRun, change: FaultOrRepair) -> StoryStop:
    if cluster.clients(sim).id in change.agents:
        return StoryStop(tasks.client_resend_rule(sim.params), "The clients resend a task that has no answer.")
    return StoryStop(tasks.resend_rule(cluster.managers(sim)[0]), "A lost task or result is sent again.")


def _delay(sim: ScalingRun, change: FaultOrRepair) -> StoryStop:
    brief = "Late messages delay the tasks, but each task counts once."
    return StoryStop(status.delay_rule(cluster.managers(sim)[0]), brief)


def _duplicates(sim: ScalingRun, change: FaultOrRepair) -> StoryStop:
    text = "An agent skips a task whose number it knows, and only the first result of a task counts."
    return StoryStop(text, "Each task has a number, so a copy of it or of its result is ignored.")


def _clock(sim: ScalingRun, change: FaultOrRepair) -> StoryStop:
    brief = "No agent compares its clock with another's."
    return StoryStop(f"{brief} Heartbeats and leases measure only durations, on a monotonic clock.", brief)


def _pace(sim: ScalingRun, change: FaultOrRepair) -> StoryStop | None:
    if not all(isinstance(sim.agents[agent], Worker) for agent in change.agents):
        return None
    return StoryStop(health.ejection_rule(cluster.managers(sim)[0], "slow"), "Only a very slow worker can be ejected.")


def _lies(sim: ScalingRun, change: FaultOrRepair) -> StoryStop | None:
    worker = sim.agents[change.agents[0]]
    if not isinstance(worker, Worker):
        return None
    if (entry := cluster.find_record(sim, worker.id)) is None:
        return StoryStop(f"{worker.name} is no longer in the pool, so it can do no further harm.")
    manager, _ = entry
    if worker.mode == "duplicator":
        ignored = plural(count_during_attack(sim, worker, counters.DUPLICATES.name), "extra result")
        return StoryStop(f"{attacks.RESULT_RULE} That has discarded {ignored}.", attacks.RESULT_RULE)
    if worker.mode == "liar" and manager.sizer.policy in UTILIZATION_POLICIES:
        effect = f"Whenever {worker.name} has spare time, its false 100% argues for more workers than the load needs."
        brief = "The autoscaler believes false reports, which can enlarge the pool."
        return StoryStop(fitting_text(f"{autoscaler.REPORT_RULE} {effect}", effect), brief, tone="warn")
    if worker.mode == "liar":
        return StoryStop(f"The {manager.sizer.policy} policy ignores the reported utilization.")
    if worker.mode in ("slow", "hoarder"):
        rule = health.ejection_rule(manager, "slow" if worker.mode == "slow" else "hoards")
        brief = f"{worker.name} is still in the pool."
        return StoryStop(f"{brief} {rule}", brief, tone="warn")
    return None


def _repair(sim: ScalingRun, change: FaultOrRepair) -> StoryStop:
    health, queued = cluster.coordinator(sim).health, cluster.count_queued(sim)
    brief = f"The pool has {describe_pool(sim)}, and {plural(queued, 'task')} queued."
    final = " An ejected worker cannot rejoin." if any(agent in health.ejected for agent in change.agents) else ""
    return StoryStop(brief + final, brief, tone="warn" if has_backlog(sim) else "plain")


RULES: dict[Effect, Rule] = {
    Effect.SILENCE: _silence,
    Effect.LOSS: _loss,
    Effect.DELAY: _delay,
    Effect.DUPLICATES: _duplicates,
    Effect.CLOCK: _clock,
    Effect.PACE: _pace,
    Effect.LIES: _lies,
    Effect.REPAIR: _repair,
}
