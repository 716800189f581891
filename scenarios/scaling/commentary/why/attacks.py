"""Explains each Byzantine mode: what it does, and which rule stops it or lets it succeed."""

from engine.declarations.agent import Agent
from engine.declarations.decorators import one_of
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import by_rule
from scenarios.scaling.checks.faults import RESULT_COPIES
from scenarios.scaling.commentary.why import autoscaler, health, tasks
from scenarios.scaling.protocol.autoscaler.sizer import mean_utilization, utilization_reports
from scenarios.scaling.protocol.manager.agent import Manager
from scenarios.scaling.protocol.params import UTILIZATION_POLICIES
from scenarios.scaling.protocol.worker import Worker
from scenarios.scaling.queries.run import ScalingEvidence, ScalingRun

RESULT_RULE = "The first result closes a task, and later ones are ignored."


def attack(evidence: ScalingEvidence, agent: Agent) -> Points:
    """Yield how the mode of `agent` works. Only workers have modes that this scenario declares."""
    if not isinstance(agent, Worker):
        return
    manager, name = one_of(Manager, evidence.sim, agent.manager), agent.name
    if agent.mode == "slow":
        yield by_rule(health.ejection_rule(manager, "slow"), tasks.delayed_work(evidence, agent.id, evidence.sim.now))
    elif agent.mode == "hoarder":
        yield by_rule(health.ejection_rule(manager, "hoards"), f"{name} sends heartbeats, but finishes no task.")
    elif agent.mode == "liar":
        yield from _liar(evidence, manager, agent)
    elif agent.mode == "duplicator":
        yield by_rule(RESULT_RULE, f"{name} sends each result {RESULT_COPIES} times.")


def _liar(evidence: ScalingEvidence, manager: Manager, liar: Worker) -> Points:
    policy, lie = manager.sizer.policy, f"{liar.name} always reports 100%."
    if policy not in UTILIZATION_POLICIES:
        yield by_rule(f"The {policy} policy does not use the reported utilization.", lie)
        return
    yield by_rule(autoscaler.REPORT_RULE, lie)
    if facts := compare_reports(evidence.sim, manager, liar):
        yield by_rule(manager.sizer.describe(), facts)


def compare_reports(sim: ScalingRun, manager: Manager, liar: Worker) -> str:
    """Compare the mean utilization with that of the honest workers. Return "" unless both they and `liar` report."""
    pool = manager.health.active_workers()
    honest = utilization_reports([one for one in pool if sim.agents[one.id].mode != "liar"])
    if not honest or not utilization_reports([one for one in pool if one.id == liar.id]):
        return ""
    mean, true_mean = float(mean_utilization(utilization_reports(pool))), float(mean_utilization(honest))
    return f"The mean is {mean:.0%} with the false reports, and {true_mean:.0%} without them."
