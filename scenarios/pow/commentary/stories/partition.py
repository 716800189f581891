"""The stories of a partition into two sides, which forks the chain, and of its heal, which reverts one branch."""

from __future__ import annotations

import math
from collections.abc import Sequence

from engine.base.duration import format_span
from engine.base.plural import plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view.followed_fork import FollowedBranch, FollowedFork, MarkedPayment
from engine.declarations.stories import Stage, Story, StoryStop, stage
from engine.protocols.ledger import Transfer, account_of
from engine.runtime.topology.connectivity import Cut, reachability
from engine.views.memoize import memoize
from scenarios.pow.commentary.stories.base import MiningStory, unless_violated
from scenarios.pow.commentary.stories.branches import (
    Branch,
    Branches,
    best_tip,
    branches_to,
    descendants,
    name_miners,
    name_running,
)
from scenarios.pow.queries import cluster
from scenarios.pow.queries.forks import competing_trees, found_at
from scenarios.pow.queries.run import PowRun

MIN_CONFIRMATIONS = 2  # that each side's payment has at the last stop of a partition

Sides = tuple[tuple[int, ...], ...]
"""The ids of the miners on each of two sides."""


def sides_of(sim: PowRun, cuts: Sequence[Cut]) -> Sides | None:
    """Return the sides of `cuts`, or None unless there are two, both have a running miner, and nothing crosses."""
    reach = reachability(sim.present(), sim.topology, cuts)
    sides = tuple(sorted([tuple(sorted(group)) for group in reach.groups]))
    if len(sides) != 2 or not all(any(map(sim.lifecycle.is_up, side)) for side in sides):
        return None
    first, second = sides[0][0], sides[1][0]
    return None if reach.reaches(first, second) or reach.reaches(second, first) else sides


class _TwoSides(MiningStory):
    """Follows the branch of each side, and one payment in it that the other side has not seen."""

    def __init__(self, sim: PowRun, sides: Sides) -> None:
        super().__init__(sim)
        self.sides = sides
        self.names = [name_miners(sim, side) for side in sides]
        self.payments: list[Transfer | None] = [None, None]

    def _branches_of_sides(self, sim: PowRun) -> Branches | None:
        tips = [
            best_tip(sim, [cluster.miner(sim, agent).tree.tip for agent in side if sim.lifecycle.is_up(agent)])
            for side in self.sides
        ]
        return branches_to(sim, *tips)

    def _choose_payments(self, sim: PowRun, branches: Branches) -> None:
        for own, other in ((0, 1), (1, 0)):
            if self.payments[own] is None and (transfers := branches[own].transfers()):
                known = {transfer.id for transfer in branches[other].transfers()}
                known.update(*[cluster.miner(sim, agent).mempool.waiting for agent in self.sides[other]])
                rival = self.payments[other]  # the sentences and the tiles name a payment by its amount
                distinct = [one for one in transfers if rival is None or one.amount != rival.amount]
                self.payments[own] = next((one for one in distinct if one.id not in known), None)


class Partition(_TwoSides):
    """Each side mines its own branch, and confirms payments that the other side does not have."""

    def __init__(self, sim: PowRun, sides: Sides) -> None:
        super().__init__(sim, sides)
        self.has_payments = bool(sim.params.transactions)
        self.needed: int = min(MIN_CONFIRMATIONS, sim.params.confirmations)
        self.has_confirmed = False
        self.tips: list[bytes] = []
        self.branches: Branches | None = None
        """The branches that end in the `tips` of the running miners, as of the latest test of a stage."""

    def open(self, sim: PowRun) -> StoryStop:
        first, second = self.names
        shares = cluster.hash_power_shares(sim)
        share = math.fsum([shares.get(agent, 0.0) for agent in self.sides[0]])
        return StoryStop(
            f"No block can cross between {first} ({share:.0%} of the hash power) and {second} ({1 - share:.0%}). "
            "Mining needs no quorum, so neither side waits.",
            "No block can cross. Mining needs no quorum, so neither side waits.",
        )

    def stages(self) -> Sequence[Stage]:
        return (Partition.forks, Partition.confirms) if self.has_payments else (Partition.forks,)

    def follow(self, sim: PowRun) -> None:
        tips = [node.tree.tip.id for node in cluster.running_miners(sim)]
        if tips != self.tips:
            self.tips, self.branches = tips, self._branches_of_sides(sim)
            if self.branches:
                self._choose_payments(sim, self.branches)

    @stage("Wait for the fork", "The two sides did not both mine a block")
    def forks(self, sim: PowRun) -> StoryStop | None:
        branches = self.branches
        if not branches or not all(one.blocks and found_at(sim, one.tip) >= self.start for one in branches):
            return None
        height, most = branches[0].base.height, sim.params.fork_choice.words.most
        return StoryStop(
            f"The chain forks after block #{height}. Each miner extends the branch with the {most} that it knows, "
            "and knows only that of its own side.",
            f"The chain forks after #{height}: each side extends the only branch it knows.",
        )

    @stage("Wait for two payments", "The two sides did not both confirm a payment")
    def confirms(self, sim: PowRun) -> StoryStop | None:
        stop = self._describe_payments(self.branches, self.needed)
        self.has_confirmed = stop is not None
        return stop

    def restate(self, sim: PowRun) -> StoryStop | None:
        if self.stops == 1:  # a crash changes the shares
            return self.open(sim)
        if not self.is_over:
            return self._describe_wait(self._branches_of_sides(sim))
        return self._describe_payments(self._branches_of_sides(sim), 1) if self.has_confirmed else None

    def _describe_wait(self, branches: Branches | None) -> StoryStop | None:
        """Return the stop at the fork with the present lengths, and name the side whose payment is awaited."""
        if branches is None:
            return None
        late = [
            name
            for name, branch, payment in zip(self.names, branches, self.payments, strict=True)
            if payment is None or branch.confirmations(payment.id) < self.needed
        ]
        first, second = branches
        lengths = f"{first.length} against {len(second.blocks)}"
        return StoryStop(
            f"The chain forks after #{first.base.height}: each side extends the only branch it knows, now {lengths}. "
            f"Waiting for {late[0] if len(late) == 1 else 'each side'} to give a payment "
            f"{plural(self.needed, 'confirmation')}.",
            f"The chain forks: {lengths}. Waiting for a payment in each.",
        )

    def _describe_payments(self, branches: Branches | None, needed: int) -> StoryStop | None:
        """Return the last stop, if each side's payment has the `needed` confirmations."""
        first, second = self.payments
        if not (branches and first and second):
            return None
        counts = branches[0].confirmations(first.id), branches[1].confirmations(second.id)
        if min(counts) < needed:
            return None
        return StoryStop(
            f"Each side confirms a payment that the other lacks: ${first.amount} has "
            f"{plural(counts[0], 'confirmation')}, and ${second.amount} has {counts[1]}. "
            "The ledgers disagree, and only one branch can survive a heal.",
            "Each side confirms its own payment, but only one branch can survive.",
            tone="warn",
        )

    def followed_fork(self, sim: PowRun) -> FollowedFork | None:
        branches = self._branches_of_sides(sim)
        if branches is None:
            return None
        first, second = [
            FollowedBranch(branch.keys, side, payments=_confirmed(sim, branch, payment))
            for branch, side, payment in zip(branches, self.sides, self.payments, strict=True)
        ]
        return FollowedFork(branches[0].base.id.hex(), (first, second), "partition")


class Heal(_TwoSides):
    """The side that loses the fork choice reverts its branch, and the payment in that branch is mined again."""

    def __init__(self, sim: PowRun, sides: Sides, previous: Story | None) -> None:
        super().__init__(sim, sides)
        branches = self._branches_of_sides(sim)
        self.at_heal = branches if branches and all(branch.blocks for branch in branches) else None
        """The branches at the heal; None if the chain had not forked."""
        self.loser = 0
        """The index of the side whose branch was reverted, once that is known."""
        self.reverted: Branch | None = None
        self.agreed_at: int | None = None
        """The time (µs) at which the miners first followed one chain again."""
        if self.at_heal:
            if isinstance(previous, Partition) and previous.sides == sides:
                pairs = zip(self.at_heal, previous.payments, strict=True)
                self.payments = [one if one and branch.block_with(one.id) else None for branch, one in pairs]
            self._choose_payments(sim, self.at_heal)
        self.has_payment = any(self.payments)

    def open(self, sim: PowRun) -> StoryStop:
        if self.at_heal is None:
            return StoryStop("The network is healed before the chain has forked.")
        first, second = self._branches(sim) or self.at_heal
        lengths = f"{first.length} against {len(second.blocks)}"
        rule = sim.params.fork_choice
        better = f"one with {rule.words.more}" if rule.keeps_first_in_tie else "a better one"
        return StoryStop(
            f"The network is healed, and the fork now has {lengths}. A miner keeps extending its own branch until a "
            f"peer announces and sends it {better}.",
            f"Healed: {lengths}. Miners must first fetch the other branch.",
        )

    def restate(self, sim: PowRun) -> StoryStop | None:
        return self.open(sim) if self.stops == 1 else None

    def stages(self) -> Sequence[Stage]:
        if self.at_heal is None:
            return (Heal.catches_up,)
        return Heal.reverts, *[Heal.follows_payment] * self.has_payment, Heal.concludes

    def follow(self, sim: PowRun) -> None:
        if self.agreed_at is None and len(competing_trees(sim)) == 1:
            self.agreed_at = sim.now

    def _branches(self, sim: PowRun) -> Branches | None:
        """Return the branches of the heal, with the blocks that were added to each since."""
        if self.at_heal is None:
            return None
        tips = [best_tip(sim, descendants(sim, branch.blocks[0]).values()) for branch in self.at_heal]
        return branches_to(sim, *tips)

    @stage("Wait for the miners", "The miners did not reach the same tip")
    def catches_up(self, sim: PowRun) -> StoryStop | None:
        if len({node.tree.tip.id for node in cluster.running_miners(sim)}) > 1:
            return None
        text = f"{name_running(sim)} have the same tip, {format_span(sim.now - self.start)} after the heal."
        return unless_violated(sim, StoryStop(text, tone="good"))

    @stage("Wait for the reorg", "Neither side left its branch")
    def reverts(self, sim: PowRun) -> StoryStop | None:
        assert self.at_heal
        is_followed = [bool(branch.followers(sim)) for branch in self.at_heal]
        if all(is_followed):
            return None
        self.loser = is_followed.index(False)
        branches = self._branches(sim) or self.at_heal
        self.reverted = lost = branches[self.loser]
        payment = self.payments[self.loser]
        if payment and not lost.block_with(payment.id):
            payment = self.payments[self.loser] = None
        effect = f"{lost.length} and the ${payment.amount} payment" if payment else lost.length
        growth = lost.tip.height - self.at_heal[self.loser].tip.height
        grew = f"grew by {plural(growth, 'block')} after the heal, but " if growth > 0 else ""
        rule = sim.params.fork_choice
        verdict, loser = f"has {rule.words.less}", f"with {rule.words.less}"
        if rule.is_tie(branches[0].tip, branches[1].tip) and not rule.keeps_first_in_tie:
            verdict, loser = "lost the tie-break", "that lost the tie"
        return StoryStop(
            f"The branch of {self.names[self.loser]} {grew}{verdict}, so its miners left it. "
            f"The switch, a reorg, reverts {effect}.",
            f"The branch {loser} loses {effect}.",
            tone="warn",
        )

    @stage("Follow the payment", "The reverted payment was not mined again")
    def follows_payment(self, sim: PowRun) -> StoryStop | None:
        payment = self.payments[self.loser]
        return self._find_mined_again(sim, payment) if payment else self._describe_kept_payment(sim)

    def _describe_kept_payment(self, sim: PowRun) -> StoryStop:
        """Return the stop for a reorg that has reverted neither of the followed payments."""
        payment, branches = self.payments[1 - self.loser], self._branches(sim)
        if not (payment and branches and branches[1 - self.loser].block_with(payment.id)):
            return StoryStop("A payment that a reorg reverts returns to the mempools.")
        return StoryStop(f"The ${payment.amount} payment is in the branch that won, so it stands.")

    def _find_mined_again(self, sim: PowRun, payment: Transfer) -> StoryStop | None:
        assert self.reverted
        chain = cluster.canonical_chain(sim)
        blocks = chain.miner.tree.ancestors(chain.tip, chain.tip.height - self.reverted.base.height)
        block = next((block for block in blocks if payment in block.body.transfers), None)
        if block is None:
            return None
        mined = f"{sim.names[block.body.miner]} has mined"
        return StoryStop(
            f"A reverted payment is still valid, and returns to the mempools. {mined} the ${payment.amount} again, in "
            f"block #{block.height}, where its confirmations start from 1.",
            f"The ${payment.amount} is still valid, so {mined} it again, in #{block.height}.",
        )

    @stage("Check the guarantee", "The miners did not agree on one chain")
    def concludes(self, sim: PowRun) -> StoryStop | None:
        assert self.reverted
        if self.agreed_at is None:
            return None
        stop = StoryStop(
            f"{name_running(sim)} followed one chain again {format_span(self.agreed_at - self.start)} after the heal. "
            f"But no block is final: the reorg reverted {self.reverted.length}.",
            f"One chain again, but no block is final: {self.reverted.length} reverted.",
            tone="good",
        )
        return unless_violated(sim, stop)

    def followed_fork(self, sim: PowRun) -> FollowedFork | None:
        branches = self._branches(sim)
        if branches is None:
            return None
        first, second = [self._followed_branch(sim, branches, side) for side in (0, 1)]
        return FollowedFork(branches[0].base.id.hex(), (first, second), "healed")

    def _followed_branch(self, sim: PowRun, branches: Branches, side: int) -> FollowedBranch:
        branch, payment = branches[side], self.payments[side]
        followers = tuple([node.id for node in branch.followers(sim)])
        if not followers:
            return FollowedBranch(branch.keys, (), "reverted", _marked(sim, branch, payment, "REVERTED", "bad"))
        again = _confirmed(sim, branch, self.payments[1 - side], "mined again, ")
        return FollowedBranch(branch.keys, followers, payments=(*again, *_confirmed(sim, branch, payment)))


def _confirmed(sim: PowRun, branch: Branch, payment: Transfer | None, prefix: str = "") -> tuple[MarkedPayment, ...]:
    count = branch.confirmations(payment.id) if payment else 0
    return _marked(sim, branch, payment, prefix + plural(count, "confirmation"), "good")


def _marked(sim: PowRun, branch: Branch, payment: Transfer | None, state: str, tone: Tone) -> tuple[MarkedPayment, ...]:
    """Return the mark of `payment`, or () if `branch` lacks it."""
    block = payment and branch.block_with(payment.id)
    if not (payment and block):
        return ()
    names, amount = _account_names(sim), f"${payment.amount}"
    parties = f"{names.get(payment.sender, 'an account')} pays {amount} to {names.get(payment.to, 'an account')}"
    return (MarkedPayment(block.id.hex(), amount, (f"{parties}: {state}", f"{amount}: {state}"), tone),)


@memoize(lambda sim: (sim.seed, len(sim.agents)))
def _account_names(sim: PowRun) -> dict[str, str]:
    return {account_of(sim.seed, name): name for name in sim.names}
