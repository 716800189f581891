"""The stories of a network that delays or loses blocks, and of the miners' return to one chain."""

from __future__ import annotations

from statistics import median_low

from engine.base.commands.values import MILLION
from engine.base.duration import SECOND, format_span
from engine.base.plural import plural
from engine.declarations.stories import Effect, Story, StoryStop, fitting_brief, fitting_text, stage, violation_stop
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.topology.latency import quantiles
from engine.runtime.trace.trace import Noted
from scenarios.pow.checks.formulas import stale_rate
from scenarios.pow.commentary.miner_names import name_running
from scenarios.pow.commentary.stories.base import MiningStory
from scenarios.pow.commentary.stories.partition import Partition
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.chain import short_id
from scenarios.pow.queries import cluster
from scenarios.pow.queries.forks import competing_trees, fork_length
from scenarios.pow.queries.run import PowRun
from scenarios.pow.queries.sides import sides

COUNTED_BLOCKS = 12
NOTABLE_LOSS = MILLION // 10
NOTABLE_DELAY = 2  # times the usual one
DEEP_FORK = 4  # blocks; healthy runs have shorter forks


def _usual_delay(sim: PowRun) -> int:
    """Return the time (µs) in which a block reaches a peer without a fault."""
    return round((1 if sim.params.relay == "direct" else 3) * sim.params.latency * SECOND)


class SlowNetwork(MiningStory):
    """Miners find blocks before they hear of each other's, so much of their work is wasted."""

    hears = (notes.Fork, notes.Mined)

    def __init__(self, sim: PowRun) -> None:
        super().__init__(sim)
        self.height = max([node.tree.tip.height for node in cluster.miners(sim)])

    @classmethod
    def at_change(cls, sim: PowRun, change: FaultOrRepair) -> Story | None:
        """Return the story if a miner has no good link in one direction. Otherwise blocks take a detour."""
        running = list(cluster.hash_power_shares(sim))
        if change.effect not in (Effect.DELAY, Effect.LOSS) or len(running) < 2:
            return None

        def is_bad(source: int, target: int) -> bool:
            link = sim.network.link_settings(source, target)
            if change.effect is Effect.LOSS:
                return (link.loss or 0) >= NOTABLE_LOSS
            delay = median_low(quantiles(link.latency)) if link.latency else 0
            return bool(delay > NOTABLE_DELAY * sim.params.latency * SECOND)

        agent = next(iter(change.agents), running[0])
        links = [(agent, peer) for peer in running if peer != agent]
        return cls(sim) if all(is_bad(*link) or is_bad(*link[::-1]) for link in links) else None

    def open(self, sim: PowRun) -> StoryStop:
        cause, rule = self.change.cause, "Meanwhile, a miner keeps mining on its old tip."
        hop = " A block needs three messages: announcement, request, delivery." * (sim.params.relay == "inventory")
        text = f"{cause}. A miner must request a lost block again. {rule}"
        if self.change.effect is Effect.DELAY:
            interval = format_span(round(sim.params.interval * SECOND))
            text = f"{cause}.{hop} Meanwhile, miners keep finding blocks on old tips, one about every {interval}."
        brief = fitting_brief(f"{cause}. Meanwhile, miners mine on their old tips.", self.change.brief)
        return StoryStop(fitting_text(text, f"{cause}. {rule}", brief), brief)

    def _age_of_rival(self, sim: PowRun, fork: Noted[notes.Fork]) -> int:
        """Return the time (µs) from the rival block to the `fork`; 0 unless both are public, and since the fault."""
        public = [block for block in cluster.found_blocks(sim) if block.time >= self.start and not block.hidden]
        rival = next((one for one in public if short_id(one.id) == fork.data.rival), None)
        return fork.time - rival.time if rival and not fork.data.hidden else 0

    @stage("Wait for a fork", f"The miners did not find {COUNTED_BLOCKS} blocks")
    def forks(self, sim: PowRun) -> StoryStop | None:
        fork = self.first(notes.Fork, lambda one: self._age_of_rival(sim, one) > NOTABLE_DELAY * _usual_delay(sim))
        if fork is None:
            return self.pass_on(sim) if len(self.notes(notes.Mined)) >= COUNTED_BLOCKS else None
        mined, height = f"{sim.names[fork.agent]} mined a", fork.data.height
        return StoryStop(
            f"{mined} rival block at height {height}, because the block mined there "
            f"{format_span(self._age_of_rival(sim, fork))} earlier had not reached it. So the chain forks, and only "
            "one of the two blocks can stay.",
            f"{mined} block #{height} before a rival one arrived: a fork.",
            fork,
        )

    @stage("Count the wasted blocks", f"The miners did not find {COUNTED_BLOCKS} blocks")
    def counts(self, sim: PowRun) -> StoryStop | None:
        mined = self.notes(notes.Mined)
        if len(mined) < COUNTED_BLOCKS:
            return None
        wasted = len(mined) - max(0, max([note.data.height for note in mined]) - self.height)
        shares = list(cluster.hash_power_shares(sim).values())
        usual = round(len(mined) * stale_rate(shares, _usual_delay(sim) / (cluster.mean_find_time(sim) or 1)))
        count = f"{wasted} of {len(mined)} new blocks"
        text = f"Every chain is valid, but {count} are wasted: they came at a height that already had a block."
        brief = f"{count} came at a height already taken."
        if sim.params.relay == "direct" or sim.topology.kind == "mesh":
            text += f" A healthy network wastes about {usual}, depending on luck."
            brief = f"{count} are wasted; a healthy network wastes about {usual}."
        return violation_stop(sim) or StoryStop(text, brief, tone="warn" if wasted > usual else "plain")


class Agreement(MiningStory):
    """The miners hear of the best branch, and all switch to it."""

    def __init__(self, sim: PowRun, since: int | None) -> None:
        super().__init__(sim)
        self.since = since
        """The time (µs) of the fault, if it is known."""

    @classmethod
    def at_change(cls, sim: PowRun, change: FaultOrRepair) -> Story | None:
        if not change.is_repair or len(sides(sim)) != 1 or not cluster.hash_power_shares(sim):
            return None
        if isinstance(change.previous, SlowNetwork | Partition):
            return cls(sim, change.previous.start)
        return cls(sim, None) if len(competing_trees(sim)) > 1 and fork_length(sim) >= DEEP_FORK else None

    def open(self, sim: PowRun) -> StoryStop:
        count, cause, rule = len(competing_trees(sim)), self.change.cause, sim.params.fork_choice
        branches = f"{count} branches" if count > 1 else "one branch"
        switch = f"Each miner switches as soon as it receives a branch with {rule.winning}."
        brief = f"The miners follow {branches}; {rule.words.most} wins."
        text = fitting_text(f"{cause}, and the miners follow {branches}. {switch}", f"{cause}. {brief}")
        return StoryStop(text, fitting_brief(f"{cause}. {brief}", brief))

    def restate(self, sim: PowRun) -> StoryStop | None:
        return self.open(sim) if self.stops == 1 else None

    @stage("Wait for one chain", "The miners did not reach the same tip")
    def agrees(self, sim: PowRun) -> StoryStop | None:
        if len({node.tree.tip.id for node in cluster.running_miners(sim) if not node.public_tip}) > 1:
            return None
        chain = cluster.canonical_chain(sim)
        text = f"{name_running(sim)} have the same tip, {format_span(sim.now - self.start)} after the repair."
        brief = "The miners agree on one chain"
        if blocks := [block for block in cluster.found_blocks(sim) if self.since and block.time >= self.since]:
            stale = sum([not chain.holds(block.id, block.height) for block in blocks])
            mined = plural(len(blocks), "block")
            text += f" The chain left out {stale} of the {mined} mined since the fault."
            brief += f", which left out {stale} of {mined}"
        return violation_stop(sim) or StoryStop(text, f"{brief}.", tone="good")
