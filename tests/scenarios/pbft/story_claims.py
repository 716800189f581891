"""Checks each claim of a sentence in PBFT's stories against the trace and the replicas."""

import re

from engine.base.duration import format_span
from engine.runtime.events import KIND, MESSAGE, SOURCE, TARGET, TIME, Kind
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol import notes
from scenarios.pbft.queries import cluster
from tests.support.told_stories import play_through, start_demo

AGREEMENT = "The honest replicas (?:agree|executed requests in the same order)|rather than let the logs differ"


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


def check_empty_queues(sim, pending, longest):
    assert sim.network.cuts or int(pending or 0) == sum(
        bool(one.pending) for one in cluster.clients(sim) if sim.lifecycle.is_up(one.id)
    )
    assert not any(one.backlog for one in cluster.clients(sim) if sim.lifecycle.is_up(one.id) and not sim.network.cuts)
    answers = noted(sim, notes.Answered)
    start = sim.fault_log.stories.latest.start
    waits = [one.time - arrival_of(sim, one.agent, one.data.timestamp) for one in answers if one.time > start]
    assert format_span(max(waits)) == longest
    assert sim.network.cuts or all(sim.now - arrival <= max(waits) for arrival in cluster.open_arrivals(sim))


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
    r"backlog ended .*? after the \w+(?:, with (\d+))?.* Requests waited up to ([\d.]+ s)": check_empty_queues,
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


def transcript(script, seconds, seed=4, **params):
    driver, texts = start_demo("pbft", seed, script, **params), []
    for told, _, _ in play_through(driver, seconds):
        check_claims(driver.sim, told.stop.text)
        texts.append(f"{told.number}/{told.total} {told.stop.text}")
    return texts
