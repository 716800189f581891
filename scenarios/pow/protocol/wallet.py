"""A node's own payments, which it resends until its active chain includes them."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec import Struct, field

from engine.base.bounded import Recent
from engine.protocols.ledger import Transfer, account_of
from engine.protocols.mempool import MAX_NONCE_GAP
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.transactions import RECENT_TRANSFERS
from scenarios.pow.protocol.tree import TipChange

if TYPE_CHECKING:
    from scenarios.pow.protocol.miner import Miner

MAX_RANDOM_AMOUNT = 20
MAX_RANDOM_FEE = 5
MAX_OUTBOX_SIZE = 32  # scheduled payments are skipped while this many are unconfirmed
RESEND_BATCH_SIZE = 4  # own transfers resent per sync


class Wallet(Struct):
    """The part of a node that makes payments. Its state survives a crash.

    It keeps each of its transfers in `outbox` whenever the active chain lacks it, even after a reorg.
    """

    _accounts: tuple[str, ...]  # the names of the agents that it pays
    payment_interval: float  # the mean time between scheduled payments in µs, or 0 for none
    outbox: dict[int, Transfer] = {}  # unconfirmed transfers, by nonce
    signed_count: int = 0  # also the next unused nonce
    signed_at_height: Recent[int, int] = field(default_factory=lambda: Recent(RECENT_TRANSFERS))  # by nonce

    def pay(self, node: Miner, to: str, amount: int, fee: int) -> Transfer:
        """Sign a transfer with the next nonce, broadcast it, and return it."""
        nonce = max(self.signed_count, node.mempool.next_nonce(node.address, node.tree.ledger))
        transfer = node.sign_transfer(to, amount, fee, nonce)
        self.outbox[nonce] = transfer
        self.signed_count = nonce + 1
        self.signed_at_height.put(nonce, node.tree.tip.height)
        node.transfer_relay.accept(node, transfer)
        return transfer

    def spendable_balance(self, node: Miner) -> int:
        """Return the balance minus the amounts and fees of unconfirmed payments."""
        return node.tree.ledger.balance(node.address) - sum(
            transfer.amount + transfer.fee for transfer in self.outbox.values()
        )

    def schedule_payment(self, node: Miner) -> None:
        """Set the timer for the next payment. Each node's payments are a Poisson process."""
        if self.payment_interval:
            node.ctx.set_timer("pay", max(1, round(node.rng.exponential(self.payment_interval))))

    def make_scheduled_payment(self, node: Miner) -> None:
        """Pay a small random amount to a random account. Override this for a different workload."""
        payee = node.rng.choice(self._accounts)
        amount, fee = node.rng.between(1, MAX_RANDOM_AMOUNT), node.rng.between(1, MAX_RANDOM_FEE)
        node.strategy.make_payment(node, payee, amount, fee)

    def make_payment(self, node: Miner, payee: str, amount: int, fee: int) -> None:
        """Pay the agent named `payee`, unless that is this node, funds are insufficient or the outbox is full."""
        if payee != node.name and len(self.outbox) < MAX_OUTBOX_SIZE and self.spendable_balance(node) >= amount + fee:
            transfer = self.pay(node, account_of(node.ctx.seed, payee), amount, fee)
            node.ctx.note(notes.Signed(transfer.id, payee, amount, fee))

    def resend_outbox(self, node: Miner, peer: int) -> None:
        """Add unconfirmed own transfers back to the mempool if possible, and resend the oldest to `peer`."""
        first = node.tree.ledger.nonce(node.address)
        for nonce in range(first, first + MAX_NONCE_GAP + 1):
            transfer = self.outbox.get(nonce)
            if transfer is not None and transfer.id not in node.mempool.waiting:
                node.transfer_relay.accept(node, transfer)
        for nonce in sorted(self.outbox)[:RESEND_BATCH_SIZE]:
            node.ctx.send(peer, self.outbox[nonce])

    def on_restart(self, node: Miner) -> None:
        """Add the unconfirmed transfers to the node's new, empty mempool."""
        for _, transfer in sorted(self.outbox.items()):
            if not node.mempool.problem(transfer, node.tree.ledger):
                node.mempool.add(transfer)

    def tip_changed(self, node: Miner, change: TipChange) -> None:
        """Put reverted transfers back in the outbox, even if the mempool is full, and remove confirmed ones."""
        for record in reversed(change.undone):
            for transfer in record.body.transfers:
                if transfer.sender == node.address:
                    self.outbox.setdefault(transfer.nonce, transfer)
        if self.outbox:
            next_nonce = node.tree.ledger.nonce(node.address)
            self.outbox = {nonce: transfer for nonce, transfer in self.outbox.items() if nonce >= next_nonce}
