"""PBFT under crashes, partitions and Byzantine replicas, and the recovery of lagging replicas."""

import itertools
from typing import Any

import pytest
from msgspec.structs import replace

from engine.protocols.replicated import digest_of
from engine.runtime.events import IN_FLIGHT
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.pbft.checks import faults
from scenarios.pbft.checks.faults import conflicting_batch, corrupt_message
from scenarios.pbft.protocol.messages import Checkpoint, PrePrepare, PrePrepared, State, StoredCheckpoint, ViewChange
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import cluster
from scenarios.pbft.scenario import Pbft
from swarmscope import simulate
from tests.scenarios.pbft.support import CLIENT, commit_batch, idle_agent, pre_prepare, request
from tests.support.handlers import receive
from tests.support.invariants import violated

REPLICA_MODES = [one.name for one in Pbft.misbehaviours if one.name != "two-faced"]


def play(seed: int = 1, until: float | None = None, script: str = "", **params: Any) -> Simulation:
    return simulate("pbft", params=params, seed=seed, until=until, script=script)


def replicas(sim: Simulation) -> list[Replica]:
    return cluster.replicas(sim)


def notes(sim: Simulation, kind: str) -> list[Any]:
    return [note for note in sim.trace.notes if note.kind == kind]


def succeeded(sim: Simulation) -> bool:
    metrics = sim.metrics()
    return not violated(sim) and not notes(sim, "failed") and metrics["committed"] == sim.params.requests


# --- view changes ---------------------------------------------------------------------------------


@pytest.mark.parametrize("checkpoint_interval", [0, 3, 10])
@pytest.mark.parametrize("seed", range(3))
def test_a_prepared_request_keeps_its_sequence_number_after_a_view_change(seed: int, checkpoint_interval: int) -> None:
    params = {"requests": 20, "clients": 4, "rate": 3.0, "checkpoint_interval": checkpoint_interval}
    sim = launch("pbft", params, seed)
    sim.run(until=1.0)
    # Stop when a request has prepared at some backup and no replica has executed it yet.
    top = 0
    while True:
        assert sim.step()
        top = max(one.last_executed for one in replicas(sim))
        slots = [one.log[top + 1] for one in replicas(sim)[1:] if top + 1 in one.log]
        if any(slot.prepared for slot in slots):
            break
    digest = next(slot.digest for slot in slots if slot.prepared)
    holders = [one for one in replicas(sim)[1:] if top + 1 in one.log and one.log[top + 1].prepared]
    sim.apply("crash r0")
    sim.finish()
    assert succeeded(sim)
    assert sim.metrics()["view"] >= 1
    digests = {one.chain[top - one.chain[0].block.seq + 1].block.digest for one in replicas(sim)[1:]}
    assert len(digests) == 1
    if len(holders) == 3:
        assert digests == {digest}


@pytest.mark.parametrize("authentication", ["mac", "signature"])
@pytest.mark.parametrize("f", [1, 2])
def test_view_change_message_counts_do_not_depend_on_authentication(f: int, authentication: str) -> None:
    n = 3 * f + 1
    metrics = play(f=f, requests=12, authentication=authentication, script="at 3s crash r0").metrics()
    assert (metrics["view_change_messages"], metrics["new_view_messages"]) == ((n - 1) ** 2, n - 1)


@pytest.mark.integration
def test_a_view_is_skipped_when_its_primary_is_down_too() -> None:
    sim = play(f=2, requests=20, script="at 3s crash r0,r1")
    assert succeeded(sim)
    assert sim.metrics()["view"] == 2
    assert sim.metrics()["view_changes"] == 1, "view 1 never became active"


def test_a_gap_is_filled_with_the_null_request() -> None:
    sim = launch("pbft", {"requests": 12, "clients": 4, "rate": 4.0, "checkpoint_interval": 0}, 3)
    # Drop all of the primary's messages for seq 3, so that later sequence numbers have to wait.
    lost: set[int] = set()
    while not (sim.metrics()["view"] or sim.over):
        assert sim.step()
        for event in list(sim.calendar):
            message = event[5]
            if event[4] in IN_FLIGHT and event[3] == 0 and getattr(message, "seq", 0) == 3:
                sim.apply(f"drop m{event[1]}")
                lost.add(event[2])
        if sim.seconds > 3 and sim.lifecycle.is_alive(0):
            sim.apply("crash r0")
    assert lost == {1, 2, 3}
    sim.finish()
    assert succeeded(sim)
    third = replicas(sim)[1].chain[2].block
    assert third.batch == ()
    assert any("null request" in text for text, _ in _lines(sim, "seq 3"))


def _lines(sim: Simulation, key: str) -> tuple[tuple[str, str], ...]:
    words = sim.scenario.detail(sim, key)
    assert words is not None
    return words.lines


def test_f_plus_one_view_changes_make_the_others_join() -> None:
    sim = play(requests=0, rate=0.001, until=1)
    for replica in replicas(sim)[2:]:
        replica.start_view_change(5)
    sim.run(until=3)
    assert [cluster.last_active_view(one) for one in replicas(sim)] == [5, 5, 5, 5]


def test_one_view_change_makes_no_replica_join() -> None:
    sim = play(requests=0, until=1)
    replicas(sim)[3].start_view_change(9)
    sim.run(until=10)
    assert [cluster.last_active_view(one) for one in replicas(sim)] == [0, 0, 0, 0]
    assert sim.metrics()["committed"] > 10


def test_a_view_change_with_any_invalid_part_is_rejected() -> None:
    sim = play(requests=0, until=5, authentication="none")
    r0 = replicas(sim)[0]
    digest, null_digest = digest_of(r0.chain[0].block.batch), digest_of(())
    proposal, accepted = PrePrepare(0, 3, null_digest, (), 0), PrePrepared(3, 0, null_digest)
    good = ViewChange(7, 0, (StoredCheckpoint(10, digest),), (proposal,), (accepted,), 3)
    wrong = [
        replace(good, stable=10, checkpoints=()),
        replace(good, stable=20),
        replace(good, checkpoints=(StoredCheckpoint(9, digest),)),
        replace(good, checkpoints=(StoredCheckpoint(20, digest), StoredCheckpoint(10, digest))),
        replace(good, prepared=(replace(proposal, digest=digest),)),
        replace(good, prepared=(replace(proposal, batch=r0.chain[0].block.batch),)),
        replace(good, prepared=(replace(proposal, replica=1),)),
        replace(good, prepared=(replace(proposal, auth=b"x"),)),
        replace(good, prepared=(proposal, proposal)),
        replace(good, prepared=(replace(proposal, view=7, replica=3),)),
        replace(good, pre_prepared=()),
        replace(good, pre_prepared=(replace(accepted, seq=4),)),
        replace(good, view=0),
    ]
    before = sim.meters.value("rejected")
    for change in wrong:
        r0.on_message(3, change)
        assert 3 not in r0.view_changes, change
    assert sim.meters.value("rejected") == before + len(wrong)
    r0.on_message(3, good)
    assert r0.view_changes[3] == good


# --- catching up ------------------------------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize("checkpoint_interval", [0, 1, 7])
@pytest.mark.parametrize("authentication", ["none", "mac", "signature"])
def test_a_replica_that_was_down_catches_up(authentication: str, checkpoint_interval: int) -> None:
    script = "at 3s crash r3\nat 20s restart r3"
    sim = play(requests=60, checkpoint_interval=checkpoint_interval, authentication=authentication, script=script)
    assert succeeded(sim)
    assert len({one.head for one in replicas(sim)}) == 1
    assert len({one.bank.ledger.digest() for one in replicas(sim)}) == 1
    assert bool(sim.metrics()["state_transfers"]) == bool(checkpoint_interval)


def test_a_partitioned_replica_catches_up() -> None:
    sim = play(requests=60, script="at 3s partition r3 | r0,r1,r2,c-1,c-2\nat 20s heal")
    assert succeeded(sim)
    assert len({one.head for one in replicas(sim)}) == 1


@pytest.mark.integration
@pytest.mark.parametrize("authentication", ["none", "mac"])
def test_a_corrupt_state_is_not_installed(authentication: str) -> None:
    script = "at 1s byzantine r2 liar\nat 3s crash r3\nat 20s restart r3"
    for seed in range(4):
        sim = play(seed, requests=60, authentication=authentication, script=script)
        assert succeeded(sim)
        assert replicas(sim)[3].bank.ledger.digest() == replicas(sim)[0].bank.ledger.digest()
        assert replicas(sim)[3].bank.replies == replicas(sim)[0].bank.replies


def test_a_state_needs_f_plus_one_matching_checkpoints() -> None:
    sim = play(requests=0, until=9, authentication="none")
    r0, r1 = replicas(sim)[:2]
    stable = r1.snapshots[r1.last_stable]
    forged = type(stable)(stable.seq + 50, stable.head, (), (), ())
    before = r0.last_executed
    r0.on_message(2, State(forged, 2))
    r0.on_message(2, Checkpoint(forged.seq, forged.digest(), 2))
    r0.on_message(2, State(forged, 2))
    assert r0.last_executed == before
    assert sim.meters.value("rejected") == 2
    r0.on_message(1, Checkpoint(forged.seq, forged.digest(), 1))
    r0.on_message(2, State(forged, 2))
    assert r0.last_executed == forged.seq, "f+1 replicas have reported it"


def test_restarting_all_replicas_loses_nothing() -> None:
    sim = play(requests=40, script="at 5s crash r*\nat 8s restart r*")
    assert succeeded(sim)
    assert len({one.head for one in replicas(sim)}) == 1


def test_a_restarted_client_resumes_its_requests() -> None:
    sim = play(requests=20, script="at 3s crash c-1\nat 6s restart c-1")
    assert succeeded(sim)


# --- partitions -----------------------------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize("seed", range(3))
def test_an_even_split_stalls_until_the_heal(seed: int) -> None:
    sim = play(seed, until=15, requests=40, script="at 3s partition r0,r1,c-1 | r2,r3,c-2")
    heights = [one.last_executed for one in replicas(sim)]
    assert "every-request-is-answered" in violated(sim)
    sim.run(until=20)
    assert [one.last_executed for one in replicas(sim)] == heights
    sim.apply("heal")
    sim.finish()
    assert succeeded(sim)


def test_a_side_with_a_quorum_makes_progress() -> None:
    sim = play(until=20, requests=0, script="at 3s partition r3,c-1 | r0,r1,r2,c-2")
    first, second = cluster.clients(sim)
    assert second.completed > 10 > first.completed
    assert replicas(sim)[0].last_executed > replicas(sim)[3].last_executed
    assert "agreement" not in violated(sim)


# --- Byzantine behaviour ----------------------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize("authentication", ["mac", "signature"])
@pytest.mark.parametrize("target", ["r0", "r2"])
@pytest.mark.parametrize("mode", REPLICA_MODES)
def test_one_byzantine_replica_of_four_is_tolerated(mode: str, target: str, authentication: str) -> None:
    for seed in range(2):
        script = f"at 2s byzantine {target} {mode}"
        assert succeeded(play(seed, requests=24, authentication=authentication, script=script)), seed


@pytest.mark.parametrize("mode", [mode for mode in REPLICA_MODES if mode != "forger"])
def test_only_a_forger_needs_authentication(mode: str) -> None:
    assert succeeded(play(requests=24, authentication="none", script=f"at 2s byzantine r0 {mode}"))


@pytest.mark.integration
def test_two_different_byzantine_replicas_of_seven_are_tolerated() -> None:
    for seed, (one, other) in enumerate(itertools.pairwise(REPLICA_MODES)):
        script = f"at 2s byzantine r0 {one}\nat 2s byzantine r1 {other}"
        assert succeeded(play(seed, f=2, requests=16, script=script)), (one, other)


@pytest.mark.parametrize("mode", ["silent", "equivocator", "liar", "unfair"])
def test_a_bad_primary_is_replaced(mode: str) -> None:
    sim = play(requests=24, script=f"at 2s byzantine r0 {mode}")
    assert sim.metrics()["view"] >= 1


@pytest.mark.parametrize("mode", ["slow", "replayer", "colluder"])
def test_a_primary_that_makes_progress_is_not_replaced(mode: str) -> None:
    sim = play(requests=24, script=f"at 2s byzantine r0 {mode}")
    assert sim.metrics()["view"] == 0


@pytest.mark.parametrize("seed", range(3))
def test_a_two_faced_client_has_one_request_executed_per_timestamp(seed: int) -> None:
    sim = play(seed, requests=30, script="at 2s byzantine c-1 two-faced")
    assert succeeded(sim)
    assert notes(sim, "two-faced")
    done = [(one.client, one.timestamp) for each in replicas(sim)[1].chain for one in each.block.batch]
    assert len(done) == len(set(done))


@pytest.mark.parametrize("authentication", ["mac", "signature"])
def test_forged_messages_are_rejected(authentication: str, monkeypatch: pytest.MonkeyPatch) -> None:
    forgeries = []
    monkeypatch.setattr(faults, "report_forgery", lambda agent, to, message: forgeries.append(message))
    sim = play(requests=24, authentication=authentication, script="at 2s byzantine r2 forger")
    assert succeeded(sim)
    assert sim.metrics()["rejected_messages"] == len(forgeries) > 100


def test_forged_messages_are_accepted_without_authentication() -> None:
    sim = play(requests=24, authentication="none", script="at 2s byzantine r2 forger", until=20)
    assert "validity" in violated(sim)
    assert "agreement" not in violated(sim)
    results = {note.data["result"] for note in notes(sim, "answered")}
    assert any(result != "paid" for result in results)
    assert sim.metrics()["rejected_messages"] == 0


@pytest.mark.integration
@pytest.mark.parametrize("f", [1, 2])
def test_f_plus_one_colluders_break_agreement_and_f_do_not(f: int) -> None:
    for seed in range(3):
        for count in (f, f + 1):
            names = ",".join(f"r{number}" for number in range(count))
            sim = play(seed, f=f, requests=20, script=f"at 2s byzantine {names} colluder", until=20)
            assert ("agreement" in violated(sim)) == (count > f)


def test_colluders_force_a_view_change_to_one_of_them() -> None:
    sim = play(requests=0, script="at 2s byzantine r2,r3 colluder", until=8)
    assert "agreement" in violated(sim)
    assert sim.metrics()["view"] >= 2


def test_a_replica_that_turns_honest_still_counts_as_faulty() -> None:
    sim = play(requests=24, script="at 2s byzantine r1 liar\nat 5s byzantine r1 honest")
    assert succeeded(sim)
    assert sim.lifecycle.misbehaved == {1}


def test_a_replica_made_byzantine_while_frozen_counts_as_faulty() -> None:
    sim = play(requests=24, script="at 2s freeze r0\nat 2s byzantine r0 liar\nat 6s thaw r0")
    assert succeeded(sim)
    assert sim.lifecycle.misbehaved == {0}


def test_an_equivocating_primary_with_only_one_request_sends_it_to_all_backups() -> None:
    sim = play(requests=1, clients=1, script="at 0s byzantine r0 equivocator")
    assert succeeded(sim) and not notes(sim, "equivocates")
    assert [(one.view, one.last_executed) for one in replicas(sim)[1:]] == [(0, 1)] * 3


def test_a_conflicting_batch_is_the_reversed_batch_if_there_are_no_other_requests() -> None:
    primary = idle_agent(0, batch=2)
    primary.execute((), view=0)
    first, second = request(), request(client=CLIENT + 1)
    assert conflicting_batch(primary, (first, second)) == (second, first)


def test_a_state_that_a_liar_has_corrupted_is_not_installed() -> None:
    liar, behind = (idle_agent(number, checkpoint_interval=1) for number in (1, 3))
    commit_batch(liar, pre_prepare())
    state = State(liar.snapshots[1], liar.id)
    for other in (0, 2):
        receive(behind, other, Checkpoint(1, state.snapshot.digest(), other))
    for message, executed in ((corrupt_message(liar, state), 0), (state, 1)):
        receive(behind, liar.id, message)
        assert behind.last_executed == executed
