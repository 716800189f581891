"""The views of the scheduling scenario show what its objective and policy depend on."""

from engine.views.framing import Framer
from scenarios.launch import launch


def test_the_cost_bars_have_the_prices():
    sim = launch("scheduling", {"objective": "cost", "workers": 2, "prices": "1,2.5"}, 1)
    sim.run(until=5)
    chart, costs, _ = Framer(sim).main_view().parts
    assert chart.title.endswith("preferring cheap workers")
    assert [row.text.partition(" at ")[2] for row in costs.rows] == ["price 1/s", "price 2.5/s"]


def test_metrics_start_with_stolen_tasks_under_work_stealing():
    sim = launch("scheduling", {"policy": "work-stealing"}, 1)
    assert sim.scenario.metric_views(sim)[0].name == "stolen"


def test_the_latest_steal_is_listed_first():
    sim = launch("scheduling", {"policy": "work-stealing", "speeds": "4,1,1,1"}, 1)
    sim.run(until=20)
    steal = next(note.data for note in reversed(sim.trace.notes) if note.kind == "stole")
    text, _ = Framer(sim).main_view().parts[1].lines[0]
    assert text.endswith(f"w-{steal.thief} stole {steal.task} from w-{steal.victim}")


def test_an_assigned_task_is_compared_with_the_other_workers():
    sim = launch("scheduling", {"policy": "optimal", "workload": "assignment", "workers": 3, "latency": 0}, 1)
    while sim.agents[1].task is None:
        sim.step()
    own, *others = [time / 1e6 for time in sim.agents[1].task.run_times]
    text, _ = Framer(sim).main_view().parts[1].lines[0]
    assert text.endswith(f"takes {own:.2f}s; {min(others):.2f}s to {max(others):.2f}s on the others")
