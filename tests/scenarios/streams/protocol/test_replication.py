"""Acknowledgements, idempotence, in-sync replicas and leader elections."""

import pytest

from engine.declarations.stories import obstacle_of
from scenarios.streams.queries import cluster
from tests.scenarios.streams.support import agent, lost_commands, notes, run, stored_commands
from tests.support.invariants import violated

ISOLATED_LEADER = "at 2s partition orchestrator,b-1 | *\nat 8s heal"
STALE_REPLICA = "at 1s crash b-2\nat 6s crash b-1\nat 6s restart b-2\nat 12s restart b-1"


def assert_replicas_agree(sim):
    for partition, state in cluster.controller(sim).metadata.partitions.items():
        assert set(state.isr) == set(state.replicas), partition
        assert len({cluster.replica_log(sim, replica, partition).end for replica in state.replicas}) == 1


@pytest.mark.parametrize("acks", ["0", "1", "all"])
def test_without_faults_every_command_is_consumed_once(acks):
    sim = run(acks=acks, records=30, rate=50, topics=2)
    metrics = sim.metrics()
    assert metrics["produced"] == metrics["consumed"] == metrics["results"] == 30
    assert metrics["duplicates"] == metrics["lost"] == metrics["lag"] == 0
    assert sim.over


@pytest.mark.parametrize(("acks", "delays"), [("1", 2), ("all", 4)])
def test_an_acknowledgement_takes_two_or_four_message_delays(acks, delays):
    sim = run("at 1s produce a", until=1 + delays * 0.01 - 0.001, acks=acks, rate=0, latency_model="constant")
    assert agent(sim, "orchestrator").producer.buffered == 1
    sim.run(until=1 + delays * 0.01)
    assert agent(sim, "orchestrator").producer.buffered == 0


def test_consumers_do_not_see_records_above_the_high_watermark():
    sim = run("at 1s crash b-2\nat 1s produce foobar", until=3, rate=0, partitions=1)
    assert (stored_commands(sim), sim.metrics()["consumed"]) == ([0], 0)
    sim.run(until=6)
    assert sim.metrics()["consumed"] == 1


@pytest.mark.parametrize("acks", ["0", "1", "all"])
def test_an_isolated_leader_loses_writes_unless_acks_is_all(acks):
    sim = run(ISOLATED_LEADER, acks=acks, records=50)
    lost = lost_commands(sim)
    assert lost == 50 - len(set(stored_commands(sim)))
    assert (lost > 0) == (acks != "all")
    assert violated(sim, "safety") == (["no-acknowledged-loss"] if acks == "1" else [])
    sim.run(until=sim.seconds + 2)
    assert notes(sim, "truncated")
    assert_replicas_agree(sim)


def test_with_acks_0_every_dropped_command_counts_as_lost():
    sim = run(acks="0", loss=0.2, records=60, rate=30)
    metrics = sim.metrics()
    assert lost_commands(sim) == 60 - len(stored_commands(sim)) > 5
    assert metrics["results"] + metrics["lost"] == 60 + metrics["duplicates"]


@pytest.mark.parametrize(("acks", "is_lossy"), [("1", True), ("all", False)])
def test_acknowledged_results_that_are_lost_are_reported(acks, is_lossy):
    script = "at 2s partition c-01,b-2 | b-1,b-3,controller\nat 8s heal"
    sim = run(script, acks=acks, records=60, partitions=1, consumers=1)
    metrics = sim.metrics()
    assert metrics["lost"] == metrics["lost_results"] == metrics["consumed"] - metrics["results"]
    assert (metrics["lost"] > 0) == is_lossy
    assert violated(sim, "safety") == ["no-acknowledged-loss"] * is_lossy


@pytest.mark.parametrize(
    ("script", "replication", "is_lossy"),
    [
        ("at 6s leave b-1", 1, True),
        ("at 4s crash b-1\nat 9s leave b-1", 1, True),
        ("at 6s leave b-1\nat 6s leave b-2", 2, True),
        ("at 1s crash b-2\nat 6s leave b-1\nat 7s restart b-2", 2, True),  # b-2 has only the first records
        ("at 6s leave b-1", 2, False),
        ("at 6s crash b-1", 1, False),
    ],
)
def test_records_are_lost_when_their_last_replica_leaves(script, replication, is_lossy):
    sim = run(script, until=12, replication=replication, records=30, process_time=1)
    assert (lost_commands(sim) > 0) == is_lossy
    assert violated(sim, "safety") == ["no-acknowledged-loss"] * is_lossy


@pytest.mark.parametrize("idempotent", [True, False])
def test_retries_cause_duplicates_unless_the_producer_is_idempotent(idempotent):
    sim = run("at 1s loss 100% broker > orchestrator\nat 3s loss 0%", idempotent=idempotent, records=20)
    extra_copies = len(stored_commands(sim)) - 20
    assert sim.metrics()["duplicates"] == extra_copies
    assert (extra_copies == 0) == idempotent
    assert (sim.metrics()["consumed"], violated(sim, "safety")) == (20, [])


def test_a_new_leader_recognizes_a_retry():
    script = "at 1s loss 100% b-1 > orchestrator\nat 1s produce a\nat 1.2s crash b-1"
    sim = run(script, until=8, rate=0, partitions=1)
    assert agent(sim, "orchestrator").producer.buffered == 0
    assert stored_commands(sim) == [0]


def test_a_clean_election_waits_for_the_last_in_sync_replica():
    sim = run(STALE_REPLICA, until=11.9, brokers=2, records=50)
    assert "offline" in obstacle_of(sim).texts()[0]
    sim.finish()
    assert (stored_commands(sim), sim.metrics()["lost"]) == (list(range(50)), 0)


def test_an_unclean_election_loses_records_and_the_replicas_converge():
    sim = run(STALE_REPLICA, until=16, brokers=2, records=70, unclean_election=True)
    assert lost_commands(sim) == 70 - len(stored_commands(sim)) > 5
    assert violated(sim, "safety") == ["no-acknowledged-loss"]
    assert notes(sim, "rewound")
    assert sim.over
    assert_replicas_agree(sim)


def test_a_follower_that_cannot_reach_its_leader_leaves_the_isr_and_rejoins():
    sim = run("at 1s partition b-1 | b-2\nat 7s heal", until=6.9)
    state = cluster.controller(sim).metadata.partitions["t0-0"]
    assert [sim.names[replica] for replica in state.isr] == ["b-1", "b-3"]
    assert not notes(sim, "fenced")
    sim.run(until=9)
    assert sim.metrics()["under_replicated"] == 0


def test_a_follower_behind_the_retained_records_starts_again_from_the_earliest():
    sim = run("at 1s crash b-2\nat 9s restart b-2", until=12, retention=3, partitions=1, records=50)
    assert sim.metrics()["lost"] == 0
    assert_replicas_agree(sim)


@pytest.mark.integration
def test_with_acks_0_the_invariant_is_undecided_and_counts_every_lost_record():
    sim = run("at 2s crash b-1", until=12, seed=0, acks="0")
    (invariant,) = [one for one in sim.invariants() if one["name"] == "no-acknowledged-loss"]
    assert (invariant["holds"], sim.metrics()["lost"]) == (None, 14)
    partitions, _, rest = invariant["detail"].partition(" lost ")
    assert sorted(partitions.split(", ")) == ["results-0", "t0-0", "t0-3"]
    assert rest == "14 records; with acks=0 no broker acknowledges them"
