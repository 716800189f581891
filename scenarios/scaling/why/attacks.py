"""Explains each Byzantine mode: what it does, and which rule stops it or lets it succeed."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.viewdata.formatting import format_decimal
from engine.declarations.decorators import one_of
from scenarios.scaling.faults import RESULT_COPIES, SLOWDOWN
from scenarios.scaling.manager import Manager
from scenarios.scaling.why import autoscaler, health
from scenarios.scaling.worker import Worker

if TYPE_CHECKING:
    from engine.declarations.agent import Agent
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points


def attack(evidence: RunEvidence, agent: Agent) -> Points:
    """Yield how the mode of `agent` works. Only workers have modes that this scenario declares."""
    if not isinstance(agent, Worker):
        return
    manager, name = one_of(Manager, evidence.sim, agent.manager), agent.name
    if agent.mode == "slow":
        yield (
            f"{name} takes {SLOWDOWN}× as long for a task. "
            "Its heartbeats stay on time, so only its results can reveal that."
        )
        record = manager.records.get(agent.id)
        if record and record.state == "ready" and record.pace < health.NOTABLE_PACE and manager.params.eject:
            yield f"{health.ejection_rule(manager, 'slow')} {name} is at {format_decimal(record.pace / 1000)}× so far."
    elif agent.mode == "hoarder":
        yield f"{name} finishes no task, but its heartbeats renew its lease. {health.ejection_rule(manager, 'hoards')}"
    elif agent.mode == "liar":
        yield from _liar(evidence, manager, agent)
    elif agent.mode == "duplicator":
        yield (
            f"{name} sends each result {RESULT_COPIES} times. "
            "The first one closes the task, so its manager ignores the others."
        )


def _liar(evidence: RunEvidence, manager: Manager, liar: Worker) -> Points:
    policy = manager.sizer.policy
    if policy not in autoscaler.UTILIZATION_POLICIES:
        yield f"{liar.name} reports 100% utilization, but the {policy} policy does not use those reports."
        return
    busy = {one.id: one.busy for one in manager.records.values() if one.state == "ready" and one.busy is not None}
    honest = [value for worker, value in busy.items() if evidence.sim.agents[worker].mode != "liar"]
    yield f"A manager cannot check the utilization in a heartbeat, and {liar.name} always reports 100%."
    if honest and liar.id in busy:
        mean = sum(busy.values()) / (1000 * len(busy))
        yield (
            f"{autoscaler.policy_rule(manager)} The mean is {mean:.0%} with the false reports, and "
            f"{sum(honest) / (1000 * len(honest)):.0%} without them."
        )
