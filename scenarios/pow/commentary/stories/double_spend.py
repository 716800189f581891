"""The story of one attempt to spend the same coins twice, whether it succeeds or fails."""

from collections.abc import Sequence
from typing import Any

from engine.base.plural import plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view.followed_fork import BranchState, FollowedBranch, FollowedFork, MarkedPayment
from engine.declarations.stories import Effect, Stage, Story, StoryStop, stage, violation_stop
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.pow.checks.faults import PRICE, DoubleSpender
from scenarios.pow.checks.formulas import double_spend_probability
from scenarios.pow.commentary.stories.base import MiningStory
from scenarios.pow.commentary.stories.branches import Branches, best_tip, branches_to, descendants, mined_records
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.block_name import block_name
from scenarios.pow.protocol.chain import BlockRecord
from scenarios.pow.protocol.confirmations import DEFINITION, count_confirmations
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.queries import cluster
from scenarios.pow.queries.run import PowRun
from scenarios.pow.queries.sides import sides

AMOUNT = f"${PRICE}"


class DoubleSpend(MiningStory):
    """The attacker pays a merchant in public, and pays the same coins to itself in a private branch."""

    hears = (
        notes.DoubleSpend,
        notes.Shipped,
        notes.DoubleSpendWins,
        notes.Revealed,
        notes.DoubleSpendEnds,
        notes.Defrauded,
    )

    def __init__(self, sim: PowRun, attacker: Miner, attack: DoubleSpender) -> None:
        super().__init__(sim)
        self.attacker, self.merchant, self.confirmations = attacker.id, attack.merchant, attack.confirmations
        self.attacker_name, self.merchant_name = attacker.name, sim.names[attack.merchant]
        self.shares: set[float] = set()
        """Each share of the hash power that the attacker has had during its attempt."""
        self.payment = ""
        """The id of the payment to the merchant, once the attacker has sent it."""
        self.refund: BlockRecord | None = None
        """The first private block, in which the attacker pays itself."""
        self.is_racing = True
        self.is_shipped_first = True
        """Whether the goods shipped before the race ended. The stops have the order of these events."""

    @classmethod
    def at_change(cls, sim: PowRun, change: FaultOrRepair) -> Story | None:
        """Return the story of a new attacker or the unfinished one, if it and its victim run on the only side."""
        story = change.previous if change.effect is not Effect.LIES else None
        for node in [cluster.miner(sim, agent) for agent in change.agents if change.effect is Effect.LIES]:
            if isinstance(node.strategy, DoubleSpender):
                story = cls(sim, node, node.strategy)
        if not isinstance(story, DoubleSpend) or story.is_over or story.attacker == story.merchant:
            return None
        return story if len(sides(sim)) == 1 and {story.attacker, story.merchant} <= set(sides(sim)[0]) else None

    def open(self, sim: PowRun) -> StoryStop:
        self.follow(sim)
        attacker, merchant = self.attacker_name, self.merchant_name
        return StoryStop(
            f"{attacker}, with {max(self.shares):.0%} of the hash power, began to mine in private, to pay {merchant} "
            f"{AMOUNT} and take it back.",
            f"{attacker} began to mine in private, to take a payment back.",
        )

    def stages(self) -> Sequence[Stage]:
        second = DoubleSpend.ends_race if self.is_shipped_first else DoubleSpend.ships
        return DoubleSpend.pays, DoubleSpend.ships_or_ends_race, second, DoubleSpend.settles, DoubleSpend.concludes

    def follow(self, sim: PowRun) -> None:
        if not self.is_racing:
            return
        attacker = cluster.miner(sim, self.attacker)
        self.shares.add(cluster.hash_power_shares(sim).get(self.attacker, 0.0))
        if not self.payment and (began := self.first(notes.DoubleSpend, lambda one: one.agent == self.attacker)):
            self.payment = began.data.transfer
            self.merchant, self.confirmations = began.data.merchant, began.data.confirmations
            self.merchant_name = sim.names[self.merchant]
        if self.payment and self.refund is None:
            self.refund = self._find_refund(attacker)
        attack = attacker.strategy
        self.is_racing = isinstance(attack, DoubleSpender) and self.payment == getattr(attack.payment, "id", "")

    def _find_refund(self, attacker: Miner) -> BlockRecord | None:
        mined = [key for key, (time, _) in attacker.mined_blocks.items() if time >= self.start]
        records = filter(None, map(attacker.tree.records.get, mined))
        return next((one for one in records if any(tx.sender == tx.to for tx in one.body.transfers[:1])), None)

    def _about_payment(self, kind: type[notes.Shipped | notes.Defrauded | notes.DoubleSpendEnds]) -> Noted[Any] | None:
        return self.first(kind, lambda note: note.data.transfer == self.payment)

    def _branches(self, sim: PowRun) -> Branches | None:
        """Return the public branch and the attacker's. The attacker's has no block before the refund is mined."""
        if self.refund is None:
            attacker = cluster.miner(sim, self.attacker)
            start = attacker.tree.tip
            return branches_to(sim, best_tip(sim, [start, cluster.canonical_chain(sim).tip]), start)
        own, hidden = descendants(sim, self.refund), cluster.miner(sim, self.attacker).hidden
        public = [record for key, record in mined_records(sim).items() if key not in own and key not in hidden]
        if not public:
            return None
        later_attempt = () if self.is_racing else hidden
        tip = best_tip(sim, [self.refund, *[record for key, record in own.items() if key not in later_attempt]])
        return branches_to(sim, best_tip(sim, public), tip)

    def _is_published(self) -> bool:
        abandoned = self._about_payment(notes.DoubleSpendEnds)
        return not abandoned and bool(self.first(notes.Revealed, lambda note: note.agent == self.attacker))

    def _has_merchant_switched(self, sim: PowRun) -> bool:
        return self.refund is not None and cluster.miner(sim, self.merchant).tree.is_active(self.refund)

    @stage("Wait for the payment", "No public block had the payment")
    def pays(self, sim: PowRun) -> StoryStop | None:
        branches = self._branches(sim) if self.payment else None
        block = branches and branches[0].block_with(self.payment)
        if not block:
            if self.is_racing:
                return None
            return StoryStop("The attack ended before a public block had the payment.", is_ending=True)
        private = "paid the same coins to itself in" if self.refund else "left that payment out of"
        paid = f"Block {block_name(block.height)} paid the merchant"
        return StoryStop(
            f"{paid} {AMOUNT}, but {self.attacker_name} {private} its private branch.",
            f"{paid}, but the private branch did not.",
        )

    @stage("Follow the race", "The merchant did not ship, and the race did not end")
    def ships_or_ends_race(self, sim: PowRun) -> StoryStop | None:
        if self._about_payment(notes.Shipped):
            return DoubleSpend.ships.find(self, sim)
        self.is_shipped_first = self.is_racing
        return DoubleSpend.ends_race.find(self, sim)

    @stage("Wait for the merchant", "The merchant did not ship")
    def ships(self, sim: PowRun) -> StoryStop | None:
        merchant = self.merchant_name
        if shipped := self._about_payment(notes.Shipped):
            seen = plural(shipped.data.confirmations, "confirmation")
            brief = f"{merchant} shipped the goods, because it saw {seen}."
            return StoryStop(f"{merchant} shipped the goods at {seen}. {DEFINITION}.", brief, shipped)
        if not self._has_merchant_switched(sim):
            return None
        return StoryStop(
            f"The attack failed: {merchant} kept the goods, because the payment was reverted before "
            f"{plural(self.confirmations, 'confirmation')}.",
            "The attack failed: the payment was reverted before shipping.",
            is_ending=True,
        )

    @stage("Wait for the attacker", "{attacker_name} neither published nor gave up")
    def ends_race(self, sim: PowRun) -> StoryStop | None:
        if self.is_racing:
            return None
        attacker, branches = self.attacker_name, self._branches(sim)
        score = f" at {branches[1].length} against {len(branches[0].blocks)}" if branches else ""
        gave_up = self._about_payment(notes.DoubleSpendEnds)
        if gave_up:
            text = f"{attacker} gave up{score}, because its chance to catch up was below one in a million."
            return StoryStop(text, f"{attacker} gave up, because it had fallen too far behind.", gave_up)
        rule, reason, detail = sim.params.fork_choice, "it was made honest", ""
        if self.first(notes.DoubleSpendWins, lambda note: note.agent == self.attacker):
            reason, detail = f"it had {rule.words.more}", f" after {plural(self.confirmations, 'confirmation')}"
            if branches and not rule.outweighs(branches[1].tip, branches[0].tip):
                reason, detail = "it seemed ahead", ", unaware of new blocks"
        action = f"{attacker} {'published' if self._is_published() else 'abandoned'} its branch"
        tone: Tone = "warn" if self._is_published() else "plain"
        return StoryStop(f"{action}{score}, because {reason}{detail}.", f"{action}, because {reason}.", tone=tone)

    @stage("Wait for the outcome", "The miners did not agree on a branch")
    def settles(self, sim: PowRun) -> StoryStop | None:
        running = cluster.running_miners(sim)
        switched = [node for node in running if self.refund and node.tree.is_active(self.refund)]
        fraud = self._about_payment(notes.Defrauded)
        if len(switched) < len(running) if fraud else switched:
            return None
        if not fraud:
            brief = "The miners kept the public branch, so the payment stood"
            return StoryStop(f"{brief}, and {self.merchant_name} kept the {AMOUNT}.", f"{brief}.", tone="good")
        attacker, more = self.attacker_name, sim.params.fork_choice.words.more
        return StoryStop(
            f"The miners switched to the branch with {more}, so {attacker} got its {AMOUNT} back and kept the goods.",
            f"The payment was reverted: {attacker}'s branch had {more}.",
            fraud,
            "bad",
        )

    @stage("Check the guarantee", "The attack had no outcome")
    def concludes(self, sim: PowRun) -> StoryStop:
        highest, is_reverted = max(self.shares), self._about_payment(notes.Defrauded)
        share, lowest = f"{highest:.0%}", f"{min(self.shares):.0%}"
        outcome = f"The attack {'succeeded' if is_reverted else 'failed'}"
        if lowest != share:
            rule = f"Its chance varied, because it had between {lowest} and {share} of the hash power"
            brief = f"{outcome}, with {lowest} to {share} of the hash power."
        elif round(highest, 9) >= 1 / 2:
            rule = f"With {share} of the hash power, a miner can outrun any number of confirmations"
            brief = f"No payment is safe from a miner with {share} of the hash power."
        else:
            probability = double_spend_probability(highest, self.confirmations, sim.params.premined)
            chance = "under 1%" if probability < 0.01 else f"{probability:.0%}"
            confirmations = plural(self.confirmations, "confirmation")
            rule = f"In theory, {share} of the hash power beats {confirmations} in {chance} of attempts"
            brief = f"{outcome}; its chance in theory was {chance}."
        return violation_stop(sim) or StoryStop(f"{outcome}. {rule}.", brief, tone="bad" if is_reverted else "good")

    def followed_fork(self, sim: PowRun) -> FollowedFork | None:
        branches = self._branches(sim)
        if branches is None:
            return None
        public, own = branches
        followers = tuple([node.id for node in own.followers(sim)])
        others = tuple([node.id for node in cluster.running_miners(sim) if node.id not in followers])
        state: BranchState = "followed"
        if self.is_racing:
            state, followers = "private", (self.attacker,)
            others = tuple([agent for agent in others if agent != self.attacker])
        elif not self._is_published():
            state = "abandoned"
        elif not followers:
            state = "reverted"
        refund: tuple[MarkedPayment, ...] = ()
        if self.refund:
            texts = f"the same {AMOUNT} back to {self.attacker_name}", f"{AMOUNT} back"
            refund = (MarkedPayment(self.refund.id.hex(), AMOUNT, texts, "plain"),)
        honest = tuple([node.id for node in public.followers(sim) if node.id in others]) or others
        upper = FollowedBranch(public.keys, honest, "followed" if others else "reverted", self._marked(sim, branches))
        return FollowedFork(public.base.id.hex(), (upper, FollowedBranch(own.keys, followers, state, refund)))

    def _marked(self, sim: PowRun, branches: Branches) -> tuple[MarkedPayment, ...]:
        """Return the mark of the payment as the merchant sees it, or () if no public block has it."""
        block, merchant = branches[0].block_with(self.payment), cluster.miner(sim, self.merchant)
        if block is None:
            return ()
        is_reverted, is_shipped = self._has_merchant_switched(sim), bool(self._about_payment(notes.Shipped))
        if is_reverted:
            state, brief = "REVERTED" + ", but the goods are gone" * is_shipped, "REVERTED"
        else:
            count = count_confirmations(block.height, merchant.tree.tip.height) if merchant.tree.is_active(block) else 0
            seen = plural(count, "confirmation")
            state, brief = f"it sees {seen}" + ", GOODS SHIPPED" * is_shipped, "GOODS SHIPPED" if is_shipped else seen
        paid = f"{AMOUNT} to the merchant"
        texts = f"{paid} {merchant.name}: {state}", f"{paid}: {state}", f"{paid}: {brief}", f"{AMOUNT}: {brief}"
        return (MarkedPayment(block.id.hex(), AMOUNT, texts, "bad" if is_reverted else "good"),)
