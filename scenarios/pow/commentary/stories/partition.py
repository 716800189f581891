"""The stories of a partition into two sides, which forks the chain, and of its heal, which reverts one branch."""

import math
from itertools import combinations, product

from engine.base.duration import SECOND
from engine.base.plural import plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view.followed_fork import FollowedBranch, FollowedFork, MarkedPayment
from engine.declarations.stories import Story, StoryStop, stage, violation_stop
from engine.protocols.ledger import Transfer, account_of
from engine.runtime.stories.change import FaultOrRepair
from engine.views.memoize import memoize
from scenarios.pow.commentary.miner_names import name_running
from scenarios.pow.commentary.stories.base import MiningStory
from scenarios.pow.commentary.stories.branches import Branch, Branches, best_tip, branches_to, descendants
from scenarios.pow.protocol.block_name import block_name
from scenarios.pow.queries import cluster
from scenarios.pow.queries.forks import competing_trees, found_at
from scenarios.pow.queries.run import PowRun
from scenarios.pow.queries.sides import Sides, is_open_one_way, sides, sides_without

PAYMENT_INTERVALS = 24  # block intervals for which a partition waits for a payment, per miner of its smaller side
MIN_CONFIRMATIONS = 2  # that each side's payment has at the last stop of a partition


class _TwoSides(MiningStory):
    """Follows the branch of each side, and one payment in it that the other side has not seen."""

    def __init__(self, sim: PowRun, two: Sides) -> None:
        super().__init__(sim)
        self.sides = tuple(sorted(two))
        self.payments: list[Transfer | None] = [None, None]

    def _branches_of_sides(self, sim: PowRun) -> Branches | None:
        tips = [best_tip(sim, [cluster.miner(sim, agent).visible_tip() for agent in side]) for side in self.sides]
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

    def __init__(self, sim: PowRun, two: Sides) -> None:
        super().__init__(sim, two)
        if not sim.params.transactions:
            self.omit("confirms")
        self.needed: int = min(MIN_CONFIRMATIONS, sim.params.confirmations)
        self.tips: list[bytes] = []
        self.branches: Branches | None = None
        """The branches that end in the `tips` of the running miners, as of the latest test of a stage."""

    @classmethod
    def at_change(cls, sim: PowRun, change: FaultOrRepair) -> Story | None:
        """Return the story of the largest two sides that the change concerns, if both have an honest miner."""
        honest = {node.id for node in cluster.running_miners(sim) if node.power} - set(cluster.attackers(sim))
        for two in combinations([side for side in sides(sim) if honest.intersection(side)], 2):
            if any(change.separates(*pair) or change.reconnects(*pair) for pair in product(*two)):
                return None if sim.params.relay == "direct" and is_open_one_way(sim, two) else cls(sim, two)
        return None

    def open(self, sim: PowRun) -> StoryStop:
        first, second = [math.fsum([cluster.hash_power_shares(sim)[agent] for agent in side]) for side in self.sides]
        split, rule = f"was split {first:.0%} to {second:.0%}", "Mining needs no quorum"
        text = f"The hash power {split}. {rule}, so neither side waits for the other."
        if len(sides(sim)) > 2:
            text = f"The miners were split into {len(sides(sim))} sides. {rule}, so no side waits for another."
        elif is_open_one_way(sim, self.sides):
            text = f"A download needs both directions, so the hash power {split}. {rule}."
        return StoryStop(text, f"The miners were split. {rule}, so none waits.")

    def follow(self, sim: PowRun) -> None:
        tips = [node.tree.tip.id for node in cluster.running_miners(sim)]
        if tips != self.tips:
            self.tips, self.branches = tips, self._branches_of_sides(sim)
            if self.branches:
                self._choose_payments(sim, self.branches)

    @stage("Wait for the fork", "The two sides did not both mine a block")
    def forks(self, sim: PowRun) -> StoryStop | None:
        if not (self.branches and all(one.blocks and found_at(sim, one.tip) >= self.start for one in self.branches)):
            return None
        base = cluster.name_block(sim, self.branches[0].base)
        return StoryStop(
            f"The chain forked after {base}, because each side extends the only branch that it knows.",
            "The chain forked, because each side sees only its own blocks.",
        )

    @stage("Compare the ledgers", "The two sides did not both confirm a payment")
    def confirms(self, sim: PowRun) -> StoryStop | None:
        (first, second), rule = self.payments, "only one branch can survive a heal"
        if self.branches and first and second:
            if min(self.branches[0].confirmations(first.id), self.branches[1].confirmations(second.id)) < self.needed:
                return None
            text = f"Each side mined a payment that the other lacked (${first.amount}, ${second.amount}), but {rule}."
        elif sim.now - self.start >= PAYMENT_INTERVALS * min(map(len, self.sides)) * sim.params.interval * SECOND:
            text = f"Each side built its own ledger, but {rule}: that with the {sim.params.fork_choice.words.most}."
        else:
            return None
        return StoryStop(text, f"The ledgers diverged, and {rule}.", tone="warn")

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

    def __init__(self, sim: PowRun, two: Sides, previous: Story | None) -> None:
        super().__init__(sim, two)
        branches = self._branches_of_sides(sim)
        self.at_heal = branches if branches and all(branch.blocks for branch in branches) else None
        """The branches at the heal; None if the chain had not forked."""
        self.loser = 0
        """The index of the side whose branch was reverted, once that is known."""
        self.reverted: Branch | None = None
        if self.at_heal:
            if isinstance(previous, Partition) and previous.sides == self.sides:
                pairs = zip(self.at_heal, previous.payments, strict=True)
                self.payments = [one if one and branch.block_with(one.id) else None for branch, one in pairs]
            self._choose_payments(sim, self.at_heal)
        if not any(self.payments):
            self.omit("follows_payment")

    @classmethod
    def at_change(cls, sim: PowRun, change: FaultOrRepair) -> Story | None:
        """Return the story if the change has joined the only two sides, or has not disturbed the story of that."""
        if not change.is_repair or len(sides(sim)) != 1:
            return None
        if isinstance(change.previous, Heal) and not change.previous.is_over:
            return change.previous
        before = sides_without(sim, change.reconnects)
        story = cls(sim, before, change.previous) if len(before) == 2 else None
        has_resumed = any(change.reconnects(one, one) for one in change.agents)
        return story if story and story.at_heal and not has_resumed else None

    def open(self, sim: PowRun) -> StoryStop:
        assert self.at_heal
        first, second = self.at_heal
        rule = sim.params.fork_choice
        better = f"a branch with {rule.words.more}" if rule.keeps_first_in_tie else "a better branch"
        return StoryStop(
            f"The network healed at {first.length} against {len(second.blocks)}. A miner switches when it gets "
            f"{better}.",
            f"The network healed. Miners switch to {better}.",
        )

    def _branches(self, sim: PowRun) -> Branches | None:
        """Return the branches of the heal, with the blocks that were added to each since."""
        if self.at_heal is None:
            return None
        nodes, tips = cluster.running_miners(sim), []
        for branch in self.at_heal:
            blocks = descendants(sim, branch.blocks[0]).values()
            public = [one for one in blocks if any(one.id in n.tree.records and one.id not in n.hidden for n in nodes)]
            tips.append(best_tip(sim, public or blocks))
        return branches_to(sim, *tips)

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
        return _describe_reorg(sim, lost, branches[1 - self.loser], payment)

    @stage("Follow the payment", "The reverted payment was not mined again")
    def follows_payment(self, sim: PowRun) -> StoryStop | None:
        payment, kept, branches = self.payments[self.loser], self.payments[1 - self.loser], self._branches(sim)
        if payment is None:
            if not (kept and branches and branches[1 - self.loser].block_with(kept.id)):
                return self.pass_on(sim)
            return StoryStop(f"The ${kept.amount} payment stood, because its branch had won.")
        assert self.reverted
        chain = cluster.canonical_chain(sim)  # an attacker's branch may have replaced both of the heal
        blocks = chain.miner.tree.ancestors(chain.tip, chain.tip.height - self.reverted.base.height)
        block = next((block for block in blocks if payment in block.body.transfers), None)
        if block is None or len(competing_trees(sim)) > 1:  # a rival block could revert it again
            return None
        subject, name = f"The ${payment.amount} payment", cluster.name_block(sim, block)
        return StoryStop(
            f"{subject} was mined again in {name}, because a reverted payment is queued again.",
            f"{subject} stayed valid, so it was mined again in {block_name(block.height)}.",
        )

    @stage("Check the guarantee", "The miners did not agree on one chain")
    def concludes(self, sim: PowRun) -> StoryStop | None:
        if len(competing_trees(sim)) > 1:
            return None
        more = sim.params.fork_choice.words.more
        return violation_stop(sim) or StoryStop(
            f"{name_running(sim)} agreed on one chain, but no block is final: a branch with {more} can revert it.",
            f"The miners agreed, but {more} can always revert a block.",
            tone="good",
        )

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


def _describe_reorg(sim: PowRun, lost: Branch, won: Branch, payment: Transfer | None) -> StoryStop:
    """Say why the miners have left the branch `lost`, which has the `payment`."""
    rule, reorg = sim.params.fork_choice, f"A reorg reverted {lost.length}"
    effect = f"{reorg} and the ${payment.amount} payment" if payment else reorg
    reason = detail = f"another branch had {rule.words.more}"
    if rule.is_tie(won.tip, lost.tip) and not rule.keeps_first_in_tie:
        reason = detail = "that branch lost the tie-break"
    elif rule.outweighs(won.tip, lost.tip):  # otherwise a third branch has replaced both
        detail = f"a branch of {won.length} had {rule.words.more}"
        if len(won.blocks) <= len(lost.blocks):
            effect, reason = reorg, f"{plural(len(won.blocks), 'harder block')} had {rule.words.more}"
            more, less = [rule.weight(branch.tip) - rule.weight(branch.base) for branch in (won, lost)]
            detail = f"{reason}: {more:,} hashes against {less:,}"
    return StoryStop(f"{effect}, because {detail}.", f"{reorg}: {reason}.", tone="warn")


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
    return (MarkedPayment(block.id.hex(), amount, (f"{parties}: {state}", f"{amount} payment: {state}", state), tone),)


@memoize(lambda sim: (sim.seed, len(sim.agents)))
def _account_names(sim: PowRun) -> dict[str, str]:
    return {account_of(sim.seed, name): name for name in sim.names}
