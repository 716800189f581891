"""Operations, repair, hinted handoff, siblings and tombstones."""

import pytest

from engine.base.errors import CommandError, ParameterError
from engine.base.streams import Stream
from scenarios.launch import launch
from scenarios.quorum.protocol.anti_entropy import branch_of
from scenarios.quorum.protocol.messages import SyncKeys, SyncReply
from tests.scenarios.quorum.support import not_holding, preference_list, results, run, stored

MISSED_WRITE = "at 0s crash n3\nat 0s put c1 x a\nat 2s restart n3\n"
MISSED_DELETE = "at 0s put c1 x a\nat 1s crash n3\nat 1s delete c1 x\nat 8s restart n3\n"


def test_a_client_runs_its_commands_in_order():
    sim = run("get c1 x\nput c1 x two words\nget c1 x\ndelete c1 x\nget c1 x")
    assert results(sim) == [[], ["two words"], []]
    assert [sim.metrics()[name] for name in ("reads", "writes", "deletes")] == [3, 2, 1]
    assert not not_holding(sim)


def test_a_late_command_runs_and_its_result_is_listed():
    sim = run("at 0s put c1 x a\nat 150s get c2 x", anti_entropy=0)
    assert sim.result_tables()["clients"][-1] == {
        "client": "c2",
        "operation": "get x",
        "values": ["a"],
        "timed_out": False,
    }
    assert sim.seconds < 155


@pytest.mark.parametrize(("r", "w", "reads", "writes"), [(1, 1, 1, 1), (1, 3, 1, 0), (3, 1, 0, 1), (3, 3, 0, 0)])
def test_a_get_needs_only_r_replicas_and_a_put_only_w(r, w, reads, writes):
    metrics = run("at 0s crash n2,n3\nat 0s put c1 x a\nat 0s get c1 x", r=r, w=w).metrics()
    assert (metrics["reads"], metrics["writes"], metrics["unavailable"]) == (reads, writes, 2 - reads - writes)


def test_duplicate_replies_do_not_make_a_quorum():
    assert run("at 0s duplicate 100%\nat 0s crash n2,n3\nat 0s get c1 x").metrics()["unavailable"] == 1


@pytest.mark.parametrize("r", [1, 2, 3])
@pytest.mark.parametrize(("read_repair", "third"), [(True, ["a"]), (False, [])])
def test_read_repair_updates_a_stale_replica(r, read_repair, third):
    sim = run(MISSED_WRITE + "at 3s get c2 x", r=r, read_repair=read_repair, anti_entropy=0)
    assert stored(sim) == [["a"], ["a"], third]
    assert sim.metrics()["repaired"] == len(third)


def test_anti_entropy_sends_only_the_branches_that_differ():
    others = [key for key in "abcdefgh" if branch_of(key) != branch_of("x")]
    script = "".join(f"put c1 {key} 1\n" for key in others) + "at 4s crash n3\nat 4s put c1 x a\nat 6s restart n3"
    sim = run(script, until=5.9)
    events_before = sim.events
    sim.finish()
    messages = [sim.trace.ring.at(index)[5] for index in range(events_before + 1, sim.events + 1)]
    assert {key for one in messages if isinstance(one, (SyncKeys, SyncReply)) for key in one.entries} == {"x"}
    assert stored(sim) == [["a"]] * 3
    assert sim.metrics()["repaired"] == 1


@pytest.mark.parametrize(("sloppy", "handoffs"), [(True, 2), (False, 0)])
def test_fallback_nodes_take_a_write_and_hand_it_off(sloppy, handoffs):
    down = ",".join(preference_list(run(nodes=5))[:2])
    script = f"at 0s crash {down}\nat 0s put c1 x a\nat 4s get c2 x\nat 8s restart *"
    sim = run(script, until=11, nodes=5, sloppy=sloppy, anti_entropy=0)
    assert results(sim) == ([["a"]] if sloppy else [])
    assert stored(sim) == [["a"] if sloppy else []] * 3
    assert sim.metrics()["handoffs"] == handoffs
    assert not any(node.hints for node in sim.agents[:5])


def test_a_sloppy_write_makes_n_copies_although_w_replicas_have_answered():
    first, _, _, fallback, _ = preference_list(run(nodes=5))
    sim = run(f"at 0s crash {first}\nat 0s put c1 x a", nodes=5, sloppy=True)
    assert list(sim.agents[sim.ids[fallback]].hints) == [sim.ids[first]]


def test_concurrent_writes_are_siblings_until_the_next_write():
    sim = run(
        "put c1 x a\nput c2 x b\nput c3 x c\nat 2s get c1 x\nat 3s put c2 x d\nat 4s get c3 x", latency_model="constant"
    )
    assert [sorted(values) for values in results(sim)] == [["a", "b", "c"], ["d"]]
    assert sim.metrics()["siblings"] == 2
    assert not not_holding(sim)


def test_a_put_supersedes_an_earlier_one_whatever_the_clocks_say():
    sim = run("at 0s skew c1 +60s\nat 1s put c1 x a\nat 2s put c2 x b\nat 3s get c3 x")
    assert results(sim) == [["b"]]


@pytest.mark.parametrize("repair", [{"read_repair": False}, {"anti_entropy": 0}], ids=["anti-entropy", "read-repair"])
@pytest.mark.parametrize(("grace", "values"), [(4, ["a"]), (60, [])])
def test_a_delete_is_undone_only_if_repair_comes_after_the_grace_period(repair, grace, values):
    sim = run(MISSED_DELETE + "at 14s get c2 x", r=3, grace=grace, **repair)
    assert results(sim) == [values]
    assert stored(sim) == [values] * 3
    assert sim.metrics()["resurrected"] == len(values)


def test_a_tombstone_that_all_replicas_have_is_purged_for_good():
    sim = run("at 0s put c1 x a\nat 1s delete c2 x\nat 9s get c1 x", grace=2)
    assert not any(node.data for node in sim.agents[:3])
    assert sim.metrics()["stale_reads"] == 0
    assert not not_holding(sim)


def test_a_tombstone_with_a_live_sibling_is_not_purged():
    sim = run("put c1 x a\ndelete c2 x", until=5, grace=1, latency_model="constant")
    assert [[one.value for one in node.data["x"]] for node in sim.agents[:3]] == [["a", None]] * 3


@pytest.mark.integration
@pytest.mark.parametrize("seed", range(6))
def test_replicas_converge_after_faults_with_weak_quorums(seed):
    rng = Stream(seed, "faults")
    faults = ["crash 1 of node", "partition 50% | *", "join", "loss 30%", "duplicate 30%"]
    script = "".join(f"at {second}s {rng.choice(faults)}\n" for second in range(1, 5))
    script += "at 6s crash c1\nat 7s heal\nat 7s restart *\nat 7s loss 0%"
    sim = run(script, seed=seed, nodes=6, rate=5, operations=15, r=1, w=1, sloppy=bool(seed % 2))
    assert not_holding(sim) <= {"linearizable", "read-your-writes", "monotonic-reads"}


def test_a_reply_after_the_timeout_is_explained():
    sim = run("at 0s latency 800ms\nat 0s get c1 x", until=3)
    assert [note.kind for note in sim.trace.notes if note.agent == sim.ids["c1"]] == ["timed-out", "late-reply"]


@pytest.mark.parametrize(
    ("command", "error"),
    [
        ("put n1 x a", "n1 does not have the role client; name one, such as c1"),
        ("get c3 x", "c3 is down"),
        ('delete c1 ""', "the key has 0 characters; use 1 to 64"),
        ("put c1 x " + "v" * 257, "the value has 257 characters"),
        ('put c1 x "a\\u001b"', "unprintable"),
    ],
    ids=["node", "crashed", "empty", "long", "escape"],
)
def test_an_invalid_command_is_refused(command, error):
    with pytest.raises(CommandError, match=error):
        run("crash c3").apply(command)


@pytest.mark.parametrize(
    ("params", "error"), [({"r": 4}, "r=4"), ({"n": 1, "w": 2}, "w=2"), ({"n": 4, "nodes": 3}, "n=4")]
)
def test_impossible_sizes_are_refused(params, error):
    with pytest.raises(ParameterError, match=f"{error} is more than"):
        launch("quorum", params, 1)


@pytest.mark.parametrize(("params", "sizes"), [({"n": 7}, (7, 7, 4, 4)), ({"nodes": 1}, (1, 1, 1, 1))])
def test_sizes_that_are_not_set_follow_the_others(params, sizes):
    derived = launch("quorum", params, 1).params
    assert (derived.nodes, derived.n, derived.r, derived.w) == sizes


def test_a_get_is_not_stale_after_a_delete_whose_tombstone_expired_before_it_was_stored():
    sim = run("at 0s delete c1 x\nat 2s get c2 x", grace=0)
    assert results(sim) == [[]]
    assert sim.metrics()["stale_reads"] == 0


def test_the_printed_shares_have_units():
    sim = run(f"{MISSED_DELETE}at 20s get c2 x", grace=2)
    rows = sim.result_rows()
    assert rows["staleness"][:2] == [
        ("within 1 version", "0% of the gets"),
        ("within 2 versions", "100% of the gets"),
    ]
    assert sum(float(text.removesuffix("% of the ring")) for _, text in rows["ring"]) == pytest.approx(100, abs=0.2)
    assert run(nodes=10).result_rows()["ring"][-1] == ("", "… and 2 more; --json lists all")
