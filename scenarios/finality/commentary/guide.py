"""The guide to the finality scenario."""

from collections.abc import Iterator

from engine.base.viewdata.chart_guides import (
    BAR_CHART,
    BLOCK_TREE,
    LINE_CHART,
    SEQUENCE_DIAGRAM,
    SIGNATURES,
    STACKED_BAR,
    VOTE_MATRIX,
)
from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import LeadIn, StoryStep
from engine.simulation import Simulation
from scenarios.common.agent_names import names_of
from scenarios.finality.queries import has_each_branch_settled, has_settled_payment
from scenarios.pbft.protocol.rules import tolerated_faults

LEAD_IN_BLOCKS = 60


def faults_to_try(sim: Simulation) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    nodes = names_of(sim, "node")
    if len(nodes) < sim.params.miners:  # the effects assume that no node has left
        return
    first, last = nodes[0], nodes[-1]
    tolerated, timeout = tolerated_faults(len(nodes)), LEAD_IN_BLOCKS * sim.params.interval
    yield StoryStep(
        title="Split the nodes in half",
        command="partition",
        effect="Each half mines its own branch, while PBFT waits for a quorum. "
        f"The hybrid mines too, but needs {len(nodes) - tolerated} votes to settle.",
        causes="PoW: fork 4 times",
        stops="PBFT: executed; Hybrid: finalised",
        lead_in=LeadIn(has_settled_payment, timeout, "a settled payment"),
        then=StoryStep(
            title="Heal",
            command="heal",
            effect="Proof of work keeps the longest chain, and reverts the other branch. PBFT and finality resume.",
            causes="PoW: reorg and max_reorg_depth >= 3; PBFT: executed; Hybrid: finalised",
            lead_in=LeadIn(has_each_branch_settled, timeout, "a settled payment in each half"),
        ),
    )
    yield FaultToTry(
        title="Isolate one node",
        command=f"partition {last} | *",
        effect=f"The others have a quorum, so PBFT continues without {last}.",
        causes=f"PBFT: {first} executed 10 times and not {last} executed 3 times",
    )
    yield FaultToTry(
        title="Crash more than f nodes",
        command=f"crash {','.join(nodes[-tolerated - 1 :])}",
        effect="PBFT stalls without a quorum. Mining needs none, and continues.",
        causes=f"PoW: {last} crashed and mined 5 times",
        stops="PBFT: executed",
    )


GUIDE = Guide(
    summary=(
        "This scenario runs proof of work, PBFT and Casper FFG side by side, with the same 3f+1 nodes, payments "
        "and faults. It illustrates the CAP theorem (Gilbert and Lynch, 2002): during a partition, a system cannot "
        "be both available and consistent."
    ),
    main_view=(
        "Each side shows the state of the payments in its nodes' ledgers, with time running to the right. The "
        "totals use the state on most nodes, or the furthest one in a tie. A payment counts as reverted if that "
        "happened on any node. A payment that loses its block before it has settled is pending again. A zoomed side "
        "adds the charts of its own scenario."
    ),
    symbols={
        "·": "pending",
        "░": "in a block, but not settled",
        "█": "settled",
        "▞": "settled, and then reverted by a reorg; the mark stays if it is mined again",
        "–": "never sent, for example because the payer was down",
        "╱": "the start of a partition or an outage",
        "✓": "its end; in the totals, nothing was reverted",
        "! △ →": "in the sequence diagram: a client retransmits, a replica times out, and asks for this view",
    },
    charts=(BLOCK_TREE, VOTE_MATRIX, SIGNATURES, SEQUENCE_DIAGRAM, LINE_CHART, BAR_CHART, STACKED_BAR),
    faults_for=faults_to_try,
)
