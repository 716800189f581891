"""Finds the agents of a run, for the scenario's commands, invariants and views."""

from __future__ import annotations

from typing import cast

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
