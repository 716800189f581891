"""The guide to the pbft scenario."""

from collections.abc import Iterator

from engine.base.viewdata.chart_guides import (
    BAR_CHART,
    BLOCK_TREE,
    PHASE_DIAGRAM,
    SEQUENCE_DIAGRAM,
    VIOLATION,
    VOTE_MATRIX,
)
from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import LeadIn, StoryStep
from scenarios.common.agent_names import names_of
from scenarios.pbft.commentary.stories.lie import Lie
from scenarios.pbft.commentary.stories.lost_replica import LostBackup, LostPrimary
from scenarios.pbft.commentary.stories.no_quorum import Split, TooFewReplicas
from scenarios.pbft.commentary.stories.subject import MAX_WAIT_TIMEOUTS
from scenarios.pbft.protocol import rules
from scenarios.pbft.queries import cluster
from scenarios.pbft.queries.run import PbftRun

MAX_LEAD_IN_TIMEOUTS = 3


def _is_idle(sim: PbftRun) -> bool:
    return not any(client.pending for client in cluster.clients(sim))


def faults_to_try(sim: PbftRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run. Each starts between two requests, so that its story has a whole one."""
    clients = names_of(sim, "client")
    if not clients or len(names_of(sim, "replica")) < sim.params.replicas:  # a departure is already a failure
        return
    has_load = not (sim.params.is_silent or sim.params.request_limit)
    request = "" if has_load else f"pay {clients[0]} {clients[1] if len(clients) > 1 else sim.names[0]} 5\n"
    timeout = MAX_WAIT_TIMEOUTS * sim.params.timeout
    idle = LeadIn(_is_idle, MAX_LEAD_IN_TIMEOUTS * sim.params.timeout, "a moment between two requests")
    yield StoryStep(
        title="Crash the primary",
        command=f"{request}crash primary",
        effect="The backups time out and change the view.",
        causes="new-view",
        timeout=timeout,
        story=LostPrimary,
        lead_in=idle,
    )
    yield StoryStep(
        title="Partition the replicas",
        command=f"{request}partition",
        effect="No side has a quorum, so nothing commits.",
        stops="executed",
        then=StoryStep(
            title="Heal",
            command="heal",
            effect="The replicas execute requests again. They first agree on a view.",
            causes="executed 8 times",
            timeout=timeout,
        ),
        story=Split,
        lead_in=idle,
    )
    yield StoryStep(
        title="Let the primary lie",
        command=f"{request}byzantine primary equivocator",
        effect="The primary's proposals conflict. Correct replicas still agree.",
        causes="equivocates and executed 8 times and agreement holds",
        timeout=timeout,
        story=Lie,
        lead_in=idle,
    )
    spare = sim.params.replicas - sim.params.quorum
    yield StoryStep(
        title="Crash a backup",
        command=f"{request}crash 1 of state:backup",
        effect="The others are still a quorum, so requests commit.",
        causes="crash and executed 8 times",
        then=StoryStep(
            title="Crash a second replica" if spare == 1 else f"Crash {spare} more replicas",
            command=f"{request}crash {spare} of state:backup",
            effect="The others are no quorum, so nothing commits.",
            stops="executed",
            story=TooFewReplicas,
            lead_in=idle,
        ),
        story=LostBackup,
        lead_in=idle,
    )


GUIDE = Guide(
    summary=(
        f"Practical Byzantine Fault Tolerance makes {rules.GROUP} replicas execute client requests in the same order, "
        "even if f of them behave arbitrarily. The primary assigns each request a sequence number (pre-prepare). The "
        f"replicas then exchange two rounds of votes (prepare and commit), with quorums of {rules.ROUNDS}. If the "
        "primary fails, a view change replaces it."
    ),
    main_view=(
        "The phase diagram follows one request from its client through the three phases to the replies, above the "
        "chain of committed sequence numbers. After a fault it stays on the request that the status line names, and "
        "shows the resend, the timers and the view change, or the logs of a replica that catches up. A view is one "
        "replica's numbered turn as primary.\n\n"
        "Click a sequence number, or select a message or a line of Events, to follow its request instead.\n\n"
        "Press {stage}, {zoom} and {face} for all requests: a vote matrix, the chain of blocks, a sequence diagram "
        "and, in a large terminal, the latencies. They also replace the phase diagram in manual mode, after a "
        "violation, and where the replicas do not fit."
    ),
    symbols={
        "♛": "the primary, whose pre-prepare counts as its prepare vote",
        "A B": "one of two requests that were given the same sequence number, or a vote for it",
        "✗": "a false message",
        "!": "in the phase diagram: a replica's timer has run out",
        "→": "a view change; on a lane, the replica joins it before its own timeout, because it saw enough votes",
        "[ ]": "around the sequence number of the request in the diagram",
        "+ ?": "a batch that a replica has copied from others, or still lacks",
        "! △": "in the sequence diagram: a client retransmits, or a replica times out",
        "→ ↥": "in the sequence diagram: a replica asks for a view change, or copies the state of others to catch up",
        "✓ ≠": "in the sequence diagram: a request is executed, or the primary sends conflicting proposals",
    },
    charts=(PHASE_DIAGRAM, VOTE_MATRIX, BLOCK_TREE, SEQUENCE_DIAGRAM, BAR_CHART, VIOLATION),
    faults_for=faults_to_try,
)
