"""Planted faults are found in every scenario."""

import pytest

from tests.engine.analysis.support import (
    EXCESS_WORK,
    SINGLE_RUNS,
    analyzed,
    false_alarms,
    finds_overloaded_links,
    finds_overloaded_role,
    finds_slow_agent,
    named,
    plan,
    with_fault,
)


def skip_without_peers(name):
    if not plan(name, 1).victims:
        pytest.skip("no role has several agents")


def holds_for_nine_of_ten_seeds(finds, name):
    """Return whether `finds` succeeds with nine of ten seeds. The last seed runs only if it decides the result."""
    successes = sum(finds(name, seed) for seed in range(9))
    return successes == 9 or (successes == 8 and finds(name, 9))


@pytest.mark.slow
@pytest.mark.parametrize("name", SINGLE_RUNS)
def test_a_planted_fault_is_named_in_nine_of_ten_seeds(name):
    skip_without_peers(name)
    assert holds_for_nine_of_ten_seeds(finds_slow_agent, name)
    assert holds_for_nine_of_ten_seeds(finds_overloaded_links, name)


@pytest.mark.slow
@pytest.mark.parametrize("name", EXCESS_WORK)
def test_a_role_with_too_much_work_is_named_in_nine_of_ten_seeds(name):
    assert holds_for_nine_of_ten_seeds(finds_overloaded_role, name)


@pytest.mark.integration
@pytest.mark.parametrize("name", SINGLE_RUNS)
def test_one_seed_has_a_slow_agent_only_if_one_is_planted(name):
    skip_without_peers(name)
    assert finds_slow_agent(name, 1)
    assert false_alarms(name, 1) == []


@pytest.mark.integration
def test_one_seed_of_each_overload():
    assert finds_overloaded_links("raft", 1)
    assert finds_overloaded_role("scaling", 1)


@pytest.mark.integration
@pytest.mark.parametrize("name", ["gossip", "raft", "pbft"])
@pytest.mark.parametrize(
    ("fault", "rule"),
    [("crash {who}", "silent"), ("freeze {who}", "silent"), ("loss 50% {who} - *", "loss"), ("slow {who} 3x", "slow")],
)
def test_other_faults_name_only_their_agent(name, fault, rule):
    who, findings = with_fault(name, 2, fault)
    assert named(findings, "anomaly", rule) == named(findings, "anomaly") == {who}


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "command", "rule", "who"),
    [
        ("gossip", "at 5s skew a-03 +30%", "clock", "a-03"),
        ("gossip", "at 5s byzantine a-03 silent", "silent", "a-03"),
        ("pbft", "at 2s byzantine r2 silent", "silent", "r2"),
        ("messaging", "at 20s byzantine a-02 flooder", "flooding", "a-02"),
    ],
)
def test_misbehaving_agents_are_named(name, command, rule, who):
    findings = analyzed(name, 1, script=[command], events=3000).findings()
    assert named(findings, "anomaly", rule) == named(findings, "anomaly") == {who}


@pytest.mark.integration
def test_a_worker_whose_messages_are_prompt_is_found_by_its_slow_work():
    pool = {"policy": "fixed", "workers": 5, "eject": 0, "lease": 60, "service": "uniform"}
    findings = analyzed("scaling", 1, script=["at 1s byzantine w-2 slow"], events=3000, **pool).findings()
    assert named(findings, "anomaly", "slow") == named(findings, "anomaly") == {"w-2"}


@pytest.mark.integration
def test_a_slow_link_is_a_bottleneck_and_its_agents_are_not_anomalies():
    findings = analyzed("pbft", 1, script=["at 2s latency 300ms r1 - r2"]).findings()
    assert named(findings, "bottleneck") == {"r1", "r2"}
    assert named(findings, "anomaly") == set()


@pytest.mark.integration
@pytest.mark.parametrize("name", ["gossip", "pbft", "scaling"])
@pytest.mark.parametrize("command", ["latency 150ms..250ms", "loss 10%"])
def test_a_change_to_all_links_blames_no_agent(name, command):
    for seed in range(3):
        findings = analyzed(name, seed, script=[f"at {4 + seed}s {command}"]).findings()
        assert named(findings, "anomaly") | named(findings, "bottleneck", "slow-link") == set()


@pytest.mark.integration
def test_messages_that_waited_for_a_frozen_agent_do_not_make_their_senders_slow():
    findings = analyzed("pbft", 1, script=["at 2s freeze r2", "at 6s thaw r2"]).findings()
    assert named(findings, "anomaly") == {"r2"}
    assert named(findings, "bottleneck") == set()


@pytest.mark.integration
def test_only_a_slow_agent_that_others_wait_for_is_on_the_critical_path():
    def limiting(command):
        sim = analyzed("paxos", 1, script=[command], proposers=1, variant="multi")
        return named(sim.findings(), "bottleneck", "critical-path")

    assert limiting("at 1s slow p-1 4x") == {"p-1"}
    assert limiting("at 1s slow a-1 3x") == set()


@pytest.mark.integration
@pytest.mark.parametrize("start", [2, 2.3, 2.6])
def test_the_share_of_lost_messages_counts_from_the_first_loss(start):
    findings = analyzed("raft", 1, script=[f"at {start}s loss 100% s3 - *"]).findings()
    assert [finding.evidence["loss"] for finding in findings if finding.evidence["type"] == "loss"] == [1]
