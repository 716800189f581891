"""The examples in Kafka's documentation and Avro's rules, reproduced by whole runs."""

import pytest

from tests.scenarios.streams.support import assignment, notes, run
from tests.support.fidelity import Row, agree

pytestmark = pytest.mark.fidelity

SOURCE = "Apache Kafka"
UNEQUAL = {"partition_counts": "1,2,3", "subscriptions": "t0;t0,t1;t0,t1,t2"}
UNEQUAL_BY_TURNS = {"c-01": "t0-0", "c-02": "t1-0", "c-03": "t1-1 t2-0 t2-1 t2-2"}
UNEQUAL_STICKY = {"c-01": "t0-0", "c-02": "t1-0 t1-1", "c-03": "t2-0 t2-1 t2-2"}
TWO_TOPICS = {"topics": 2, "partitions": 3, "consumers": 2}
FOUR_TOPICS = {"topics": 4, "partitions": 2}


def exactly(quantity, expected, measured):
    return Row(quantity, expected, measured, 0, 1)


@pytest.mark.parametrize(
    ("assignor", "params", "script", "expected"),
    [
        ("range", TWO_TOPICS, "", {"c-01": "t0-0 t0-1 t1-0 t1-1", "c-02": "t0-2 t1-2"}),
        ("round-robin", TWO_TOPICS, "", {"c-01": "t0-0 t0-2 t1-1", "c-02": "t0-1 t1-0 t1-2"}),
        ("range", UNEQUAL, "", UNEQUAL_BY_TURNS),
        ("round-robin", UNEQUAL, "", UNEQUAL_BY_TURNS),
        ("sticky", UNEQUAL, "", UNEQUAL_STICKY),
        ("cooperative-sticky", UNEQUAL, "", UNEQUAL_STICKY),
        ("sticky", FOUR_TOPICS, "", {"c-01": "t0-0 t1-1 t3-0", "c-02": "t0-1 t2-0 t3-1", "c-03": "t1-0 t2-1"}),
        ("round-robin", FOUR_TOPICS, "leave c-02", {"c-01": "t0-0 t1-0 t2-0 t3-0", "c-03": "t0-1 t1-1 t2-1 t3-1"}),
        ("sticky", FOUR_TOPICS, "leave c-02", {"c-01": "t0-0 t1-1 t2-0 t3-0", "c-03": "t0-1 t1-0 t2-1 t3-1"}),
        ("round-robin", UNEQUAL, "leave c-01", {"c-02": "t0-0 t1-1", "c-03": "t1-0 t2-0 t2-1 t2-2"}),
        ("sticky", UNEQUAL, "leave c-01", {"c-02": "t0-0 t1-0 t1-1", "c-03": "t2-0 t2-1 t2-2"}),
    ],
)
def test_the_documented_assignments(assignor, params, script, expected):
    assert assignment(run(script and f"at 1s {script}", until=6, assignor=assignor, rate=0, **params)) == expected


@pytest.mark.parametrize(
    ("assignor", "moved", "revoked", "rebalances"),
    [("range", 6, 12, 1), ("round-robin", 9, 12, 1), ("sticky", 3, 12, 1), ("cooperative-sticky", 3, 3, 2)],
)
def test_a_fourth_consumer_joins(request, assignor, moved, revoked, rebalances):
    metrics = run("at 2s join", until=5, partitions=12, assignor=assignor).metrics()
    rows = [
        exactly("partitions moved", moved, metrics["partitions_moved"]),
        exactly("partitions revoked", revoked, metrics["partitions_revoked"]),
        exactly("rebalances after the first", rebalances, metrics["rebalances"] - 1),
    ]
    agree(request, f"streams, {assignor}, 12 partitions, 3 to 4 consumers", rows)


def test_keys_hash_to_kafkas_partitions(request):
    expected = {"21": 0, "foobar": 6, "abc": 3}
    sim = run("\n".join(f"produce {key}" for key in expected), until=1, partitions=12, rate=0)
    rows = [
        exactly(f"partition of {note.key}", expected[note.key], int(note.partition.removeprefix("t0-")))
        for note in notes(sim, "produced")
    ]
    assert len(rows) == sim.metrics()["consumed"] == 3
    agree(request, "streams, murmur2, 12 partitions", rows)


@pytest.mark.parametrize(
    ("change", "accepted_under"),
    [
        ("add priority int 0", {"backward", "forward", "full"}),
        ("add priority int", {"forward"}),
        ("change amount long", {"backward"}),
    ],
)
def test_the_registry_applies_avros_rules(request, change, accepted_under):
    rows = []
    for mode in ("backward", "forward", "full"):
        metrics = run(f"register-schema {change}", until=0.1, compatibility=mode).metrics()
        assert metrics["schema_version"] - 1 + metrics["schemas_rejected"] == 1
        rows.append(exactly(f"accepted under {mode}", mode in accepted_under, metrics["schema_version"] - 1))
    agree(request, f"streams, {change}", rows, source="Apache Avro")
