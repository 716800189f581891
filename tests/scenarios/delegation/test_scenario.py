"""Central scheduling and the hierarchy get the same tasks and the same crash, and report the same metrics."""

import json

import pytest

from app.runs.live.several_runs.side_by_side_frames import SidesFramer
from scenarios.delegation.checks import METRICS
from scenarios.delegation.scenario import Delegation
from scenarios.launch import launch_sides
from tests.support.cli import command_output
from tests.widgets.main_view.support import text_lines
from widgets.main_view.layout import compose


def finished(params, script=""):
    whole, *runs = launch_sides(Delegation, params, 7, script)
    for sim in runs:
        sim.finish()
        assert not sim.failures
        assert all(one["holds"] for one in sim.invariants())
    return whole, *runs


def test_both_sides_get_the_same_tasks():
    _, central, hierarchy = launch_sides(Delegation, {}, 7)
    central.run(until=0.001)
    hierarchy.run(until=0.001)
    tasks = [record.task for record in central.agents[0].tasks.values()], hierarchy.agents[0].job.tasks.values()
    first, second = ([(task.id, task.size, task.deadline) for task in side] for side in tasks)
    assert first == second
    assert len(first) == 54


@pytest.mark.integration
def test_the_same_crash_is_measured_with_the_same_metrics():
    whole, *runs = finished({}, Delegation.experiments[0].script)
    assert [sim.health(sim.ids["w-2"]) for sim in runs] == ["crashed", "crashed"]
    central, hierarchy = ({name: sim.metrics()[name] for name in METRICS} for sim in runs)
    assert central["done"] == hierarchy["done"] == 54
    assert central["reassigned"] == 1 < hierarchy["reassigned"]
    assert central["top_messages"] > 4 * hierarchy["top_messages"]
    assert next(whole.compare_sides(runs)).texts[1].startswith(f"Makespan: central {central['makespan']:.1f}s")


@pytest.mark.integration
def test_the_bars_and_the_status_line_count_finished_tasks_while_the_top_is_down():
    whole, *runs = launch_sides(Delegation, Delegation.presets["demo"], 22, "at 12s crash scheduler,root")
    for sim in runs:
        sim.run(until=24)
    central, hierarchy = ("\n".join(text_lines(compose(sim.scenario.stage(sim).parts, 78, 5))) for sim in runs)
    finished_at_workers = len({note.data.task for note in runs[0].trace.notes if note.kind == "started"})
    assert [sim.metrics()["done"] for sim in runs] == [32, 29]
    assert f" {finished_at_workers} of 54 done" in central and finished_at_workers > 32
    assert " 54 of 54 done" in hierarchy and "25 results not received" in hierarchy
    tops = [sim.metrics()["top_messages"] for sim in runs]
    assert next(whole.compare_sides(runs)).texts[0] == (
        f"Tasks done: central {finished_at_workers}, hierarchy 54; messages at the top: {tops[0]} and {tops[1]}"
    )


def test_both_sides_run_a_task_file(tmp_path):
    (tmp_path / "tasks.csv").write_text("id,size,after\na,2,\nb,3,a\n", encoding="utf-8")
    _, *runs = finished({"tasks": str(tmp_path / "tasks.csv"), "latency": 0})
    assert [(sim.metrics()["done"], sim.metrics()["makespan"]) for sim in runs] == [(2, 5), (2, 5)]


def headless(capsys, *args):
    """Return the results of each side from `run --json`."""
    results = json.loads(command_output(capsys, "run", "delegation", "--json", *args))
    assert list(results) == ["Central", "Hierarchy"]
    return list(results.values())


@pytest.mark.integration
def test_a_headless_run_ends_when_both_sides_have_finished(capsys, tmp_path):
    recording = str(tmp_path / "run.swarm")
    sides = headless(capsys, "--record", recording)
    end = max(side["metrics"]["makespan"] for side in sides)
    assert [(side["metrics"]["done"], side["time"]) for side in sides] == [(54, pytest.approx(end))] * 2
    command_output(capsys, "replay", recording, "--verify")


@pytest.mark.integration
def test_a_headless_run_finishes_long_tasks(capsys, tmp_path):
    (tmp_path / "long.csv").write_text("Task,Duration (min)\nA,15\nB,5\n", encoding="utf-8")
    sides = headless(capsys, "-p", f"tasks={tmp_path / 'long.csv'}", "-p", "span=2", "-p", "heartbeat=20")
    assert [side["metrics"]["makespan"] for side in sides] == [pytest.approx(900, abs=1)] * 2
    assert Delegation(Delegation.Params(tasks=str(tmp_path / "long.csv"))).horizon > 900  # ends `play --narrate`


@pytest.mark.integration
@pytest.mark.parametrize(("limit", "key", "value"), [("--until", "time", 40), ("--events", "events", 50)])
def test_an_explicit_limit_applies_to_each_side(capsys, limit, key, value):
    assert [side[key] for side in headless(capsys, limit, str(value))] == [value, value]


@pytest.mark.parametrize(
    ("agents", "label"),
    [
        ("scheduler", "Central only"),
        ("root", "Hierarchy only"),
        ("w-1", ""),
        ("scheduler w-1", "Central"),
        ("scheduler root", ""),
    ],
)
def test_a_badge_names_its_side_unless_both_have_the_fault(agents, label):
    script = "\n".join(f"at 0.01s crash {agent}" for agent in agents.split())
    whole, *runs = launch_sides(Delegation, {}, 7, script, record=True)
    for sim in runs:
        sim.run(until=0.02)
    assert [fault.run for fault in SidesFramer(whole, *runs).status().faults] == [label]
