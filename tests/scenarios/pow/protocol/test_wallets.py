"""A wallet keeps its transactions until they are mined, despite reorgs, message loss and crashes."""

import random
from typing import Any

import pytest

from engine.protocols.mempool import MAX_NONCE_GAP
from engine.simulation import Simulation
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.protocol.tree import TipChange
from scenarios.pow.queries.cluster import miners
from scenarios.pow.scenario import ProofOfWork
from swarmscope import simulate

QUICK: dict[str, Any] = {"mining": "sampled", "interval": 2.0, "transactions": 2.0}


def agent(sim: Simulation, name: str) -> Miner:
    found = sim.agent(sim.ids[name])
    assert isinstance(found, Miner)
    return found


def invariant(sim: Simulation, name: str) -> str:
    [detail] = [result["detail"] for result in sim.invariants() if result["name"] == name]
    return str(detail)


def settle(sim: Simulation, wait: float = 120) -> None:
    """Stop scheduled payments and run for `wait` seconds."""
    for node in miners(sim):
        if sim.lifecycle.is_alive(node.id):
            node.ctx.cancel_timer("pay")
    sim.run(until=sim.seconds + wait)


def all_paid(sim: Simulation) -> bool:
    """Return whether the chain with the most work contains every transaction that a live node signed."""
    ledger = max(miners(sim), key=lambda one: one.tree.tip.work).tree.ledger
    return all(
        ledger.nonce(node.address) == node.wallet.signed_count
        for node in miners(sim)
        if sim.lifecycle.is_alive(node.id)
    )


@pytest.mark.integration
@pytest.mark.parametrize("relay", ["inventory", "direct"])
def test_payments_of_a_long_partition_are_all_in_the_chain_after_it(relay: str) -> None:
    script = "at 10s partition miner-1 | miner-[2-8]\nat 700s heal"
    sim = simulate("pow", params={**QUICK, "relay": relay}, seed=1, script=script, until=699)
    cut_off = agent(sim, "miner-1")
    assert cut_off.wallet.signed_count - agent(sim, "miner-2").tree.ledger.nonce(cut_off.address) > 2 * MAX_NONCE_GAP
    sim.run(until=720)
    settle(sim)
    assert all_paid(sim) and not any(node.wallet.outbox for node in miners(sim))
    assert invariant(sim, "paid") == "" and invariant(sim, "one-chain") == ""


@pytest.mark.integration
def test_a_crash_between_the_heal_and_the_resend_loses_no_payment() -> None:
    script = (
        "at 10s partition miner-1 | miner-[2-8]\nat 500s crash miner-1\nat 510s restart miner-1\nat 700s heal\n"
        "at 701s crash miner-1\nat 720s restart miner-1"
    )
    sim = simulate("pow", params=QUICK, seed=2, script=script, until=730)
    settle(sim)
    assert all_paid(sim)


def test_nonces_are_unique_even_when_the_mempool_is_full_or_lost() -> None:
    sim = simulate("pow", params={"mining": "sampled", "interval": 10**5, "transactions": 0}, seed=1, until=1)
    node = agent(sim, "miner-1")
    signed = [node.wallet.pay(node, agent(sim, "miner-2").address, 1, 1).nonce for _ in range(MAX_NONCE_GAP + 20)]
    for waiting in list(node.mempool.waiting.values())[:10]:
        node.mempool.confirmed([waiting])
    signed.append(node.wallet.pay(node, agent(sim, "miner-2").address, 1, 1).nonce)
    assert signed == list(range(len(signed))) == sorted(node.wallet.outbox)
    sim.apply("crash miner-1")
    sim.apply("restart miner-1")
    assert node.wallet.pay(node, agent(sim, "miner-2").address, 1, 1).nonce == len(signed)


@pytest.mark.integration
def test_confirmed_transactions_leave_the_mempool() -> None:
    sim = simulate("pow", params={**QUICK, "miners": 3}, seed=1, until=100)
    for node in miners(sim):
        spent = node.tree.ledger.nonces
        assert sum(spent.values()) > 50
        assert len(node.mempool) < 50
        assert all(waiting.nonce >= spent.get(waiting.sender, 0) for waiting in node.mempool.waiting.values())
        assert len(node.mempool.slots) == len(node.mempool)


def test_unconfirmed_transactions_are_pending_even_outside_the_mempool() -> None:
    sim = simulate("pow", params={"mining": "sampled", "interval": 10**5, "transactions": 0}, seed=1, until=1)
    for _ in range(MAX_NONCE_GAP + 20):
        sim.apply("pay miner-1 miner-2 1")
    assert sim.metrics()["tx_pending"] == MAX_NONCE_GAP + 20


class Forgetful(Miner):
    """A miner that drops its own transactions when their block is reverted."""

    def tip_changed(self, change: TipChange) -> None:
        kept = dict(self.wallet.outbox)
        super().tip_changed(change)
        for nonce, payment in self.wallet.outbox.items():
            if nonce not in kept:
                self.mempool.confirmed([payment])
        self.wallet.outbox = {nonce: payment for nonce, payment in self.wallet.outbox.items() if nonce in kept}


class WithForgetful(ProofOfWork):
    def create(self, name: str, role: str) -> Miner:
        kind = Forgetful if name == "miner-1" else Miner
        return self.create_miner(kind, name)


@pytest.mark.integration
def test_paid_names_a_wallet_that_drops_reverted_transactions() -> None:
    script = "at 10s partition miner-1 | miner-[2-8]\nat 300s heal"
    sim = simulate(WithForgetful, params=QUICK, seed=1, script=script, until=310)
    settle(sim)
    assert invariant(sim, "paid").startswith("miner-1 signed ")
    assert "is unconfirmed after" in invariant(sim, "paid")


@pytest.mark.integration
def test_an_unfunded_payment_does_not_violate_paid() -> None:
    sim = simulate("pow", params={**QUICK, "transactions": 0}, seed=1, until=10)
    node = agent(sim, "miner-1")
    node.wallet.pay(node, agent(sim, "miner-2").address, 1 << 40, 1)
    sim.run(until=300)
    assert node.wallet.signed_count == 1 and node.wallet.outbox and invariant(sim, "paid") == ""


# --- random faults --- ------------------------------------------------------------------------------


def disturbances(draw: random.Random) -> list[str]:
    """Return a random fault script whose faults all end by 200 s."""
    who = [f"miner-{number}" for number in draw.sample(range(1, 7), 4)]
    half = draw.randint(1, 5)
    names = [f"miner-{number}" for number in range(1, 7)]
    draw.shuffle(names)
    cut = f"{','.join(names[:half])} | {','.join(names[half:])}"
    start, end = draw.uniform(5, 60), draw.uniform(100, 200)
    pool = [
        [f"at {start:.1f}s partition {cut}", f"at {end:.1f}s heal"],
        [f"at {start:.1f}s partition {who[0]} > {who[1]}", f"at {end:.1f}s heal"],
        [f"at {start:.1f}s crash {who[0]},{who[1]}", f"at {end:.1f}s restart {who[0]},{who[1]}"],
        [f"at {start:.1f}s freeze {who[2]}", f"at {end:.1f}s thaw {who[2]}"],
        [f"at {start:.1f}s loss 40%", f"at {end:.1f}s loss 0%"],
        [f"at {start:.1f}s eclipse {who[0]} {who[3]}", f"at {end:.1f}s release {who[0]}"],
        [
            f"at {start:.1f}s duplicate 30%",
            f"at {start:.1f}s reorder 30%",
            f"at {end:.1f}s duplicate 0%",
            f"at {end:.1f}s reorder 0%",
        ],
        [f"at {start:.1f}s byzantine {who[1]} invalid-blocks", f"at {end:.1f}s byzantine {who[1]} honest"],
        [f"at {start:.1f}s join 1"],
    ]
    return [line for lines in draw.sample(pool, draw.randint(1, 4)) for line in lines]


def heals(seed: int) -> None:
    """Check that the network converges and mines every payment after random faults."""
    draw = random.Random(seed)
    params = {
        **QUICK,
        "miners": 6,
        "relay": draw.choice(["inventory", "direct"]),
        "topology": draw.choice(["mesh", "ring", "small-world"]),
        "retarget": draw.choice([0, 10]),
        "latency": draw.choice([0.05, 0.4]),
    }
    script = "\n".join(disturbances(draw))
    sim = simulate("pow", params=params, seed=seed, script=script, until=205)
    for _ in range(3):
        flying = [event for event in sim.calendar if type(event[5]).__name__ in ("Block", "Headers", "Transfer")]
        if flying:
            event = draw.choice(flying)
            field = {"Block": 'reward_to="x"', "Headers": "headers=[]", "Transfer": "amount=7"}[type(event[5]).__name__]
            sim.apply(f"edit m{event[1]} {field}")
        sim.run(until=sim.seconds + 2)
    settle(sim, 300)
    broken = {
        result["name"]: result["detail"]
        for result in sim.invariants()
        if not result["holds"] and result["name"] != "one-chain"
    }
    assert not broken, f"{script}\n{broken}"
    assert all_paid(sim), script
    for node in miners(sim):
        if sim.lifecycle.is_alive(node.id):
            node.set_power(0.0)
    sim.run(until=sim.seconds + 60)
    assert len({node.tree.tip.work for node in miners(sim) if sim.lifecycle.is_alive(node.id)}) == 1, script
    assert not [note.data for note in sim.trace.notes if note.kind in ("failed", "broken")]


@pytest.mark.integration
@pytest.mark.parametrize("seed", range(4))
@pytest.mark.filterwarnings("ignore:topology=.* has no effect")
def test_an_honest_network_heals(seed: int) -> None:
    heals(seed)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(4, 40))
@pytest.mark.filterwarnings("ignore:topology=.* has no effect")
def test_an_honest_network_heals_on_many_seeds(seed: int) -> None:
    heals(seed)
