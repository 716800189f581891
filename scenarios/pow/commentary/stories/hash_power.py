"""The stories of the hash power: a miner gets another share of it, stops, or returns."""

import math
from itertools import takewhile

from engine.base.duration import format_span
from engine.base.plural import plural
from engine.base.viewdata.main_view.followed_fork import FollowedBranch, FollowedFork
from engine.declarations.stories import Story, StoryStop, stage, violation_stop
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.pow.commentary.stories.base import MiningStory
from scenarios.pow.commentary.stories.branches import best_tip, branches_to
from scenarios.pow.commentary.why.hash_power import format_share
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.block_name import block_name
from scenarios.pow.queries import cluster
from scenarios.pow.queries.run import PowRun
from scenarios.pow.queries.sides import sides

COUNTED_BLOCKS = 10
MAX_AWAITED_PERIOD = 32  # blocks between two changes of the difficulty, up to which it waits for the next one


def format_block_time(sim: PowRun) -> str:
    """Format the expected time between two blocks of the running miners, which must have some hash power."""
    return format_span(cluster.mean_find_time(sim) or 0)


class LostHashPower(MiningStory):
    """The others mine on without the miners that have stopped. Blocks are rarer until the difficulty falls."""

    hears = (notes.Mined, notes.Retarget)

    @classmethod
    def at_change(cls, sim: PowRun, change: FaultOrRepair) -> Story | None:
        has_stopped = any(change.separates(agent, agent) and cluster.miner(sim, agent).power for agent in change.agents)
        return cls(sim) if has_stopped and cluster.hash_power_shares(sim) else None

    def open(self, sim: PowRun) -> StoryStop:
        stopped = [cluster.miner(sim, agent) for agent in self.change.agents]
        shares = cluster.shares_among([*stopped, *cluster.running_miners(sim)])
        share = math.fsum([shares[node.id] for node in stopped])
        has_lost_before = any(not sim.is_up(node.id) for node in cluster.miners(sim) if node not in stopped)
        percent = f"{100 * share:.3g}%"
        return StoryStop(
            f"The {self.change.noun} stopped {percent} of the {'remaining ' * has_lost_before}hash power, but mining "
            "needs no leader and no quorum.",
            f"{percent} of the hash power stopped, but mining needs no quorum.",
        )

    @stage("Watch the other miners", "No miner published a block")
    def mines_on(self, sim: PowRun) -> StoryStop | None:
        mined = self.first(notes.Mined, lambda one: not one.data.hidden)
        if mined is None:
            return None
        found = f"{sim.names[mined.agent]} found block {block_name(mined.data.height)}"
        return StoryStop(
            f"{found}, because each miner searches on its own and waits for no other.",
            f"{found}, because no miner waits for another.",
        )

    @stage("Check the difficulty", "The difficulty did not change")
    def concludes(self, sim: PowRun) -> StoryStop | None:
        period = sim.params.retarget
        if retarget := self.first(notes.Retarget):
            return violation_stop(sim) or _describe_retarget(retarget)
        if 0 < period <= MAX_AWAITED_PERIOD and len(self.notes(notes.Mined)) < 2 * MAX_AWAITED_PERIOD:
            return None
        rule = "this run, unlike Bitcoin, never lowers the difficulty"
        if period:
            rule = f"the difficulty adjusts only every {plural(period, 'block')}"
        return violation_stop(sim) or StoryStop(
            f"The expected block time rose to {format_block_time(sim)}, because {rule}.",
            "Blocks became rarer, because the difficulty stayed the same.",
        )


def _describe_retarget(retarget: Noted[notes.Retarget]) -> StoryStop:
    before, after = retarget.data.before, retarget.data.after
    verb, pace = ("rose", "fast") if after > before else ("fell", "slowly")
    block, reason = block_name(retarget.data.height), f"because blocks had come too {pace}"
    return StoryStop(
        f"After block {block}, the difficulty {verb} from {before:,} to {after:,} hashes, {reason}.",
        f"The difficulty {verb}, {reason}.",
        retarget,
    )


class CatchUp(MiningStory):
    """A miner that runs again fetches the blocks that it has missed. Of several, the story follows the last one."""

    def __init__(self, sim: PowRun, agent: int, side: tuple[int, ...]) -> None:
        super().__init__(sim)
        self.agent, self.name = agent, sim.names[agent]
        self.target = best_tip(sim, [cluster.miner(sim, peer).visible_tip() for peer in side])
        self.tip = cluster.miner(sim, agent).tree.tip

    @classmethod
    def at_change(cls, sim: PowRun, change: FaultOrRepair) -> Story | None:
        nodes = [node for node in cluster.running_miners(sim) if node.id in change.agents]
        back = [node for node in nodes if change.reconnects(node.id, node.id)]
        if not back or not cluster.hash_power_shares(sim):
            return None
        last = min(back, key=lambda node: node.tree.tip.height)
        side = next(side for side in sides(sim) if last.id in side)
        story = cls(sim, last.id, side)
        return story if story.target.height > story.tip.height else None

    def open(self, sim: PowRun) -> StoryStop:
        branches = branches_to(sim, self.target, self.tip)
        missing = branches[0].length if branches else plural(self.target.height - self.tip.height, "block")
        state = ", and was on a losing fork" if branches and branches[1].blocks else " when it returned"
        rule = "A miner fetches the blocks that peers announce"
        if self.change.has_restarted(sim, self.agent):
            rule = "Its chain is on disk, so it fetches only those"
        return StoryStop(
            f"{self.name} lacked {missing}{state}. {rule}.",
            f"{self.name} returned, and had to fetch {missing} that it missed.",
        )

    @stage("Wait for {name} to catch up", "{name} did not catch up")
    def catches_up(self, sim: PowRun) -> StoryStop | None:
        tip = cluster.miner(sim, self.agent).visible_tip()
        if sim.params.fork_choice.outweighs(self.target, tip):
            return None
        brief = f"{self.name} reached block {block_name(tip.height)}, and checked each block itself"
        text = f"{brief}, so it did not have to trust its peers."
        return violation_stop(sim) or StoryStop(text, f"{brief}.", tone="good")

    def followed_fork(self, sim: PowRun) -> FollowedFork | None:
        """Return the blocks that the miner lacks, beside its own tip, which the whole tree would leave out of view."""
        tips = cluster.canonical_chain(sim).tip, cluster.miner(sim, self.agent).visible_tip()
        branches = None if self.is_over else branches_to(sim, *tips)
        if branches is None:
            return None
        chain, own = branches
        others = tuple([node.id for node in chain.followers(sim)])
        pair = FollowedBranch(chain.keys, others), FollowedBranch(own.keys, (self.agent,))
        return FollowedFork(chain.base.id.hex(), pair) if others else None


class HashPower(MiningStory):
    """A miner's share of the hash power is its chance of finding each block."""

    hears = (notes.Hashpower, notes.Mined)

    @classmethod
    def at_change(cls, sim: PowRun, change: FaultOrRepair) -> Story | None:
        latest = takewhile(lambda note: note.index >= change.event, reversed(sim.trace.notes))
        is_set = any(isinstance(note.data, notes.Hashpower) for note in latest)
        return cls(sim) if is_set and cluster.hash_power_shares(sim) else None

    def open(self, sim: PowRun) -> StoryStop:
        change = self.notes(notes.Hashpower)[-1]
        self.miner = change.agent
        self.share = cluster.hash_power_shares(sim).get(self.miner, 0.0)
        name = sim.names[self.miner]
        if not sim.is_up(self.miner):
            return StoryStop(f"{name} was not running, so its new hash power had no effect.", is_ending=True)
        got = f"{name} got {format_share(sim, [self.miner])} of the hash power, its chance per block."
        return StoryStop(f"{got} The expected block time became {format_block_time(sim)}.", got, change)

    @stage(f"Count {COUNTED_BLOCKS} blocks", f"The miners did not find {COUNTED_BLOCKS} blocks")
    def counts(self, sim: PowRun) -> StoryStop | None:
        mined = self.notes(notes.Mined)[:COUNTED_BLOCKS]
        if len(mined) < COUNTED_BLOCKS:
            return None
        own = sum([note.agent == self.miner for note in mined])
        found = f"{sim.names[self.miner]} mined {own} of {COUNTED_BLOCKS} blocks"
        rule = "A miner with less than half of the hash power needs luck to revert one."
        if round(self.share, 9) >= 1 / 2:
            rule = "A miner with at least half of the hash power can revert any block."
        brief = f"{found}, with {format_share(sim, [self.miner])} of the hash power."
        return violation_stop(sim) or StoryStop(f"{found}. {rule}", brief)
