"""The reasons that `W` and `w` give in a scaling run. The numbers in each expected sentence come from the run."""

import re

import pytest

from engine.base.duration import SECOND, brief_duration, format_moment
from engine.runtime.events import KIND, MESSAGE, SOURCE, TIME, Kind
from scenarios.scaling import cluster, messages, notes
from tests.support.guilty_faults import history_of
from tests.support.questions import Moment

pytestmark = pytest.mark.integration

IGNORES_QUEUE = "The autoscaler ignores the queue, and scales up only above 77% utilization."


def moment_at(until, *script, seed=1, **params):
    return Moment(history_of("scaling", seed, list(script), until, params))


def notes_of(moment, kind):
    return [note for note in moment.sim.trace.notes if isinstance(note.data, kind)]


def deliveries(moment, kind, source):
    """Return the events in which a message of this `kind` from `source` arrived."""
    route = (Kind.DELIVER, moment.sim.ids[source])
    events = [event for event in moment.sim.trace.ring if (event[KIND], event[SOURCE]) == route]
    return [event for event in events if isinstance(event[MESSAGE], kind)]


# Health


@pytest.mark.parametrize("seed", [1, 2])
def test_a_crashed_worker_keeps_its_tasks_until_its_lease_expires(seed):
    moment = moment_at(5.5, "at 2s crash w-1", seed=seed)
    heard = deliveries(moment, messages.Heartbeat, "w-1")[-1][TIME]
    answer = moment.agent("w-1").points[1]
    assert answer.startswith("A suspected worker gets no tasks") and f"arrived since {format_moment(heard)}" in answer
    assert answer.endswith(f"Its lease ends at {format_moment(heard + 6 * SECOND)}.")


def test_a_dead_worker_whose_results_arrived_is_not_called_silent():
    moment = moment_at(26, "at 10s slow w-1 10x", "at 12s loss 30%", seed=40505)
    heard = deliveries(moment, (messages.Heartbeat, messages.Hello), "w-1")[-1][TIME]  # both start the lease anew
    dead = notes_of(moment, notes.Dead)[-1].time
    assert any(heard < event[TIME] < dead for event in deliveries(moment, messages.Result, "w-1"))
    answer = moment.line("declares w-1 dead").text
    assert f"No heartbeat of w-1 arrived from {format_moment(heard)} to {format_moment(dead)}" in answer
    assert "silent" not in answer


def test_a_queue_after_the_coordinators_restart_is_traced_to_the_scale_down():
    moment = moment_at(24, "at 12s crash coordinator", "at 18s restart coordinator", seed=40503)
    shrinks = notes_of(moment, notes.Shrinks)[-1]
    sentence = f"At {format_moment(shrinks.time)}, the autoscaler shrank the pool from {shrinks.data.before} to"
    assert sentence in moment.status().text and sentence in moment.agent("coordinator").text


def test_a_harm_before_the_lease_expires_says_why_no_replacement_started():
    assert "A suspected worker still counts towards the size" in moment_at(22, "at 12s crash w-3", seed=9).status().text


def test_the_harm_of_a_crash_passes_through_the_lease_and_the_start_of_a_replacement():
    moment = moment_at(17, "at 2s crash w-1")
    heard = deliveries(moment, messages.Heartbeat, "w-1")[-1][TIME]
    [dead], [decision], ready = (notes_of(moment, kind) for kind in (notes.Dead, notes.Reconciled, notes.Ready))
    lease, replacement = moment.status().points[:2]
    assert lease.endswith(f"from {format_moment(heard)} to {format_moment(dead.time)}, because of its crash.")
    assert replacement.endswith(
        f"at {format_moment(decision.time)}, and w-4 was ready at {format_moment(ready[0].time)}."
    )


@pytest.mark.parametrize(
    ("fault", "cause", "detail"),
    [
        ("partition w-1 > *", "of a partition", "lost in the partition"),
        ("freeze w-1", "of its freeze", "frozen since t=2s"),
        ("slow w-1 10x", "of its slowdown", "stretches that to 10s"),
        ("latency 5s w-1 > *", "its heartbeats were delayed", "with a delay of 5s"),
    ],
)
def test_a_suspicion_names_what_kept_the_heartbeats_away(fault, cause, detail):
    rule, heartbeats = moment_at(8, f"at 2s {fault}", detector="timeout").line("suspects w-1, silent", 0).points
    assert rule.startswith("A manager suspects a worker after 3s without a heartbeat.")
    assert rule.endswith(f"because {cause}.") and detail in heartbeats


def test_a_restarted_worker_repeats_its_start_up():
    answer = moment_at(5, "at 2s crash w-1", "at 4s restart w-1").agent("w-1")
    assert "start-up of 3s. That of w-1 ends at t=7s." in answer.points[0]
    assert "was down from t=2s to t=4s" in answer.points[1]


def test_an_ejection_for_a_slow_link_compares_the_heartbeats():
    moment = moment_at(18, "at 5s latency 2s w-2 - coordinator", "at 5s slow w-1 10x", seed=15742)
    rule = moment.line("ejects w-2").points[0]
    assert "5 heartbeats in a row take 4× as long" in rule
    assert re.search(r"Those of w-2 took at least 2s, and those of w-3 at most \d\dms", rule)


def test_an_ejection_for_slow_tasks_has_the_task_that_decided_it():
    moment = moment_at(12, "at 4.08s byzantine w-1 slow", seed=3)
    [ejected] = notes_of(moment, notes.Ejected)
    [result] = [event[MESSAGE] for event in deliveries(moment, messages.Result, "w-1") if event[TIME] == ejected.time]
    rule, mode = moment.line("ejects w-1").points
    assert rule.endswith(f"when task {result.task} had taken {brief_duration(result.worked)}.")
    assert "w-1 takes 8× as long" in mode


# The queue


def test_the_rule_of_the_autoscaler_comes_first_if_it_does_not_scale_up():
    moment = moment_at(8, "at 5s partition w-1 > *", seed=15840)
    busy = [record.busy / 1000 for record in cluster.records_in_state(moment.sim, "ready")]
    answer = moment.status()
    assert "not scaling up: silent w-1 counts as idle" in answer.question
    assert answer.points[0] == (
        f"{IGNORES_QUEUE} Without a report, w-1 counts as idle, which lowers the mean from {sum(busy) / 2:.0%} to "
        f"{sum(busy) / 3:.0%}."
    )


def test_a_queue_under_a_load_spike_has_the_measured_arrivals_and_completions():
    moment, earlier = (moment_at(time, "at 2s crash w-1") for time in (12, 7))
    arrived = cluster.clients(moment.sim).arrived - cluster.clients(earlier.sim).arrived
    done = len(notes_of(moment, notes.Done)) - len(notes_of(earlier, notes.Done))
    rule, flow, _ = moment.status().points
    assert "w-4 counts as idle" in rule
    assert flow.startswith("The load is 3× the usual one, at 6 tasks/s for 2 ready workers")
    assert flow.endswith(f"Since t=7s, the clients submitted {arrived} tasks, and the pool completed {done}.")


@pytest.mark.parametrize(
    ("seed", "until", "script"),
    [(15842, 25, ["at 5s loss 30%", "at 8s crash w-2"]), (15127, 28, ["at 8s loss 45%", "at 20s loss 0%"])],
)
def test_loss_does_its_harm_by_blocking_workers_until_a_resend(seed, until, script):
    moment = moment_at(until, *script, seed=seed)
    resends = notes_of(moment, notes.Resent)
    first = moment.status().points[0]
    assert first.startswith("A lost assignment or result blocks its worker")
    assert first.endswith(f"{len(resends)} times from {format_moment(resends[0].time)} on.")


def test_an_overload_is_explained_by_the_threshold_of_shedding_and_the_limit_of_the_pool():
    moment = moment_at(19, "at 2s spike x10 for 15s")
    [saturated] = notes_of(moment, notes.Degraded)
    answer = moment.status()
    assert answer.points[0].endswith(f"limit of 8 workers, and the queue of {saturated.data.waiting} exceeded 16.")
    assert "The pool never grows beyond 8 workers" in answer.text


def test_a_stopped_coordinator_is_explained_while_it_is_down_and_afterwards():
    during, after = (moment_at(time, "at 2s crash coordinator", "at 6s restart coordinator") for time in (5.9, 11))
    assert f"holds {len(cluster.coordinator(during.sim).open)} open tasks" in during.status().text
    assert f"yet to accept {len(cluster.clients(during.sim).pending)} tasks" in during.status().text
    assert after.line("crashed").points[0].endswith("Its crash lasted from t=2s to t=6s.")


def test_a_dead_letter_has_the_failure_of_its_last_attempt():
    moment = moment_at(11, "at 3s crash w-1,w-2", retries=0)
    rule, failure = moment.line("dead-letters").points[:2]
    assert f"arrived at {format_moment(notes_of(moment, notes.DeadLetter)[-1].data.since)}" in rule
    assert failure.startswith("After 6s without a heartbeat")


# Attacks


@pytest.mark.parametrize(
    ("mode", "params", "words"),
    [
        ("slow", {}, "only its results can reveal that"),
        ("hoarder", {}, "after 2 tasks in a row that are 6.42s overdue"),
        ("liar", {}, "cannot check the utilization"),
        ("liar", {"policy": "fixed"}, "the fixed policy does not use those reports"),
        ("duplicator", {}, "sends each result 3 times"),
    ],
)
def test_each_attack_has_its_mechanism(mode, params, words):
    assert words in moment_at(3, f"at 1s byzantine w-1 {mode}", **params).agent("w-1").points[0]


@pytest.mark.parametrize("params", [{}, {"teams": 2}, {"routing": "random", "loop": "closed"}])
def test_every_agent_of_a_healthy_run_has_an_answer(params):
    moment = moment_at(9, **params)
    assert all(moment.agent(moment.sim.names[agent]).points for agent in moment.sim.present())
