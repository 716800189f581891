"""The reasons that `W` and `w` give in an auction. The numbers in each expected sentence come from the run."""

from itertools import islice

import pytest

from engine.base.duration import brief_duration, format_moment
from engine.declarations.message_words import message_words
from engine.declarations.stories import obstacle_of
from engine.runtime.events import KIND, MESSAGE, SENT, SOURCE, TARGET, TIME, Kind
from engine.runtime.observers.fault_kinds import FaultKind
from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.auction.commentary.why import attacks, harms, rounds
from scenarios.auction.commentary.why.status import NO_CONTRACTOR_RULE
from scenarios.auction.protocol import messages, notes
from tests.scenarios.auction.small_market import has_no_leader
from tests.support.guilty_faults import history_of
from tests.support.moments import After, commanded, moment_when, notes_of
from tests.support.stop_facts import assert_gives, assert_gives_in_order, numbers_in

pytestmark = pytest.mark.integration


def moment_at(when, *script, seed=1, **params):
    return moment_when(history_of("auction", seed, list(script), 0, params), when)


def has_violation(sim):
    return bool(sim.invariant_checker.broken)


def deliveries(moment, kind, source, target):
    """Return the events in which a message of this `kind` arrived."""
    route = (Kind.DELIVER, moment.sim.ids[source], moment.sim.ids[target])
    events = [event for event in moment.sim.trace.ring if (event[KIND], event[SOURCE], event[TARGET]) == route]
    return [event for event in events if isinstance(event[MESSAGE], kind)]


# Leases


@pytest.mark.parametrize("seed", [1, 2])
def test_the_lease_of_a_crashed_contractor_ends_for_lack_of_reports(seed):
    moment = moment_at(After(notes.LeaseLost, plus=0.5), "at 5.5s crash state:working", "at 7.7s restart *", seed=seed)
    for lost in notes_of(moment.sim, notes.LeaseLost):
        holder, task = moment.sim.names[lost.data.holder], lost.data.task
        rule, cause = moment.note(notes.LeaseLost, task=task).points
        reports = [one for one in deliveries(moment, messages.Progress, holder, "m-1") if one[MESSAGE].task == task]
        award = next(note for note in notes_of(moment.sim, notes.Awarded) if note.data.task == task)
        assert_gives_in_order(rule, format_moment(lost.time), holder)
        if lost.time == reports[-1][TIME] + 3_000_000:
            assert_gives_in_order(rule, "3s")
            assert_gives_in_order(rule, holder, format_moment(reports[-1][TIME]))
        else:
            assert_gives_in_order(rule, brief_duration(lost.time - award.time))
            assert_gives_in_order(rule, holder, format_moment(award.time))
        down = "was down from t=5.5s to t=7.7s" if lost.time > 7_700_000 else "had been down since t=5.5s"
        assert_gives_in_order(cause, holder, down)


def test_a_slow_contractor_loses_its_lease_by_its_timer_and_not_by_a_late_message():
    script = "at 4s slow c-01,c-02,c-03 6x", "at 5s skew w-1 +100ms"
    moment = moment_at(After(notes.LeaseLost), *script, seed=15116)
    holder = moment.sim.names[notes_of(moment.sim, notes.LeaseLost)[0].data.holder]
    assert_gives_in_order(" ".join(moment.note(notes.LeaseLost).points[1:]), holder, "6× since t=4s")


def test_a_bar_names_the_awards_that_failed():
    moment = moment_at(After(notes.Barred), "at 5s loss 30%", "at 5s slow c-03 10x", seed=15812)
    [bar] = notes_of(moment.sim, notes.Barred)
    first, second = [note for note in notes_of(moment.sim, notes.LeaseLost) if note.data.holder == bar.data.contractor]
    name = moment.sim.names[bar.data.contractor]
    failures = " and ".join([f"{note.data.task} at {format_moment(note.time)}" for note in (first, second)])
    assert_gives_in_order(moment.note(notes.Barred).points[0], name, failures, "25%")
    assert_gives_in_order(moment.agent(name).text, name, format_moment(bar.time + bar.data.lasts))


def test_a_contractor_that_is_cut_off_abandons_its_task():
    moment = moment_at(After(notes.GaveUp), "at 5s partition c-0* | *")
    rule, reports = moment.note(notes.GaveUp, 0).points
    assert_gives_in_order(rule, format_moment(moment.sim.now))
    assert message_words(messages.Progress) in reports and moment.note(notes.GaveUp, 0).faults == {FaultKind.PARTITION}
    status = moment.status()
    assert NO_CONTRACTOR_RULE in status.text and status.faults == {FaultKind.PARTITION}


@pytest.mark.parametrize(
    ("seed", "script"),
    [
        (16213, ["at 5s crash manager", "at 5s loss 20%", "at 9s restart health:crashed"]),
        (1, ["at 5s partition c-0* | *"]),
        (2, ["at 5s loss 60%"]),
    ],
)
def test_the_figures_of_an_abandoned_task_add_up(seed, script):
    moment = moment_at(After(notes.GaveUp, why="its lease expired"), *script, seed=seed)
    length, start, end = numbers_in(moment.note(notes.GaveUp).points[0], "s")
    assert start + length == pytest.approx(end, abs=0.011) and end == pytest.approx(moment.sim.seconds, abs=0.006)


# Rounds


def test_a_past_delay_is_explained_by_the_rounds_that_waited_for_a_frozen_contractor():
    moment = moment_at(After(notes.Awarded, since=15, count=6), "at 5s freeze c-04", "at 15s thaw c-04", seed=16005)
    rounds = [note.time for note in notes_of(moment.sim, notes.Announced) if note.time >= 5_000_000]
    waited = sum([time < 15_000_000 - moment.sim.params.reply_timeout for time in rounds])
    assert_gives_in_order(moment.status().points[0], "850ms", waited, len(rounds), "t=5s c-04")


def test_an_award_counts_the_replies_and_names_the_missing_one():
    moment = moment_at(After(notes.Awarded, count=8), "at 2s crash c-04", rule="first-price", bids="equilibrium")
    _, replies = moment.note(notes.Awarded).points
    start = [
        one
        for one in notes_of(moment.sim, notes.Announced)
        if one.data.task == notes_of(moment.sim, notes.Awarded)[-1].data.task
    ]
    assert_gives_in_order(replies, brief_duration(moment.sim.now - start[-1].time), "6 contractors", "c-04")


# Leadership


def test_a_failover_is_explained_while_it_lasts_and_afterwards():
    run = history_of("auction", 1, ["at 5s crash m-1"], 0)
    during = moment_when(run, After(notes.Delivered, since=5))
    status, crashed = during.status(), during.agent("m-1")
    after = moment_when(run, After(notes.TookOver))
    heard = deliveries(after, messages.Heartbeat, "m-1", "s-1")[-1][TIME]
    claim = deliveries(after, messages.Claim, "s-1", "w-1")[0][SENT]
    assert_gives_in_order(status.points[0], brief_duration(claim - heard), "s-1", format_moment(heard))
    assert numbers_in(crashed.text, "s").count(5) == 1
    rule, cause = after.note(notes.TookOver).points[:2]
    assert_gives_in_order(rule, "s-1", format_moment(heard), format_moment(after.sim.now))
    assert_gives_in_order(cause, "m-1 t=5s")


def test_a_leader_without_voters_cannot_renew_its_lease():
    moment = moment_at(has_no_leader, "at 5s crash s-1,w-1")
    expiry = format_moment(moment.sim.agents[moment.sim.ids["m-1"]].leadership.lease_expiry)
    rule, heartbeats = moment.agent("m-1").points[:2]
    assert_gives_in_order(rule, "2s", expiry)
    assert_gives_in_order(heartbeats, "s-1 w-1")


def test_a_leader_that_receives_nothing_prevents_an_election_until_its_renew_deadline():
    during, after = (
        moment_at(when, "at 5s partition * > m-1") for when in (After(notes.LeaseLost), After(notes.TookOver))
    )
    _, acks, deadline = during.agent("m-1").points
    assert message_words(messages.HeartbeatAck) in acks and during.agent("m-1").faults == {FaultKind.PARTITION}
    [stop] = notes_of(after.sim, notes.StoppedRenewing)
    last_acked = deliveries(after, messages.HeartbeatAck, "w-1", "m-1")[-1][MESSAGE].sent
    limit = brief_duration(stop.time - last_acked)
    assert_gives_in_order(deadline, limit)
    assert_gives_in_order(after.note(notes.TookOver).points[1], format_moment(stop.time))


def test_a_manager_gives_the_decision_that_made_it_the_leader_or_the_standby():
    moment = moment_at(After(notes.TookOver, plus=2), "at 6s crash m-1", seed=16754)
    assert moment.agent("s-1").points[0] == moment.note(notes.TookOver).points[0]
    moment = moment_at(After(notes.SteppedDown, plus=2), "at 3s partition m-1 | *", "at 9s heal")
    assert moment.agent("m-1").points[0] == moment.note(notes.SteppedDown).points[0]


def test_a_takeover_before_a_crash_does_not_explain_a_standby():
    script = "at 2s crash m-1", "at 6s restart m-1", "at 8s crash s-1", "at 12s restart s-1"
    moment = moment_at(After(notes.TookOver, count=2, plus=3), *script)
    answer = moment.agent("s-1")
    assert_gives_in_order(answer.points[0], "s-1 t=12s m-1")
    assert format_moment(notes_of(moment.sim, notes.TookOver)[0].time) not in answer.text


@pytest.mark.parametrize("other", ["s-1", "w-1"])
def test_an_outage_in_progress_starts_with_the_stops_that_make_up_most_of_it(other):
    script = "at 3s crash m-1", f"at 3.5s crash {other}", f"at 16s restart {other}"
    end = moment_at(After(notes.TookOver), *script).sim.seconds
    sim = moment_at(end - 0.2, *script).sim
    warning = obstacle_of(sim)
    stops, election = [point.text for point in islice(warning.reason(RunEvidence(sim)), 2)]
    assert_gives_in_order(stops, other, "t=3.5s to t=16s")
    assert_gives_in_order(stops, "m-1 since t=3s")
    assert_gives(election, "s-1")


@pytest.mark.parametrize(
    ("fault", "part"),
    [("latency 300ms", harms.DELAY_RULE), ("slow c-01 3x", harms.SPEED_RULE), ("partition c-01,c-02 | *", "c-02")],
    ids=["latency", "slow", "partition"],
)
def test_a_new_fault_gets_its_own_rule_and_nothing_about_an_older_one(fault, part):
    answer = moment_at(commanded(fault.split()[0]), "at 2s crash c-04", f"at 4s {fault}").status()
    assert part in answer.points[0] and "c-04" not in answer.text


# Prices


def test_a_price_that_trust_has_changed_comes_with_its_calculation():
    script = "at 6s partition c-01,c-02,c-03 | *", "at 12s heal"
    moment = moment_at(After(notes.Awarded, task="t-14"), *script, seed=16212)
    record = moment.sim.agents[moment.sim.ids["m-1"]].tasks["t-14"]
    rival = record.bids[moment.sim.ids["c-02"]].amount
    price, trust = moment.note(notes.Awarded).points
    assert_gives_in_order(price, f"{2 * rival:.2f} × 50%", f"{record.price:.2f}")
    assert_gives_in_order(trust, "c-02", f"{rival:.2f}", "50%", f"{2 * rival:.2f}")


def test_the_price_of_a_shill_is_explained_by_its_fake_bid():
    moment = moment_at(After(notes.Awarded, task="t-08"), "at 7s byzantine m-1 shill", seed=16375)
    fake_bid = rounds.fake_bid(moment.sim.agents[moment.sim.ids["m-1"]])
    assert moment.note(notes.Awarded).points[0].startswith(fake_bid.rule)


# Attacks


@pytest.mark.parametrize("mode", ["silent", "overbidder", "pretender", "greedy", "late"])
def test_an_attacker_is_first_explained_by_its_mode(mode):
    moment = moment_at(commanded("byzantine"), f"at 1s byzantine c-01 {mode}")
    point = moment.questions.about_agent(0).points[0]
    assert point.rule == attacks.describe_mode(moment.sim.agents[0], mode).rule and mode in point.facts


@pytest.mark.parametrize(("mode", "invariant"), [("pretender", "paid-for-results"), ("greedy", "within-capacity")])
def test_a_violation_is_explained_by_the_attack(mode, invariant):
    moment = moment_at(has_violation, f"at 1s byzantine c-0* {mode}")
    answer = moment.status()
    assert invariant in answer.question and attacks.describe_mode(moment.sim.agents[0], mode).rule in answer.points[0]


def test_a_violation_by_one_of_two_cheats_does_not_name_the_other():
    moment = moment_at(
        After(notes.Began, load=2), "at 3.74s byzantine c-01,c-02 greedy", seed=74000, contractors=3, window=0.2
    )
    answer = moment.status()
    assert_gives_in_order(answer.question, "c-02, 2 tasks")
    assert "greedy" in answer.text
    assert "c-01" not in answer.text


def test_two_holders_of_a_task_are_explained_by_their_clocks():
    answer = moment_at(has_violation, "at 2s skew contractor -60%", "at 4s partition c-0[1-5] | *", capacity=4).status()
    assert "one-award" in answer.question and answer.points[0].startswith(harms.DRIFT_RULE)
    assert FaultKind.PARTITION in answer.faults


# Neighbours


@pytest.mark.parametrize("mode", ["contract-net", "single-item", "neighbours"])
def test_every_agent_of_a_healthy_run_has_an_answer(mode):
    moment = moment_at(After(notes.Delivered, count=3), mode=mode)
    assert all(moment.agent(name).points for name in moment.sim.names)


def test_a_refusal_is_traced_to_a_lost_bid_that_holds_the_slot():
    moment = moment_at(After(notes.Announced, task="t-11", count=2), "at 6s partition c-01,c-02,c-03 > m-1", seed=32404)
    answer = moment.note(notes.Announced)
    assert message_words(messages.Bid) in answer.facts[2] and answer.faults == {FaultKind.PARTITION}


def test_a_restarted_manager_names_its_successor():
    answer = moment_at(After(notes.TookOver, plus=10), "at 6s crash m-1", "at 16s restart m-1", seed=40205).agent("m-1")
    assert_gives_in_order(answer.points[0], "m-1 restarted t=16s; s-1, term 2")


def test_a_contractor_that_gets_no_announcement_is_not_explained_by_its_trust():
    script = "at 6s partition c-01,c-02,c-03 | *"
    answer = moment_at(After(notes.TrustLowered, plus=5), script, seed=40204, lease=2).agent("c-01")
    assert message_words(messages.Call) in answer.text and not numbers_in(answer.text, "%")


def test_a_message_in_flight_is_not_counted_as_one_that_arrived():
    script = ["at 5s crash s-1", "at 7s partition * > m-1"]
    moment = moment_at(After(notes.StoppedRenewing), *script, seed=31008)  # m-1 has just sent a heartbeat
    [stop] = notes_of(moment.sim, notes.StoppedRenewing)
    assert_gives_in_order(moment.status().text, stop.data.heartbeats - 1, "m-1 s-1")
