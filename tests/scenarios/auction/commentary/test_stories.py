"""Each stop of the auction's stories agrees with the trace and the agents."""

import re

import pytest

from engine.base.duration import SECOND, format_span
from engine.declarations.obstacles import Reach
from engine.declarations.stories import obstacle_of
from engine.runtime.events import KIND, MESSAGE, Kind
from engine.runtime.stories.harm import has_obstacle
from engine.runtime.stories.opening import Opening
from scenarios.auction.commentary.stories import contractors, managers
from scenarios.auction.commentary.stories.late_bids import LateBids
from scenarios.auction.protocol import notes
from scenarios.auction.protocol.leases import OVERDUE_FACTOR
from scenarios.auction.protocol.manager import reputation
from scenarios.auction.protocol.messages import Award, Grant, Progress, Renewed, Result
from scenarios.auction.protocol.ranking import format_trust
from scenarios.auction.queries import cluster, waiting
from scenarios.auction.screen.activities import activities
from scenarios.auction.screen.lifelines import task_timeline
from tests.support.fault_coverage import fault_and_repair
from tests.support.stop_rules import check_stop
from tests.support.told_stories import check_rewinds_and_replay, play_through, press_through, start_demo

pytestmark = pytest.mark.integration

TASK, CONTRACTOR = r"t-\d+", r"c-\d+"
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


def noted(sim, kind, **fields):
    found = [note for note in sim.trace.notes if isinstance(note.data, kind)]
    return [note for note in found if all(getattr(note.data, name) == value for name, value in fields.items())]


def agent(sim, name):
    return sim.agents[sim.ids[name]]


def leader(sim):
    return cluster.acting_managers(sim)[0]


def find(pattern, text):
    return re.search(pattern, text)[0]


def checked(arrivals):
    """Yield the `arrivals`, whose stops must obey the rules for their words."""
    for arrival in arrivals:
        check_stop(arrival.told.stop, is_main_demo=True)
        yield arrival


def stops_of(title, seed, **params):
    """Return the run, and its stops. The run stands at the stop that was taken last."""
    driver = start_demo("auction", seed, **params)
    return driver.sim, (arrival.told.stop for arrival in checked(press_through(driver, title)))


def played(script, seconds, seed=5, **params):
    """Return the run, and its arrivals. The run stands at the one that was taken last."""
    driver = start_demo("auction", seed, script, **params)
    return driver.sim, checked(play_through(driver, seconds))


def told(script, seconds, seed=5, **params):
    return list(played(script, seconds, seed, **params)[1])


def check_winner_crash(seed):
    sim, stops = stops_of("Crash a busy contractor", seed)
    text = next(stops).text
    task, crashed = find(TASK, text), agent(sim, find(CONTRACTOR, text))
    assert sim.lifecycle.is_down(crashed.id) and leader(sim).contract_net.leases.held[task].holder == crashed.id

    stop = next(stops)
    assert [stop.note] == noted(sim, notes.LeaseLost, task=task, holder=crashed.id)

    stop = next(stops)
    if stop.text.startswith("Nobody bid"):
        stop = next(stops)
    if stop.is_ending:
        assert noted(sim, notes.Expired, task=task)
        return False
    _, award = noted(sim, notes.Awarded, task=task)
    winner = sim.agents[award.data.to]
    assert stop.note == award and task in winner.jobs and f"{award.data.price:.2f}" in stop.text
    assert ("only valid bid" in stop.brief) == (award.data.bids == 1)

    stop = next(stops)
    [paid], [delivered] = noted(sim, notes.Paid, task=task), noted(sim, notes.Delivered, task=task)
    assert stop.note == delivered and stop.text.startswith(f"{winner.name} redid {task} for {paid.data.amount:.2f}")

    assert next(stops).brief.startswith(f"m-1 kept waiting for {crashed.name}")
    assert crashed.id in leader(sim).tasks[task].awaiting

    text = next(stops).text
    assert sim.lifecycle.is_up(crashed.id) and f"counts as {1 / leader(sim).reputation.trust[crashed.id]:.2f}" in text
    return True


def check_failover(seed):
    sim, stops = stops_of("Crash the manager", seed)
    assert next(stops).text.startswith("The manager m-1 crashed")
    assert not any(cluster.is_leader(sim, one) for one in sim.agents)

    stop = next(stops)
    [takeover] = noted(sim, notes.TookOver)
    vote = sim.trace.event(takeover.index)
    assert stop.note == takeover and isinstance(vote.message, Grant) and f"{vote.peer}'s" in stop.text

    stop = next(stops)
    if stop.note is None:
        held = len(waiting.held_back_tasks(leader(sim)))
        assert f"postponed {held} task" in stop.text and format_span(round(takeover.data.wait * SECOND)) in stop.text
        stop = next(stops)
    award = next(note for note in noted(sim, notes.Awarded) if note.time > takeover.time)
    is_new = leader(sim).tasks[award.data.task].task.released >= takeover.time
    assert stop.note == award and ("was new" in stop.text) == is_new

    assert "never led at once" in next(stops).text and not sim.invariant_checker.broken
    assert next(stops).text.startswith("m-1 restarted")
    assert "in term 2" in next(stops).text
    assert (agent(sim, "m-1").leadership.acting, agent(sim, "m-1").leadership.term) == (False, 2)
    return True


def check_cheat(seed):
    sim, stops = stops_of("Add a cheat", seed)
    next(stops)
    cheater, stop = agent(sim, "c-01"), next(stops)
    task = stop.note.data.task
    record = leader(sim).tasks[task]
    bid, awarded = record.bids[cheater.id], stop.note.time
    assert f"cost it {2 * bid.amount:.2f}" in stop.text and task in cheater.jobs

    assert f"the promised {format_span(bid.lasts)}" in next(stops).text and record.overdue
    assert sim.now - awarded > OVERDUE_FACTOR * bid.lasts + sim.params.lease * SECOND

    text = next(stops).text
    [lowered] = noted(sim, notes.TrustLowered, task=task)
    assert text.endswith(f"to {100 * lowered.data.trust:g}%.")

    stop = next(stops)
    if stop.is_ending:
        return False
    other = leader(sim).tasks[stop.note.data.task]
    assert min(other.bids, key=lambda one: other.bids[one].amount) == cheater.id != other.winner
    assert ("barred" in stop.text) == (cheater.id in leader(sim).reputation.barred)

    assert ("got nothing" in next(stops).text) == (record.state == "done")
    assert not noted(sim, notes.Paid, task=task, to=cheater.id)
    assert format_trust(cluster.next_trust(leader(sim), cheater.id)) in next(stops).text or cluster.is_barred(
        leader(sim), cheater.id
    )
    return True


CHECKS = [check_winner_crash, check_failover, check_cheat]


@pytest.mark.parametrize("check", CHECKS)
@pytest.mark.parametrize("seed", range(3))
def test_each_stop_is_true(check, seed):
    assert check(seed)


@pytest.mark.slow
@pytest.mark.parametrize("check", CHECKS)
def test_most_seeds_reach_the_last_stop(check):
    assert sum(map(check, range(100, 150))) >= 45


@pytest.mark.parametrize("seed", [*range(3), *[pytest.param(seed, marks=pytest.mark.slow) for seed in range(3, 15)]])
def test_a_story_is_the_same_after_rewinds_and_in_a_replay(seed):
    check_rewinds_and_replay("auction", seed, FAULTS)


@pytest.mark.parametrize(
    ("script", "story", "ending"),
    [
        ("at 5s crash 1 of state:idle", contractors.MissingReply, "waited 0.85 s"),
        ("at 5s crash s-1", managers.VoterLoss, "before s-1 had a copy"),
        ("at 5s crash w-1", managers.VoterLoss, "it and s-1 are 2 of the 3 voters"),
        ("at 5s crash m-1; at 6s crash w-1", managers.Outage, "No majority"),
        ("at 5s crash m-1; at 5s restart m-1", managers.Failover, "never led at once"),
        ("at 5s crash 1 of state:working; at 5s restart *", contractors.HolderRestart, "leases never overlapped"),
        ("at 5s byzantine c-01 defaulter; at 6s byzantine c-01 honest", contractors.ContractorReturn, "full trust"),
        ("at 5s freeze m-1", managers.Failover, "never led at once"),
        ("at 5s loss 100% m-1 - s-1", managers.VoterLoss, "before s-1 had a copy"),
        ("at 5s loss 100% m-1 - w-1", managers.VoterLoss, "w-1 lost its link to m-1"),
        ("at 5s crash contractor", managers.Outage, "m-1 kept leading without any contractor"),
        ("at 5s partition s-1,w-1 | *", managers.Failover, "s-1 kept leading without any contractor"),
        ("at 5s partition m-1 | *; at 15s heal", managers.VoterReturn, "m-1 followed s-1 in term 2"),
        ("at 5s freeze 1 of state:working; at 5.3s thaw *", contractors.LostTask, "within the lease"),
    ],
)
def test_other_faults_and_early_repairs_have_their_own_endings(script, story, ending):
    last = told(script, 30)[-1]
    assert type(last.story) is story and last.told.is_last and ending in last.told.stop.text


def test_a_story_says_once_why_a_lost_task_waits():
    driver, texts = start_demo("auction", 73591, "at 10.6s crash c-03"), []
    for arrival in play_through(driver, 45):
        texts.append(arrival.told.stop.text)
        if texts[-1].startswith("Nobody bid for t-09"):
            record = leader(driver.sim).tasks["t-09"]
            assert not record.bids and [one.busy for one in record.refusals.values()] == [True] * 5
    assert [text.startswith("Nobody bid") for text in texts] == [False, False, True, False, False, False]


@pytest.mark.slow
def test_the_task_of_the_suggested_crash_rarely_waits():
    stories = [
        " ".join([stop.text for stop in stops_of("Crash a busy contractor", seed)[1]]) for seed in range(200, 220)
    ]
    assert sum("Nobody bid" in story for story in stories) <= 4


def test_a_dead_link_and_a_crash_leave_no_majority():
    driver = start_demo("auction", 101, "at 8s loss 100% m-1 - w-1; at 10s crash s-1")
    for second in 10.1, 15, 40:
        driver.go_to_time(round(second * SECOND))
        assert "no manager can get 2 of the 3 votes" in obstacle_of(driver.sim).texts()[0]
    assert type(driver.sim.fault_log.stories.latest) is managers.Outage
    assert noted(driver.sim, notes.Awarded)[-1].time < 12 * SECOND


def test_the_crash_of_one_manager_does_not_stop_another_market():
    driver = start_demo("auction", 101, "at 11.9s crash m-1", managers=2)
    driver.go_to_time(12_500_000)
    assert driver.sim.names[noted(driver.sim, notes.Awarded)[-1].agent] == "m-2"
    assert obstacle_of(driver.sim).reach is Reach.SOME


@pytest.mark.parametrize("manager", ["m-1", "m-2"])
def test_a_dead_link_concerns_only_the_tasks_of_its_own_manager(manager):
    driver = start_demo("auction", 5, managers=2)
    driver.go_to_time(4 * SECOND)
    contractor = next(one for one in cluster.workers(driver.sim) if one.jobs)
    driver = start_demo("auction", 5, f"at 4s loss 100% {manager} - {contractor.name}", managers=2)
    first, *_, last = play_through(driver, 15)
    assert first.told.stop.text.startswith(f"{contractor.name} lost its link to {manager} while") and last.told.is_last


@pytest.mark.parametrize("fault", ["crash m-1", "partition m-1 | s-1 | *", "partition * > m-1,s-1", "crash contractor"])
def test_a_market_without_a_leader_or_contractors_has_an_obstacle(fault):
    driver = start_demo("auction", 5, f"at 5s {fault}")
    driver.go_to_time(5_100_000)
    assert has_obstacle(driver.sim)


@pytest.mark.parametrize(("cut", "is_heard"), [("m-1 | *", False), ("m-1 > *", False), ("* > m-1", True)])
def test_a_cut_off_manager_loses_its_lease_before_the_takeover(cut, is_heard):
    sim, stops = played(f"at 5s partition {cut}", 50)
    assert type(next(stops).story) is managers.Failover and agent(sim, "m-1").is_leader
    assert "stopped awarding" in next(stops).told.stop.text
    assert not agent(sim, "m-1").is_leader and not noted(sim, notes.TookOver)
    lapse, rest = sim.now, list(stops)
    assert type(rest[0].told.stop.note.data) is (notes.StoppedRenewing if is_heard else notes.TookOver)
    assert {type(one.story) for one in rest} == {managers.Failover} and rest[-1].told.is_last
    assert {sim.names[note.agent] for note in noted(sim, notes.Awarded) if note.time > lapse} == {"s-1"}


def test_a_thawed_manager_is_told_in_the_past_tense_because_it_steps_down_at_once():
    sim, stops = played("at 6s freeze m-1; at 12s thaw *", 13, seed=20635)
    stop = next(one.told.stop for one in stops if type(one.story) is managers.VoterReturn)
    assert "came back as the manager of term 1" in stop.text
    assert next(stops).told.is_last and noted(sim, notes.SteppedDown)


def test_a_failover_under_heavy_loss_is_told_from_the_takeover_and_ends_with_its_rule():
    sim, stops = played("at 5s loss 90% m-1 - *", 40)
    first, rule = [one.told.stop for one in stops if type(one.story) is managers.Failover]
    assert first.note == noted(sim, notes.TookOver)[0] and "repeat at 90% loss" in rule.text


def test_lost_messages_end_a_lease_and_bar_an_honest_contractor():
    sim, stops = played("at 10s loss 30%", 45, seed=2)
    next(stops)
    stop = next(stops).told.stop
    task = stop.note.data.task
    messages = [event[MESSAGE] for event in sim.trace.ring if event[KIND] == Kind.LOST]
    lost = [one for one in messages if isinstance(one, Award | Progress | Renewed | Result) and one.task == task]
    assert stop.note in noted(sim, notes.LeaseLost) and f"the network lost {len(lost)} message" in stop.text

    rule = next(stops).told
    assert rule.is_last and "at 30% loss" in rule.stop.text

    bar, barred = next(stops), noted(sim, notes.Barred)[0]
    assert bar.told.stop.note == barred and bar.story.subject.leases[0].holder == barred.data.contractor
    assert f"the honest {sim.names[barred.data.contractor]} for 30 s" in bar.told.stop.text
    assert f"to {format_trust(barred.data.trust)}" in bar.told.stop.text


@pytest.mark.parametrize(("seed", "latency", "round_trip"), [(20636, "600ms", "1.2 s"), (3, "900ms", "1.8 s")])
def test_a_manager_widens_the_time_for_bids_that_a_round_trip_exceeds(seed, latency, round_trip):
    sim, stops = played(f"at 6s latency {latency}", 20, seed)
    text = next(stops).told.stop.text
    assert round_trip in text and "0.85 s" in text

    text = next(stops).told.stop.text
    assert f"from 0.85 s to {format_span(leader(sim).bidding.bid_window)}" in text and noted(sim, notes.Late)

    widened = sim.now
    assert next(stops).told.stop.note == next(note for note in noted(sim, notes.Awarded) if note.time > widened)
    last = next(stops)
    assert type(last.story) is LateBids and last.told.is_last


@pytest.mark.parametrize(
    ("fault", "params", "reason"),
    [
        ("latency 600ms", {"window": 0.5}, "fixes the time for bids at 0.5 s"),
        ("latency 1500ms m-1 - contractor", {}, "only to 2 s"),
        ("latency 2s", {}, "lost its leadership lease"),
    ],
)
def test_a_story_says_why_a_manager_cannot_wait_long_enough_for_bids(fault, params, reason):
    sim, stops = played(f"at 6s {fault}", 20, seed=3, **params)
    last = next(one for one in stops if one.told.is_last)
    assert type(last.story) is LateBids and reason in last.told.stop.text
    assert leader(sim).bidding.bid_window < last.story.round_trip


def test_the_stop_and_the_main_view_give_the_rule_for_a_tie():
    sim, stops = played("at 1s byzantine c-01 silent", 12, seed=7, stated_costs="1,1,1,1,1,1", gap=3)
    stop = next(one.told.stop for one in stops if one.told.stop.note and one.told.stop.note.kind == "awarded")
    assert all("the lower id wins" in text for text in (stop.note.data.why, stop.brief, task_timeline(sim).title))


def test_work_that_a_cut_off_contractor_has_done_is_repeated():
    driver = start_demo("auction", 1, "at 13.9s partition c-06 > *")
    stop = next(one.told.stop for one in checked(play_through(driver, 25)) if "unpaid" in one.told.stop.text)
    deliveries = noted(driver.sim, notes.Delivered, task=stop.note.data.task)
    assert stop.text.startswith("c-06") and [note.agent for note in deliveries] == [
        driver.sim.ids["c-06"],
        stop.note.agent,
    ]
    assert [note.data.to for note in noted(driver.sim, notes.Paid, task=stop.note.data.task)] == [stop.note.agent]


@pytest.mark.parametrize(
    ("fault", "phrase", "evidence"),
    [
        ("duplicate 30%", "counts only once", notes.Duplicate),
        ("latency 1s m-1 - c-01", "rejected a bid from c-01", notes.Late),
        ("skew m-1 +1s", "ignore a clock's offset", notes.Paid),
        ("loss 100% s-1 - w-1", "closed no link of m-1", notes.Paid),
        ("byzantine c-01 silent", "c-01 ignored its award", notes.Barred),
        ("byzantine c-01 overbidder", "because it had no free slot", notes.GivenBack),
        ("byzantine c-01 late", "a closed round takes no late bid", notes.Late),
        ("byzantine c-01 doubler", "only its first bid counts", notes.Duplicate),
        ("byzantine c-01 pretender", "paid-for-results. No manager checks a result", notes.Paid),
        ("byzantine c-01 greedy", "within-capacity. No manager checks", notes.Began),
        ("byzantine m-1 shill", "bids are sealed", notes.Awarded),
    ],
)
def test_a_lasting_fault_gets_its_rule(fault, phrase, evidence):
    driver = start_demo("auction", 1, f"at 10s {fault}")
    stops = [one.told for one in checked(play_through(driver, 24))]
    assert phrase in stops[1].stop.text and any(note.time > 10 * SECOND for note in noted(driver.sim, evidence))


@pytest.mark.parametrize("fault", ["loss 2%", "skew s-1 +1s", "latency 20ms"])
def test_a_rule_does_not_deny_a_lease_that_expired_before_its_fault(fault):
    driver = start_demo("auction", 1, f"at 3s crash c-01;at 15s restart c-01;at 25s {fault}")
    text = list(play_through(driver, 40))[-1].told.stop.text
    assert any(note.kind == "lease-lost" for note in driver.sim.trace.notes) and "had ended no lease" in text


def test_a_cheat_wins_at_a_manager_that_has_not_seen_it_fail():
    driver = start_demo("auction", 1, managers=4)
    stop = next(one.told.stop for one in press_through(driver, "Add a cheat") if "do not share" in one.told.stop.text)
    cheat, manager = driver.sim.ids["c-01"], driver.sim.agents[stop.note.agent]
    assert stop.note.data.to == cheat and manager.reputation.trust_in(cheat) == 1


@pytest.mark.parametrize("fault", ["partition 50% | *", "freeze s-1", "partition * > 1 of contractor"])
def test_a_fault_and_its_repair_each_reach_a_conclusion(fault):
    assert [one.is_concluded for one in fault_and_repair("auction", 7, fault)] == [True, True]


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
    last = told(script, 30)[-1].told.stop
    assert last.invariant == "one-manager" and last.tone == "bad"


def test_the_stories_follow_another_trust_factor(monkeypatch):
    monkeypatch.setattr(reputation, "FAILURE_TRUST_FACTOR", 0.4)
    texts = [one.told.stop.text for one in told("at 5s crash 1 of state:working; at 12s restart *", 13)]
    assert "fell to 40%." in texts[1] and any("at 40%, a bid of 1.00 counts as 2.50" in text for text in texts)
