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
from tests.scenarios.auction.small_market import LONG, SHORT, arrived, run_of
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


# Rounds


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


# Leases


def test_a_lease_ends_after_its_last_renewal():
    during, after = (
        moment_at(when, LONG, "at 3s partition c-01 | *") for when in (commanded("partition"), After(notes.LeaseLost))
    )
    renewal = "lease 3s; m-1 renewed t-01 for c-01 t=2.2s"
    assert_gives_in_order(during.agent("m-1").points[0], renewal, format_moment(after.sim.now))
    assert_gives_in_order(after.note(notes.LeaseLost).points[0], renewal, "t=5.2s")
    [stop] = notes_of(after.sim, notes.GaveUp)
    assert_gives_in_order(during.agent("c-01").points[0], format_moment(stop.time))
    assert_gives_in_order(after.note(notes.GaveUp).points[0], "lease 3s; c-01 on t-01, t=2.15s to t=5.15s")


def test_an_award_is_returned_if_a_rejection_has_closed_the_bid():
    # The manager accepts one copy of the bid, and rejects the other, which has a wrong step.
    moment = moment_at(
        After(notes.GivenBack), SHORT, "at 1.07s duplicate bid c-01 > m-1", "at 1.08s edit bid c-01 > m-1 step=9"
    )
    rejections = [one for one in moment.sim.trace.ring if isinstance(one[MESSAGE], messages.Rejection)]
    closed = [one[TIME] for one in rejections if (one[KIND], one[TARGET]) == (Kind.DELIVER, moment.sim.ids["c-01"])]
    assert_gives_in_order(moment.note(notes.Announced).text, "t-01", format_moment(closed[0]))


# Leadership


def test_a_takeover_has_the_silence_and_the_tasks_that_it_holds_back():
    script = "at 1.2s crash m-1", *3 * ["at 2s announce s-1 1 weld"]
    moment, later = (moment_at(After(kind), *script) for kind in (notes.TookOver, notes.Announced))
    assert later.sim.now - moment.sim.now == 3_850_000
    election = f"silence 2s; s-1 heard t=1.05s, won {format_moment(moment.sim.now)}"
    held = f"wait 3.85s; s-1 holds 3 until {format_moment(later.sim.now)}"
    for points in moment.note(notes.TookOver).points[::2], moment.agent("m-1").points[1:]:
        assert [values_in(point) for point in points] == [values_in(election), values_in(held)]


def test_a_new_leader_repeats_an_announcement_after_its_wait():
    moment = moment_at(After(notes.Announced, count=2), SHORT, "at 1.02s crash m-1", "at 5s restart m-1")
    won = takeover_time(moment)
    wait = brief_duration(moment.sim.now - won)
    assert_gives_in_order(moment.note(notes.Announced, by="s-1").points[0], "s-1", format_moment(won), wait)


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
    assert_gives_in_order(moment.note(notes.SteppedDown).points[0], "m-1, term 2", format_moment(moment.sim.now))


def test_a_manager_counts_only_the_failures_that_it_has_seen():
    moment = moment_at(After(notes.LeaseLost, count=2, plus=1), LONG, "at 3s freeze m-1", "at 10s thaw m-1")
    assert [moment.sim.names[note.agent] for note in notes_of(moment.sim, notes.LeaseLost)] == ["s-1", "m-1"]
    assert_gives_in_order(moment.agent("c-01").points[0], "s-1 has 50% in c-01 after t-01")


# Attacks


def test_a_new_leader_counts_the_time_of_a_defaulter_from_its_takeover():
    moment = moment_at(After(notes.GaveUp), SHORT, "at 0s byzantine c-01 defaulter", "at 1.3s crash m-1", lease=6)
    [cancelled] = notes_of(moment.sim, notes.GaveUp)
    assert_gives_in_order(
        moment.note(notes.GaveUp).points[0],
        "factor 3; s-1 inherited t-01",
        format_moment(takeover_time(moment)),
        format_moment(cancelled.time),
    )


# Neighbours


def test_a_trader_waits_for_a_quote_and_trades_without_it():
    script = "at 0.5s crash c-02", "at 1s announce c-03 8 weld"
    during, after = (
        moment_at(when, *script, mode="neighbours") for when in (arrived(messages.Quote), After(notes.Traded))
    )
    assert_gives_in_order(during.agent("c-03").text, "window 850ms; for t-01, c-03 awaits c-02")
    assert_gives_in_order(delay_of(during, 0.5, 1.5)[0], "c-02 t=0.5s")
    assert after.note(notes.Traded).points[0].startswith(TRADE_RULE)
