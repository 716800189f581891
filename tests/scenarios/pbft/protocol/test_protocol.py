"""PBFT in the normal case: phases, message counts, ordering, batches, watermarks, checkpoints and metrics."""

from typing import Any

import pytest
from msgspec.structs import replace

from engine.base.errors import CommandError, ParameterError
from engine.declarations.decorators import Role
from engine.protocols.authentication import is_proven, make_authenticator
from engine.protocols.ledger import account_of, transfer
from engine.protocols.replicated import GENESIS, Request, digest_of
from engine.protocols.signing import secret_key
from engine.runtime.events import Kind
from engine.runtime.topology.topology import TOPOLOGIES
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.pbft.checks import theory
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.protocol.messages import Commit, Prepare, PrePrepare, Reply
from scenarios.pbft.protocol.params import PbftParams
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import cluster
from scenarios.pbft.scenario import INITIAL_BALANCE, Pbft
from swarmscope import simulate
from tests.support.invariants import violated


def play(seed: int = 1, until: float | None = None, script: str = "", **params: Any) -> Simulation:
    return simulate("pbft", params=params, seed=seed, until=until, script=script)


def replica(sim: Simulation, number: int) -> Replica:
    return cluster.replicas(sim)[number]


def client(sim: Simulation, number: int) -> Client:
    return cluster.clients(sim)[number - 1]


def sent(sim: Simulation, kind: type[Any]) -> int:
    events = [event for event in sim.trace.raw_entries() if isinstance(event[2], tuple)]
    return sum(isinstance(event[2][5], kind) and event[2][4] == Kind.DELIVER for event in events)


# --- one request ----------------------------------------------------------------------------------


@pytest.mark.parametrize("authentication", ["none", "mac", "signature"])
@pytest.mark.parametrize("f", [1, 2, 3])
def test_each_phase_has_as_many_messages_as_the_paper_says(f: int, authentication: str) -> None:
    sim = play(f=f, requests=1, clients=1, authentication=authentication, checkpoint_interval=0)
    n = 3 * f + 1
    assert [sent(sim, kind) for kind in (Request, PrePrepare, Prepare, Commit, Reply)] == [
        1,
        n - 1,
        (n - 1) ** 2,
        n * (n - 1),
        n,
    ]
    assert sim.messages["sent"] == 18 * f * f + 9 * f + 2
    assert theory.expected_metrics(sim, sim.metrics())["messages_per_request"].number == 18 * f * f + 6 * f


def test_a_request_takes_five_delays() -> None:
    sim = play(requests=20, latency=0.05, latency_model="constant")
    assert sim.metrics()["commit_latency_p50"] == pytest.approx(0.25, rel=0.02)
    assert {note.data.waited for note in sim.trace.notes if note.kind == "answered"} == {250_000}


def test_five_delays_are_not_expected_while_most_requests_queue_at_their_client() -> None:
    sim = play(requests=20, rate=20)
    assert sim.metrics()["commit_latency_p50"] > 0.5
    assert "idle" in sim.scenario.theories(sim, sim.metrics())["commit_latency_p50"].withheld


def test_a_replica_prepares_with_2f_prepares_and_executes_with_a_quorum_of_commits() -> None:
    sim = launch("pbft", {"requests": 1, "clients": 1, "latency_model": "constant", "checkpoint_interval": 0}, 1)
    backup = replica(sim, 1)
    while not (slot := backup.log.get(1)):
        assert sim.step()
    seen = []
    while not backup.last_executed:
        key = slot.vote_key()
        votes = slot.prepares.get(key)
        state = (votes.bit_count() if votes else 0, slot.prepared, slot.commits.get(key, 0).bit_count())
        if not seen or seen[-1] != state:
            seen.append(state)
        assert sim.step()
    assert seen[0] == (1, False, 0), "its own prepare"
    assert (2, True, 1) in seen, "2f prepares, its own among them, and at once its own commit"
    assert all(prepared == (prepares >= 2) for prepares, prepared, _ in seen)
    assert max(commits for _, _, commits in seen) == 2, "the third commit triggers execution"


def test_all_replicas_have_the_same_chain_and_the_same_accounts() -> None:
    sim = play(requests=30)
    chains = [[one.block.id for one in each.chain] for each in cluster.replicas(sim)]
    assert all(len(chain) == 30 and chain == chains[0] for chain in chains)
    assert len({each.bank.ledger.digest() for each in cluster.replicas(sim)}) == 1
    assert replica(sim, 0).bank.ledger.total == 2 * INITIAL_BALANCE
    parents = [one.block.parent for one in replica(sim, 0).chain]
    assert parents == [GENESIS, *chains[0][:-1]]


def test_clients_share_the_requests_equally() -> None:
    sim = play(requests=11, clients=3)
    assert [one.completed for one in cluster.clients(sim)] == [4, 4, 3]
    assert sim.metrics()["requests"] == sim.metrics()["committed"] == 11


def test_an_overdraft_is_executed_as_refused() -> None:
    sim = play(requests=1, clients=2, script="pay c-1 c-2 999999\npay c-1 c-2 5", until=3)
    results = [note.data["result"] for note in sim.trace.notes if note.kind == "answered"]
    assert any(result.startswith("refused: insufficient funds (needs 999999") for result in results)
    assert "paid" in results
    assert not violated(sim)


# --- at most once ---------------------------------------------------------------------------------


def test_a_repeated_request_gets_the_cached_reply() -> None:
    sim = play(requests=1, clients=1)
    payer = client(sim, 1)
    payment = transfer(secret_key(sim.seed, "c-1"), account_of(sim.seed, "r0"), 1, 0, 0)
    repeated = Request(payment, 1, payer.id)
    repeated = replace(repeated, auth=make_authenticator("mac", repeated, sim.seed, "c-1", sim.names[:4]))
    sim.run(until=sim.seconds + 1)
    replies = []
    sim.handlers[payer.id] = lambda sender, reply: replies.append((sender, reply.timestamp))
    for number in range(4):
        payer.ctx.send(number, repeated)
    sim.run(until=sim.seconds + 1)
    assert sorted(replies) == [(number, 1) for number in range(4)]
    assert replica(sim, 0).last_executed == 1


@pytest.mark.integration
def test_clients_retransmit_after_loss_and_nothing_is_executed_twice() -> None:
    sim = play(requests=40, loss=0.1, seed=3)
    assert not violated(sim)
    assert sim.metrics()["committed"] == 40
    assert sim.metrics()["resent_messages"] > 0
    whole = max([one.chain for one in cluster.replicas(sim)], key=len)  # from a replica that had no state transfer
    done = [(one.client, one.timestamp) for each in whole for one in each.block.batch]
    assert len(done) == len(set(done)) == 40


# --- batches --------------------------------------------------------------------------------------


@pytest.mark.integration
def test_batches_save_messages() -> None:
    alone = play(requests=200, clients=20, rate=20).metrics()
    batched = play(requests=200, clients=20, rate=20, batch=10).metrics()
    assert alone["committed"] == batched["committed"] == 200
    assert alone["messages_per_request"] == 24.0
    assert batched["messages_per_request"] < 6.0
    assert batched["height"] < 60


@pytest.mark.integration
def test_batches_respect_the_size_limit() -> None:
    sim = play(requests=200, clients=20, rate=20, batch=4)
    assert max(len(one.block.batch) for one in replica(sim, 2).chain) == 4


# --- watermarks and checkpoints -------------------------------------------------------------------


def test_checkpoints_become_stable_and_truncate_the_log() -> None:
    sim = play(requests=47, checkpoint_interval=10)
    for each in cluster.replicas(sim):
        assert each.last_stable == 40
        assert sorted(each.log) == list(range(41, 48))
        assert list(each.snapshots) == [40]
    assert sim.metrics()["checkpoint_height"] == 40


@pytest.mark.integration
def test_without_checkpoints_the_log_keeps_everything() -> None:
    sim = play(requests=47, checkpoint_interval=0)
    assert all(len(each.log) == 47 and each.last_stable == 0 for each in cluster.replicas(sim))
    assert sim.metrics()["checkpoint_height"] == 0


def test_the_primary_waits_at_the_high_watermark() -> None:
    # With no checkpoint messages nothing ever becomes stable, so sequence numbers stop at H.
    sim = launch("pbft", {"requests": 0, "rate": 20, "checkpoint_interval": 4, "clients": 4, "timeout": 100}, 2)
    for each in cluster.replicas(sim):
        each.take_checkpoint = lambda snapshot: None  # type: ignore[method-assign]
    sim.run(until=20)
    assert [each.last_executed for each in cluster.replicas(sim)] == [16, 16, 16, 16]
    assert replica(sim, 0).seqno == replica(sim, 0).high_watermark == 16


def test_votes_outside_the_watermarks_are_ignored() -> None:
    sim = launch("pbft", {"requests": 0, "rate": 0.001, "checkpoint_interval": 10, "authentication": "none"}, 2)
    sim.run(until=0.5)
    backup = replica(sim, 1)
    for seq in (0, -3, 21, 10**9):
        backup.on_message(0, Prepare(0, seq, b"x", 2))
        backup.on_message(0, Commit(0, seq, b"x", 2))
    assert all(0 < seq <= 20 for seq in backup.log)


# --- authentication ---------------------------------------------------------------------------------


@pytest.mark.parametrize("kind", ["mac", "signature"])
def test_forged_or_modified_messages_fail_authentication(kind: Any) -> None:
    names = [f"r{number}" for number in range(4)]
    message = Prepare(0, 1, b"digest", 1)
    good = replace(message, auth=make_authenticator(kind, message, 7, "r1", names))
    assert all(is_proven(kind, good, 7, "r1", name, place) for place, name in enumerate(names))
    assert not is_proven(kind, replace(good, seq=2), 7, "r1", "r0", 0)
    assert not is_proven(kind, replace(good, auth=b""), 7, "r1", "r0", 0)
    forged = replace(message, auth=make_authenticator(kind, message, 7, "r2", names))
    assert not is_proven(kind, forged, 7, "r1", "r0", 0)


@pytest.mark.parametrize("authentication", ["mac", "signature"])
def test_an_edited_message_is_rejected_and_the_run_completes(authentication: str) -> None:
    sim = launch("pbft", {"requests": 10, "authentication": authentication}, 1)
    while True:
        assert sim.step()
        in_flight = [event for event in sim.calendar if isinstance(event[5], Commit)]
        if in_flight:
            break
    sim.apply(f"edit m{in_flight[0][1]} seq=9")
    sim.finish()
    assert sim.metrics()["rejected_messages"] == 1
    assert sim.metrics()["committed"] == 10
    assert not violated(sim)


def test_a_batch_with_the_wrong_digest_is_rejected() -> None:
    sim = launch("pbft", {"requests": 0, "rate": 0.001, "authentication": "none"}, 2)
    sim.run(until=0.0)
    request = Request(transfer(secret_key(2, "c-1"), "x", 1, 0, 0), 1, 4)
    backup = replica(sim, 1)
    backup.on_message(0, PrePrepare(0, 1, digest_of(()), (request,), 0))
    backup.on_message(0, PrePrepare(0, 1, digest_of(()), (), 0))
    backup.on_message(0, PrePrepare(0, 1, digest_of((request,)), (request,), 2))
    assert backup.log == {}
    assert sim.metrics()["rejected_messages"] == 3
    backup.on_message(0, PrePrepare(0, 1, digest_of((request,)), (request,), 0))
    assert backup.log[1].batch == (request,)


# --- setup ------------------------------------------------------------------------------------------


def test_names_come_from_roles_that_can_be_replaced() -> None:
    class Other(Pbft):
        name = "other"
        roles = (Role("node-{}", Replica, "replicas"), *Pbft.roles[1:])

    sim = Simulation(Other(PbftParams(requests=4)), 1)
    sim.finish()
    assert sim.names == ["node-1", "node-2", "node-3", "node-4", "c-1", "c-2"]
    assert sim.metrics()["committed"] == 4


def test_a_joining_client_takes_part_and_a_joining_replica_does_not() -> None:
    sim = play(requests=0, until=2)
    sim.apply("join client")
    sim.apply("join replica")
    assert sim.names[-2:] == ["c-3", "r5"]
    sim.run(until=12)
    assert client(sim, 3).completed > 0
    non_member = sim.agent(sim.ids["r5"])
    assert isinstance(non_member, Replica) and not non_member.is_member and non_member.last_executed == 0
    assert not violated(sim)


@pytest.mark.parametrize("topology", list(TOPOLOGIES))
@pytest.mark.filterwarnings("ignore:topology=.* has no effect")
def test_it_works_whatever_the_topology(topology: str) -> None:
    sim = play(requests=6, topology=topology)
    assert sim.metrics()["committed"] == 6
    assert sim.metrics()["messages_per_request"] == 24.0


@pytest.mark.integration
def test_a_hundred_and_twenty_one_replicas() -> None:
    sim = play(f=40, requests=1, clients=1, authentication="none", checkpoint_interval=0)
    assert sim.metrics()["messages_per_request"] == 18 * 40**2 + 6 * 40
    assert not violated(sim)


@pytest.mark.parametrize("wrong", [{"f": 0}, {"batch": 0}, {"authentication": "hope"}, {"rate": -1}, {"requests": -1}])
def test_parameters_out_of_range_are_refused(wrong: dict[str, Any]) -> None:
    with pytest.raises(ParameterError):
        launch("pbft", wrong, 1)


def test_a_duration_may_be_a_string() -> None:
    assert launch("pbft", {"timeout": "250ms", "latency": "10ms"}, 1).params.timeout == 0.25


@pytest.mark.parametrize("command", ["pay r0 c-1 5", "pay c-1 c-2 0", "pay c-9 c-1 4"])
def test_invalid_payments_are_refused(command: str) -> None:
    sim = play(until=1)
    with pytest.raises(CommandError):
        sim.apply(command)


def test_a_client_that_is_down_cannot_pay() -> None:
    sim = play(until=1)
    sim.apply("crash c-1")
    with pytest.raises(CommandError, match="is down"):
        sim.apply("pay c-1 c-2 5")


# --- end of the run and determinism -----------------------------------------------------------------


def test_the_run_ends_when_all_replicas_have_executed_all_requests() -> None:
    sim = play(requests=20)
    assert "all 20 requests completed" in sim.over
    assert sim.seconds < 60
    assert {each.last_executed for each in cluster.replicas(sim)} == {20}


@pytest.mark.integration
def test_the_horizon_grows_with_the_number_of_requests() -> None:
    sim = play(requests=1500, clients=1, rate=1, authentication="none")
    assert sim.metrics()["committed"] == 1500
    assert sim.metrics()["messages_per_request"] == 24.0


def test_a_run_without_a_request_limit_does_not_end() -> None:
    sim = play(requests=0, until=30)
    assert sim.over == ""
    assert sim.metrics()["committed"] > 30


@pytest.mark.integration
def test_a_hundred_seconds_take_few_events() -> None:
    sim = play(requests=0, until=100)
    assert sim.events < 20_000


@pytest.mark.integration
@pytest.mark.parametrize("seed", range(3))
def test_restoring_checkpoints_does_not_change_the_run(seed: int) -> None:
    whole, pieces = play(seed=seed, requests=20), launch("pbft", {"requests": 20}, seed)
    while not pieces.over:
        pieces.run(events=37)
        pieces.restore(pieces.checkpoint())
    pieces.run(until=whole.seconds + 5)
    whole.run(until=whole.seconds + 5)
    assert pieces.digest == whole.digest
    assert pieces.metrics() == whole.metrics()


def test_metrics_have_their_names_and_come_first() -> None:
    wanted = [
        "requests",
        "committed",
        "messages_per_request",
        "view",
        "view_changes",
        "commit_latency_p50",
        "commit_latency_p95",
        "throughput",
        "checkpoint_height",
        "rejected_messages",
    ]
    assert list(play(until=0).metrics())[: len(wanted)] == wanted
    assert [spec.name for spec in Pbft.metrics] == list(play(until=0).metrics())
