"""Checks each claim of a sentence in PBFT's stories against the trace and the replicas."""

import re

from engine.runtime.events import KIND, MESSAGE, SOURCE, TARGET, Kind
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol import notes
from scenarios.pbft.queries import cluster, observed
from tests.support.stop_rules import check_stop
from tests.support.told_stories import play_through, start_demo

AGREEMENT = "in the same order|agreed on the order|rather than let logs differ"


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


def check_new_view(sim, votes, view, heir):
    message = agent(sim, heir).new_view
    assert (message.view, message.replica) == (int(view), int(view) % sim.params.replicas)
    assert len(message.changes) >= int(votes)


def check_result(sim, client, timestamp, view):
    request = agent(sim, client).id, int(timestamp)
    assert request in [(note.agent, note.data.timestamp) for note in noted(sim, notes.Answered)]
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
    assert sum(one.mode != "silent" for one in running(sim)) == int(count)


def check_prepare_votes(sim, timestamp, client, votes):
    assert agent(sim, client).pending.timestamp == int(timestamp)
    assert max(1 + slot.prepares.count(*slot.vote_key()) for slot in slots_of(sim, client)) == int(votes)


def check_failed_election(sim):
    changing = [one for one in running(sim) if one.view_pending]
    assert all(cluster.held_view_changes(one, one.view) < sim.params.quorum for one in changing)


def check_lie(sim, seq, first, second):
    (a,), (b,) = [{one.log[int(seq)].digest for one in named(sim, backups)} for backups in (first, second)]
    assert a != b


def check_prepared(sim, backups):
    seq = noted(sim, observed.Equivocates)[0].data.seq
    prepared = [one for one in cluster.correct_replicas(sim) if seq in one.log and one.log[seq].prepared]
    assert prepared == named(sim, backups)


def check_too_few_commits(sim):
    seq = noted(sim, observed.Equivocates)[0].data.seq
    for replica in cluster.correct_replicas(sim):
        slot = replica.log[seq]
        assert replica.last_executed < seq and slot.commits.count(*slot.vote_key()) < sim.params.quorum


def check_carried_over(sim, heir, seq, witnesses):
    message = agent(sim, heir).new_view
    (digest,) = [one.digest for one in message.pre_prepares if one.seq == int(seq)]
    reports = {change.replica: [(one.seq, one.digest) for one in change.prepared] for change in message.changes}
    assert all((int(seq), digest) in reports[one.id] for one in named(sim, witnesses))


CLAIMS = {
    r"(\S+) sent request (\d+) only to (\w+), so it was lost": check_lost,
    r"(\S+) resent request \d+ to all": check_resent,
    r"(\d+) of \d+ replicas voted for view (\d+)\. A view is a turn as primary, here (\w+)'s": check_new_view,
    r"(\S+) got the result of request (\d+), because \d+ votes committed it in view (\d+)": check_result,
    AGREEMENT: check_agreement,
    r"(\w+) (?:came back|restarted) at seq (\d+), .* up to seq (\d+)": check_gap,
    r"(\w+) copied seq (?:\d+ to )?(\d+) from (r[^.]*)\.": check_copied,
    r"[Oo]nly (\d+) of \d+ replicas could vote": check_running,
    r"Request (\d+) of (\S+) got only (\d+) of \d+ prepare votes": check_prepare_votes,
    r"A view change could not help": check_failed_election,
    r"As seq (\d+), \w+ sent request A to (r.*), but B to (r[^.]*)\.": check_lie,
    r"Only (r.*) had \d+ prepare votes": check_prepared,
    r"so no backup had \d+ commits": check_too_few_commits,
    r"(\w+) proposed \w again as seq (\d+): (.*) had prepared": check_carried_over,
}


def check_claims(sim, text):
    """Check each claim in `text`, and return the functions that did so."""
    found = {check: match for pattern, check in CLAIMS.items() if (match := re.search(pattern, text))}
    for check, match in found.items():
        check(sim, *match.groups())
    return set(found)


def checked_stops(script, seconds, seed=4, **params):
    """Yield the run and each stop, while the run stands there. Check the words and the claims of each stop."""
    driver = start_demo("pbft", seed, script, **params)
    for told, _, _ in play_through(driver, seconds):
        check_stop(told.stop, is_main_demo=True)
        check_claims(driver.sim, told.stop.text)
        yield driver.sim, told


def transcript(script, seconds, seed=4, **params):
    return [f"{told.label} {told.stop.text}" for _, told in checked_stops(script, seconds, seed, **params)]
