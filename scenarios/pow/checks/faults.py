"""Attacks: strategies that change what a miner mines, publishes or pays.

Selfish mining follows Eyal & Sirer 2014, algorithm 1.

Double spending with a private chain follows Nakamoto 2008, section 11, Rosenfeld 2014, and Grunspan & Pérez-Marco 2018.
The attacker premines one private block that spends the same funds, pays the merchant, waits for the merchant's
confirmations, and publishes once its branch is longer. Without the premined block, that is a tie, which is how the
papers count it. With `premined=0`, the attacker pays at once and must mine that block as well.

A double-spender gives up when its chance of success falls below one in a million.
"""

import math
from typing import ClassVar, cast

from msgspec.structs import replace

from engine.base.portable_math import ln
from engine.declarations.describe import kind_of_type
from engine.declarations.intent import Intent, will
from engine.declarations.misbehaviour import Misbehaviour, report_action, world_of
from engine.protocols.ledger import Transfer, account_of
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.chain import (
    INITIAL_BALANCE,
    MAX_BLOCK_TRANSFERS,
    Block,
    BlockRecord,
    block_id_of,
    short_id,
)
from scenarios.pow.protocol.confirmations import count_confirmations
from scenarios.pow.protocol.messages import Order
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.protocol.params import PowParams
from scenarios.pow.protocol.strategy import Strategy
from scenarios.pow.queries import cluster, counters
from scenarios.pow.queries.run import PowRun

PRICE = 10  # of the merchant's goods
ATTACK_FEE = 6  # above every random fee, so that miners include the transaction first
MAX_UNPAID_BLOCKS = 20  # public blocks without its payment, after which a leading double spender sends it again
NO_LIMIT = 1 << 60  # a deficit in blocks that no attacker reaches
GIVE_UP_PROBABILITY = 1e-6  # an attacker abandons a double spend below this chance of success


class GammaTieBreaker(Strategy):
    """An honest strategy that models Eyal and Sirer's γ.

    In a tie, a selfish miner's block reaches the fraction `gamma` of the honest hash power first. That has no
    effect if the fork choice ranks the two blocks differently.
    """

    gamma: float = 0.0

    def consider_block(self, miner: Miner, record: BlockRecord, sender: int) -> None:
        """In a tie, switch to the selfish miner's block with probability `gamma`."""
        rule, tip = miner.fork_choice, miner.tree.tip
        miner_id = record.body.miner  # unverified: a block can name any miner
        agents = world_of(miner).agents
        is_selfish = 0 <= miner_id < len(agents) and agents[miner_id].mode == "selfish"
        is_tie = rule.is_tie(record, tip) and is_selfish and tip.body.miner != miner_id
        if is_tie and miner.rng.chance(self.gamma) and rule.rank_at(miner, record) == rule.rank_at(miner, tip):
            miner.switch_to_tip(record, sender)
        else:
            super().consider_block(miner, record, sender)


@will("withhold its blocks", when="it finds any")
class Withholder(Strategy):
    def block_found(self, miner: Miner, block: Block) -> None:
        report_action(miner)
        record = miner.store_mined(block)
        miner.hidden.append(record.id)
        miner.note_mined(record, hidden=True)


class PrivateMining(Strategy):
    """The base of strategies that mine a private branch. `miner.public_tip` tracks the public one."""

    reveals: int = 0

    def activate(self, miner: Miner) -> None:
        miner.public_tip = miner.tree.tip

    def deactivate(self, miner: Miner) -> None:
        """Publish the private branch if it outweighs the public one, and abandon it otherwise."""
        if miner.fork_choice.outweighs(miner.tree.tip, miner.visible_tip()):
            self.publish_private_blocks(miner)
        else:
            self.follow_public_chain(miner)
        super().deactivate(miner)

    def consider_block(self, miner: Miner, record: BlockRecord, sender: int) -> None:
        rule, public = miner.fork_choice, miner.visible_tip()
        if rule.prefers(miner, record, public):
            miner.public_tip = record
            miner.relay_tip(record, sender)
            if not rule.is_tie(record, public) or rule.priority(miner, record) > rule.priority(miner, public):
                self.public_chain_grew(miner)

    def public_chain_grew(self, miner: Miner) -> None:
        """React to a new public tip that has won by more than a tie-break."""

    def extend_private_branch(self, miner: Miner, record: BlockRecord) -> None:
        """Extend the private branch with `record`."""
        report_action(miner)
        miner.hidden.append(record.id)
        miner.adopt_tip(record)
        miner.note_mined(record, hidden=True)

    def publish_private_blocks(self, miner: Miner, up_to: int | None = None) -> None:
        """Publish the private blocks up to the height `up_to`, or all of them."""
        hidden = [miner.tree.records[block_id] for block_id in miner.hidden]
        revealed = [record for record in hidden if up_to is None or record.height <= up_to]
        del miner.hidden[: len(revealed)]
        if not revealed:
            return
        last = revealed[-1]
        self.reveals += 1
        miner.ctx.note(notes.Revealed(self.reveals, len(revealed), short_id(last.id), last.height))
        for record in revealed:
            miner.publish_block(record)
        if miner.fork_choice.prefers(miner, last, miner.visible_tip()):
            miner.public_tip = last

    def follow_public_chain(self, miner: Miner) -> None:
        """Abandon the private branch and switch to the public tip."""
        miner.hidden.clear()
        while miner.visible_tip().id != miner.tree.tip.id and not miner.adopt_tip(miner.visible_tip()):
            miner.public_tip = max(
                miner.tree.records.values(), key=lambda record: (miner.fork_choice.rank(record), record.id)
            )


@will(
    "mine in private",
    when="it finds a block",
    detail="it publishes its branch as the others catch up (Eyal & Sirer 2014)",
)
class Selfish(PrivateMining):
    branch_length: int = 0  # the paper's privateBranchLen
    start_height: int = 0  # of its tip when the attack began

    def activate(self, miner: Miner) -> None:
        super().activate(miner)
        self.start_height = miner.tree.tip.height

    def block_found(self, miner: Miner, block: Block) -> None:
        lead = miner.tree.tip.height - miner.visible_tip().height  # before this block
        self.extend_private_branch(miner, miner.store_mined(block))
        self.branch_length += 1
        if lead == 0 and self.branch_length > 1:  # this block wins a tie
            self.publish_private_blocks(miner)
            self.branch_length = 0

    def public_chain_grew(self, miner: Miner) -> None:
        public = miner.visible_tip()
        lead = miner.tree.tip.height - public.height
        if lead < 0:
            self.follow_public_chain(miner)
        else:  # a lead of 0 is a tie, which splits the honest miners
            self.publish_private_blocks(miner, public.height if lead > 1 else None)
        if lead < 0 or lead == 1:
            self.branch_length = 0
        miner.mine()


@will(
    "double-spend",
    when="it finds a block",
    detail="it pays a merchant and tries to revert the payment with a private branch, repeatedly",
)
class DoubleSpender(PrivateMining):
    merchant: int = -1  # the victim's agent id
    confirmations: int = 0  # that the victim waits for
    once: bool = False
    next_victim: tuple[int, int] | None = None  # merchant and confirmations for later attempts
    payment: Transfer | None = None  # set during an attempt
    fork_height: int = 0  # of the last block that both branches shared when the attempt began
    tries: int = 0
    failures: int = 0

    def activate(self, miner: Miner) -> None:
        super().activate(miner)
        if self.merchant < 0:
            self.merchant = default_victim(miner)
            self.confirmations = miner.params.confirmations
        self.begin_without_premine(miner)

    def set_victim(self, merchant: int, confirmations: int) -> None:
        """Target `merchant`, starting with the next attempt."""
        self.next_victim = merchant, confirmations
        if not self.payment:
            self.merchant, self.confirmations = self.next_victim

    def make_payment(self, miner: Miner, payee: str, amount: int, fee: int) -> None:
        """Skip scheduled payments, so that the nonce stays free for the attack."""

    def select_transfers(self, miner: Miner) -> tuple[Transfer, ...]:
        """Start the first private block with the conflicting transfer, in which the attacker pays itself."""
        chosen = super().select_transfers(miner)
        is_first_private = miner.tree.tip.height == self.fork_height if self.payment else self.may_begin_attempt(miner)
        if not is_first_private:
            return chosen
        others = [transfer for transfer in chosen if transfer.sender != miner.address]
        return self._sign_price(miner, miner.address), *others[: MAX_BLOCK_TRANSFERS - 1]

    def may_begin_attempt(self, miner: Miner) -> bool:
        """Return whether the miner can start an attempt on its current tip."""
        is_run_ending = 0 < miner.params.blocks <= counters.MINED.value(world_of(miner))
        has_money = miner.tree.ledger.balance(miner.address) >= PRICE + ATTACK_FEE
        return not self.payment and not miner.wallet.outbox and has_money and not is_run_ending

    def _sign_price(self, miner: Miner, to: str) -> Transfer:
        return miner.sign_transfer(to, PRICE, ATTACK_FEE, miner.tree.ledger.nonce(miner.address))

    def block_found(self, miner: Miner, block: Block) -> None:
        record = miner.store_mined(block)
        if self.payment:
            self.extend_private_branch(miner, record)
            self._check_race(miner)
        elif miner.wallet.outbox or not block.transfers or block.transfers[0].sender != miner.address:
            miner.adopt_tip(record)
            miner.public_tip = record
            miner.note_mined(record)
            miner.publish_block(record)
            self.begin_without_premine(miner)
        else:
            payment = self._merchant_payment(miner)
            self.extend_private_branch(miner, record)
            self._begin_attempt(miner, payment, record.height - 1)

    def begin_without_premine(self, miner: Miner) -> None:
        """Start an attempt at once if `premined` is 0 and the miner is ready."""
        if miner.strategy is self and not miner.params.premined and self.may_begin_attempt(miner):
            self._begin_attempt(miner, self._merchant_payment(miner), miner.tree.tip.height)

    def _merchant_payment(self, miner: Miner) -> Transfer:
        return self._sign_price(miner, account_of(miner.ctx.seed, miner.ctx.name_of(self.merchant)))

    def _begin_attempt(self, miner: Miner, payment: Transfer, fork_height: int) -> None:
        report_action(miner)
        self.payment = payment
        self.fork_height = fork_height
        self.tries += 1
        miner.ctx.note(notes.DoubleSpend(self.tries, self.merchant, payment.id[:4], self.confirmations, payment.id))
        miner.ctx.send(self.merchant, Order(payment.id))
        miner.send_to_peers(payment)

    def public_chain_grew(self, miner: Miner) -> None:
        if self.payment:
            self._check_race(miner)
        else:
            self.follow_public_chain(miner)
            self.begin_without_premine(miner)
            miner.mine()

    def _check_race(self, miner: Miner) -> None:
        """Publish the private branch if it wins the attempt, or abandon it if it is too far behind."""
        assert self.payment is not None
        payment_id = self.payment.id[:4]
        public = miner.visible_tip()
        private = miner.tree.tip.height - self.fork_height
        honest = public.height - self.fork_height
        # After a retarget, a longer branch can have a lower weight.
        deficit = miner.fork_choice.lead(public, miner.tree.tip) if private > honest else honest - private
        confirmations = self.count_confirmations(miner) if deficit < 0 else 0
        if confirmations and confirmations >= self.confirmations:
            miner.ctx.note(notes.DoubleSpendWins(payment_id, private, honest))
            self.publish_private_blocks(miner)
            miner.public_tip = miner.tree.tip
            self._finish_attempt(miner)
        elif deficit >= give_up_deficit(hash_power_share(miner), self.confirmations):
            self.failures += 1
            miner.ctx.note(notes.DoubleSpendEnds(self.failures, payment_id, private, honest, self.payment.id))
            self.follow_public_chain(miner)
            self._finish_attempt(miner)
            miner.mine()
        elif deficit < 0 and not confirmations and honest > MAX_UNPAID_BLOCKS:  # the payment was lost
            miner.send_to_peers(self.payment)

    def count_confirmations(self, miner: Miner) -> int:
        """Return the confirmations of the payment on the public branch, or 0 if that branch lacks the payment."""
        records = miner.tree.branch_to(miner.visible_tip())  # after a public reorg, it may start below `fork_height`
        paid_at = next((record.height for record in records if self.payment in record.body.transfers), None)
        return 0 if paid_at is None else count_confirmations(paid_at, miner.visible_tip().height)

    def _finish_attempt(self, miner: Miner) -> None:
        self.payment = None
        if self.next_victim:
            self.merchant, self.confirmations = self.next_victim
        if self.once:
            miner.mode = miner.active_mode = "honest"
            world_of(miner).fault_log.spans.record_mode(miner.id)
            miner.strategy = strategy_for("honest", miner.params)
            miner.public_tip = None
        self.begin_without_premine(miner)


def double_spenders(sim: PowRun) -> list[int]:
    """Return the ids of the miners with a double spend in progress, including crashed ones."""
    return [
        node.id for node in cluster.miners(sim) if isinstance(node.strategy, DoubleSpender) and node.strategy.payment
    ]


def hash_power_share(miner: Miner) -> float:
    """Return the miner's share of the hash power. A real miner can estimate the total from the block rate."""
    total = math.fsum(other.power for other in cast("list[Miner]", world_of(miner).alive()))
    return miner.power / total if total else 0.0


def give_up_deficit(share: float, confirmations: int) -> int:
    """Return the deficit in blocks at which an attacker with this `share` of the hash power gives up.

    There, its chance (q/p)^(deficit + 1) of ever overtaking is below `GIVE_UP_PROBABILITY`. An attacker with half of
    the hash power or more never gives up.
    """
    if share >= 0.5:
        return NO_LIMIT
    bound = int(ln(GIVE_UP_PROBABILITY) / ln(max(share, 1e-9) / (1.0 - share))) + 1
    return max(bound, confirmations)


@will(
    "send invalid blocks", when="it finds any", detail="they have a bad proof of work, an overdraft or altered contents"
)
class InvalidBlocks(Strategy):
    turn: int = 0

    def select_transfers(self, miner: Miner) -> tuple[Transfer, ...]:
        if self.turn % 3 == 1:
            return (
                miner.sign_transfer(miner.address, 1_000 * INITIAL_BALANCE, 0, miner.tree.ledger.nonce(miner.address)),
            )
        return super().select_transfers(miner)

    def block_found(self, miner: Miner, block: Block) -> None:
        report_action(miner)
        self.turn += 1
        if self.turn % 3 == 1:
            block = replace(block, header=replace(block.header, nonce=block.header.nonce ^ 1))
        elif self.turn % 3 == 0:
            block = replace(block, reward_to=block.reward_to[::-1])
        miner.ctx.note(notes.Spoiled(short_id(block_id_of(block.header)), block.height))
        miner.send_to_peers(block)


@will(
    "send invalid transactions", when="it pays", detail="they have bad signatures, insufficient funds or reused nonces"
)
class InvalidTransactions(Strategy):
    def activate(self, miner: Miner) -> None:
        """Schedule payments even if the run has no transaction load."""
        miner.wallet.payment_interval = miner.wallet.payment_interval or float(miner.rules.interval)

    def deactivate(self, miner: Miner) -> None:
        super().deactivate(miner)
        miner.wallet.payment_interval *= bool(miner.params.transactions)

    def make_payment(self, miner: Miner, payee: str, amount: int, fee: int) -> None:
        """Send a transfer that was altered after signing, exceeds the balance, or is a double spend."""
        to = account_of(miner.ctx.seed, miner.ctx.name_of(default_victim(miner)))
        nonce = miner.tree.ledger.nonce(miner.address)
        report_action(miner)
        kind = miner.rng.below(3)
        amount = miner.rng.between(1, 99)
        transfer = miner.sign_transfer(to, amount, ATTACK_FEE, nonce)
        if kind == 0:
            miner.send_to_peers(replace(transfer, amount=amount + 1))
        elif kind == 1:
            miner.send_to_peers(miner.sign_transfer(to, 1_000 * INITIAL_BALANCE, ATTACK_FEE, nonce))
        else:
            miner.send_to_peers(transfer)
            miner.send_to_peers(miner.sign_transfer(miner.address, amount, ATTACK_FEE, nonce))


def default_victim(miner: Miner) -> int:
    """Return the id of the first other agent."""
    return next(iter(miner.ctx.peers()), miner.id)


ATTACKS: dict[str, type[Strategy]] = {
    kind_of_type(kind): kind for kind in (Selfish, DoubleSpender, Withholder, InvalidBlocks, InvalidTransactions)
}


class Attack(Misbehaviour):
    """A mode that a miner implements itself, with the strategy of that name."""

    is_at_border: ClassVar[bool] = False

    @property
    def intent(self) -> Intent:
        """The intent that the strategy declares."""
        return cast("Intent", vars(ATTACKS[self.name])["intent"])


MISBEHAVIOURS: tuple[Misbehaviour, ...] = tuple(map(Attack, ATTACKS))


def strategy_for(mode: str, params: PowParams) -> Strategy:
    """Create the strategy for a Byzantine mode. Any mode that is not in `ATTACKS` mines honestly."""
    if mode in ATTACKS:
        return ATTACKS[mode]()
    return GammaTieBreaker(gamma=params.gamma) if params.gamma else Strategy()
