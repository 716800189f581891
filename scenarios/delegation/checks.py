"""The metrics that the two sides are compared by. Each side has the others from its own scenario."""

from collections.abc import Mapping
from typing import Any, ClassVar

from engine.declarations.decorators import counter, hears, metric, sees
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from scenarios.delegation.queries import outages, progress
from scenarios.hierarchy.checks.metrics import HierarchyMetrics
from scenarios.hierarchy.protocol.layout import ROOT
from scenarios.hierarchy.protocol.member import Member
from scenarios.hierarchy.protocol.messages import Order, Result
from scenarios.scheduling.checks.metrics import SchedulingMetrics

METRICS = ("done", "makespan", "missed_deadlines", "utilisation", "reassigned", "work_messages", "top_messages")
TOP_MESSAGES_HELP = "work messages that the scheduler or the root sends or is sent"


class CentralSideMetrics(SchedulingMetrics):
    """The metrics of central scheduling, with the hierarchy's names."""

    metric_labels: ClassVar[Mapping[str, str]] = {
        **dict.fromkeys(METRICS, ""),
        **SchedulingMetrics.metric_labels,
        "reassigned": "reassigned",
        "done": "total reported",
        "top_messages": "top messages",
    }

    @metric(unit="tasks", cumulative=True)
    def reassigned(self, sim: Simulation) -> int:
        """tasks moved to another worker, after a failure or to share work"""
        return self.rebalanced(sim) + self.stolen(sim)

    @hears("crash", "restart")
    def record_outage(self, sim: Simulation, noted: Noted) -> None:
        reading = outages.Reading(sim.now, progress.central_finished(sim), self.reassigned(sim))
        outages.record(sim, reading, is_crash=noted.kind == "crash")

    top_messages = counter(progress.CENTRAL_TOP_MESSAGES, TOP_MESSAGES_HELP, unit="messages")


class HierarchySideMetrics(HierarchyMetrics):
    """The metrics of the hierarchy, and the messages that reach or leave its root."""

    metric_labels: ClassVar[Mapping[str, str]] = {
        **dict.fromkeys(METRICS, ""),
        **HierarchyMetrics.metric_labels,
        "reassigned": "reassigned",
        "done": "total reported",
        "top_messages": "top messages",
    }

    @sees(Order, Result)
    def count_top_message(self, sim: Simulation, sender: int, message: Any) -> None:
        agent = sim.agents[sender]
        if not isinstance(agent, Member) or (isinstance(message, Result) and agent.lead == ROOT):
            progress.HIERARCHY_TOP_MESSAGES.add(sim)

    @hears("crash", "restart")
    def record_outage(self, sim: Simulation, noted: Noted) -> None:
        reading = outages.Reading(sim.now, progress.hierarchy_finished(sim), self.reassigned(sim))
        outages.record(sim, reading, is_crash=noted.kind == "crash")

    top_messages = counter(progress.HIERARCHY_TOP_MESSAGES, TOP_MESSAGES_HELP, unit="messages")
