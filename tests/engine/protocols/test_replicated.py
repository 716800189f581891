"""The replicated service: at-most-once execution, the block chain and state transfer."""

from msgspec import Struct

from engine.protocols.ledger import Ledger, account_of, transfer
from engine.protocols.replicated import GENESIS, Bank, Batch, Executed, Request, make_block
from engine.protocols.signing import secret_key
from engine.protocols.wellformed import is_well_formed
from engine.simulation import Simulation
from engine.views.parts.replicated import ReplicaGroup, block_details, chain_view, execution_at, summarize_requests
from tests.support.engine import puppet_run

SEED = 1
ANNA, BEN = account_of(SEED, "p-1"), account_of(SEED, "p-2")


def request(timestamp: int, amount: int, nonce: int = 0) -> Request:
    return Request(transfer(secret_key(SEED, "p-1"), BEN, amount, 0, nonce), timestamp, 0)


def bank() -> Bank:
    return Bank(Ledger({ANNA: 10}))


def test_each_request_is_executed_once_and_in_order() -> None:
    mine, first, later = bank(), request(1, 3), request(3, 4, 1)
    assert list(mine.execute((first, later))) == [first, later]
    assert list(mine.execute((first, request(2, 1, 2), later))) == []
    assert (mine.last_timestamp(0), mine.last_timestamp(9)) == (3, -1)
    assert mine.ledger.balance(BEN) == 7


def test_a_transfer_without_funds_is_executed_as_refused() -> None:
    mine = bank()
    assert mine.execute((request(1, 99),))
    assert mine.replies[0][1].startswith("refused: insufficient funds (needs 99")
    assert mine.ledger.balance(ANNA) == 10


def test_a_snapshot_transfers_the_state() -> None:
    mine, other = bank(), Bank()
    mine.execute((request(1, 3),))
    state = mine.snapshot(1, GENESIS)
    assert is_well_formed(state)
    other.restore(state)
    assert other == mine
    assert other.snapshot(1, GENESIS).digest() == state.digest() != bank().snapshot(1, GENESIS).digest()


# --- views ------------------------------------------------------------------------------------------


class Replica(Struct):
    id: int
    name: str
    chain: list[Executed]

    @property
    def last_executed(self) -> int:
        return self.chain[-1].block.seq if self.chain else 0

    @property
    def head(self) -> bytes:
        return self.chain[-1].block.id if self.chain else GENESIS


def executed_chain(*batches: Batch) -> list[Executed]:
    chain: list[Executed] = []
    for seq, batch in enumerate(batches, 1):
        block = make_block(seq, chain[-1].block.id if chain else GENESIS, batch)
        chain.append(Executed(block, 0, 1000 * seq))
    return chain


def group(*chains: list[Executed]) -> tuple[Simulation, ReplicaGroup]:
    replicas = [Replica(at, f"p-{at + 1}", chain) for at, chain in enumerate(chains)]
    return puppet_run(4), ReplicaGroup(replicas, lambda view: view % 4, [one.id for one in replicas], 3)


ONE, TWO, THREE = (request(1, 1),), (request(2, 2, 1),), (request(2, 3, 1),)


def test_the_chain_shows_each_tip_and_the_final_height() -> None:
    sim, replicas = group(executed_chain(ONE, TWO), executed_chain(ONE, TWO), executed_chain(ONE), executed_chain())
    shown = chain_view(sim, replicas)
    assert [(block.height, block.status, block.note) for block in shown.blocks] == [
        (0, "canonical", "genesis"),
        (1, "canonical", "executed by 3 of 4"),
        (2, "canonical", "executed by 2 of 4"),
    ]
    assert [tip.agents for tip in shown.tips] == [(0, 1), (2,), (3,)]
    assert shown.final == replicas.highest_final_seq == 1


def test_a_fork_has_a_stale_branch() -> None:
    sim, replicas = group(executed_chain(ONE, TWO), executed_chain(ONE, TWO), executed_chain(ONE, THREE))
    stale = [block for block in chain_view(sim, replicas).blocks if block.status == "stale"]
    assert [(block.height, block.note) for block in stale] == [(2, "agreement violated")]


def test_a_block_is_found_by_a_prefix_of_its_id() -> None:
    sim, replicas = group(executed_chain(ONE, ()), executed_chain(ONE))
    first, second = (one.block for one in replicas.replicas[0].chain)
    words = block_details(sim, replicas, first.name[:6])
    assert words is not None and words.title == f"block {first.name}"
    assert ("p-1 request 1: transfer 1 to p-2", "plain") in words.lines and ("not final yet", "warn") in words.lines
    words = block_details(sim, replicas, second.name)
    assert words is not None and ("null request (fills a gap in the sequence)", "dim") in words.lines
    assert block_details(sim, replicas, "ffff" * 4) is None


def test_executions_are_found_by_sequence_number_and_requests_summarized() -> None:
    sim, replicas = group(executed_chain(ONE, TWO)[1:])
    replica = replicas.replicas[0]
    assert execution_at(replica, 1) is execution_at(replica, 3) is None
    assert execution_at(replica, 2) is replica.chain[0]
    assert [summarize_requests(sim, some) for some in ((), ONE, ONE + TWO)] == [
        "no new requests",
        "transfer 1 from p-1 to p-2",
        "2 requests",
    ]
