"""The rules that absorb a fault for which the pool has no response."""

from math import inf

from engine.base.duration import SECOND
from engine.declarations.stories import Effect, Rule, StoryStop
from engine.runtime.stories.change import FaultOrRepair
from scenarios.scaling.commentary.why import attacks, autoscaler, health, status, tasks
from scenarios.scaling.protocol.manager.silence import SilenceRule
from scenarios.scaling.protocol.messages import COORDINATOR
from scenarios.scaling.protocol.params import UTILIZATION_POLICIES
from scenarios.scaling.protocol.worker import Worker
from scenarios.scaling.queries import cluster
from scenarios.scaling.queries.run import ScalingRun


def _silence(sim: ScalingRun, change: FaultOrRepair) -> StoryStop:
    if change.separates(COORDINATOR, cluster.clients(sim).id):
        brief = "A task that the clients resend is admitted only once."
        return StoryStop(f"The clients resend a task that gets no ack. {brief}", brief)
    started_after = change.time - sim.params.startup * SECOND
    if change.agents and all(sim.lifecycle.joined.get(agent, -inf) > started_after for agent in change.agents):
        return StoryStop(SilenceRule.FAILED_START, "A starting worker has no task to lose.")
    links = [(one.id, one.manager) for one in cluster.workers(sim)]
    links += [(lead.id, COORDINATOR) for lead in cluster.managers(sim)]
    if any(change.separates(*link) for link in links):
        return StoryStop(SilenceRule.SUMMARY, "A silent worker's tasks are retried once its lease expires.")
    return StoryStop("The pool sends no message over the links that were closed.")


def _loss(sim: ScalingRun, change: FaultOrRepair) -> StoryStop:
    if cluster.clients(sim).id in change.agents:
        return StoryStop(tasks.client_resend_rule(sim.params), "The clients resend a task that has no answer.")
    return StoryStop(
        "The coordinator resends an overdue task once the worker's heartbeats show that it is missing.",
        "A lost task or result is sent again.",
    )


def _delay(sim: ScalingRun, change: FaultOrRepair) -> StoryStop:
    brief = "Late messages delay the tasks, but each task counts once."
    return StoryStop(status.delay_rule(cluster.managers(sim)[0]), brief)


def _duplicates(sim: ScalingRun, change: FaultOrRepair) -> StoryStop:
    text = "An agent skips a task whose number it knows, and only the first result of a task counts."
    return StoryStop(text, "A copy is ignored, because each task has a number.")


def _clock(sim: ScalingRun, change: FaultOrRepair) -> StoryStop:
    brief = "No agent compares its clock with another's."
    return StoryStop(f"{brief} Heartbeats and leases measure only durations.", brief)


def _pace(sim: ScalingRun, change: FaultOrRepair) -> StoryStop | None:
    if not all(isinstance(sim.agents[agent], Worker) for agent in change.agents):
        return None
    brief = f"A worker is ejected once its tasks average {sim.params.eject:g}× as long." if sim.params.eject else ""
    return StoryStop(health.ejection_rule(cluster.managers(sim)[0], "slow"), brief)


def _lies(sim: ScalingRun, change: FaultOrRepair) -> StoryStop | None:
    worker = sim.agents[change.agents[0]]
    if not isinstance(worker, Worker):
        return None
    if (entry := cluster.find_record(sim, worker.id)) is None:
        return StoryStop(f"{worker.name} had left the pool, so its attack had ended.")
    manager, _ = entry
    if worker.mode == "duplicator":
        return StoryStop(attacks.RESULT_RULE)
    if worker.mode == "liar" and manager.sizer.policy in UTILIZATION_POLICIES:
        effect = "A false 100% adds workers."
        brief = "The autoscaler cannot check a report, so it believes a lie."
        return StoryStop(f"{autoscaler.REPORT_RULE} {effect}", brief, tone="warn")
    if worker.mode == "liar":
        return StoryStop(f"The {manager.sizer.policy} policy ignores reported utilization.")
    if worker.mode in ("slow", "hoarder"):
        rule = health.ejection_rule(manager, "slow" if worker.mode == "slow" else "hoards")
        return StoryStop(rule, "Its heartbeats hide the fault, so only results can reveal it.", tone="warn")
    return None


def _repair(sim: ScalingRun, change: FaultOrRepair) -> StoryStop | None:
    is_ejected = any(agent in cluster.coordinator(sim).health.ejected for agent in change.agents)
    return StoryStop("An ejected worker cannot rejoin, even after its repair.") if is_ejected else None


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
