"""The details of a block: its status, its proof of work and its arrival times."""

from msgspec.structs import replace

from engine.declarations.misbehaviour import world_of
from engine.simulation import Simulation
from scenarios.pow.protocol.chain import Block, Header, block_id_of, merkle_root_of
from scenarios.pow.queries.cluster import miners
from scenarios.pow.screen.details import SHOWN_ARRIVALS, detail
from tests.scenarios.pow.support import PEER, idle_miner, mine_blocks, quiet_run
from tests.support.handlers import receive


def lines_of(sim: Simulation, block_id: bytes) -> list[str]:
    details = detail(sim, block_id.hex())
    assert details is not None
    return [text.strip() for text, _ in details.lines]


def test_the_genesis_block_has_no_proof_of_work_and_no_arrival_times() -> None:
    sim = quiet_run()
    lines = lines_of(sim, miners(sim)[0].tree.root.id)
    assert "The genesis block is not mined, so it need not meet the target." in lines
    assert "4 with no recorded arrival time" in lines


def test_a_block_without_proof_of_work_is_shown_as_invalid() -> None:
    node = idle_miner(mining="real", bits=8)
    contents = 1, PEER, "", ()
    header = Header(node.tree.tip.id, merkle_root_of(*contents), 1, node.tree.tip.next_target, 0)
    while block_id_of(header)[0] < 0x80:
        header = replace(header, nonce=header.nonce + 1)
    receive(node, PEER, Block(header, *contents))
    lines = lines_of(world_of(node), block_id_of(header))
    assert lines[0].startswith("invalid: ") and lines[-1] == "The hash exceeds the target."


def test_a_long_list_of_arrivals_ends_with_the_last_time() -> None:
    sim = quiet_run(miners=SHOWN_ARRIVALS + 2)
    mine_blocks(sim, 1)
    assert "… and 2 more, the last at 0.001s" in lines_of(sim, miners(sim)[0].tree.tip.id)


def test_a_pruned_block_that_a_departed_node_stores_is_not_called_stale() -> None:
    sim = quiet_run()
    mine_blocks(sim, 1)
    *remaining, departed = miners(sim)
    sim.apply("leave miner-4")
    mine_blocks(sim, 1)
    for node in remaining:
        node.prune(node.tree.tip)
    assert lines_of(sim, departed.tree.tip.id)[0] == "pruned: only nodes that have left still store it"
