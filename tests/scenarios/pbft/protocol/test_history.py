"""The results that PBFT's clients receive are checked for linearizability."""

import pytest

from scenarios.launch import launch
from scenarios.pbft.protocol.replica import Replica

NO_WORKLOAD = {"clients": 2, "requests": 0, "rate": 0.001}
BACK_AND_FORTH = "at 1s pay c-1 c-2 900\nat 2s pay c-1 c-2 900\nat 3s pay c-2 c-1 1800\nat 4s pay c-1 c-2 1800"


@pytest.mark.parametrize(
    "faulty", ["", "byzantine r1 liar", "byzantine c-1 two-faced", "at 1.1s byzantine c-1 two-faced"]
)
def test_successful_and_refused_transfers_are_linearizable(faulty: str) -> None:
    sim = launch("pbft", NO_WORKLOAD, 1, f"{faulty}\n{BACK_AND_FORTH}")
    sim.run(until=8)
    assert sim.metrics()["committed"] == 6
    assert sim.operations.verdict("linearizable") == (True, "")


@pytest.mark.parametrize(("balance", "words"), [(5000, "pay c-1 900 → yes"), (1, "pay c-2 1800 → no")])
def test_replicas_that_agree_on_wrong_accounts_are_caught_by_their_clients(balance: int, words: str) -> None:
    sim = launch("pbft", NO_WORKLOAD, 1, BACK_AND_FORTH)
    sim.run(until=1.9)
    for replica in sim.alive(Replica):
        replica.bank.ledger.balances = dict.fromkeys(replica.bank.ledger.balances, balance)
    sim.run(until=5)
    assert words in sim.invariant_checker.broken["linearizable"].detail
