"""Each rule that a reason states about workers and tasks has the numbers that a run shows."""

from bisect import bisect_left
from itertools import accumulate
from math import log10
from statistics import NormalDist, mean, pstdev

import pytest

from engine.base.duration import MILLISECOND
from engine.runtime.events import MESSAGE, SENT, SOURCE, TIME
from scenarios.scaling.commentary.why import health, status, tasks
from scenarios.scaling.protocol import messages, notes
from scenarios.scaling.protocol.messages import COORDINATOR
from scenarios.scaling.queries import cluster
from tests.scenarios.scaling.support import (
    busy_coordinator,
    fire_at,
    heartbeat_at,
    idle_agent,
    reason_of_agent,
    receive_at,
    result_of,
    scripted_run,
    single_worker,
    submit_at,
)
from tests.support.guilty_faults import history_of
from tests.support.moments import After, notes_of, run_until
from tests.support.stated_rules import arrivals, assert_states, next_note, rule_of

pytestmark = pytest.mark.integration

HEALTH_CHECK = 100 * MILLISECOND  # the interval at which the manager checks its deadlines, with this heartbeat
HOARDER = "at 1s byzantine w-1 hoarder"


def run_of(*script, **params):
    return history_of("scaling", 1, list(script), 0, {"heartbeat": 0.2, **params})


@pytest.mark.parametrize(
    ("kind", "rule"),
    [
        (notes.Suspected, "suspects a worker after {} without a heartbeat"),
        (notes.Dead, "After {} without a heartbeat, the next health check declares a worker dead"),
    ],
)
def test_the_silence_after_which_a_worker_is_given_up(kind, rule):
    run = run_of("at 2s crash w-1", detector="timeout")
    verdict = next_note(run, kind)
    beats = [one for one in arrivals(run.sim, messages.Heartbeat, verdict.agent) if one[SOURCE] == run.sim.ids["w-1"]]
    assert_states(rule_of(run.sim, verdict), rule, verdict.time - beats[-1][TIME], within=HEALTH_CHECK)


def test_the_delay_after_which_a_task_is_reclaimed():
    run = run_of(HOARDER)
    sim = run_until(run, lambda sim: sim.seconds > 4)
    due = {task.id: task.end for task in cluster.coordinator(sim).plans[sim.ids["w-1"]].tasks.values()}
    retry = next_note(run, notes.Retry)
    rule = "A task is reclaimed once its result is {} overdue"
    assert_states(rule_of(run.sim, retry), rule, retry.time - due[retry.data.task], within=HEALTH_CHECK)


def test_the_overdue_tasks_after_which_a_worker_is_ejected():
    run = run_of(HOARDER)
    ejected = next_note(run, notes.Ejected)
    overdue = [note for note in notes_of(run.sim, notes.Retry) if note.data.why != notes.WORKER_EJECTED]
    assert_states(rule_of(run.sim, ejected), "is ejected after {} tasks in a row", len(overdue))


def test_the_retries_before_a_dead_letter():
    run = run_of("at 0s byzantine w-* hoarder", retries=2, policy="fixed", routing="random", eject=0, workers=8)
    dead = next_note(run, notes.DeadLetter)
    retries = [note for note in notes_of(run.sim, notes.Retry) if note.data.task == dead.data.task]
    assert_states(rule_of(run.sim, dead), "A task becomes a dead letter after {} retries", len(retries))


def test_the_start_up_of_a_worker():
    run = run_of("at 2s crash w-1", "at 3s restart w-1", startup=2.5)
    ready = next_note(run, notes.Ready, lambda note: note.data.worker == "w-1")
    [restart] = [span.end_time for span in run.sim.fault_log.spans.between(0, run.sim.now)]
    hello = arrivals(run.sim, messages.Hello, ready.agent)[-1]
    assert_states(rule_of(run.sim, ready), "takes no task during its start-up of {}", hello[SENT] - restart)


def test_the_phi_at_which_a_worker_is_suspected():
    coordinator, worker = single_worker(0, detector="phi", phi=5.0)
    intervals = [800, 1200] * 50
    for last in accumulate(intervals):
        receive_at(coordinator, last, worker.id, heartbeat_at(last))
    for silence in range(1000, 5000):
        fire_at(coordinator, last + silence, "check_workers")
        if coordinator.records[1].state == "suspected":
            break
    later = 1 - NormalDist(mean(intervals), pstdev(intervals)).cdf(silence)
    assert_states(health.suspicion_rule(coordinator), "far later than usual (φ ≥ {})", -log10(later))


def test_the_lease_for_which_a_suspected_worker_keeps_its_tasks():
    run = scripted_run("at 1s submit 1", "at 2s crash w-1", workers=1, heartbeat=0.2)
    text = reason_of_agent(run_until(run, After(notes.Suspected)), "w-1")
    heard = arrivals(run.sim, messages.Heartbeat, COORDINATOR)[-1][TIME]
    kept = next_note(run, notes.Retry).time - heard
    assert_states(
        text, "keeps its tasks until its lease of {} expires; w-1 since t={}", kept, heard, within=HEALTH_CHECK
    )


# Ejection


def test_the_slowdown_at_which_a_worker_is_ejected():
    coordinator, worker = single_worker(0, eject=2.5)
    for task, worked_ms in enumerate(range(1000, 5000, 5), start=1):
        submit_at(coordinator, 5000 * task, task)
        receive_at(coordinator, 5000 * task + worked_ms, worker.id, result_of(task, worked_ms))
        if coordinator.health.ejected:
            break
    assert_states(health.ejection_rule(coordinator, "slow"), "its average to {}× the expected time", worked_ms / 1000)


def test_the_results_that_an_ejection_needs():
    run = scripted_run("at 0.5s byzantine w-1 slow", "at 1s submit 9", workers=1, service_rate=4.0)
    text = reason_of_agent(run_until(run, After(notes.Done)), "w-1")
    results = arrivals(run_until(run, After(notes.Ejected)), messages.Result, COORDINATOR)
    assert_states(text, "An ejection needs at least {} results", len(results))


def delays_until_ejection(coordinator, delays):
    """Return those `delays` (ms) that the heartbeats of worker 1 have until its ejection. Worker 2 has 500ms."""
    for sent in range(20):
        receive_at(coordinator, sent + 500, 2, heartbeat_at(sent))
    for count, delay in enumerate(delays, start=1):
        receive_at(coordinator, 1000 + delay, 1, heartbeat_at(1000))
        if coordinator.health.ejected:
            return delays[:count]
    return delays


def test_the_slow_heartbeats_after_which_a_worker_is_ejected():
    sudden, gradual = (busy_coordinator(30, eject=2.5) for _ in range(2))
    count = len(delays_until_ejection(sudden, [5000] * 20))
    shortest = delays_until_ejection(gradual, range(500, 5000, 10))[-count]
    rule = "if {} heartbeats in a row take {}× as long as another worker's"
    assert_states(health.ejection_rule(gradual, "link"), rule, count, shortest / 500)


def test_the_expired_leases_after_which_a_worker_is_ejected():
    run = scripted_run("at 0.5s slow w-1 20x", interval=100.0)
    ejected = next_note(run, notes.Ejected)
    assert_states(rule_of(run.sim, ejected), "after {} leases in a row", len(notes_of(run.sim, notes.Dead)))


def test_the_slow_workers_that_are_replaced_at_a_time():
    run = scripted_run("at 0.01s byzantine w-* slow", "at 0.1s submit 80", workers=20, service_rate=20.0)
    sim = run_until(run, After(notes.Done, count=60))
    ejected = notes_of(sim, notes.Ejected)
    assert_states(reason_of_agent(sim, "w-20"), "replaces at most {} slow workers at a time", len(ejected))


# Tasks


@pytest.mark.parametrize(
    ("routing", "rule"),
    [
        ("central", "loses it after {}; task 1"),
        ("random", "waits until it is {} overdue; task 1"),
        ("random", "ejected after 2 tasks that are {} overdue"),
    ],
)
def test_the_delay_for_which_a_hoarder_keeps_a_task(routing, rule):
    run = scripted_run(HOARDER, "at 1s submit 1", workers=1, routing=routing, heartbeat=0.1, lease=1.0)
    sim = run_until(run, After(notes.Submitted, plus=2.5))
    text = reason_of_agent(sim, "w-1")
    [assignment] = arrivals(sim, messages.Assign, sim.ids["w-1"])
    overdue = next_note(run, notes.Retry).time - assignment[SENT] - assignment[MESSAGE].work
    assert_states(text, rule, overdue, within=HEALTH_CHECK // 2)


def test_the_delay_of_a_result_that_blocks_its_worker():
    def is_blocked(late_ms):
        coordinator, _ = single_worker(1, routing="central")
        return not submit_at(coordinator, 1000 + late_ms, 2)

    tolerated_ms = bisect_left(range(2000), True, key=is_blocked) - 1
    text = status.delay_rule(idle_agent("coordinator"))
    assert_states(text, "no new task while its result is over {} late", tolerated_ms * MILLISECOND)


def test_a_resend_needs_repeated_heartbeats():
    coordinator, worker = single_worker(1)
    resends = [receive_at(coordinator, ms, worker.id, heartbeat_at(ms)) for ms in (3000, 4000, 5000)]
    text = tasks.resend_rule(coordinator)
    assert any(resends) and not resends[0], text


def test_the_delay_after_which_a_task_is_taken_from_a_team():
    run = scripted_run("at 0s drop assign coordinator > lead-1", "at 0.1s submit 1", teams=2, heartbeat=0.1, lease=1.5)
    retry = next_note(run, notes.Retry)
    [submission] = arrivals(run.sim, messages.Submit, COORDINATOR)
    waited = retry.time - submission[TIME]
    assert_states(rule_of(run.sim, retry), "takes a task back after {}", waited, within=100 * MILLISECOND)


def test_the_teams_get_tasks_in_proportion_to_their_workers():
    sim = run_until(scripted_run("at 2s submit 12", teams=2, workers=3), After(notes.Done))
    text = reason_of_agent(sim, "coordinator")
    assert [len(arrivals(sim, messages.Assign, sim.ids[lead])) for lead in ("lead-1", "lead-2")] == [8, 4], text


@pytest.mark.parametrize("latency", [0.01, 0.3])
def test_the_delay_after_which_the_clients_resend(latency):
    run = scripted_run("at 0s drop submit clients > coordinator", "at 1s submit 1", latency=latency)
    submitted = next_note(run, notes.Submitted)
    resent = arrivals(run_until(run, After(notes.Done)), messages.Submit, COORDINATOR)[0]
    text = tasks.client_resend_rule(run.sim.params)
    assert_states(text, "The clients resend a task after {}", resent[SENT] - submitted.time)


def test_the_timeout_of_a_client():
    run = scripted_run("at 1s submit 1", client_timeout=1.5)
    submitted, timeout = next_note(run, notes.Submitted), next_note(run, notes.TimedOut)
    assert_states(rule_of(run.sim, timeout), "A client waits {} for a result", timeout.time - submitted.time)


# Attacks


def test_the_slowdown_of_a_slow_worker():
    run = scripted_run("at 0.5s byzantine w-1 slow", "at 1s submit 1", service_rate=10.0)
    sim = run_until(run, After(notes.Done))
    [task], [result] = arrivals(sim, messages.Assign, sim.ids["w-1"]), arrivals(sim, messages.Result, COORDINATOR)
    assert_states(reason_of_agent(sim, "w-1"), "takes {}× as long", (result[SENT] - task[TIME]) / task[MESSAGE].work)


def test_the_copies_that_a_duplicator_sends():
    sim = run_until(scripted_run("at 0.5s byzantine w-1 duplicator", "at 1s submit 1"), After(notes.Done, plus=0.5))
    copies = arrivals(sim, messages.Result, COORDINATOR)
    assert_states(reason_of_agent(sim, "w-1"), "sends each result {} times", len(copies))


def test_the_utilization_that_a_liar_reports():
    run = scripted_run("at 0.01s byzantine w-* liar", policy="target-utilisation")
    growth = next_note(run, notes.Grows)
    [reported] = {one[MESSAGE].busy / 1000 for one in arrivals(run.sim, messages.Heartbeat, COORDINATOR)}
    assert_states(reason_of_agent(run.sim, "w-1"), "always reports {}", reported)
    assert_states(rule_of(run.sim, growth), "It believed the {} of the Byzantine", reported)
