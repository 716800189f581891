"""Each PBFT invariant is violated by a replica that breaks its rule, and names that replica."""

from collections.abc import Callable
from functools import partial
from typing import Any

import pytest
from msgspec.structs import replace

from engine.declarations.misbehaviour import Misbehaviour
from engine.protocols.replicated import Batch, Request
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.pbft.protocol.messages import PrePrepare
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import cluster
from scenarios.pbft.queries.executions import ExecutionCounts

BatchChange = Callable[[Replica, Batch], Batch]


def tampered_run(change: BatchChange, seed: int = 1) -> Simulation:
    """Return a run in which r3 executes `change(r3, batch)` instead of the fifth batch."""
    sim = launch("pbft", {"requests": 12, "checkpoint_interval": 0, "clients": 2}, seed)
    r3 = cluster.replicas(sim)[3]

    changed: list[Batch] = []

    def execute(batch: Batch, view: int, *, by_votes: bool = True) -> None:
        if r3.last_executed == 4 and not changed:
            changed.append(batch)
            batch = change(r3, batch)
        Replica.execute(r3, batch, view, by_votes=by_votes)

    r3.execute = execute  # type: ignore[method-assign]
    sim.run(until=15)
    del r3.execute
    return sim


def detail(sim: Simulation, name: str) -> str:
    return next(str(one["detail"]) for one in sim.invariants() if one["name"] == name)


def test_all_invariants_hold_without_tampering() -> None:
    sim = tampered_run(lambda replica, batch: batch)
    assert all(one["holds"] for one in sim.invariants())
    assert cluster.replicas(sim)[3].last_executed == 12


def test_agreement_is_violated_by_a_different_batch() -> None:
    sim = tampered_run(lambda replica, batch: ())
    assert "r3" in detail(sim, "agreement")
    assert "seq 5" in detail(sim, "agreement")


def test_agreement_ignores_byzantine_replicas() -> None:
    sim = launch("pbft", {"requests": 12, "clients": 2}, 1, "at 0s byzantine r3 liar")
    r3 = cluster.replicas(sim)[3]
    r3.execute = lambda batch, view, **how: Replica.execute(r3, (), view, **how)  # type: ignore[method-assign]
    sim.run(until=15)
    assert not detail(sim, "agreement")
    assert not detail(sim, "total-order")


def test_total_order_is_violated_by_going_back() -> None:
    def back(replica: Replica, batch: Batch) -> Batch:
        replica.last_executed -= 2
        return batch

    assert "r3 executed seq 3 after seq 4" in detail(tampered_run(back), "total-order")


def test_total_order_is_violated_by_skipping_a_batch() -> None:
    def forward(replica: Replica, batch: Batch) -> Batch:
        replica.last_executed += 1
        return batch

    assert "but other replicas have" in detail(tampered_run(forward), "total-order")


def test_validity_is_violated_by_a_request_that_no_client_sent() -> None:
    def forge(replica: Replica, batch: Batch) -> Batch:
        return tuple([replace(one, transfer=replace(one.transfer, amount=500)) for one in batch])

    assert "never sent" in detail(tampered_run(forge), "validity")


def test_at_most_once_is_violated_by_losing_the_reply_cache() -> None:
    def repeat_first(replica: Replica, batch: Batch) -> Batch:
        replica.bank.replies.clear()
        first: Request = replica.chain[0].block.batch[0]
        return (first,)

    assert "r3 executed request 1 from" in detail(tampered_run(repeat_first), "at-most-once")


def multicast_unchanged(faulty: Replica, message: Any) -> Any:
    """Multicast `message` unchanged, bypassing the replica's Byzantine behaviour."""
    message = faulty.with_authentication(message)
    for to in faulty.others:
        Misbehaviour().say(faulty, to, message)
    return message


@pytest.mark.parametrize("authentication", ["mac", "signature"])
def test_true_answers_is_violated_by_f_plus_one_false_replies(authentication: str) -> None:
    params = {"requests": 12, "clients": 2, "authentication": authentication}
    sim = launch("pbft", params, 1, "at 1s byzantine r1 liar\nat 3s byzantine r3 liar")
    sim.run(until=1.0)
    byzantine = [cluster.replicas(sim)[number] for number in (1, 3)]
    for faulty in byzantine:  # they order requests correctly, and corrupt only their replies
        faulty.multicast = partial(multicast_unchanged, faulty)  # type: ignore[method-assign]
    sim.run(until=10)
    assert "accepted the result 'forged' for request" in detail(sim, "true-answers")


def test_true_answers_holds_with_one_byzantine_replica() -> None:
    sim = launch("pbft", {"requests": 12, "clients": 2}, 1, "at 0s byzantine r1 liar")
    sim.finish()
    assert not detail(sim, "true-answers")


def test_liveness_is_pending_until_a_stalled_request_completes() -> None:
    sim = launch("pbft", {"requests": 20}, 1, "at 1s freeze r1,r2")
    sim.run(until=6)
    assert "are overdue" in detail(sim, "every-request-is-answered")
    sim.apply("thaw *")
    sim.finish()
    assert not detail(sim, "every-request-is-answered")


@pytest.mark.integration
@pytest.mark.parametrize("name", ["agreement", "total-order", "validity", "at-most-once", "true-answers"])
def test_invariant_memory_is_bounded(name: str) -> None:
    sim = launch("pbft", {"requests": 600, "rate": 50, "clients": 4, "authentication": "none"}, 1)
    sim.finish()
    assert len(sim.invariant_checker.memory[name]) <= 610
    assert len(sim.meters.counters) < 600
    assert 0 < len(sim.meters.records[ExecutionCounts].counts) < 600


@pytest.mark.parametrize(("view", "words"), [(1, "for seq 7 in view 1"), (0, "in view 0 after moving to view 1")])
def test_keeps_its_word_names_a_replica_that_contradicts_itself(view: int, words: str) -> None:
    sim = launch("pbft", {}, 1)
    r3 = cluster.replicas(sim)[3]
    first = PrePrepare(view=1, seq=7, digest=bytes(32), batch=(), replica=1)
    r3.accept_pre_prepare(first)
    r3.accept_pre_prepare(first)
    assert not detail(sim, "keeps-its-word")
    r3.accept_pre_prepare(first.but(view=view, digest=bytes([1]) * 32))
    assert words in detail(sim, "keeps-its-word")
