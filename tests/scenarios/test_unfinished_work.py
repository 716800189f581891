"""Latencies count from the arrival and include the work that still waits. Counts of open work match the screen's."""

import math

import pytest

from engine.base.duration import SECOND
from engine.declarations.work import work_of
from engine.runtime.observers.work_trail import WorkPoint, mean_latency, point_of
from scenarios.launch import launch
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from swarmscope import simulate

pytestmark = pytest.mark.integration

BEFORE_RUN = WorkPoint({}, *[0] * (len(WorkPoint._fields) - 1))


def demo(name, script, until, **params):
    sim = launch(name, with_preset(find(name), DEMO, params), 1, script.replace("; ", "\n"), record=True)
    sim.run_to(until * SECOND)
    return sim


def shown(sim, name):
    """Return the value of the metric's row in Metrics."""
    return float(next(row.value for row in sim.scenario.metric_views(sim) if row.name == name).replace(",", ""))


def test_a_pbft_request_counts_the_time_in_its_clients_queue():
    sim = simulate("pbft", script="at 2s crash r0,r1\nat 12s restart r0,r1")
    assert sim.metrics()["commit_latency_p95"] == pytest.approx(7.7, rel=0.02)


def test_an_overloaded_pbft_has_the_percentiles_of_all_requests_that_have_arrived():
    sim = simulate("pbft", {"requests": 0, "rate": 20}, until=0)
    finished, observe = [], sim.meters.observe
    sim.meters.observe = lambda name, value: (name == "latency" and finished.append(value), observe(name, value))
    sim.run(until=20)
    ages = [(sim.now - time) / SECOND for agent in sim.agents if agent.role == "client" for time in agent.arrivals]
    assert len(ages) > len(finished) > 100
    for name, share in (("commit_latency_p50", 0.5), ("commit_latency_p95", 0.95)):
        exact = [sorted(values)[math.ceil(share * len(values)) - 1] for values in (finished, finished + ages)]
        assert sim.metrics()[name] == pytest.approx(max(exact), rel=0.01)
        assert sim.metrics()[name] > 5


OUTAGES = [
    ("pbft", "crash r0,r1", {}, "commit_latency_p50 commit_latency_p95"),
    ("raft", "crash s1,s2,s3", {"servers": 3}, "election_time_p95"),
    ("raft", "crash s1,s2,s3,s4", {"rate": 0.5}, "commit_latency_p95"),
    ("paxos", "crash role:acceptor", {}, "commit_latency_p50 commit_latency_p95"),
    ("interop", "crash tools", {}, "latency_p95"),
    ("messaging", "loss 100%", {"retries": 100}, "latency_p50 latency_p95"),
    ("negotiation", "crash role:owner", {}, "waiting_p95"),
    ("streams", "crash role:consumer", {}, "latency_p95"),
    ("pow", "partition 50% | 50%", {"interval": 1.0}, "propagation_p90"),
    ("auction", "crash m-1,s-1", {}, "wait_mean"),
    ("hierarchy", "crash root", {}, "job_time"),
    ("scheduling", "crash scheduler", {}, "max_response"),
    ("scheduling", "crash role:worker", {}, "max_response"),
    *[
        ("scaling", fault, params, "latency_p50 latency_p95 wait_mean wait_p95 time_in_system_mean response_mean")
        for fault, params in (
            ("crash coordinator", {}),
            ("crash role:worker", {"startup": 100.0}),
            ("spike x20 for 60s", {"policy": "fixed", "workers": 2, "routing": "random"}),
        )
    ],
]


@pytest.mark.parametrize(("name", "fault", "params", "metrics"), OUTAGES)
def test_a_latency_rises_while_work_is_stuck(name, fault, params, metrics):
    sim = demo(name, f"at 3s {fault}", 40, **params)
    for metric in metrics.split():
        assert 10 < sim.metrics()[metric] <= 40, metric
        assert 10 < shown(sim, metric) <= 40, metric


def test_a_quorum_operation_counts_its_time_in_the_queue_and_its_timeout():
    sim = demo("quorum", "at 3s crash role:node; " + "; ".join(["at 3s put c1 k1 a"] * 20), 15)
    assert sim.metrics()["latency_p95"] > 8


def test_the_mean_wait_of_the_auction_is_that_of_the_summary():
    sim = demo("auction", "at 8s crash m-1,s-1", 25)
    summary = mean_latency(BEFORE_RUN, point_of(sim, work_of(sim)))
    assert sim.metrics()["wait_mean"] == pytest.approx(summary.duration / SECOND, abs=1e-5)


@pytest.mark.parametrize(
    ("name", "fault", "metric"),
    [("auction", "crash m-1,s-1", "tasks_open"), ("scaling", "crash coordinator", "in_system")],
)
def test_open_work_includes_what_arrives_while_no_agent_accepts_it(name, fault, metric):
    sim = demo(name, f"at 2s {fault}", 25)
    assert shown(sim, metric) == work_of(sim).waiting > 20


def test_the_queue_of_scaling_is_the_same_in_json_and_on_the_screen():
    sim = demo("scaling", "", 0, routing="random", latency=0.3)
    for second in range(1, 15):
        sim.run(until=second)
        assert sim.metrics()["queue"] == shown(sim, "queue") == sim.scenario.sample(sim)["queue"]


@pytest.mark.parametrize("seed", [0, 1, 2])
def test_the_mean_wait_of_the_auction_includes_the_tasks_that_expired_without_starting(seed):
    during, after = (simulate("auction", seed=seed, script="at 2s crash c-*", until=until) for until in (14, None))
    assert after.metrics()["tasks_expired"] > during.metrics()["tasks_expired"]
    assert after.metrics()["wait_mean"] > during.metrics()["wait_mean"] > 1
