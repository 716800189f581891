"""Finds the agents of a run, for the scenario's commands, invariants and views."""

from typing import cast

from scenarios.workflow.protocol.asl.execution import Thread
from scenarios.workflow.protocol.messages import ORCHESTRATOR, SERVICE
from scenarios.workflow.protocol.orchestrator import Orchestrator
from scenarios.workflow.protocol.service import Service
from scenarios.workflow.queries.run import WorkflowRun


def orchestrator_of(sim: WorkflowRun) -> Orchestrator:
    """Return the orchestrator. While it is down, it has the state that it had when it crashed."""
    return cast(Orchestrator, sim.agents[ORCHESTRATOR])


def service_of(sim: WorkflowRun) -> Service:
    """Return the service."""
    return cast(Service, sim.agents[SERVICE])


def stopped_agent(sim: WorkflowRun, thread: Thread) -> int | None:
    """Return the id of the stopped orchestrator or worker for which `thread` waits, or None."""
    orchestrator = orchestrator_of(sim)
    needed = orchestrator.id, orchestrator.holders.get(thread.token)
    return next((agent for agent in needed if agent is not None and not sim.is_up(agent)), None)
