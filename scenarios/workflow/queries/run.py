"""The type of a run of `workflow`, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from scenarios.workflow.protocol.params import WorkflowParams

type WorkflowRun = Simulation[WorkflowParams]
