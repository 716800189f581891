"""The agents of the interop scenario, and everything that they know, send and report.

    A2A 1.0                       client.py, a2a_server.py and messages/a2a.py
    MCP 2025-11-25, 2026-07-28    remote_agent.py, tool_server.py and messages/mcp.py
    ACP 0.2.0                     adapter.py, legacy_agent.py and messages/acp.py
    ANP                           client.py, proofs.py and messages/anp.py

`client.py` discovers agents (`directory.py`) and delegates tasks. `a2a_server.py` is the base of the two agents that
accept them: `remote_agent.py`, which calls `tool_server.py`, and `adapter.py`, which calls `legacy_agent.py`.
`spec.py` lists who may send each message.
"""
