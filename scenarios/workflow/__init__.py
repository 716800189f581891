"""Workflow orchestration: an orchestrator runs state machines in the Amazon States Language on worker agents.

`scenario.py` lists the parts, `protocol/` has the agents, and `protocol/inputs/` reads the files that users supply.
"""
