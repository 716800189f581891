"""Each rule that a reason states about the size and the load of a pool has the numbers that a run shows."""

import re
from bisect import bisect_left

import pytest

from engine.base.duration import SECOND
from engine.declarations.misbehaviour import world_of
from engine.runtime.events import MESSAGE
from scenarios.scaling.commentary.why import obstacles
from scenarios.scaling.protocol import messages, notes
from scenarios.scaling.protocol.messages import COORDINATOR, LOW, NORMAL
from scenarios.scaling.queries import cluster
from tests.scenarios.scaling.support import (
    busy_coordinator,
    fire_at,
    idle_agent,
    reason_of_agent,
    receive_at,
    scripted_run,
    submit,
    submit_at,
)
from tests.support.handlers import sent_during
from tests.support.moments import After, run_until
from tests.support.stated_rules import arrivals, assert_states, next_note, rule_of

pytestmark = pytest.mark.integration

UTILIZATION = {"policy": "target-utilisation", "target": 0.6, "max_workers": 50, "stabilisation": 0.0}
QUEUE_LENGTH = {"policy": "queue-length", "target": 2.0, "max_workers": 50}
IDLE_POOL = {**UTILIZATION, "workers": 8, "stabilisation": 10.0, "interval": 2.0}


def obstacle_of(sim):
    """Return the rule that keeps the pool from growing."""
    return obstacles.find_obstacle(sim, cluster.coordinator(sim)).rule().text


def least_percent(workers, size, silent=0):
    """Return the lowest utilization, in percent, that `workers` must report for a pool of at least `size`.

    Another `silent` workers report nothing.
    """

    def size_after(percent):
        coordinator = idle_agent("coordinator", workers=workers + silent, **UTILIZATION)
        for worker in range(1, workers + 1):
            receive_at(coordinator, 1, worker, messages.Heartbeat(10 * percent))
        fire_at(coordinator, 2, "scale")
        return coordinator.health.pool_size()

    return bisect_left(range(101), size, key=size_after)


# Policies


def test_the_interval_and_the_size_of_the_fixed_policy():
    run = scripted_run("at 0.1s crash w-1", "at 4.1s crash w-2", lease=2.0)
    first, second = next_note(run, notes.Reconciled), next_note(run, notes.Reconciled)
    interval, size = second.time - first.time, cluster.pool_size(run.sim)
    policy = cluster.coordinator(run.sim).sizer.describe()
    assert_states(policy, "Every {}, the autoscaler restores the fixed size of {}", interval, size)
    assert_states(rule_of(run.sim, second), "only when it decides, every {}", interval)
    assert_states(obstacle_of(run.sim), "It only replaces lost workers, to keep {}", size)


def test_the_utilization_for_which_the_pool_is_sized():
    highest_for_five = (least_percent(workers=10, size=6) - 1) / 100
    text = idle_agent("coordinator", **UTILIZATION).sizer.describe()
    assert_states(text, "sizes the pool for {} utilization", highest_for_five * 10 / 5)


def test_the_utilization_that_the_autoscaler_tolerates():
    low, high = least_percent(workers=20, size=20) / 100, (least_percent(workers=20, size=21) - 1) / 100
    sim = run_until(scripted_run("at 1s submit 1", **UTILIZATION), After(notes.Submitted))
    assert_states(cluster.coordinator(sim).sizer.describe(), "It tolerates {} to {}", low, high)
    assert_states(obstacle_of(sim), "scales up only above {} utilization", high)


def test_a_worker_without_a_report_counts_as_idle():
    highest, highest_with_silent = (least_percent(4 - silent, size=5, silent=silent) - 1 for silent in (0, 1))
    sim = run_until(scripted_run("at 1ms submit 1", workers=4, **UTILIZATION), After(notes.Submitted))
    for worker in (1, 2, 3):
        receive_at(cluster.coordinator(sim), 2, worker, messages.Heartbeat(10 * highest_with_silent))
    rule = "w-4 counts as idle, which lowers the mean from {} to {}"
    assert_states(obstacle_of(sim), rule, highest_with_silent / 100, highest / 100)


def test_the_open_tasks_per_worker():
    coordinator = idle_agent("coordinator", **QUEUE_LENGTH)
    workers = coordinator.health.pool_size()
    for task in range(1, 50):
        submit_at(coordinator, 0, task)
        fire_at(coordinator, 0, "scale")
        if coordinator.health.pool_size() > workers:
            break
    allowed = (task - 1) / workers
    assert_states(coordinator.sizer.describe(), "sizes the pool for {} open tasks per worker", allowed)
    sim = run_until(scripted_run("at 1s submit 1", **QUEUE_LENGTH), After(notes.Submitted))
    assert_states(obstacle_of(sim), "allows {} open tasks per worker", allowed)


def test_the_utilization_and_the_backlog_of_the_predictive_policy():
    def decide_after(seconds):
        """Return a coordinator that has had 12 tasks of 1s in each second, and has finished none."""
        params = {"policy": "predictive", "target": 0.6, "workers": 15, "max_workers": 50}
        coordinator = busy_coordinator(12 * seconds, interval=seconds, **params)
        fire_at(coordinator, 1000 * seconds, "scale")
        return coordinator

    without_backlog, with_backlog = decide_after(1), decide_after(4)
    text, size = without_backlog.sizer.describe(), without_backlog.health.pool_size()
    assert_states(text, "the forecast arrivals at {} utilization, plus the backlog", 12 / size)
    assert with_backlog.health.pool_size() > size, text
    assert text in reason_of_agent(world_of(without_backlog), "coordinator")


def test_the_budget_lasts_until_the_stated_time():
    params = {"budget": 30.0, "horizon": 8.0, "interval": 0.25, "startup": 0.1, "heartbeat": 0.5, "shed": 0.0}
    run = scripted_run("at 1ms submit 30", policy="budget", service_rate=2.0, arrival_rate=6.0, **params)
    text = obstacle_of(run_until(run, After(notes.Shrinks)))
    sim = run_until(run, lambda sim: cluster.total_worker_time(sim) >= 30 * SECOND)
    # Draining workers also use the budget.
    assert_states(text, "saves enough for the minimum pool until t={}", sim.now, within=SECOND // 2)


def test_the_time_at_which_the_budget_ends():
    run = scripted_run("at 1ms submit 30", policy="budget", horizon=3.0, interval=0.25)
    shrinks = next_note(run, notes.Shrinks)
    size = cluster.coordinator(run.sim).health.pool_size()
    assert_states(obstacle_of(run.sim), "After {}, the budget ends", shrinks.time)
    assert_states(rule_of(run.sim, shrinks), "the remaining budget allows, which was {}", size)


# Limits


def test_the_stabilization_window_and_the_minimum():
    run = scripted_run(workers=6, min_workers=3, stabilisation=2.5, interval=0.1, **QUEUE_LENGTH)
    shrinks = next_note(run, notes.Shrinks)  # the initial size is the only high recommendation
    size = cluster.coordinator(run.sim).health.pool_size()
    assert_states(rule_of(run.sim, shrinks), "keeps the highest recommendation of the last {}", shrinks.time)
    assert_states(reason_of_agent(run.sim, "coordinator"), "never shrinks below its minimum of {} workers", size)


def test_the_maximum():
    sim = run_until(scripted_run("at 1s submit 30", policy="queue-length", max_workers=5), After(notes.Grows))
    assert_states(obstacle_of(sim), "never grows beyond its maximum of {} workers", cluster.pool_size(sim))


@pytest.mark.parametrize("workers", [3, 6])
def test_the_rate_limit(workers):
    run = scripted_run("at 1ms submit 60", workers=workers, interval=0.1, scale_period=1.5, **QUEUE_LENGTH)
    first = next_note(run, notes.Grows)
    text, size = obstacle_of(run.sim), cluster.pool_size(run.sim)
    period = next_note(run, notes.Grows).time - first.time
    step = "twice" if size == 2 * workers else f"{size - workers} more than"
    assert_states(text, f"the rate limit is {{}} ({step} the {{}} workers of {{}} ago)", size, workers, period)


def test_the_rate_limit_can_be_below_the_size_of_a_pool_that_has_shrunk_and_grown():
    params = {"interval": 1.0, "scale_period": 3.0, "stabilisation": 0.0, **QUEUE_LENGTH}
    small, large = (scripted_run("at 1.5s submit 60", workers=workers, **params) for workers in (2, 8))
    limit = next_note(small, notes.Grows).data.wanted
    sim = run_until(large, After(notes.Shrinks, wanted=2, plus=3))
    assert cluster.pool_size(sim) > limit
    assert_states(obstacle_of(sim), "the rate limit is {} ({} more than the 2 workers", limit, limit - 2)


def test_the_order_in_which_workers_are_removed():
    coordinator = idle_agent("coordinator")
    states = {1: "suspected", 2: "starting", 3: "ready"}
    for worker, state in states.items():
        coordinator.health.set_state(coordinator.records[worker], state)
    removed = []
    for size in (2, 1, 0):
        coordinator.sizer.desired = size
        removed += [
            states[worker] for worker, _ in sent_during(coordinator, coordinator.sizing.resize_pool, coordinator.ctx)
        ]
    run = scripted_run(**UTILIZATION)
    surplus = next_note(run, notes.Surplus)
    assert len(removed) == len(states) and re.search(".*".join(removed), rule_of(run.sim, surplus))


# Load

SMALL_POOL = {"policy": "queue-length", "workers": 4, "max_workers": 4, "shed": 1.5}


def longest_queue_that_admits(priority):
    """Return the most queued tasks per worker with which a full pool still accepts a task of this `priority`."""
    coordinator = idle_agent("coordinator", **SMALL_POOL)
    for task in range(1, 100):
        receive_at(coordinator, 0, *coordinator.ctx.peers("client"), submit(task, priority))
        fire_at(coordinator, 0, "scale")
    return (coordinator.dispatcher.waiting - 1) / coordinator.health.pool_size()


def test_the_queue_above_which_tasks_are_shed():
    run = scripted_run("at 1s submit 30", **SMALL_POOL)
    saturated = next_note(run, notes.Degraded)
    rule = "sheds low priorities above {} queued tasks per worker, and normal ones above {}"
    assert_states(rule_of(run.sim, saturated), rule, *map(longest_queue_that_admits, (LOW, NORMAL)))


def test_the_queue_at_which_shedding_stops():
    # The workers start at different times, so the queue shrinks by one task at a time.
    script = "at 0.1s submit 1", "at 0.6s submit 1", "at 1.1s submit 1", "at 1.6s submit 9"
    run = scripted_run(*script, interval=0.25, **SMALL_POOL)
    text = reason_of_agent(run_until(run, After(notes.Degraded)), "coordinator")
    relieved = next_note(run, notes.Relieved)
    queued = cluster.count_queued(run.sim) / cluster.pool_size(run.sim)
    assert_states(text, "It stops at {} per worker", queued)
    assert_states(rule_of(run.sim, relieved), "stops shedding at {} queued per worker", queued)


def test_the_coordinator_sheds_only_while_every_team_is_saturated():
    run = scripted_run("at 1s submit 30", teams=2, **SMALL_POOL)
    saturated = next_note(run, notes.Degraded)
    text = rule_of(run.sim, saturated)
    next_note(run, notes.Degraded, lambda note: note.agent == COORDINATOR)
    assert all(lead.saturated for lead in cluster.coordinator(run.sim).records.values()), text


def test_the_load_of_a_spike():
    def gap_between_arrivals(sim):
        *_, before, last = arrivals(sim, messages.Submit, COORDINATOR)
        return last[MESSAGE].arrived - before[MESSAGE].arrived

    run = scripted_run("at 2s spike x3 for 5s", arrival_rate=2.0)
    usual = gap_between_arrivals(run_until(run, After(notes.Spike)))
    sim = run_until(run, After(notes.Done, plus=1))
    rule = "The load is now {}× the usual one"
    assert_states(reason_of_agent(sim, "clients"), rule, usual / gap_between_arrivals(sim))


@pytest.mark.parametrize(("manager", "teams"), [("coordinator", 1), ("lead-1", 2)])
def test_a_restarted_autoscaler_keeps_its_size_for_one_stabilization_window(manager, teams):
    script = (f"at 1s crash {manager}", f"at 14s restart {manager}")
    history = scripted_run(*script, **IDLE_POOL, teams=teams)
    agent = history.sim.ids[manager]
    shrinks = next_note(history, notes.Shrinks, lambda note: note.agent == agent)
    assert shrinks.time == 24 * SECOND


def test_the_reason_for_a_hold_after_a_restart_names_the_size_that_the_autoscaler_recorded():
    history = scripted_run("at 1s crash coordinator", "at 14s restart *", **IDLE_POOL)
    held = next_note(history, notes.Held, lambda note: note.time > 14 * SECOND)
    assert_states(rule_of(history.sim, held), "started at t={} with the size {}", 14 * SECOND, IDLE_POOL["workers"])
