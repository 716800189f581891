"""The rules by which proof of work absorbs a fault without a response."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.declarations.stories import Effect, Rule, StoryStop
from engine.runtime.stories.change import FaultOrRepair
from scenarios.pow.commentary.stories.hash_power import describe_rate
from scenarios.pow.commentary.why.attacks import BLOCK_CHECK
from scenarios.pow.commentary.why.delays import timestamp_rule
from scenarios.pow.commentary.why.hash_power import RATE_RULE
from scenarios.pow.queries import cluster
from scenarios.pow.queries.forks import fork_height_of
from scenarios.pow.queries.run import PowRun


def _detour(sim: PowRun, change: FaultOrRepair) -> StoryStop:
    brief = "A miner fetches a block from any peer that announces it."
    return StoryStop(f"The running miners are still connected, directly or through others. {brief}", brief)


def _delay(sim: PowRun, change: FaultOrRepair) -> StoryStop:
    brief = "Work decides between branches, so a late block can only cause a fork."
    return StoryStop(f"A miner keeps a block that arrives before its parent. {brief}", brief)


def _duplicates(sim: PowRun, change: FaultOrRepair) -> StoryStop:
    brief = "A miner skips a block or a transaction whose hash it already has."
    return StoryStop(f"A duplicate changes no chain. {brief}", brief)


def _clock(sim: PowRun, change: FaultOrRepair) -> StoryStop | None:
    nodes = cluster.running_miners(sim)
    if not nodes:
        return None
    clocks = [node.ctx.now for node in nodes]
    spread = max(clocks) - min(clocks)
    gap = f"differ by only {format_span(spread)}" if spread else "agree"
    brief = f"The clocks {gap}, so no block is dated too far ahead."
    return StoryStop(f"{timestamp_rule(nodes[0])} {brief}", brief)


def _lies(sim: PowRun, change: FaultOrRepair) -> StoryStop:
    return StoryStop(BLOCK_CHECK, "A node checks every block and transaction that it receives.")


def _pace(sim: PowRun, change: FaultOrRepair) -> StoryStop | None:
    return StoryStop(f"{RATE_RULE} {describe_rate(sim)}", RATE_RULE) if cluster.hash_power_shares(sim) else None


def _repair(sim: PowRun, change: FaultOrRepair) -> StoryStop | None:
    trees = [node.tree for node in cluster.running_miners(sim)]
    if not trees:
        return None
    brief = f"The running miners share one chain up to block #{fork_height_of(trees)}"
    most = sim.params.fork_choice.words.most
    return StoryStop(f"{brief}. They need no recovery step: each follows the branch with the {most}.", f"{brief}.")


RULES: dict[Effect, Rule] = {
    Effect.SILENCE: _detour,
    Effect.LOSS: _detour,
    Effect.DELAY: _delay,
    Effect.DUPLICATES: _duplicates,
    Effect.CLOCK: _clock,
    Effect.PACE: _pace,
    Effect.LIES: _lies,
    Effect.REPAIR: _repair,
}
