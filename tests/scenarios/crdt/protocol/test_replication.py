"""Every data type converges with every kind of synchronization, and the metrics count what happened."""

import pytest

from scenarios.crdt.protocol.replica import REPLICAS
from scenarios.launch import launch
from tests.scenarios.crdt.support import concurrently, each_sync, each_type, notes_of, run_crdt

FAULTS = """
at 0s duplicate 20%
at 0s reorder 30%
at 1s partition r1 | *
at 2s crash r2
at 3s restart r2
at 3s join
at 4s heal
"""


def summary(sim):
    metrics = sim.metrics()
    return metrics["value"], metrics["conflicts"], metrics["lost_updates"], metrics["divergent"]


@pytest.mark.integration
@each_type
@each_sync
@pytest.mark.parametrize("topology", ["mesh", "ring"])
def test_replicas_converge_after_faults(type_name, sync, topology):
    sim = run_crdt(FAULTS, type=type_name, sync=sync, topology=topology, replicas=5, rate=8, duration=6, loss=0.2)
    assert sim.over and sim.metrics()["divergent"] == 0
    for replica in sim.agents:
        assert sum(replica.clock.values()) == sim.metrics()["updates"] > 25
        assert replica.payload.stored() == sim.agents[0].payload.stored()


@each_sync
@pytest.mark.parametrize(
    ("type_name", "before", "commands", "expected"),
    [
        ("pn-counter", "add r1 1", ("add r1 5", "remove r2 2", "add r3 -7"), ("-3", 0, 0, 0)),
        ("or-set", "add r1 x", ("remove r1 x", "add r2 x"), ("{x}", 1, 0, 0)),
        ("or-set", "add r1 x", ("remove r1 x", "remove r2 x", "add r3 y"), ("{y}", 0, 0, 0)),
        ("2p-set", "add r1 x", ("remove r1 x", "add r2 x"), ("{}", 1, 1, 0)),
        ("2p-set", "add r1 x", ("remove r1 x", "add r1 x", "add r2 x"), ("{}", 1, 2, 0)),
        ("lww-register", "set r3 old", ("set r1 a", "set r2 b", "set r3 c"), ("c", 2, 2, 0)),
        ("lww-register", "", ("set r1 a", "set r2 a"), ("a", 0, 0, 0)),
        ("lww-register", "", ("set r1 a", "set r1 b", "skew r2 +1s", "set r2 c"), ("c", 1, 1, 0)),
        ("mv-register", "set r3 old", ("set r1 a", "set r2 b"), ("{a, b}", 1, 0, 0)),
        ("rga", "", ("insert r1 0 ab", "insert r2 0 xy"), ("xyab", 1, 0, 0)),
        ("rga", "insert r1 0 abc", ("delete r1 0 2", "insert r2 1 X", "delete r3 1"), ("Xc", 0, 0, 0)),
    ],
)
def test_concurrent_updates(sync, type_name, before, commands, expected):
    assert summary(run_crdt(concurrently(*commands, before=before), type=type_name, sync=sync)) == expected


@each_sync
def test_a_later_write_wins_although_its_clock_is_behind(sync):
    sim = run_crdt("skew r1 +60s\nset r1 a\nat 2s set r2 b", type="lww-register", sync=sync)
    assert summary(sim) == ("b", 0, 0, 0)


def test_a_write_is_lost_only_when_the_replicas_merge():
    script = concurrently("set r1 a", "set r2 b")
    assert summary(run_crdt(script, until=5, type="lww-register")) == ("a", 1, 0, 2)


def test_an_operation_waits_for_its_predecessor():
    experiment = next(one for one in launch("crdt", {}, 1).scenario.experiments if one.name == "causal-order")
    sim = run_crdt(experiment.script, **experiment.params)
    assert [(note.origin, note.number) for note in notes_of(sim, "held-back")] == [(1, 1)]
    assert [replica.value for replica in sim.agents] == ["{}"] * 3
    assert not sim.agents[2].held_back


@pytest.mark.parametrize("sync", ["delta", "op"])
def test_a_replica_that_is_behind_the_buffer_gets_the_whole_state(monkeypatch, sync):
    monkeypatch.setattr("scenarios.crdt.protocol.buffer.MAX_BUFFERED", 4)
    script = "crash r3\n" + "".join(f"at {second}s add r1 1\n" for second in range(10)) + "at 12s restart r3"
    sim = run_crdt(script, type="pn-counter", sync=sync)
    assert [replica.value for replica in sim.agents] == ["10"] * 3
    assert all(len(replica.buffer.changes) <= 4 for replica in sim.agents)


@pytest.mark.integration
def test_deltas_and_operations_are_smaller_than_states():
    sent = {sync: run_crdt(type="rga", sync=sync, rate=5, duration=30).metrics()["bytes_sent"] for sync in REPLICAS}
    assert sent["state"] > 5 * max(sent["delta"], sent["op"])


def test_tombstones_count_as_metadata():
    script = "".join(f"add r1 element-{number}\nremove r1 element-{number}\n" for number in range(10))
    sizes = {name: run_crdt(script, type=name).metrics()["metadata_bytes"] for name in ("or-set", "2p-set")}
    assert sizes["2p-set"] > sizes["or-set"] + 10 * len("element-0")


@each_sync
def test_a_late_command_spreads_before_the_run_ends(sync):
    sim = run_crdt("at 100s add r3 x", sync=sync)
    assert (sim.metrics()["value"], sim.warnings) == ("{x}", ())
    assert sim.seconds < 101


def test_the_last_message_of_a_crashed_replica_is_delivered():
    assert run_crdt("at 1s add r3 x\nat 1s crash r3", sync="op").metrics()["value"] == "{x}"


@each_sync
def test_a_silent_replica_keeps_its_updates_to_itself(sync):
    sim = run_crdt("byzantine r1 silent\nadd r1 x\nadd r2 y", until=3, sync=sync)
    assert [replica.value for replica in sim.agents] == ["{x, y}", "{y}", "{y}"]
