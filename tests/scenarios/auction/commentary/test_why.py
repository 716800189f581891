"""The reasons that `W` and `w` give in an auction. The numbers in each expected sentence come from the run."""

import re
from itertools import islice

import pytest

from engine.base.duration import brief_duration, format_moment
from engine.declarations.stories import obstacle_of
from engine.runtime.events import KIND, MESSAGE, SENT, SOURCE, TARGET, TIME, Kind
from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.auction.protocol import messages, notes
from tests.scenarios.auction.small_market import has_no_leader
from tests.support.guilty_faults import history_of
from tests.support.moments import After, commanded, moment_when, notes_of

pytestmark = pytest.mark.integration

CHEATS = ["at 5s byzantine c-01,c-02 defaulter", *4 * ["at 5s announce leader"]]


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
        rule, cause = moment.line(f"Lease on {task}").points
        reports = [one for one in deliveries(moment, messages.Progress, holder, "m-1") if one[MESSAGE].task == task]
        award = next(note for note in notes_of(moment.sim, notes.Awarded) if note.data.task == task)
        assert rule.endswith(f"the lease ended at {format_moment(lost.time)}, after {holder}'s crash.")
        if lost.time == reports[-1][TIME] + 3_000_000:
            assert rule.startswith("A lease ends 3s after the last progress report.")
            assert f"for {holder} at {format_moment(reports[-1][TIME])}" in rule
        else:
            assert rule.startswith(f"A lease ends {brief_duration(lost.time - award.time)} after the award")
            assert f"to {holder} at {format_moment(award.time)}" in rule
        down = "was down from t=5.5s to t=7.7s" if lost.time > 7_700_000 else "had been down since t=5.5s"
        assert cause == f"{holder} {down}, and a crash loses the running tasks."


def test_a_thawed_manager_ends_only_its_stale_lease():
    moment = moment_at(After(notes.SteppedDown), "at 5s freeze m-1", "at 15s thaw m-1", seed=15855)
    rule, outcome = moment.line("Lease on t-04").points
    assert "m-1 was frozen from t=5s to t=15s, and its timer for t-04 fired at the thaw" in rule
    assert outcome == "Only the stale record of m-1 changed, because s-1 had taken over."


def test_a_slow_contractor_loses_its_lease_by_its_timer_and_not_by_a_late_message():
    script = "at 4s slow c-01,c-02,c-03 6x", "at 5s skew w-1 +100ms"
    moment = moment_at(After(notes.LeaseLost), *script, seed=15116)
    holder = moment.sim.names[notes_of(moment.sim, notes.LeaseLost)[0].data.holder]
    assert moment.line("Lease on").points[1:] == [
        f"{holder} had been 6× slower since t=4s, which also delays its progress reports."
    ]


def test_a_bar_names_the_awards_that_failed():
    moment = moment_at(After(notes.Barred), "at 5s loss 30%", "at 5s slow c-03 10x", seed=15812)
    [bar] = notes_of(moment.sim, notes.Barred)
    first, second = [note for note in notes_of(moment.sim, notes.LeaseLost) if note.data.holder == bar.data.contractor]
    name = moment.sim.names[bar.data.contractor]
    failures = " and ".join([f"{note.data.task} at {format_moment(note.time)}" for note in (first, second)])
    assert f"{name} failed {failures}, which left 25%." in moment.line(f"bars {name}").points[0]
    assert f"bars {name} until {format_moment(bar.time + bar.data.lasts)}" in moment.agent(name).text


def test_a_contractor_that_is_cut_off_abandons_its_task():
    moment = moment_at(After(notes.GaveUp), "at 5s partition c-0* | *")
    rule, reports = moment.line("abandons", 0).points
    assert rule.endswith(f"stopped at {format_moment(moment.sim.now)}.")
    assert "progress report" in reports and "lost in the partition" in reports
    assert "m-1 keeps leading" in moment.status().text and "lost in the partition" in moment.status().text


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
    length, start, end = map(float, re.findall(r"([\d.]+)s\b", moment.line("abandons").points[0]))
    assert start + length == pytest.approx(end, abs=0.011) and end == pytest.approx(moment.sim.seconds, abs=0.006)


# Rounds


def test_a_past_delay_is_explained_by_the_rounds_that_waited_for_a_frozen_contractor():
    moment = moment_at(After(notes.Awarded, since=15, count=6), "at 5s freeze c-04", "at 15s thaw c-04", seed=16005)
    rounds = [note.time for note in notes_of(moment.sim, notes.Announced) if note.time >= 5_000_000]
    waited = sum([time < 15_000_000 - moment.sim.params.reply_timeout for time in rounds])
    assert moment.status().points[0] == (
        "A round stays open until all contractors have replied, or for 850ms. "
        f"{waited} of {len(rounds)} rounds since t=5s waited for a missing reply from c-04."
    )


def test_an_award_counts_the_replies_and_names_the_missing_one():
    moment = moment_at(After(notes.Awarded, count=8), "at 2s crash c-04", rule="first-price", bids="equilibrium")
    price, replies = moment.line("awarded to").points
    start = [
        one
        for one in notes_of(moment.sim, notes.Announced)
        if one.data.task == notes_of(moment.sim, notes.Awarded)[-1].data.task
    ]
    assert price == "The lowest bid wins, and sets the price."
    assert f"or for {brief_duration(moment.sim.now - start[-1].time)}. Of 6 contractors" in replies
    assert replies.endswith("c-04 did not reply in time.")


def test_an_expired_task_has_its_deadline_and_its_last_round():
    moment = moment_at(After(notes.Expired), contractors=2, deadline=3.0)
    expired = notes_of(moment.sim, notes.Expired)[-1]
    task = moment.sim.agents[expired.agent].tasks[expired.data.task].task
    rule, last_round = moment.line("expired").points
    assert f"within 3s of its arrival. {task.id} arrived at {format_moment(task.released)}" in rule
    assert last_round.endswith("2 had no free slot.")


# Leadership


def test_a_failover_is_explained_while_it_lasts_and_afterwards():
    during, after = (
        moment_at(when, "at 5s crash m-1") for when in (After(notes.Delivered, since=5), After(notes.TookOver))
    )
    heard = deliveries(during, messages.Heartbeat, "m-1", "s-1")[-1][TIME]
    claim = deliveries(after, messages.Claim, "s-1", "w-1")[0][SENT]
    assert during.status().points[0] == (
        f"A standby needs one more vote to lead, and requests it after {brief_duration(claim - heard)} without a "
        f"heartbeat. s-1 last heard from the other manager at {format_moment(heard)}."
    )
    assert during.agent("m-1").text.count("has been down") == 1
    rule, cause = after.line("takes over").points[:2]
    assert rule.endswith(
        f"s-1 had no heartbeat after {format_moment(heard)}, and won the vote at {format_moment(after.sim.now)}."
    )
    assert cause == "m-1 had been down since t=5s."


def test_a_restarted_manager_is_a_standby():
    moment = moment_at(commanded("restart"), "at 5s crash m-1", "at 12s restart m-1")
    assert "has had no heartbeat since its start at t=12s" in moment.agent("m-1").text
    assert "restarts as a standby" in moment.agent("m-1").text


def test_a_leader_without_voters_cannot_renew_its_lease():
    moment = moment_at(has_no_leader, "at 5s crash s-1,w-1")
    expiry = format_moment(moment.sim.agents[moment.sim.ids["m-1"]].leadership.lease_expiry)
    rule, heartbeats = moment.agent("m-1").points[:2]
    assert rule.startswith("A manager leads for 2s from each heartbeat") and rule.endswith(f"expired at {expiry}.")
    assert "to s-1 and w-1" in heartbeats and "was down" in heartbeats


def test_a_leader_that_receives_nothing_prevents_an_election_until_its_renew_deadline():
    during, after = (
        moment_at(when, "at 5s partition * > m-1") for when in (After(notes.LeaseLost), After(notes.TookOver))
    )
    _, acks, deadline = during.agent("m-1").points
    assert "heartbeat ack" in acks and "lost in the partition" in acks
    [stop] = notes_of(after.sim, notes.StoppedRenewing)
    last_acked = deliveries(after, messages.HeartbeatAck, "w-1", "m-1")[-1][MESSAGE].sent
    limit = brief_duration(stop.time - last_acked)
    assert (
        deadline
        == f"Heartbeats prevent an election, so a leader stops renewing its lease after {limit} without an ack."
    )
    assert after.line("takes over").points[1].endswith(f"stopped them at {format_moment(stop.time)}.")


def test_a_manager_gives_the_decision_that_made_it_the_leader_or_the_standby():
    moment = moment_at(After(notes.TookOver, plus=2), "at 6s crash m-1", seed=16754)
    assert moment.agent("s-1").points[0] == moment.line("takes over").points[0]
    moment = moment_at(After(notes.SteppedDown, plus=2), "at 3s partition m-1 | *", "at 9s heal")
    assert moment.agent("m-1").points[0] == moment.line("steps down").points[0]


def test_a_takeover_before_a_crash_does_not_explain_a_standby():
    script = "at 2s crash m-1", "at 6s restart m-1", "at 8s crash s-1", "at 12s restart s-1"
    answer = moment_at(After(notes.TookOver, count=2, plus=3), *script).agent("s-1")
    assert "s-1 restarted at t=12s. m-1 leads" in answer.points[0] and "won the vote" not in answer.text


@pytest.mark.parametrize("other", ["s-1", "w-1"])
def test_an_outage_in_progress_starts_with_the_stops_that_make_up_most_of_it(other):
    script = "at 3s crash m-1", f"at 3.5s crash {other}", f"at 16s restart {other}"
    end = moment_at(After(notes.TookOver), *script).sim.seconds
    sim = moment_at(end - 0.2, *script).sim
    warning = obstacle_of(sim)
    stops, election = [point.text for point in islice(warning.reason(RunEvidence(sim)), 2)]
    assert f"{other} was down from t=3.5s to t=16s" in stops and "m-1 has been down since t=3s" in stops
    assert election.startswith("A standby needs one more vote")


@pytest.mark.parametrize(
    ("fault", "words"),
    [
        ("latency 300ms", "have crossed the network"),
        ("slow c-01 3x", "so a slow contractor still wins tasks"),
        ("partition c-01,c-02 | *", "m-1 can get no reply from c-01 and c-02"),
    ],
)
def test_a_new_fault_gets_its_own_rule_and_nothing_about_an_older_one(fault, words):
    answer = moment_at(commanded(fault.split()[0]), "at 2s crash c-04", f"at 4s {fault}").status()
    assert words in answer.points[0] and "c-04" not in answer.text


# Prices


def test_a_price_that_trust_has_changed_comes_with_its_calculation():
    script = "at 6s partition c-01,c-02,c-03 | *", "at 12s heal"
    moment = moment_at(After(notes.Awarded, task="t-14"), *script, seed=16212)
    record = moment.sim.agents[moment.sim.ids["m-1"]].tasks["t-14"]
    rival = record.bids[moment.sim.ids["c-02"]].amount
    price, trust = moment.line("t-14 awarded").points
    assert price.endswith(f"Here that is {2 * rival:.2f} × trust 50% = {record.price:.2f}.")
    assert trust.endswith(f"c-02's bid counted as {rival:.2f} ÷ trust 50% = {2 * rival:.2f}.")


def test_the_price_of_a_shill_is_its_fake_bid():
    moment = moment_at(After(notes.Awarded, task="t-08"), "at 7s byzantine m-1 shill", seed=16375)
    answer = moment.line("t-08 awarded")
    assert "fake second bid" in answer.question and "m-1 faked a second bid" in answer.points[0]
    assert "lowest bid wins" not in answer.text


# Attacks


def test_the_lease_of_a_defaulter_ends_after_its_promised_time():
    moment = moment_at(After(notes.LeaseLost), *CHEATS)
    lost = notes_of(moment.sim, notes.LeaseLost)[0]
    began = next(note for note in notes_of(moment.sim, notes.Began) if note.data.task == lost.data.task)
    rule, cause = moment.line(f"Lease on {lost.data.task}", 0).points
    assert rule.startswith("A manager stops renewing a lease after 3 times the promised time")
    assert f"with a promise of {brief_duration(began.data.lasts)}" in rule
    assert cause.startswith(f"As a defaulter, {moment.sim.names[lost.data.holder]}")
    assert "As a defaulter" in moment.status().text


@pytest.mark.parametrize(
    ("agent", "mode", "words"),
    [
        ("c-01", "silent", "bids, but ignores each award"),
        ("c-01", "overbidder", "even without a free slot or the skill"),
        ("c-01", "pretender", "does not check a result"),
        ("c-01", "greedy", "capacity of 1"),
        ("c-01", "late", "holds each bid back"),
        ("m-1", "shill", "cannot check the second price"),
    ],
)
def test_each_attack_has_its_mechanism(agent, mode, words):
    assert words in moment_at(commanded("byzantine"), f"at 1s byzantine {agent} {mode}").agent(agent).points[0]


@pytest.mark.parametrize(("mode", "words"), [("pretender", "does not check a result"), ("greedy", "cannot check it")])
def test_a_violation_is_explained_by_the_attack(mode, words):
    moment = moment_at(has_violation, f"at 1s byzantine c-0* {mode}")
    assert "violated" in moment.status().question and words in moment.status().points[0]


def test_a_violation_by_one_of_two_cheats_does_not_name_the_other():
    moment = moment_at(
        After(notes.Began, load=2), "at 3.74s byzantine c-01,c-02 greedy", seed=74000, contractors=3, window=0.2
    )
    answer = moment.status()
    assert "c-02 works on 2 tasks" in answer.question and "greedy" in answer.text and "c-01" not in answer.text


def test_two_holders_of_a_task_are_explained_by_their_clocks():
    answer = moment_at(has_violation, "at 2s skew contractor -60%", "at 4s partition c-0[1-5] | *", capacity=4).status()
    assert "one-award violated" in answer.question and "only if both run at the same rate" in answer.points[0]
    assert answer.points[1].endswith("in a partition.")


# Neighbours


def test_a_task_at_a_defaulting_trader_expires_at_its_owner():
    moment = moment_at(
        After(notes.Expired, why="its owner timed out waiting for a result"),
        "at 1s byzantine c-01 defaulter",
        mode="neighbours",
        deadline=3.0,
    )
    answer = moment.line("timed out waiting")
    assert answer.points[0].startswith("After the deadline, an owner waits 3 times the longest work")
    assert "Byzantine (defaulter)" in answer.points[1]


@pytest.mark.parametrize("mode", ["contract-net", "single-item", "neighbours"])
def test_every_agent_of_a_healthy_run_has_an_answer(mode):
    moment = moment_at(After(notes.Delivered, count=3), mode=mode)
    assert all(moment.agent(name).points for name in moment.sim.names)


def test_a_refusal_is_traced_to_a_lost_bid_that_holds_the_slot():
    moment = moment_at(After(notes.Announced, task="t-11", count=2), "at 6s partition c-01,c-02,c-03 > m-1", seed=32404)
    _, slots, bids = moment.line("re-announces t-11").points
    assert slots.startswith("A bid holds a slot until it is answered") and "lost in the partition" in bids


def test_a_restarted_manager_names_its_successor():
    answer = moment_at(After(notes.TookOver, plus=10), "at 6s crash m-1", "at 16s restart m-1", seed=40205).agent("m-1")
    assert answer.points[0].endswith("m-1 restarted at t=16s. s-1 leads in term 2.")


def test_a_contractor_that_gets_no_announcement_is_not_explained_by_its_trust():
    script = "at 6s partition c-01,c-02,c-03 | *"
    answer = moment_at(After(notes.TrustLowered, plus=5), script, seed=40204, lease=2).agent("c-01")
    assert "call for proposals" in answer.text and "trust" not in answer.text


def test_a_message_in_flight_is_not_counted_as_one_that_arrived():
    script = ["at 5s crash s-1", "at 7s partition * > m-1"]
    moment = moment_at(After(notes.StoppedRenewing), *script, seed=31008)  # m-1 has just sent a heartbeat
    [stop] = notes_of(moment.sim, notes.StoppedRenewing)
    assert f"All {stop.data.heartbeats - 1} heartbeat messages from m-1 to s-1" in moment.status().text
