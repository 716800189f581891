"""The merchant role: ship goods once a payment is confirmed, and detect payments that are reverted later."""

from collections.abc import Iterable

from msgspec import Struct, field

from engine.base.bounded import Recent
from engine.protocols.ledger import Transfer
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.chain import BlockRecord
from scenarios.pow.protocol.confirmations import count_confirmations
from scenarios.pow.protocol.messages import Order
from scenarios.pow.protocol.relay import FullNode
from scenarios.pow.protocol.tree import TipChange

MAX_SALES = 1_024  # tracked per merchant
LOOKBACK_BLOCKS = 100  # searched for the payment of a new order


class Sale(Struct, frozen=True):
    """A payment that has appeared in a block, and the confirmations that it needs."""

    payment: Transfer
    confirmations: int
    block: bytes  # id of the block that contains the payment
    height: int


class Merchant(Struct):
    """The part of a node that accepts orders and ships them. Its state survives a crash."""

    waits_for: int  # confirmations required before shipping
    orders: Recent[str, int] = field(default_factory=lambda: Recent(MAX_SALES))  # payment id → required confirmations
    sales: Recent[str, Sale] = field(default_factory=lambda: Recent(MAX_SALES))  # paid but not yet shipped
    shipped: Recent[str, Sale] = field(default_factory=lambda: Recent(MAX_SALES))
    losses: int = 0  # shipped orders whose payment was double-spent
    _has_reverted_payment: bool = False  # of a shipped order; any later block can include or replace it

    def accept_order(self, node: FullNode, order: Order) -> None:
        """Start watching for the order's payment, which may be in a block already."""
        self.orders.put(order.payment, self.waits_for)
        self._find_payments(node.tree.ancestors(node.tree.tip, LOOKBACK_BLOCKS))
        self._ship_orders(node)

    def tip_changed(self, node: FullNode, change: TipChange) -> None:
        """Update sales: find new payments, ship confirmed ones, and detect double spends."""
        may_lose_payment = self._has_reverted_payment or (self.shipped and change.undone)
        if self.sales or self.orders or may_lose_payment:
            self._find_payments(change.applied)
            self._ship_orders(node)
            if may_lose_payment:
                self._detect_losses(node)

    def confirming_heights(self, node: FullNode) -> list[int]:
        """Return the heights of the active blocks whose payments need more confirmations."""
        return [sale.height for sale in self.sales.values() if node.tree.is_active_id(sale.block, sale.height)]

    def prune(self, node: FullNode, root: BlockRecord) -> None:
        """Forget the shipped orders whose payment can no longer be reverted."""
        for payment_id, sale in list(self.shipped.items()):
            if sale.height < root.height and node.tree.is_active_id(sale.block, sale.height):
                del self.shipped[payment_id]

    def _find_payments(self, records: Iterable[BlockRecord]) -> None:
        for record in records:
            for transfer in record.body.transfers:
                sale = self.sales.get(transfer.id) or self.shipped.get(transfer.id)
                confirmations = self.orders.pop(transfer.id, None) if sale is None else sale.confirmations
                if confirmations is not None:
                    table = self.shipped if transfer.id in self.shipped else self.sales
                    table.put(transfer.id, Sale(transfer, confirmations, record.id, record.height))

    def _ship_orders(self, node: FullNode) -> None:
        for payment_id, sale in list(self.sales.items()):
            depth = count_confirmations(sale.height, node.tree.tip.height)
            if self._is_double_spent(node, sale):
                del self.sales[payment_id]
            elif node.tree.is_active_id(sale.block, sale.height) and depth >= sale.confirmations:
                self.shipped.put(payment_id, self.sales.pop(payment_id))
                node.ctx.note(notes.Shipped(payment_id[:4], depth, payment_id))

    def _detect_losses(self, node: FullNode) -> None:
        self._has_reverted_payment = False
        for payment_id, sale in list(self.shipped.items()):
            if self._is_double_spent(node, sale):
                del self.shipped[payment_id]
                self.losses += 1
                node.ctx.note(notes.Defrauded(self.losses, payment_id[:4], payment_id))
            elif not node.tree.is_active_id(sale.block, sale.height):
                self._has_reverted_payment = True

    def _is_double_spent(self, node: FullNode, sale: Sale) -> bool:
        """Return whether a conflicting transfer has used the payment's nonce on the active chain."""
        is_spent = node.tree.ledger.nonce(sale.payment.sender) > sale.payment.nonce
        return is_spent and not node.tree.is_active_id(sale.block, sale.height)
