"""The numbers in the reasons of an auction. The numbers of one sentence differ, so a test fails if two are swapped.

Every message takes 50ms, so most times follow from the script. A task that arrives at t=1s has its bids sent at
t=1.05s, and is awarded at t=1.1s. Its winner, c-01, starts at t=1.15s, and reports then and once a second. A round
stays open for 850ms, a lease lasts 3s, and that of a new award their sum. The leader sends a heartbeat every 500ms
from t=0s, and leads for 2s from each. The words in an expected text only label its names and numbers.
"""

import pytest

from engine.base.duration import SECOND, brief_duration, format_moment
from engine.judge.harms import HarmPeriod, Measure, ReportedHarm
from engine.runtime.events import KIND, MESSAGE, TARGET, TIME, Kind
from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.auction.commentary.why.harms import harm, no_harm
from scenarios.auction.commentary.why.trading import TRADE_RULE
from scenarios.auction.protocol import messages, notes
from tests.scenarios.auction.small_market import LONG, SALE, SHORT, arrived, has_no_leader, run_of
from tests.support.moments import After, commanded, moment_when, notes_of, run_until
from tests.support.stated_rules import arrivals
from tests.support.stop_facts import assert_gives_in_order, values_in

pytestmark = pytest.mark.integration


def moment_at(when, *script, **params):
    return moment_when(run_of(*script, **params), when)


def takeover_time(moment):
    """Return the time (µs) of the only takeover, which depends on a random timeout."""
    [takeover] = notes_of(moment.sim, notes.TookOver)
    return takeover.time


def delay_of(moment, start, end):
    """Return the points about a past delay between `start` and `end` seconds."""
    faults = moment.sim.fault_log.spans.between(0, moment.sim.now)
    period = HarmPeriod(ReportedHarm(Measure.DELAY), round(start * SECOND), round(end * SECOND), faults, is_over=True)
    return [getattr(point, "text", point) for point in harm(RunEvidence(moment.sim), period)]


# A healthy market


def test_each_agent_has_its_latest_time_and_its_next_deadline():
    moment = moment_at(After(notes.Began, plus=1.65), LONG)
    timeout = brief_duration(moment.sim.agents[moment.sim.ids["s-1"]].election_timeout)
    expected = {
        "c-01": "c-01 began t-01 t=1.15s; lease until t=5.15s",
        "c-02": "c-02 bid 4.00 for t-01 t=1.05s; c-01 won",
        "m-1": "lease 2s; m-1 until t=4.5s",
        "s-1": f"timeout {timeout}; s-1 heard t=2.55s",
        "w-1": "silence 2s; w-1 heard t=2.55s",
    }
    for name, values in expected.items():
        assert values_in(moment.agent(name).points[-1]) == values_in(values)


def test_a_completed_task_has_its_work_and_its_wait():
    moment = moment_at(After(notes.Delivered), SHORT)
    assert_gives_in_order(moment.line("awarded to").text, "c-02 4.00")
    assert_gives_in_order(moment.line("completes").text, "c-01 began t-01 t=1.15s; waited 150ms, took 1.19s")


# Rounds


def test_a_round_waits_for_a_crashed_contractor():
    during, after = (
        moment_at(when, SHORT, "at 0.5s crash c-03")
        for when in (After(notes.Announced, plus=0.5), After(notes.Awarded))
    )
    assert_gives_in_order(
        " ".join(during.agent("c-01").points[:2]),
        "c-01 bid for t-01 until t=4.9s; window 850ms; m-1 announced t-01 t=1s, awaits c-03",
    )
    assert_gives_in_order(after.line("awarded to").points[1], "window 850ms; 3 asked, c-03 missing")
    assert after.sim.now == 1_850_000


def test_a_past_delay_counts_the_rounds_that_waited():
    later = [f"at {time}s announce m-1 1 weld" for time in (3, 4)]
    moment = moment_at(After(notes.Delivered, count=3), SHORT, *later, "at 0.5s crash c-03", "at 3.5s restart c-03")
    assert_gives_in_order(" ".join(delay_of(moment, 0.5, 5)), "window 850ms; 2 of 3 rounds since t=0.5s awaited c-03")


def test_a_past_delay_has_the_slowest_message():
    assert_gives_in_order(
        delay_of(moment_at(After(notes.Began), SHORT, "at 0.5s latency 300ms"), 0.5, 2.5)[0],
        "since t=0.5s, up to 300ms",
    )


def test_a_past_delay_has_the_promise_of_a_slow_contractor():
    assert_gives_in_order(
        delay_of(moment_at(After(notes.Delivered), SHORT, "at 0.5s slow c-01 2x"), 0.5, 4)[0],
        "c-01 took 2.37s for t-01, promised 1.19s",
    )


def test_loss_is_tolerated_by_the_window_and_by_resending():
    points = no_harm(RunEvidence(moment_at(commanded("loss"), "at 0.5s loss 1%").sim))
    assert_gives_in_order(" ".join([point.text for point in points]), "850ms")


def test_a_late_bid_has_its_announcement_and_its_arrival():
    moment = moment_at(After(notes.Late), SHORT, "at 0.5s latency 1.2s c-03 > m-1")
    assert_gives_in_order(moment.line("late bid").points[0], "window 850ms; c-03 asked t=1s; bid for t-01 t=2.25s")


def test_a_task_without_a_free_slot_has_its_rounds_and_its_deadline():
    busy = [f"at {time}s announce m-1 8 weld" for time in (0.2, 0.4, 0.6)]
    moment = moment_at(After(notes.Expired), *busy, SHORT, deadline=2.5)
    # The first round closes at t=1.1s, and the second starts one window later.
    point = moment.line("re-announces t-04").points[0]
    assert_gives_in_order(point, "t-04 t=1s: 3 of 3 busy")
    assert_gives_in_order(
        moment.line("t-04 expired").text, "deadline 2.5s; t-04 t=1s to t=3.5s, 2 rounds; t-04 t=1.95s: 3 busy"
    )


def test_an_english_auction_has_its_step():
    # A step takes a round trip, so step 4 begins at t=1.4s.
    waiting = moment_at(arrived(messages.Bid, "c-02", step=4), SHORT, "at 1.42s crash c-03", rule="english", capacity=4)
    assert_gives_in_order(waiting.agent("m-1").points[0], "window 850ms; t-01, step 4; m-1 awaits c-03")
    # The price falls from 12 in steps of 0.6, and passes the runner-up's cost of 4 in step 14.
    ended = moment_at(arrived(messages.Rejection, to="c-02"), SHORT, rule="english", capacity=4)
    assert_gives_in_order(ended.line("awarded to").points[0], "t-01, 14 steps")
    assert_gives_in_order(ended.agent("c-02").points[0], "c-02 refused t-01 t=2.45s")


def test_an_english_auction_counts_those_that_declined_the_opening_price():
    moment = moment_at(After(notes.Awarded), rule="english", reserve=5, **SALE)
    assert_gives_in_order(moment.line("sold to").points[1], "3 asked, 2 declined")


def test_a_bid_for_an_earlier_price_is_late_in_an_open_round():
    # Step 1 waits for c-03 from t=1.1s to t=1.95s, and its bid takes 1.02s. Each later step takes 100ms.
    moment = moment_at(After(notes.Late), SHORT, "at 1.12s latency 1.02s c-03 > m-1", rule="english", capacity=4)
    assert not notes_of(moment.sim, notes.Awarded)
    assert_gives_in_order(moment.line("late bid").text, "c-03, step 1, t=2.17s; t-01 at step 4")


def test_a_refused_task_has_the_missing_skill():
    moment = moment_at(After(notes.Untaken), SHORT, contractors=2, stated_costs="3,4", skills=1)
    assert_gives_in_order(moment.line("refused").points[0], "t-01, 1 skill each")


# Leases


def test_a_lease_ends_after_its_last_renewal():
    during, after = (
        moment_at(when, LONG, "at 3s partition c-01 | *") for when in (commanded("partition"), After(notes.LeaseLost))
    )
    renewal = "lease 3s; m-1 renewed t-01 for c-01 t=2.2s"
    assert_gives_in_order(during.agent("m-1").points[0], renewal, format_moment(after.sim.now))
    assert_gives_in_order(after.line("Lease on t-01").points[0], renewal, "t=5.2s")
    [stop] = notes_of(after.sim, notes.GaveUp)
    assert_gives_in_order(during.agent("c-01").points[0], format_moment(stop.time))
    assert_gives_in_order(after.line("abandons").points[0], "lease 3s; c-01 on t-01, t=2.15s to t=5.15s")


def test_a_first_lease_ends_after_its_award():
    assert_gives_in_order(
        moment_at(After(notes.LeaseLost), LONG, "at 1.5s crash c-01").line("Lease on t-01").points[0],
        "lease 3.85s; m-1 gave t-01 to c-01, t=1.1s to t=4.95s; c-01 crashed",
    )


def test_a_slowdown_delays_reports_and_heartbeats():
    assert_gives_in_order(
        moment_at(commanded("slow"), LONG, "at 2s slow c-01 4x").agent("c-01").points[1], "c-01 4× t=2s"
    )
    assert_gives_in_order(moment_at(has_no_leader, "at 3s slow m-1 7x").agent("m-1").points[1], "m-1 7× t=3s")


def test_an_award_is_returned_if_the_bid_has_expired():
    # The round waits for c-03 until t=1.85s, so the manager's lease outlasts the bid.
    moment = moment_at(After(notes.GivenBack), SHORT, "at 0.5s crash c-03", "at 1.5s latency 3.3s m-1 > c-01")
    assert_gives_in_order(
        moment.line("re-announces").points[0], "binding 3.85s; c-01 bid for t-01 t=1.05s, won t=5.15s"
    )


def test_an_award_is_returned_if_a_crash_has_lost_the_bid():
    moment = moment_at(After(notes.GivenBack), SHORT, "at 1.12s crash c-01", "at 1.5s restart c-01")
    assert_gives_in_order(moment.line("re-announces").text, "c-01 down t=1.12s to t=1.5s")
    assert_gives_in_order(moment.agent("c-01").points[0], "m-1 has 50% in c-01 after t-01")


def test_an_award_is_returned_if_a_rejection_has_closed_the_bid():
    # The manager accepts one copy of the bid, and rejects the other, which has a wrong step.
    moment = moment_at(
        After(notes.GivenBack), SHORT, "at 1.07s duplicate bid c-01 > m-1", "at 1.08s edit bid c-01 > m-1 step=9"
    )
    rejections = [one for one in moment.sim.trace.ring if isinstance(one[MESSAGE], messages.Rejection)]
    closed = [one[TIME] for one in rejections if (one[KIND], one[TARGET]) == (Kind.DELIVER, moment.sim.ids["c-01"])]
    assert_gives_in_order(moment.line("re-announces").text, "t-01", format_moment(closed[0]))


# Leadership


def test_a_takeover_has_the_silence_and_the_tasks_that_it_holds_back():
    script = "at 1.2s crash m-1", *3 * ["at 2s announce s-1 1 weld"]
    moment, later = (moment_at(After(kind), *script) for kind in (notes.TookOver, notes.Announced))
    assert later.sim.now - moment.sim.now == 3_850_000
    election = f"silence 2s; s-1 heard t=1.05s, won {format_moment(moment.sim.now)}"
    held = f"wait 3.85s; s-1 holds 3 until {format_moment(later.sim.now)}"
    for points in moment.line("takes over").points[::2], moment.agent("m-1").points[1:]:
        assert [values_in(point) for point in points] == [values_in(election), values_in(held)]


def test_a_new_leader_repeats_an_announcement_after_its_wait():
    moment = moment_at(After(notes.Announced, count=2), SHORT, "at 1.02s crash m-1", "at 5s restart m-1")
    won = takeover_time(moment)
    wait = brief_duration(moment.sim.now - won)
    assert_gives_in_order(moment.line("s-1 re-announces").points[0], "s-1", format_moment(won), wait)


def test_a_leader_that_receives_nothing_loses_its_leases_and_gives_way():
    during, after = (
        moment_at(After(kind), LONG, "at 3s partition * > m-1") for kind in (notes.LeaseLost, notes.TookOver)
    )
    assert_gives_in_order(" ".join(during.agent("m-1").points[::2]), "lease 2s; m-1 until t=4.5s; deadline 6s")
    assert_gives_in_order(during.line("Lease on t-01").points[0], "m-1 until t=4.5s; c-01 on t-01 until t=5.2s")
    assert_gives_in_order(after.line("takes over").points[1], "deadline 6s; m-1 t=2.5s to t=8.5s")


def test_a_witness_that_hears_the_leader_does_not_vote():
    moment = moment_at(arrived(messages.Claim, to="w-1"), "at 3s partition m-1 | s-1")
    heard = arrivals(moment.sim, messages.Heartbeat, moment.sim.ids["w-1"])[-1][TIME]
    assert_gives_in_order(moment.agent("s-1").points[1], "w-1", format_moment(heard))


def test_a_lapse_of_leadership_lasts_until_the_next_ack():
    run = run_of("at 3s partition m-1 | s-1 | w-1", "at 4.8s heal")
    run_until(run, commanded("heal"))
    moment = moment_when(run, arrived(messages.HeartbeatAck))
    assert_gives_in_order(delay_of(moment, 3, 6)[0], "lease 2s; m-1 had none t=4.5s to t=5.1s")


def test_a_leader_steps_down_after_a_heal():
    moment = moment_at(After(notes.SteppedDown), "at 2s partition m-1 | *", "at 6s heal")
    assert_gives_in_order(moment.line("steps down").points[0], "m-1, term 2", format_moment(moment.sim.now))


def test_a_thawed_leader_ends_a_stale_lease_and_steps_down():
    moment = moment_at(After(notes.SteppedDown), SHORT, "at 1.3s freeze m-1", "at 11s thaw m-1", lease=1)
    assert_gives_in_order(
        moment.line("expired at m-1").text, "lease 1s; m-1 frozen t=1.3s to t=11s; t-01; m-1 stale, s-1 leads"
    )
    assert_gives_in_order(moment.line("steps down").points[0], "m-1 until t=3s, request t=11s")


def test_a_manager_counts_only_the_failures_that_it_has_seen():
    moment = moment_at(After(notes.LeaseLost, count=2, plus=1), LONG, "at 3s freeze m-1", "at 10s thaw m-1")
    assert [moment.sim.names[note.agent] for note in notes_of(moment.sim, notes.LeaseLost)] == ["s-1", "m-1"]
    assert_gives_in_order(moment.agent("c-01").points[0], "s-1 has 50% in c-01 after t-01")


def test_a_bar_lists_only_the_failures_in_its_own_market():
    tasks = [f"at {time}s announce {manager} 1 weld" for time, manager in ((1, "m-1"), (2, "m-2"), (3, "m-1"))]
    moment = moment_at(
        After(notes.Barred), "at 0s byzantine c-01 silent", *tasks, managers=2, capacity=4, stated_costs="1,4,6"
    )
    bar = moment.line("m-1 bars").points[0]
    assert_gives_in_order(bar, "factor 0.5, limit 30%, bar 30s; c-01 failed t-01 t=4.95s, t-03 t=6.95s; 25%")


# Attacks


def test_a_defaulter_keeps_its_lease_until_its_work_is_overdue():
    during, after = (
        moment_at(when, SHORT, "at 0s byzantine c-01 defaulter")
        for when in (After(notes.Began, plus=3), After(notes.LeaseLost))
    )
    assert_gives_in_order(during.agent("c-01").points[0], "factor 3, bids 50%")
    assert_gives_in_order(during.agent("m-1").points[0], "factor 3; c-01 holds t-01 since t=1.1s")
    # The work is overdue from t=7.66s, so the report that arrives at t=7.2s is the last to renew the lease.
    promise = "factor 3; c-01 won t-01 t=1.1s, promised 1.19s"
    assert_gives_in_order(after.line("abandons").points[0], promise, "t=8.25s")
    assert_gives_in_order(after.line("Lease on t-01").points[0], promise, "t=10.2s")


def test_a_new_leader_counts_the_time_of_a_defaulter_from_its_takeover():
    moment = moment_at(After(notes.GaveUp), SHORT, "at 0s byzantine c-01 defaulter", "at 1.3s crash m-1", lease=6)
    [cancelled] = notes_of(moment.sim, notes.GaveUp)
    assert_gives_in_order(
        moment.line("abandons").points[0],
        "factor 3; s-1 inherited t-01",
        format_moment(takeover_time(moment)),
        format_moment(cancelled.time),
    )


def test_an_overbidder_returns_its_awards_until_it_is_barred():
    # From t=2s, each round takes 200ms: the announcement, the bid, the award and its return.
    moment = moment_at(After(notes.Barred), "at 0s byzantine c-01 overbidder", LONG, "at 2s announce m-1 1 weld")
    assert_gives_in_order(
        " ".join(moment.line("bars c-01").points[:2]),
        "c-01 failed t-02 t=2.2s, t-02 t=2.4s; 25%; capacity 1; c-01 won t-02 t=2.3s",
    )
    assert_gives_in_order(moment.agent("c-01").text, "bar 30s; m-1 bars c-01 until t=32.4s")


def test_an_overbidder_fails_a_task_without_its_skill():
    assert_gives_in_order(
        moment_at(After(notes.GaveUp), "at 0s byzantine c-01 overbidder", SHORT, skills=1).line("abandons").text,
        "c-01 t-01",
    )


# Neighbours


def test_a_trader_waits_for_a_quote_and_trades_without_it():
    script = "at 0.5s crash c-02", "at 1s announce c-03 8 weld"
    during, after = (
        moment_at(when, *script, mode="neighbours") for when in (arrived(messages.Quote), After(notes.Traded))
    )
    assert_gives_in_order(during.agent("c-03").text, "window 850ms; for t-01, c-03 awaits c-02")
    assert_gives_in_order(delay_of(during, 0.5, 1.5)[0], "c-02 t=0.5s")
    assert after.line("trades").points[0].startswith(TRADE_RULE)


def test_a_trader_queues_tasks_until_their_deadline():
    script = 5 * ["at 1s announce c-01 8 weld"]
    during, after = (
        moment_at(when, *script, mode="neighbours", deadline=4, capacity=2)
        for when in (arrived(messages.Quote, "c-03", task="t-05"), After(notes.Expired, task="t-05"))
    )
    assert_gives_in_order(during.agent("c-01").text, "capacity 2; c-01 runs t-01, t-02; 3 queued")
    assert_gives_in_order(after.line("t-05 expired").points[0], "capacity 2; c-01, t-05 due t=5s")


def test_an_owner_stops_waiting_for_a_defaulter():
    script = "at 0s byzantine c-01 defaulter", "at 1s announce c-03 1 weld"
    moment = moment_at(After(notes.Expired), *script, mode="neighbours", deadline=2.5)
    assert_gives_in_order(moment.agent("c-01").points[0], "2 failures; quotes 50%")
    # The slowest possible trader needs 1.67s, and 3 times that is 5s.
    assert_gives_in_order(
        moment.line("timed out waiting").points[0], "factor 3, plus 850ms; t-01 due t=3.5s; c-03 gave up t=9.35s"
    )
