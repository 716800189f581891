"""A remote agent: an A2A server that does its tasks by calling tools over MCP."""

from typing import Any

from engine.declarations.display import AgentDisplay, Field
from engine.protocols import signing
from scenarios.common.timers import unknown_timer
from scenarios.interop.protocol import notes, proofs
from scenarios.interop.protocol.a2a_server import A2aServer, ActiveTask
from scenarios.interop.protocol.messages import anp, mcp
from scenarios.interop.protocol.messages.envelopes import RpcError, request_id, subject_of
from scenarios.interop.protocol.params import InteropParams
from scenarios.interop.protocol.profiles import TOOLS, host_of, profile_of

_NO_CAPABILITIES = mcp.Empty()


class RemoteAgent(A2aServer):
    """Makes the tool calls of a task one after the other, and retries each until it has a result."""

    display = AgentDisplay(
        *A2aServer.display.fields,
        Field("toolServer", "the MCP server that it is connected to", "tool_server"),
        Field("mcpVersion", "the version of MCP that it speaks", "mcp_version"),
        timers={"connect": "MCP connection timeout", "retry": "tool call timeout for task {}"},
        formats={"agent": "tool_server"},
    )

    def __init__(self, params: InteropParams) -> None:
        super().__init__(params)
        self._profile_params = params.discovery, params.mcp
        self.calls = params.calls
        self.uses_anp = False
        self.mcp_version = ""
        self.tool_server: int | None = None  # set while the agent is connected

    def on_start(self) -> None:
        skill, self.uses_anp, self.mcp_version = profile_of(self.name, *self._profile_params)
        self.skills = (skill,)
        self.connect()

    def on_timer(self, name: Any) -> None:
        match name:
            case "connect":
                self.connect()
            case "retry", task_id:
                self.retry(task_id)
            case _:
                raise unknown_timer(self, name)

    # ANP

    @property
    def did(self) -> str:
        return f"did:wba:{host_of(self.name)}"

    def _secret_key(self) -> bytes:
        return signing.secret_key(self.ctx.seed, self.name)

    def on_get_did(self, sender: int, request: anp.GetDid) -> None:
        self.ctx.send(sender, proofs.did_document(self.did, self._secret_key()))

    def on_get_description(self, sender: int, request: anp.GetDescription) -> None:
        description = anp.AgentDescription(
            name=self.name,
            identifier=self.did,
            url=f"https://{host_of(self.name)}{request.path}",
            category=self.skills[0],
            interfaces=(anp.Interface(self.endpoint),),
            proof=anp.Proof(proofs.key_id(self.did)),
        )
        self.ctx.send(sender, proofs.signed(description, self._secret_key()))

    # Connecting to the tool server

    def connect(self) -> None:
        rpc_id = request_id("connect", self.rng.word())
        for server in self.ctx.peers("tool-server"):
            if self.mcp_version == mcp.STATELESS:
                self.ctx.send(server, mcp.Discover(rpc_id))
            else:
                self.ctx.send(server, mcp.Initialize(rpc_id, mcp.InitializeParams(mcp.Implementation(self.name))))
            self.ctx.set_timer("connect", self.timeout)

    def on_discover_result(self, sender: int, reply: mcp.DiscoverResult) -> None:
        if self.tool_server is None:
            self.become_connected(sender)

    def on_initialize_result(self, sender: int, reply: mcp.InitializeResult) -> None:
        if self.tool_server is None:
            self.ctx.send(sender, mcp.Initialized())
            self.become_connected(sender)

    def become_connected(self, server: int) -> None:
        self.tool_server = server
        self.ctx.cancel_timer("connect")
        self.ctx.note(notes.Connected(self.mcp_version))
        self.resume_tasks()

    def on_rpc_error(self, sender: int, reply: RpcError) -> None:
        """Open a new session. The tool server's only error is that it does not know the old one."""
        if self.tool_server is not None:
            self.tool_server = None
            self.ctx.note(notes.SessionLost())
            self.connect()

    # Tool calls

    def advance(self, task: ActiveTask) -> None:
        """Send the current tool call of `task`. An agent that is not connected sends it once it is."""
        if self.tool_server is None:
            return
        if not task.attempts:
            self.ctx.note(notes.Called())
        task.attempts += 1
        step = len(task.outputs) + 1
        call = f"{task.id}.{step}"
        key = self.idempotency_key(task, call)
        if self.mcp_version == mcp.STATELESS:
            meta = mcp.RequestMeta(mcp.STATELESS, _NO_CAPABILITIES, key)
        else:
            meta = mcp.RequestMeta(idempotency_key=key)
        params = mcp.CallParams(TOOLS[task.order.skill], mcp.Arguments(task.order.number, step), meta)
        self.ctx.send(self.tool_server, mcp.CallTool(request_id(call, task.attempts), params))
        self.ctx.set_timer(("retry", task.id), self.timeout)

    def idempotency_key(self, task: ActiveTask, call: str) -> str | None:
        """Return the key of `call`. It is the same for every attempt, also after a restart."""
        return call if self.deduplicates else None

    def retry(self, task_id: str) -> None:
        if self.tool_server is not None:
            task = self.store.active[task_id]
            self.ctx.note(notes.CallRetried(TOOLS[task.order.skill], task.order.number))
            self.advance(task)

    def on_tool_result(self, sender: int, reply: mcp.ToolResult) -> None:
        task_id, _, step = subject_of(reply.id).partition(".")
        task = self.store.active.get(task_id)
        if task is None or int(step) != len(task.outputs) + 1:
            return  # Another attempt at this call has already returned.
        task.outputs.append(reply.result.content[0].text)
        task.attempts = 0
        if len(task.outputs) < self.calls:
            self.advance(task)
        else:
            self.ctx.cancel_timer(("retry", task_id))
            self.finish(task, ", ".join(task.outputs))
