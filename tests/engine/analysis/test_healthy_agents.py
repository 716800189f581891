"""Findings name no healthy agent: not without a fault, and not when all links lose or delay messages alike."""

from functools import cache
from random import Random

import pytest

from engine.analysis.analyzer import Analyzer
from scenarios.launch import launch_sides
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find, names
from swarmscope import simulate
from tests.engine.analysis.support import analyzed, named

EVENTS = 3_000
FAULTS = {
    "none": [],
    "loss": ["loss 5%", "loss 10%", "loss 20%", "loss 30%", "loss 50%"],
    "delay": ["latency 1s..4s", "latency 2s", "latency 500ms..1500ms", "latency 50ms..3s", "latency 5s..10s"],
}
NETWORK_FINDINGS = {"loss": "network-loss", "delay": "slow-link"}


def start(name, preset, seed, script=""):
    """Return the simulation of a run. Of runs side by side, the seed chooses one."""
    kind = find(name)
    params = with_preset(kind, preset, {}) if preset else {}
    sides = launch_sides(kind, params, seed, script)[1:]
    return sides[seed // 2 % len(sides)]


@cache
def healthy_seconds(name, preset):
    """Return how long a healthy run is busy, within half of the events that a measured run has."""
    sim = start(name, preset, 0)
    sim.stop_at(None, None)
    while sim.events < EVENTS // 2 and sim.advance(100):
        pass
    return sim.seconds


def findings_under(name, condition, seed):
    """Return the findings of a run in which the seed chooses the preset, the strength of the fault and its start."""
    preset, faults = DEMO if seed % 2 else None, FAULTS[condition]
    seconds = healthy_seconds(name, preset)
    onset = seconds * Random(seed).uniform(0.2, 0.7)
    script = f"at {onset:.3f}s {faults[seed % len(faults)]}" if faults else ""
    sim = start(name, preset, seed, script)
    sim.trace_reader = Analyzer(sim)
    sim.run(until=2 * seconds + 30, events=EVENTS)
    return sim.findings()


def accusations(findings):
    """Return the messages that blame an agent. That a role has too much work is not the fault of its agents."""
    problems = [one for one in findings if one.kind in ("anomaly", "violation", "bottleneck")]
    return [one.message for one in problems if one.agents and one.evidence["type"] != "saturated"]


def about_network(findings):
    return {one.evidence["type"]: one for one in findings if one.kind == "bottleneck" and not one.agents}


@pytest.mark.slow
@pytest.mark.parametrize("name", names())
@pytest.mark.parametrize("condition", FAULTS)
def test_nineteen_of_twenty_runs_blame_no_agent(name, condition):
    runs = [findings_under(name, condition, seed) for seed in range(20)]
    blamed = {seed: messages for seed, findings in enumerate(runs) if (messages := accusations(findings))}
    assert len(blamed) <= 1, blamed
    if condition in NETWORK_FINDINGS:  # some runs end before enough messages show the fault
        assert sum(NETWORK_FINDINGS[condition] in about_network(findings) for findings in runs) >= 10
    if condition != "delay":
        assert sum("slow-link" in about_network(findings) for findings in runs) <= 1


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "preset", "seed", "script", "until"),
    [
        pytest.param("negotiation", None, 6, "", None, id="a process has finished its jobs"),
        pytest.param("auction", None, 0, "at 9.089s latency 500ms", 60, id="a contractor gets no calls"),
        pytest.param("hierarchy", DEMO, 1, "at 20s loss 20%", 45, id="a lead gets messages that ask for no work"),
        pytest.param("streams", DEMO, 6, "at 8.922s loss 40%", 20, id="a consumer gets outdated records"),
        pytest.param("raft", None, 6, "at 4.212s loss 20%", 14, id="a leader answers later than its followers"),
        pytest.param("scaling", DEMO, 3, "at 61.371s loss 40%", 100, id="a request is repeated"),
        pytest.param("raft", None, 3, "at 6.141s latency 2s", 12, id="a leader's followers fall behind"),
        pytest.param("negotiation", None, 4, "at 40.345s loss 50%", 408, id="the last process retries"),
        pytest.param("pbft", None, 0, "at 20.996s latency 200ms..800ms", 45, id="a burst is not a queue"),
        pytest.param("voting", DEMO, 2, "at 27.64s latency 1s..4s", 45, id="a hub is the first to be delayed"),
        pytest.param("raft", None, 15, "at 1.607s latency 20ms", 6, id="election timeouts are random"),
        pytest.param("auction", DEMO, 21, "at 25.425s loss 30%", 50, id="retries back off"),
        pytest.param("paxos", DEMO, 11, "at 5.968s latency 2s", 20, id="a proposer is the first to be delayed"),
        pytest.param("streams", None, 15, "at 10.562s latency 2s", 35, id="a consumer gets the same records again"),
        pytest.param(
            "scheduling", DEMO, 11, "at 37.645s latency 200ms..800ms\nat 42.645s latency 50ms", 60, id="a brief delay"
        ),
        pytest.param("streams", None, 100, "at 3.515s latency 1s..4s", 43, id="only some brokers have to retry"),
        pytest.param("streams", None, 102, "at 11.626s latency 200ms..800ms", 36, id="a rebalance takes long"),
        pytest.param("streams", None, 1014, "", 6, id="a broker answers long polls"),
        pytest.param("scaling", None, 4, "at 18.257s latency 1s..4s", 60, id="a task is large"),
    ],
)
def test_a_healthy_agent_is_not_blamed(name, preset, seed, script, until):
    sim = simulate(name, preset=preset, seed=seed, script=script, until=until, findings=True)
    assert accusations(sim.findings()) == []


@pytest.mark.integration
def test_a_slow_worker_does_not_make_its_lead_slow():
    sim = simulate("hierarchy", preset=DEMO, seed=2, script="at 35.861s slow w-9 3x", until=70, findings=True)
    assert named(sim.findings(), "anomaly") == {"w-9"}


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "script"), [("scaling", ""), ("interop", "at 1.388s latency 1s..4s")], ids=["busy by chance", "concurrent"]
)
def test_an_agent_that_keeps_up_does_not_limit_throughput(name, script):
    findings = simulate(name, seed=2 if script else 0, script=script, until=66, findings=True).findings()
    assert [one.message for one in findings if one.evidence["type"] == "saturated" and len(one.agents) == 1] == []


@pytest.mark.integration
def test_a_delay_on_all_links_is_one_finding_about_the_network():
    findings = simulate("market", preset=DEMO, seed=1, script="at 20s latency 1s..4s", until=60).findings()
    [finding] = [one for one in findings if one.kind != "pattern"]
    assert (finding.kind, finding.agents, finding.evidence["type"]) == ("bottleneck", (), "slow-link")
    assert 20 <= finding.time < 21
    assert 1 <= finding.evidence["latency"] <= 4
    assert finding.evidence["earlier_latency"] == pytest.approx(0.05, abs=0.01)


@pytest.mark.integration
def test_loss_on_all_links_is_one_finding_about_the_network():
    findings = analyzed("gossip", 1, script=["at 5s loss 20%"]).findings()
    [finding] = [one for one in findings if one.kind in ("anomaly", "bottleneck")]
    assert (finding.kind, finding.agents, finding.evidence["type"]) == ("bottleneck", (), "network-loss")
    assert 5 <= finding.time < 6
    assert finding.evidence["loss"] == pytest.approx(0.2, abs=0.1)


@pytest.mark.integration
@pytest.mark.parametrize("name", ["raft", "gossip"])
@pytest.mark.parametrize("fault", ["slow {0} 5x", "loss 50% {0} - *", "latency 1s {0} - {1}", "loss 50% {0} - {1}"])
def test_a_fault_of_one_agent_or_link_is_not_one_of_the_network(name, fault):
    command = fault.format(*{"raft": ("s2", "s3"), "gossip": ("a-02", "a-03")}[name])
    assert about_network(analyzed(name, 1, script=[f"at 2s {command}"]).findings()) == {}


@pytest.mark.integration
@pytest.mark.parametrize("network", ["loss 20%", "latency 200ms..600ms"])
@pytest.mark.parametrize(
    ("name", "fault", "who"),
    [
        ("gossip", "slow a-03 5x", "a-03"),
        ("scheduling", "byzantine w-1 straggler", "w-1"),
        ("messaging", "byzantine a-02 flooder", "a-02"),
    ],
)
def test_a_faulty_agent_is_still_named_in_a_degraded_network(network, name, fault, who):
    findings = analyzed(name, 1, script=[f"at 5s {network}", f"at 20s {fault}"], events=EVENTS).findings()
    assert named(findings, "anomaly") == {who}


def test_the_fastest_messages_of_the_first_broadcast_are_not_the_usual_delay():
    assert about_network(simulate("market", preset=DEMO, seed=206, until=10).findings()) == {}


def test_the_last_agent_to_send_is_named_if_it_is_slow():
    findings = simulate("voting", seed=8, script="at 1.448s slow v-24 30x").findings()
    assert named(findings, "anomaly", "slow") == {"v-24"}


@pytest.mark.integration
@pytest.mark.parametrize("factor", [5, 100])
def test_two_slow_agents_are_both_named(factor):
    findings = analyzed("gossip", 1, script=[f"at 5s slow a-03,a-07 {factor}x"], events=EVENTS).findings()
    assert named(findings, "anomaly", "slow") == {"a-03", "a-07"}
    assert about_network(findings) == {}


@pytest.mark.integration
@pytest.mark.parametrize(
    "params", [{"startup": 30, "horizon": 60}, {"min_workers": 0, "arrival_rate": 0.3, "horizon": 80}]
)
def test_workers_are_compared_only_with_peers_in_service(params):
    findings = simulate("scaling", params, findings=True).findings()
    assert [finding.message for finding in findings if finding.kind == "anomaly"] == []
