"""The legacy agent, which speaks only ACP."""

from typing import Any

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from scenarios.common.timers import unknown_timer
from scenarios.interop.protocol import notes
from scenarios.interop.protocol.messages import acp
from scenarios.interop.protocol.params import InteropParams
from scenarios.interop.protocol.profiles import LEGACY_SKILL


class LegacyAgent(Agent):
    """Starts a run for every request, and replies when the run ends. It uses no tools and stores nothing."""

    display = AgentDisplay(
        Field("runs", "ACP runs in progress", count=True),
        Field("runTime", "how long one run takes", "work"),
        timers={"finish run": "run work"},
        formats={"duration": "work"},
    )

    def __init__(self, params: InteropParams) -> None:
        self.work = round(params.work * SECOND)
        self.runs: dict[str, tuple[int, acp.CreateRun]] = {}  # each request with its sender, by run id

    def on_timer(self, name: Any) -> None:
        match name:
            case "finish run", run_id:
                self.finish_run(run_id)
            case _:
                raise unknown_timer(self, name)

    def on_list_agents(self, sender: int, request: acp.ListAgents) -> None:
        self.ctx.send(sender, acp.AgentList((acp.AgentManifest(LEGACY_SKILL, "Translates a document."),)))

    def on_create_run(self, sender: int, request: acp.CreateRun) -> None:
        run_id = acp.as_uuid(self.rng.word())
        self.runs[run_id] = sender, request
        self.ctx.work(("finish run", run_id), self.work)

    def finish_run(self, run_id: str) -> None:
        sender, request = self.runs.pop(run_id)
        text = request.input[0].parts[0].content
        output = acp.RunMessage("agent", (acp.MessagePart(f"translation of {text}"),))
        self.ctx.note(notes.RunFinished(text))
        self.ctx.send(sender, acp.RunResult(run_id, request.agent_name, request.session_id, (output,)))
