"""The guide to the pow scenario."""

from engine.base.viewdata.chart_guides import BLOCK_TREE, LINE_CHART, STACKED_BAR
from engine.base.viewdata.guide import FaultToTry, Guide

GUIDE = Guide(
    summary=(
        "Miners collect signed transactions into blocks and search for a nonce that makes the block's hash meet a "
        "target. Every node follows the valid branch with the most work. When a competing branch overtakes its "
        "own, a node reorganizes (a reorg), and the reverted blocks become stale."
    ),
    main_view=(
        "The block tree shows canonical, stale, private and invalid blocks, and each miner's tip. A tile names "
        "its miner, as in `miner-4` or `by 4`, above the last four hex digits of its hash. Select one to see its "
        "transactions and when it reached each node; `enter` adds its nonce, and its hash above the target.\n\n"
        "During a partition, each side has its own rows. After a heal, the blocks that the losing side reverted are "
        "marked for a while. When a fork is over, its winner moves to the top row.\n\n"
        "The hash power bar has a segment for each miner's share, which is its chance of mining the next block. "
        "During an attack, it marks the half that the attacker needs for a majority. "
        "Zoom the view for a chart that compares the block intervals with theory. It changes to the stale rate after "
        "the first stale block, and to the attacker's revenue during an attack."
    ),
    faults=(
        FaultToTry(
            title="Partition the network",
            command="partition",
            effect="Both sides keep mining, each on its own branch.",
            causes="partition and miner-[1-4] mined 5 times and miner-[5-8] mined 5 times and fork 3 times",
            then=FaultToTry(
                title="Heal",
                command="heal",
                effect="The side with less work reverts its blocks.",
                causes="reorg and max_reorg_depth >= 3 and one-chain holds",
            ),
        ),
        FaultToTry(
            title="Slow the network",
            command="latency 10s",
            effect="Forks become frequent. Miners find blocks before they hear of each other's.",
            causes="fork 10 times and not mined 22 times",
        ),
        FaultToTry(
            title="Give miner-8 a majority",
            command="hashpower miner-8 0.8",
            effect="miner-8 mines most of the blocks.",
            causes="miner-8 mined 14 times and not mined 28 times",
            then=FaultToTry(
                title="Spend twice",
                command="double-spend miner-8 miner-1 2",
                effect="A private branch reverts a payment that has two confirmations. miner-1 has already shipped.",
                causes="double_spends_won > {start.double_spends_won}",
                then=FaultToTry(
                    title="Restore the hash power",
                    command="hashpower miner-8 0.125",
                    effect="miner-8 mines an eighth of the blocks again.",
                    stops="miner-8 mined 8 times",
                ),
            ),
        ),
    ),
    charts=(BLOCK_TREE, STACKED_BAR, LINE_CHART),
)
