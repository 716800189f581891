"""The stories of a network that is slow compared with the block interval, and of its repair."""

from __future__ import annotations

from statistics import median_low

from engine.base.duration import SECOND, format_span
from engine.base.plural import plural
from engine.declarations.stories import StoryStop, stage
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.topology.latency import quantiles
from scenarios.pow.commentary.stories.base import MiningStory, unless_violated
from scenarios.pow.commentary.stories.branches import name_running
from scenarios.pow.protocol import notes
from scenarios.pow.queries import cluster
from scenarios.pow.queries.forks import competing_trees
from scenarios.pow.queries.run import PowRun

COUNTED_BLOCKS = 12


class SlowNetwork(MiningStory):
    """Miners find blocks before they hear of each other's, so much of their work is wasted."""

    hears = (notes.Fork, notes.Mined)

    def __init__(self, sim: PowRun, fault: FaultSpan) -> None:
        super().__init__(sim)
        self.delay = median_low(quantiles(fault.value))
        self.height = max([node.tree.tip.height for node in cluster.miners(sim)])

    def open(self, sim: PowRun) -> StoryStop:
        delay = format_span(self.delay)
        return StoryStop(
            f"A message now takes about {delay}, and the block interval is set to "
            f"{format_span(round(sim.params.interval * SECOND))}. Until a new block arrives, a miner keeps mining on "
            "its old tip.",
            f"Messages take about {delay}. Meanwhile, miners mine on their old tips.",
        )

    @stage("Wait for a fork", "The chain did not fork")
    def forks(self, sim: PowRun) -> StoryStop | None:
        fork = self.first(notes.Fork)
        if fork is None:
            return None
        mined = f"{sim.names[fork.agent]} mined a"
        height = fork.data.height
        return StoryStop(
            f"{mined} block at height {height} before the rival block {fork.data.rival} reached it, so the chain "
            "forks. Only one of the two can stay.",
            f"{mined} block #{height} before a rival one arrived: a fork.",
            fork,
        )

    @stage("Count the wasted blocks", f"The miners did not find {COUNTED_BLOCKS} blocks")
    def counts(self, sim: PowRun) -> StoryStop | None:
        mined = self.notes(notes.Mined)
        if len(mined) < COUNTED_BLOCKS:
            return None
        growth = max(0, max([note.data.height for note in mined]) - self.height)
        wasted = f"{len(mined) - growth} of {len(mined)} new blocks"
        stop = StoryStop(
            f"Every miner's chain is valid, but work is wasted: {wasted} came at a height that already had a block. "
            "The chain keeps only one at each height.",
            f"Work is wasted: {wasted} came at a height already taken.",
            tone="warn",
        )
        return unless_violated(sim, stop)


class RestoredNetwork(MiningStory):
    """The miners hear of the best branch, and all switch to it."""

    def __init__(self, sim: PowRun, fault: FaultSpan) -> None:
        super().__init__(sim)
        self.slow_since = fault.start.time

    def open(self, sim: PowRun) -> StoryStop:
        count = len(competing_trees(sim))
        branches = f"{count} branches" if count > 1 else "one branch"
        rule = sim.params.fork_choice
        return StoryStop(
            f"The delay is removed, and the miners follow {branches}. Each miner switches as soon as it receives a "
            f"branch with {rule.winning}.",
            f"The delay is removed. The miners follow {branches}; {rule.words.most} wins.",
        )

    def restate(self, sim: PowRun) -> StoryStop | None:
        return self.open(sim) if self.stops == 1 else None

    @stage("Wait for one chain", "The miners did not reach the same tip")
    def agrees(self, sim: PowRun) -> StoryStop | None:
        if len({node.tree.tip.id for node in cluster.running_miners(sim)}) > 1:
            return None
        chain = cluster.canonical_chain(sim)
        blocks = [block for block in cluster.found_blocks(sim) if block.time >= self.slow_since]
        stale = sum([not chain.holds(block.id, block.height) for block in blocks])
        mined = plural(len(blocks), "block")
        stop = StoryStop(
            f"{name_running(sim)} have the same tip, {format_span(sim.now - self.start)} after the repair. "
            f"The chain left out {stale} of the {mined} mined since the network became slow.",
            f"The miners agree on one chain, which left out {stale} of {mined}.",
            tone="good",
        )
        return unless_violated(sim, stop)
