"""Attacks on proof of work, and their limits."""

from typing import Any

import pytest

from engine.base.errors import CommandError
from engine.declarations.misbehaviour import world_of
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.pow.checks.faults import DoubleSpender, double_spenders, give_up_deficit
from scenarios.pow.protocol.chain import BLOCK_REWARD, INITIAL_BALANCE
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.queries.cluster import attackers, block_counts, canonical_chain, miners
from swarmscope import simulate
from tests.scenarios.pow.support import child_of, idle_miner, mine_blocks, quiet_run, receive_blocks
from tests.support.handlers import expire

QUICK = {"bits": 6.0, "transactions": 0.0, "retarget": 0}
FLAT = {**QUICK, "mining": "sampled", "relay": "direct", "topology": "mesh", "latency": 0.0}


def play(until: float | None = None, seed: int = 1, script: str = "", **params: Any) -> Simulation:
    return simulate("pow", params={**QUICK, **params}, seed=seed, until=until, script=script)


def agent(sim: Simulation, name: str) -> Miner:
    found = sim.agent(sim.ids[name])
    assert isinstance(found, Miner)
    return found


def notes(sim: Simulation, kind: str) -> list[Any]:
    return [note.data for note in sim.trace.notes if note.kind == kind]


def is_safe(sim: Simulation) -> bool:
    return not notes(sim, "failed") and all(
        result["holds"] for result in sim.invariants() if result["kind"] == "safety"
    )


# --- selfish mining ---------------------------------------------------------------------------------


@pytest.mark.integration
def test_a_selfish_miner_keeps_its_blocks_private() -> None:
    sim = play(2000, **FLAT, attacker="selfish", attacker_share=0.4)
    attacker = agent(sim, "miner-8")
    while not attacker.hidden:
        sim.run(events=1)
    others = [node for node in miners(sim) if node is not attacker]
    assert not any(name in node.tree.records for name in attacker.hidden for node in others)
    assert canonical_chain(sim).tip.id != attacker.tree.tip.id
    assert notes(sim, "revealed") and attackers(sim) == [attacker.id]
    assert is_safe(sim)


@pytest.mark.integration
def test_a_tie_divides_the_honest_miners_by_gamma() -> None:
    for gamma, share in ((0.0, 0.0), (1.0, 1.0)):
        sim = play(**FLAT, attacker="selfish", attacker_share=0.3, gamma=gamma, blocks=300)
        attacker = agent(sim, "miner-8")
        followed = [
            record
            for record in canonical_chain(sim).miner.tree.records.values()
            if record.block is not None
            and record.block.miner == attacker.id
            and canonical_chain(sim).holds(record.id, record.height)
        ]
        rivals = block_counts(sim).forked
        assert rivals > 20 and followed
        gone = [
            name for name, (_, height) in attacker.mined_blocks.items() if not canonical_chain(sim).holds(name, height)
        ]
        lost = len([name for name in gone if name not in attacker.hidden])
        assert (lost == 0) == (share == 1.0), "with gamma=1 it wins every tie"


@pytest.mark.integration
def test_a_selfish_miner_below_the_threshold_only_harms_itself_and_the_rest() -> None:
    revenue = play(**FLAT, attacker="selfish", attacker_share=0.15, blocks=2000).metrics()
    assert revenue["attacker_revenue"] < 0.13
    assert revenue["stale_rate"] > 0.1


def test_a_miner_that_becomes_honest_publishes_its_private_blocks() -> None:
    sim = play(5, script="at 1s byzantine miner-3 selfish", latency=0.01)
    attacker = agent(sim, "miner-3")
    while not attacker.hidden:
        sim.run(events=1)
    hidden = list(attacker.hidden)
    sim.apply("byzantine miner-3 honest")
    assert not attacker.hidden and attacker.public_tip is None
    sim.run(until=sim.seconds + 5)
    assert hidden[0] in agent(sim, "miner-1").tree.records
    assert attackers(sim) == [] and sim.metrics()["attacker_revenue"] is None


@pytest.mark.integration
def test_selfish_mining_survives_a_crash() -> None:
    sim = play(
        **FLAT,
        attacker="selfish",
        attacker_share=0.4,
        blocks=200,
        script="at 500s crash miner-8\nat 600s restart miner-8",
    )
    attacker = agent(sim, "miner-8")
    assert attacker.mode == "selfish" and attacker.public_tip is not None
    assert sim.metrics()["attacker_revenue"] > 0.1 and is_safe(sim)


# --- double spends ----------------------------------------------------------------------------------


@pytest.mark.integration
def test_a_double_spend_by_a_majority_reverts_the_payment() -> None:
    script = "at 20s hashpower miner-8 0.8\nat 30s double-spend miner-8 miner-2 2"
    sim = play(400, script=script, **FLAT)
    assert sim.metrics()["double_spends_won"] == sim.metrics()["double_spends_tried"] == 1
    kinds = [note.kind for note in sim.trace.notes if note.kind in ("double-spend", "shipped", "defrauded")]
    assert kinds == ["double-spend", "shipped", "defrauded"]
    ledger, merchant = agent(sim, "miner-1").tree.ledger, agent(sim, "miner-2")
    assert ledger.balance(merchant.address) == INITIAL_BALANCE + BLOCK_REWARD * block_counts(sim).canonical.get(
        merchant.id, 0
    )
    assert agent(sim, "miner-8").mode == "honest" and is_safe(sim)


@pytest.mark.integration
def test_a_merchant_ships_an_order_that_arrives_after_its_payment_was_mined() -> None:
    script = "latency 150s miner-8 > miner-2\nhashpower miner-8 0.6\ndouble-spend miner-8 miner-2 20"
    sim = play(1, script=script, **FLAT)
    merchant = agent(sim, "miner-2")
    while not notes(sim, "double-spend"):
        sim.step()
    payment = agent(sim, "miner-8").strategy.payment
    sim.run(until=sim.seconds + 149)
    assert any(payment in record.body.transfers for record in merchant.tree.ancestors(merchant.tree.tip))
    assert not merchant.merchant.orders and not merchant.merchant.sales, "the order has not arrived yet"
    sim.run(until=3000)
    assert sim.metrics()["double_spends_won"] == sim.metrics()["double_spends_tried"] == 1


@pytest.mark.integration
def test_a_double_spend_without_hash_power_is_given_up() -> None:
    sim = play(
        400,
        script="at 1s hashpower miner-8 0.05\nat 1s double-spend miner-8 miner-2 1",
        miners=8,
        **{**FLAT, "interval": 1},
    )
    metrics = sim.metrics()
    assert metrics["double_spends_tried"] == 1
    assert metrics["double_spends_won"] or notes(sim, "double-spend-ends")
    assert agent(sim, "miner-8").mode == "honest"


@pytest.mark.integration
def test_a_double_spender_repeats_and_the_run_waits_for_its_last_attempt() -> None:
    sim = play(**FLAT, attacker="double-spend", attacker_share=0.25, confirmations=2, blocks=400)
    metrics = sim.metrics()
    assert metrics["double_spends_tried"] > 10 and 0 < metrics["double_spends_won"] < metrics["double_spends_tried"]
    assert metrics["blocks_mined"] >= 400
    assert not double_spenders(sim)
    assert is_safe(sim)


@pytest.mark.integration
def test_one_double_spend_at_a_time() -> None:
    sim = play(2, script="at 1s double-spend miner-8 miner-2 1", interval=0.1, mining="sampled", latency=0)
    attacker = agent(sim, "miner-8")
    while not double_spenders(sim):
        assert sim.step()
        if attacker.mode == "honest":
            sim.apply("double-spend miner-8 miner-2 1")
    with pytest.raises(CommandError, match="already has a double spend in progress"):
        sim.apply("double-spend miner-8 miner-3 1")


@pytest.mark.integration
def test_a_repeating_double_spender_changes_victim_at_the_next_attempt() -> None:
    sim = play(2, **FLAT, attacker="double-spend", attacker_share=0.4, confirmations=1)
    while not double_spenders(sim):
        assert sim.step()
    sim.apply("double-spend miner-8 miner-3 2")
    attacker = agent(sim, "miner-8").strategy
    assert isinstance(attacker, DoubleSpender)
    assert (sim.names[attacker.merchant], attacker.confirmations) == ("miner-1", 1), "the current attempt is unchanged"
    while attacker.tries < 2:
        assert sim.step()
    assert (sim.names[attacker.merchant], attacker.confirmations) == ("miner-3", 2)


def test_an_attacker_gives_up_below_one_chance_in_a_million() -> None:
    for share in (0.1, 0.3, 0.45):
        behind = give_up_deficit(share, 1)
        assert (share / (1 - share)) ** (behind + 1) <= 1e-6 < (share / (1 - share)) ** (behind - 1)
    assert give_up_deficit(0.1, 50) == 50
    assert give_up_deficit(0.5, 1) > 10**9


# --- invalid data -----------------------------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize("mining", ["real", "sampled"])
def test_invalid_blocks_of_every_kind_are_refused(mining: str) -> None:
    sim = play(600, script="at 1s byzantine miner-3 invalid-blocks", mining=mining)
    reasons = " ".join(note["why"] for note in notes(sim, "refused-block"))
    for words in (
        "insufficient funds",
        "Merkle root",
        "simulated proof" if mining == "sampled" else "does not meet the target",
    ):
        assert words in reasons
    assert not block_counts(sim).canonical.get(2, 0)
    assert sim.metrics()["refused_blocks"] > 10 and sim.metrics()["height"] > 30
    assert is_safe(sim)


@pytest.mark.integration
def test_invalid_payments_of_every_kind_are_refused() -> None:
    sim = play(400, script="at 1s byzantine miner-3 invalid-transactions", transactions=1)
    reasons = " ".join(note["why"] for note in notes(sim, "refused-transfer"))
    for words in ("signature is invalid", "insufficient funds", "double spend"):
        assert words in reasons
    assert sim.metrics()["refused_transfers"] > 10 and is_safe(sim)


@pytest.mark.integration
def test_withheld_blocks_are_lost_work() -> None:
    sim = play(600, script="at 1s hashpower miner-2 0.5\nat 1s byzantine miner-2 withholder")
    keeper = agent(sim, "miner-2")
    assert len(keeper.hidden) == len(keeper.mined_blocks) > 10
    assert not any(name in agent(sim, "miner-1").tree.records for name in keeper.hidden)
    assert sim.metrics()["stale_rate"] > 0.3 and is_safe(sim)


# --- eclipse ----------------------------------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize("relay", ["inventory", "direct"])
def test_an_eclipsed_agent_is_alone_until_it_is_released(relay: str) -> None:
    sim = play(200, script="at 20s eclipse miner-1 miner-7,miner-8", relay=relay, transactions=0.5)
    victim = agent(sim, "miner-1")
    top = canonical_chain(sim).tip.height
    assert top - victim.tree.tip.height > 3 and canonical_chain(sim).miner is not victim
    sim.apply("release miner-1")
    sim.run(until=280)
    assert canonical_chain(sim).tip.height - victim.tree.tip.height <= 1
    assert not victim.eclipsed_by and not agent(sim, "miner-7").eclipse_victims
    assert is_safe(sim)


def test_a_victim_of_several_attackers_is_freed_by_all() -> None:
    sim = play(
        5, script="at 1s eclipse miner-1 miner-7\nat 2s eclipse miner-2 miner-7,miner-8\nat 3s eclipse miner-1 miner-8"
    )
    assert agent(sim, "miner-1").eclipsed_by == (7,)
    assert agent(sim, "miner-7").eclipse_victims == (1,) and agent(sim, "miner-8").eclipse_victims == (0, 1)


def test_a_double_spender_does_not_win_with_a_longer_branch_that_has_less_work() -> None:
    attack = {"attacker": "double-spend", "premined": 0, "confirmations": 1, "gamma": 0.71, "hashpower": "zipf"}
    chain = {"miners": 6, "bits": 2.25, "retarget": 4, "blocks": 11, "relay": "direct", "transactions": 0.00719}
    sim = launch(
        "pow", {**attack, **chain, "loss": 0.00964}, 193, "at 12.069543s duplicate 30%\nat event 214 duplicate 0%"
    )
    sim.run(until=115)
    attacker = sim.agents[-1]
    public = [record.work for record in attacker.tree.records.values() if record.id not in attacker.hidden]
    assert attacker.visible_tip().work == max(public)


@pytest.mark.integration
@pytest.mark.parametrize(
    "script",
    ["partition miner-2 | *\nat 1s heal", "at 10s freeze miner-2\nat 200s thaw miner-2"],
    ids=["the payment is lost", "the attacker pauses at the block limit"],
)
def test_a_double_spend_is_decided_after_a_fault(script: str) -> None:
    attack = {"attacker": "double-spend", "attacker_share": 0.7, "premined": 0, "confirmations": 12}
    sim = launch("pow", {**attack, "miners": 2, "mining": "sampled", "blocks": 3, "transactions": 0}, 1, script)
    sim.finish()
    assert "blocks were mined" in sim.over
    assert "double-spend-wins" in {note.kind for note in sim.trace.notes}


@pytest.mark.parametrize(("lead", "hidden", "is_own_tip"), [(0, 0, False), (1, 0, True), (2, 0, True), (3, 2, True)])
def test_a_selfish_miner_answers_a_public_block_as_its_lead_requires(lead: int, hidden: int, is_own_tip: bool) -> None:
    node = idle_miner()
    world_of(node).apply(f"byzantine {node.name} selfish")
    for _ in range(lead):
        assert expire(node, "find") == []
    receive_blocks(node, child_of(node, node.tree.root))
    assert (len(node.hidden), node.tree.tip.body.miner == node.id) == (hidden, is_own_tip)
    assert bool(expire(node, "find")) == (lead == 1)  # only a block that wins a tie is published at once


@pytest.mark.parametrize("gamma", [0.0, 1.0])
def test_gamma_breaks_only_a_tie_with_a_selfish_miners_block(gamma: float) -> None:
    node = idle_miner(attacker="selfish", gamma=gamma)
    receive_blocks(node, *[child_of(node, node.tree.root, miner=miner) for miner in (0, 2)])
    assert node.tree.tip.body.miner == 0
    receive_blocks(node, child_of(node, node.tree.root, miner=3))
    assert node.tree.tip.body.miner == (3 if gamma else 0)


def test_a_double_spender_between_attempts_targets_a_new_victim_at_once() -> None:
    sim = quiet_run("byzantine miner-4 double-spender", "double-spend miner-4 miner-3 1")
    mine_blocks(sim, 4, 1, 4)
    assert [node.merchant.losses for node in miners(sim)] == [0, 0, 1, 0]


def test_a_double_spend_that_starts_on_a_losing_branch_finds_its_payment_in_the_winning_one() -> None:
    sim = quiet_run("partition miner-4 | *", premined=0)
    mine_blocks(sim, 4)
    sim.apply("heal")
    sim.apply("double-spend miner-4 miner-3 1")
    sim.run(until=sim.seconds + 0.01)
    mine_blocks(sim, 1, 1, 4, 4)  # the payment is at height 1, where the attacker has a block of its own
    assert [node.merchant.losses for node in miners(sim)] == [0, 0, 1, 0]


@pytest.mark.parametrize("attack", ["byzantine miner-4 selfish", "double-spend miner-4 miner-3 6"])
def test_an_attacker_with_a_longer_private_branch_downloads_the_public_blocks_that_it_missed(attack: str) -> None:
    sim = quiet_run(attack, "partition miner-4 | *")
    mine_blocks(sim, 4, 4, 4, 4, 4, 4, 1)
    sim.apply("heal")
    mine_blocks(sim, 1)
    assert agent(sim, "miner-4").visible_tip().height == 2


def test_private_blocks_are_not_canonical_even_if_only_their_miner_is_up() -> None:
    sim = quiet_run("byzantine miner-4 selfish")
    mine_blocks(sim, 1, 4, 4)
    sim.apply("crash miner-1,miner-2,miner-3")
    assert canonical_chain(sim).tip.height == 1


@pytest.mark.parametrize("transactions", [0, 1])
def test_a_miner_that_stops_sending_invalid_transactions_returns_to_the_usual_payment_rate(transactions: int) -> None:
    sim = quiet_run("byzantine miner-4 invalid-transactions", "byzantine miner-4 honest", transactions=transactions)
    assert agent(sim, "miner-4").wallet.payment_interval == agent(sim, "miner-1").wallet.payment_interval
