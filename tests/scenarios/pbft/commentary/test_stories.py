"""Checks each stop of PBFT's stories against the run at that moment."""

import re

import pytest

from engine.base.duration import SECOND, format_span
from engine.runtime.events import KIND, MESSAGE, SOURCE, TARGET, TIME, Kind
from engine.views.framing import Framer
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol import notes
from scenarios.pbft.queries import cluster
from tests.support.told_stories import check_rewinds_and_replay, play_through, press_through, start_demo

pytestmark = pytest.mark.integration

AGREEMENT = "The honest replicas (?:agree|executed requests in the same order)"
STOPS_OF_FAULTS = {
    "Crash the primary": [5, 3],
    "Partition the replicas": [3, 3],
    "Let the primary lie": [6, 2],
    "Crash a backup": [2, 3, 3],
}
FAULTS_AND_REPAIRS = (
    "crash primary",
    "crash 1 of state:backup",
    "restart *",
    "partition r0,r1,c-1 | *",
    "partition r0 | *",
    "heal",
    "byzantine primary equivocator",
    "byzantine * honest",
    "freeze r1",
    "thaw *",
    "loss 20%",
    "crash c-1",
)


def noted(sim, kind):
    return [note for note in sim.trace.notes if isinstance(note.data, kind)]


def agent(sim, name):
    return sim.agents[sim.names.index(name)]


def named(sim, text):
    return [agent(sim, name) for name in re.findall(r"r\d+", text)]


def running(sim):
    return [one for one in cluster.replicas(sim) if sim.lifecycle.is_up(one.id)]


def slots_of(sim, client):
    request = agent(sim, client).pending
    return [slot for one in running(sim) for slot in one.log.values() if slot.pre_prepare and request in slot.batch]


def check_lost(sim, client, timestamp, primary):
    request = agent(sim, client).pending
    copies = [event for event in sim.trace.ring if event and event[MESSAGE] == request]
    assert request.timestamp == int(timestamp)
    assert [(event[TARGET], event[KIND]) for event in copies] == [(agent(sim, primary).id, Kind.DROPPED)]


def check_resent(sim, client):
    assert (agent(sim, client).id, agent(sim, client).timestamp) in [
        (note.agent, note.data.timestamp) for note in noted(sim, notes.AsksAll)
    ]
    assert any("progress" in one.ctx.timers for one in running(sim))


def check_new_view(sim, voters, view, heir):
    message = agent(sim, heir).new_view
    assert (message.view, message.replica) == (int(view), int(view) % sim.params.replicas)
    assert [change.replica for change in message.changes] == [one.id for one in named(sim, voters)]


def arrival_of(sim, client, timestamp):
    """Return when the client's timer generated its request with this timestamp."""
    timers = [event for event in sim.trace.ring if event and event[KIND] == Kind.TIMER and event[MESSAGE] == "ask"]
    return sorted(event[TIME] for event in timers if event[TARGET] == client)[timestamp - 1]


def check_result(sim, client, timestamp, waited, view):
    request = agent(sim, client).id, int(timestamp)
    (answer,) = [note for note in noted(sim, notes.Answered) if (note.agent, note.data.timestamp) == request]
    assert format_span(answer.time - arrival_of(sim, *request)) == waited
    executions = [note for note in noted(sim, notes.Executed) if request in [one[:2] for one in note.data.requests]]
    assert int(view) in [note.data.view for note in executions if sim.agents[note.agent].mode == "honest"]


def check_agreement(sim):
    digests = {(entry.block.seq, entry.block.digest) for one in cluster.correct_replicas(sim) for entry in one.chain}
    assert len(digests) == len(dict(digests))


def check_gap(sim, replica, had, goal):
    assert agent(sim, replica).last_executed == int(had)
    assert max(one.last_executed for one in cluster.replicas(sim)) == int(goal)


def check_copied(sim, replica, last, sources):
    target = agent(sim, replica)
    events = [event for event in sim.trace.ring if event and event[KIND] == Kind.DELIVER]
    senders = {event[SOURCE] for event in events if event[TARGET] == target.id and type(event[MESSAGE]) is m.Committed}
    assert target.last_executed >= int(last)
    assert sim.params.f < len(named(sim, sources)) and {one.id for one in named(sim, sources)} <= senders


def check_running(sim, count):
    assert len(running(sim)) == int(count)


def check_prepare_votes(sim, timestamp, client, votes):
    assert agent(sim, client).pending.timestamp == int(timestamp)
    assert max(1 + slot.prepares.count(*slot.vote_key()) for slot in slots_of(sim, client)) == int(votes)


def check_failed_election(sim):
    changing = [one for one in running(sim) if one.view_pending]
    assert changing and all(cluster.held_view_changes(one, one.view) < sim.params.quorum for one in changing)


def check_lie(sim, first, seq, a_timestamp, a_client, second, b_timestamp, b_client):
    for backups, timestamp, client in ((first, a_timestamp, a_client), (second, b_timestamp, b_client)):
        for backup in named(sim, backups):
            request = backup.log[int(seq)].batch[0]
            assert (sim.names[request.client], request.timestamp) == (client, int(timestamp))


def check_too_few_commits(sim, seq):
    for replica in cluster.correct_replicas(sim):
        slot = replica.log[int(seq)]
        assert replica.last_executed < int(seq) and slot.commits.count(*slot.vote_key()) < sim.params.quorum


def check_carried_over(sim, heir, seq, witnesses):
    message = agent(sim, heir).new_view
    (digest,) = [one.digest for one in message.pre_prepares if one.seq == int(seq)]
    reports = {change.replica: [(one.seq, one.digest) for one in change.prepared] for change in message.changes}
    assert all((int(seq), digest) in reports[one.id] for one in named(sim, witnesses))


CLAIMS = {
    r"(\S+) sent request (\d+) only to (\w+), so it is lost": check_lost,
    r"(\S+) resent the request to all": check_resent,
    r", and (r\d.*) voted for view (\d+)\..* made (\w+) the primary": check_new_view,
    r"(\S+) has the result of request (\d+) after ([\d.]+ s).*\. It committed in view (\d+)": check_result,
    AGREEMENT: check_agreement,
    r"The log of (\w+)[a-z, ]* ends at seq (\d+), .* up to seq (\d+)": check_gap,
    r"(\w+) copied seq (?:\d+ to )?(\d+) from ([^.]*)\.": check_copied,
    r"Only (\d+) of \d+ replicas run": check_running,
    r"Request (\d+) of (\S+) has only (\d+) of the \d+ prepare votes": check_prepare_votes,
    r"electing a primary needs": check_failed_election,
    r"told (.*) that seq (\d+) is A \(request (\d+) of (\S+)\), but told (.*) that .* (\d+) of (\S+)\)": check_lie,
    r"so none executes seq (\d+)": check_too_few_commits,
    r"(\w+) had to propose \w again at seq (\d+), because (.*) reported": check_carried_over,
}


def check_claims(sim, text):
    """Check each claim in `text`, and return the functions that did so."""
    found = {check: match for pattern, check in CLAIMS.items() if (match := re.search(pattern, text))}
    for check, match in found.items():
        check(sim, *match.groups())
    return set(found)


def follow_fault(title, seed):
    """Return whether the fault's stories reached all their stops, and the checks that their sentences needed."""
    driver, endings, checks = start_demo("pbft", seed), [], set()
    for told, _, _ in press_through(driver, title):
        checks |= check_claims(driver.sim, told.stop.text)
        if told.is_last:
            endings.append((told.number, bool(re.search(AGREEMENT, told.stop.text))))
    return endings == [(stops, True) for stops in STOPS_OF_FAULTS[title]], checks


def transcript(script, seconds, seed=4, **params):
    driver, texts = start_demo("pbft", seed, script, **params), []
    for told, _, _ in play_through(driver, seconds):
        check_claims(driver.sim, told.stop.text)
        texts.append(f"{told.number}/{told.total} {told.stop.text}")
    return texts


def test_each_suggested_fault_has_true_stops():
    results = [follow_fault(title, seed) for title in STOPS_OF_FAULTS for seed in (1, 2, 3)]
    assert all(is_complete for is_complete, _ in results)
    assert set().union(*[checks for _, checks in results]) == set(CLAIMS.values())


@pytest.mark.slow
@pytest.mark.parametrize("title", STOPS_OF_FAULTS)
def test_most_seeds_reach_the_last_stop(title):
    assert sum(follow_fault(title, seed)[0] for seed in range(100, 150)) >= 45


@pytest.mark.parametrize(
    "fault, cause", [("partition r0 | *", "is cut off"), ("freeze r0", "is frozen"), ("leave r0", "has left")]
)
def test_any_loss_of_the_primary_has_its_story(fault, cause):
    texts = transcript(f"at 3s {fault}", 7)
    assert texts[0].startswith(f"1/5 The primary r0 {cause}.")
    assert texts[-1].startswith("5/5") and "in view 1 without r0" in texts[-1]


def test_a_second_crash_ends_the_first_story_at_once():
    texts = transcript("at 3s crash r0; at 3.6s crash r2", 3.61)
    assert texts[-1].startswith("1/3 Only 2 of 4 replicas run. A quorum needs 3.")


def test_an_early_restart_keeps_the_request():
    texts = transcript("at 3s crash r0; at 4.5s restart r0", 7)
    assert "c-2 sent request 5" in texts[1] and "c-2 has the result of request 5" in texts[-1]


def test_a_failed_view_change_is_not_credited_with_the_result():
    driver = start_demo("pbft", 4, "at 3s crash r0,r1", f=2)
    texts = [told.stop.text for told, _, _ in play_through(driver, 9)]
    assert texts[3].startswith("View 1 failed too") and "made r2 the primary" in texts[3]
    assert "It committed in view 2 without r0 and r1" in texts[4]


def test_a_broken_guarantee_is_told():
    script = "at 1s byzantine r0,r1 colluder; at 3s byzantine r0,r1 honest; at 4s crash r2,r3"
    driver = start_demo("pbft", 4, script)
    *_, (told, _, _) = play_through(driver, 12)
    assert "agreement" in driver.sim.invariant_checker.broken
    assert told.stop.tone == "bad" and "Agreement is broken" in told.stop.text


@pytest.mark.parametrize("seed", [1, 2, 3, *[pytest.param(seed, marks=pytest.mark.slow) for seed in range(4, 25)]])
def test_rewinds_and_replays_tell_the_same_story(seed):
    check_rewinds_and_replay("pbft", seed, FAULTS_AND_REPAIRS)


def test_a_departure_ends_with_the_first_result_of_the_new_view():
    driver = start_demo("pbft", 18153, "at 2s leave primary")
    told = next(told for told, _, _ in press_through(driver, start_s=8) if told.is_last)
    assert told.time < 6 * SECOND and "in view 1 without r0" in told.stop.text


def test_events_has_each_view_that_starts_under_loss():
    driver = start_demo("pbft", 18202, "at 2s loss 30%")
    driver.go_to_time(6 * SECOND)
    text = "\n".join(line.text for line in Framer(driver.sim).event_lines())
    assert "View 2 started with primary r2" in text and "answer of view 1" not in text
