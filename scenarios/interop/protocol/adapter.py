"""The adapter, which presents an ACP agent as an A2A agent."""

from typing import Any

from engine.declarations.display import AgentDisplay, Field
from scenarios.common.timers import unknown_timer
from scenarios.interop.protocol import notes
from scenarios.interop.protocol.a2a_server import A2aServer, ActiveTask
from scenarios.interop.protocol.messages import acp
from scenarios.interop.protocol.params import InteropParams


class Adapter(A2aServer):
    """Turns ACP manifests into the skills of an agent card, an A2A task into a run, and its output into an artifact.

    ACP has no way to recognize a repeated request, so a retry starts another run even with deduplication.
    """

    display = AgentDisplay(
        *A2aServer.display.fields,
        Field("acpServer", "the ACP server that does its tasks", "acp_server"),
        Field("acpSessions", "ACP runs that it is waiting for", "sessions", count=True),
        timers={"list agents": "agent list timeout", "retry": "run timeout for task {}"},
        formats={"agent": "acp_server awaiting_card"},
    )

    def __init__(self, params: InteropParams) -> None:
        super().__init__(params)
        self.acp_server: int | None = None  # set once it has listed its agents
        self.sessions: dict[str, str] = {}  # the task id of each ACP session
        self.awaiting_card: int | None = None  # the client, if it asked for the card before the listing

    def on_start(self) -> None:
        self.list_agents()

    def on_timer(self, name: Any) -> None:
        match name:
            case "list agents":
                self.list_agents()
            case "retry", task_id:
                self.retry(task_id)
            case _:
                raise unknown_timer(self, name)

    def list_agents(self) -> None:
        for server in self.ctx.peers("legacy-agent"):
            self.ctx.send(server, acp.ListAgents())
            self.ctx.set_timer("list agents", self.timeout)

    def on_agent_list(self, sender: int, reply: acp.AgentList) -> None:
        if self.acp_server is None:
            self.acp_server = sender
            self.skills = tuple([manifest.name for manifest in reply.agents])
            self.ctx.cancel_timer("list agents")
            self.resume_tasks()
            if self.awaiting_card is not None:
                self.send_card(self.awaiting_card)
                self.awaiting_card = None

    def send_card(self, client: int) -> None:
        if self.acp_server is None:
            self.awaiting_card = client
        else:
            super().send_card(client)

    def advance(self, task: ActiveTask) -> None:
        assert self.acp_server is not None  # Tasks are accepted and resumed only after the listing.
        session_id = acp.as_uuid(task.number)
        self.sessions[session_id] = task.id
        text = acp.RunMessage("user", (acp.MessagePart(f"order {task.order.number}"),))
        self.ctx.send(self.acp_server, acp.CreateRun(task.order.skill, session_id, (text,)))
        self.ctx.set_timer(("retry", task.id), self.timeout)

    def retry(self, task_id: str) -> None:
        task = self.store.active[task_id]
        self.ctx.note(notes.RunRetried(task.order.number))
        self.advance(task)

    def on_run_result(self, sender: int, run: acp.RunResult) -> None:
        task_id = self.sessions.pop(run.session_id, None)
        if task_id is not None:
            self.ctx.cancel_timer(("retry", task_id))
            self.finish(self.store.active[task_id], run.output[0].parts[0].content)
