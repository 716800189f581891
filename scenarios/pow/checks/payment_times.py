"""Measures the time from a payment to its confirmation.

A reorg can revert a confirmation. The payment then loses its time, and waits again from the moment when it was sent.
"""

from collections.abc import Callable

from engine.base.duration import seconds
from scenarios.pow.protocol.confirmations import blocks_to_confirm
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.queries import cluster, counters
from scenarios.pow.queries.run import PowRun

UNCONFIRMED = "unconfirmed payments"  # a table of (payer, nonce, time sent), by the payment's number
CONFIRMED = "confirmed payments"  # the same, with the time of the confirmation
LAST_TIP = "tip of the confirmed payments"  # a table with one row: the block's id as a number, and its height
REMEMBERED_CONFIRMATIONS = 4_096

type IsConfirmed = Callable[[str, int], bool]
"""Says whether the payment with a sender's address and a nonce is confirmed."""


def open_payments(sim: PowRun) -> list[int]:
    """Return when each unconfirmed payment was sent (µs)."""
    return [sent for _, _, sent in sim.meters.tables.get(UNCONFIRMED, {}).values()]


def record_sent(sim: PowRun, payer: Miner) -> None:
    """Start the time of the payment that the wallet of `payer` has just signed."""
    nonce = next(reversed(payer.wallet.signed_at_height))
    sim.meters.tables.setdefault(UNCONFIRMED, {})[counters.PAYMENTS.add(sim)] = payer.id, nonce, sim.now


def record_confirmed(sim: PowRun, is_confirmed: IsConfirmed) -> None:
    """Record the time of each waiting payment that is now confirmed."""
    waiting, confirmed = sim.meters.tables.get(UNCONFIRMED, {}), sim.meters.tables.setdefault(CONFIRMED, {})
    for number, (payer, nonce, sent) in list(waiting.items()):
        if is_confirmed(cluster.miner(sim, payer).address, nonce):
            confirmed[number] = *waiting.pop(number), sim.now
            counters.PAYMENT_LATENCY.add(sim, seconds(sim.now - sent))
    while len(confirmed) > REMEMBERED_CONFIRMATIONS:
        del confirmed[next(iter(confirmed))]


def follow_canonical_chain(sim: PowRun, node: Miner) -> None:
    """Count the payments that the canonical chain confirms or reverts, now that `node` has a new tip."""
    tables = sim.meters.tables
    last_id, last_height = tables.get(LAST_TIP, {}).get(0, (0, 0))
    if UNCONFIRMED not in tables or int.from_bytes(node.tree.tip.id) == last_id:
        return
    chain = cluster.find_canonical_chain(sim)
    tables[LAST_TIP] = {0: (int.from_bytes(chain.tip.id), chain.tip.height)}
    tree = chain.miner.tree
    depth = tree.tip.height - chain.tip.height + blocks_to_confirm(sim.params.confirmations)
    shallow = {(one.sender, one.nonce) for record in tree.ancestors(tree.tip, depth) for one in record.body.transfers}

    def is_confirmed(address: str, nonce: int) -> bool:
        return nonce < tree.ledger.nonce(address) and (address, nonce) not in shallow

    if not chain.holds(last_id.to_bytes(len(chain.tip.id)), last_height):
        _reopen_reverted(sim, is_confirmed)
    record_confirmed(sim, is_confirmed)


def _reopen_reverted(sim: PowRun, is_confirmed: IsConfirmed) -> None:
    confirmed = sim.meters.tables.get(CONFIRMED, {})
    for number, (payer, nonce, sent, time) in list(confirmed.items()):
        if not is_confirmed(cluster.miner(sim, payer).address, nonce):
            del confirmed[number]
            sim.meters.tables[UNCONFIRMED][number] = payer, nonce, sent
            sim.meters.retract(counters.PAYMENT_LATENCY.name, seconds(time - sent), time)
