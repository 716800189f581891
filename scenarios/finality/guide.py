"""The guide to the finality scenario."""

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

GUIDE = Guide(
    summary=(
        "This scenario runs proof of work, PBFT and Casper FFG side by side, with the same 3f+1 nodes, payments "
        "and faults. It illustrates the CAP theorem (Gilbert and Lynch, 2002): during a partition, a system cannot "
        "be both available and consistent."
    ),
    main_view=(
        "Each side shows the state of the payments in its nodes' ledgers, with time running to the right. The "
        "totals use the state on most nodes, except that a payment counts as reverted if that "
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
    faults=(
        FaultToTry(
            title="Split the nodes in half",
            command="partition",
            effect="PBFT and finality stall. Proof of work mines a branch on each side.",
            causes="PoW: fork 4 times",
            stops="PBFT: executed; Hybrid: finalised",
            then=FaultToTry(
                title="Heal",
                command="heal",
                effect="Proof of work reverts one branch. PBFT and finality resume.",
                causes="PoW: reorg and max_reorg_depth >= 3; PBFT: executed; Hybrid: finalised",
            ),
        ),
        FaultToTry(
            title="Isolate one node",
            command="partition node-4 | *",
            effect="The other three have a quorum, so PBFT continues without node-4.",
            causes="PBFT: node-1 executed 10 times and not node-4 executed 3 times",
        ),
        FaultToTry(
            title="Crash more than f nodes",
            command="crash node-[3-5]",
            effect="PBFT stalls, and mining continues.",
            causes="PoW: node-4 crashed and mined 5 times",
            stops="PBFT: executed",
        ),
    ),
    charts=(BLOCK_TREE, VOTE_MATRIX, SIGNATURES, SEQUENCE_DIAGRAM, LINE_CHART, BAR_CHART, STACKED_BAR),
)
