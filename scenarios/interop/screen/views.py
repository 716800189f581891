"""The views of the interop scenario: the sequence diagram, decoded messages and agent rows."""

from msgspec import json
from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.base.plural import noun_for, plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view import StageView, Words
from engine.base.viewdata.panes import AgentRow
from engine.declarations.agent import Agent
from engine.runtime.events import KIND, MESSAGE, NOBODY, NUMBER, SOURCE, TARGET, TIME, Event
from engine.views.details import message_lines
from engine.views.messages.traffic import FATES, spacetime
from engine.views.rows import row_of
from engine.views.stopped import stopped_label
from scenarios.interop.commentary.stories import LostResult
from scenarios.interop.protocol.adapter import Adapter
from scenarios.interop.protocol.client import Client
from scenarios.interop.protocol.legacy_agent import LegacyAgent
from scenarios.interop.protocol.messages.envelopes import HttpRequest, body_of, summarize
from scenarios.interop.protocol.remote_agent import RemoteAgent
from scenarios.interop.protocol.tool_server import ToolServer
from scenarios.interop.queries.run import InteropRun
from scenarios.interop.screen.call import call_diagram
from scenarios.interop.screen.routes import routes

MAX_REMOTE_LANES = 16
DECODED_MESSAGES = 8
LABEL_GAP = 3

_MARKS: dict[str, tuple[str, Tone]] = {
    "executed": ("◆", "good"),
    "executed-again": ("!", "bad"),
    "ran-again": ("!", "warn"),
    "call-deduplicated": ("=", "accent"),
    "message-deduplicated": ("=", "accent"),
    "run-finished": ("◆", "good"),
    "bad-signature": ("✗", "bad"),
}
_MEANINGS = {"◆": "executed", "!": "repeated", "=": "deduplicated", "✗": "invalid signature"}


def main_view(sim: InteropRun) -> StageView:
    """Build the main view: the routes of the tasks. Zoomed, it has the sequence diagram and the decoded messages."""
    by_role: dict[str, list[int]] = {}
    for agent in sim.present():
        by_role.setdefault(sim.agents[agent].role, []).append(agent)
    # In this order, most arrows are between adjacent lanes.
    roles = ("tool-server", "remote-agent", "client", "adapter", "legacy-agent")
    lanes = [agent for role in roles for agent in by_role.get(role, [])[:MAX_REMOTE_LANES]]
    diagram = spacetime(sim, lanes, marks=_MARKS, notes={agent: _lane_note(sim, agent) for agent in lanes})
    marks = [replace(mark, meaning=_MEANINGS.get(mark.glyph, mark.meaning)) for mark in diagram.marks]
    diagram = replace(diagram, marks=tuple(marks), label_gap=LABEL_GAP)
    table, messages, story = routes(sim), _latest_messages(sim), sim.fault_log.stories.current
    call = call_diagram(sim, story) if isinstance(story, LostResult) else None
    return StageView(
        "One tool call over MCP" if call else "Which protocols carry a task (━ open request)",
        (call or table,),
        height=1 + len(table.rows),
        zoomed_parts=(diagram, messages),
        zoomed_title="Agent protocols",
        large_parts=(call or table, diagram, messages),
    )


def _lane_note(sim: InteropRun, agent: int) -> tuple[str, Tone, bool]:
    if stopped := stopped_label(sim, agent):
        return *stopped, False
    return _protocols(sim.agents[agent]), "dim", False


def _protocols(agent: Agent) -> str:
    if isinstance(agent, RemoteAgent):
        return "A2A+ANP" if agent.uses_anp else "A2A"
    return {"client": "A2A", "adapter": "A2A→ACP", "legacy-agent": "ACP", "tool-server": "MCP"}[agent.role]


def _latest_messages(sim: InteropRun) -> Words:
    lines: list[tuple[str, Tone]] = []
    for _, event in sim.trace.ring.newest():
        if event[KIND] in FATES and event[SOURCE] != NOBODY:
            lines.append(_describe(sim, event))
            if len(lines) == DECODED_MESSAGES:
                break
    return Words("Latest messages", tuple(lines) or (("none yet", "dim"),))


def _describe(sim: InteropRun, event: Event) -> tuple[str, Tone]:
    summary, fate = summarize(event[MESSAGE]), FATES[event[KIND]]
    route = f"{sim.names[event[SOURCE]]} → {sim.names[event[TARGET]]}"
    text = f"{event[TIME] / SECOND:8.3f}s  {route:<18} {summary.description}"
    if fate != "arrived":
        return f"{text} ({fate})", "bad"
    return text, "warn" if summary.failed else "plain"


def detail(sim: InteropRun, key: str) -> Words | None:
    """Return the details of a selected item, such as `message 12`."""
    word, _, number = key.partition(" ")
    return message_detail(sim, int(number)) if word == "message" and number.isdecimal() else None


def message_detail(sim: InteropRun, number: int) -> Words | None:
    """Return the outcome of the message `number`, its description and its JSON."""
    details = message_lines(sim, number)
    event = next((event for event in sim.trace.ring if event[NUMBER] == number), None) or sim.calendar.find(number)
    if details is None or event is None:
        return None
    message = event[MESSAGE]
    content: list[tuple[str, Tone]] = [(summarize(message).description, "accent")]
    if isinstance(message, HttpRequest):
        content.append((f"{message.verb} {message.path}", "plain"))
    if body_of(message) is not None:
        content.append((json.format(json.encode(message).decode(), indent=0), "plain"))
    outcome, _, *causes = details.lines
    return Words(details.title, (outcome, *content, *causes))


def agent_row(sim: InteropRun, agent: Agent) -> AgentRow:
    """Return the row of `agent`: its state, its protocols and its skills."""
    state, category, tone = _state(agent)
    skills = ",".join(agent.skills) if isinstance(agent, RemoteAgent | Adapter) else ""
    version = agent.mcp_version if isinstance(agent, RemoteAgent) else ""
    cells = {"protocols": _protocols(agent), "skills": skills, "mcp_version": version}
    return row_of(sim, agent, state, cells, tone=tone, category=category)


def _state(agent: Agent) -> tuple[str, str, Tone]:
    """Return the `state`, `category` and `tone` of the agent's row."""
    match agent:
        case Client() if agent.directory.pending:
            return "discovering", "", "warn"
        case RemoteAgent(tool_server=None) | Adapter(acp_server=None):
            return "connecting", "", "warn"
        case Client():
            count, noun = len(agent.workload.open), "order"
        case RemoteAgent() | Adapter():
            count, noun = len(agent.store.active), "task"
        case ToolServer():
            count, noun = len(agent.running), "call"
        case _:
            assert isinstance(agent, LegacyAgent)
            count, noun = len(agent.runs), "run"
    return (plural(count, noun), noun_for(count, noun), "good") if count else ("idle", "", "dim")
