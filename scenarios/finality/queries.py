"""The state of each payment in each node's ledger, for the three sides of the finality scenario."""

from collections.abc import Sequence
from typing import NamedTuple

from engine.declarations.decorators import one_of
from engine.simulation import Simulation
from engine.views.memoize import memoize
from scenarios.finality.protocol.payments import Client, PayingMiner, PayingValidator, Payment, payment_schedule
from scenarios.hybrid.protocol.node import Node
from scenarios.pbft.queries import cluster
from scenarios.pow.protocol.confirmations import count_confirmations
from scenarios.pow.protocol.miner import Miner

NEVER_SENT, PENDING, IN_BLOCK, SETTLED, REVERTED, REINCLUDED, RESETTLED = range(7)


class PaymentStates(NamedTuple):
    """The states of the recent payments on one side.

    Attributes:
        times: When each payment was due, in µs.
        rows: For each node, the state of each payment.
        majority: The most common state of each payment across the running nodes, or across all if none runs.
            Of equally common states, it is the furthest.
        reverted: The number of payments that any node has reverted after they had settled.
    """

    times: tuple[int, ...]
    rows: tuple[bytes, ...]
    majority: list[int]
    reverted: int

    def times_in(self, *states: int) -> list[int]:
        """Return the times of the payments that most nodes have in one of `states`, oldest first."""
        return [time for time, state in zip(self.times, self.majority, strict=True) if state in states]


@memoize()
def chain_states(sim: Simulation) -> PaymentStates:
    """Return the payment states on a chain. A payment settles by confirmations or, with Casper FFG, by finality."""
    payments = payment_schedule(sim.seed, sim.params.transactions, sim.params.miners).recent_payments(sim.now)
    nodes = [agent for agent in sim.agents[: sim.params.miners] if isinstance(agent, (PayingMiner, PayingValidator))]
    transfer_ids = [nodes[payment.payer].wallet.transfer_ids.get(payment.number, "") for payment in payments]
    rows = []
    ever_reverted: set[str] = set()
    for node in nodes:
        depths = _confirmation_depths(node, payments[0].time if payments else 0)
        # A Casper FFG node never leaves a block that it has finalized, so its reorgs revert no settled payment.
        reverted = set() if isinstance(node, Node) else _reverted_transfers(node, sim.params.confirmations)
        ever_reverted |= reverted.intersection(transfer_ids)
        required = sim.params.confirmations
        if isinstance(node, Node):
            required = count_confirmations(node.final.height, node.tree.tip.height)
        states = [
            _payment_state(depths.get(transfer_id, 0), required, transfer_id in reverted) if transfer_id else NEVER_SENT
            for transfer_id in transfer_ids
        ]
        rows.append(bytes(states))
    return _with_majority(sim, payments, rows, len(ever_reverted))


def has_settled_payment(sim: Simulation) -> bool:
    """Return whether most nodes have settled a recent payment. Only proof of work is asked."""
    return not isinstance(sim.agents[0], PayingMiner) or SETTLED in chain_states(sim).majority


def has_each_branch_settled(sim: Simulation) -> bool:
    """Return whether each node has settled a payment that another has in no block. Only proof of work is asked."""
    rows = chain_states(sim).rows if isinstance(sim.agents[0], PayingMiner) else ()
    disputed = [number for number, states in enumerate(zip(*rows, strict=True)) if PENDING in states]
    return all(any(row[number] == SETTLED for number in disputed) for row in rows)


def count_reverted_since(sim: Simulation, since: int) -> int:
    """Return the number of settled payments that proof of work has reverted on any node from `since` (µs) on."""
    nodes = [agent for agent in sim.agents if isinstance(agent, PayingMiner)]
    return len({one for node in nodes for one in _reverted_transfers(node, sim.params.confirmations, since)})


def _payment_state(depth: int, required: int, was_reverted: bool) -> int:
    """Return the state of a sent payment that has `depth` of the `required` confirmations."""
    if depth >= max(1, required):
        return RESETTLED if was_reverted else SETTLED
    if not depth:
        return REVERTED if was_reverted else PENDING
    return REINCLUDED if was_reverted else IN_BLOCK


@memoize()
def pbft_states(sim: Simulation) -> PaymentStates:
    """Return the payment states under PBFT, where a payment is pending until it is executed."""
    payments = payment_schedule(sim.seed, sim.params.rate, sim.params.replicas).recent_payments(sim.now)
    client = one_of(Client, sim, sim.params.replicas)
    timestamps = [client.request_timestamps.get(payment.number, 1 << 60) for payment in payments]
    last_executed = [replica.bank.last_timestamp(client.id) for replica in cluster.replicas(sim)]
    rows = [bytes([SETTLED if timestamp <= last else PENDING for timestamp in timestamps]) for last in last_executed]
    return _with_majority(sim, payments, rows, 0)


def was_payment_due(sim: Simulation, start: int, end: int) -> bool:
    """Return whether a payment of the PBFT side fell due from `start` on, and at least a timeout before `end` (µs)."""
    payments = payment_schedule(sim.seed, sim.params.rate, sim.params.replicas).recent_payments(end)
    return any(start <= payment.time <= end - sim.params.timeout_us for payment in payments)


def _with_majority(sim: Simulation, payments: Sequence[Payment], rows: Sequence[bytes], reverted: int) -> PaymentStates:
    running = [row for node, row in enumerate(rows) if sim.is_up(node)] or rows
    majority = [max(sorted(set(column), reverse=True), key=column.count) for column in zip(*running, strict=True)]
    return PaymentStates(tuple([payment.time for payment in payments]), tuple(rows), majority, reverted)


def _confirmation_depths(node: Miner, since: int) -> dict[str, int]:
    """Return the confirmations of each transfer in the node's active blocks from the time `since` (µs) on."""
    tree = node.tree
    depths: dict[str, int] = {}
    for block_id in reversed(tree.active):
        record = tree.records[block_id]
        if record.times[-1] < since:
            break
        for transfer in record.body.transfers:
            depths[transfer.id] = count_confirmations(record.height, tree.tip.height)
    return depths


def _reverted_transfers(node: Miner, confirmations: int, since: int = 0) -> set[str]:
    """Return the ids of the transfers that had at least `confirmations` when a recent reorg reverted their block.

    Reorgs before the time `since` (µs) are left out.
    """
    transfer_ids: set[str] = set()
    for reorg in node.reorgs:
        if reorg.time >= since and (left := node.tree.records.get(reorg.left)):
            for record in node.tree.ancestors(left, reorg.depth):
                if count_confirmations(record.height, left.height) >= confirmations:
                    transfer_ids.update([transfer.id for transfer in record.body.transfers])
    return transfer_ids
