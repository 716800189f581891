"""The guide to the interop scenario."""

from collections.abc import Iterator

from engine.base.viewdata.chart_guides import SEQUENCE_DIAGRAM
from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import LeadIn, StoryStep
from scenarios.common.agent_names import names_of
from scenarios.interop.commentary.stories import LostResult
from scenarios.interop.protocol.messages.mcp import WITH_SESSION
from scenarios.interop.protocol.profiles import profile_of
from scenarios.interop.protocol.remote_agent import RemoteAgent
from scenarios.interop.queries.run import InteropRun

LEAD_IN_TIMEOUT_S = 5


def faults_to_try(sim: InteropRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    params, agents = sim.params, names_of(sim, "remote-agent")
    if not agents or not names_of(sim, "tool-server"):
        return
    if params.deduplicate:
        yield StoryStep(
            title="Lose tool results",
            command="loss 50% tools > *",
            effect="Agents retry their calls. The server recognizes a retry by its key, and runs the tool once.",
            causes="call-retried and call-deduplicated and repeated_executions = 0",
            story=LostResult,
        )
    restarts = [
        FaultToTry(
            title="Restart the tool server",
            command="restart tools",
            effect=f"{agent} has lost its session, and initializes again. Only MCP {WITH_SESSION} has sessions.",
            causes=f"{agent} session-lost and {agent} connected",
        )
        for agent in agents
        if profile_of(agent, params.discovery, params.mcp).mcp_version == WITH_SESSION
    ]
    yield StoryStep(
        title="Crash the tool server",
        command="crash tools",
        effect="Tool calls time out, and the agents retry them.",
        causes="call-retried 8 times",
        then=restarts[0] if restarts else None,
        lead_in=LeadIn(_are_connected, LEAD_IN_TIMEOUT_S, "an open MCP session") if restarts else None,
    )
    yield FaultToTry(
        title="Drop the artifacts",
        command=f"byzantine {agents[0]} drops-artifacts",
        effect="Tasks complete without a result, so the client calls `GetTask`.",
        causes=f"polled about {agents[0]}",
    )


def _are_connected(sim: InteropRun) -> bool:
    """Return whether each agent has connected to the tool server. Earlier message loss may have delayed that."""
    return all(agent.tool_server is not None for agent in sim.alive(RemoteAgent))


GUIDE = Guide(
    summary=(
        "Agents from different frameworks cooperate over four protocols: A2A, ANP, MCP and ACP. A client discovers "
        "the agents, and sends each task to one that has the right skill. That agent calls tools over MCP. A "
        "caller that gets no reply retries, so servers must recognize repeated requests."
    ),
    main_view=(
        "Each row is the route of a task: from the client to an agent, and on to the server that does the work. "
        "Below it are the protocol by which the client found the agent, and the agent's skill. At the right is the "
        "oldest open order, with the time until its next attempt. While the status line follows a tool call, a "
        "diagram of its attempts replaces the routes.\n\n"
        "Press {stage}, {zoom} and {face} for the sequence diagram and the latest messages. Select a message there to "
        "read its JSON. This is the body that the protocol sends over HTTP."
    ),
    symbols={
        "─▶ ━▶": "a link, and one with an open request",
        "✕": "in the diagram of one call: a message is lost",
        "◆": "in the sequence diagram: a tool execution or an ACP run",
        "!": "a repeated execution",
        "=": "a retry that the server recognized",
        "✗": "a link that a partition blocks; in the sequence diagram, a description with an invalid signature",
        "→": "from the sender to the receiver; in `A2A→ACP`, a translation",
    },
    charts=(SEQUENCE_DIAGRAM,),
    faults_for=faults_to_try,
)
