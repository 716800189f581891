"""The reasons that `W` and `w` give in a scaling run. The numbers in each expected sentence come from the run."""

import pytest

from engine.base.duration import SECOND, format_moment
from engine.judge.harms import HarmPeriod, Measure, ReportedHarm
from engine.runtime.events import KIND, MESSAGE, SOURCE, TIME, Kind
from engine.tools.explanation.reasons.fates import MessageOutcome
from scenarios.scaling.commentary.why import autoscaler, health
from scenarios.scaling.commentary.why.hooks import REASONS
from scenarios.scaling.protocol import messages, notes
from scenarios.scaling.queries import cluster
from tests.scenarios.scaling.support import scripted_run
from tests.support.guilty_faults import history_of
from tests.support.moments import After, commanded, moment_when, notes_of, run_until
from tests.support.stated_rules import past_harm
from tests.support.stop_facts import assert_gives, assert_gives_in_order, numbers_in, values_in

pytestmark = pytest.mark.integration


def moment_at(when, *script, seed=1, **params):
    return moment_when(history_of("scaling", seed, list(script), 0, params), when)


def deliveries(moment, kind, source):
    """Return the events in which a message of this `kind` from `source` arrived."""
    route = (Kind.DELIVER, moment.sim.ids[source])
    events = [event for event in moment.sim.trace.ring if (event[KIND], event[SOURCE]) == route]
    return [event for event in events if isinstance(event[MESSAGE], kind)]


# Health


def test_a_crashed_worker_keeps_its_tasks_until_its_lease_expires():
    moment, later = (moment_at(After(kind), "at 2s crash w-1") for kind in (notes.Suspected, notes.Dead))
    heard = deliveries(moment, messages.Heartbeat, "w-1")[-1][TIME]
    answer = moment.agent("w-1").points[1]
    assert_gives_in_order(answer, "6s w-1", format_moment(heard))
    assert 0 <= later.sim.now - (heard + 6 * SECOND) <= SECOND // 2  # the next health check


def test_a_dead_worker_whose_results_arrived_has_the_time_of_its_last_heartbeat():
    moment = moment_at(After(notes.Dead, worker="w-1", count=2), "at 10s slow w-1 10x", "at 12s loss 30%", seed=40505)
    heard = deliveries(moment, (messages.Heartbeat, messages.Hello), "w-1")[-1][TIME]  # both start the lease anew
    dead = notes_of(moment.sim, notes.Dead)[-1].time
    assert any(heard < event[TIME] < dead for event in deliveries(moment, messages.Result, "w-1"))
    answer = moment.note(notes.Dead).text
    assert_gives_in_order(answer, "w-1", format_moment(heard), format_moment(dead))


def test_a_queue_after_the_coordinators_restart_is_traced_to_the_scale_down():
    script = ("at 12s crash coordinator", "at 18s restart coordinator")
    # A longer window would hold the pool until its workers are busy again.
    moment = moment_at(After(notes.Shrinks, plus=4, since=18), *script, seed=40503, stabilisation=2)
    shrinks = notes_of(moment.sim, notes.Shrinks)[-1]
    for answer in moment.status(), moment.agent("coordinator"):
        assert_gives_in_order(answer.text, format_moment(shrinks.time), shrinks.data.before, shrinks.data.wanted)


def test_a_harm_before_the_lease_expires_says_why_no_replacement_started():
    moment = moment_at(After(notes.Dead, plus=1), "at 12s crash w-3", seed=9)
    period = HarmPeriod(ReportedHarm(Measure.WORK), 12 * SECOND, 17 * SECOND, moment.sim.fault_log.spans.active(), True)
    answer = moment.questions._answer([moment.questions._harm_in(period)])
    assert any(point.rule and not point.facts for point in answer.points), "a rule stands for the replacement"


def test_the_harm_of_a_crash_passes_through_the_lease_and_the_start_of_a_replacement():
    moment = moment_at(After(notes.Ready, plus=4), "at 2s crash w-1")
    heard = deliveries(moment, messages.Heartbeat, "w-1")[-1][TIME]
    [dead], [decision], ready = (notes_of(moment.sim, kind) for kind in (notes.Dead, notes.Reconciled, notes.Ready))
    lease, replacement = moment.status().points[:2]
    assert_gives_in_order(lease, format_moment(heard), format_moment(dead.time))
    assert_gives_in_order(replacement, format_moment(decision.time), "w-4", format_moment(ready[0].time))


@pytest.mark.parametrize(
    ("fault", "cause"),
    [
        ("partition w-1 > *", health.SILENCE_CAUSES[MessageOutcome.CUT]),
        ("freeze w-1", "freeze"),
        ("slow w-1 10x", "slowdown"),
        ("latency 5s w-1 > *", health.SILENCE_CAUSES[MessageOutcome.SLOW]),
    ],
)
def test_a_suspicion_names_what_kept_the_heartbeats_away(fault, cause):
    moment = moment_at(After(notes.Suspected), f"at 2s {fault}", detector="timeout")
    [suspected] = notes_of(moment.sim, notes.Suspected)
    [point] = moment.questions.about_event(suspected.index, suspected.serial).points
    assert numbers_in(point.rule, "s") == [3] and cause in point.facts
    assert 0 <= suspected.data.silence - 3 * SECOND <= SECOND // 2


def test_a_worker_that_has_just_crashed_has_missed_no_heartbeat():
    moment = moment_at(commanded("crash"), "at 2s crash w-1")
    heard = format_moment(deliveries(moment, messages.Heartbeat, "w-1")[-1][TIME])
    assert_gives_in_order(moment.agent("w-1").points[1], "w-1", heard)


def test_a_lease_that_a_restart_has_renewed_explains_the_longer_silence():
    script = "at 2s crash w-1", "at 5s crash coordinator", "at 6s restart coordinator"
    moment = moment_at(After(notes.Dead), *script)
    assert moment.sim.now >= 12 * SECOND
    assert_gives_in_order(moment.note(notes.Dead).points[1], "t=6s")


def test_a_start_up_names_the_slowdown_that_lengthens_it():
    moment = moment_at(
        After(notes.Suspected, plus=2), "at 2s crash w-1", "at 3s restart w-1", "at 3s slow w-1 5x", seed=16378
    )
    assert_gives_in_order(moment.agent("w-1").text, "start-up 3s; w-1 restarted t=3s; w-1 5× since t=3s")


def test_an_ejection_for_a_slow_link_compares_the_heartbeats():
    moment = moment_at(
        After(notes.Ejected, worker="w-2"), "at 5s latency 2s w-2 - coordinator", "at 5s slow w-1 10x", seed=15742
    )
    rule = moment.note(notes.Ejected).points[0]
    assert_gives_in_order(rule, "5 heartbeats, limit 4×; w-2 took 2s")
    assert 10 <= numbers_in(rule, "ms")[0] < 100


def test_an_ejection_for_slow_tasks_has_the_average_that_decided_it():
    moment = moment_at(After(notes.Ejected), "at 4.08s byzantine w-1 slow", seed=3)
    [ejected] = notes_of(moment.sim, notes.Ejected)
    rule, mode = moment.note(notes.Ejected).points
    limit, pace = numbers_in(rule, "×")
    assert limit == 4 <= pace == pytest.approx(ejected.data.pace / 1000, abs=0.05)
    assert_gives_in_order(mode, "w-1 8×")


@pytest.mark.parametrize(
    ("script", "expected"),
    [
        (["at 0.5s slow w-2 2x", "at 2s slow w-2 1x"], "limit 3.5×; w-2 2×, t=0.5s to t=2s"),
        (["at 1.5s freeze w-1", "at 2.5s thaw w-1"], "lease 5s; w-1 t=1.5s to t=2.5s"),
    ],
)
def test_a_delay_without_a_verdict_has_the_fault_and_the_threshold_that_it_stayed_below(script, expected):
    sim = run_until(scripted_run("at 1s submit 3", *script), After(notes.Done, count=3))
    [point] = past_harm(sim, Measure.DELAY, 0)
    assert values_in(point) == values_in(expected)


# The queue


def test_the_rule_of_the_autoscaler_comes_first_if_it_does_not_scale_up():
    moment = moment_at(After(notes.Suspected, plus=1), "at 5s partition w-1 > *", seed=15840)
    busy = [record.busy / 1000 for record in cluster.records_in_state(moment.sim, "ready")]
    answer = moment.status()
    assert_gives_in_order(answer.question, "w-1")
    assert_gives_in_order(answer.points[0], "77% w-1", f"{sum(busy) / 2:.0%}", f"{sum(busy) / 3:.0%}")


def test_a_queue_under_a_load_spike_has_the_measured_arrivals_and_completions():
    moment = moment_at(After(notes.Grows, plus=2.5), "at 2s crash w-1")
    [flow] = [point for point in moment.agent("coordinator").points if numbers_in(point, "×") == [3]]
    earlier = moment_at(numbers_in(flow, "s")[0], "at 2s crash w-1")
    arrived = cluster.clients(moment.sim).arrived - cluster.clients(earlier.sim).arrived
    done = len(notes_of(moment.sim, notes.Done)) - len(notes_of(earlier.sim, notes.Done))
    assert_gives_in_order(flow, "3×", arrived, done)
    assert abs(arrived - done - cluster.count_queued(moment.sim)) <= cluster.pool_size(moment.sim)


@pytest.mark.parametrize(
    ("seed", "until", "script"),
    [
        (15842, After(notes.Resent, count=29), ["at 5s loss 30%", "at 8s crash w-2"]),
        (15127, After(notes.Ready, since=20, count=2, plus=1), ["at 8s loss 45%", "at 20s loss 0%"]),
    ],
)
def test_loss_does_its_harm_by_blocking_workers_until_a_resend(seed, until, script):
    moment = moment_at(until, *script, seed=seed)
    resends = notes_of(moment.sim, notes.Resent)
    first = moment.status().points[0]
    assert_gives_in_order(first, len(resends), format_moment(resends[0].time))


def test_a_stopped_coordinator_is_explained_while_it_is_down_and_afterwards():
    script = "at 2s crash coordinator", "at 6s restart coordinator"
    during, after = (moment_at(when, *script) for when in (5.9, After(notes.Done, since=6, plus=4)))
    counts = len(cluster.coordinator(during.sim).open), len(cluster.clients(during.sim).pending)
    assert_gives_in_order(during.status().text, *counts)
    assert_gives_in_order(after.note("crash").points[0], "t=2s t=6s")


def test_a_dead_letter_has_the_failure_of_its_last_attempt():
    moment = moment_at(After(notes.DeadLetter), "at 3s crash w-1,w-2", retries=0)
    rule, failure = moment.note(notes.DeadLetter).points[:2]
    assert_gives_in_order(rule, "0 retries")
    assert_gives_in_order(failure, "6s")


def test_the_load_gets_the_blame_for_a_queue_only_if_the_faults_have_made_less_than_half():
    small = moment_at(After(notes.Dead), "at 10s crash w-1", seed=16240)
    large = moment_at(After(notes.Dead, plus=4), "at 10s crash w-1,w-2,w-3", seed=16240)
    gaps = [one.controls.verdict().chart.gap for one in (small, large)]
    assert 2 * gaps[0] < cluster.count_queued(small.sim) and 2 * gaps[1] > cluster.count_queued(large.sim)
    answers = [one.questions.about_status(next(REASONS.plain_headlines(one.sim))).points for one in (small, large)]
    assert_gives_in_order(answers[0][0].text, gaps[0])
    assert answers[1] and gaps[1] not in numbers_in(answers[1][0].text)


def test_a_new_fault_gets_its_own_rule_and_nothing_about_an_older_one():
    answer = moment_at(commanded("latency"), "at 2s crash w-1", "at 4s latency 300ms").status()
    assert values_in(answer.text) == values_in("420ms")


# The size of the pool


def test_the_coordinator_names_the_recommendation_that_keeps_the_pool_from_shrinking():
    moment, later = (moment_at(when) for when in (After(notes.Held, plus=5, at=8), After(notes.Shrinks, before=8)))
    policy, window = moment.agent("coordinator").points
    size = cluster.pool_size(moment.sim)
    assert numbers_in(policy)[-1] < size
    (length, time), [recommended] = numbers_in(window, "s"), numbers_in(window)
    assert recommended >= size
    assert later.sim.seconds == time + length


def test_the_coordinator_says_that_rounding_keeps_the_pool_from_shrinking():
    params = {"arrivals": "steady", "service": "deterministic", "workers": 2, "min_workers": 1, "arrival_rate": 0.9}
    moment = moment_at(After(notes.Done, count=35), **params)
    [point] = moment.agent("coordinator").points
    mean = sum([record.busy for record in cluster.records_in_state(moment.sim, "ready")]) / 2000
    assert mean < 0.63
    assert_gives_in_order(point, f"{mean:.0%}", "2 workers, target 70%, result 2")


@pytest.mark.parametrize("faults", [[], ["at 1s slow coordinator 2x"], ["at 1s skew coordinator -30%"]])
def test_the_next_decision_comes_when_it_was_due(faults):
    script = *faults, "at 2s crash w-1"
    moment, later = (moment_at(After(kind), *script, policy="fixed") for kind in (notes.Dead, notes.Reconciled))
    assert_gives_in_order(moment.agent("w-1").text, format_moment(later.sim.now), "2 of 3 workers")


# Attacks


def test_each_attack_has_its_rule():
    def rule_of(mode, **params):
        moment = moment_at(3, f"at 1s byzantine w-1 {mode}", **params)
        return moment.questions.about_agent(moment.sim.ids["w-1"]).points[0].rule, cluster.coordinator(moment.sim)

    rule, coordinator = rule_of("slow")
    assert rule == health.ejection_rule(coordinator, "slow")
    assert rule_of("liar")[0] == autoscaler.REPORT_RULE != rule_of("liar", policy="fixed")[0]


@pytest.mark.parametrize("params", [{}, {"teams": 2}, {"routing": "random", "loop": "closed"}])
def test_every_agent_of_a_healthy_run_has_an_answer(params):
    moment = moment_at(After(notes.Done, count=20), **params)
    assert all(moment.agent(moment.sim.names[agent]).points for agent in moment.sim.present())


def test_the_load_of_a_spike_on_top_of_another_is_their_product():
    history = history_of("scaling", 31017, ["at 8s spike x6 for 30s"], 0)
    assert_gives(moment_when(history, 11.5).status().text, "18×")
    assert set(numbers_in(moment_when(history, 28).status().points[0], "×")) == {6}
