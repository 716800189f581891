"""Invariants, invalid input, recovery from random faults, and memory."""

import json
import pickle
import random

import pytest

from engine.base.errors import CommandError, ParameterError
from engine.tools.hunt.trial import repair_commands
from scenarios.launch import launch
from scenarios.streams.protocol.assignors import ASSIGNORS
from scenarios.streams.protocol.schema_input import DEFAULT_SCHEMA
from tests.scenarios.streams import planted
from tests.scenarios.streams.support import agent, lost_commands, notes, run, stored_commands
from tests.support.commands import try_command
from tests.support.demos import demo, partition_command
from tests.support.invariants import violated
from tests.support.planted import Planted, with_fault

# Invariants


@pytest.mark.integration
@pytest.mark.parametrize(
    ("bug", "script", "invariant"),
    [
        (planted.AcksBeforeReplicating, "at 1s partition orchestrator,b-1 | *", "no-acknowledged-loss"),
        (planted.AppendsRetries, "at 1s duplicate 100%", "ordered-without-duplicates"),
        (planted.CommitsFetchedOffsets, "", "no-skipped-records"),
        (planted.ReassignsBeforeRevocation, "at 2s latency 200ms coordinator > c-03\nat 2s join", "single-owner"),
    ],
)
def test_a_bug_violates_its_invariant(bug, script, invariant):
    params = {"assignor": "cooperative-sticky", "process_time": 0.2}
    assert violated(run(script, until=6, **params), "safety") == []
    sim = launch(with_fault(Planted("streams", bug)), params, 1, script)
    sim.run(until=6)
    assert invariant in violated(sim, "safety")


def test_an_in_sync_replica_that_loses_its_log_violates_an_invariant():
    sim = run(until=2, partitions=1)
    sim.apply("freeze b-2")
    agent(sim, "b-2").logs.clear()
    sim.run(until=3)
    assert violated(sim, "safety") == ["in-sync-replicas-complete"]


@pytest.mark.parametrize("records", [0, 10])
def test_commands_stay_pending_without_consumers(records):
    sim = run("crash consumer", until=4, records=records)
    assert "is not committed" in sim.invariant_checker.unmet_liveness()["all-commands-consumed"]
    sim.apply("restart *")
    sim.run(until=7)
    assert not sim.invariant_checker.unmet_liveness()


@pytest.mark.parametrize(
    ("script", "invariant"),
    [
        ("byzantine consumer commits-early", "no-skipped-records"),
        ("byzantine b-1 acks-early\nat 1s partition orchestrator,b-1 | *", "no-acknowledged-loss"),
    ],
)
def test_a_misbehaviour_violates_the_invariant_that_it_declares(script, invariant):
    assert violated(run(script, until=6, process_time=0.2), "safety")[0] == invariant


# Input


@pytest.mark.parametrize(
    ("params", "message"),
    [
        ({"replication": 4}, "set brokers=4 or replication=3"),
        ({"topics": 100, "partitions": 100}, "10,000 partitions, and the limit is 2,000"),
        ({"partition_counts": "1,0"}, "a whole number from 1 for each topic"),
        ({"subscriptions": "t1"}, "there is no topic 't1'; the only input topic is t0"),
        ({"subscriptions": "t0;;t0"}, "consumer 2 has no topic"),
        ({"subscriptions": "t0;t0;t0;t0"}, "set consumers=4"),
        ({"subscriptions": "t0;t0;t0", "topics": 2}, "no consumer subscribes to t1"),
        ({"schema": "missing.avsc"}, "schema=missing.avsc cannot be read"),
        ({"schema": '{"type": "recrod"}'}, 'unknown type "recrod"'),
    ],
)
def test_invalid_parameters_are_refused(params, message):
    with pytest.raises(ParameterError, match=message):
        launch("streams", params, 1)


@pytest.mark.parametrize(
    ("params", "advice"),
    [({"process_time": 6}, "try max_poll_interval=12"), ({"latency": 1, "session_timeout": 3}, "session_timeout=24")],
)
def test_timeouts_that_prevent_progress_give_a_warning(params, advice):
    [warning] = launch("streams", params, 1).warnings
    assert warning.endswith(advice)


@pytest.mark.parametrize(
    ("script", "message"),
    [
        ("produce a t7", "there is no input topic 't7'"),
        (f"produce {'k' * 201}", "the key is too long"),
        ("crash orchestrator;poison", "orchestrator is down"),
        ("seek results 0", "there is no input topic or partition 'results'"),
        ("seek t0 start", "write earliest, latest or a whole number"),
        ("seek t0-1 5", "offset 5 is out of range for t0-1; use one from 0 to 0"),
        ("crash coordinator;seek t0 0", "coordinator is down"),
        ("register-schema", "no schema is given"),
        ("register-schema v2.avsc", "For a file, set the parameter new_schema"),
        ("register-schema remove price", "its fields are action, amount"),
        ("register-schema add amount int", 'the field "amount" twice'),
        ("register-schema remove amount;register-schema remove action", "has not answered the previous proposal"),
        ("upgrade b-1", "only consumers can be upgraded"),
    ],
    ids=lambda text: text[:30],
)
def test_invalid_commands_are_refused(script, message):
    sim = launch("streams", {}, 1)
    *setup, last = script.split(";")
    for command in setup:
        sim.apply(command)
    with pytest.raises(CommandError, match=message):
        sim.apply(last)


def test_schemas_can_be_given_as_json():
    sim = run('at 0s register-schema\nat 1s register-schema {"type": "double"}', 2, schema='"int"', new_schema='"long"')
    assert sim.metrics()["schema_version"] == 3
    sim = run(f"register-schema {json.dumps(json.loads(DEFAULT_SCHEMA))}", until=1)
    assert [note.version for note in notes(sim, "schema-known")] == [1]


# Faults and load


def test_the_default_partition_replaces_a_leader_and_a_consumer():
    sim = demo("streams")
    sim.run(until=2)
    assert partition_command(sim).startswith("partition b-1,c-01 | ")
    sim.apply(partition_command(sim))
    sim.run(until=8)
    assert notes(sim, "leader-elected")
    assert set(sim.metrics()["owners"].values()) == {"c-02", "c-03"}


FAULTS = (
    "crash 1 of broker",
    "crash 1 of consumer",
    "crash 1",
    "restart *",
    "freeze 1",
    "thaw *",
    "partition 2 of broker | *",
    "partition 50% | *",
    "partition 1 > *",
    "heal",
    "loss 20%",
    "duplicate 30%",
    "reorder 50%",
    "join",
    "seek t0 earliest",
)


RECORDS_RETURN = 32  # a seed in which a second unclean election brings lost records back


def run_with_random_faults(seed):
    """Return a run that has had random faults, and has finished after their repair."""
    rng = random.Random(seed)
    params = {
        "assignor": rng.choice(list(ASSIGNORS)),
        "acks": rng.choice(["0", "1", "all", "all"]),
        "unclean_election": rng.random() < 0.4,
        "idempotent": rng.random() < 0.7,
        "replication": rng.choice([2, 3]),
        "process_time": rng.choice([0.001, 0.2]),
    }
    sim = launch("streams", {**params, "partitions": 3, "records": 60, "rate": 4, "session_timeout": 1.5}, seed)
    for _ in range(15):
        sim.run(until=sim.seconds + 2 * rng.random())
        try_command(sim, rng.choice(FAULTS))
    assert len(sim.user_commands) >= 5
    for command in list(repair_commands(sim)):
        sim.apply(command)
    sim.finish()
    sim.run(until=sim.seconds + 4)
    return sim


@pytest.mark.integration
@pytest.mark.parametrize(
    "seeds", [[*range(6), RECORDS_RETURN], pytest.param(range(6, 46), marks=pytest.mark.slow)], ids=["few", "many"]
)
def test_the_cluster_recovers_from_random_faults_and_accounts_for_every_command(seeds):
    for seed in seeds:
        sim = run_with_random_faults(seed)
        metrics, params = sim.metrics(), sim.params
        assert sim.over and not sim.failures, seed
        assert metrics["under_replicated"] == 0, seed
        assert set(violated(sim, "safety")) <= {"no-acknowledged-loss"}, seed
        assert metrics["consumed"] >= len(set(stored_commands(sim))) == 60 - lost_commands(sim), seed
        if params.acks == "all" and not params.unclean_election:
            assert metrics["lost"] == 0 and metrics["results"] >= 60, seed


@pytest.mark.slow
def test_100_000_records_through_100_partitions_and_20_consumers_need_bounded_memory():
    """The logs are full after 50,000 records."""
    sim = launch("streams", {"records": 100_000, "partitions": 100, "consumers": 20, "rate": 10_000}, 1)
    sizes = []
    for second in (7, 10):
        sim.run(until=second)
        state = [one.state() for one in sim.agents], sim.meters.state(), sim.invariant_checker.memory
        sizes.append(len(pickle.dumps(state)))
    sim.finish()
    assert sizes[1] < 1.1 * sizes[0] < 4e6
    assert [sim.metrics()[name] for name in ("consumed", "results", "duplicates", "lost")] == [100_000, 100_000, 0, 0]
    assert violated(sim, "safety") == []
