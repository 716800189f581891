"""The metrics, main view, details, rows and events of the scaling scenario, at small and large sizes."""

import json
import re
from typing import Any

import pytest

from app.ui.screens.live.why.why import narrate_event
from engine.base.errors import ParameterError
from engine.base.tone import Health
from engine.base.viewdata.main_view import Lifelines, Plot, Pool, Words
from engine.runtime.events import MESSAGE
from engine.runtime.topology.topology import TOPOLOGIES
from engine.simulation import Simulation
from engine.views.framing import Framer
from engine.views.summaries import Summary
from scenarios.launch import launch
from scenarios.scaling.protocol.messages import Submit
from scenarios.scaling.queries import arrivals, cluster
from scenarios.scaling.scenario import Scaling
from scenarios.scaling.screen import views
from swarmscope import simulate
from tests.support.demos import recorded_demo

pytestmark = pytest.mark.usefixtures("few_samples")

METRICS = [
    *("arrived", "done", "lost", "retried", "shed", "workers", "workers_wanted", "utilisation", "queue", "wait_mean"),
    *("wait_probability", "time_in_system_mean", "latency_p50", "latency_p95", "latency_p99", "cost", "scalings"),
]


def run(until: float, script: str = "", seed: int = 1, **params: Any) -> Simulation:
    sim = launch("scaling", params, seed, script, record=True)
    sim.run(until=until)
    return sim


def main_view_of(sim: Simulation) -> tuple[Pool, Plot]:
    return views.pool_view(sim), views.forecast_plot(sim)


def timeline_states(sim: Simulation) -> dict[str, list[str]]:
    """Return each worker's sequence of states in the main view."""
    view = sim.scenario.stage(sim)
    assert view is not None and isinstance(view.parts[0], Lifelines)
    part = view.parts[0]
    return {line.name: [part.legend[one.state].meaning for one in line.stretches] for line in part.lines}


def event_text(sim: Simulation) -> str:
    return "\n".join(line.text for line in Framer(sim).event_lines())


# Metrics


@pytest.mark.integration
def test_metric_names_are_stable() -> None:
    assert [spec.name for spec in Scaling.metrics][: len(METRICS)] == METRICS
    for until in (0, 0.5, 30):
        metrics = run(until).metrics()
        assert list(metrics) == [spec.name for spec in Scaling.metrics]
        json.dumps(metrics, allow_nan=False)


def test_the_old_reports_of_a_frozen_coordinator_are_not_shown():
    sim = run(5, "at 6s freeze coordinator")
    column = [column.key for column in sim.scenario.columns].index("busy")
    assert sim.scenario.agent_row(sim, sim.agent(sim.ids["w-1"])).cells[column].endswith("%")
    sim.run(until=7)
    assert sim.scenario.agent_row(sim, sim.agent(sim.ids["w-1"])).cells[column] == ""


def test_before_anything_is_done_there_are_no_means() -> None:
    metrics = run(0).metrics()
    assert metrics["wait_mean"] is metrics["latency_p50"] is metrics["utilisation"] is None
    assert metrics["arrived"] == metrics["cost"] == 0


def test_a_single_worker_by_hand() -> None:
    """Three tasks of 1 s come at 0, 0.1 and 0.2 s or so: each waits for those before it."""
    settings = {"policy": "fixed", "workers": 1, "service": "deterministic", "arrivals": "poisson", "horizon": 0.3}
    sim = launch("scaling", {**settings, "arrival_rate": 10, "latency": 0, "warmup": 0}, 8)
    sim.finish()
    metrics = sim.metrics()
    count = metrics["arrived"]
    assert count >= 2
    last = metrics["elapsed"]
    assert metrics["done"] == count
    # The worker is busy from the first arrival on, for as many seconds as there are tasks.
    assert metrics["latency_p99"] <= count
    assert metrics["time_in_system_mean"] == pytest.approx(metrics["wait_mean"] + 1.0)
    assert metrics["wait_probability"] == pytest.approx((count - 1) / count)
    assert count < last < count + 0.3
    assert metrics["cost"] == last


@pytest.mark.integration
def test_the_warm_up_is_left_out_under_the_fixed_policy_alone() -> None:
    def counted(**params: Any) -> int:
        sim = launch("scaling", {"arrivals": "poisson", "horizon": 50, **params}, 1)
        sim.finish()
        return sim.meters.value("timed") - int(sim.metrics()["done"])

    assert counted(policy="fixed", workers=5, warmup=0.4) < -20
    assert counted(policy="fixed", workers=5, warmup=0) == 0
    assert counted(policy="target-utilisation", warmup=0.4) == 0


@pytest.mark.integration
def test_each_metric_shows_its_prediction() -> None:
    def theory(**params: Any) -> dict[str, str]:
        sim = run(5, policy="fixed", arrivals="poisson", **params)
        return {view.name: view.theory for view in sim.scenario.metric_views(sim) if view.theory}

    assert theory(workers=2, arrival_rate=1.6) == {
        "utilisation": "80%",
        "wait_mean": "1.78",
        "time_in_system_mean": "2.78",
        "wait_probability": "71.1%",
        "wait_over_1": "47.7%",
        "wait_p95": "6.64",
        "idle_probability": "11.1%",
    }
    assert theory(workers=100, arrival_rate=90, routing="two-choices", choices=3)["time_in_system_mean"] == "2.03"
    shares = theory(workers=100, arrival_rate=90, routing="two-choices")
    assert (shares["workers_with_2"], shares["workers_with_3"]) == ("72.9%", "47.8%")
    assert theory(workers=2, arrival_rate=2.6)["wait_mean"] == "unbounded"
    assert theory(workers=100, arrival_rate=90, routing="two-choices")["time_in_system_mean"] == "2.61"
    assert theory(workers=10, arrival_rate=5, routing="two-choices")["time_in_system_mean"] == "about 1.27"
    for workers in (2, 4, 10, 20):  # 5.6, 3.8, 3.0 and 2.8 are right, and the theory of large pools says 2.61
        assert theory(workers=workers, arrival_rate=0.9 * workers, routing="two-choices") == {"utilisation": "90%"}
    assert theory(workers=10, arrival_rate=9, routing="random")["time_in_system_mean"] == "10"
    assert theory(workers=1, arrival_rate=0.5, service="deterministic")["wait_mean"] == "0.50"
    assert theory(workers=4, arrival_rate=2, service="uniform")["wait_mean"].startswith("about")
    assert theory(workers=4, arrival_rate=2, kinds=2) == {}
    sim = run(5)
    assert not any(view.theory for view in sim.scenario.metric_views(sim))


@pytest.mark.integration
@pytest.mark.parametrize(
    "script", ["at 2s crash w-1", "at 2s latency 1s", "at 2s spike x2 for 1s", "at 2s slow w-1 2x", "at 2s join worker"]
)
def test_predictions_are_withheld_after_a_fault(script: str) -> None:
    def views(script: str) -> dict[str, Any]:
        sim = run(5, script, policy="fixed", arrivals="poisson", workers=4, arrival_rate=2)
        return {view.name: view for view in sim.scenario.metric_views(sim)}

    before, after = views(""), views(script)
    assert before["wait_mean"].theory and not any(view.theory for view in after.values())
    assert f"; no theory: {script.split()[2]} since 2s" in after["wait_mean"].help
    assert after["cost"].help == before["cost"].help


@pytest.mark.integration
@pytest.mark.parametrize("settings", [{"loss": 0.1}, {"loop": "closed"}, {"spread": 2.0}, {"teams": 2}])
def test_predictions_are_withheld_for_other_models(settings: dict[str, Any]) -> None:
    sim = run(5, policy="fixed", arrivals="poisson", workers=4, arrival_rate=2, **settings)
    assert not any(view.theory for view in sim.scenario.metric_views(sim))


@pytest.mark.integration
@pytest.mark.parametrize("settings", [{"detector": "timeout", "timeout": 0.5}, {"phi": 0.1}, {"lease": 0.5}])
def test_predictions_are_withheld_if_healthy_workers_are_suspected(settings: dict[str, Any]) -> None:
    sim = run(10, policy="fixed", arrivals="poisson", workers=4, arrival_rate=2, **settings)
    views = {view.name: view for view in sim.scenario.metric_views(sim)}
    assert not any(view.theory for view in views.values())
    assert views["wait_mean"].help.endswith("healthy workers were suspected or replaced")


@pytest.mark.integration
def test_the_required_size_is_not_shown_with_slow_workers() -> None:
    for script, shown in (("", True), ("at 2s crash w-1", True), ("at 2s slow w-1 3x", False)):
        labels = [curve.label for curve in main_view_of(run(5, script))[1].curves]
        assert ("required" in labels) is shown


@pytest.mark.integration
def test_a_held_pool_names_the_recommendation_that_applies() -> None:
    """Kubernetes issue 78761: why does the pool stay above its minimum?"""
    sim = run(
        320, arrivals="poisson", arrival_rate=0.2, workers=6, min_workers=1, horizon=600, stabilisation=300, interval=15
    )
    [held] = [note.data for note in sim.trace.notes if note.kind == "held" and note.data["at"] == 6][:1]
    assert held["recommended"] < 6 and held["made"] == 0
    assert "6 was recommended within the last 300s (stabilization window)" in held["why"]
    [scaled] = [note for note in sim.trace.notes if note.kind in ("grows", "shrinks")]
    assert scaled.data["before"] == 6
    assert scaled.data["why"].startswith(f"{scaled.data['wanted']} was recommended within")
    assert scaled.data["why"] in event_text(sim)
    event = sim.trace.describe_note(scaled)
    assert any(scaled.data["why"] in sentence for sentence in narrate_event(sim, event)), "and so does why"


@pytest.mark.integration
def test_a_budget_is_kept() -> None:
    settings = {"policy": "budget", "budget": 900, "horizon": 150, "max_workers": 30, "arrival_rate": 4}
    sim = launch("scaling", settings, 1)
    sim.run(until=150)
    kept = sim.metrics()["cost"]
    assert kept < 1.1 * 900
    sim = launch("scaling", {**settings, "policy": "target-utilisation"}, 1)
    sim.run(until=150)
    assert sim.metrics()["cost"] > 1.2 * kept


@pytest.mark.integration
def test_a_higher_mismatch_slows_tasks_down() -> None:
    settings = {"policy": "fixed", "workers": 6, "arrivals": "poisson", "arrival_rate": 3, "horizon": 200, "kinds": 3}
    quick, slow = (launch("scaling", {**settings, "mismatch": factor}, 1) for factor in (1, 6))
    quick.finish()
    slow.finish()
    one, other = quick.metrics()["time_in_system_mean"], slow.metrics()["time_in_system_mean"]
    assert one < other
    assert quick.metrics()["arrived"] == slow.metrics()["arrived"] == slow.metrics()["done"]


@pytest.mark.integration
def test_weighted_routing_favours_fast_workers() -> None:
    sim = launch("scaling", {"policy": "fixed", "workers": 8, "spread": 4, "routing": "weighted", "arrival_rate": 8}, 1)
    sim.finish()
    done = [vars(agent)["done"] for agent in sim.agents[1:9]]
    assert sum(done[3::4]) > 2 * sum(done[0::4])


# The main view


@pytest.mark.integration
@pytest.mark.usefixtures("all_samples")
def test_new_workers_become_ready_after_the_spike() -> None:
    """The main view shows that they start during the burst and are ready only after it."""
    steady = {"arrivals": "poisson", "arrival_rate": 3.0, "horizon": 120.0, "workers": 5, "startup": 10.0}
    sim = run(35, "at 20s spike x4 for 8s", **steady)
    part = sim.scenario.stage(sim).parts[0]  # type: ignore[union-attr]
    assert isinstance(part, Lifelines)
    [rush] = part.periods
    assert (rush.words, round(rush.start / 1e6), round(rush.end / 1e6)) == ("injected 4×", 20, 28)
    newcomer = next(line for line in part.lines if line.stretches[0].start > rush.start)
    starting = newcomer.stretches[0]
    assert [part.legend[one.state].meaning for one in newcomer.stretches][:3] == ["starting", "idle", "busy"]
    assert rush.start < starting.start < rush.end < starting.end
    waiting, ready, wanted = part.curves
    assert max(waiting.ys) > 30 and wanted.ys[-1] >= ready.ys[-1] > 5
    assert (
        part.title
        == f"Arrivals {arrivals.format_rate(arrivals.measured_rate(sim)[0])} tasks/s over 3.8 s, capacity 8/s"
    )


@pytest.mark.integration
def test_a_crash_its_lease_and_its_replacement_are_shown() -> None:
    settings = {"policy": "fixed", "arrivals": "poisson", "workers": 3, "arrival_rate": 2.0}
    sim = run(9, "at 5s crash w-2", **settings)
    assert timeline_states(sim)["w-2"][-1] == "down" and "w-4" not in timeline_states(sim)
    moment = sim.checkpoint()
    sim.run(until=16)
    assert timeline_states(sim)["w-2"][-1] == "down" and timeline_states(sim)["w-4"][0] == "starting"
    sim.restore(moment)
    assert timeline_states(sim)["w-2"][-1] == "down" and "w-4" not in timeline_states(sim)


@pytest.mark.integration
def test_the_pool_is_shown_if_tasks_queue_at_the_workers() -> None:
    def kinds(**params: Any) -> list[type]:
        sim = run(30, **params)
        return [type(part) for part in sim.scenario.stage(sim).parts]  # type: ignore[union-attr]

    assert kinds() == [Lifelines]
    assert kinds(routing="two-choices") == kinds(teams=2) == [Lifelines, Pool]
    assert kinds(policy="predictive") == [Lifelines, Plot]


def test_the_pool_as_it_starts() -> None:
    pool, plot = main_view_of(run(0.001))
    assert [tile.name for tile in pool.workers] == ["w-1", "w-2", "w-3"]
    assert all(tile.health == Health.UP and tile.text == "idle" and tile.fill == 0 for tile in pool.workers)
    assert (pool.queue, pool.actual, pool.wanted) == (0, 3, 3)
    assert {curve.label for curve in plot.curves} <= {"ready", "desired", "required"}


@pytest.mark.integration
def test_starting_draining_and_suspected_workers_are_shown() -> None:
    sim = run(13)
    pool, _ = main_view_of(sim)
    starting = [tile for tile in pool.workers if tile.health == Health.STARTING]
    assert starting and all(tile.text.startswith("start") and 0 < tile.fill <= 1 for tile in starting)
    assert pool.queue > 10 and pool.wanted > 3
    working = [tile for tile in pool.workers if tile.text.startswith("busy")]
    assert working and all(tile.suspicion is not None for tile in working)
    sim.apply("crash w-1")
    sim.run(until=16.5)
    pool, _ = main_view_of(sim)
    [crashed] = [tile for tile in pool.workers if tile.name == "w-1"]
    assert crashed.health == Health.CRASHED and crashed.suspected and (crashed.suspicion or 0) >= 8
    assert any("suspected: w-1" in text for text, _ in pool.notes)
    settings: dict[str, Any] = {
        "routing": "round-robin",
        "service_rate": 0.2,
        "arrivals": "poisson",
        "arrival_rate": 1.0,
    }
    sim = run(1, policy="queue-length", target=3, workers=12, stabilisation=4, lease=60, **settings)
    seen = set()
    for second in range(2, 60):
        sim.run(until=second)
        seen |= {tile.text for tile in main_view_of(sim)[0].workers if tile.health == Health.DRAINING}
    assert any(text.startswith("draining, ") for text in seen)


@pytest.mark.integration
def test_the_main_view_reports_load_shedding() -> None:
    sim = run(30, "at 1s spike x6 for 40s", arrivals="poisson", max_workers=5)
    pool, _ = main_view_of(sim)
    text = " ".join(text for text, _ in pool.notes)
    assert f"saturated, {sim.agents[0].sizing.shed} tasks shed; " in text
    assert "spike: 6× load" in text
    assert "saturated" in {sim.scenario.agent_row(sim, sim.agents[0]).state}  # type: ignore[union-attr]


@pytest.mark.integration
@pytest.mark.usefixtures("all_samples")
def test_the_plot_has_the_forecast() -> None:
    _, plot = main_view_of(run(90, policy="predictive", arrivals="diurnal"))
    forecast = next(curve for curve in plot.curves if curve.label == "forecast")
    assert forecast.theory and len(forecast.xs) > 20 and max(forecast.xs) > 90


@pytest.mark.integration
def test_teams_are_shown_apart() -> None:
    sim = run(5, teams=3, workers=7)
    pool, _ = main_view_of(sim)
    assert [sum(tile.group == f"lead-{number}" for tile in pool.workers) for number in (1, 2, 3)] == [3, 2, 2]
    rows = Framer(sim).agents().rows
    assert [row.role for row in rows[:6]] == ["coordinator", "lead", "lead", "lead", "client", "worker"]
    assert rows[5].cells[-2] == "lead-1"


@pytest.mark.integration
def test_details() -> None:
    sim = run(12, kinds=2, spread=2, policy="fixed", eject=100, lease=60)
    for key in ("w-1", "coordinator"):
        words = sim.scenario.detail(sim, key)
        assert isinstance(words, Words) and words.title == key and len(words.lines) >= 3
    held = next(iter(sim.agents[0].open))
    words = sim.scenario.detail(sim, f"task {held}")
    assert words is not None and "priority" in words.lines[1][0]
    assert sim.scenario.detail(sim, "task 99999") is None
    assert sim.scenario.detail(sim, "w-999") is None
    sim.apply("byzantine w-1 slow")
    sim.run(until=40)
    assert "times as long as expected" in str(sim.scenario.detail(sim, "w-1"))


@pytest.mark.integration
def test_events_give_the_reason() -> None:
    sim = run(40, "at 5s kill 1\nat 20s spike x2 for 5s\nat 22s policy queue-length\nat 25s join 1 worker")
    text = event_text(sim)
    for words in (
        "3 → 4: reported utilization",
        "The coordinator suspects w-",
        "dead: its lease expired",
        "The clients send 2 times as many tasks for 5s",
        "switches to the queue-length policy",
    ):
        assert words in text, text


# Sizes and shapes


@pytest.mark.parametrize("topology", sorted(TOPOLOGIES))
def test_every_topology_works(topology: str) -> None:
    sim = launch("scaling", {"topology": topology, "horizon": 15, "workers": 5}, 1)
    sim.finish()
    assert sim.metrics()["done"] == sim.metrics()["arrived"] > 0


def test_a_pool_begins_within_its_bounds() -> None:
    def sizes(**params: Any) -> tuple[int, int, int]:
        sim = run(0.001, **params)
        [pool] = [note.data for note in sim.trace.notes if note.kind == "pool"]
        return pool["low"], pool["size"], pool["high"]

    assert sizes() == (2, 3, 20)
    assert sizes(min_workers=5) == (5, 5, 20)
    assert sizes(workers=50) == (2, 50, 50)
    assert sizes(workers=1, policy="fixed") == (1, 1, 20)
    assert sizes(min_workers=20) == (20, 20, 20)


def test_bounds_that_contradict_each_other_are_refused() -> None:
    with pytest.raises(ParameterError, match="min_workers=9 exceeds max_workers=3; raise max_workers"):
        run(0.001, min_workers=9, max_workers=3)


def test_the_smallest_pool() -> None:
    settings = {"workers": 1, "min_workers": 1, "max_workers": 1, "arrival_rate": 0.3, "horizon": 30, "shed": 0}
    sim = launch("scaling", settings, 1)
    sim.finish()
    assert sim.metrics()["done"] == sim.metrics()["arrived"]
    assert sim.metrics()["workers"] == 1


@pytest.mark.integration
def test_a_hundred_times_the_usual_size() -> None:
    settings = {"workers": 300, "max_workers": 2000, "arrival_rate": 300, "horizon": 8}
    sim = launch("scaling", settings, 1)
    sim.finish()
    assert sim.metrics()["done"] == sim.metrics()["arrived"] > 2000
    assert all(one["holds"] for one in sim.invariants())
    part = sim.scenario.stage(sim).parts[0]  # type: ignore[union-attr]
    assert isinstance(part, Lifelines) and len(part.lines) == views.MAX_TIMELINES
    assert len(part.lines) + sum(part.others) >= 300


@pytest.mark.integration
def test_a_default_run_ends_by_itself() -> None:
    sim = launch("scaling", {}, 1)
    sim.finish()
    assert sim.over.startswith("all ") and sim.over.endswith("tasks have ended")
    assert 180 < sim.seconds < 260
    assert sim.metrics()["scalings"] > 5
    assert all(one["holds"] for one in sim.invariants())


def key_events(sim: Simulation) -> list[tuple[str, str, str]]:
    actual = [sim.scenario.key_event(sim, note) for note in sim.trace.notes]
    return [(mark.kind, mark.glyph, mark.text) for mark in actual if mark is not None]


@pytest.mark.integration
def test_a_pool_that_grows_in_steps_has_one_key_event() -> None:
    sim = run(120)
    steps = [
        (note.data["before"], note.data["wanted"]) for note in sim.trace.notes if note.kind in ("grows", "shrinks")
    ]
    turns = [kind for kind, _, _ in key_events(sim)]
    assert len(turns) < len(steps)
    assert turns[:4] == ["scale up", "scale down", "scale up", "scale down"]
    assert key_events(sim)[0] == ("scale up", "↑", f"coordinator scales up: {steps[0][0]} → {steps[0][1]} workers")


@pytest.mark.integration
def test_losses_spikes_and_saturation_are_key_events() -> None:
    sim = run(
        100,
        "at 5s kill 1\nat 20s spike x4 for 40s",
        workers=4,
        max_workers=6,
        arrivals="poisson",
        arrival_rate=3.0,
        horizon=100.0,
    )
    actual = key_events(sim)
    assert {"declared dead", "spike", "load shedding", "shedding ended", "arrivals ended"} <= {
        kind for kind, _, _ in actual
    }
    assert ("spike", "∆", "4 times as many tasks") in actual


@pytest.mark.integration
def test_workers_show_their_real_state_while_the_coordinator_is_down() -> None:
    sim = run(12, "at 3s crash coordinator")
    assert {line.stretches[-1].state + 1 for line in views.timelines(sim).lines} == {views.IDLE}
    row = views.agent_row(sim, sim.agent(1))
    assert (row.state, row.load) == ("idle", 0.0)


@pytest.mark.integration
def test_the_utilization_curve_ends_at_the_metric() -> None:
    sim = run(10)
    assert sim.scenario.sample(sim)["utilisation"] == sim.metrics()["utilisation"]


@pytest.mark.integration
def test_a_busy_worker_has_a_load_before_its_first_heartbeat() -> None:
    sim = run(14)
    row = views.agent_row(sim, sim.agents[sim.ids["w-5"]])
    assert (row.state, row.load) == ("busy", 1.0)


@pytest.mark.integration
def test_tasks_waiting_at_the_clients_are_counted() -> None:
    notes = views.timelines(run(20, "at 15s crash coordinator")).notes
    assert notes == (("11 tasks waiting at the clients", "warn"),)


def test_the_work_field_is_shown_as_a_duration() -> None:
    sim = run(2.0)
    submit = next(event[MESSAGE] for event in sim.trace.ring if isinstance(event[MESSAGE], Submit))
    assert "=187ms" in Summary.of(sim, submit.but(work=186_786), 0).text


@pytest.mark.parametrize("fault", ["byzantine w-3 slow", "slow w-3 x3", "freeze w-3", "crash w-3"])
def test_a_faulty_worker_has_a_stronger_claim_to_a_row_than_new_workers(fault: str) -> None:
    sim = run(9, f"at 8s {fault}", seed=4)
    weights = {line.name: line.weight for line in views.timelines(sim).lines}
    assert sim.lifecycle.joined, "the pool has new workers"
    assert weights.pop("w-3") > max(weights.values())


def test_the_metric_that_includes_start_up_is_not_labelled_like_the_reported_utilization() -> None:
    sim = run(1)
    labels = {row.name: row.label for row in sim.scenario.metric_views(sim)}
    assert labels["utilisation"] == "useful time"


@pytest.mark.integration
def test_agents_that_are_down_add_no_load_no_capacity_and_no_warning() -> None:
    part = views.timelines(run(30, "at 25s crash *", continuous=True, arrival_rate=9, max_workers=4))
    assert part.title == "No arrivals, capacity 0/s"
    assert next(curve.ys[-1] for curve in part.curves if curve.label == "workers ready") == 0
    assert not [text for text, _ in part.notes if "saturated" in text or "limit" in text]


@pytest.mark.integration
def test_the_last_minute_of_a_long_run_is_as_exact_as_the_first():
    [sim] = recorded_demo("scaling", 5)
    sim.run(until=160)
    observed = []
    for step in range(1, 186):
        sim.run(until=160 + step * 0.32)
        observed.append((sim.now, views.states(sim), cluster.count_waiting(sim)))
    assert sim.series.interval > 1_000_000
    part = views.timelines(sim)
    queue = dict(zip(part.curves[0].xs, part.curves[0].ys, strict=True))
    assert [queue[time / 1_000_000] for time, _, _ in observed] == [queued for _, _, queued in observed]
    for line in part.lines:
        for time, states, _ in observed[:-1]:
            drawn = [span.state + 1 for span in line.stretches if span.start <= time < span.end]
            assert drawn == [state for state in states[line.id : line.id + 1] if state]


@pytest.mark.integration
def test_the_timelines_show_the_overdue_and_frozen_workers_of_the_agents_pane() -> None:
    sim = launch("scaling", Scaling.presets["demo"], 32, "at 20s loss 20%\nat 26.9s freeze w-3", record=True)
    sim.run(until=27)
    part = views.timelines(sim)
    drawn = {line.name: part.legend[line.stretches[-1].state].meaning for line in part.lines}
    overdue = {worker.name for worker in cluster.workers(sim) if views.agent_row(sim, worker).state == "overdue"}
    assert {name for name, state in drawn.items() if state == "overdue"} == overdue != set()
    assert drawn["w-3"] == "frozen"


def test_tiles_show_the_speed_only_if_the_workers_differ() -> None:
    tiles = views.pool_view(run(1, routing="weighted", workers=4, spread=3)).workers
    assert [tile.text.split()[0] for tile in tiles] == ["1×", "1.7×", "2.3×", "3×"]
    assert not any("×" in tile.text for tile in views.pool_view(run(1, routing="weighted")).workers)


def test_the_bars_of_adaptive_routing_count_every_finished_task() -> None:
    sim = run(10, routing="adaptive")
    _, bars = views.main_view(sim).parts
    assert sum(row.value for row in bars.rows) == sim.metrics()["done"] > 0


def test_a_saturated_pool_counts_shed_tasks_by_priority() -> None:
    sim = run(15, arrivals="poisson", arrival_rate=12, workers=2, max_workers=2)
    total, low, normal, high = [int(word) for word in views.timelines(sim).notes[0][0].split() if word.isdigit()]
    assert total == low + normal + high
    assert low + normal == sim.metrics()["shed"] > 0 and high == 0


def test_many_dead_workers_do_not_hide_their_replacements() -> None:
    sim = run(20, "at 2s crash worker", workers=4)
    lines = views.timelines(sim).lines
    dead = [line.weight for line in lines if line.note == "declared dead"]
    assert max(dead) < min(line.weight for line in lines if sim.lifecycle.is_up(line.id))


def test_the_title_of_a_closed_loop_gives_the_number_of_users() -> None:
    assert views.timelines(run(0, loop="closed", users=5)).title == "5 users, capacity 3/s"


def test_a_saturated_team_is_named() -> None:
    sim = run(0, teams=2)
    cluster.managers(sim)[1].sizing.degraded = True
    assert views.pool_view(sim).notes == (("saturated: lead-2", "warn"),)


@pytest.mark.integration
def test_live_workers_get_rows_before_terminated_ones() -> None:
    sim = launch("scaling", {"workers": 12, "arrival_rate": 0.5, "stabilisation": 0}, 1, record=True)
    sim.run(until=4)
    lines = views.timelines(sim).lines
    terminated = [line.weight for line in lines if line.note == "terminated"]
    assert max(terminated) < min(line.weight for line in lines if line.note != "terminated")
    sim.run(until=30)
    assert "terminated" not in [line.note for line in views.timelines(sim).lines]


@pytest.mark.integration
@pytest.mark.parametrize("restart", [3, 12])
def test_a_restarted_worker_is_drawn_as_starting(restart: int) -> None:
    sim = run(restart + 1, f"at 2s crash w-1\nat {restart}s restart w-1")
    assert views.states(sim)[sim.ids["w-1"]] == views.STARTING


@pytest.mark.integration
def test_the_forecast_of_a_steady_load_equals_the_required_size() -> None:
    params = {"policy": "predictive", "arrivals": "steady", "service": "deterministic", "arrival_rate": 3}
    sim = launch("scaling", params, 1, record=True)
    sim.run(until=40)
    curves = [(curve.label, curve.theory, curve.ys[-1]) for curve in views.forecast_plot(sim).curves]
    assert curves == [("required", False, 5), ("forecast", True, 5)]


@pytest.mark.integration
@pytest.mark.parametrize("params", [{"routing": "least-loaded"}, {"teams": 2}])
def test_the_coordinator_does_not_show_the_queues_of_others(params: dict[str, Any]) -> None:
    sim = launch("scaling", params, 1, "at 1s submit 30")
    sim.run(until=2)
    row = views.agent_row(sim, cluster.coordinator(sim))
    assert (row.state, row.selector_state) == ("routing", f"{cluster.count_waiting(sim)} queued")


@pytest.mark.integration
@pytest.mark.parametrize("params", [{"routing": "least-loaded"}, {"teams": 2}])
def test_the_queued_tasks_are_the_sum_of_the_rows(params: dict[str, Any]) -> None:
    sim = launch("scaling", params, 1, "at 1s submit 30")
    for step in range(60):
        sim.run(until=1 + step / 50)
        states = " ".join([views.agent_row(sim, agent).state for agent in sim.agents])
        total = sum(map(int, re.findall(r"(\d+) queued", states)))
        assert views.pool_view(sim).queue == views.timelines(sim).curves[0].ys[-1] == total
        assert next(row.value for row in sim.scenario.metric_views(sim) if row.name == "queue") == str(total)


@pytest.mark.integration
def test_shed_tasks_are_reported_after_saturation_ends() -> None:
    sim = launch("scaling", {"max_workers": 3, "shed": 2}, 1, "at 0s spike x5 for 6s")
    sim.run(until=40)
    assert not cluster.coordinator(sim).sizing.degraded
    assert (f"{sim.metrics()['shed']} tasks shed so far (never accepted)", "plain") in views.timelines(sim).notes


@pytest.mark.integration
def test_a_high_recommendation_with_an_empty_queue_is_not_a_warning() -> None:
    sim = run(25, "at 10s crash w-1", 13600, **Scaling.presets["demo"])
    assert cluster.coordinator(sim).sizer.is_capped and sim.metrics()["queue"] == 0
    assert "warn" not in [tone for _, tone in views._pool_warnings(sim)]


@pytest.mark.integration
@pytest.mark.parametrize(("fault", "repair"), [("crash", "restart"), ("freeze", "thaw")])
def test_the_chart_marks_the_time_for_which_the_coordinator_was_stopped(fault: str, repair: str) -> None:
    script = f"at 1s crash w-1\nat 2s {fault} coordinator\nat 4s {repair} coordinator"
    for until, end in ((3, 3), (6, 4)):
        periods = views.timelines(simulate("scaling", {}, 1, until, script=script)).periods
        assert [(one.start, one.end) for one in periods if one.tone == "bad"] == [(2_000_000, end * 1_000_000)]
