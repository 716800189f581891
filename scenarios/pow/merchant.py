"""A merchant's side of payments: it ships once a payment has its confirmations, and may find later that it is gone."""

from __future__ import annotations

from typing import ClassVar

from msgspec import Struct

from engine.protocols.bounded import Recent
from engine.protocols.ledger import Transfer
from scenarios.pow import notes
from scenarios.pow.messages import Order
from scenarios.pow.params import PowParams
from scenarios.pow.tree import Switch
from scenarios.pow.wallet import Wallet

MOST_SALES = 1_024  # that a merchant keeps an eye on


class Sale(Struct, frozen=True):
    """What a merchant knows of an order."""

    payment: Transfer
    confirmations: int
    block: bytes  # that holds the payment, and its height
    height: int


class Merchant(Wallet):
    """Sells something to whoever orders it."""

    durable: ClassVar[tuple[str, ...]] = (*Wallet.durable, "waits_for", "orders", "sales", "shipped", "losses")

    def __init__(self, params: PowParams, accounts: tuple[str, ...]) -> None:
        super().__init__(params, accounts)
        self.waits_for = params.confirmations  # that a payment to it must have before it ships
        self.orders: Recent[str, int] = Recent(MOST_SALES)  # payments to come → confirmations to wait for
        self.sales: Recent[str, Sale] = Recent(MOST_SALES)  # paid, and not shipped yet
        self.shipped: Recent[str, Sale] = Recent(MOST_SALES)
        self.losses = 0  # how often it shipped for nothing

    def on_order(self, sender: int, order: Order) -> None:
        """Somebody is going to pay."""
        self.orders.put(order.payment, self.waits_for)

    def settle(self, changed: Switch) -> None:
        """Look after the sales, too."""
        super().settle(changed)
        if self.sales or self.orders or (self.shipped and changed.undone):
            self._find_payments(changed)
            self._ship()
            if changed.undone:
                self._look_for_losses()

    def _find_payments(self, changed: Switch) -> None:
        for record in changed.applied:
            for one in record.body.transfers:
                sale = self.sales.get(one.id) or self.shipped.get(one.id)
                wait = self.orders.pop(one.id, None) if sale is None else sale.confirmations
                if wait is not None:
                    kept = self.shipped if one.id in self.shipped else self.sales
                    kept.put(one.id, Sale(one, wait, record.id, record.height))

    def _ship(self) -> None:
        for name, sale in list(self.sales.items()):
            depth = self.tree.tip.height - sale.height + 1
            if self._is_gone(sale):
                del self.sales[name]
            elif self.tree.follows(sale.block, sale.height) and depth >= sale.confirmations:
                self.shipped.put(name, self.sales.pop(name))
                self.ctx.note(notes.Shipped(name[:4], depth))

    def _look_for_losses(self) -> None:
        for name, sale in list(self.shipped.items()):
            if self._is_gone(sale):
                del self.shipped[name]
                self.losses += 1
                self.ctx.note(notes.Defrauded(self.losses, name[:4]))

    def _is_gone(self, sale: Sale) -> bool:
        """Whether the money was spent otherwise, so that the payment can never come."""
        is_spent = self.tree.ledger.nonce(sale.payment.sender) > sale.payment.nonce
        return is_spent and not self.tree.follows(sale.block, sale.height)
