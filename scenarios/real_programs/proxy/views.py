"""The agent rows, the main view and the status line of a proxy."""

from collections.abc import Iterator

from engine.base.plural import noun_for, plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view import MessageKind, StageView
from engine.base.viewdata.panes import AgentRow, Column, Headline
from engine.declarations.agent import Agent
from engine.views.rows import row_of
from scenarios.real_programs.blind_spots import blind_spot_notes
from scenarios.real_programs.continuation.scenario import history_notes
from scenarios.real_programs.proxy import counters
from scenarios.real_programs.proxy.endpoint import Endpoint
from scenarios.real_programs.proxy.proxy import Proxy
from scenarios.real_programs.proxy.run import ProxyRun

COLUMNS = (
    Column("in", "in", align="right", width=6, help="messages received"),
    Column("out", "out", align="right", width=6, help="messages sent"),
)
REPLY_KINDS = (
    MessageKind("response", "○", "good"),
    MessageKind("event", "□", "blue"),
    MessageKind("error", "▽", "bad"),
)
PROBLEMS = {
    counters.UNANSWERED_CALLS: ("call", "without a reply"),
    counters.FAILED_TASKS: ("failed task", ""),
    counters.REPEATED_EXECUTIONS: ("repeated execution", ""),
    counters.INCOMPLETE_STREAMS: ("stream", "ended early"),
    counters.STRAY_LINES: ("line", "of non-MCP output"),
    counters.INVALID_REPLIES: ("invalid reply", ""),
}


def agent_row(sim: ProxyRun, agent: Agent) -> AgentRow:
    state, category, counts = "", "", {}
    if isinstance(agent, Endpoint):
        state, category = (f"{len(agent.calls)} open", "open") if agent.calls else ("idle", "")
        counts = {"in": f"{agent.received:,}", "out": f"{agent.sent:,}"}
    elif isinstance(agent, Proxy):
        state, category = plural(len(agent.rules), "fault"), noun_for(len(agent.rules), "fault")
    return row_of(sim, agent, state, counts, category=category)


def main_view(sim: ProxyRun) -> StageView:
    """List the calls, with the active faults."""
    notes: list[tuple[str, Tone]] = [
        (f"◆ fault {rule.text}" + ("" if rule.count is None else f" ({rule.count:,} left)"), "warn")
        for proxy in sim.alive(Proxy)
        for rule in proxy.rules
    ]
    placeholder = ("No calls yet.", "Connect your client to the proxy and use a tool; the call appears here.")
    notes = [*history_notes(sim), *notes, *blind_spot_notes(sim)]
    calls = sim.calls.view(sim.now, sim.attachments, notes=tuple(notes), placeholder=placeholder)
    return StageView("Calls", (calls,))


def headlines(sim: ProxyRun) -> Iterator[Headline]:
    problems = [
        f"{plural(count, noun)} {rest}".strip()
        for counter, (noun, rest) in PROBLEMS.items()
        if (count := counter.value(sim))
    ]
    calls = counters.CALLS.value(sim)
    for proxy in sim.alive(Proxy):
        if proxy.advice:
            yield Headline((proxy.advice, proxy.advice.rpartition(". ")[2]), "warn", 50)
    if problems:
        yield Headline((", ".join(problems), problems[0]), "bad", answer="findings")
    elif calls:
        yield Headline((f"{plural(calls, 'call')} through the proxy to {sim.params.server}", plural(calls, "call")))
    else:
        yield Headline((f"Waiting for a call through the proxy to {sim.params.server}", "Waiting for a call"))
