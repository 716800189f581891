"""Each proof-of-work invariant detects a faulty node, and no command makes an honest node violate one."""

import random
from contextlib import suppress
from typing import Any

import pytest
from msgspec.structs import replace

from engine.base.errors import CommandError
from engine.declarations.misbehaviour import world_of
from engine.protocols.ledger import Ledger, Transfer, transfer
from engine.protocols.signing import secret_key
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.pow.protocol.chain import (
    BLOCK_REWARD,
    INITIAL_BALANCE,
    Block,
    BlockRecord,
    Header,
    block_id_of,
    merkle_root_of,
    sampled_nonce,
    validate_block,
)
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.queries.cluster import miners
from scenarios.pow.scenario import ProofOfWork
from swarmscope import simulate
from tests.scenarios.pow.support import child_of, idle_miner, payment_to, receive_blocks
from tests.support.invariants import violations

QUICK: dict[str, Any] = {"bits": 6.0, "mining": "sampled", "miners": 4, "retarget": 0}


def agent(sim: Simulation, name: str) -> Miner:
    found = sim.agent(sim.ids[name])
    assert isinstance(found, Miner)
    return found


class Gullible(Miner):
    """A miner that accepts every block."""

    def on_block(self, sender: int, block: Block) -> None:
        parent = self.tree.records.get(block.header.parent)
        if parent is None or block_id_of(block.header) in self.tree.records:
            return
        found = validate_block(self.rules, parent, block)
        if isinstance(found, str):
            name = block_id_of(block.header)
            found = replace(
                parent,
                id=name,
                parent=parent.id,
                height=parent.height + 1,
                work=parent.work + 10**9,
                block=block,
                times=(*parent.times[-10:], block.header.time),
            )
        self.tree.add(found)
        self.adopt_tip(found)
        self.mine()


class WithGullible(ProofOfWork):
    def create(self, name: str, role: str) -> Miner:
        kind = Gullible if name == "miner-2" else Miner
        return self.create_miner(kind, name)


def test_valid_chain_names_a_node_that_follows_an_invalid_block() -> None:
    sim = simulate(WithGullible, params=QUICK, seed=1, script="at 1s byzantine miner-4 invalid-blocks", until=300)
    found = violations(sim)["valid-chain"]
    assert "miner-2 follows block" in found and ("simulated proof" in found or "Merkle root" in found)


def test_invalid_blocks_violate_no_invariant_on_honest_nodes() -> None:
    sim = simulate("pow", params=QUICK, seed=1, script="at 1s byzantine miner-4 invalid-blocks", until=300)
    assert violations(sim, "safety") == {}


def test_a_block_in_the_wrong_place_is_noticed() -> None:
    sim = simulate("pow", params=QUICK, seed=1, until=100)
    tree = agent(sim, "miner-2").tree
    tip = tree.tip
    tree.tip = tree.records[tip.id] = replace(tip, height=tip.height - 1)
    sim.note(1, "adopted", {})
    assert "miner-2 has block" in violations(sim)["valid-chain"]


def test_missing_history_is_noticed() -> None:
    sim = simulate("pow", params=QUICK, seed=1, until=200)
    node = agent(sim, "miner-2")
    sim.invariant_checker.memory["valid-chain"].clear()
    del node.tree.records[node.tree.active[2]]
    sim.note(1, "adopted", {})
    assert "lacks its ancestors" in violations(sim)["valid-chain"]


@pytest.mark.integration
def test_an_overdraft_is_noticed() -> None:
    sim = simulate("pow", params={**QUICK, "transactions": 2}, seed=1, until=100)
    one = agent(sim, "miner-2")
    one.tree.ledger.balances[one.address] = -(10**6)
    sim.run(until=160)
    assert (
        "negative balance on miner-2" in violations(sim)["no-overdraft"]
        or "has the balance -" in violations(sim)["no-overdraft"]
    )


def test_money_from_nowhere_is_noticed() -> None:
    sim = simulate("pow", params={**QUICK, "transactions": 2}, seed=1, until=100)
    node = agent(sim, "miner-3")
    node.tree.ledger.balances[node.address] += 5
    sim.run(until=160)
    assert "miner-3 counts" in violations(sim)["no-overdraft"]


def test_a_payment_that_is_in_a_chain_twice_is_noticed() -> None:
    sim = simulate("pow", params=QUICK, seed=1, until=100)
    node = agent(sim, "miner-2")
    paid = transfer(secret_key(1, "miner-2"), agent(sim, "miner-1").address, 5, 1, 0)
    for _ in range(2):
        tip = node.tree.tip
        block = tip.block
        assert block is not None
        contents = (tip.height + 1, 1, node.address, (paid,))
        header = replace(block.header, parent=tip.id, root=merkle_root_of(*contents), time=tip.times[-1] + 1)
        twice = BlockRecord(
            block_id_of(header),
            tip.id,
            tip.height + 1,
            tip.work + 1,
            tip.next_target,
            0,
            tip.times,
            1,
            Block(header, *contents),
        )
        node.tree.add(twice)
        node.tree.ledger.nonces.pop(node.address, None)  # it forgets what it has spent
        assert node.adopt_tip(twice)
    assert f"miner-2 has transaction {paid.id[:4]} in two blocks" in violations(sim)["spent-once"]


class Careless(Ledger):
    """A ledger that applies every transfer."""

    def problem(self, transfer: Transfer) -> str:
        return ""


def test_a_duplicate_payment_is_detected_below_the_tip_of_a_new_branch() -> None:
    sim = simulate("pow", params=QUICK, seed=1, until=100)
    one = agent(sim, "miner-2")
    paid = transfer(secret_key(1, "miner-2"), agent(sim, "miner-1").address, 5, 1, 0)
    parent = one.tree.tip
    assert parent.block is not None
    one.tree.ledger = Careless(one.tree.ledger.balances)
    for transfers in ((paid,), (), (paid,), ()):
        contents = (parent.height + 1, 1, one.address, transfers)
        header = replace(
            parent.block.header, parent=parent.id, root=merkle_root_of(*contents), time=parent.times[-1] + 1
        )
        parent = BlockRecord(
            block_id_of(header),
            parent.id,
            parent.height + 1,
            parent.work + 1,
            parent.next_target,
            0,
            parent.times,
            1,
            Block(header, *contents),
        )
        one.tree.add(parent)
    assert one.adopt_tip(parent), "four blocks at once"
    assert f"miner-2 has transaction {paid.id[:4]} in two blocks" in violations(sim)["spent-once"]


class Rich(Miner):
    """A miner that mints money for itself at each new tip."""

    def adopt_tip(self, record: BlockRecord) -> bool:
        self.tree.ledger.balances[self.address] += 1
        return super().adopt_tip(record)


class Stubborn(Miner):
    """A miner that follows only its own blocks."""

    def on_block(self, sender: int, block: Block) -> None:
        return


class WithOdd(ProofOfWork):
    odd: type[Miner] = Rich

    def create(self, name: str, role: str) -> Miner:
        kind = self.odd if name == "miner-2" else Miner
        return self.create_miner(kind, name)


class WithStubborn(WithOdd):
    odd = Stubborn


def test_no_overdraft_names_a_node_that_mints_money() -> None:
    sim = simulate(WithOdd, params={**QUICK, "transactions": 1}, seed=1, until=200)
    assert violations(sim)["no-overdraft"].split(": ", 1)[1].startswith("miner-2 counts ")


def test_one_chain_names_a_node_that_ignores_other_blocks() -> None:
    sim = simulate(WithStubborn, params=QUICK, seed=1, until=300)
    [detail] = [result["detail"] for result in sim.invariants() if result["name"] == "one-chain"]
    assert detail.startswith("2 tips: miner-2 has ")
    assert violations(sim, "safety") == {}


@pytest.mark.integration
def test_no_overdraft_accounts_for_burned_rewards() -> None:
    sim = simulate("pow", params={**QUICK, "transactions": 2}, seed=1, until=50)
    node = agent(sim, "miner-2")
    for _ in range(20):
        tip = node.tree.tip
        contents = (tip.height + 1, 1, "", node.strategy.select_transfers(node))
        header = Header(tip.id, merkle_root_of(*contents), tip.times[-1] + 1, tip.next_target, 0)
        node.on_block(0, Block(replace(header, nonce=sampled_nonce(header)), *contents))
        assert node.tree.tip.height == tip.height + 1
        sim.run(until=sim.seconds + 5)
    assert violations(sim, "safety") == {}
    lost = 4 * INITIAL_BALANCE + BLOCK_REWARD * node.tree.tip.height - node.tree.ledger.total
    assert lost >= 10 * BLOCK_REWARD
    node.tree.ledger.balances[node.address] -= 1
    sim.run(until=sim.seconds + 200)
    assert f"and {lost} burned" in violations(sim)["no-overdraft"]


def test_one_chain_names_the_minority() -> None:
    sim = simulate("pow", params=QUICK, seed=1, until=100)
    scenario = sim.scenario
    assert isinstance(scenario, ProofOfWork)
    while scenario.one_chain(sim):
        sim.run(events=1)
    node = agent(sim, "miner-3")
    node.adopt_tip(node.tree.records[node.tree.active[-3]])
    assert scenario.one_chain(sim).startswith("2 tips: miner-3 has ")
    sim.apply("partition miner-3 | miner-1,miner-2,miner-4")
    assert scenario.one_chain(sim) == "", "it cannot know"


def test_a_tie_at_the_end_of_the_run_is_not_a_violation() -> None:
    ties = 0
    for seed in (1, 3, 6):
        settings = {**QUICK, "miners": 8, "latency": 2.0, "latency_model": "constant", "relay": "direct", "blocks": 30}
        sim = simulate("pow", params={**settings, "transactions": 0}, seed=seed)
        ties += len({node.tree.tip.id for node in miners(sim)}) > 1
        assert sim.over and all(result["holds"] for result in sim.invariants())
    assert ties == 3


# --- random commands - ------------------------------------------------------------------------------


def random_command(draw: random.Random) -> str:
    who = [f"miner-{draw.randint(1, 7)}" for _ in range(3)]
    modes = ["honest", "selfish", "double-spender", "withholder", "invalid-blocks", "invalid-transactions"]
    return draw.choice(
        [
            f"crash {who[0]}",
            f"restart {who[0]}",
            f"restart {who[1]}",
            f"freeze {who[0]}",
            f"thaw {who[0]}",
            "join",
            f"leave {who[0]}",
            "partition miner-1,miner-2,miner-3 | miner-4,miner-5",
            "partition miner-1 > miner-2",
            "heal",
            "loss 30%",
            "loss 0%",
            "duplicate 20%",
            "reorder 20%",
            "latency 1s..4s",
            "latency default",
            f"skew {who[0]} +{draw.randint(0, 300)}s",
            f"skew {who[0]} -90s",
            f"skew {who[0]} +10%",
            f"slow {who[0]} {draw.randint(1, 9)}x",
            f"byzantine {who[0]} {draw.choice(modes)}",
            f"pay {who[0]} {who[1]} {draw.randint(1, 100)}",
            f"double-spend {who[0]} {who[1]} {draw.randint(1, 3)}",
            f"eclipse {who[0]} {who[1]}",
            f"release {who[0]}",
            f"hashpower {who[0]} {draw.choice([0, 0.1, 0.6])}",
        ]
    )


def try_command(sim: Simulation, command: str) -> None:
    """Apply `command` unless it is refused, as is a crash of a node that is already down."""
    with suppress(CommandError):
        sim.apply(command)


@pytest.mark.integration
@pytest.mark.parametrize("seed", range(6))
def test_no_command_makes_an_agent_fail_or_an_honest_one_break_a_rule(seed: int) -> None:
    draw = random.Random(seed)
    params = {
        "miners": 6,
        "bits": draw.choice([3, 6.5]),
        "retarget": draw.choice([0, 5]),
        "mining": ["real", "sampled"][seed % 2],
        "topology": draw.choice(["mesh", "ring", "star", "small-world"]),
        "relay": draw.choice(["inventory", "direct"]),
        "transactions": draw.choice([0, 1]),
        "latency": draw.choice([0, 0.05, 2]),
    }
    sim = launch("pow", params, seed)
    halfway = sim.checkpoint()
    for step in range(40):
        try_command(sim, random_command(draw))
        sim.run(until=sim.seconds + draw.choice([0.5, 3, 10, 30]))
        if step % 10 == 0:
            assert sim.scenario.stage(sim) and sim.scenario.metric_views(sim)
        if step == 20:
            halfway = sim.checkpoint()
    assert len(sim.commands) >= 15, "too many of the commands were refused"
    failed = [note for note in sim.trace.notes if note.kind in ("failed", "broken")]
    assert not failed and violations(sim, "safety") == {}
    again = launch("pow", params, seed)
    again.restore(halfway)
    for command in sim.commands[len(again.commands) :]:
        again.schedule(command)
    again.run_to(sim.now)
    assert again.digest == sim.digest and again.metrics() == sim.metrics()
    for node in list(miners(sim)):
        for command in ("byzantine {} honest", "restart {}", "thaw {}", "release {}", "skew {} +0s", "slow {} 1x"):
            try_command(sim, command.format(node.name))
    for command in ("heal", "loss 0%", "duplicate 0%", "reorder 0%", "latency 50ms"):
        try_command(sim, command)
    if params["topology"] == "star" and 0 in sim.lifecycle.left:
        return  # the hub has left, so the nodes are disconnected
    for node in miners(sim):
        if sim.lifecycle.is_alive(node.id):
            node.set_power(0.0)
    sim.run(until=sim.seconds + 3000)
    assert len({node.tree.tip.work for node in miners(sim) if sim.lifecycle.is_alive(node.id)}) == 1


def test_no_overdraft_names_the_payer_whose_balance_is_negative(monkeypatch: pytest.MonkeyPatch) -> None:
    node = idle_miner()
    payment = payment_to(node)
    monkeypatch.setattr(node, "tip_changed", lambda change: node.tree.ledger.balances.update({payment.sender: -3}))
    receive_blocks(node, child_of(node, node.tree.tip, payment))
    assert f"account {payment.sender[:6]} has the balance -3 on miner-2" in violations(world_of(node))["no-overdraft"]
