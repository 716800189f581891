"""The guide to the pow scenario."""

import math
from collections.abc import Iterator

from engine.base.duration import SECOND, format_duration
from engine.base.viewdata.chart_guides import BLOCK_TREE, LINE_CHART, STACKED_BAR
from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import LeadIn, StoryStep
from scenarios.pow.commentary.stories.double_spend import DoubleSpend
from scenarios.pow.commentary.stories.partition import Partition
from scenarios.pow.commentary.stories.slow_network import SlowNetwork
from scenarios.pow.protocol.params import DEFAULT_FORK_CHOICE
from scenarios.pow.queries import cluster
from scenarios.pow.queries.run import PowRun

MAX_BLOCKS = 80  # block intervals that an effect may take
SHARED_BLOCKS = 3  # before the first fault
MAJORITY, SMALL_SHARE = 0.8, 0.15  # of the hash power


def faults_to_try(sim: PowRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    params, attacker = sim.params, cluster.initial_attacker(sim)
    miners = [cluster.miner(sim, agent) for agent in sim.present()]
    honest = [miner for miner in miners if miner.id != attacker]
    total = math.fsum([miner.power for miner in miners])
    if len(miners) < 2 or not total:
        return
    timeout = MAX_BLOCKS * params.interval
    lead_in = LeadIn(_has_one_chain, timeout / 8, "a chain that all miners share") if attacker < 0 else None
    agreement = " and one-chain holds" if attacker < 0 else ""  # an attacker keeps its own branch
    yield StoryStep(
        title="Partition the network",
        command="partition",
        effect="Each side mines its own branch.",
        causes="partition and fork 7 times",  # each block of the shorter branch is a fork
        timeout=timeout,
        story=Partition,
        lead_in=lead_in,
        then=StoryStep(
            title="Heal",
            command="heal",
            effect=f"One side reverts its blocks. Its branch has {params.fork_choice.losing} by then.",
            causes=f"reorg and max_reorg_depth >= 3{agreement}",
            timeout=timeout,
        ),
    )
    # A miner never forks its own block, so forks are rarer if one miner has much of the hash power.
    is_spread = max([miner.power for miner in miners]) / total < SMALL_SHARE
    latency = format_duration(round(2 * max(params.interval, params.latency) * SECOND))
    yield StoryStep(
        title="Slow the network",
        command=f"latency {latency}",
        effect="Forks become frequent. Miners find blocks before they hear of each other's.",
        causes=f"fork 10 times and not mined {22 if is_spread else 50} times",
        timeout=timeout,
        story=SlowNetwork,
        lead_in=lead_in,
    )
    if len(honest) > 1:
        share = honest[-1].power / total
        if share > 0.5:  # the fault is active
            share = params.hash_power_of(honest[-1].id + 1)
        yield _majority_attack(honest[-1].name, honest[0].name, share, timeout)


def _has_one_chain(sim: PowRun) -> bool:
    tips = [miner.tree.tip for miner in cluster.running_miners(sim)]
    return all(tip.id == tips[0].id and tip.height >= SHARED_BLOCKS for tip in tips)


def _majority_attack(attacker: str, merchant: str, share: float, timeout: float) -> FaultToTry:
    """Return a double spend with a majority of the hash power, after which `attacker` has its `share` again."""
    blocks = 16 if share < SMALL_SHARE else 50  # enough to tell `share` from the majority
    too_many = math.ceil(blocks * (share + MAJORITY) / 2)
    restore = StoryStep(
        title="Restore the hash power",
        command=f"hashpower {attacker} {share:.4g}",
        effect=f"{attacker} mines fewer blocks. It has {share:.1%} of the hash power again.",
        causes=f"mined {blocks} times and not {attacker} mined {too_many} times",
        timeout=timeout,
    )
    spend_twice = StoryStep(
        title="Spend twice",
        command=f"double-spend {attacker} {merchant} 2",
        effect=f"A reorg reverts its payment. The recipient, {merchant}, had accepted it after two confirmations.",
        causes="double_spends_won > {start.double_spends_won}",
        timeout=timeout,
        then=restore,
    )
    return StoryStep(
        title=f"Give {attacker} a majority",
        command=f"hashpower {attacker} {MAJORITY}",
        effect=f"{attacker} mines most blocks.",
        causes=f"{attacker} mined 14 times and not mined 28 times",
        timeout=timeout,
        story=DoubleSpend,  # a change of the hash power alone does not replace the attack
        then=spend_twice,
    )


GUIDE = Guide(
    summary=(
        "Miners collect signed transactions into blocks and search for a nonce that makes the block's hash meet a "
        f"target. Every node follows the valid branch with the {DEFAULT_FORK_CHOICE.words.most}. When a competing "
        "branch overtakes its own, a node reorganizes (a reorg), and the reverted blocks become stale."
    ),
    main_view=(
        "The block tree shows canonical, stale, private and invalid blocks, and each miner's tip. A private block "
        "is one that an attacker has mined but not published. A tile names "
        "its miner, as in `miner-4` or `by 4`, above the last four hex digits of its hash. Select one to see its "
        "transactions and when it reached each node. Press {inspect} to see its nonce, and to compare its hash with "
        "the target.\n\n"
        "During a partition, its heal, a double spend or a miner's return, the tree draws two branches large and folds "
        "the rest. Each branch has its length since the last common block and, if the difficulty has changed, its "
        "work. A tile with an amount, such as `$10`, "
        "has a payment that the status line follows. The attacker's private branch is dashed and marked `PRIVATE`. "
        "Scroll back, zoom out or select a folded block with the arrow keys to see the whole tree.\n\n"
        "The hash power bar has a segment for each miner's share, which is its chance of mining the next block. "
        "During an attack, it marks the half that the attacker needs for a majority. "
        "Zoom the view for a chart that compares the block intervals with theory. It changes to the stale rate after "
        "the first stale block, and to the attacker's revenue during an attack."
    ),
    charts=(BLOCK_TREE, STACKED_BAR, LINE_CHART),
    faults_for=faults_to_try,
)
