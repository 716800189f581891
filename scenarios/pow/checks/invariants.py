"""The safety and liveness invariants of proof of work."""

from collections.abc import Iterator, Mapping
from typing import Any

from engine.base.bounded import Recent
from engine.base.plural import abbreviate_list
from engine.declarations.agent import Agent
from engine.declarations.decorators import durability, liveness, safety
from engine.declarations.scenario import Scenario
from engine.declarations.work import LONGEST_EXPONENTIAL, Harm, Work
from engine.runtime.trace.trace import Noted
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.chain import BLOCK_REWARD, INITIAL_BALANCE, MAX_BLOCK_TRANSFERS, short_id, validate_block
from scenarios.pow.protocol.confirmations import count_confirmations
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.protocol.params import PowParams
from scenarios.pow.protocol.tree import BlockTree
from scenarios.pow.queries import counters
from scenarios.pow.queries.cluster import blocks_behind, burned_reward, miner, miners, pruned_totals, total_hash_power
from scenarios.pow.queries.forks import fork_length, latest_forks, public_chain
from scenarios.pow.queries.propagation import open_deliveries
from scenarios.pow.queries.run import PowRun

MAX_WAIT_BLOCKS = 20  # a funded transaction must be mined within this many blocks, unless they are full
DOUBLE_SPENDS = ("double spend", "succeeded")  # the noun and the verb of a harm
MISSED_BLOCKS = ("block", "missed by an eclipsed node")


def measure_work(sim: PowRun) -> Work:
    """Count the blocks of the public chain. Miners have work until the block limit."""
    height, waiting = public_chain(sim).tip.height, 0 if sim.scenario.is_enough(sim) else None
    gap = LONGEST_EXPONENTIAL * sim.params.interval
    harms, forks, length = count_harms(sim), latest_forks(sim), fork_length(sim)
    return Work(
        "block",
        "added to the chain",
        height,
        waiting,
        gap,
        harms,
        counters.PROPAGATION.name,
        forks,
        fork_length=length,
        hash_power=total_hash_power(sim),
        interval=counters.BLOCK_INTERVAL.name,
        open_arrivals=open_deliveries,
        done_labels=("blocks added to the chain", "blocks added", "blocks"),
        delay_labels=("propagation time", "propagation", "delay"),
    )


def count_harms(sim: PowRun) -> tuple[Harm, ...]:
    """Count the frauds, and the blocks that eclipsed nodes have missed or that were reverted.

    Healthy runs fork too, so each reverted block has the start of its fork.
    """
    forks = tuple([start for (start,) in sim.meters.tables.get(counters.REVERTED_BLOCKS.name, {}).values()])
    missing = sum([blocks_behind(sim, node) for node in miners(sim) if node.eclipsed_by])
    return (
        Harm(*DOUBLE_SPENDS, counters.FRAUDS.value(sim), is_fraud=True),
        Harm(*MISSED_BLOCKS, counters.MISSED_IN_ECLIPSE.value(sim) + missing),
        Harm("block", "reverted", counters.REVERTED_BLOCKS.value(sim), origins=forks),
    )


class PowInvariants(Scenario):
    """The invariants of `ProofOfWork`."""

    params: PowParams

    @safety(notes.Adopted)
    def valid_chain(self, sim: PowRun, noted: Noted[notes.Adopted], memory: dict[str, Any]) -> str:
        """every block on an honest node's chain is valid"""
        node = miner(sim, noted.agent)
        tree = node.tree
        record = tree.tip
        _reset_after_pruning(memory, tree)
        checked: Recent[bytes, Any] = memory.setdefault("checked", Recent(4_096))
        while record.height > tree.root.height and checked.get(record.id) is not record:
            parent = tree.records.get(record.parent)
            if parent is None or record.block is None:
                return f"{node.name} follows block {short_id(record.id)} but lacks its ancestors"
            result = validate_block(node.rules, parent, record.block)
            if isinstance(result, str):
                return f"{node.name} follows block {short_id(record.id)}: {result}"
            if result.id != record.id or not tree.is_active(record):
                return f"{node.name} has block {short_id(record.id)} at the wrong position"
            checked.put(record.id, record)
            record = parent
        return ""

    @safety(notes.Adopted)
    def no_overdraft(self, sim: PowRun, noted: Noted[notes.Adopted], memory: dict[str, Any]) -> str:
        """on every honest node's chain, no balance is negative and the balances add up to the money minted"""
        node = miner(sim, noted.agent)
        balances = node.tree.ledger.balances
        tip = node.tree.tip
        touched = [transfer.sender for transfer in tip.body.transfers]
        for address in touched:
            if balances.get(address, 0) < 0:
                return f"account {address[:6]} has the balance {balances[address]} on {node.name}"
        if not (touched or tip.height % 16 == 0) or not balances:
            return ""
        if min(balances.values()) < 0:
            return f"an account has a negative balance on {node.name}"
        minted = self.params.miners * INITIAL_BALANCE + tip.height * BLOCK_REWARD
        total = sum(balances.values())
        _reset_after_pruning(memory, node.tree)
        burned = _burned_amount(sim, node.tree, memory.setdefault("burned", Recent(4_096)))
        if total == minted - burned:
            return ""
        and_burned = f" and {burned} burned" if burned else ""
        return f"{node.name} counts {total} in all accounts, but {minted} were minted{and_burned}"

    @safety(notes.Adopted)
    def spent_once(self, sim: PowRun, noted: Noted[notes.Adopted], memory: dict[str, Any]) -> str:
        """no chain contains two transactions with the same payer and nonce"""
        tree = miner(sim, noted.agent).tree
        _reset_after_pruning(memory, tree)
        seen: Recent[bytes, None] = memory.setdefault("blocks", Recent(4_096))
        spent: Recent[tuple[str, int], dict[bytes, int]] = memory.setdefault("spent", Recent(20_000))
        for block_id in _new_blocks(tree, seen):
            record = tree.records[block_id]
            seen.put(block_id, None)
            for transfer in record.body.transfers:
                places = spent.get((transfer.sender, transfer.nonce), {})
                if any(tree.is_active_id(other, height) for other, height in places.items()):
                    return f"{sim.names[noted.agent]} has transaction {transfer.id[:4]} in two blocks of its chain"
                spent.put((transfer.sender, transfer.nonce), {**places, block_id: record.height})
        return ""

    @safety(notes.Adopted)
    def ledgers_agree(self, sim: PowRun, noted: Noted[notes.Adopted], memory: dict[Any, Any]) -> str:
        """nodes with the same tip have the same balances and nonces, whichever reorgs they went through"""
        node = miner(sim, noted.agent)
        other = miner(sim, memory.get("previous", node.id))
        memory["previous"] = node.id
        ledger, other_ledger = node.tree.ledger, other.tree.ledger
        if node.tree.tip.id != other.tree.tip.id or (
            ledger.balances == other_ledger.balances and ledger.nonces == other_ledger.nonces
        ):
            return ""
        return f"{node.name} and {other.name} have different accounts after block {short_id(node.tree.tip.id)}"

    @safety(notes.Shipped)
    def ships_when_confirmed(self, sim: PowRun, noted: Noted[notes.Shipped], memory: dict[Any, Any]) -> str:
        """a merchant ships only when its own chain has the payment, with the confirmations that it waits for"""
        node = miner(sim, noted.agent)
        sale = next(reversed(node.merchant.shipped.values()))
        is_active = node.tree.is_active_id(sale.block, sale.height)
        confirmations = count_confirmations(sale.height, node.tree.tip.height) if is_active else 0
        if confirmations >= max(1, sale.confirmations):
            return ""
        return f"{node.name} ships after {confirmations} of {sale.confirmations} confirmations"

    @durability
    def state_is_durable(self, sim: PowRun, agent: Agent) -> Iterator[str]:
        """a node keeps its chain, its unconfirmed transactions and its sales in a crash"""
        assert isinstance(agent, Miner)
        if agent.tree.tip.height:
            yield f"its tip {short_id(agent.tree.tip.id)}"
        yield from [f"its transaction {transfer.id[:4]}" for transfer in agent.wallet.outbox.values()]
        yield from [
            f"the sale {payment[:4]}"
            for payment in (*agent.merchant.orders, *agent.merchant.sales, *agent.merchant.shipped)
        ]

    @liveness(work=measure_work)
    def one_chain(self, sim: PowRun) -> str:
        """eventually, honest nodes that can reach each other have the same tip"""
        honest = [
            node
            for node in miners(sim)
            if sim.is_up(node.id) and node.mode in ("honest", "invalid-transactions") and not node.eclipsed_by
        ]
        blocks = {node.tree.tip.id: node.tree.tip for node in honest}
        if len(blocks) < 2:
            return ""
        reach = sim.reachability()
        groups: dict[int, dict[bytes, list[str]]] = {}
        for node in honest:
            groups.setdefault(reach.group_of(node.id), {}).setdefault(node.tree.tip.id, []).append(node.name)
        for tips in groups.values():
            # After the last block, tips of equal rank can remain, because only another block would decide between them.
            ranks = {self.params.fork_choice.rank(blocks[tip_id]) for tip_id in tips}
            if len(tips) > 1 and not (self.is_enough(sim) and len(ranks) == 1):
                tip_id, minority = min(tips.items(), key=lambda item: (len(item[1]), item[0]))
                have = "has" if len(minority) == 1 else "have"
                return (
                    f"{len(tips)} tips: {abbreviate_list(minority)} {have} {short_id(tip_id)}, unlike the other nodes"
                )
        return ""

    @liveness
    def paid(self, sim: PowRun) -> str:
        """eventually, every funded transaction of an honest node is on that node's chain"""
        for node in miners(sim):
            if node.mode != "honest" or node.eclipsed_by or not sim.is_up(node.id):
                continue
            tree = node.tree
            address = node.address
            nonce = tree.ledger.nonce(address)
            waited = tree.tip.height - node.wallet.signed_at_height.get(nonce, 0)
            if self.is_enough(sim) and node.reorgs and (joined := tree.records.get(node.reorgs[-1].joined)):
                # The last reorg may have reverted it, and after the block limit no block can confirm it again.
                waited = min(waited, tree.tip.height - joined.height)
            if nonce >= node.wallet.signed_count or waited <= MAX_WAIT_BLOCKS:
                continue
            transfer = node.wallet.outbox.get(nonce)
            if transfer is None or (
                tree.ledger.balance(address) >= transfer.amount + transfer.fee and _had_room_for_transfer(tree)
            ):
                signed = f"{node.name} signed {node.wallet.signed_count} transactions"
                return f"{signed}; number {nonce + 1} is unconfirmed after {waited} blocks"
        return ""


def _reset_after_pruning(memory: dict[str, Any], tree: BlockTree) -> None:
    """Clear an invariant's `memory` if blocks were pruned since its last check. It then reads the rest again."""
    if memory.get("root", 0) != tree.root.height:
        memory.clear()
        memory["root"] = tree.root.height


def _new_blocks(tree: BlockTree, known: Mapping[bytes, object]) -> list[bytes]:
    """Return the ids of the active blocks after the last one in `known`, oldest first."""
    fresh = []
    for block_id in reversed(tree.active):
        if block_id in known:
            break
        fresh.append(block_id)
    return fresh[::-1]


def _burned_amount(sim: PowRun, tree: BlockTree, cache: Recent[bytes, int]) -> int:
    """Return the rewards and fees of the active blocks that have no reward address."""
    fresh = _new_blocks(tree, cache)
    burned = cache[tree.active[-1 - len(fresh)]] if len(fresh) < len(tree.active) else pruned_totals(sim).burned
    for block_id in fresh:
        burned += burned_reward(tree.records[block_id])
        cache.put(block_id, burned)
    return burned


def _had_room_for_transfer(tree: BlockTree) -> bool:
    """Return whether any of the last `MAX_WAIT_BLOCKS` blocks had room for another transfer."""
    return any(
        len(tree.records[block_id].body.transfers) < MAX_BLOCK_TRANSFERS for block_id in tree.active[-MAX_WAIT_BLOCKS:]
    )
