"""Views of a replicated state machine: the committed chain and the details of a block.

The chain has a second branch only if agreement is violated.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from typing import TYPE_CHECKING, Protocol

from msgspec import Struct

from engine.base.duration import SECOND
from engine.base.plural import plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view import Chain, ChainBlock, Tip, Words
from engine.protocols.ledger import account_of
from engine.protocols.quorums import highest_reached_by_quorum
from engine.protocols.replicated import GENESIS, Batch, Executed, Request, short_digest
from engine.runtime.topology.connectivity import reachability

if TYPE_CHECKING:
    from engine.simulation import Simulation

SHOWN_HEIGHTS = 400
SHOWN_TRANSFERS = 12
LABEL_DIGITS = 4  # hex digits in a block's label
Lines = list[tuple[str, Tone]]


class ChainReplica(Protocol):
    """An agent that executes blocks."""

    id: int
    name: str
    last_executed: int  # sequence number
    head: bytes  # id of the last executed block
    chain: list[Executed]  # the most recent blocks, without gaps


class ReplicaGroup(Struct):
    """The replicas of one state machine."""

    replicas: Sequence[ChainReplica]
    proposer: Callable[[int], int]  # maps a view to the id of its primary
    correct: Collection[int]  # ids of the replicas that decide which branch is canonical
    quorum: int  # a block that this many replicas have executed is final

    @property
    def highest_final_seq(self) -> int:
        """The highest sequence number that a quorum has executed."""
        return highest_reached_by_quorum([replica.last_executed for replica in self.replicas], self.quorum)


def execution_at(replica: ChainReplica, seq: int) -> Executed | None:
    """Return the replica's execution of `seq`, or None if that is not in its retained chain."""
    index = seq - replica.chain[0].block.seq if replica.chain else -1
    return replica.chain[index] if 0 <= index < len(replica.chain) else None


def chain_view(sim: Simulation, group: ReplicaGroup) -> Chain:
    """Return the most recent blocks that `group` has executed, and each replica's tip."""
    recent = _recent_executions(group.replicas)
    # Start above the highest gap, so that every block's parent is drawn.
    lowest = max([entry.block.seq for entry in recent.values() if entry.block.parent not in recent], default=1)
    shown = {block_id: entry for block_id, entry in recent.items() if entry.block.seq >= lowest}
    canonical = _canonical_branch(shown, [replica.head for replica in group.replicas if replica.id in group.correct])
    blocks = [ChainBlock(short_digest(GENESIS), "", 0, "0", "canonical", note="genesis")] if lowest <= 1 else []
    for entry in sorted(shown.values(), key=lambda entry: (entry.block.seq, entry.time)):
        blocks.append(_chain_block(sim, group, entry, is_canonical=entry.block.id in canonical))
    shown_ids = {block.id for block in blocks}
    tips = [tip for tip in _tips(sim, group.replicas) if tip.block in shown_ids]
    role = group.replicas[0].name.rpartition("-")[0] if group.replicas else ""
    return Chain("Committed chain", tuple(blocks), tuple(tips), final=group.highest_final_seq, role=role)


def _chain_block(sim: Simulation, group: ReplicaGroup, entry: Executed, *, is_canonical: bool) -> ChainBlock:
    block = entry.block
    primary = group.proposer(entry.view)
    executed_on = sum([replica.last_executed >= block.seq for replica in group.replicas])
    if not is_canonical:
        note = "agreement violated"
    elif executed_on < len(group.replicas):
        note = f"executed by {executed_on} of {len(group.replicas)}"
    else:
        note = ""
    return ChainBlock(
        id=block.name,
        parent=short_digest(block.parent),
        height=block.seq,
        label=block.name[:LABEL_DIGITS],
        status="canonical" if is_canonical else "stale",
        maker=primary,
        mark=_short_name(sim.names[primary]),
        note=note,
    )


def _tips(sim: Simulation, replicas: Sequence[ChainReplica]) -> list[Tip]:
    by_head: dict[str, list[ChainReplica]] = {}
    for replica in replicas:
        by_head.setdefault(short_digest(replica.head), []).append(replica)
    sides = _sides_of_tips(sim, by_head)
    return [
        Tip(
            head,
            tuple([replica.id for replica in followers]),
            tuple([_short_name(replica.name) for replica in followers]),
            group=sides.get(head, 0),
        )
        for head, followers in by_head.items()
    ]


def _sides_of_tips(sim: Simulation, by_head: dict[str, list[ChainReplica]]) -> dict[str, int]:
    """Return each tip's side of the partition, or {} if two sides share a tip, because no line then divides them."""
    if not sim.network.cuts:
        return {}
    reach = reachability(sim.present(), sim.topology, sim.network.cuts)  # a crashed replica keeps its side
    sides = {(head, reach.group_of(replica.id)) for head, followers in by_head.items() for replica in followers}
    return dict(sides) if len(sides) == len(by_head) else {}


def _short_name(name: str) -> str:
    return name if len(name) <= 3 else name.rpartition("-")[2][-3:]


def _recent_executions(replicas: Sequence[ChainReplica]) -> dict[bytes, Executed]:
    """Return the executions at the last `SHOWN_HEIGHTS` heights by block id, preferring the most advanced replica's."""
    top = max([replica.last_executed for replica in replicas])
    executions: dict[bytes, Executed] = {}
    for replica in sorted(replicas, key=lambda replica: -replica.last_executed):
        for entry in reversed(replica.chain):
            if entry.block.id in executions or entry.block.seq <= top - SHOWN_HEIGHTS:
                break
            executions[entry.block.id] = entry
    return executions


def _canonical_branch(executions: dict[bytes, Executed], heads: Sequence[bytes]) -> set[bytes]:
    """Return the block ids of the branch that contains the most `heads`. The longest branch wins a tie."""
    parents = {entry.block.parent for entry in executions.values()}
    best_rank = (-1, -1)
    best_branch: set[bytes] = set()
    for tip in [block_id for block_id in executions if block_id not in parents]:
        branch: set[bytes] = set()
        block_id = tip
        while block_id in executions:
            branch.add(block_id)
            block_id = executions[block_id].block.parent
        rank = (sum([head in branch for head in heads]), executions[tip].block.seq)
        if rank > best_rank:
            best_rank, best_branch = rank, branch
    return best_branch


def block_details(sim: Simulation, group: ReplicaGroup, key: str) -> Words | None:
    """Return the details of the block whose id starts with `key`, or None if no replica has such a block."""
    matches = [
        (replica, entry) for replica in group.replicas for entry in replica.chain if entry.block.name.startswith(key)
    ]
    if len(key) < LABEL_DIGITS or not matches:
        return None
    block = matches[0][1].block
    executions = [(replica, entry) for replica, entry in matches if entry.block == block]
    views = sorted({entry.view for _, entry in executions})
    primaries = ", ".join([f"{view} (primary {sim.names[group.proposer(view)]})" for view in views])
    is_final = len(executions) >= group.quorum or block.seq <= group.highest_final_seq
    status = f"final: executed on at least {group.quorum} replicas" if is_final else "not final yet"
    lines: Lines = [
        (f"seq {block.seq}, executed in view {primaries}", "accent"),
        (f"parent {short_digest(block.parent)}", "plain"),
        (f"batch digest {short_digest(block.digest)}", "plain"),
        (status, "good" if is_final else "warn"),
        *batch_lines(sim, block.batch),
        *[(f"{replica.name} at {entry.time / SECOND:.3f}s", "plain") for replica, entry in executions],
    ]
    return Words(f"block {block.name}", tuple(lines))


def batch_lines(sim: Simulation, batch: Batch) -> Lines:
    """Return one line for each request in `batch`, up to `SHOWN_TRANSFERS`."""
    if not batch:
        return [("null request (fills a gap in the sequence)", "dim")]
    lines: Lines = [
        (
            f"{sim.names[request.client]} request {request.timestamp}: "
            f"transfer {request.transfer.amount} to {payee_of(sim, request)}",
            "plain",
        )
        for request in batch[:SHOWN_TRANSFERS]
    ]
    omitted = len(batch) - SHOWN_TRANSFERS
    return [*lines, (f"and {omitted} more", "dim")] if omitted > 0 else lines


def summarize_requests(sim: Simulation, requests: Sequence[Request]) -> str:
    """Return a phrase such as `transfer 5 from c-1 to c-2` or `3 requests` for the new requests of a block."""
    if not requests:
        return "no new requests"
    if len(requests) > 1:
        return plural(len(requests), "request")
    [request] = requests
    return f"transfer {request.transfer.amount} from {sim.names[request.client]} to {payee_of(sim, request)}"


def payee_of(sim: Simulation, request: Request) -> str:
    """Return the name of the agent that a request pays, or the start of the address if no agent owns it."""
    address = request.transfer.to
    return next((name for name in sim.names if account_of(sim.seed, name) == address), address[:8])
