"""The agent rows, the main view and the status line of a test."""

from collections.abc import Iterator

from engine.base.duration import SECOND, ceil_div, seconds
from engine.base.plural import abbreviate_list
from engine.base.tone import Tone
from engine.base.viewdata.main_view import StageView, Words
from engine.base.viewdata.panes import AgentRow, Column, Headline
from engine.declarations.agent import Agent
from engine.views.messages.traffic import spacetime
from engine.views.rows import row_of
from scenarios.real_programs.node import counters
from scenarios.real_programs.node.calls import Violation
from scenarios.real_programs.node.client import Client
from scenarios.real_programs.node.invariants import violations
from scenarios.real_programs.node.node import Node
from scenarios.real_programs.node.phases import Phase
from scenarios.real_programs.node.run import NodeRun
from scenarios.real_programs.node.schedule import current_phase, starting_nodes, time_left

COLUMNS = (
    Column("in", "in", align="right", width=6, help="lines that a node has read, or successful replies to a client"),
    Column("out", "out", align="right", width=6, help="lines that a node has written, or a client's requests"),
)


def agent_row(sim: NodeRun, agent: Agent) -> AgentRow:
    state, counts = "", {}
    if isinstance(agent, Node):
        state = "ready" if agent.is_ready else "starting"
        counts = {"in": f"{agent.lines_read:,}", "out": f"{agent.lines_written:,}"}
    elif isinstance(agent, Client):
        state = agent.call.type if agent.call else "idle"
        counts = {"in": f"{agent.succeeded:,}", "out": f"{agent.sent:,}"}
    return row_of(sim, agent, state, counts)


def main_view(sim: NodeRun) -> StageView:
    """Show the evidence of the first violation, or else the latest messages. Zoomed, list the clients' requests."""
    placeholder = ("No client has sent a request yet.",)
    requests = sim.calls.view(sim.now, noun="request", placeholder=placeholder)
    if found := next(iter(violations(sim).values()), None):
        lines: list[tuple[str, Tone]] = [(f"✗ {found}", "bad")]
        lines += [(line, "plain") for line in evidence_lines(found)]
        evidence = Words("", tuple(lines))
        return StageView("Evidence", (evidence,), zoomed_parts=(requests, evidence))
    lanes = [
        agent
        for agent in sim.present()
        if sim.agents[agent].role != "service" or counters.SERVICE_REQUESTS[sim.names[agent]].value(sim)
    ]
    return StageView(f"Workload {sim.params.workload}", (spacetime(sim, lanes),), zoomed_parts=(requests,))


def evidence_lines(found: Violation) -> Iterator[str]:
    """Yield a line for each call of the evidence. Transactions are labelled T1, T2 and so on, as in the explanation."""
    for number, call in enumerate(found.evidence, 1):
        label = f"T{number}  " if call.type == "txn" else ""
        end = f"{seconds(call.end):.3f}s" if call.reply else "?"
        yield f"{label}{seconds(call.start):.3f}s to {end}  {call}"


def headlines(sim: NodeRun) -> Iterator[Headline]:
    left = f"{ceil_div(time_left(sim), SECOND)}s left"
    counts = f"{counters.SUCCEEDED.value(sim):,} of {counters.OPERATIONS.value(sim):,} requests succeeded"
    match current_phase(sim):
        case Phase.SETUP:
            names = abbreviate_list([node.name for node in starting_nodes(sim)])
            yield Headline((f"Waiting for {names or 'the nodes'} to answer init",))
        case Phase.LOAD:
            yield Headline((f"Running {sim.params.workload}, {left}: {counts}", counts))
        case Phase.RECOVERY if time_left(sim):
            yield Headline((f"Waiting for the nodes to converge, {left}",))
        case Phase.END:
            yield Headline((f"Test finished: {counts}",), "plain")
        case _:
            yield Headline(("Waiting for the last replies",))
