"""The normal case of proof of work (Nakamoto 2008, sections 4 to 6 and 11), told about one block."""

from engine.base.duration import SECOND, format_span
from engine.base.plural import plural
from engine.declarations.normal_case import NormalCase
from engine.declarations.stories import StoryStop, stage
from scenarios.common.paced_story import PacedStory
from scenarios.pow.commentary.stories.base import MAX_STAGE_INTERVALS
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.block_name import block_name
from scenarios.pow.protocol.chain import BLOCK_REWARD, BlockRecord
from scenarios.pow.protocol.confirmations import count_confirmations
from scenarios.pow.queries import cluster, counters
from scenarios.pow.queries.forks import found_at
from scenarios.pow.queries.run import PowRun

RELAY_DELAYS = 3  # an announcement, a request and the block
EXPLAINED_CONFIRMATIONS = 3  # at which the story says what a confirmation is


class OneBlock(PacedStory):
    """Follows a block until it is confirmed. If it goes stale, the story continues with the rival that has won."""

    hears = (notes.Found,)

    def __init__(self, sim: PowRun, agent: int | None) -> None:
        super().__init__(sim, agent)
        self.block: BlockRecord | None = None  # the one that the latest stop is about
        self.height = 0
        self.has_rival = False
        self.interval = round(sim.params.interval * SECOND)
        self.expect(sim, self.interval)

    def stage_timeout(self, sim: PowRun) -> int:
        return int(MAX_STAGE_INTERVALS + 2 * sim.params.confirmations) * self.interval

    def open(self, sim: PowRun) -> StoryStop:
        return StoryStop(
            f"{len(cluster.running_miners(sim)):,} miners chain blocks of payments, with no leader. Proof of work is "
            "a race: guess numbers until the block's hash (fingerprint) is small.",
            "Nobody leads, so the miners race for each block by guessing.",
        )

    @stage("Wait for a block", "No miner found a block")
    def found(self, sim: PowRun) -> StoryStop | None:
        found = self.first(notes.Found)
        if found is None:
            return _tell_limit(sim)
        node, self.height = cluster.miner(sim, found.agent), found.data.height
        self.block = node.tree.records[next(key for key, (time, _) in node.mined_blocks.items() if time >= found.time)]
        self.expect(sim, RELAY_DELAYS * sim.params.latency * SECOND)
        name, percent = block_name(self.height), f"{100 * cluster.hash_power_shares(sim)[node.id]:.3g}%"
        return StoryStop(
            f"{node.name} won by luck, with {percent} of the hash power (guessing speed). Its block {name} pays "
            f"it {BLOCK_REWARD} coins, if others build on it.",
            f"{node.name} found {name} by luck, for a reward of {BLOCK_REWARD} coins.",
            found,
        )

    @stage("Watch it spread", "The block did not reach all miners")
    def spread(self, sim: PowRun) -> StoryStop | None:
        assert self.block is not None
        rivals = [one for one in cluster.found_blocks(sim) if one.height == self.height and one.id != self.block.id]
        if not (rivals or _agreed_block(sim, self.height)):
            return None
        self.has_rival = bool(rivals)
        self.expect(sim, self.interval)
        name, rival = cluster.name_block(sim, self.block), f"rival {block_name(self.height)}"
        if rivals:
            event = f"{sim.names[rivals[0].miner]} found a {rival}"
            text = f"{event}, because it lacked {name}: blocks spread slowly. Two blocks at one height are a fork."
            return StoryStop(text, f"{event}, because blocks spread slowly.")
        arrival = max([node.arrivals.get(self.block.id, 0) for node in cluster.running_miners(sim)])
        event = f"{name} reached all miners in {format_span(max(0, arrival - found_at(sim, self.block)))}"
        text = f"{event}, and each checked it. A {rival} found meanwhile would have split the chain: a fork."
        return StoryStop(text, f"{name} reached all miners before a rival appeared.")

    @stage("Wait for a block on top", "The miners did not agree on a longer branch")
    def extended(self, sim: PowRun) -> StoryStop | None:
        assert self.block is not None
        chain, winner = cluster.canonical_chain(sim), _agreed_block(sim, self.height)
        if winner is None or chain.tip.height == self.height:
            return _tell_limit(sim)
        self.expect(sim, self.interval)
        name, most = cluster.name_block(sim, self.block), sim.params.fork_choice.words.most
        rule = f"miners follow the branch with the {most}"
        if winner.id != self.block.id:
            text = f"{name} lost to {cluster.name_block(sim, winner)}, because {rule}. It is stale, and earns nothing."
            return StoryStop(text, f"{name} went stale, because the {most} wins.", tone="warn")
        if self.has_rival:
            text = f"{name} won: its branch got ahead, and {rule}. A loser is stale, and earns nothing."
            return StoryStop(text, f"{name} won the fork, because the {most} wins.")
        child = chain.miner.tree.block_at(self.height + 1)
        event = f"{sim.names[child.body.miner]} built {block_name(child.height)} on {name}"
        return StoryStop(f"{event}, because {rule}. That rule also ends a fork.", f"{event}: the {most} wins.")

    @stage("Wait for confirmations", "The chain did not grow")
    def buried(self, sim: PowRun) -> StoryStop | None:
        count, required = _confirmations(sim, self.height), sim.params.confirmations
        winner = _agreed_block(sim, self.height)
        if winner is None or count < min(EXPLAINED_CONFIRMATIONS, required):
            return _tell_limit(sim)
        self.expect(sim, max(1, required - count) * self.interval)
        self.block, name = winner, cluster.name_block(sim, winner)
        blocks, confirmations = plural(count, "block"), plural(count, "confirmation")
        return StoryStop(
            f"Each block holds its parent's hash, so changing {name} would mean mining {blocks} again. "
            f"It is said to have {confirmations}.",
            f"{name} reached {confirmations}: {blocks} to redo.",
        )

    @stage("Wait until it is safe", "The block was not confirmed")
    def confirmed(self, sim: PowRun) -> StoryStop | None:
        assert self.block is not None
        if _confirmations(sim, self.height) < sim.params.confirmations:
            return _tell_limit(sim)
        name, required = cluster.name_block(sim, self.block), plural(sim.params.confirmations, "confirmation")
        reason = "To undo it, a cheat must start behind and outrun all other miners."
        text = f"With {required}, a payment in {name} counts as safe. {reason}"
        return StoryStop(text, f"With {required}, {name} counts as safe.", tone="good")


def _confirmations(sim: PowRun, height: int) -> int:
    return count_confirmations(height, cluster.canonical_chain(sim).tip.height)


def _agreed_block(sim: PowRun, height: int) -> BlockRecord | None:
    """Return the block that all running miners follow at `height`, or None."""
    trees = [node.tree for node in cluster.running_miners(sim)]
    first = trees[0].id_at(height)
    return trees[0].records[first] if first and all(tree.id_at(height) == first for tree in trees) else None


def _tell_limit(sim: PowRun) -> StoryStop | None:
    """Return the ending if the miners have stopped at the block limit."""
    if 0 < sim.params.blocks <= counters.MINED.value(sim):
        return StoryStop(f"Mining stopped, because the parameter blocks is {sim.params.blocks:,}.", is_ending=True)
    return None


def _problem(sim: PowRun) -> tuple[str, ...]:
    full = "The problem: strangers must agree on one list of payments, without a leader or a bank."
    return full, "Strangers must agree on payments, without a leader."


def _status(sim: PowRun) -> tuple[str, ...]:
    race = f"{plural(len(cluster.running_miners(sim)), 'miner')} race to find the next block"
    length, most = plural(cluster.canonical_chain(sim).tip.height, "block"), sim.params.fork_choice.words.most
    return () if _tell_limit(sim) else (f"{race} · the chain with the {most} has {length}", race)


NORMAL_CASE = NormalCase(_problem, OneBlock, status=_status)
