"""Each stop of the auction's stories agrees with the trace and the agents."""

import re

import pytest

from engine.base.duration import SECOND, format_span
from engine.runtime.events import KIND, MESSAGE, Kind
from engine.runtime.stories.harm import has_obstacle
from engine.runtime.stories.opening import Opening
from engine.views.framing import Framer
from scenarios.auction.commentary.stories import contractors, managers, sentences
from scenarios.auction.protocol import notes
from scenarios.auction.protocol.leases import OVERDUE_FACTOR
from scenarios.auction.protocol.manager import reputation
from scenarios.auction.protocol.messages import Award, Grant, Progress, Renewed, Result
from scenarios.auction.protocol.ranking import format_trust
from scenarios.auction.queries import cluster
from scenarios.auction.screen.activities import activities
from tests.support.fault_coverage import fault_and_repair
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


def stops_of(title, seed):
    """Return the run, and the texts of its stops. The run stands at the stop that was taken last."""
    driver = start_demo("auction", seed)
    return driver.sim, (arrival.told.stop.text for arrival in press_through(driver, title))


def is_recovery_true(sim, text):
    unawarded = [record for record in leader(sim).tasks.values() if record.state in ("waiting", "bidding")]
    if unawarded:
        return f"has {len(unawarded)} task" in text
    begun = {task for one in cluster.workers(sim) for task in (*one.jobs, *one.delivered)}
    return "Every unfinished task has" in text and {one.task.id for one in leader(sim).contract_net.open} <= begun


def check_winner_crash(seed):
    sim, stops = stops_of("Crash a busy contractor", seed)
    text = next(stops)
    task, crashed = find(TASK, text), agent(sim, find(CONTRACTOR, text))
    assert sim.lifecycle.is_down(crashed.id) and leader(sim).contract_net.leases.held[task].holder == crashed.id

    text = next(stops)
    [lost] = noted(sim, notes.LeaseLost, task=task)
    assert lost.data.holder == crashed.id and text.endswith(f"takes {task} back.")

    text = next(stops)
    if text.startswith("Nobody bid"):
        text = next(stops)
    if "is not done" in text:
        assert noted(sim, notes.Expired, task=task)
        return False
    first, second = noted(sim, notes.Awarded, task=task)
    winner = sim.agents[second.data.to]
    assert task in winner.jobs and f". {winner.name} " in text and f"{second.data.price:.2f}" in text
    assert ("only valid bid" in text) == (second.data.bids == 1)

    text = next(stops)
    [paid] = noted(sim, notes.Paid, task=task)
    assert f"{winner.name} completes {task}, and is paid {paid.data.amount:.2f}" in text
    assert f"began {format_span(second.time - first.time)} after" in text

    text = next(stops)
    assert sim.lifecycle.is_up(crashed.id) and f"counts as {1 / leader(sim).reputation.trust[crashed.id]:.2f}" in text
    text = next(stops)
    assert f"{task} was done once, and paid once." in text and is_recovery_true(sim, text)
    assert len(noted(sim, notes.Delivered, task=task)) == len(noted(sim, notes.Paid, task=task)) == 1
    return "Every unfinished task has" in text


def check_failover(seed):
    sim, stops = stops_of("Crash the manager", seed)
    assert next(stops).startswith("The manager m-1 crashes") and not any(
        cluster.is_leader(sim, one) for one in sim.agents
    )
    crash = sim.now

    text = next(stops)
    [takeover] = noted(sim, notes.TookOver)
    vote = sim.trace.event(takeover.index)
    assert isinstance(vote.message, Grant) and f"{vote.peer} has heard none" in text and "s-1 takes over" in text

    text = next(stops)
    assert format_span(round(takeover.data.wait * SECOND)) in text
    held = re.findall(TASK, text)

    text = next(stops)
    award = next(note for note in noted(sim, notes.Awarded) if note.time > crash)
    assert text.startswith(award.data.task) and text.endswith(f"to {sim.names[award.data.to]}.")

    text = next(stops)
    expiry = takeover.time + takeover.data.wait * SECOND
    early = [note.data.task for note in noted(sim, notes.Announced) if takeover.time <= note.time < expiry - 1]
    assert sim.now >= expiry - 1 and not set(held) & set(early)
    assert "never led at once" in text and f"first award took {format_span(award.time - crash)}" in text
    assert is_recovery_true(sim, text)

    assert next(stops).startswith("m-1 restarts")
    assert (
        "in term 2" in next(stops)
        and not agent(sim, "m-1").leadership.acting
        and agent(sim, "m-1").leadership.term == 2
    )
    return True


def check_cheat(seed):
    sim, stops = stops_of("Add a cheat", seed)
    next(stops)
    start, cheater = sim.now, agent(sim, "c-01")

    text = next(stops)
    task = find(TASK, text)
    record = leader(sim).tasks[task]
    bid, awarded = record.bids[cheater.id], noted(sim, notes.Awarded, task=task)[-1].time
    assert f"would cost c-01 {2 * bid.amount:.2f}" in text and task in cheater.jobs

    text = next(stops)
    assert f"the promised {format_span(bid.lasts)}" in text and "stops renewing" in text and record.overdue
    assert sim.now - awarded > OVERDUE_FACTOR * bid.lasts + sim.params.lease * SECOND

    text = next(stops)
    [lowered] = noted(sim, notes.TrustLowered, task=task)
    assert text.endswith(f"to {100 * lowered.data.trust:g}%.")

    text = next(stops)
    if "bids lowest" not in text:
        assert "paid nothing" in text
        return False
    other = leader(sim).tasks[find(TASK, text)]
    assert min(other.bids, key=lambda one: other.bids[one].amount) == cheater.id != other.winner
    assert ("ignores its bids" in text) == (cheater.id in leader(sim).reputation.barred)

    text = next(stops)
    won = {note.data.task for note in noted(sim, notes.Awarded, to=cheater.id) if note.time > start}
    assert f"won {len(won)} task" in text and "paid nothing" in text
    assert not won & {note.data.task for note in noted(sim, notes.Paid, to=cheater.id)}
    assert ("is not done" in text) == (record.state != "done")
    assert next(stops).startswith("c-01 is honest again")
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


def told(script, seconds, **params):
    return list(play_through(start_demo("auction", 5, script, **params), seconds))


@pytest.mark.parametrize(
    ("script", "story", "ending"),
    [
        ("at 5s crash 1 of state:idle", contractors.MissingReply, "so this one took 0.85 s."),
        ("at 5s crash s-1", managers.VoterLoss, "without s-1, "),
        ("at 5s crash w-1", managers.VoterLoss, "m-1 and s-1 are still 2 of the 3 voters"),
        ("at 5s crash m-1; at 6s crash w-1", managers.Outage, "Only 1 of 3 voters runs."),
        ("at 5s crash m-1; at 5s restart m-1", managers.Failover, "after the restart."),
        ("at 5s crash 1 of state:working; at 5s restart *", contractors.HolderRestart, "done once, and paid once"),
        (
            "at 5s byzantine c-01 defaulter; at 6s byzantine c-01 honest",
            contractors.ContractorReturn,
            "trusts it fully",
        ),
        ("at 5s freeze m-1", managers.Failover, "after the freeze."),
        ("at 5s loss 100% m-1 - s-1", managers.VoterLoss, "without s-1, "),
        ("at 5s loss 100% m-1 - w-1", managers.VoterLoss, "s-1 hears m-1, so it supports no takeover."),
        ("at 5s crash contractor", managers.Outage, "A task needs a bid"),
        ("at 5s partition s-1,w-1 | *", managers.Failover, "s-1 leads, but gets no bid."),
        ("at 5s partition m-1 | *; at 15s heal", managers.VoterReturn, "m-1 follows the heartbeats of s-1 in term 2"),
        ("at 5s freeze 1 of state:working; at 5.3s thaw *", contractors.LostTask, "arrives within its lease"),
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
    assert [text.startswith("Nobody bid") for text in texts] == [False, False, True, False, False]


@pytest.mark.slow
def test_the_task_of_the_suggested_crash_rarely_waits():
    stories = [" ".join(stops_of("Crash a busy contractor", seed)[1]) for seed in range(200, 220)]
    assert sum("Nobody bid" in story for story in stories) <= 4


def status(sim):
    return Framer(sim).headline()


def test_a_dead_link_and_a_crash_leave_no_majority():
    driver = start_demo("auction", 101, "at 8s loss 100% m-1 - w-1; at 10s crash s-1")
    for second in 10.1, 15, 40:
        driver.go_to_time(round(second * SECOND))
        line = status(driver.sim)
        assert "no manager can get 2 of the 3 votes" in line.texts[0] and line.tone == "warn"
        assert "acks of w-1" not in line.texts[0]
    assert noted(driver.sim, notes.Awarded)[-1].time < 12 * SECOND


def test_the_crash_of_one_manager_does_not_stop_another_market():
    driver = start_demo("auction", 101, "at 11.9s crash m-1", managers=2)
    driver.go_to_time(12_500_000)
    assert driver.sim.names[noted(driver.sim, notes.Awarded)[-1].agent] == "m-2"
    assert "Nobody awards its tasks" in status(driver.sim).texts[0]


@pytest.mark.parametrize("manager", ["m-1", "m-2"])
def test_a_dead_link_concerns_only_the_tasks_of_its_own_manager(manager):
    driver = start_demo("auction", 5, managers=2)
    driver.go_to_time(4 * SECOND)
    contractor = next(one for one in cluster.workers(driver.sim) if one.jobs)
    driver = start_demo("auction", 5, f"at 4s loss 100% {manager} - {contractor.name}", managers=2)
    first, *_, last = play_through(driver, 15)
    assert first.told.stop.text.startswith(f"{contractor.name} has no link to {manager} while") and last.told.is_last


@pytest.mark.parametrize("fault", ["crash m-1", "partition m-1 | s-1 | *", "partition * > m-1,s-1", "crash contractor"])
def test_a_market_without_a_leader_or_contractors_has_an_obstacle(fault):
    driver = start_demo("auction", 5, f"at 5s {fault}")
    driver.go_to_time(5_100_000)
    assert has_obstacle(driver.sim)


@pytest.mark.parametrize(
    ("cut", "rule"), [("m-1 | *", "m-1 still runs"), ("m-1 > *", "m-1 still runs"), ("* > m-1", "stops renewing")]
)
def test_a_cut_off_manager_loses_its_lease_before_the_takeover(cut, rule):
    driver = start_demo("auction", 5, f"at 5s partition {cut}")
    sim, stops = driver.sim, play_through(driver, 50)
    assert "cannot renew its leadership lease" in next(stops).told.stop.text and agent(sim, "m-1").is_leader
    assert rule in next(stops).told.stop.text and not agent(sim, "m-1").is_leader and not noted(sim, notes.TookOver)
    lapse, rest = sim.now, list(stops)
    assert [(type(one.story), one.told.number) for one in rest] == [(managers.Failover, n) for n in range(3, 7)]
    assert {sim.names[note.agent] for note in noted(sim, notes.Awarded) if note.time > lapse} == {"s-1"}


def test_a_failover_under_heavy_loss_is_told_from_the_takeover():
    driver = start_demo("auction", 5, "at 5s loss 90% m-1 - *")
    stops = [one.told.stop for one in play_through(driver, 40) if type(one.story) is managers.Failover]
    takeover = noted(driver.sim, notes.TookOver)[0]
    award = next(note for note in noted(driver.sim, notes.Awarded) if note.agent == takeover.agent)
    assert stops[0].note == takeover
    assert "after the takeover" in stops[-1].text
    assert stops[-1].text.endswith(f"took {format_span(award.time - takeover.time)}.")


def test_lost_messages_end_a_lease_and_bar_an_honest_contractor():
    driver = start_demo("auction", 2, "at 10s loss 30%")
    sim, stops = driver.sim, play_through(driver, 45)
    next(stops)
    text = next(stops).told.stop.text
    task = find(TASK, text)
    messages = [event[MESSAGE] for event in sim.trace.ring if event[KIND] == Kind.LOST]
    lost = [one for one in messages if isinstance(one, Award | Progress | Renewed | Result) and one.task == task]
    assert noted(sim, notes.LeaseLost, task=task) and text.startswith(f"The network loses {len(lost)} message")

    last = next(one for one in stops if one.told.is_last)
    barred = noted(sim, notes.Barred)[0].data
    name = sim.names[barred.contractor]
    assert f"has barred {name} for 30 s: its trust fell to {format_trust(barred.trust)}" in last.told.stop.text
    assert f"{name} is honest" in last.told.stop.text and last.story.subject.leases[0].holder == barred.contractor


def test_work_that_a_cut_off_contractor_has_done_is_repeated():
    driver = start_demo("auction", 1, "at 13.9s partition c-06 > *")
    text = list(play_through(driver, 25))[-1].told.stop.text
    task = find(TASK, text)
    assert "c-06 did the same work unpaid" in text and len(noted(driver.sim, notes.Delivered, task=task)) == 2
    assert [driver.sim.names[note.data.to] for note in noted(driver.sim, notes.Paid, task=task)] == [text[:4]]


@pytest.mark.parametrize(
    ("fault", "phrase", "evidence"),
    [
        ("duplicate 30%", "only a contractor's first reply counts", notes.Duplicate),
        ("latency 500ms", "for bids, instead of 0.85 s", notes.Late),
        ("skew m-1 +1s", "An offset does not matter", notes.Paid),
        ("loss 100% s-1 - w-1", "closes no link of the manager m-1", notes.Paid),
        ("byzantine c-01 silent", "c-01 ignores its award", notes.Barred),
        ("byzantine c-01 overbidder", "because it has no free slot", notes.GivenBack),
        ("byzantine c-01 late", "rejects a bid that arrives after its round", notes.Late),
        ("byzantine c-01 doubler", "counts only the reply that arrives first", notes.Duplicate),
        ("byzantine c-01 pretender", "paid-for-results. A manager does not check a result", notes.Paid),
        ("byzantine c-01 greedy", "within-capacity. Only the contractor enforces", notes.Began),
        ("byzantine m-1 shill", "a winner cannot check the second price", notes.Awarded),
    ],
)
def test_a_lasting_fault_gets_its_rule(fault, phrase, evidence):
    driver = start_demo("auction", 1, f"at 10s {fault}")
    stops = [one.told for one in play_through(driver, 24)]
    assert phrase in stops[1].stop.text and any(note.time > 10 * SECOND for note in noted(driver.sim, evidence))


@pytest.mark.parametrize("fault", ["loss 2%", "skew s-1 +1s", "latency 20ms"])
def test_a_rule_does_not_deny_a_lease_that_expired_before_its_fault(fault):
    driver = start_demo("auction", 1, f"at 3s crash c-01;at 15s restart c-01;at 25s {fault}")
    text = list(play_through(driver, 40))[-1].told.stop.text
    assert any(note.kind == "lease-lost" for note in driver.sim.trace.notes) and "fault has ended no lease" in text


def test_a_cheat_wins_at_a_manager_that_has_not_seen_it_fail():
    driver = start_demo("auction", 1, managers=4)
    stop = next(
        one.told.stop for one in press_through(driver, "Add a cheat") if "still trusts it" in one.told.stop.text
    )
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
    assert "Two managers have led at once." in last.text and last.tone == "bad"


def test_the_stories_follow_another_trust_factor(monkeypatch):
    for module in reputation, sentences:
        monkeypatch.setattr(module, "FAILURE_TRUST_FACTOR", 0.4)
    texts = [one.told.stop.text for one in told("at 5s crash 1 of state:working; at 12s restart *", 13)]
    assert any("only 40%, so a bid of 1.00 counts as 2.50" in text for text in texts)
    assert "by 0.4, to 40%." in told("at 5s byzantine c-01 silent", 20)[1].told.stop.text
