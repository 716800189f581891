"""The rules by which proof of work absorbs a fault without a response."""

from engine.base.duration import brief_duration, format_span
from engine.declarations.stories import Effect, Rule, StoryStop
from engine.runtime.stories.change import FaultOrRepair
from scenarios.pow.commentary.stories.hash_power import format_block_time
from scenarios.pow.commentary.why.attacks import BLOCK_CHECK
from scenarios.pow.commentary.why.delays import timestamp_rule
from scenarios.pow.commentary.why.hash_power import RATE_RULE
from scenarios.pow.protocol.block_name import block_name
from scenarios.pow.protocol.relay import max_timestamp_lead
from scenarios.pow.queries import cluster
from scenarios.pow.queries.forks import fork_height_of
from scenarios.pow.queries.run import PowRun


def _detour(sim: PowRun, change: FaultOrRepair) -> StoryStop:
    brief = "A miner fetches a block from any peer that announces it."
    return StoryStop(f"The running miners stayed connected. {brief}", brief)


def _delay(sim: PowRun, change: FaultOrRepair) -> StoryStop:
    brief = "A late block can only cause a fork, and a reorg ends that."
    return StoryStop(f"Blocks may arrive in any order. {brief}", brief)


def _duplicates(sim: PowRun, change: FaultOrRepair) -> StoryStop:
    brief = "A miner skips a block or a transaction that it already has."
    return StoryStop(f"A duplicate changes no chain. {brief}", brief)


def _clock(sim: PowRun, change: FaultOrRepair) -> StoryStop | None:
    nodes = cluster.running_miners(sim)
    if not nodes:
        return None
    clocks = [node.ctx.now for node in nodes]
    spread = max(clocks) - min(clocks)
    gap = f"differed by {format_span(spread)}" if spread else "agreed"
    limit = brief_duration(max_timestamp_lead(nodes[0]))
    return StoryStop(
        f"The clocks {gap}. {timestamp_rule(nodes[0])}", f"The clocks {gap}, and a node tolerates {limit}."
    )


def _lies(sim: PowRun, change: FaultOrRepair) -> StoryStop:
    return StoryStop(BLOCK_CHECK, "A node checks every block and transaction that it receives.")


def _pace(sim: PowRun, change: FaultOrRepair) -> StoryStop | None:
    if not cluster.hash_power_shares(sim):
        return None
    became = f"The expected block time became {format_block_time(sim)}"
    return StoryStop(f"{became}, because the block rate follows the hash power.", RATE_RULE)


def _repair(sim: PowRun, change: FaultOrRepair) -> StoryStop | None:
    trees = [node.tree for node in cluster.running_miners(sim)]
    if not trees:
        return None
    shared, most = f"shared the chain up to {block_name(fork_height_of(trees))}", sim.params.fork_choice.words.most
    return StoryStop(
        f"The running miners {shared}, because each follows the branch with the {most}.",
        f"The miners {shared}, as the {most} wins.",
    )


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
