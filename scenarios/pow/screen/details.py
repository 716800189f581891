"""The details of a selected block or miner."""

from collections import Counter
from collections.abc import Iterator

from engine.base.duration import SECOND
from engine.base.plural import abbreviate_list, plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view import (
    Words,
)
from engine.protocols.ledger import account_of
from scenarios.pow.protocol.chain import BLOCK_REWARD, ID_SIZE, Block, decode_target, expected_hashes, short_id
from scenarios.pow.protocol.confirmations import count_confirmations
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.queries import cluster
from scenarios.pow.queries.run import PowRun

SHOWN_TRANSFERS = 8
SHOWN_ARRIVALS = 12


def detail(sim: PowRun, key: str) -> Words | None:
    """Return the details of the miner named `key`, or of the block whose hex id ends with `key`, or None.

    For a name such as `payment b147c09a`, say where the nodes have the transaction whose id begins with those digits.
    """
    word, _, digits = key.partition(" ")
    if word == "payment" and digits:
        return Words(key, (_payment_state(sim, digits),))
    if key in sim.ids:
        return _miner_details(sim, cluster.miner(sim, sim.ids[key]))
    block_id = _resolve_block_id(sim, key)
    for node in cluster.miners(sim):
        if block_id in node.tree.records:
            record = node.tree.records[block_id]
            return _block_details(sim, block_id, record.body, record.height)
    for node in cluster.miners(sim):
        rejected = node.invalid_blocks.get(block_id) or node.mutated_blocks.get(block_id)
        if rejected:
            return _block_details(sim, block_id, rejected[0], rejected[0].height, rejected[1])
    return None


def _payment_state(sim: PowRun, digits: str) -> tuple[str, Tone]:
    """Count the live nodes that have a payment in each block of their active chain, or in their mempool."""
    nodes = cluster.live_miners(sim)
    records = {record.id: record for node in nodes for record in node.tree.records.values()}
    blocks = [one for one in records.values() if any(tx.id.startswith(digits) for tx in one.body.transfers)]
    places: Counter[str] = Counter()
    confirmed, lacking = 0, []
    for node in nodes:
        if block := next((one for one in blocks if node.tree.is_active_id(one.id, one.height)), None):
            places[f"in block {short_id(block.id)} at height {block.height}"] += 1
            confirmed += 1
        elif any(transfer_id.startswith(digits) for transfer_id in node.mempool.waiting):
            places["unconfirmed, in the mempool"] += 1
        else:
            lacking.append(node.name)
    if not places:
        is_pruned = any(node.tree.root.height for node in nodes)
        return f"in no live node's mempool or {'unpruned ' if is_pruned else ''}chain", "bad"
    counts = [f"{place} on {count} of {plural(len(nodes), 'live node')}" for place, count in places.most_common()]
    counts += [f"missing at {abbreviate_list(lacking, 4)}"] if lacking else []
    return "; ".join(counts), "good" if confirmed == len(nodes) else "warn"


def _resolve_block_id(sim: PowRun, key: str) -> bytes:
    """Return the id of the newest block whose hex id ends with `key`, or b"" if there is none."""
    try:
        ending = bytes.fromhex(key)
    except ValueError:
        return b""
    if not ending or len(ending) == ID_SIZE:
        return ending
    return next((block.id for block in reversed(cluster.found_blocks(sim)) if block.id.endswith(ending)), b"")


def _block_status(sim: PowRun, block_id: bytes, height: int, mined: cluster.FoundBlock | None) -> tuple[str, Tone]:
    canonical = cluster.canonical_chain(sim)
    if mined and mined.hidden:
        return "private: not published by its miner", "warn"
    if height < canonical.miner.tree.root.height:
        return "pruned: only nodes that have left still store it", "dim"
    if canonical.holds(block_id, height):
        return f"canonical, {plural(count_confirmations(height, canonical.tip.height), 'confirmation')}", "good"
    return "stale: not on the canonical chain", "dim"


def _block_details(sim: PowRun, block_id: bytes, block: Block, height: int, rejection: str = "") -> Words:
    header = block.header
    mined = next((other for other in cluster.found_blocks(sim) if other.id == block_id), None)
    mined_at = f", mined at {mined.time / SECOND:.3f}s" if mined else ""
    fees = sum(transfer.fee for transfer in block.transfers)
    summary: list[tuple[str, Tone]] = [
        (f"invalid: {rejection}", "bad") if rejection else _block_status(sim, block_id, height, mined),
        (f"miner  {sim.name_of(block.miner) or 'none'}{mined_at}; timestamp {header.time / SECOND:.3f}s", "plain"),
    ]
    contents: list[tuple[str, Tone]] = [
        *_arrival_lines(sim, block_id, mined),
        (f"{plural(len(block.transfers), 'transaction')}, {fees} in fees, reward {BLOCK_REWARD}", "accent"),
        *_transfer_lines(sim, block),
    ]
    proof = list(_proof_lines(sim, block_id, block))
    blank: tuple[str, Tone] = "", "plain"
    return Words(
        f"block {short_id(block_id)} at height {height}",
        (*summary, *contents, *proof),
        dialog_lines=(*summary, blank, *proof, blank, *contents),
    )


def _proof_lines(sim: PowRun, block_id: bytes, block: Block) -> Iterator[tuple[str, Tone]]:
    """Yield the proof of work. The hash is above the target, so that their digits can be compared."""
    header = block.header
    target = decode_target(header.target)
    yield f"parent {header.parent.hex()}", "plain"
    yield f"nonce  {header.nonce}", "plain"
    yield f"hash   {block_id.hex()}", "accent"
    yield f"target {target:0{2 * ID_SIZE}x}", "plain"
    if not block.height:
        yield "The genesis block is not mined, so it need not meet the target.", "dim"
    elif sim.params.mining == "sampled":
        yield "Mining is sampled: the nonce is a placeholder, and the hash need not meet the target.", "dim"
    elif int.from_bytes(block_id, "big") <= target:
        yield f"The hash meets the target, as one in {expected_hashes(header.target):,} does.", "good"
    else:
        yield "The hash exceeds the target.", "bad"


def _transfer_lines(sim: PowRun, block: Block) -> Iterator[tuple[str, Tone]]:
    names = {account_of(sim.seed, name): name for name in sim.names}
    for transfer in block.transfers[:SHOWN_TRANSFERS]:
        payer = names.get(transfer.sender, transfer.sender[:6])
        payee = names.get(transfer.to, transfer.to[:6])
        yield f"  {transfer.id[:4]} {payer} pays {transfer.amount} to {payee}, fee {transfer.fee}", "plain"
    if len(block.transfers) > SHOWN_TRANSFERS:
        yield f"  … and {len(block.transfers) - SHOWN_TRANSFERS} more", "dim"


def _arrival_lines(sim: PowRun, block_id: bytes, mined: cluster.FoundBlock | None) -> Iterator[tuple[str, Tone]]:
    """Yield lines that list the nodes that have a block, and when it reached each."""
    holders = [node for node in cluster.miners(sim) if block_id in node.tree.records]
    yield f"stored by {len(holders)} of {len(sim.agents)} nodes", "accent"
    timed = sorted((node.arrivals[block_id], node.id, node.name) for node in holders if block_id in node.arrivals)
    for time, _, name in timed[:SHOWN_ARRIVALS]:
        after = f", {(time - mined.time) / SECOND:.3f}s after mining" if mined and time > mined.time else ""
        yield f"  {name} at {time / SECOND:.3f}s{after}", "plain"
    if len(timed) > SHOWN_ARRIVALS:
        yield f"  … and {len(timed) - SHOWN_ARRIVALS} more, the last at {timed[-1][0] / SECOND:.3f}s", "dim"
    if len(timed) < len(holders):
        yield f"  {len(holders) - len(timed)} with no recorded arrival time", "dim"


def _miner_details(sim: PowRun, node: Miner) -> Words:
    ledger = node.tree.ledger
    address = node.address
    tip = node.tree.tip
    lines = [
        f"address {address}",
        f"balance {ledger.balance(address):,} on its own chain",
        f"{ledger.nonce(address)} own transactions mined, {len(node.wallet.outbox)} pending",
        f"tip {short_id(tip.id)} at height {tip.height}",
        f"{plural(cluster.mined_count(sim, node), 'block')} mined with {round(node.hashes_done()):,} hashes",
    ]
    if sim.is_up(node.id):
        lines.append(
            f"{len(node.orphans)} orphans, {len(node.downloader.pending_headers)} blocks to download, "
            f"{len(node.mempool)} transactions in the mempool"
        )
    return Words(node.name, tuple([(line, "plain") for line in lines]))
