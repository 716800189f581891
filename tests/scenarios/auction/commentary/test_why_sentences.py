"""The numbers in the reasons of an auction. The numbers of one sentence differ, so a test fails if two are swapped.

Every message takes 50ms, so most times follow from the script. A task that arrives at t=1s has its bids sent at
t=1.05s, and is awarded at t=1.1s. Its winner, c-01, starts at t=1.15s, and reports then and once a second. A round
stays open for 850ms, a lease lasts 3s, and that of a new award their sum. The leader sends a heartbeat every 500ms
from t=0s, and leads for 2s from each.
"""

import pytest

from engine.base.duration import SECOND, brief_duration, format_moment
from engine.judge.harms import HarmPeriod, Measure, ReportedHarm
from engine.runtime.events import KIND, MESSAGE, TARGET, TIME, Kind
from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.auction.commentary.why.harms import harm, no_harm
from scenarios.auction.protocol import messages, notes
from tests.scenarios.auction.small_market import LONG, SALE, SHORT, arrived, has_no_leader, run_of
from tests.support.moments import After, commanded, moment_when, notes_of, run_until
from tests.support.stated_rules import arrivals

pytestmark = pytest.mark.integration

WINDOW = "A round stays open until all contractors have replied, or for 850ms."
LEADERSHIP = "A manager leads for 2s from each heartbeat that its standby or the witness acks."
PROBES = "Heartbeats prevent an election, so a leader stops renewing its lease after 6s without an ack."
HOLD = "A new leader announces no old task for 3.85s, in case its predecessor has awarded it."
OVERDUE = "A manager stops renewing a lease after 3 times the promised time, plus one lease."
BAR = "Each failed award multiplies trust by 0.5, and below 30% a manager ignores the bids for 30s."
NO_OPEN_BID = "A contractor returns an award for which it has no open bid."
TRUST = "A manager divides each bid by its trust in the bidder. A failed award lowers that trust."
QUOTES = "A trader waits up to 850ms for the quotes of its neighbours, and then decides without the rest."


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
    assert {name: moment.agent(name).points[-1] for name in ("c-01", "c-02", "m-1", "s-1", "w-1")} == {
        "c-01": "A contractor works on a task only while its progress reports renew its lease. c-01 started t-01 at "
        "t=1.15s, and its lease lasts until t=5.15s.",
        "c-02": "A contractor gets a task only by winning a round. c-02 last bid 4.00 for t-01 at t=1.05s, and c-01 "
        "won.",
        "m-1": f"{LEADERSHIP} The lease of m-1 lasts until t=4.5s.",
        "s-1": f"A standby needs one more vote to lead, and requests it after {timeout} without a heartbeat. s-1 last "
        "heard from the other manager at t=2.55s.",
        "w-1": "The witness votes for a standby only after 2s without a heartbeat. w-1 last heard from a "
        "manager at t=2.55s.",
    }


def test_a_completed_task_has_its_work_and_its_wait():
    moment = moment_at(After(notes.Delivered), SHORT)
    assert moment.line("awarded to").points == [
        "The lowest bid wins, and the price is the highest bid with which it would still have won. Here that is "
        "c-02's bid 4.00."
    ]
    assert moment.line("completes").points == [
        "c-01 started t-01 at t=1.15s, 150ms after the task had arrived, and took 1.19s."
    ]


# Rounds


def test_a_round_waits_for_a_crashed_contractor():
    during, after = (
        moment_at(when, SHORT, "at 0.5s crash c-03")
        for when in (After(notes.Announced, plus=0.5), After(notes.Awarded))
    )
    assert during.agent("c-01").points[:2] == [
        "A bid holds a slot until the award or the rejection arrives. c-01's bid for t-01 expires at t=4.9s.",
        f"{WINDOW} m-1 announced t-01 at t=1s, and waits for c-03.",
    ]
    assert after.line("awarded to").points[1] == f"{WINDOW} Of 3 contractors, c-03 did not reply in time."
    assert after.sim.now == 1_850_000


def test_a_past_delay_counts_the_rounds_that_waited():
    later = [f"at {time}s announce m-1 1 weld" for time in (3, 4)]
    moment = moment_at(After(notes.Delivered, count=3), SHORT, *later, "at 0.5s crash c-03", "at 3.5s restart c-03")
    assert delay_of(moment, 0.5, 5) == [f"{WINDOW} 2 of 3 rounds since t=0.5s waited for a missing reply from c-03."]


def test_a_past_delay_has_the_slowest_message():
    assert delay_of(moment_at(After(notes.Began), SHORT, "at 0.5s latency 300ms"), 0.5, 2.5)[0].endswith(
        "Since t=0.5s, one such message has taken up to 300ms."
    )


def test_a_past_delay_has_the_promise_of_a_slow_contractor():
    assert delay_of(moment_at(After(notes.Delivered), SHORT, "at 0.5s slow c-01 2x"), 0.5, 4)[0] == (
        "A manager chooses by price and not by speed, so a slow contractor still wins tasks. c-01 took 2.37s for "
        "t-01, instead of the promised 1.19s."
    )


def test_loss_is_tolerated_by_the_window_and_by_resending():
    points = no_harm(RunEvidence(moment_at(commanded("loss"), "at 0.5s loss 1%").sim))
    assert [point.text for point in points] == [f"{WINDOW} Lost awards and results are resent."]


def test_a_late_bid_has_its_announcement_and_its_arrival():
    moment = moment_at(After(notes.Late), SHORT, "at 0.5s latency 1.2s c-03 > m-1")
    assert (
        moment.line("late bid").points[0]
        == f"{WINDOW} c-03 was asked at t=1s, and its bid for t-01 arrived at t=2.25s."
    )


def test_a_task_without_a_free_slot_has_its_rounds_and_its_deadline():
    busy = [f"at {time}s announce m-1 8 weld" for time in (0.2, 0.4, 0.6)]
    moment = moment_at(After(notes.Expired), *busy, SHORT, deadline=2.5)
    # The first round closes at t=1.1s, and the second starts one window later.
    point = moment.line("re-announces t-04").points[0]
    assert point.startswith(
        "A manager repeats a round that has no winner. The round for t-04 at t=1s had none: 3 of 3 have no free slot"
    )
    assert moment.line("t-04 expired").points == [
        "A manager announces a task only within 2.5s of its arrival. t-04 arrived at t=1s, and was still open at "
        "t=3.5s, after 2 rounds.",
        "A contractor refuses while its tasks and open bids fill its only slot. In the round for t-04 at t=1.95s, 3 "
        "had no free slot.",
    ]


def test_an_english_auction_has_its_step():
    # A step takes a round trip, so step 4 begins at t=1.4s.
    waiting = moment_at(arrived(messages.Bid, "c-02", step=4), SHORT, "at 1.42s crash c-03", rule="english", capacity=4)
    assert waiting.agent("m-1").points[0] == (
        "The price moves when all remaining bidders have replied, or after 850ms. t-01 is at step 4, and m-1 waits "
        "for c-03."
    )
    # The price falls from 12 in steps of 0.6, and passes the runner-up's cost of 4 in step 14.
    ended = moment_at(arrived(messages.Rejection, to="c-02"), SHORT, rule="english", capacity=4)
    assert ended.line("awarded to").points[0].endswith("For t-01, that took 14 steps.")
    assert ended.agent("c-02").points[0].endswith("c-02 last refused t-01 at t=2.45s (the price passed its limit).")


def test_an_english_auction_counts_those_that_declined_the_opening_price():
    moment = moment_at(After(notes.Awarded), rule="english", reserve=5, **SALE)
    assert moment.line("sold to").points[1] == "Of 3 contractors, 2 declined the opening price."


def test_a_bid_for_an_earlier_price_is_late_in_an_open_round():
    # Step 1 waits for c-03 from t=1.1s to t=1.95s, and its bid takes 1.02s. Each later step takes 100ms.
    moment = moment_at(After(notes.Late), SHORT, "at 1.12s latency 1.02s c-03 > m-1", rule="english", capacity=4)
    assert not notes_of(moment.sim, notes.Awarded)
    assert moment.line("late bid").points == [
        "A manager rejects a bid that arrives after the price has moved. c-03's bid for step 1 arrived at t=2.17s, "
        "when t-01 was at step 4."
    ]


def test_a_refused_task_has_the_missing_skill():
    moment = moment_at(After(notes.Untaken), SHORT, contractors=2, stated_costs="3,4", skills=1)
    assert moment.line("refused").points[0].endswith("t-01 needs the skill weld, and each contractor has only 1 skill.")


# Leases


def test_a_lease_ends_after_its_last_renewal():
    during, after = (
        moment_at(when, LONG, "at 3s partition c-01 | *") for when in (commanded("partition"), After(notes.LeaseLost))
    )
    renewal = "A lease ends 3s after the last progress report. m-1 last renewed t-01 for c-01 at t=2.2s"
    assert during.agent("m-1").points[0] == f"{renewal}, and the lease ends at {format_moment(after.sim.now)}."
    assert after.line("Lease on t-01").points[0] == f"{renewal}, and the lease ended at t=5.2s, in a partition."
    [stop] = notes_of(after.sim, notes.GaveUp)
    assert during.agent("c-01").points[0].endswith(f"its lease lasts until {format_moment(stop.time)}.")
    assert after.line("abandons").points[0] == (
        "A contractor stops 3s after its last confirmed progress report. c-01 sent that report on t-01 at t=2.15s, "
        "and stopped at t=5.15s."
    )


def test_a_first_lease_ends_after_its_award():
    assert moment_at(After(notes.LeaseLost), LONG, "at 1.5s crash c-01").line("Lease on t-01").points[0] == (
        "A lease ends 3.85s after the award unless the winner keeps reporting progress. m-1 awarded t-01 to c-01 at "
        "t=1.1s, and the lease ended at t=4.95s, after c-01's crash."
    )


def test_a_slowdown_delays_reports_and_heartbeats():
    assert moment_at(commanded("slow"), LONG, "at 2s slow c-01 4x").agent("c-01").points[1] == (
        "c-01 has been 4× slower since t=2s, which also delays its progress reports."
    )
    assert moment_at(has_no_leader, "at 3s slow m-1 7x").agent("m-1").points[1] == (
        "m-1 has been 7× slower since t=3s, which also delays its heartbeats."
    )


def test_an_award_is_returned_if_the_bid_has_expired():
    # The round waits for c-03 until t=1.85s, so the manager's lease outlasts the bid.
    moment = moment_at(After(notes.GivenBack), SHORT, "at 0.5s crash c-03", "at 1.5s latency 3.3s m-1 > c-01")
    assert moment.line("re-announces").points[0] == (
        "A bid is binding for 3.85s, and a later award is returned. c-01 bid for t-01 at t=1.05s, and got the award "
        "at t=5.15s."
    )


def test_an_award_is_returned_if_a_crash_has_lost_the_bid():
    moment = moment_at(After(notes.GivenBack), SHORT, "at 1.12s crash c-01", "at 1.5s restart c-01")
    assert moment.line("re-announces").points == [
        f"{NO_OPEN_BID} c-01 was down from t=1.12s to t=1.5s, and a crash loses the open bids."
    ]
    assert moment.agent("c-01").points[0] == f"{TRUST} m-1 has a trust of 50% in c-01, after the failed award of t-01."


def test_an_award_is_returned_if_a_rejection_has_closed_the_bid():
    # The manager accepts one copy of the bid, and rejects the other, which has a wrong step.
    moment = moment_at(
        After(notes.GivenBack), SHORT, "at 1.07s duplicate bid c-01 > m-1", "at 1.08s edit bid c-01 > m-1 step=9"
    )
    rejections = [one for one in moment.sim.trace.ring if isinstance(one[MESSAGE], messages.Rejection)]
    closed = [one[TIME] for one in rejections if (one[KIND], one[TARGET]) == (Kind.DELIVER, moment.sim.ids["c-01"])]
    assert moment.line("re-announces").points == [
        f"{NO_OPEN_BID} A bid rejection had closed its bid for t-01 at {format_moment(closed[0])}."
    ]


# Leadership


def test_a_takeover_has_the_silence_and_the_tasks_that_it_holds_back():
    script = "at 1.2s crash m-1", *3 * ["at 2s announce s-1 1 weld"]
    moment, later = (moment_at(After(kind), *script) for kind in (notes.TookOver, notes.Announced))
    assert later.sim.now - moment.sim.now == 3_850_000
    election = (
        "A standby can take over after 2s without a heartbeat, with the vote of the witness or the other manager. "
        f"s-1 had no heartbeat after t=1.05s, and won the vote at {format_moment(moment.sim.now)}."
    )
    held = f"back 3 tasks until {format_moment(later.sim.now)}."
    assert moment.line("takes over").points[::2] == [election, f"{HOLD} s-1 held {held}"]
    assert moment.agent("m-1").points[1:] == [election, f"{HOLD} s-1 holds {held}"]


def test_a_new_leader_repeats_an_announcement_after_its_wait():
    moment = moment_at(After(notes.Announced, count=2), SHORT, "at 1.02s crash m-1", "at 5s restart m-1")
    won = takeover_time(moment)
    wait = brief_duration(moment.sim.now - won)
    assert (
        moment.line("s-1 re-announces").points[0].endswith(f"s-1 took over at {format_moment(won)}, and waited {wait}.")
    )


def test_a_leader_that_receives_nothing_loses_its_leases_and_gives_way():
    during, after = (
        moment_at(After(kind), LONG, "at 3s partition * > m-1") for kind in (notes.LeaseLost, notes.TookOver)
    )
    assert during.agent("m-1").points[::2] == [f"{LEADERSHIP} The lease of m-1 expired at t=4.5s.", PROBES]
    assert during.line("Lease on t-01").points[0] == (
        "Only a leader renews the lease on a task. The leadership of m-1 expired at t=4.5s, and the lease of c-01 on "
        "t-01 at t=5.2s."
    )
    assert after.line("takes over").points[1] == (
        f"{PROBES} m-1 had no ack for its heartbeats after t=2.5s, and stopped them at t=8.5s."
    )


def test_a_witness_that_hears_the_leader_does_not_vote():
    moment = moment_at(arrived(messages.Claim, to="w-1"), "at 3s partition m-1 | s-1")
    heard = arrivals(moment.sim, messages.Heartbeat, moment.sim.ids["w-1"])[-1][TIME]
    assert moment.agent("s-1").points[1].endswith(f"w-1 last heard from a manager at {format_moment(heard)}.")


def test_a_lapse_of_leadership_lasts_until_the_next_ack():
    run = run_of("at 3s partition m-1 | s-1 | w-1", "at 4.8s heal")
    run_until(run, commanded("heal"))
    moment = moment_when(run, arrived(messages.HeartbeatAck))
    assert delay_of(moment, 3, 6)[0] == (
        f"{LEADERSHIP} m-1 had no lease from t=4.5s to t=5.1s, so it could announce and award nothing."
    )


def test_a_leader_steps_down_after_a_heal():
    moment = moment_at(After(notes.SteppedDown), "at 2s partition m-1 | *", "at 6s heal")
    assert moment.line("steps down").points[0] == (
        f"A leader steps down when it learns of a higher term. m-1 heard of term 2 at {format_moment(moment.sim.now)}."
    )


def test_a_thawed_leader_ends_a_stale_lease_and_steps_down():
    moment = moment_at(After(notes.SteppedDown), SHORT, "at 1.3s freeze m-1", "at 11s thaw m-1", lease=1)
    assert moment.line("expired at m-1").points == [
        "A manager ends a lease that it has not renewed for 1s. m-1 was frozen from t=1.3s to t=11s, and its timer "
        "for t-01 fired at the thaw.",
        "Only the stale record of m-1 changed, because s-1 had taken over.",
    ]
    assert moment.line("steps down").points[0] == (
        "A leader whose lease has expired votes for its standby, and steps down. The lease of m-1 expired at t=3s, "
        "and it read the vote request at t=11s."
    )


def test_a_manager_counts_only_the_failures_that_it_has_seen():
    moment = moment_at(After(notes.LeaseLost, count=2, plus=1), LONG, "at 3s freeze m-1", "at 10s thaw m-1")
    assert [moment.sim.names[note.agent] for note in notes_of(moment.sim, notes.LeaseLost)] == ["s-1", "m-1"]
    assert moment.agent("c-01").points[0] == f"{TRUST} s-1 has a trust of 50% in c-01, after the failed award of t-01."


def test_a_bar_lists_only_the_failures_in_its_own_market():
    tasks = [f"at {time}s announce {manager} 1 weld" for time, manager in ((1, "m-1"), (2, "m-2"), (3, "m-1"))]
    moment = moment_at(
        After(notes.Barred), "at 0s byzantine c-01 silent", *tasks, managers=2, capacity=4, stated_costs="1,4,6"
    )
    bar = moment.line("m-1 bars").points[0]
    assert bar == f"{BAR} c-01 failed t-01 at t=4.95s and t-03 at t=6.95s, which left 25%."


# Attacks


def test_a_defaulter_keeps_its_lease_until_its_work_is_overdue():
    during, after = (
        moment_at(when, SHORT, "at 0s byzantine c-01 defaulter")
        for when in (After(notes.Began, plus=3), After(notes.LeaseLost))
    )
    assert during.agent("c-01").points[0] == (
        f"{OVERDUE} In the mode defaulter, a contractor bids 50% of its cost to win, and reports progress without "
        "finishing."
    )
    assert during.agent("m-1").points[0] == (f"{OVERDUE} c-01 has held t-01 since t=1.1s.")
    # The work is overdue from t=7.66s, so the report that arrives at t=7.2s is the last to renew the lease.
    promise = f"{OVERDUE} c-01 won t-01 at t=1.1s with a promise of 1.19s"
    assert after.line("abandons").points[0] == f"{promise}, and the cancellation arrived at t=8.25s."
    assert after.line("Lease on t-01").points[0] == f"{promise}, and the lease ended at t=10.2s."


def test_a_new_leader_counts_the_time_of_a_defaulter_from_its_takeover():
    moment = moment_at(After(notes.GaveUp), SHORT, "at 0s byzantine c-01 defaulter", "at 1.3s crash m-1", lease=6)
    [cancelled] = notes_of(moment.sim, notes.GaveUp)
    assert moment.line("abandons").points[0] == (
        f"{OVERDUE} s-1 inherited t-01 and counted that time from {format_moment(takeover_time(moment))}, and the "
        f"cancellation arrived at {format_moment(cancelled.time)}."
    )


def test_an_overbidder_returns_its_awards_until_it_is_barred():
    # From t=2s, each round takes 200ms: the announcement, the bid, the award and its return.
    moment = moment_at(After(notes.Barred), "at 0s byzantine c-01 overbidder", LONG, "at 2s announce m-1 1 weld")
    assert moment.line("bars c-01").points[:2] == [
        f"{BAR} c-01 failed t-02 at t=2.2s and t-02 at t=2.4s, which left 25%.",
        "A winner returns an award if it already runs as many tasks as its capacity of 1. c-01 was full when it got "
        "t-02, which was awarded at t=2.3s.",
    ]
    assert f"{BAR} m-1 bars c-01 until t=32.4s." in moment.agent("c-01").points


def test_an_overbidder_fails_a_task_without_its_skill():
    assert moment_at(After(notes.GaveUp), "at 0s byzantine c-01 overbidder", SHORT, skills=1).line(
        "abandons"
    ).points == [
        "A manager cannot check a bidder's skills. c-01 bid for t-01 without its skill, and failed at the end."
    ]


def test_a_buyer_that_defaults_gets_the_award_until_its_first_lease_expires():
    moment = moment_at(0, "at 0s byzantine c-01 defaulter", mode="single-item", stated_costs="")
    assert moment.agent("c-01").points[0] == (
        "A manager resends an award until the winner confirms it, or its lease expires. In the mode defaulter, a "
        "contractor bids the highest price to win, and then ignores the award."
    )


# Neighbours


def test_a_trader_waits_for_a_quote_and_trades_without_it():
    script = "at 0.5s crash c-02", "at 1s announce c-03 8 weld"
    during, after = (
        moment_at(when, *script, mode="neighbours") for when in (arrived(messages.Quote), After(notes.Traded))
    )
    assert during.agent("c-03").points == [f"{QUOTES} For t-01, c-03 waits for c-02."]
    assert delay_of(during, 0.5, 1.5)[0].endswith("or those that arrive at it. c-02 has been down since t=0.5s.")
    assert after.line("trades").points[0].startswith("A trader passes a task to the neighbour with the lowest quote")


def test_a_trader_queues_tasks_until_their_deadline():
    script = 5 * ["at 1s announce c-01 8 weld"]
    during, after = (
        moment_at(when, *script, mode="neighbours", deadline=4, capacity=2)
        for when in (arrived(messages.Quote, "c-03", task="t-05"), After(notes.Expired, task="t-05"))
    )
    assert during.agent("c-01").points == [
        "A trader runs the tasks for which it got no lower quote, 2 at a time. c-01 runs t-01, t-02, with 3 more "
        "queued."
    ]
    assert after.line("t-05 expired").points[0] == (
        "A trader runs 2 tasks at a time, and queues the rest. c-01 had not started t-05 by its deadline at t=5s."
    )


def test_an_owner_stops_waiting_for_a_defaulter():
    script = "at 0s byzantine c-01 defaulter", "at 1s announce c-03 1 weld"
    moment = moment_at(After(notes.Expired), *script, mode="neighbours", deadline=2.5)
    assert moment.agent("c-01").points[0] == (
        "An owner stops trading with a neighbour that has failed 2 of its tasks. In the mode defaulter, a trader "
        "quotes at most 50% of the holder's cost, and never finishes a task."
    )
    # The slowest possible trader needs 1.67s, and 3 times that is 5s.
    assert moment.line("timed out waiting").points[0] == (
        "After the deadline, an owner waits 3 times the longest work, plus 850ms, for a result. t-01 was due at "
        "t=3.5s, and c-03 gave up at t=9.35s."
    )
