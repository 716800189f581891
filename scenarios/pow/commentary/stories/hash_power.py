"""The stories of the hash power: a miner gets another share of it, stops, or returns."""

from __future__ import annotations

import math
from itertools import takewhile

from engine.base.duration import SECOND, format_span
from engine.base.plural import plural
from engine.base.viewdata.main_view.followed_fork import FollowedBranch, FollowedFork
from engine.declarations.stories import (
    Story,
    StoryStop,
    fitting_brief,
    fitting_text,
    screen_time,
    stage,
    violation_stop,
)
from engine.runtime.stories.change import FaultOrRepair
from scenarios.pow.commentary.stories.base import MiningStory
from scenarios.pow.commentary.stories.branches import best_tip, branches_to
from scenarios.pow.protocol import notes
from scenarios.pow.queries import cluster
from scenarios.pow.queries.run import PowRun
from scenarios.pow.queries.sides import sides

COUNTED_BLOCKS = 10
PAUSE_S = 4  # on the screen, between the stops of lost hash power, however soon blocks come
MAX_AWAITED_PERIOD = 32  # blocks between two changes of the difficulty, up to which it waits for the next one


def describe_rate(sim: PowRun) -> str:
    """Say how much hash power the running miners have, which must be some, and how often they find a block."""
    return f"With {round(100 * cluster.total_hash_power(sim), 1):g}% of the initial hash power, {_describe_wait(sim)}."


def _describe_wait(sim: PowRun) -> str:
    """Return a clause with the mean time between two blocks, and the usual time if that differs."""
    mean, usual = format_span(cluster.mean_find_time(sim) or 0), format_span(round(sim.params.interval * SECOND))
    return f"a block takes {mean} on average" + f" instead of {usual}" * (mean != usual)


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
        has_lost_before = any(not sim.lifecycle.is_up(node.id) for node in cluster.miners(sim) if node not in stopped)
        lost = f"{self.change.cause}: {100 * share:.3g}% of the {'remaining ' * has_lost_before}hash power stops."
        rule = "Mining needs no leader and no quorum, so nobody waits, but blocks become rarer."
        return StoryStop(f"{lost} {rule}", fitting_brief(lost, self.change.brief))

    @stage("Watch the other miners", "No miner found a block")
    def mines_on(self, sim: PowRun) -> StoryStop | None:
        if not self.notes(notes.Mined) or sim.now - self.start < screen_time(sim, PAUSE_S):
            return None
        mined, self.told_at = self.notes(notes.Mined)[-1], sim.now
        brief = f"Mining continues: {sim.names[mined.agent]} found block #{mined.data.height}."
        return StoryStop(f"{brief} {describe_rate(sim)} The wait for any one block is luck.", brief)

    @stage("Check the difficulty", "The difficulty did not change")
    def concludes(self, sim: PowRun) -> StoryStop | None:
        mined, period = self.notes(notes.Mined), sim.params.retarget
        if sim.now - self.told_at < screen_time(sim, PAUSE_S):
            return None
        if retargets := self.notes(notes.Retarget):
            return violation_stop(sim) or _describe_retarget(sim, retargets[-1].data)
        if 0 < period <= MAX_AWAITED_PERIOD and len(mined) < 2 * MAX_AWAITED_PERIOD:
            return None
        takes = f"a block takes {format_span(cluster.mean_find_time(sim) or 0)} on average"
        rule = f"The difficulty adjusts only every {plural(period, 'block')}, so {takes} until then."
        if not period:
            rule = f"Unlike Bitcoin, this run never lowers the difficulty, so {takes} until the hash power returns."
        brief = f"The difficulty is unchanged, so {takes}."
        return violation_stop(sim) or StoryStop(
            f"The {self.change.noun} did not stop the mining. {rule}", brief, tone="good"
        )


def _describe_retarget(sim: PowRun, retarget: notes.Retarget) -> StoryStop:
    before, after = retarget.before, retarget.after
    mean = sim.params.interval * SECOND * after / 2**sim.params.bits / cluster.total_hash_power(sim)
    brief = f"After block #{retarget.height}, the difficulty {'rises' if after > before else 'falls'}"
    return StoryStop(
        f"{brief} from {before:,} to {after:,} hashes per block, so a block takes {format_span(round(mean))} on "
        "average. It follows the recent block times, luck included.",
        f"{brief} to {after:,} hashes per block.",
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
        cause, who = self.change.cause, "It" if self.change.agents == (self.agent,) else self.name
        lag = f"{who} is {plural(self.target.height - self.tip.height, 'block')} behind"
        if (branches := branches_to(sim, self.target, self.tip)) and branches[1].blocks:
            lag = f"{who} lacks {branches[0].length}, and has {branches[1].length} of a losing fork"
        rule = f"{lag}. It kept its chain up to #{self.tip.height}, and fetches the blocks that its peers announce."
        if self.change.has_restarted(sim, self.agent):
            rule = f"{lag}. It kept its chain up to #{self.tip.height} on disk, and asks a peer for the newer blocks."
        return StoryStop(fitting_text(f"{cause}. {rule}", rule), fitting_brief(f"{cause}. {lag}.", f"{lag}."))

    @stage("Wait for {name} to catch up", "{name} did not catch up")
    def catches_up(self, sim: PowRun) -> StoryStop | None:
        tip = cluster.miner(sim, self.agent).visible_tip()
        if sim.params.fork_choice.outweighs(self.target, tip):
            return None
        brief = f"{self.name} caught up to block #{tip.height} in {format_span(sim.now - self.start)}"
        text = f"{brief}, and checked each block itself. {describe_rate(sim)}"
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
        if not sim.lifecycle.is_up(self.miner):
            return StoryStop(f"{name} is not running, so its new hash power has no effect yet.", is_ending=True)
        has = f"{name} has {100 * self.share:.3g}% of the hash power"
        chance = f"{has}, which is its chance of finding each block."
        if self.share < 1:
            chance = fitting_text(f"{chance} The others keep their rates, and {_describe_wait(sim)}.", chance)
        return StoryStop(chance, f"{has}.", change)

    @stage("Count the next blocks", f"The miners did not find {COUNTED_BLOCKS} blocks")
    def counts(self, sim: PowRun) -> StoryStop | None:
        mined = self.notes(notes.Mined)[:COUNTED_BLOCKS]
        if len(mined) < COUNTED_BLOCKS:
            return None
        own = sum([note.agent == self.miner for note in mined])
        found = f"{sim.names[self.miner]} mined {own} of the next {COUNTED_BLOCKS} blocks"
        if round(self.share, 9) >= 1 / 2:
            rule = "It follows the rules, but with half of the hash power or more, it could revert any block."
            brief = "It could outrun the rest."
        else:
            rule = "With less than half of the hash power, it would need luck to revert a block."
            brief = "It needs luck to get ahead."
        span = format_span(mined[-1].time - self.start)
        return violation_stop(sim) or StoryStop(f"{found} in {span}. {rule}", f"{found}. {brief}")
