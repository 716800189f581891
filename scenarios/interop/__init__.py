"""Agents from different frameworks cooperate over A2A, MCP, ANP and ACP.

`scenario.py` lists the parts, and `protocol/` has the agents.
"""
