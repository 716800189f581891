"""The stories of a network that delays or loses blocks, and of the miners' return to one chain."""

import math
from statistics import median_low

from engine.base.commands.values import MILLION
from engine.base.duration import SECOND, format_span
from engine.declarations.stories import Effect, Story, StoryStop, stage, violation_stop
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.topology.latency import quantiles
from engine.runtime.trace.trace import Noted
from scenarios.pow.commentary.miner_names import name_running
from scenarios.pow.commentary.stories.base import MiningStory
from scenarios.pow.commentary.stories.hash_power import format_block_time
from scenarios.pow.commentary.stories.partition import Partition
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.block_name import block_name
from scenarios.pow.protocol.chain import short_id
from scenarios.pow.queries import cluster
from scenarios.pow.queries.forks import competing_trees, fork_length
from scenarios.pow.queries.run import PowRun
from scenarios.pow.queries.sides import sides

AWAITED_BLOCKS = 12  # for which the story waits for forks
NOTABLE_LOSS = MILLION // 10
NOTABLE_DELAY = 2  # times the usual one
DEEP_FORK = 4  # blocks; healthy runs have shorter forks


def _relay_steps(sim: PowRun, source: int, target: int) -> list[tuple[int, int]]:
    """Return the link of each message that brings a block from `source` to `target`."""
    there, back = (source, target), (target, source)
    return [there] if sim.params.relay == "direct" else [there, back, there]


def _delay(sim: PowRun, link: tuple[int, int]) -> int:
    """Return the median delay (µs) of a message on `link`."""
    latency = sim.network.link_settings(*link).latency
    return median_low(quantiles(latency)) if latency else round(sim.params.latency * SECOND)


def _loss(sim: PowRun, link: tuple[int, int]) -> int:
    """Return the chance that `link` loses a message, in millionths."""
    return sim.network.link_settings(*link).loss or 0


class SlowNetwork(MiningStory):
    """Miners find blocks before they hear of each other's, so the chain forks again and again."""

    hears = (notes.Fork, notes.Mined)

    def __init__(self, sim: PowRun, bad_link: tuple[int, int]) -> None:
        super().__init__(sim)
        self.steps = _relay_steps(sim, *bad_link)

    @classmethod
    def at_change(cls, sim: PowRun, change: FaultOrRepair) -> Story | None:
        """Return the story if a miner has no good link in one direction. Otherwise blocks take a detour."""
        running = list(cluster.hash_power_shares(sim))
        if change.effect not in (Effect.DELAY, Effect.LOSS) or len(running) < 2:
            return None

        def is_bad(link: tuple[int, int]) -> bool:
            if change.effect is Effect.LOSS:
                return _loss(sim, link) >= NOTABLE_LOSS
            return bool(_delay(sim, link) > NOTABLE_DELAY * sim.params.latency * SECOND)

        agent = next(iter(change.agents), running[0])
        bad = [list(filter(is_bad, [(agent, peer), (peer, agent)])) for peer in running if peer != agent]
        return cls(sim, bad[0][0]) if all(bad) else None

    def open(self, sim: PowRun) -> StoryStop:
        noun = "loss" if self.change.effect is Effect.LOSS else "delay"
        rule = "Miners use an old tip until a block arrives."
        return StoryStop(f"{self.change.cause}. {rule}", f"The {noun} began. {rule}")

    def _age_of_rival(self, sim: PowRun, fork: Noted[notes.Fork]) -> int:
        """Return the time (µs) from the rival block to the `fork`; 0 unless both are public, and since the fault."""
        public = [block for block in cluster.found_blocks(sim) if block.time >= self.start and not block.hidden]
        rival = next((one for one in public if short_id(one.id) == fork.data.rival), None)
        return fork.time - rival.time if rival and not fork.data.hidden else 0

    def _new_forks(self) -> list[Noted[notes.Fork]]:
        """Return the notes of the blocks that have started a branch. The others have only extended one."""
        return [fork for fork in self.notes(notes.Fork) if fork.data.times]

    @stage("Wait for a fork", f"The miners did not find {AWAITED_BLOCKS} blocks")
    def forks(self, sim: PowRun) -> StoryStop | None:
        notable_age = NOTABLE_DELAY * len(self.steps) * sim.params.latency * SECOND
        fork = next((one for one in self._new_forks() if self._age_of_rival(sim, one) > notable_age), None)
        if fork is None:
            return self.pass_on(sim) if len(self.notes(notes.Mined)) >= AWAITED_BLOCKS else None
        article = "a" if fork is self._new_forks()[0] else "another"
        started, height = f"{sim.names[fork.agent]} started {article} fork", fork.data.height
        return StoryStop(
            f"{started} at height {height}, because it lacked the block found there "
            f"{format_span(self._age_of_rival(sim, fork))} earlier.",
            f"{started}, because it lacked block {block_name(height)}.",
            fork,
        )

    @stage("See why forks repeat", f"The miners did not find {AWAITED_BLOCKS} blocks")
    def repeats(self, sim: PowRun) -> StoryStop | None:
        has_repeated = len(self._new_forks()) > 1
        if not has_repeated and len(self.notes(notes.Mined)) < AWAITED_BLOCKS:
            return None
        effect, count = "Forks repeat" if has_repeated else "Forks are likelier", len(self.steps)
        if self.change.effect is Effect.LOSS:
            chance = math.prod([1 - _loss(sim, link) / MILLION for link in self.steps])
            arrival = f"all {count} messages for a block arrive" if count > 1 else "a block arrives"
            text = f"{effect}: the chance that {arrival} is {chance:.0%}, and retries take time."
            brief = f"{effect}, because lost messages make blocks late."
        else:
            delay, interval = format_span(sum([_delay(sim, link) for link in self.steps])), format_block_time(sim)
            takes = f"a block's {count} messages take" if count > 1 else "sending a block takes"
            text = f"{effect}, because {takes} {delay}, and miners find a block about every {interval}."
            brief = f"{effect}, because a block takes {delay} to arrive."
        return violation_stop(sim) or StoryStop(text, brief)


class Agreement(MiningStory):
    """The miners hear of the best branch, and all switch to it."""

    @classmethod
    def at_change(cls, sim: PowRun, change: FaultOrRepair) -> Story | None:
        if not change.is_repair or len(sides(sim)) != 1 or not cluster.hash_power_shares(sim):
            return None
        is_deep = len(competing_trees(sim)) > 1 and fork_length(sim) >= DEEP_FORK
        return cls(sim) if is_deep or isinstance(change.previous, SlowNetwork | Partition) else None

    def open(self, sim: PowRun) -> StoryStop:
        count, most = len(competing_trees(sim)), sim.params.fork_choice.words.most
        branches = f"{count} branches" if count > 1 else "one branch"
        return StoryStop(
            f"{self.change.cause}, with the miners on {branches}. The {most} wins.",
            f"The fault ended with {branches}. The {most} wins.",
        )

    @stage("Wait for one chain", "The miners did not reach the same tip")
    def agrees(self, sim: PowRun) -> StoryStop | None:
        if len({node.tree.tip.id for node in cluster.running_miners(sim) if not node.public_tip}) > 1:
            return None
        tip, most = cluster.name_block(sim, cluster.canonical_chain(sim).tip), sim.params.fork_choice.words.most
        return violation_stop(sim) or StoryStop(
            f"{name_running(sim)} agreed on {tip}, because each follows the branch with the {most}.",
            f"The miners agreed, because each follows the {most}.",
            tone="good",
        )
