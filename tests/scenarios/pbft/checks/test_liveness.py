"""Replicas recover lost messages, no client is starved, and votes survive a crash."""

import random
from collections.abc import Callable
from typing import Any

import pytest

from engine.protocols.ledger import account_of
from engine.runtime.events import IN_FLIGHT
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.pbft.protocol.messages import Commit, Committed, NewView, Prepare, ViewChange
from scenarios.pbft.protocol.replica import MAX_CHECKPOINTS_PER_REPLICA, Replica
from scenarios.pbft.queries import cluster
from scenarios.pbft.scenario import Pbft
from swarmscope import simulate
from tests.scenarios.pbft.support import (
    RECOVERY_COMMANDS,
    edit_and_reauthenticate,
    edit_random_message,
    failures,
    try_command,
)

REPLICA_MODES = [one.name for one in Pbft.misbehaviours if one.name != "two-faced"]


def replicas(sim: Simulation) -> list[Replica]:
    return cluster.replicas(sim)


def drop(sim: Simulation, matches: Callable[[int, int, Any], bool]) -> None:
    """Drop the messages in flight for which `matches(sender, receiver, message)` is true."""
    for event in list(sim.calendar):
        if event[4] in IN_FLIGHT and matches(event[3], event[2], event[5]):
            sim.apply(f"drop m{event[1]}")


def run_dropping(sim: Simulation, until: float, matches: Callable[[int, int, Any], bool]) -> None:
    """Run until `until` seconds, dropping the messages that match."""
    while sim.seconds < until:
        assert sim.step()
        drop(sim, matches)


# --- votes of a new view --------------------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize("authentication", ["mac", "signature"])
def test_an_executed_batch_still_collects_its_votes_in_a_new_view(authentication: str) -> None:
    # Only r1 receives the commits for seq 1. Then two of seven go silent, so all five others are needed.
    params = {"f": 2, "requests": 1, "clients": 1, "checkpoint_interval": 0, "authentication": authentication}
    sim = launch("pbft", params, 1)
    run_dropping(sim, 1.0, lambda sender, to, message: isinstance(message, Commit) and to != 1)
    assert [one.last_executed for one in replicas(sim)] == [0, 1, 0, 0, 0, 0, 0]
    for faulty in ("r5", "r6"):
        sim.apply(f"byzantine {faulty} silent")
    started = 0.0
    while not started:  # at first no prepare of view 1 reaches its primary r1, which has already executed seq 1
        assert sim.step()
        drop(sim, lambda sender, to, message: isinstance(message, Commit) and message.view == 0)
        drop(sim, lambda sender, to, message: isinstance(message, Prepare) and to == 1)
        started = sim.seconds if all(cluster.last_active_view(one) == 1 for one in replicas(sim)[:5]) else 0.0
    run_dropping(sim, started + 0.2, lambda sender, to, message: isinstance(message, Prepare) and to == 1)
    assert [one.last_executed for one in replicas(sim)[:5]] == [0, 1, 0, 0, 0]
    sim.run(until=started + 1.0)
    assert [one.last_executed for one in replicas(sim)[:5]] == [1] * 5
    assert {one.view for one in replicas(sim)} == {1}


def test_a_replica_with_all_votes_stops_retrying() -> None:
    sim = simulate("pbft", params={"requests": 40}, script="at 3s crash r0", seed=2)
    sim.run(until=sim.seconds + 5)
    assert not any("retry" in one.ctx.timers for one in replicas(sim)[1:])


# --- the view-change timer --------------------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize("clients", [2, 5])
def test_a_primary_that_censors_one_client_is_replaced(clients: int) -> None:
    sim = launch("pbft", {"requests": 0, "rate": 5, "clients": clients}, 1, "at 2s byzantine r0 unfair")
    sim.run(until=2)
    victim = cluster.clients(sim)[0]
    before = victim.completed
    sim.run(until=8)
    assert cluster.last_active_view(replicas(sim)[1]) == 1
    assert victim.completed > before
    assert [one["detail"] for one in sim.invariants() if not one["holds"]] == []
    assert any(note.kind == "unfair" for note in sim.trace.notes)


def test_a_repeated_request_goes_to_the_back_of_the_queue() -> None:
    sim = launch("pbft", {"requests": 0, "rate": 0.001, "clients": 3}, 1)
    sim.run(until=1.5)
    backup, (victim, other, _) = replicas(sim)[1], cluster.clients(sim)
    for one in (other, victim, other):
        one.submit(account_of(sim.seed, "c-3"), 1)
        one.pending = None
        one.timestamp += 1
        backup.enqueue(one.make_request("x", 1))
    assert list(backup.pending_requests) == [victim.id, other.id]


# --- durability -------------------------------------------------------------------------------------


@pytest.mark.parametrize("seed", range(3))
def test_a_view_change_survives_a_restart(seed: int) -> None:
    sim = launch("pbft", {"requests": 0, "rate": 3, "timeout": 2, "latency_model": "constant"}, seed)
    sim.run(until=1)
    sim.apply("crash r0")
    # All three remaining replicas are needed, and r2's view-change is lost before r2 crashes.
    while not replicas(sim)[2].view_pending:
        assert sim.step()
        drop(sim, lambda sender, to, message: isinstance(message, ViewChange) and sender == 2)
    drop(sim, lambda sender, to, message: isinstance(message, ViewChange) and sender == 2)
    sim.apply("crash r2")
    asked = sim.seconds
    sim.run(until=asked + 0.5)
    sim.apply("restart r2")
    sim.run(until=asked + 0.5 + 1.3)
    assert cluster.last_active_view(replicas(sim)[1]) == 1


def test_commits_that_come_before_the_new_view_are_kept() -> None:
    sim = launch("pbft", {"requests": 4, "clients": 1, "latency_model": "constant", "checkpoint_interval": 0}, 2)
    held: list[int] = []
    while not sim.metrics()["view"]:
        assert sim.step()
        if sim.seconds > 1 and sim.lifecycle.is_alive(0):
            sim.apply("crash r0")
    # The other replicas' votes reach r3 before the new-view does.
    for event in list(sim.calendar):
        if event[4] in IN_FLIGHT and event[2] == 3 and isinstance(event[5], NewView):
            held.append(event[1])
    assert held
    r3 = replicas(sim)[3]
    new_view = r1_new_view = replicas(sim)[1].new_view
    drop(sim, lambda sender, to, message: isinstance(message, NewView) and to == 3)
    seqs = [one.seq for one in new_view.pre_prepares] if new_view is not None else []
    assert seqs
    digest = new_view.pre_prepares[0].digest if new_view is not None else b""
    for voter in (1, 2):
        one = replicas(sim)[voter]
        r3.on_message(voter, one.with_authentication(Commit(1, seqs[0], digest, voter)))
    r3.on_message(2, replicas(sim)[2].with_authentication(Prepare(1, seqs[0], digest, 2)))
    r3.on_message(1, r1_new_view)
    assert r3.log[seqs[0]].committed, "its own prepare and commit complete the certificates"


# --- lagging replicas -------------------------------------------------------------------------------


@pytest.mark.integration
def test_a_replica_many_checkpoints_behind_catches_up_after_the_heal() -> None:
    params = {"requests": 0, "rate": 100, "latency": 0.01, "checkpoint_interval": 1, "authentication": "none"}
    script = "at 1s partition r0 > r3\nat 1.2s heal\nat 1.2s partition r3 > *\nat 4s heal"
    sim = launch("pbft", params, 1, script)
    sim.run(until=4)
    r2, r3 = replicas(sim)[2:]
    assert r2.last_executed > r3.last_executed + MAX_CHECKPOINTS_PER_REPLICA
    sim.run(until=5.5)
    assert r3.last_executed > r2.last_executed - 30  # it sends a status message every half second
    assert sim.metrics()["rejected_messages"] == 0
    sim.apply("byzantine r2 silent")  # the others need r3 for a quorum
    before = [one.completed for one in cluster.clients(sim)]
    sim.run(until=8.5)
    assert all(one.completed > count for one, count in zip(cluster.clients(sim), before, strict=True))


@pytest.mark.parametrize("authentication", ["mac", "signature"])
def test_an_earlier_false_checkpoint_does_not_block_the_new_views_checkpoint(
    authentication: str,
) -> None:
    # Only r1 and the Byzantine r3 execute seq 1. r3's checkpoint message is false, but its view-change is true.
    params = {"requests": 1, "clients": 1, "checkpoint_interval": 1, "authentication": authentication}
    sim = launch("pbft", params, 1, "at 0s byzantine r3 liar")
    while not cluster.last_active_view(replicas(sim)[1]):
        assert sim.step()
        drop(sim, lambda sender, to, message: isinstance(message, Commit | Committed) and to in (0, 2))
        drop(sim, lambda sender, to, message: isinstance(message, ViewChange) and (sender, to) == (2, 1))
    assert [one.last_executed for one in replicas(sim)[:3]] == [0, 1, 0]
    started = replicas(sim)[1].new_view
    assert started is not None and [one.checkpoints != () for one in started.changes] == [False, True, True]
    sim.run(until=sim.seconds + 1)
    assert [one.last_executed for one in replicas(sim)[:3]] == [1, 1, 1]
    assert {one.view for one in replicas(sim)[:3]} == {1}


@pytest.mark.parametrize("seed", range(4))
def test_a_briefly_partitioned_replica_catches_up_without_a_view_change(seed: int) -> None:
    sim = launch("pbft", {"requests": 0}, seed, "at 10s partition r3 | *\nat 12s heal")
    sim.run(until=12)
    timed_out = replicas(sim)[3].view_pending  # correct if it had a pending request when the partition began
    sim.run(until=20)
    assert timed_out or not replicas(sim)[3].view_pending
    assert replicas(sim)[3].last_executed >= replicas(sim)[0].last_executed - 5


def test_a_run_ends_although_one_view_change_stays_pending() -> None:
    params = {"requests": 12, "rate": 5, "timeout": 0.4, "latency_model": "lognormal", "authentication": "none"}
    sim = launch("pbft", params, 1)
    sim.run(until=0.5)
    replicas(sim)[3].start_view_change(7)
    sim.run(until=20)
    assert "executed by every live honest replica" in sim.over
    assert replicas(sim)[3].view_pending


# --- random faults ----------------------------------------------------------------------------------


def run_with_random_faults(seed: int, authentication: str, seconds: float = 40.0) -> Simulation:
    """Return a run with f Byzantine replicas whose messages are also edited, and with crashes, partitions and loss."""
    rng = random.Random(f"trouble {seed}")
    f = rng.choice([1, 1, 2])
    n = 3 * f + 1
    params = {
        "f": f,
        "requests": 0,
        "rate": rng.choice([1, 3]),
        "clients": rng.choice([2, 3]),
        "checkpoint_interval": rng.choice([0, 2, 5]),
        "authentication": authentication,
        "timeout": rng.choice([0.5, 1.0]),
        "batch": rng.choice([1, 4]),
    }
    sim = launch("pbft", params, seed)
    byzantine = rng.sample(range(n), f)
    while sim.seconds < seconds:
        sim.run(until=sim.seconds + 0.2 * rng.random())
        for _ in range(rng.choice([0, 1, 3])):
            if rng.random() < 0.5:
                edit_random_message(sim, rng, byzantine)
            else:
                edit_and_reauthenticate(sim, rng, byzantine)
        if rng.random() < 0.15:
            half = rng.sample(range(n), rng.randrange(1, n))
            rest = [number for number in range(n) if number not in half] or [0]
            sides = ",".join(f"r{one}" for one in half), ",".join(f"r{one}" for one in rest)
            command = rng.choice(
                [
                    f"byzantine r{rng.choice(byzantine)} {rng.choice(REPLICA_MODES)}",
                    f"crash r{rng.randrange(n)}",
                    "restart *",
                    "restart *",
                    "heal",
                    "heal",
                    "loss 10%",
                    "loss 0%",
                    f"partition {sides[0]} | {sides[1]}",
                    f"partition {sides[0]} > {sides[1]}",
                    f"latency 300ms r{rng.randrange(n)} > r{rng.randrange(n)}",
                    "latency default",
                    "duplicate 20%",
                ]
            )
            try_command(sim, command)
    return sim


def problems(sim: Simulation, quiet: float = 30.0) -> list[str]:
    """End all faults except the Byzantine ones, run for twice `quiet` seconds, and list what is still wrong."""
    errors = failures(sim)
    for command in (*RECOVERY_COMMANDS, "latency default"):
        try_command(sim, command)
    sim.run(until=sim.seconds + quiet)
    before = [one.completed for one in cluster.clients(sim)]
    sim.run(until=sim.seconds + quiet)
    errors += [one["detail"] for one in sim.invariants() if one["kind"] == "safety" and not one["holds"]]
    late = [one for one, count in zip(cluster.clients(sim), before, strict=True) if one.completed == count]
    return errors + [f"{one.name} is not answered" for one in late]


@pytest.mark.integration
@pytest.mark.parametrize("authentication", ["mac", "signature"])
def test_safety_and_liveness_hold_after_random_faults(authentication: str) -> None:
    assert problems(run_with_random_faults(1, authentication, 10.0), 10.0) == []


@pytest.mark.slow
@pytest.mark.parametrize("authentication", ["mac", "signature"])
@pytest.mark.parametrize("seed", range(2, 8))
def test_safety_and_liveness_hold_with_other_seeds(seed: int, authentication: str) -> None:
    assert problems(run_with_random_faults(seed, authentication)) == []
