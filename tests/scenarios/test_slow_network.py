"""Protocols make progress on a slow network, or warn that a timeout is too short for it."""

import pytest

from scenarios.launch import launch
from tests.support.app import open_live_screen, toasts
from tests.support.cases import by_scenario

PROGRESS = by_scenario("slow_network")


@pytest.mark.integration
@pytest.mark.parametrize("name", PROGRESS)
@pytest.mark.parametrize(
    ("latency", "script"), [(1.0, ""), (0.05, "at 0s latency 600ms")], ids=["parameter", "command"]
)
def test_a_protocol_makes_progress(name, latency, script):
    params, metric = PROGRESS[name]
    sim = launch(name, {**params, "latency": latency}, 1, script)
    for second in range(10, 200, 10):
        sim.run(until=second)
        if sim.metrics()[metric]:
            break
    assert sim.metrics()[metric]
    assert not [report for report in sim.invariants() if report["kind"] == "safety" and not report["holds"]]


@pytest.mark.parametrize(("name", "advice"), [("messaging", "try timeout=16"), ("scaling", "try lease=16")])
def test_a_timeout_below_the_round_trip_gives_a_warning(name, advice):
    [warning] = launch(name, {"latency": 4}, 1).warnings
    assert warning.endswith(advice)


RAFT_ADVICE = "rerun with election_timeout=2.6s-5.2s"


def test_raft_warns_on_the_command_line(run_cli):
    assert RAFT_ADVICE in run_cli("run raft -p latency=260ms --until 1").err
    assert run_cli("run raft -p latency=260ms -p election_timeout=2.6s-5.2s --until 1").err == ""


@pytest.mark.integration
def test_raft_explains_overdue_requests_after_a_latency_command(run_cli, tmp_path):
    script = tmp_path / "slow.txt"
    script.write_text("latency 260ms\n")
    assert RAFT_ADVICE in run_cli(f"run raft --script {script} --json").out


@pytest.mark.integration
async def test_raft_warns_on_the_screen():
    async with open_live_screen({"latency": 0.26}, scenario="raft") as (screen, _):
        assert RAFT_ADVICE in " ".join(toasts(screen.app))


@pytest.mark.integration(everywhere=True)
def test_teams_do_not_retry_tasks_whose_results_are_in_flight():
    sim = launch("scaling", {"teams": 2, "horizon": 10, "latency": 3}, 1)
    sim.finish()
    assert sim.metrics()["done"] == sim.metrics()["arrived"]
    assert sim.metrics()["retried"] == 0


def test_a_result_is_valid_after_its_worker_has_evicted_it(monkeypatch):
    monkeypatch.setattr("scenarios.scaling.protocol.worker.MAX_STORED_RESULTS", 1)
    sim = launch("scaling", {"routing": "random", "horizon": 5, "service_rate": 20, "latency": 1}, 1)
    sim.finish()
    assert all(report["holds"] for report in sim.invariants())
