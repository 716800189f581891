"""Helpers that test one miner directly, or choose which miner finds each block."""

from typing import Any

from msgspec.structs import replace

from engine.declarations.misbehaviour import world_of
from engine.protocols.ledger import Transfer
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.pow.protocol.chain import Block, BlockRecord, Header, merkle_root_of, sampled_nonce, validate_block
from scenarios.pow.protocol.miner import Miner
from tests.support.handlers import agent_named, expire, receive, started_run

PEER = 0


def idle_miner(**params: Any) -> Any:
    """Return the miner with id 1 of four, at time 0. Mining is sampled, and no miner pays."""
    return started_run("pow", **{"miners": 4, "mining": "sampled", "transactions": 0, **params}).agents[1]


def child_of(node: Miner, parent: BlockRecord, *transfers: Transfer, miner: int = PEER, time: int = 0) -> BlockRecord:
    """Return a block on `parent` with a valid header. Its time is just after its parent's by default."""
    contents = parent.height + 1, miner, "", transfers
    header = Header(parent.id, merkle_root_of(*contents), time or parent.times[-1] + 1, parent.next_target, 0)
    record = validate_block(node.rules, parent, Block(replace(header, nonce=sampled_nonce(header)), *contents))
    assert isinstance(record, BlockRecord), record
    return record


def branch_on(node: Miner, parent: BlockRecord, count: int, miner: int = PEER) -> list[BlockRecord]:
    """Return `count` empty blocks that follow `parent`."""
    records = [parent]
    for _ in range(count):
        records.append(child_of(node, records[-1], miner=miner))
    return records[1:]


def receive_blocks(node: Miner, *records: BlockRecord) -> list[Any]:
    """Pass the blocks to `node`, and return what it sends."""
    return [sent for record in records for sent in receive(node, PEER, record.body)]


def payment_to(node: Miner, amount: int = 5, nonce: int = 0) -> Transfer:
    """Return a transfer from `PEER` to `node`."""
    return world_of(node).agents[PEER].sign_transfer(node.address, amount, 1, nonce)


def quiet_run(*commands: str, **params: Any) -> Simulation:
    """Return a recorded run of four equal miners after `commands`. Blocks are rare, and messages take 1 ms."""
    network = {"topology": "mesh", "relay": "direct", "latency": 0.001, "latency_model": "constant"}
    mining = {"miners": 4, "mining": "sampled", "interval": 600, "transactions": 0}
    sim = launch("pow", {**network, **mining, **params}, 1, record=True)
    sim.run(until=0)
    for command in commands:
        sim.apply(command)
    return sim


def mine_blocks(sim: Simulation, *numbers: int) -> None:
    """Make the miners with `numbers` in their names find a block in turn, and deliver the messages after each."""
    for number in numbers:
        expire(agent_named(sim, f"miner-{number}"), "find")
        sim.run(until=sim.seconds + 0.01)
