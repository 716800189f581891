"""Each rule that a reason of scaling states has the numbers that a run shows."""

from fractions import Fraction

import pytest

from engine.base.duration import MILLISECOND
from engine.runtime.events import SENT, SOURCE, TIME
from scenarios.scaling import cluster, messages, notes, policies
from scenarios.scaling.why import autoscaler
from tests.support.guilty_faults import history_of
from tests.support.moments import notes_of, run_until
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
    due = {task.id: task.end for task in cluster.coordinator(sim).records[sim.ids["w-1"]].tasks.values()}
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


def test_the_utilization_that_the_autoscaler_tolerates():
    manager = cluster.coordinator(run_of(target=0.6).sim)
    shares = [Fraction(percent, 100) for percent in range(101)]
    kept = [float(share) for share in shares if policies.desired_size(100, 0, share, Fraction(6, 10)) == 100]
    assert_states(autoscaler.policy_rule(manager), "It tolerates {} to {}", min(kept), max(kept))


def test_the_start_up_of_a_worker():
    run = run_of("at 2s crash w-1", "at 3s restart w-1", startup=2.5)
    ready = next_note(run, notes.Ready, lambda note: note.data.worker == "w-1")
    [restart] = [span.end_time for span in run.sim.fault_log.spans.between(0, run.sim.now)]
    hello = arrivals(run.sim, messages.Hello, ready.agent)[-1]
    assert_states(rule_of(run.sim, ready), "takes no task during its start-up of {}", hello[SENT] - restart)
