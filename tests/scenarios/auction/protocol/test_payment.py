"""Each task is paid for once, because managers replicate before paying and contractors keep their receipts."""

from collections import Counter
from functools import partial

import pytest

from engine.simulation import Simulation
from scenarios.auction.protocol.contractor import Contractor
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.manager.contract_net import ContractNet
from scenarios.auction.protocol.manager.replication import Replicator
from scenarios.auction.protocol.messages import ROUNDS_PER_TERM, Holding
from scenarios.auction.scenario import Auction
from scenarios.launch import launch
from tests.support.invariants import violated

EXPERIMENTS = {one.name: one for one in Auction.experiments}
STALE = "at 4s crash s-1\nat 8s restart s-1\nat 8.01s crash m-1"
HEALED = (
    "at 2s crash c-01,c-02\nat 3s partition m-1,c-03 | s-1,w-1\nat 9s heal\nat 10s crash m-1,s-1\n"
    "at 14s restart *\nat 15s loss 20%\nat 20s crash s-1\nat 25s restart s-1\nat 30s loss 0%"
)


def ledgers(sim: Simulation) -> Counter[str]:
    """Count the payments for each task in the contractors' books."""
    return Counter(name for one in sim.agents if isinstance(one, Contractor) for name in one.paid)


def check(sim: Simulation) -> None:
    booked = ledgers(sim)
    values = sim.metrics()
    assert max(booked.values()) == 1
    assert values["paid_twice"] == 0
    assert values["payments"] == len(booked) == values["tasks_done"]
    assert not any(one.unpaid for one in sim.agents if isinstance(one, Contractor)), "each is answered"
    assert violated(sim) == []


@pytest.mark.integration
@pytest.mark.parametrize("name", ["standby", "two-managers", "winners-crash"])
def test_no_task_is_paid_for_twice_in_the_experiments_that_claim_it(name: str) -> None:
    for seed in range(6):
        sim = launch("auction", EXPERIMENTS[name].params, seed, EXPERIMENTS[name].script)
        sim.run(until=100)
        assert sim.metrics()["tasks_done"] == 40
        check(sim)


@pytest.mark.integration
@pytest.mark.parametrize("latency_model", ["uniform", "constant"])
def test_a_stale_standby_does_not_pay_twice(latency_model: str) -> None:
    for seed in range(6):
        sim = launch("auction", {"tasks": 40, "latency_model": latency_model}, seed, STALE)
        sim.run(until=100)
        assert sim.over
        check(sim)


@pytest.mark.slow
def test_after_all_faults_have_healed_every_task_ends_and_each_is_paid_for_once() -> None:
    for seed in range(20):
        sim = launch("auction", {"tasks": 40}, seed, HEALED)
        sim.run(until=300)
        assert sim.over
        check(sim)


def test_a_result_is_resent_until_a_leader_pays() -> None:
    sim = launch("auction", {"tasks": 8}, 2, "at 2s crash m-1,s-1\nat 200s restart m-1,s-1")
    sim.run(until=199)
    owed = [name for one in sim.agents if isinstance(one, Contractor) for name in one.unpaid]
    assert owed
    sim.run(until=260)
    assert set(owed) <= set(ledgers(sim))
    check(sim)


def test_a_permanently_crashed_standby_delays_no_payment() -> None:
    sim = launch("auction", {"tasks": 12}, 2, "at 1s crash s-1")
    sim.run(until=100)
    assert sim.metrics()["tasks_done"] == 12 and sim.over
    check(sim)


@pytest.mark.integration
def test_paid_once_is_violated_if_managers_do_not_replicate(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ContractNet, "_may_pay", lambda net, ctx, record: True)
    monkeypatch.setattr(Replicator, "replicate", lambda replicator, ctx, *records: replicator.unreplicated.clear())
    script = EXPERIMENTS["two-managers"].script
    found = []
    for seed in range(10):
        sim = launch("auction", {"tasks": 40}, seed, script)
        sim.run(until=100)
        found += violated(sim)
        assert (sim.metrics()["paid_twice"] > 0) == ("paid-once" in violated(sim)), seed
    assert "paid-once" in found


def test_paid_for_results_is_violated_by_a_pretender() -> None:
    sim = launch("auction", {"tasks": 20}, 1, "at 0s byzantine c-01 pretender")
    sim.run(until=100)
    assert violated(sim) == ["paid-for-results"]


@pytest.mark.integration
def test_within_capacity_is_violated_by_a_greedy_contractor() -> None:
    found = set()
    for seed in range(5):
        sim = launch("auction", {"tasks": 40, "gap": 0.1}, seed, "at 0s byzantine c-01 greedy")
        sim.run(until=100)
        found |= set(violated(sim))
    assert found == {"within-capacity"}


def test_a_claimed_award_from_the_current_term_is_ignored() -> None:
    sim = launch("auction", {"tasks": 8, "contractors": 1, "capacity": 1}, 1, "at 2s crash m-1")
    sim.run(until=7)
    standby = sim.agent(sim.ids["s-1"])
    assert (
        isinstance(standby, Manager) and standby.leadership.acting and standby.ctx.now < standby.leadership.lease_expiry
    )
    name = next(one for one, record in standby.tasks.items() if record.state == "waiting")
    for term, state in ((standby.leadership.term, "waiting"), (standby.leadership.term - 1, "awarded")):
        round = term * ROUNDS_PER_TERM + 1
        sim.guarded(
            standby.id, partial(standby.on_message, 0, Holding(0, standby.leadership.term, ((name, round, 1.0),), ()))
        )
        assert standby.tasks[name].state == state


def test_a_claimed_payment_needs_a_valid_seal() -> None:
    sim = launch("auction", {"tasks": 8, "contractors": 1, "capacity": 1}, 1, "at 2s crash m-1")
    sim.run(until=7)
    standby = sim.agent(sim.ids["s-1"])
    assert (
        isinstance(standby, Manager) and standby.leadership.acting and standby.ctx.now < standby.leadership.lease_expiry
    )
    name = next(one for one, record in standby.tasks.items() if record.state == "waiting")
    round = (standby.leadership.term - 1) * ROUNDS_PER_TERM + 1
    for seal, state in (
        ("", "waiting"),
        ("0" * 20, "waiting"),
        (standby.contract_net.payment_mac(standby.ctx, name, 0, round, 1.0), "done"),
    ):
        claim = Holding(0, standby.leadership.term, (), (), ((name, round, 1.0, seal),))
        sim.guarded(standby.id, partial(standby.on_message, 0, claim))
        assert standby.tasks[name].state == state
