"""The workload that all sides of the finality scenario share: the same payments at the same times."""

from array import array
from bisect import bisect_right
from collections.abc import Hashable
from functools import lru_cache
from typing import ClassVar, NamedTuple

from msgspec import field

from engine.base.bounded import Recent
from engine.base.duration import SECOND
from engine.base.streams import Stream
from engine.protocols.ledger import account_of
from scenarios.finality.protocol import former_names
from scenarios.hybrid.protocol.gadget import GadgetNode
from scenarios.pbft.protocol.client import Client as PbftClient
from scenarios.pbft.protocol.params import PbftParams
from scenarios.pbft.protocol.replica import Replica
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.protocol.wallet import Wallet

MAX_AMOUNT = 9
RECENT_PAYMENTS = 200  # shown in the main view


class Payment(NamedTuple):
    """A scheduled payment. `time` is in µs, and `payer` and `payee` are node ids. With PBFT, a client pays."""

    number: int
    time: int
    payer: int
    payee: int
    amount: int


class PaymentSchedule:
    """A reproducible Poisson sequence of `rate` payments per second among `nodes` nodes, generated on demand.

    A rewind can return to any payment, so all are kept. They are stored in arrays, at 11 bytes each.
    """

    def __init__(self, seed: int, rate: float, nodes: int) -> None:
        self._rng = Stream(seed, "payments")
        self._mean_gap_us = SECOND / rate
        self._nodes = nodes
        self._times = array("q")
        self._payers = array("B")
        self._payees = array("B")
        self._amounts = array("B")

    def recent_payments(self, time_us: int) -> list[Payment]:
        """Return the last `RECENT_PAYMENTS` payments scheduled up to `time_us`, oldest first."""
        self._generate_payments_until(time_us)
        end = bisect_right(self._times, time_us)
        return [self._payment_by_number(number) for number in range(max(0, end - RECENT_PAYMENTS), end)]

    def next_payment(self, after: int, payer: int | None = None) -> Payment:
        """Return the first payment numbered above `after`, optionally only among those of `payer`."""
        number = after + 1
        while True:
            while number >= len(self._times):
                self._generate_payments_until(self._times[-1] if self._times else 0)
            if payer in (None, self._payers[number]):
                return self._payment_by_number(number)
            number += 1

    def _payment_by_number(self, number: int) -> Payment:
        return Payment(number, self._times[number], self._payers[number], self._payees[number], self._amounts[number])

    def _generate_payments_until(self, time_us: int) -> None:
        """Generate payments until one falls after `time_us`."""
        rng = self._rng
        while not self._times or self._times[-1] <= time_us:
            time = (self._times[-1] if self._times else 0) + max(1, round(rng.exponential(self._mean_gap_us)))
            payer = rng.below(self._nodes)
            self._times.append(time)
            self._payers.append(payer)
            self._payees.append((payer + rng.between(1, self._nodes - 1)) % self._nodes)
            self._amounts.append(rng.between(1, MAX_AMOUNT))


@lru_cache(maxsize=8)
def payment_schedule(seed: int, rate: float, nodes: int) -> PaymentSchedule:
    """Return the schedule for these arguments, shared by all sides."""
    return PaymentSchedule(seed, rate, nodes)


class ScheduledWallet(Wallet):
    """A wallet that sends the scheduled payments of which its node is the payer."""

    last_payment: int = -1  # the number of its last scheduled payment
    transfer_ids: Recent[int, str] = field(default_factory=lambda: Recent(RECENT_PAYMENTS))  # by payment number

    def _next_payment(self, node: Miner) -> Payment:
        schedule = payment_schedule(node.ctx.seed, node.params.transactions, node.params.miners)
        return schedule.next_payment(self.last_payment, node.id)

    def on_restart(self, node: Miner) -> None:
        """Forget the position in the schedule, which `schedule_payment` finds from the time."""
        super().on_restart(node)
        self.last_payment = -1

    def schedule_payment(self, node: Miner) -> None:
        """Set the timer for the next payment, skipping those that fell due while the node was down."""
        if node.id < node.params.miners:
            now = node.ctx.true_time
            while (payment := self._next_payment(node)).time <= now:
                self.last_payment = payment.number
            node.ctx.set_timer("pay", payment.time - now)

    def make_scheduled_payment(self, node: Miner) -> None:
        payment = self._next_payment(node)
        nonce = self.signed_count
        self.last_payment = payment.number
        node.strategy.make_payment(node, self._accounts[payment.payee], payment.amount, 1)
        if self.signed_count > nonce:
            self.transfer_ids.put(payment.number, self.outbox[nonce].id)


class PayingMiner(Miner):
    """A miner with a `ScheduledWallet`."""

    wallet_class = ScheduledWallet
    wallet: ScheduledWallet
    renamed_attributes = former_names.PAYING_MINER


class PayingValidator(GadgetNode):
    """A node that mines and votes, with a `ScheduledWallet`."""

    wallet_class = ScheduledWallet
    wallet: ScheduledWallet
    renamed_attributes = former_names.PAYING_MINER


class Node(Replica):
    """A PBFT replica with the role `node`, so that selectors match it on every side."""


class Client(PbftClient):
    """A PBFT client. The first client submits every scheduled payment, in order."""

    durable: ClassVar[tuple[str, ...]] = (*PbftClient.durable, "last_payment", "request_timestamps")

    def __init__(self, params: PbftParams) -> None:
        super().__init__(params)
        self.last_payment = -1  # the number of the last submitted payment
        self.request_timestamps: Recent[int, int] = Recent(RECENT_PAYMENTS)  # by payment number

    @property
    def _next_payment(self) -> Payment:
        return payment_schedule(self.ctx.seed, self.params.rate, self.n).next_payment(self.last_payment)

    def schedule_next_request(self) -> None:
        if self.id > self.n:
            super().schedule_next_request()
        else:
            self.ctx.set_timer("ask", max(1, self._next_payment.time - self.ctx.true_time))

    def on_timer(self, name: Hashable) -> None:
        if name != "ask" or self.id > self.n:
            super().on_timer(name)
            return
        payment = self._next_payment
        self.last_payment = payment.number
        self.generated += 1
        self.submit(account_of(self.ctx.seed, self.ctx.name_of(payment.payee)), payment.amount)
        self.request_timestamps.put(payment.number, self.timestamp + len(self.backlog))
        self.schedule_next_request()

    renamed_attributes = former_names.CLIENT
