"""Paxos: slow networks, clock skew, the end message, and values that are chosen but not learned."""

import pytest

from scenarios.launch import launch
from scenarios.paxos.protocol.proposer import Proposer
from tests.support.demos import demo

GOAL = "every value is chosen and learned"


def unmet(sim):
    return {invariant["name"] for invariant in sim.invariants() if not invariant["holds"]}


def test_a_lone_proposer_gets_all_values_chosen_at_260_ms():
    sim = launch("paxos", {"proposers": 1}, 1, "latency 260ms")
    sim.finish()
    assert (sim.over, sim.metrics()["decided"]) == (GOAL, 20)


@pytest.mark.parametrize("variant", ["basic", "multi", "flexible", "fast"])
@pytest.mark.parametrize("latency", ["260ms", "3s"])
def test_competing_proposers_adapt_to_a_slow_network(variant, latency):
    sim = launch("paxos", {"variant": variant, "proposers": 3, "acceptors": 3, "requests": 6}, 1, f"latency {latency}")
    sim.run(until=400)
    assert sim.metrics()["decided"] == 6
    assert not unmet(sim)


def test_the_timeout_shrinks_when_the_network_recovers():
    sim = launch("paxos", {"proposers": 1}, 1, "latency 1s\nat 10s latency 50ms")
    (proposer,) = sim.alive(Proposer)
    sim.run(until=10)
    assert proposer.quorum_timeout == 6_000_000
    sim.run(until=15)
    assert proposer.quorum_timeout == 500_000


@pytest.mark.integration
@pytest.mark.parametrize("variant", ["multi", "flexible", "fast"])
def test_the_timeout_also_shrinks_in_variants_that_need_no_more_promises(variant):
    sim = demo("paxos", variant=variant)
    sim.apply("at 1s latency 500ms")
    sim.run(until=10)
    assert max(proposer.quorum_timeout for proposer in sim.alive(Proposer)) == 3_000_000
    sim.apply("latency default")
    sim.run(until=30)
    assert {proposer.quorum_timeout for proposer in sim.alive(Proposer)} == {500_000}


def test_one_pause_does_not_lengthen_the_timeout():
    sim = launch("paxos", {"proposers": 1}, 1, "freeze role:acceptor\nat 5s thaw *")
    (proposer,) = sim.alive(Proposer)
    while sim.seconds < 6:
        sim.step()
        assert proposer.quorum_timeout == 500_000


@pytest.mark.parametrize("skew", ["at 0s skew p-1 +1s", "at 0s skew p-1 -10s", "at 400ms skew p-1 +5s"])
def test_clock_skew_does_not_change_the_metrics(skew):
    plain, skewed = (launch("paxos", {"proposers": 1, "requests": 5}, 1, script) for script in ("", skew))
    plain.finish()
    skewed.finish()
    assert skewed.metrics() == plain.metrics()


def test_clock_drift_does_not_change_the_measured_delays():
    sim = launch("paxos", {"proposers": 1, "requests": 1, "latency_model": "constant"}, 1, "skew p-1 +50%")
    sim.finish()
    assert sim.metrics()["delays_per_decision"] == pytest.approx(4)
    assert sim.metrics()["commit_latency_p50"] == pytest.approx(0.2, rel=0.02)


@pytest.mark.parametrize(
    ("crashed", "message", "is_live"),
    [
        ("proposer", "only 0 of 4 values are known to be chosen; down: p-1, p-2", False),
        ("p-1", "only 2 of 4 values are known to be chosen; down: p-1", True),
        ("l-1", "every value is chosen, but not yet learned by l-1", True),
        ("a-1", GOAL, True),
    ],
)
def test_the_end_message_reports_what_crashed_agents_left_undone(crashed, message, is_live):
    sim = launch("paxos", {"requests": 4}, 1, f"at 50ms crash {crashed}")
    sim.finish()
    assert sim.over == message
    assert unmet(sim) == (set() if is_live else {"all-chosen"})


UNCHOSEN_SLOT = """
partition p-1 > a-3
drop accept p-1 > a-1,a-2
drop accept p-1 > a-2
drop accept p-1 > a-2
drop accept p-1 > a-2
drop accept p-1 > a-2
heal
drop prepare p-1 > a-1
"""


def test_a_value_that_only_one_acceptor_has_accepted_need_not_be_learned():
    params = {"variant": "multi", "acceptors": 3, "proposers": 1, "requests": 2, "rate": 50}
    sim = launch("paxos", params | {"latency_model": "constant"}, 0, UNCHOSEN_SLOT)
    sim.finish(until=60)
    learner = sim.agents[sim.ids["l-1"]]
    assert learner.highest_slot > max(learner.chosen)
    assert (sim.over, unmet(sim)) == (GOAL, set())


def test_a_run_waits_for_the_slot_of_a_crashed_proposer_that_another_one_will_finish():
    sim = launch(
        "paxos",
        {"variant": "fast", "proposers": 3, "requests": 1},
        932,
        "at 65ms crash a-1\nat 478ms crash p-1\nloss 10%",
    )
    sim.finish(until=8)
    assert sim.over == GOAL


UNLEARNED = """
at 0s crash p-2
at 0s propose p-1 tea
at 0.12s crash p-1,l-1
"""
SMALL = {"acceptors": 3, "requests": 1, "latency_model": "constant"}


@pytest.mark.parametrize("is_stubborn", [True, False])
def test_agreement_covers_a_value_that_no_agent_learned(is_stubborn):
    script = UNLEARNED + "at 1s restart p-2,l-1\nat 1s propose p-2 coffee"
    sim = launch("paxos", SMALL, 1, ("byzantine p-2 stubborn" if is_stubborn else "") + script)
    sim.run(until=2)
    assert ("agreement" in unmet(sim)) == is_stubborn


def test_a_value_that_only_a_minority_accepted_may_be_replaced():
    script = "byzantine p-2 stubborn\nat 110ms partition p-1 > a-2,a-3" + UNLEARNED
    sim = launch("paxos", SMALL, 1, script + "at 1s restart p-2,l-1\nat 1s propose p-2 coffee")
    sim.run(until=2)
    assert [noted.data.value for noted in sim.trace.notes if noted.kind == "votes"] == ["tea", *["coffee"] * 3]
    assert "agreement" not in unmet(sim)


def test_validity_covers_a_value_that_no_agent_learned():
    sim = launch("paxos", SMALL, 1, "byzantine p-1 more:accept.value.number" + UNLEARNED)
    sim.run(until=0.5)
    assert "validity" in unmet(sim)
