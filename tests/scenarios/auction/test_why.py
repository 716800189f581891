"""The reasons that `W` and `w` give in an auction. The numbers in each expected sentence come from the run."""

import pytest

from engine.base.duration import brief_duration, format_moment
from engine.runtime.events import KIND, MESSAGE, SOURCE, TARGET, TIME, Kind
from scenarios.auction import messages, notes
from tests.support.guilty_faults import history_of
from tests.support.questions import Moment

pytestmark = pytest.mark.integration

CHEATS = ["at 5s byzantine c-01,c-02 defaulter", *4 * ["at 5s announce leader"]]


def moment_at(until, *script, seed=1, **params):
    return Moment(history_of("auction", seed, list(script), until, params))


def notes_of(moment, kind):
    return [note for note in moment.sim.trace.notes if isinstance(note.data, kind)]


def deliveries(moment, kind, source, target):
    """Return the events in which a message of this `kind` arrived."""
    route = (Kind.DELIVER, moment.sim.ids[source], moment.sim.ids[target])
    events = [event for event in moment.sim.trace.ring if (event[KIND], event[SOURCE], event[TARGET]) == route]
    return [event for event in events if isinstance(event[MESSAGE], kind)]


# Leases


@pytest.mark.parametrize("seed", [1, 2])
def test_the_lease_of_a_crashed_contractor_ends_for_lack_of_reports(seed):
    moment = moment_at(12, "at 5.5s crash state:working", "at 7.7s restart *", seed=seed)
    for lost in notes_of(moment, notes.LeaseLost):
        holder, task = moment.sim.names[lost.data.holder], lost.data.task
        rule, cause = moment.line(f"Lease on {task}").points
        reports = [one for one in deliveries(moment, messages.Progress, holder, "m-1") if one[MESSAGE].task == task]
        award = next(note for note in notes_of(moment, notes.Awarded) if note.data.task == task)
        assert rule.endswith(f"the lease ended at {format_moment(lost.time)}, after {holder}'s crash.")
        if lost.time == reports[-1][TIME] + 3_000_000:
            assert rule.startswith("A lease ends 3s after the last progress report.")
            assert f"for {holder} at {format_moment(reports[-1][TIME])}" in rule
        else:
            assert rule.startswith(f"A first lease ends after {brief_duration(lost.time - award.time)}")
            assert f"to {holder} at {format_moment(award.time)}" in rule
        down = "was down from t=5.5s to t=7.7s" if lost.time > 7_700_000 else "had been down since t=5.5s"
        assert cause == f"{holder} {down}, and a crash loses the running tasks."
    assert "the lease ended" in moment.status().points[0] and moment.status().points[0].endswith("'s crash.")


def test_a_thawed_manager_ends_only_its_stale_lease():
    moment = moment_at(16, "at 5s freeze m-1", "at 15s thaw m-1", seed=15855)
    [paid] = [note for note in notes_of(moment, notes.Paid) if note.data.task == "t-04"]
    rule, outcome = moment.line("Lease on t-04").points
    assert "m-1 was frozen from t=5s to t=15s, and its timer for t-04 fired at the thaw" in rule
    assert outcome.startswith("Only the stale record of m-1 changed.")
    assert f"paid c-02 for t-04 at {format_moment(paid.time)}" in outcome


def test_a_slow_contractor_loses_its_lease_by_its_timer_and_not_by_a_late_message():
    moment = moment_at(20, "at 4s slow c-01,c-02,c-03 6x", "at 5s skew w-1 +100ms", seed=15116)
    assert moment.line("Lease on t-09").points[1:] == [
        "A contractor reports every 1s. c-03 had been 6× slower since t=4s, which stretches that to 6s."
    ]


def test_a_bar_names_the_awards_that_failed():
    moment = moment_at(18, "at 5s loss 30%", "at 5s slow c-03 10x", seed=15812)
    first, second = [note for note in notes_of(moment, notes.LeaseLost) if note.data.holder == moment.sim.ids["c-03"]]
    answer = moment.line("bars c-03")
    failures = " and ".join([f"{note.data.task} at {format_moment(note.time)}" for note in (first, second)])
    assert f"c-03 failed {failures}, which left 25%." in answer.points[0]
    assert "10× slower" in answer.text
    assert f"barred until {format_moment(second.time + 30_000_000)}" in moment.agent("c-03").text


def test_a_contractor_that_is_cut_off_abandons_its_task():
    moment = moment_at(12, "at 5s partition c-0* | *")
    rule, reports = moment.line("abandons", 0).points
    assert rule.endswith(f"stopped at {format_moment(notes_of(moment, notes.GaveUp)[0].time)}.")
    assert "interim-report" in reports and "lost in the partition" in reports
    assert "m-1 keeps leading" in moment.status().text and "lost in the partition" in moment.status().text


# Rounds


def test_a_past_delay_is_explained_by_the_rounds_that_waited_for_a_frozen_contractor():
    moment = moment_at(22, "at 5s freeze c-04", "at 15s thaw c-04", seed=16005)
    rounds = [note.time for note in notes_of(moment, notes.Announced) if note.time >= 5_000_000]
    waited = sum([time < 15_000_000 - moment.sim.params.reply_timeout for time in rounds])
    assert moment.status().points[0] == (
        "A round stays open until all contractors have replied, or for 850ms. "
        f"{waited} of {len(rounds)} rounds since t=5s waited for a missing reply from c-04."
    )


def test_an_award_counts_the_replies_and_names_the_missing_one():
    moment = moment_at(12, "at 5s crash c-04", rule="first-price", bids="equilibrium")
    award = notes_of(moment, notes.Awarded)[-1].data
    answer = moment.line("awarded to")
    assert answer.points[0].startswith(f"The lowest bid wins, and sets the price. Of 6 contractors, {award.bids} bid")
    assert answer.points[0].endswith("c-04 did not reply in time.")


def test_an_expired_task_has_its_deadline_and_its_last_round():
    moment = moment_at(16, contractors=2, deadline=3.0)
    expired = notes_of(moment, notes.Expired)[-1]
    task = moment.sim.agents[expired.agent].tasks[expired.data.task].task
    rule, last_round = moment.line("expired").points
    assert f"within 3s of its arrival. {task.id} arrived at {format_moment(task.released)}" in rule
    assert last_round.endswith("2 had no free slot.")


# Leadership


def test_a_failover_is_explained_while_it_lasts_and_afterwards():
    during, after = (moment_at(time, "at 5s crash m-1") for time in (6.5, 9))
    heard = format_moment(deliveries(during, messages.Heartbeat, "m-1", "s-1")[-1][TIME])
    timeout = brief_duration(during.sim.agents[during.sim.ids["s-1"]].election_timeout)
    assert f"timeout of {timeout} without a heartbeat. s-1 got its last heartbeat at {heard}." in (during.status().text)
    assert during.agent("m-1").text.count("has been down") == 1
    [takeover] = notes_of(after, notes.TookOver)
    answer = after.line("takes over")
    assert answer.points[0].endswith(f"s-1 had none from {heard}, and won the vote at {format_moment(takeover.time)}.")
    assert answer.points[1] == "m-1 had been down since t=5s."


def test_a_restarted_manager_is_a_standby():
    moment = moment_at(12.01, "at 5s crash m-1", "at 12s restart m-1")
    assert "has had none since its start at t=12s" in moment.agent("m-1").text
    assert "restarts as a standby" in moment.agent("m-1").text


def test_a_leader_without_voters_cannot_renew_its_lease():
    moment = moment_at(9, "at 5s crash s-1,w-1")
    expiry = format_moment(moment.sim.agents[moment.sim.ids["m-1"]].lease_expiry)
    rule, heartbeats = moment.agent("m-1").points[:2]
    assert rule.startswith("A manager leads for 2s from each heartbeat") and rule.endswith(f"expired at {expiry}.")
    assert "to s-1 and w-1" in heartbeats and "was down" in heartbeats


def test_a_leader_that_receives_nothing_prevents_an_election_until_its_renew_deadline():
    during, after = (moment_at(time, "at 5s partition * > m-1") for time in (9, 15))
    _, acks, deadline = during.agent("m-1").points
    assert "heartbeat-ack" in acks and "lost in the partition" in acks
    assert deadline.startswith("Heartbeats prevent an election, so a leader sends only probes after 6s")
    [stop] = notes_of(after, notes.StoppedRenewing)
    assert after.line("takes over").points[1].endswith(f"it gave way at {format_moment(stop.time)}.")


# Attacks


def test_the_lease_of_a_defaulter_ends_after_its_promised_time():
    moment = moment_at(26, *CHEATS)
    lost = notes_of(moment, notes.LeaseLost)[0]
    began = next(note for note in notes_of(moment, notes.Began) if note.data.task == lost.data.task)
    rule, cause = moment.line(f"Lease on {lost.data.task}", 0).points
    assert rule.startswith("A manager stops renewing a lease after 3 times the promised time")
    assert f"with a promise of {brief_duration(began.data.lasts)}" in rule
    assert cause.startswith(f"As a defaulter, {moment.sim.names[lost.data.holder]}")
    assert "As a defaulter" in moment.status().text


@pytest.mark.parametrize(
    ("agent", "mode", "words"),
    [
        ("c-01", "silent", "resends the award until its first lease of 3.85s expires"),
        ("c-01", "overbidder", "even without a free slot or the skill"),
        ("c-01", "defaulter", "bids 50% of its cost to win"),
        ("c-01", "pretender", "does not check a result"),
        ("c-01", "greedy", "capacity of 1"),
        ("c-01", "late", "or for 850ms"),
        ("c-01", "doubler", "counts only the reply that arrives first"),
        ("m-1", "shill", "cannot check the second price"),
    ],
)
def test_each_attack_has_its_mechanism(agent, mode, words):
    assert words in moment_at(3, f"at 1s byzantine {agent} {mode}").agent(agent).points[0]


@pytest.mark.parametrize(("mode", "words"), [("pretender", "does not check a result"), ("greedy", "cannot check it")])
def test_a_violation_is_explained_by_the_attack(mode, words):
    moment = moment_at(8, f"at 1s byzantine c-0* {mode}")
    assert "violated" in moment.status().question and words in moment.status().points[0]


def test_two_holders_of_a_task_are_explained_by_their_clocks():
    answer = moment_at(9, "at 2s skew contractor -60%", "at 4s partition c-0[1-5] | *", capacity=4).status()
    assert "one-award violated" in answer.question and "only if both clocks run at the same rate" in answer.points[0]
    assert answer.points[1].endswith("in a partition.")


# Neighbours


def test_a_task_at_a_defaulting_trader_expires_at_its_owner():
    moment = moment_at(30, "at 1s byzantine c-01 defaulter", mode="neighbours", deadline=3.0)
    answer = moment.line("timed out waiting")
    assert answer.points[0].startswith("After the deadline, an owner waits 3 times the longest work")
    assert "Byzantine (defaulter)" in answer.points[1]


@pytest.mark.parametrize("mode", ["contract-net", "single-item", "neighbours"])
def test_every_agent_of_a_healthy_run_has_an_answer(mode):
    moment = moment_at(6, mode=mode)
    assert all(moment.agent(name).points for name in moment.sim.names)


def test_a_refusal_is_traced_to_a_lost_bid_that_holds_the_slot():
    moment = moment_at(12, "at 6s partition c-01,c-02,c-03 > m-1", seed=32404)
    _, slots, bids = moment.line("re-announces t-11").points
    assert slots.startswith("A bid holds a slot until it is answered") and "lost in the partition" in bids


def test_a_restarted_manager_names_its_successor():
    moment = moment_at(24, "at 6s crash m-1", "at 16s restart m-1", seed=40205)
    takeover = notes_of(moment, notes.TookOver)[-1]
    assert f"s-1 took over at {format_moment(takeover.time)}" in moment.agent("m-1").points[0]


def test_a_contractor_that_gets_no_announcement_is_not_explained_by_its_trust():
    answer = moment_at(14, "at 6s partition c-01,c-02,c-03 | *", seed=40204, lease=2).agent("c-01")
    assert "cfp messages" in answer.points[-1] and "trust" not in answer.text
