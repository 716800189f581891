"""The MCP server, whose tools have side effects."""

from typing import Any

from engine.base.bounded import Recent
from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from scenarios.common.timers import unknown_timer
from scenarios.interop.protocol import notes
from scenarios.interop.protocol.a2a_server import RETAINED
from scenarios.interop.protocol.messages import mcp
from scenarios.interop.protocol.messages.envelopes import INVALID_REQUEST, ErrorObject, RpcError
from scenarios.interop.protocol.params import InteropParams


class ToolServer(Agent):
    """Serves both versions of MCP, and runs any number of calls at once.

    A tool's effect and its stored result are committed together when the work ends. A crash before that has no effect.
    """

    durable = ("results",)
    display = AgentDisplay(
        Field("runningCalls", "tool calls in progress", "running", count=True),
        Field("callsReceived", "calls since its start, with retries", "received"),
        Field("sessions", "the agents that have an MCP session"),
        Field(
            "storedResults",
            "outputs kept by idempotency key",
            "results",
            lambda value, formatter: formatter.text(sum(map(len, value.values()))),
        ),
        Field("toolTime", "how long one tool call takes", "work"),
        timers={"commit": "tool work"},
        formats={"agent": "sessions", "duration": "work"},
    )

    def __init__(self, params: InteropParams) -> None:
        self.work = round(params.work * SECOND)
        self.retained = RETAINED * params.calls
        self.results: dict[int, Recent[str, str]] = {}  # by caller and idempotency key
        self.sessions: set[int] = set()
        self.running: dict[int, tuple[int, mcp.CallTool]] = {}  # each call with its caller, by serial number
        self.received = 0

    def on_timer(self, name: Any) -> None:
        match name:
            case "commit", serial:
                self.commit(serial)
            case _:
                raise unknown_timer(self, name)

    def on_discover(self, sender: int, request: mcp.Discover) -> None:
        self.ctx.send(sender, mcp.DiscoverResult(request.id))

    def on_initialize(self, sender: int, request: mcp.Initialize) -> None:
        self.sessions.add(sender)
        self.ctx.send(sender, mcp.InitializeResult(request.id, mcp.SessionTerms(mcp.Implementation(self.name))))

    def on_initialized(self, sender: int, notification: mcp.Initialized) -> None:
        """Do nothing. The notification permits requests from the server, and this server sends none."""

    def on_call_tool(self, sender: int, request: mcp.CallTool) -> None:
        if request.params.meta.version is None and sender not in self.sessions:
            self.ctx.send(sender, RpcError(request.id, ErrorObject(INVALID_REQUEST, "Session not found")))
            return
        self.received += 1
        self.running[self.received] = sender, request
        self.ctx.work(("commit", self.received), self.work)

    def commit(self, serial: int) -> None:
        """Finish a call. The key is looked up only now, so that overlapping attempts also have one effect."""
        caller, request = self.running.pop(serial)
        params = request.params
        key = params.meta.idempotency_key
        output = self.execute(caller, params) if key is None else self.execute_once(caller, key, params)
        result_type = None if params.meta.version is None else "complete"
        self.ctx.send(caller, mcp.ToolResult(request.id, mcp.ToolOutput((mcp.TextContent(output),), result_type)))

    def execute_once(self, caller: int, key: str, params: mcp.CallParams) -> str:
        """Return the stored output for `key`, or else run the tool and store its output."""
        if caller not in self.results:
            self.results[caller] = Recent(self.retained)
        results = self.results[caller]
        if key in results:
            self.ctx.note(notes.CallDeduplicated(params.name, params.arguments.order))
        else:
            results.put(key, self.execute(caller, params))
        return results[key]

    def execute(self, caller: int, params: mcp.CallParams) -> str:
        """Run a tool, and return its receipt. Every execution has a new one."""
        self.ctx.note(notes.Executed(caller, params.name, params.arguments.order, params.arguments.step))
        return f"receipt {self.rng.word()}"
