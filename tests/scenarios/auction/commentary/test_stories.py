"""The stories of an auction. `stop_checks.py` compares each stop with the run, and stories.txt has the wording."""

import pytest

from engine.base.duration import SECOND
from engine.declarations.obstacles import Reach
from engine.declarations.stories import obstacle_of, stories_of
from engine.runtime.events import KIND, MESSAGE, Kind
from engine.runtime.stories.harm import has_obstacle
from engine.runtime.stories.opening import Opening
from scenarios.auction.commentary.stories import managers
from scenarios.auction.protocol import notes
from scenarios.auction.protocol.manager import reputation
from scenarios.auction.protocol.messages import Award, Progress, Renewed, Result
from scenarios.auction.protocol.ranking import PROCUREMENT
from scenarios.auction.queries import cluster
from scenarios.auction.screen.activities import activities
from scenarios.auction.screen.lifelines import task_timeline
from tests.scenarios.auction.commentary.stop_checks import leader, noted, played, suggested
from tests.support.demos import demo
from tests.support.stop_facts import assert_gives, names_in, numbers_in, play_to
from tests.support.told_stories import check_rewinds_and_replay, start_demo

pytestmark = pytest.mark.integration

FAULTS = [
    "crash 1 of state:working",
    "crash 1 of contractor",
    "crash leader",
    "crash s-1",
    "crash w-1",
    "restart *",
    "restart 1 of health:crashed",
    "byzantine 1 of contractor defaulter",
    "byzantine contractor honest",
    "loss 20%",
    "freeze 1 of contractor",
    "partition leader | *",
    "heal",
]


def agent(sim, name):
    return sim.agents[sim.ids[name]]


def told(script, seconds, seed=5, **params):
    return list(played(script, seconds, seed, **params)[1])


def check_winner_crash(seed):
    sim, stops = suggested("Crash a busy contractor", seed)
    story = play_to(stops, "LostTask.open").story
    assert sim.lifecycle.is_down(story.contractor)
    assert [play_to(stops, "LostTask.lease_ends").stop.note] == noted(sim, notes.LeaseLost, task=story.task)

    stop = next(one.stop for one in stops if one.stop.note or one.stop.is_ending)
    if stop.is_ending:
        return False
    assert story.task in sim.agents[stop.note.data.to].jobs
    assert_gives(stop.text, f"{stop.note.data.price:.2f}")

    play_to(stops, "LostTask.later_rounds")
    assert story.contractor in leader(sim).tasks[story.task].awaiting
    assert play_to(stops, "ContractorReturn.open").story.contractor == story.contractor
    return True


def check_failover(seed):
    sim, stops = suggested("Crash the manager", seed)
    assert_gives(play_to(stops, "Failover.open").text, "m-1")
    assert not any(cluster.is_leader(sim, one) for one in sim.agents)
    for source in "Failover.vote", "Failover.first_award", "Failover.guarantee", "VoterReturn.caught_up":
        assert not play_to(stops, source).stop.invariant
    assert (leader(sim).name, leader(sim).leadership.term) == ("s-1", 2)
    return True


def check_cheat(seed):
    sim, stops = suggested("Add a cheat", seed)
    award = play_to(stops, "Cheat.award")
    cheat, task = agent(sim, "c-01"), award.stop.note.data.task
    assert task in cheat.jobs
    assert_gives(award.stop.brief, f"{2 * leader(sim).tasks[task].bids[cheat.id].amount:.2f}")

    play_to(stops, "Cheat.overdue")
    text = play_to(stops, "Cheat.trust_falls").text
    [lowered] = noted(sim, notes.TrustLowered, task=task)
    assert numbers_in(text, "%") == [100 * lowered.data.trust]

    stop = next(stops).stop
    if stop.is_ending:
        return False
    other = leader(sim).tasks[stop.note.data.task]
    assert min(other.bids, key=lambda one: other.bids[one].amount) == cheat.id != other.winner
    assert_gives(stop.text, other.task.id, sim.names[other.winner], f"{other.bids[other.winner].amount:.2f}")
    assert [one.source for one in stops] == ["Cheat.outcome", "ContractorReturn.open"]
    return True


CHECKS = [check_winner_crash, check_failover, check_cheat]


@pytest.mark.parametrize("check", CHECKS)
def test_each_suggested_fault_reaches_its_last_stop(check):
    assert check(seed=2)


@pytest.mark.slow
@pytest.mark.parametrize("check", CHECKS)
def test_most_seeds_reach_the_last_stop(check):
    assert sum(map(check, range(100, 150))) >= 45


@pytest.mark.parametrize("seed", [0, *[pytest.param(seed, marks=pytest.mark.slow) for seed in range(1, 15)]])
def test_a_story_is_the_same_after_rewinds_and_in_a_replay(seed):
    check_rewinds_and_replay("auction", seed, FAULTS)


@pytest.mark.parametrize(
    ("script", "source", "values"),
    [
        ("at 5s crash 1 of state:idle", "MissingReply.next_award", "0.85 s"),
        ("at 5s crash s-1", "VoterLoss.payment", "m-1, s-1"),
        ("at 5s crash w-1", "VoterLoss.open", "m-1 and s-1 are 2 of 3"),
        ("at 5s crash m-1; at 6s crash w-1", "Outage.open", "2 of 3"),
        ("at 5s crash m-1; at 5s restart m-1", "Failover.guarantee", ""),
        ("at 5s crash 1 of state:working; at 5s restart *", "HolderRestart.result", ""),
        ("at 5s byzantine c-01 defaulter; at 6s byzantine c-01 honest", "ContractorReturn.open", "c-01"),
        ("at 5s freeze m-1", "Failover.guarantee", ""),
        ("at 5s loss 100% m-1 - s-1", "VoterLoss.payment", "m-1, s-1"),
        ("at 5s loss 100% m-1 - w-1", "VoterLoss.open", "m-1 and s-1 are 2 of 3"),
        ("at 5s crash contractor", "Outage.open", "m-1"),
        ("at 5s partition s-1,w-1 | *", "Failover.first_award", "s-1"),
        ("at 5s partition m-1 | *; at 15s heal", "VoterReturn.caught_up", "m-1, s-1, term 2"),
        ("at 5s freeze 1 of state:working; at 5.3s thaw *", "LostTask.lease_ends", "m-1"),
    ],
)
def test_other_faults_and_early_repairs_have_their_own_endings(script, source, values):
    _, stops = played(script, 30)
    last = play_to(stops, source)
    assert last.told.is_last and not last.stop.invariant
    if values:
        assert_gives(f"{last.text} {last.stop.brief}", values)


def test_a_story_says_once_why_a_lost_task_waits():
    stops = [one.stop for one in told("at 10.6s crash c-03", 45, seed=73591) if one.source == "LostTask.new_award"]
    assert [stop.note and type(stop.note.data) for stop in stops] == [None, notes.Awarded]


@pytest.mark.slow
def test_the_task_of_the_suggested_crash_rarely_waits():
    stories = [[one.source for one in suggested("Crash a busy contractor", seed)[1]] for seed in range(200, 220)]
    assert sum(sources.count("LostTask.new_award") > 1 for sources in stories) <= 4


def test_a_dead_link_and_a_crash_leave_no_majority():
    driver = start_demo("auction", 101, "at 8s loss 100% m-1 - w-1; at 10s crash s-1")
    for second in 10.1, 15, 25:
        driver.go_to_time(round(second * SECOND))
        assert obstacle_of(driver.sim).reach >= Reach.SOME
        assert_gives(obstacle_of(driver.sim).texts()[0], "2 of 3 votes")
    assert type(driver.sim.fault_log.stories.latest) is managers.Outage
    assert noted(driver.sim, notes.Awarded)[-1].time < 12 * SECOND


def test_the_crash_of_one_manager_does_not_stop_another_market():
    driver = start_demo("auction", 101, "at 11.9s crash m-1", managers=2)
    driver.go_to_time(12_500_000)
    assert driver.sim.names[noted(driver.sim, notes.Awarded)[-1].agent] == "m-2"
    assert obstacle_of(driver.sim).reach is Reach.SOME


@pytest.mark.parametrize("manager", ["m-1", "m-2"])
def test_a_dead_link_concerns_only_the_tasks_of_its_own_manager(manager):
    healthy = demo("auction", 5, managers=2)
    healthy.run(until=4)
    contractor = next(one for one in cluster.workers(healthy) if one.jobs)
    is_holder = any(task in agent(healthy, manager).tasks for task in contractor.jobs)
    first, *_, last = told(f"at 4s loss 100% {manager} - {contractor.name}", 15, managers=2)
    assert first.source == ("LostTask.open" if is_holder else "MissingReply.open") and last.told.is_last
    assert_gives(first.text, contractor.name, manager)


@pytest.mark.parametrize("fault", ["crash m-1", "partition m-1 | s-1 | *", "partition * > m-1,s-1", "crash contractor"])
def test_a_market_without_a_leader_or_contractors_has_an_obstacle(fault):
    driver = start_demo("auction", 5, f"at 5s {fault}")
    driver.go_to_time(5_100_000)
    assert has_obstacle(driver.sim)


@pytest.mark.parametrize(("cut", "is_heard"), [("m-1 | *", False), ("m-1 > *", False), ("* > m-1", True)])
def test_a_cut_off_manager_loses_its_lease_before_the_takeover(cut, is_heard):
    sim, stops = played(f"at 5s partition {cut}", 30)
    assert type(next(stops).story) is managers.Failover and agent(sim, "m-1").is_leader
    assert next(stops).source == "Failover.lease_ends"
    assert not agent(sim, "m-1").is_leader and not noted(sim, notes.TookOver)
    lapse, rest = sim.now, list(stops)
    assert type(rest[0].stop.note.data) is (notes.StoppedRenewing if is_heard else notes.TookOver)
    assert {type(one.story) for one in rest} == {managers.Failover} and rest[-1].told.is_last
    assert {sim.names[note.agent] for note in noted(sim, notes.Awarded) if note.time > lapse} == {"s-1"}


def test_a_thawed_manager_is_told_with_its_old_term_and_steps_down_at_once():
    sim, stops = played("at 6s freeze m-1; at 12s thaw *", 13, seed=20635)
    assert_gives(play_to(stops, "VoterReturn.open").text, "m-1, term 1; s-1, term 2")
    assert next(stops).told.is_last and noted(sim, notes.SteppedDown)


def test_a_failover_under_heavy_loss_is_told_from_the_takeover_and_ends_with_its_rule():
    sim, stops = played("at 5s loss 90% m-1 - *", 40)
    assert play_to(stops, "Failover.vote").stop.note == noted(sim, notes.TookOver)[0]
    rule = next(stops)
    assert rule.source == "Failover.repetition" and rule.told.is_last and numbers_in(rule.text, "%") == [90]


def test_lost_messages_end_a_lease_and_bar_an_honest_contractor():
    sim, stops = played("at 10s loss 30%", 45, seed=2)
    next(stops)
    stop = next(stops).stop
    task = stop.note.data.task
    messages = [event[MESSAGE] for event in sim.trace.ring if event[KIND] == Kind.LOST]
    lost = [one for one in messages if isinstance(one, Award | Progress | Renewed | Result) and one.task == task]
    assert stop.note in noted(sim, notes.LeaseLost) and numbers_in(stop.text) == [len(lost)]

    rule = next(stops)
    assert rule.source == "LostTask.repetition" and rule.told.is_last and numbers_in(rule.text, "%") == [30]

    bar, barred = next(stops), noted(sim, notes.Barred)[0]
    assert bar.stop.note == barred and bar.story.subject.leases[0].holder == barred.data.contractor


@pytest.mark.parametrize(("seed", "latency", "round_trip"), [(20636, "600ms", "1.2 s"), (3, "900ms", "1.8 s")])
def test_a_manager_widens_the_time_for_bids_that_a_round_trip_exceeds(seed, latency, round_trip):
    sim, stops = played(f"at 6s latency {latency}", 20, seed)
    assert_gives(play_to(stops, "LateBids.open").text, round_trip, "0.85 s")
    play_to(stops, "LateBids.wider_window")
    widened = sim.now
    assert next(stops).stop.note == next(note for note in noted(sim, notes.Awarded) if note.time > widened)
    assert play_to(stops, "LateBids.slow_rounds").told.is_last


@pytest.mark.parametrize(
    ("fault", "params", "stage", "values", "leads"),
    [
        ("latency 600ms", {"window": 0.5}, "open", "round trip 1.2 s, window 0.5 s", True),
        ("latency 1500ms m-1 - contractor", {}, "wider_window", "limit 2 s", True),
        ("latency 2s", {}, "wider_window", "ack 4 s, lease 2 s", False),
    ],
)
def test_a_story_says_why_a_manager_cannot_wait_long_enough_for_bids(fault, params, stage, values, leads):
    sim, stops = played(f"at 6s {fault}", 20, seed=3, **params)
    last = play_to(stops, f"LateBids.{stage}")
    assert last.told.is_last and last.stop.tone == "warn" and agent(sim, "m-1").is_leader == leads
    assert leader(sim).bidding.bid_window < last.story.round_trip
    assert_gives(last.text, values)


def test_the_stop_and_the_main_view_give_the_rule_for_a_tie():
    sim, stops = played("at 1s byzantine c-01 silent", 12, seed=7, stated_costs="1,1,1,1,1,1", gap=3)
    stop = next(one.stop for one in stops if one.stop.note and one.stop.note.kind == "awarded")
    assert all(
        PROCUREMENT.describe_tie() in text for text in (stop.note.data.why, stop.brief, task_timeline(sim).title)
    )


def test_work_that_a_cut_off_contractor_has_done_is_repeated():
    sim, stops = played("at 13.9s partition c-06 > *", 25, seed=1)
    stop = play_to(stops, "LostTask.result").stop
    deliveries = noted(sim, notes.Delivered, task=stop.note.data.task)
    assert [note.agent for note in deliveries] == [sim.ids["c-06"], stop.note.agent]
    assert "c-06" in names_in(stop.text) and stop.tone != "good"


@pytest.mark.parametrize(
    ("fault", "source", "tone", "invariant", "evidence"),
    [
        ("duplicate 30%", "Opening.conclude", "plain", "", notes.Duplicate),
        ("latency 1s m-1 - c-01", "Opening.conclude", "plain", "", notes.Late),
        ("byzantine c-01 silent", "LostTask.lease_ends", "plain", "", notes.LeaseLost),
        ("byzantine c-01 overbidder", "LostTask.lease_ends", "plain", "", notes.GivenBack),
        ("byzantine c-01 late", "Opening.conclude", "plain", "", notes.Late),
        ("byzantine c-01 doubler", "Opening.conclude", "plain", "", notes.Duplicate),
        ("byzantine c-01 pretender", "Opening.conclude", "bad", "paid-for-results", notes.Paid),
        ("byzantine c-01 greedy", "Opening.conclude", "bad", "within-capacity", notes.Began),
        ("byzantine m-1 shill", "Opening.conclude", "warn", "", notes.Awarded),
    ],
)
def test_a_lasting_fault_gets_its_rule(fault, source, tone, invariant, evidence):
    sim, stops = played(f"at 10s {fault}", 24, seed=1)
    _, second = next(stops), next(stops)
    assert (second.source, second.stop.tone, second.stop.invariant) == (source, tone, invariant)
    assert stories_of(type(sim.scenario)).guarantee not in second.text
    assert any(note.time > 10 * SECOND for note in noted(sim, evidence))


@pytest.mark.parametrize("fault", ["loss 2%", "skew s-1 +1s", "latency 20ms"])
def test_a_fault_gets_its_rule_although_a_lease_expired_before_it(fault):
    sim, stops = played(f"at 3s crash c-01; at 15s restart c-01; at 25s {fault}", 40, seed=1)
    *_, last = stops
    assert noted(sim, notes.LeaseLost) and last.source == "Opening.conclude"
    assert stories_of(type(sim.scenario)).guarantee not in last.text


def test_a_cheat_wins_at_a_manager_that_has_not_seen_it_fail():
    sim, stops = suggested("Add a cheat", 1, managers=4)
    award, cheat = play_to(stops, "Cheat.bid_loses").stop.note, sim.ids["c-01"]
    assert award.data.to == cheat and sim.agents[award.agent].reputation.trust_in(cheat) == 1


@pytest.mark.parametrize("mode", ["single-item", "neighbours"])
def test_a_market_without_leases_on_work_has_no_responses(mode):
    stops = told("at 2s crash c-01; at 3s byzantine c-02 defaulter", 6, mode=mode)
    assert {type(one.story) for one in stops} == {Opening}


def test_a_contractor_awaits_its_payment_throughout_a_failover():
    driver = start_demo("auction", 57302, "at 22.05s crash m-1")
    after_takeover = 0
    for step in range(30):
        driver.go_to_time(24 * SECOND + step * SECOND // 20)
        sim = driver.sim
        for one in cluster.workers(sim):
            if any(job.started + job.lasts < sim.now - SECOND for job in one.unpaid.values()):
                assert "waits for" in activities(sim)[one.id].texts[0]
                after_takeover += all(job.unanswered == 1 for job in one.unpaid.values())
    assert after_takeover


def test_a_broken_guarantee_is_told_as_broken():
    script = "at 2s partition m-1 | *; at 2.1s skew m-1 -90%; at 8s heal; at 9s skew m-1 +0%; at 12s crash leader"
    last = told(script, 30)[-1].stop
    assert last.invariant == "one-manager" and last.tone == "bad"


def test_the_stories_follow_another_trust_factor(monkeypatch):
    monkeypatch.setattr(reputation, "FAILURE_TRUST_FACTOR", 0.4)
    _, stops = played("at 5s crash 1 of state:working; at 12s restart *", 13)
    assert_gives(play_to(stops, "LostTask.lease_ends").text, "40%")
    assert_gives(play_to(stops, "HolderRestart.open").text, "40%", "2.50")


@pytest.mark.parametrize(("contractor", "last"), [("c-01", "LostTask.result"), ("c-02", "MissingReply.open")])
def test_no_round_is_said_to_wait_for_a_contractor_that_has_left(contractor, last):
    _, stops = played(f"at 8s leave {contractor}", 25, seed=1)
    assert [one.source for one in stops if one.told.is_last] == [last]
