"""How a sizer applies its policy and its limits, also after crashes."""

from statistics import mean
from typing import Any

import pytest

from engine.base.duration import SECOND
from engine.base.streams import Stream
from scenarios.scaling.protocol import messages, notes
from scenarios.scaling.protocol.autoscaler.sizer import PoolObservation, PoolSizer
from scenarios.scaling.protocol.manager.sizing import Sizing
from scenarios.scaling.protocol.params import ScalingParams
from scenarios.scaling.protocol.records import WorkerRecord
from scenarios.scaling.protocol.worker import Worker
from swarmscope import simulate
from tests.scenarios.scaling.support import busy_coordinator, idle_agent, submit_at
from tests.support.demos import assert_safe
from tests.support.handlers import expire, notes_of, receive


def test_a_saturated_pool_replaces_all_crashed_workers() -> None:
    params = {"arrivals": "steady", "workers": 10, "arrival_rate": 7, "service": "deterministic", "interval": 15}
    sim = simulate("scaling", params, script="at 31s kill 7", until=46)
    assert (sim.agents[0].sizer.desired, len(sim.alive(Worker))) == (10, 10)


@pytest.mark.parametrize(
    ("params", "time", "survivors"),
    [({"workers": 6}, "5s", 3), ({"workers": 4, "policy": "queue-length", "target": 2}, "6s", 2)],
)
def test_scaling_down_removes_crashed_workers_and_still_declares_them_dead(
    params: dict, time: str, survivors: int
) -> None:
    load = {"arrivals": "steady", "arrival_rate": 0.5}
    sim = simulate("scaling", load | params, script=f"at {time} crash w-1,w-2", until=11)
    assert len(sim.alive(Worker)) == survivors
    sim.run(until=13)
    assert sorted(note.worker for note in notes_of(sim.agents[0], notes.Dead)) == ["w-1", "w-2"]


@pytest.mark.parametrize(("has_resumed", "state"), [(False, "draining"), (True, "ready")])
def test_a_removed_suspect_is_reused_only_after_a_heartbeat(has_resumed: bool, state: str) -> None:
    coordinator = busy_coordinator(3)
    coordinator.records[1].state = "suspected"
    coordinator.health.scale_down_worker(coordinator.ctx, coordinator.records[1])
    if has_resumed:
        receive(coordinator, 1, messages.Heartbeat(1000))
    coordinator.sizing.resize_pool(coordinator.ctx)
    assert coordinator.records[1].state == state


@pytest.mark.integration
def test_every_decision_after_random_crashes_follows_both_rules(monkeypatch: pytest.MonkeyPatch) -> None:
    scale = Sizing.scale
    shrank_while_busy: list[bool] = []
    kept_a_suspect: list[bool] = []

    def observed_scale(sizing: Sizing, ctx: Any) -> None:
        manager = sim.agents[ctx.id]
        workers, desired = manager.health.active_workers(), manager.sizer.desired
        ready = [worker for worker in workers if worker.state == "ready"]
        suspects = [worker for worker in workers if worker.state == "suspected"]
        reports = [worker.busy for worker in ready if worker.busy is not None]
        scale(sizing, ctx)
        if reports and mean(reports) > 1000 * manager.params.target and len(workers) < desired:
            shrank_while_busy.append(manager.sizer.desired < desired)
        if suspects and manager.health.pool_size() < len(workers):
            removed_ready = any(worker.state != "ready" for worker in ready)
            kept_a_suspect.append(removed_ready and any(worker.state == "suspected" for worker in suspects))

    monkeypatch.setattr(Sizing, "scale", observed_scale)
    for seed in range(16):
        draws = Stream(seed, "crashes")
        params = {
            "arrivals": "poisson",
            "workers": draws.between(6, 12),
            "arrival_rate": draws.choice((0.5, 1, 5)),
            "interval": draws.choice((5, 6, 8)),
            "stabilisation": draws.choice((0, 3)),
            "teams": draws.choice((1, 1, 2)),
        }
        sim = simulate("scaling", params, seed=seed, until=draws.between(1, 3))
        for _ in range(3):
            if alive := len(sim.alive(Worker)):
                sim.apply(f"kill {draws.between(1, max(1, 2 * alive // 3))}")
            sim.run(until=sim.seconds + draws.between(5, 15))
        assert_safe(sim)
    for outcomes in (shrank_while_busy, kept_a_suspect):
        assert len(outcomes) >= 5
        assert not any(outcomes)


def sizer_of(size: int, **params) -> PoolSizer:
    """Return a sizer at time 0. By default, it recommends one worker for each open task."""
    sizer = PoolSizer(ScalingParams(**{"policy": "queue-length", "target": 1.0, **params}), 0, size)
    sizer.start(0)
    return sizer


def decide_at(sizer: PoolSizer, second: int, tasks: int = 0, *, workers: tuple = (), spent: int = 0):
    """Return the decision's note. Each of `workers` is a state, or the utilization of a ready worker in thousandths."""
    states = [(one, None) if isinstance(one, str) else ("ready", one) for one in workers]
    records = [WorkerRecord(0, "", state, None, busy=busy) for state, busy in states]
    return sizer.decide(PoolObservation(second * SECOND, records, tasks, spent * SECOND), second * SECOND)


def test_a_pool_starts_at_its_minimum_and_the_fixed_policy_keeps_its_size() -> None:
    sizer = sizer_of(0)
    sizer.set_policy("fixed", 0)
    assert decide_at(sizer, 2, 9, workers=(1000,) * 9) is None and sizer.desired == 2


@pytest.mark.parametrize(
    ("policy", "tasks", "size"), [("target-utilisation", 0, 0), ("target-utilisation", 3, 1), ("queue-length", 3, 3)]
)
def test_only_an_open_task_activates_an_empty_pool(policy: str, tasks: int, size: int) -> None:
    sizer = sizer_of(0, min_workers=0)
    sizer.set_policy(policy, 0)
    note = decide_at(sizer, 2, tasks)
    assert sizer.desired == size and (note is None or "3 tasks" in note.why)


def test_a_pool_grows_by_four_or_doubles_in_each_period_up_to_its_maximum() -> None:
    sizer = sizer_of(2)
    decisions = [decide_at(sizer, second, 99) for second in (1, 5, 6, 11)]
    assert [note and note.why.partition(";")[0] for note in decisions] == [
        "the rate limit is 6 (4 more than the 2 workers of 5s ago)",
        None,
        "the rate limit is 12 (twice the 6 workers of 5s ago)",
        "the limit is 20",
    ]
    assert "window" not in decisions[0].why


def test_each_change_and_the_start_of_each_hold_is_reported() -> None:
    sizer = sizer_of(3)
    steps = (
        (1, 1, notes.Held, "3 was recommended within the last 10s"),
        (2, 1, type(None), ""),
        (3, 3, type(None), ""),
        (4, 1, notes.Held, "3 was recommended"),
        (5, 6, notes.Grows, "6 tasks"),
        (6, 4, notes.Held, "6 was recommended"),
        (15, 1, notes.Shrinks, "4 was recommended"),
        (30, 1, notes.Shrinks, "the minimum is 2"),
        (31, 0, type(None), ""),
    )
    decisions = [decide_at(sizer, second, tasks) for second, tasks, _, _ in steps]
    for note, (_, _, kind, reason) in zip(decisions, steps, strict=True):
        assert type(note) is kind and (note is None or note.why.startswith(reason))
    assert [note.turn for note in decisions if isinstance(note, notes.Scaled)] == [True, True, False]


def test_a_hold_of_the_last_worker_is_reported_again_after_each_interruption() -> None:
    sizer = sizer_of(1, min_workers=0)
    assert isinstance(decide_at(sizer, 1), notes.Held)
    sizer.set_policy("queue-length", SECOND)
    steps = ((2, 0), (3, 1), (4, 0), (20, 0), (21, 1), (22, 0))
    assert [second for second, tasks in steps if isinstance(decide_at(sizer, second, tasks), notes.Held)] == [2, 4, 22]


@pytest.mark.parametrize(
    ("desired", "workers", "size"),
    [
        pytest.param(4, (100, 100, "starting", "ready"), 3, id="only a missing report counts as busy"),
        pytest.param(8, (500, 500), 8, id="lost workers at the target"),
        pytest.param(8, (100, 100), 1, id="lost workers below the target"),
        pytest.param(8, (1000, 1000, "starting"), 8, id="lost workers above the target"),
        pytest.param(11, (1000,) * 6, 12, id="lost workers do not damp a scale-up"),
        pytest.param(3, (450, 450), 3, id="lost workers within the tolerance"),
        pytest.param(2, (750, 751), 4, id="exact utilization"),
    ],
)
def test_the_utilization_policy_treats_starting_silent_and_lost_workers_differently(desired, workers, size) -> None:
    sizer = sizer_of(desired, policy="target-utilisation", target=0.5, min_workers=1)
    decide_at(sizer, 20, workers=workers)
    assert sizer.desired == size


@pytest.mark.parametrize(("tasks", "size"), [(0, 12), (16, 13), (28, 16)])
def test_the_predictive_policy_serves_the_forecast_and_clears_the_backlog_in_four_intervals(tasks, size) -> None:
    sizer = sizer_of(12, policy="predictive", target=0.5)
    for second in (20, 22):
        for work in (1, 3) * 3:
            sizer.record_arrival(work * SECOND)
        decide_at(sizer, second, tasks)
    assert sizer.desired == size and list(sizer.forecasts) == [(26 * SECOND, 12), (28 * SECOND, 12)]


def test_the_predictive_policy_plans_for_the_peak_until_a_new_worker_is_ready() -> None:
    coordinator = idle_agent("coordinator", policy="predictive", arrivals="poisson", target=1.0, interval=1.0)
    for tasks in (range(1, 6), range(6, 12)):  # the level is 5.5 tasks/s, and grows by 1 in each of 4 steps
        submit_at(coordinator, 0, *tasks)
        expire(coordinator, ("scale",))
    assert coordinator.sizer.forecasts[-1] == (4 * SECOND, 10)


@pytest.mark.parametrize(("min_workers", "arrivals", "size"), [(0, 0, 0), (1, 0, 4), (0, 1, 50)])
def test_an_idle_forecast_is_zero_only_if_the_pool_may_be_empty(min_workers: int, arrivals: int, size: int) -> None:
    sizer = sizer_of(1, policy="predictive", min_workers=min_workers, service_rate=0.25, target=0.01)
    for _ in range(arrivals):
        sizer.record_arrival(SECOND)
    decide_at(sizer, 2)
    assert sizer.forecasts[-1][1] == size


def test_only_the_predictive_policy_trains_the_forecast() -> None:
    sizer = sizer_of(3)
    decide_at(sizer, 2)
    assert sizer.forecast.samples == 0


@pytest.mark.parametrize(
    ("arrivals", "trace", "season"), [("spike", "", 90), ("trace", "", 120), ("trace", "a.csv", 0), ("poisson", "", 0)]
)
def test_the_season_of_the_forecast_is_the_period_of_the_load(arrivals: str, trace: str, season: int) -> None:
    assert sizer_of(3, arrivals=arrivals, trace=trace, interval=0.5).forecast.season == season


@pytest.mark.parametrize(
    ("min_workers", "second", "spent", "reason"),
    [
        (2, 80, 970, "the budget allows 5"),
        (2, 80, 0, "the limit is 7"),
        (2, 200, 0, "the budget expired"),
        (0, 80, 1200, "open tasks keep 1 worker"),
    ],
)
def test_the_budget_policy_spends_what_the_minimum_pool_does_not_need(min_workers, second, spent, reason) -> None:
    sizer = sizer_of(4, policy="budget", target=0.5, min_workers=min_workers, max_workers=7)
    assert decide_at(sizer, second, 9, workers=(1000,) * 4, spent=spent).why.startswith(reason)


def test_a_pool_that_cannot_grow_is_not_reported_as_held() -> None:
    assert decide_at(sizer_of(20), 1, 99) is None
