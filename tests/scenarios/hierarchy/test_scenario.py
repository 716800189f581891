"""Failover, sharing, joins and leaves in the hierarchy, its invariants and its errors."""

import pytest

from engine.base.errors import CommandError, ParameterError
from scenarios.launch import launch
from tests.scenarios.hierarchy.planted import FollowsAnySibling
from tests.support.cli import command_error
from tests.support.invariants import violated
from tests.support.planted import Planted, with_fault


def run(script="", until=None, kind="hierarchy", **params):
    sim = launch(kind, params, 1, script)
    sim.finish(until)
    assert not sim.failures
    return sim


def leads(sim):
    return {agent.name: sim.names[agent.lead] for agent in sim.alive()[1:]}


@pytest.mark.parametrize("fault", ["crash", "leave"])
def test_a_team_replaces_its_lead_and_repeats_no_work(fault):
    sim = run(f"at 3s {fault} lead-1", work=12)
    assert [leads(sim)[name] for name in ("w-1", "w-2", "w-3")] == ["root", "w-1", "w-1"]
    assert sim.metrics()["makespan"] < 14
    assert sim.metrics()["reassigned"] == 3


def test_the_next_member_succeeds_if_the_oldest_is_down_too():
    sim = run("at 3s crash lead-1,w-1", work=20)
    assert (leads(sim)["w-2"], leads(sim)["w-3"]) == ("root", "w-2")
    assert not violated(sim)


def test_a_lead_replaces_the_lead_above_it():
    sim = run("at 3s crash lead-1", span=2, depth=3, work=12)
    assert [leads(sim)[name] for name in ("lead-3", "lead-4", "w-1")] == ["root", "lead-3", "lead-3"]
    assert sim.metrics()["makespan"] < 14


@pytest.mark.parametrize(
    "script",
    [
        "at 3s crash lead-1\nat 10s restart lead-1",
        "at 3s crash lead-1\nat 3.5s restart lead-1",
        "at 3s partition lead-1 | *\nat 12s heal",
        "at 3s crash root\nat 15s restart root",
    ],
)
def test_the_tree_regains_its_shape_without_delaying_the_job(script):
    sim = run(script, work=20)
    assert leads(sim) == leads(run(until=0))
    assert sim.metrics()["makespan"] < 22


def test_a_dead_workers_tasks_go_to_its_siblings():
    sim = run("at 1s crash w-2")
    assert (sim.metrics()["reassigned"], sim.metrics()["done"]) == (1, 9)
    assert not violated(sim)


def test_siblings_share_the_tasks_of_a_slow_worker():
    whole, divided = (run("at 0s slow w-1 x2", work=12, subtasks=count).metrics() for count in (1, 6))
    assert (whole["reassigned"], whole["makespan"] > 24) == (0, True)
    assert divided["reassigned"] > 0
    assert divided["makespan"] < 18


def test_a_slow_lead_delays_the_job():
    assert run("at 0s byzantine lead-3 slow-lead").metrics()["makespan"] > run().metrics()["makespan"] + 5


def test_workers_that_join_get_work_and_change_no_other_link():
    before, after = (run(script, subtasks=4, jobs=3) for script in ("", "at 0.5s join 3"))
    assert leads(after) == leads(before) | {"w-10": "lead-1", "w-11": "lead-2", "w-12": "lead-3"}
    assert after.metrics()["makespan"] < before.metrics()["makespan"] - 2


@pytest.mark.integration
def test_jobs_finish_on_a_bad_network():
    sim = run("at 0s loss 30%\nat 0s duplicate 20%\nat 0s reorder 30%", span=2, depth=3, subtasks=3, jobs=3)
    assert sim.metrics()["done"] == 72
    assert not violated(sim)


def test_a_task_file_is_one_job_with_arrivals_dependencies_and_deadlines(tmp_path):
    path = tmp_path / "tasks.csv"
    path.write_text("id,size,arrival,after,deadline,requires\na,2,1,,4,gpu\nb,3,,a,5,\n", encoding="utf-8")
    sim = run(tasks=str(path), order_cost=0, latency=0)
    assert [sim.metrics()[name] for name in ("done", "makespan", "missed_deadlines")] == [2, 6, 1]
    [warning] = sim.warnings
    assert "ignores the capabilities" in warning


def test_a_submitted_job_runs_after_the_others():
    assert run("at 20s submit 2").metrics()["jobs_done"] == 3
    with pytest.raises(CommandError, match="already has endless jobs"):
        run("at 1s submit 1", jobs=0)


def test_a_wrong_result_reaches_the_root():
    assert violated(run("at 1s byzantine w-5 wrong-results")) == ["correct-result"]


def test_a_job_cannot_finish_without_workers():
    assert violated(run("at 1s crash worker", until=30)) == ["all-jobs-done"]


def test_following_a_younger_sibling_makes_a_cycle():
    sim = launch(with_fault(Planted("hierarchy", FollowsAnySibling)), {"work": 20}, 1, "at 1s crash lead-1")
    sim.run(until=6)
    assert "no-reporting-cycle" in violated(sim)


@pytest.mark.parametrize(
    ("params", "message"),
    [
        ({"span": 1000, "depth": 12}, "the limit is 5,000"),
        ({"jobs": 0, "work": 0, "order_cost": 0, "latency": 0}, "at least 1ms"),
    ],
)
def test_impossible_runs_are_refused(params, message):
    with pytest.raises(ParameterError, match=message):
        run(**params)


def test_a_sweep_suggests_the_metric_for_its_label_on_the_screen(capsys):
    error = command_error(capsys, "sweep", "hierarchy", "-p", "span=2,3", "--metric", "utilization")
    assert error == "hierarchy has no metric 'utilization'; did you mean 'utilisation'?"
