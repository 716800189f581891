"""The story of a change to one miner's share of the hash power."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.declarations.stories import StoryStop, stage
from scenarios.pow.commentary.stories.base import MiningStory, unless_violated
from scenarios.pow.protocol import notes
from scenarios.pow.queries import cluster
from scenarios.pow.queries.run import PowRun

COUNTED_BLOCKS = 10


class HashPower(MiningStory):
    """A miner's share of the hash power is its chance of finding each block."""

    hears = (notes.Hashpower, notes.Mined)

    def open(self, sim: PowRun) -> StoryStop:
        change = self.notes(notes.Hashpower)[-1]
        self.miner = change.agent
        self.share = cluster.hash_power_shares(sim).get(self.miner, 0.0)
        name = sim.names[self.miner]
        if not sim.lifecycle.is_up(self.miner):
            return StoryStop(f"{name} is not running, so its new hash power has no effect yet.", is_ending=True)
        has = f"{name} has {100 * self.share:.3g}% of the hash power"
        return StoryStop(
            f"{has}, which is its chance of finding each block.", f"{has}: its chance at each block.", change
        )

    @stage("Count the next blocks", f"The miners did not find {COUNTED_BLOCKS} blocks")
    def counts(self, sim: PowRun) -> StoryStop | None:
        mined = self.notes(notes.Mined)[:COUNTED_BLOCKS]
        if len(mined) < COUNTED_BLOCKS:
            return None
        own = sum([note.agent == self.miner for note in mined])
        found = f"{sim.names[self.miner]} mined {own} of {COUNTED_BLOCKS} blocks"
        if round(self.share, 9) >= 1 / 2:
            rule = "It follows the rules, but with half of the hash power or more, it could revert any block."
            brief = "It could outrun all the others."
        else:
            rule = "With less than half of the hash power, it would need luck to revert a block."
            brief = "It needs luck to outrun the others."
        span = format_span(mined[-1].time - self.start)
        return unless_violated(sim, StoryStop(f"{found} in {span}. {rule}", f"{found}. {brief}"))
