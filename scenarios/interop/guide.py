"""The guide to the interop scenario."""

from engine.base.viewdata.chart_guides import SEQUENCE_DIAGRAM
from engine.base.viewdata.guide import FaultToTry, Guide

GUIDE = Guide(
    summary=(
        "Agents from different frameworks cooperate over four protocols: A2A, ANP, MCP and ACP. A client discovers "
        "the agents, and sends each task to one that has the right skill. That agent calls tools over MCP. A "
        "caller that gets no reply retries, so servers must recognize repeated requests."
    ),
    main_view=(
        "Each row is the route of a task: from the client to an agent, and on to the server that does the work. "
        "Below it are the protocol by which the client found the agent, and the agent's skill. At the right is the "
        "oldest open order, with the time until its next attempt.\n\n"
        "Press {stage} and then {zoom} for the sequence diagram and the latest messages. Select a message there to "
        "read its JSON. This is the body that the protocol sends over HTTP."
    ),
    symbols={
        "─▶ ━▶": "a link, and one with an open request",
        "◆": "in the sequence diagram: a tool execution or an ACP run",
        "!": "a repeated execution",
        "=": "a retry that the server recognized",
        "✗": "a link that a partition blocks; in the sequence diagram, a description with an invalid signature",
        "→": "from the sender to the receiver; in `A2A→ACP`, a translation",
    },
    faults=(
        FaultToTry(
            title="Lose tool results",
            command="byzantine tools drops-results",
            effect="Agents retry their calls. The server recognizes each retry, and does not run the tool again.",
            causes="call-retried and call-deduplicated and repeated_executions = 0",
        ),
        FaultToTry(
            title="Crash the tool server",
            command="crash tools",
            effect="Tool calls time out, and the agents retry them.",
            causes="call-retried 8 times",
            then=FaultToTry(
                title="Restart the tool server",
                command="restart tools",
                effect=(
                    "agent-2 has lost its session, and initializes again. It uses MCP 2025-11-25. The others continue."
                ),
                causes="agent-2 session-lost and agent-2 connected and not agent-1 session-lost",
            ),
        ),
        FaultToTry(
            title="Drop the artifacts",
            command="byzantine agent-1 drops-artifacts",
            effect="Tasks complete without a result, so the client calls `GetTask`.",
            causes="polled about agent-1",
        ),
    ),
    charts=(SEQUENCE_DIAGRAM,),
)
