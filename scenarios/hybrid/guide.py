"""The guide to the hybrid scenario."""

from engine.base.viewdata.chart_guides import BLOCK_TREE, LINE_CHART, SIGNATURES
from engine.base.viewdata.guide import FaultToTry, Guide

GUIDE = Guide(
    summary=(
        "Hybrid consensus adds finality to proof of work. Miners propose blocks, and a Byzantine fault tolerant "
        "protocol finalizes them. An honest node never reverts a finalized block, even for a branch with more "
        "work. By default, validators vote for links between checkpoints, as in Casper FFG."
    ),
    main_view=(
        "The block tree marks checkpoints and finality. A table shows who signed each link or batch. The chart "
        "compares the mined, justified and finalized heights; it is replaced by the list of slashable validators "
        "when there are any."
    ),
    faults=(
        FaultToTry(
            title="Silence half the stake",
            command="byzantine v1,v2 silent",
            effect="Finality stalls while the chain grows.",
            causes="v1 byzantine and mined 10 times",
            stops="finalised",
        ),
        FaultToTry(
            title="Vote twice",
            command="byzantine v2 votes-twice",
            effect="v2 becomes slashable, but no conflicting blocks are finalized.",
            causes="slashable > {start.slashable} and agreement holds",
        ),
        FaultToTry(
            title="Partition the network",
            command="partition",
            effect="Mining continues, but neither side can finalize.",
            causes="partition and mined 5 times",
            stops="finalised",
            then=FaultToTry(
                title="Heal",
                command="heal",
                effect="One branch is reverted, and finality resumes.",
                causes="reorg and finalised",
            ),
        ),
    ),
    charts=(BLOCK_TREE, SIGNATURES, LINE_CHART),
)
