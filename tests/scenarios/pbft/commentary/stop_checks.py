"""Compares the names and numbers in each stop of PBFT with the trace and the replicas."""

from engine.base.duration import format_span
from engine.runtime.events import KIND, MESSAGE, SOURCE, TARGET, Kind
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol import notes
from scenarios.pbft.queries import cluster, observed
from tests.support.moments import notes_of
from tests.support.stated_rules import arrivals
from tests.support.stop_facts import assert_gives, checked_stops, names_in, numbers_in
from tests.support.told_stories import play_through, start_demo


def true_stops(sim, told_arrivals):
    """Yield each stop of the arrivals while the run stands there, after checking it."""
    for one in checked_stops(sim, told_arrivals, {}):
        stop = one.stop
        check = BY_NOTE[type(stop.note.data)] if stop.note else BY_SOURCE.get(one.source)
        if check and not (stop.invariant or one.told.is_missed):
            check(sim, one.story, stop)
        if one.told.is_last and not stop.invariant:
            _agreement(sim)
        yield one


def stops_after(script, seconds, seed=4, **params):
    """Return the run of the demo with `script`, and its `true_stops` for these virtual `seconds`."""
    driver = start_demo("pbft", seed, script, **params)
    return driver.sim, true_stops(driver.sim, play_through(driver, seconds))


def _running(sim):
    return [one for one in cluster.replicas(sim) if sim.is_up(one.id)]


def _named(sim, stop, besides=None):
    """Return the replicas that `stop` names, other than the one with the id `besides`."""
    return [one for one in cluster.replicas(sim) if one.name in names_in(stop.text) and one.id != besides]


def _slots_of(replicas, request):
    slots = [slot for one in replicas for slot in one.log.values() if slot.pre_prepare]
    return [slot for slot in slots if request in [(one.client, one.timestamp) for one in slot.batch]]


def _count_votes(slot):
    """The pre-prepare counts as the primary's prepare vote."""
    return slot.commits.count(*slot.vote_key()) if slot.prepared else 1 + slot.prepares.count(*slot.vote_key())


def _agreement(sim):
    digests = {(entry.block.seq, entry.block.digest) for one in cluster.correct_replicas(sim) for entry in one.chain}
    assert len(digests) == len(dict(digests)) or sim.invariant_checker.broken


def _resend(sim, story, stop):
    client = sim.agents[stop.note.agent]
    assert_gives(stop.text, client.name, client.timestamp)
    assert any("progress" in one.ctx.timers for one in _running(sim))


def _timeout(sim, story, stop):
    replica = sim.agents[stop.note.agent]
    client, timestamp = story.request
    assert_gives(stop.text, replica.name, sim.names[client], timestamp)
    if story.attack:
        assert_gives(stop.text, timestamp, stop.note.data.view)
    elif len(numbers_in(stop.text)) > 1:
        [slot] = _slots_of([replica], (client, timestamp))
        assert_gives(stop.text, timestamp, _count_votes(slot), sim.params.quorum)


def _new_view(sim, story, stop):
    heir, votes = sim.agents[stop.note.agent], sim.params.quorum
    assert heir.id == heir.new_view.view % sim.params.replicas and len(heir.new_view.changes) >= votes
    assert_gives(stop.text, heir.name, heir.new_view.view, votes)


def _result(sim, story, stop):
    request = stop.note.agent, stop.note.data.timestamp
    executions = [note for note in notes_of(sim, notes.Executed) if request in [one[:2] for one in note.data.requests]]
    view = next(note.data.view for note in executions if note.agent not in sim.lifecycle.misbehaved)
    if stop.is_ending:
        assert_gives(stop.text, view, format_span(story.timeouts[view]))
    else:
        rule = (view, sim.params.quorum) if story.execution else (sim.params.f + 1,)
        assert_gives(stop.text, sim.names[request[0]], request[1], *rule)


def _transfer(sim, story, stop):
    assert_gives(stop.text, sim.names[stop.note.agent], stop.note.data.seq, sim.names[stop.note.data.source])


def _lie(sim, story, stop):
    seq = stop.note.data.seq
    (a,), (b,) = [{sim.agents[one].log[seq].digest for one in backups} for backups in story.told.values()]
    assert a != b
    assert_gives(stop.text, seq, *[sim.names[one] for backups in story.told.values() for one in backups])


def _lost_request(sim, story, stop):
    client = sim.agents[story.request.client]
    assert_gives(stop.text, client.name, client.pending.timestamp)
    for addressee in _named(sim, stop):
        events = [event for event in sim.trace.ring if event and event[MESSAGE] == client.pending]
        if sim.lifecycle.is_down(addressee.id):
            assert [(event[TARGET], event[KIND]) for event in events] == [(addressee.id, Kind.DROPPED)]


def _gap(sim, story, stop):
    replica = sim.agents[story.replica]
    assert_gives(stop.text, replica.name, replica.last_executed, max(one.last_executed for one in _running(sim)))


def _copied_batches(sim, story, stop):
    replica, sources = sim.agents[story.replica], {one.id for one in _named(sim, stop, besides=story.replica)}
    assert_gives(stop.text, replica.name, story.goal)
    assert replica.last_executed >= story.goal
    senders = {event[SOURCE] for event in arrivals(sim, m.Committed, replica.id)}
    assert sources <= senders and not 0 < len(sources) <= sim.params.f


def _too_few_replicas(sim, story, stop):
    if count := sum(one.mode != "silent" for one in _running(sim)):
        assert_gives(stop.text, count, sim.params.replicas, sim.params.quorum)


def _missing_votes(sim, story, stop):
    client = sim.agents[story.request.client]
    assert_gives(stop.text, client.name, client.pending.timestamp)
    if len(numbers_in(stop.text)) > 1:
        best = max(_slots_of(_running(sim), tuple(story.request)), key=lambda slot: (slot.prepared, _count_votes(slot)))
        assert_gives(stop.text, client.pending.timestamp, _count_votes(best), sim.params.quorum)


def _failed_view_change(sim, story, stop):
    changing = [one for one in _running(sim) if one.view_pending]
    assert all(cluster.held_view_changes(one, one.view) < sim.params.quorum for one in changing)


def _split_votes(sim, story, stop):
    seq, honest = notes_of(sim, observed.Equivocates)[0].data.seq, cluster.correct_replicas(sim)
    assert _named(sim, stop, besides=story.primary) == [one for one in honest if one.log[seq].prepared]
    for replica in honest:
        slot = replica.log[seq]
        assert replica.last_executed < seq and slot.commits.count(*slot.vote_key()) < sim.params.quorum


def _carried_over(sim, story, stop):
    message = sim.agents[story.new_view.agent].new_view
    digests = {one.digest for one in message.pre_prepares if one.seq == story.seq}
    reports = {change.replica: {one.digest for one in change.prepared} for change in message.changes}
    assert all(digests & reports[one.id] for one in _named(sim, stop, besides=message.replica))
    assert set(numbers_in(stop.text)) <= {story.seq}


BY_NOTE = {
    notes.AsksAll: _resend,
    notes.WantsView: _timeout,
    notes.NewView: _new_view,
    notes.Answered: _result,
    notes.CatchesUp: _transfer,
    observed.Equivocates: _lie,
}
BY_SOURCE = {  # for the stops without a note
    "LostPrimary.lose_request": _lost_request,
    "CatchUp.open": _gap,
    "CatchUp.copy": _copied_batches,
    "TooFewReplicas.open": _too_few_replicas,
    "TooFewReplicas.count_votes": _missing_votes,
    "TooFewReplicas.fail_view_change": _failed_view_change,
    "Split.count_votes": _missing_votes,
    "Split.fail_view_change": _failed_view_change,
    "Lie.count_votes": _split_votes,
    "Lie.propose_again": _carried_over,
}
