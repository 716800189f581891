"""Rebalances, eviction, offsets, dead letters and schema versions in the consumer group."""

import pytest

from scenarios.launch import launch
from scenarios.streams.protocol.assignors import ASSIGNORS
from scenarios.streams.queries import cluster
from tests.scenarios.streams.planted import CommitsBeforeStoringResults
from tests.scenarios.streams.support import agent, assignment, notes, run
from tests.support.invariants import violated
from tests.support.planted import Planted, with_fault


@pytest.mark.parametrize("assignor", ASSIGNORS)
def test_an_orderly_rebalance_under_load_repeats_nothing(assignor):
    sim = run("at 1s join 2", assignor=assignor, records=40, rate=20, process_time=0.2)
    assert len(assignment(sim)) == 5
    assert (sim.metrics()["consumed"], sim.metrics()["duplicates"], violated(sim, "safety")) == (40, 0, [])


@pytest.mark.parametrize(("assignor", "is_paused"), [("sticky", True), ("cooperative-sticky", False)])
def test_only_an_eager_group_stops_while_it_waits_for_a_member(assignor, is_paused):
    sim = run("at 2s freeze c-03\nat 2s join", until=2.7, assignor=assignor, rate=20)
    consumed = sim.metrics()["consumed"]
    sim.run(until=4)
    assert cluster.coordinator(sim).group.is_rebalancing
    assert (sim.metrics()["consumed"] == consumed) == is_paused


@pytest.mark.integration
@pytest.mark.parametrize("assignor", ASSIGNORS)
@pytest.mark.parametrize(("topics", "partitions", "consumers"), [(1, 7, 2), (3, 5, 4), (2, 2, 3)])
def test_moves_and_revocations_equal_the_theory(assignor, topics, partitions, consumers):
    params = {"assignor": assignor, "topics": topics, "partitions": partitions, "consumers": consumers, "rate": 0}
    sim = run("at 1s join\nat 3s join 2", until=5, **params)
    metrics = sim.metrics()
    theories = sim.scenario.theories(sim, metrics)
    assert {name: theory.value for name, theory in theories.items()} == {name: metrics[name] for name in theories}
    sim.apply("crash c-01")
    assert sim.scenario.theories(sim, metrics)["partitions_moved"].withheld


@pytest.mark.parametrize("consumers", [1, 9, 98])
def test_a_new_consumers_name_sorts_last(consumers):
    sim = run("join 3", until=0, consumers=consumers)
    names = [consumer.name for consumer in cluster.consumers(sim)]
    assert len(names) == consumers + 3
    assert names == sorted(names)


def test_the_uncommitted_work_of_a_crashed_consumer_is_repeated():
    sim = run("at 2s crash c-01", records=120, rate=60)
    metrics = sim.metrics()
    assert (metrics["consumed"], metrics["evictions"], metrics["lag"]) == (120, 1, 0)
    assert 0 < metrics["duplicates"] < 30
    assert set(assignment(sim)) == {"c-02", "c-03"}


@pytest.mark.parametrize(
    ("fault", "reason"),
    [("byzantine c-02 stalls", "maximum poll interval"), ("slow c-02 20x", "session"), ("freeze c-02", "session")],
)
def test_a_slow_consumer_is_evicted(fault, reason):
    sim = run(f"at 1s {fault}", until=9)
    evicted = notes(sim, "evicted")[0]
    assert sim.names[evicted.consumer] == "c-02"
    assert reason in evicted.reason


@pytest.mark.integration
def test_an_evicted_consumer_cannot_commit_and_joins_again():
    sim = run("at 2s partition c-01 | coordinator\nat 8s heal", until=7.9, consumers=2)
    assert set(assignment(sim)) == {"c-02"}
    assert sim.metrics()["duplicates"] > 0
    commits = len(notes(sim, "committed"))
    while "c-01" not in assignment(sim) and sim.seconds < 10:
        sim.step()
    assert {sim.names[note.consumer] for note in notes(sim, "committed")[commits:]} <= {"c-02"}
    sim.run(until=10)
    assert set(assignment(sim)) == {"c-01", "c-02"}


@pytest.mark.parametrize(
    ("fault", "assignor"),
    [
        ("partition c-01 | coordinator", "range"),
        ("loss 100% coordinator > c-01", "range"),
        ("crash coordinator", "range"),
        ("crash c-02\nat 2s join 1\nat 3s partition c-01 | coordinator", "cooperative-sticky"),  # during a rebalance
    ],
)
def test_a_consumer_gives_up_its_partitions_after_a_session_without_a_response(fault, assignor):
    sim = run(f"at 2s {fault}", until=4.4, assignor=assignor)
    assert agent(sim, "c-01").partitions
    sim.run(until=7)
    assert not agent(sim, "c-01").partitions


def test_a_cooperative_consumer_keeps_its_partitions_through_a_long_rebalance():
    script = "at 2s byzantine c-02 stalls\nat 3s join 1"
    sim = run(script, until=11, assignor="cooperative-sticky", max_poll_interval=10, rate=20)
    assert cluster.coordinator(sim).group.is_rebalancing
    assert not notes(sim, "session-expired")


def test_a_commit_before_the_result_is_stored_violates_an_invariant():
    params = {"brokers": 3, "partitions": 3, "consumers": 1, "records": 30}
    script = "at 2s partition c-01 | b-1\nat 3s crash c-01\nat 3s heal\nat 3s restart c-01"
    sim = launch(with_fault(Planted("streams", CommitsBeforeStoringResults)), params, 1, script)
    sim.finish()
    assert sim.metrics()["results"] < sim.metrics()["consumed"] == 30
    assert violated(sim, "safety") == ["results-before-commit"]
    sim = run(script, **params)
    assert sim.metrics()["results"] >= 30 and not violated(sim, "safety")


def test_the_attempts_at_a_slow_poison_record_do_not_evict_its_consumer():
    metrics = run("at 1s poison", process_time=2, records=6).metrics()
    assert (metrics["dead_letters"], metrics["evictions"]) == (1, 0)


def test_results_that_expire_before_the_orchestrator_reads_them_are_counted():
    params = {"records": 40, "retention": 10, "partitions": 12}
    sim = run("at 2s crash consumer\nat 6s crash orchestrator\nat 6s restart consumer\nat 15s restart *", **params)
    metrics = sim.metrics()
    assert metrics["expired"] == metrics["consumed"] + metrics["duplicates"] - metrics["results"] > 0


def test_lag_grows_while_the_consumers_are_down():
    sim = run("at 0s crash consumer\nat 5s restart *", until=4.95, rate=10)
    assert sim.metrics()["lag"] == sim.metrics()["produced"] == 49
    sim.run(until=8)
    assert sim.metrics()["lag"] < 10


def test_records_expire_if_the_group_is_behind_the_retention():
    metrics = run("at 0s crash consumer\nat 5s restart *", records=40, rate=10, partitions=2, retention=5).metrics()
    assert (metrics["consumed"], metrics["expired"], metrics["lost"]) == (10, 30, 0)


@pytest.mark.parametrize("assignor", ["range", "cooperative-sticky"])
@pytest.mark.parametrize("meanwhile", ["", "join", "crash c-01"])
def test_seek_replays_records_once(assignor, meanwhile):
    script = f"at 3s seek t0 earliest\n{meanwhile and f'at 3s {meanwhile}'}"
    metrics = run(script, records=20, rate=20, assignor=assignor).metrics()
    assert (metrics["consumed"], metrics["duplicates"], metrics["results"]) == (20, 20, 40)


def test_seek_goes_to_an_offset_or_skips_to_the_end():
    assert run("at 3s seek t0-0 15", records=20, rate=20, partitions=1).metrics()["duplicates"] == 5
    sim = run("at 0s crash consumer\nat 3s seek * latest\nat 3s restart *", records=40, rate=10)
    assert (sim.metrics()["consumed"], violated(sim, "safety")) == (11, [])


def test_a_poison_record_is_dead_lettered_and_does_not_block_its_partition():
    sim = run("at 1s poison a\nat 1s produce a", until=3, rate=0, process_time=0.1)
    [dead_letter] = [record for _, record in cluster.leader_log(sim, "dead-letters-0").records(0, 9)]
    assert (dead_letter.id, dead_letter.is_poison) == (0, True)
    assert [sim.metrics()[name] for name in ("dead_letters", "results", "lag")] == [1, 1, 0]


@pytest.mark.parametrize(("change", "failing"), [("add priority int 0", set()), ("change amount long", {"c-02"})])
def test_old_and_new_consumers_run_side_by_side(change, failing):
    sim = run(f"at 0s register-schema {change}\nat 0.1s upgrade c-01", consumers=2, records=20, rate=8)
    assert [agent(sim, name).reader_version for name in ("c-01", "c-02")] == [2, 1]
    assert {sim.names[note.agent] for note in sim.trace.notes if note.kind == "dead-lettered"} == failing
    assert sim.metrics()["results"] + sim.metrics()["dead_letters"] == 20


def test_a_consumer_waits_for_the_registry_to_read_a_new_version():
    sim = run("at 0s register-schema add priority int 0\nat 0.1s crash registry\nat 3s restart *", until=2.9, records=9)
    assert sim.metrics()["consumed"] == 0
    sim.finish()
    assert sim.metrics()["results"] == 9
