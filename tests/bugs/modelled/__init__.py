"""Protocols that are modelled on public bug reports, and measure explanations on code that they were not tuned for.

They have the format of `tests/bugs/textbook`, with their bugs in `bugs.py`. Do not search or explain these bugs
while you tune the search or its explanations.
"""

from tests.bugs.modelled.agent_graph import AgentGraph
from tests.bugs.modelled.consumer_group import ConsumerGroup
from tests.bugs.modelled.durable_workflow import DurableWorkflow
from tests.bugs.modelled.job_controller import JobController

PROTOCOLS = {protocol.name: protocol for protocol in (AgentGraph, ConsumerGroup, DurableWorkflow, JobController)}
