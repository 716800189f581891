"""Compares the names and numbers in each stop of Raft with the trace and the servers."""

from engine.base.duration import SECOND, format_span
from engine.declarations.responses import MAX_STOPS
from scenarios.common.silence import can_exchange
from scenarios.raft.commentary.stories.timeouts import Silence
from scenarios.raft.protocol import notes
from scenarios.raft.queries import cluster
from scenarios.raft.queries.electorate import count_failed_elections
from tests.support.moments import notes_of
from tests.support.stop_facts import assert_gives, checked_stops, names_in, numbers_in

ROUNDING_S = 0.01


def true_stops(sim, arrivals):
    """Yield each stop of the `arrivals` while the run stands there, after checking it."""
    for one in checked_stops(sim, arrivals, {}):
        stop, stage = one.stop, one.source.partition(".")[2]
        assert one.told.number <= MAX_STOPS and not one.told.is_missed
        assert not (stop.tone == "good" and sim.invariant_checker.broken)
        check = BY_NOTE[type(stop.note.data)] if stop.note else BY_SOURCE.get(one.source) or BY_SOURCE.get(stage)
        if check and not stop.invariant:
            check(sim, one.story, stop)
        yield one


def _running_voters(sim):
    return [one for one in cluster.servers(sim) if one.can_campaign and sim.is_up(one.id)]


def _reach(sim, server):
    return sum(one is server or can_exchange(sim, one.id, server.id) for one in _running_voters(sim))


def _won_terms(sim):
    return {note.data.term for note in notes_of(sim, notes.Elected)}


def _candidacy(sim, story, stop):
    """Unless the stop is about the votes, it gives only the term, or at most the time since a leader was heard."""
    server, term = sim.agents[stop.note.agent], stop.note.data.term
    assert names_in(stop.text) == [server.name]
    if "attempt" in story.plan:
        assert_gives(stop.text, term, _reach(sim, server), server.members.quorum_size)
    elif story.plan[story.stops - 2] == "second_timeout":
        assert_gives(stop.text, term - 1, format_span(story.round_trip))
        assert (server.id, term - 1) not in [(note.agent, note.data.term) for note in notes_of(sim, notes.Elected)]
    else:
        silence = (server.ctx.steady - server.last_leader_contact) / SECOND
        assert set(numbers_in(stop.text)) <= {term}
        assert all(seconds <= silence + ROUNDING_S for seconds in numbers_in(stop.text, "s"))
    if getattr(story, "silence", None) is Silence.LOST:
        assert any(sim.network.link_settings(one.id, server.id).loss for one in cluster.servers(sim))


def _victory(sim, story, stop):
    """Any further number is the term of an old leader that the stop names, or a term without a winner."""
    won, winner = stop.note.data, sim.names[stop.note.agent]
    assert_gives(stop.text, winner, won.term, won.votes, won.voters)
    rivals = [sim.agents[sim.ids[name]] for name in names_in(stop.text) if name != winner]
    further = set(numbers_in(stop.text)) - {won.term, won.votes, won.voters}
    assert further & _won_terms(sim) <= {one.term for one in rivals if one.raft_state == "leader"}
    assert all(one.raft_state == "leader" or one.id == story.candidate for one in rivals)


def _commit(sim, story, stop):
    leader, index = sim.agents[stop.note.agent], stop.note.data.last
    assert_gives(stop.text, leader.name, index)
    assert leader.members.is_quorum([one.id for one in cluster.servers(sim) if one.log.last >= index])
    if not leader.members.old:
        assert_gives(stop.text, index, leader.members.quorum_size, len(leader.members.voters))


def _step_down(sim, story, stop):
    """Any number besides the higher term is an entry that the server has not committed."""
    server, term = sim.agents[stop.note.agent], stop.note.data.term
    has_new_term = any(note.index == stop.note.index for note in notes_of(sim, notes.NewTerm))
    assert_gives(stop.text, server.name, *[term] * has_new_term)
    assert all(server.commit_index < index <= server.log.last for index in set(numbers_in(stop.text)) - {term})


def _deletion(sim, story, stop):
    assert_gives(stop.text, sim.names[stop.note.agent], stop.note.data.count, stop.note.data.first)


def _snapshot(sim, story, stop):
    assert_gives(stop.text, sim.names[stop.note.agent], stop.note.data.index)


def _lost_leader(sim, story, stop):
    winner = max(notes_of(sim, notes.Elected), key=lambda note: note.data.term)
    assert names_in(stop.text) == [sim.names[winner.agent]]


def _cut_off_leader(sim, story, stop):
    _lost_leader(sim, story, stop)
    members = sim.agents[story.old].members
    assert_gives(stop.text, _reach(sim, sim.agents[story.old]), len(members.voters), members.quorum_size)


def _lost_follower(sim, story, stop):
    leader = cluster.current_leader(sim)
    assert_gives(stop.text, leader.name, _reach(sim, leader), len(leader.members.voters), leader.members.quorum_size)


def _no_majority(sim, story, stop):
    if voters := _running_voters(sim):
        assert_gives(stop.text, max(_reach(sim, one) for one in voters), len(voters[0].members.voters))


def _return(sim, story, stop):
    server, leader = sim.agents[story.server], sim.agents[story.leader]
    if server.raft_state == "leader":
        assert server.term < leader.term
        assert_gives(stop.text, server.name, server.term, leader.term)


def _failed_elections(sim, story, stop):
    if numbers_in(stop.text):
        terms = {note.data.term for note in notes_of(sim, notes.Stands) if not note.data.tentative}
        assert count_failed_elections(sim) < sum(term > max(_won_terms(sim), default=0) for term in terms)
        assert_gives(stop.text, count_failed_elections(sim), sim.agents[story.candidate].members.quorum_size)


def _leader_without_majority(sim, story, stop):
    leader = sim.agents[story.server]
    assert leader.raft_state == "leader"
    if not story.entry:
        assert_gives(stop.text, leader.name, leader.term, max(_won_terms(sim)))
        return
    acks, needed = _reach(sim, leader), leader.members.quorum_size
    copies = sum(one.log.term_at(story.entry) == leader.term for one in cluster.servers(sim))
    assert leader.commit_index < story.entry and acks <= copies and acks < needed
    assert_gives(stop.text, leader.name, story.entry, leader.term, acks, needed)


def _refusal(sim, story, stop):
    [loser] = [sim.agents[sim.ids[name]] for name in names_in(stop.text)]
    ahead = [one for one in cluster.servers(sim) if one.id in loser.rejections and one.last_entry > loser.last_entry]
    assert_gives(stop.text, loser.term, len(ahead))


def _copied_entries(sim, story, stop):
    server = sim.agents[story.server]
    assert_gives(stop.text, server.name, server.log.last, cluster.current_leader(sim).name)


BY_NOTE = {
    notes.Stands: _candidacy,
    notes.Elected: _victory,
    notes.Committed: _commit,
    notes.StepsDown: _step_down,
    notes.Overwrites: _deletion,
    notes.Installed: _snapshot,
}
BY_SOURCE = {  # for the stops without a note; a stage alone stands for every story that has it
    "LeaderStops.open": _lost_leader,
    "LeaderCutOff.open": _cut_off_leader,
    "FollowerLoss.open": _lost_follower,
    "NoMajority.open": _no_majority,
    "Rejoin.open": _return,
    "vote": _failed_elections,
    "old_leader": _leader_without_majority,
    "attempt": _leader_without_majority,
    "refusal": _refusal,
    "repair": _copied_entries,
}
