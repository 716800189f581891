"""Each invariant fails when the parameters give up its guarantee, or the protocol has a bug."""

import pytest

from scenarios.quorum.protocol.client import Client
from scenarios.quorum.protocol.versions import CausalContext
from tests.scenarios.quorum.planted import NeverTimesOut
from tests.scenarios.quorum.support import not_holding, results, run
from tests.support.planted import Planted, with_fault

ONLY_N1 = "at 0s partition n2,n3 | *\nat 0s put c1 x a\n"
ONLY_OTHERS = "at 2s heal\nat 2s partition n1 | *\n"
NO_REPAIR = {"r": 1, "w": 1, "anti_entropy": 0, "until": 4}


def test_a_stale_read_by_another_client_is_only_not_linearizable():
    sim = run(ONLY_N1 + ONLY_OTHERS + "at 3s get c2 x", **NO_REPAIR)
    assert not_holding(sim) == {"linearizable", "replicas-converge"}
    assert sim.metrics()["stale_reads"] == 1


def test_a_writer_can_miss_its_own_write():
    sim = run(ONLY_N1 + ONLY_OTHERS + "at 3s get c1 x", **NO_REPAIR)
    assert not_holding(sim) == {"linearizable", "read-your-writes", "replicas-converge"}


def test_a_reader_can_go_back_in_time():
    sim = run(ONLY_N1 + "at 1s get c2 x\n" + ONLY_OTHERS + "at 3s get c2 x", **NO_REPAIR)
    assert not_holding(sim) == {"linearizable", "monotonic-reads", "replicas-converge"}


def test_overlapping_quorums_need_read_repair_to_be_linearizable():
    # The write reaches n1 only. The first get asks n1 and n2, and the second n2 and n3.
    script = (
        "at 0s put c1 x a\nat 75ms partition c1 > n2,n3\n"
        "at 2s crash n3\nat 2s get c2 x\nat 3s restart n3\nat 3s crash n1\nat 3s get c3 x"
    )
    for read_repair in (True, False):
        sim = run(script, read_repair=read_repair, anti_entropy=0, latency_model="constant")
        assert ("linearizable" in not_holding(sim)) != read_repair
        assert sim.metrics()["stale_reads"] == 0


def test_a_client_without_a_context_breaks_the_order_of_its_writes(monkeypatch):
    script = ONLY_N1 + "at 1s get c1 x\n" + ONLY_OTHERS + "at 3s put c1 x b"
    ordering = {"monotonic-writes", "writes-follow-reads"}
    assert not ordering & not_holding(run(script, **NO_REPAIR))
    monkeypatch.setattr(Client, "context_of", lambda self, key: CausalContext())
    assert ordering <= not_holding(run(script, **NO_REPAIR))


def test_late_repair_resurrects_a_value():
    sim = run("at 0s put c1 x a\nat 1s crash n3\nat 1s delete c1 x\nat 5s restart n3", grace=2)
    assert not_holding(sim) == {"no-resurrection"}


def test_a_run_without_repair_ends_with_stale_replicas():
    sim = run("at 0s crash n3\nat 0s put c1 x a\nat 2s restart n3", anti_entropy=0)
    assert not_holding(sim) == {"replicas-converge"}
    assert "still disagree" in sim.over and sim.seconds < 30


def test_a_client_without_a_timeout_never_finishes():
    sim = run("at 0s crash n2,n3\nat 0s get c1 x", until=5, scenario=with_fault(Planted("quorum", NeverTimesOut)))
    assert not_holding(sim) == {"operations-finish"}


def test_a_node_that_drops_writes_defeats_overlapping_quorums():
    script = "byzantine n2 drop-writes\ncrash n3\nput c1 x a\nat 2s restart n3\nat 2s crash n1\nat 2s get c2 x"
    assert "linearizable" in not_holding(run(script, anti_entropy=0))


@pytest.mark.parametrize("skew", ["-10s", "+0s", "+10s"])
def test_a_value_that_was_never_deleted_is_not_resurrected(skew):
    script = f"at 1s put c1 x milk\nat 3s delete c1 x\nat 9s skew c2 {skew}\nat 10s put c2 x eggs\nat 12s get c3 x"
    sim = run(script, grace=4)
    assert results(sim) == [["eggs"]]
    assert (not_holding(sim), sim.metrics()["resurrected"], sim.metrics()["stale_reads"]) == (set(), 0, 0)


def test_a_write_that_is_concurrent_with_a_delete_is_not_resurrected():
    script = "at 1s partition c1,n1 | *\nat 2s put c1 x milk\nat 3s delete c2 x\nat 12s heal\nat 20s get c3 x"
    sim = run(script, r=1, w=1, grace=4)
    assert results(sim) == [["milk"]]
    assert sim.metrics()["resurrected"] == 0


@pytest.mark.parametrize("skew", ["c1 +60s", "c1 +0s", "c2 -60s"])
def test_a_read_is_stale_whatever_the_writers_clocks_say(skew):
    script = (
        f"at 0s skew {skew}\nat 1s partition c1,c3,n1 | *\nat 2s put c1 x milk\nat 4s put c2 x eggs\nat 6s get c3 x"
    )
    sim = run(script, until=9, r=1, w=1)
    assert results(sim) == [["milk"]]
    assert sim.metrics()["stale_reads"] == 1


@pytest.mark.parametrize("skew", ["+60s", "-60s"])
def test_a_deleted_value_is_resurrected_whatever_the_writers_clock_says(skew):
    script = f"at 0s skew c1 {skew}\nat 1s put c1 x milk\nat 2s crash n3\nat 3s delete c2 x\nat 80s restart n3"
    assert run(script, until=95, grace=4).metrics()["resurrected"] == 1


def test_an_empty_result_is_fresh_after_a_delete_from_a_slow_clock():
    sim = run("at 0s skew c1 -60s\nat 70s delete c1 x\nat 71s get c2 x", grace=4)
    assert (results(sim), sim.metrics()["stale_reads"]) == ([[]], 0)
