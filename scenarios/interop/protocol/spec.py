"""The declaration of the four protocols: A2A, ANP, MCP and ACP.

A caller that gets no reply within `timeout` retries at a fixed interval without a limit, and accepts a late reply to an
earlier attempt. An order stays with an unreachable agent, because that agent may have run its tools. It moves only if
the agent leaves.

- **A2A** makes deduplication optional. With `deduplicate=yes`, the server recognizes the `messageId`, and returns the
  existing task. Otherwise it creates a second task, which makes its own tool calls.
- **MCP** has no idempotency key, so the agents add one to `_meta` as an extension. With `deduplicate=yes`, the server
  returns the result that it stored under that key. Otherwise the tool runs again.
- **ACP** runs are always repeated. `at-most-once` does not cover them.

The client sends an agent at most 32 orders from its oldest open one on. Servers remember the last 256 tasks of each
agent, so a copy of a request that arrives after that is treated as new.

With loss p and no deduplication, the theory line of `executions_per_call` is 1 / (1 − p). A duplicate task adds to both
`tool_calls` and `tool_executions`, so only `repeated_executions` counts all the work that was done twice, including ACP
runs.
"""

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from scenarios.interop.protocol.messages import a2a, acp, anp, mcp
from scenarios.interop.protocol.messages.envelopes import RpcError

A2A_SERVERS = "remote-agent adapter"

PROTOCOL = ProtocolSpec(
    "A2A, ANP, MCP and ACP",
    # A2A
    Sends("client", A2A_SERVERS, a2a.GetCard, a2a.SendMessage, a2a.GetTask),
    Reply(a2a.AgentCard, to=a2a.GetCard, deferred=True),
    Reply(a2a.TaskEvent, a2a.StatusUpdate, a2a.ArtifactUpdate, to=a2a.SendMessage, key="id", deferred=True),
    Reply(a2a.TaskResult, to=a2a.GetTask, key="id"),
    # ANP
    Sends("client", "remote-agent", anp.GetDid, anp.GetDescription),
    Reply(anp.DidDocument, to=anp.GetDid),
    Reply(anp.AgentDescription, to=anp.GetDescription),
    # MCP
    Sends("remote-agent", "tool-server", mcp.Discover, mcp.Initialize, mcp.Initialized, mcp.CallTool),
    Reply(mcp.DiscoverResult, to=mcp.Discover, key="id"),
    Reply(mcp.InitializeResult, to=mcp.Initialize, key="id"),
    Reply(mcp.ToolResult, to=mcp.CallTool, key="id", deferred=True),
    # ACP
    Sends("adapter", "legacy-agent", acp.ListAgents, acp.CreateRun),
    Reply(acp.AgentList, to=acp.ListAgents),
    Reply(acp.RunResult, to=acp.CreateRun, key="session_id", deferred=True),
    # The JSON-RPC errors of A2A and MCP
    Reply(RpcError, to=(a2a.GetTask, mcp.CallTool), key="id"),
)
