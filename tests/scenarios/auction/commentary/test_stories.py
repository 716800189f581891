"""Each stop of the auction's stories agrees with the trace and the agents."""

import re

import pytest

from engine.base.duration import SECOND, format_span
from scenarios.auction.commentary.stories import cheat, contractors, managers
from scenarios.auction.protocol import notes
from scenarios.auction.protocol.leases import OVERDUE_FACTOR
from scenarios.auction.protocol.manager import reputation
from scenarios.auction.protocol.messages import Grant
from scenarios.auction.queries import cluster
from scenarios.auction.screen.activities import activities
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


def check_winner_crash(seed):
    sim, stops = stops_of("Crash a busy contractor", seed)
    text = next(stops)
    task, crashed = find(TASK, text), agent(sim, find(CONTRACTOR, text))
    assert sim.lifecycle.is_down(crashed.id) and leader(sim).contract_net.leases.held[task].holder == crashed.id

    text = next(stops)
    [lost] = noted(sim, notes.LeaseLost, task=task)
    assert lost.data.holder == crashed.id and text.endswith(f"to {leader(sim).reputation.trust[crashed.id]:.0%}.")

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
    assert next(stops).startswith(f"{task} was done once, and paid once.")
    assert len(noted(sim, notes.Delivered, task=task)) == len(noted(sim, notes.Paid, task=task)) == 1
    return True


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
    if "starts at" in text:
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
    assert "never led at once" in text and f"{format_span(award.time - crash)} after the crash" in text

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

    assert f"in {format_span(bid.lasts)}" in next(stops) and sim.now > awarded + bid.lasts and not record.overdue
    assert "stops renewing" in next(stops) and record.overdue
    assert sim.now - awarded > OVERDUE_FACTOR * bid.lasts + sim.params.lease * SECOND

    text = next(stops)
    [lowered] = noted(sim, notes.TrustLowered, task=task)
    assert text.endswith(f"to {100 * lowered.data.trust:g}%.")

    text = next(stops)
    if "bids lowest" not in text:
        assert text.startswith("No lowest bid of c-01 lost")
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
        ("at 5s crash 1 of state:idle", contractors.IdleCrash, "so this one took 0.85 s."),
        ("at 5s crash s-1", managers.VoterCrash, "without s-1, "),
        ("at 5s crash w-1", managers.VoterCrash, "m-1 and s-1 are still 2 of the 3 voters"),
        ("at 5s crash m-1; at 6s crash w-1", managers.NoMajority, "Only 1 of 3 voters runs."),
        ("at 5s crash m-1; at 5s restart m-1", managers.Failover, "after the restart."),
        ("at 5s crash 1 of state:working; at 5s restart *", contractors.WinnerRestart, "done once, and paid once"),
        ("at 5s byzantine c-01 defaulter; at 6s byzantine c-01 honest", cheat.CheatStops, "trusts it fully"),
    ],
)
def test_other_faults_and_early_repairs_have_their_own_endings(script, story, ending):
    last = told(script, 30)[-1]
    assert type(last.story) is story and last.told.is_last and ending in last.told.stop.text


@pytest.mark.parametrize("fault", ["partition m-1 | *", "freeze m-1", "crash contractor"])
def test_a_fault_without_a_story_ends_the_present_one(fault):
    assert [one.told.number for one in told(f"at 5s crash 1 of state:working; at 5.5s {fault}", 15)] == [1]


@pytest.mark.parametrize("mode", ["single-item", "neighbours"])
def test_a_market_without_leases_on_work_has_no_stories(mode):
    assert not told("at 2s crash c-01; at 3s byzantine c-02 defaulter", 6, mode=mode)


def test_a_failover_reports_the_trust_that_the_standby_lacks():
    driver = start_demo("auction", 67281, "at 8s crash c-01; at 16.1s restart c-01; at 16.2s crash m-1")
    text = next(one.told.stop.text for one in play_through(driver, 25) if "starts at" in one.told.stop.text)
    contractor = driver.sim.ids["c-01"]
    assert text == "m-1's trust in c-01 was 50%. As the standby, s-1 had no copy of that trust, so it starts at 100%."
    assert (
        agent(driver.sim, "m-1").reputation.trust[contractor] == 0.5
        and leader(driver.sim).reputation.trust.get(contractor, 1) == 1
    )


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
    for module in reputation, contractors:
        monkeypatch.setattr(module, "FAILURE_TRUST_FACTOR", 0.4)
    texts = [one.told.stop.text for one in told("at 5s crash 1 of state:working; at 12s restart *", 13)]
    assert "by 0.4, to 40%." in texts[1] and any("counts as 2.50" in text for text in texts)
