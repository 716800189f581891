"""Compares what a stop of Raft says with the trace and the servers."""

import re

from engine.base.duration import SECOND
from scenarios.common.silence import can_exchange
from scenarios.raft.protocol import notes
from scenarios.raft.queries import cluster

ROUNDING_US = SECOND // 100


def _server(sim, name):
    return sim.agents[sim.ids[name]]


def _noted(sim, kind, name=None):
    found = [note for note in sim.trace.notes if isinstance(note.data, kind)]
    return [note for note in found if name is None or note.agent == sim.ids[name]]


def check_history(sim, told):
    """Check the claims of a stop against the trace. They must hold at any later time."""
    text = told.stop.text

    def before(kind, name=None):
        return [note.data for note in _noted(sim, kind, name) if note.time <= told.time]

    if found := re.search(r"The leader (s\d+) ", text):
        assert before(notes.Elected, found[1])
    if found := re.search(r"(\d+) elections failed", text):
        last_won = max([won.term for won in before(notes.Elected)], default=0)
        terms = {one.term for one in before(notes.Stands) if one.term > last_won and not one.tentative}
        assert len(terms) > int(found[1])
    if found := re.search(r"(s\d+) started (an election|a pre-vote) for term (\d+)", text):
        assert notes.Stands(int(found[3]), found[2] == "a pre-vote") in before(notes.Stands, found[1])
    if found := re.search(r"(s\d+) won term (\d+) with (\d+) of (\d+)", text):
        assert notes.Elected(*map(int, found.groups()[1:])) in before(notes.Elected, found[1])
    if found := re.search(r"terms? (\d+)(?: to (\d+))? had no winner", text):
        assert not any(int(found[1]) <= won.term <= int(found[2] or found[1]) for won in before(notes.Elected))
    if found := re.search(r"(s\d+) returned as the leader of term (\d+), .* not heard of term (\d+)", text):
        terms = [note.data.term for note in _noted(sim, notes.NewTerm, found[1]) if note.time < told.time]
        assert before(notes.Elected, found[1])[-1].term == int(found[2]) and max(terms, default=0) < int(found[3])
    if found := re.search(r"(s\d+) gave up on term (\d+)", text):
        assert int(found[2]) not in [note.data.term for note in _noted(sim, notes.Elected, found[1])]
    if found := re.search(r"^(s\d+).* committed entry (\d+)\b", text):
        assert int(found[2]) in [commit.last for commit in before(notes.Committed, found[1])]
    if found := re.search(r"(s\d+) stepped down, .* the higher term (\d+)", text):
        assert int(found[2]) in [step.term for step in before(notes.StepsDown, found[1])]
    if found := re.search(r"(s\d+) deleted (\d+) conflicting entr\w+ from index (\d+)", text):
        assert (int(found[2]), int(found[3])) in [(one.count, one.first) for one in before(notes.Overwrites, found[1])]
    if found := re.search(r"(s\d+) accepted entry (\d+) in term (\d+), but could not commit", text):
        commits = [note for note in _noted(sim, notes.Committed, found[1]) if note.data.term == int(found[3])]
        assert all(note.data.last < int(found[2]) for note in commits if note.time < _end_of_faults(sim, told))
    if text.startswith("Elections repeat, because") and _end_of_faults(sim, told) > told.time + SECOND:
        assert any(told.time < note.time < told.time + SECOND for note in _noted(sim, notes.Stands))
    if "deposes each leader" in text and _end_of_faults(sim, told) > told.time + SECOND:
        assert any(note.time > told.time for note in _noted(sim, notes.StepsDown))
    if "No committed entry was lost" in text:
        assert all(one.index > told.event for one in sim.invariant_checker.broken.values())


def _end_of_faults(sim, told):
    """Return the time (µs) until which the faults of the stop stayed as they were."""
    later = [one.time for one in sim.fault_log.stories.stops if one.is_opening and one.time >= told.time]
    return min(later, default=sim.now)


def check_claims(sim, told):
    """Check the claims of a stop that the run has just reached against the state of the servers."""
    text = told.stop.text
    if found := re.search(r"(s\d+) started .* no leader for ([\d.]+) s", text):
        heard = _server(sim, found[1]).last_leader_contact
        assert float(found[2]) * SECOND <= _server(sim, found[1]).ctx.steady - heard + ROUNDING_US
    if found := re.search(r"^(s\d+).* committed entry (\d+)\b", text):
        leader, index = _server(sim, found[1]), int(found[2])
        copies = [one.id for one in cluster.servers(sim) if one.log.last >= index]
        stated = re.search(r"(\d+) of \d+ servers? confirmed it", text)
        assert leader.members.is_quorum(copies) and (not stated or int(stated[1]) <= len(copies))
    if found := re.search(r"(s\d+) accepted entry (\d+) .* got only (\d+) of (\d+)", text):
        leader, index = _server(sim, found[1]), int(found[2])
        copies = [one for one in cluster.servers(sim) if one.log.term_at(index) == leader.term]
        assert int(found[3]) <= len(copies) and int(found[3]) < int(found[4])
    if found := re.search(r"(s\d+) acted as the leader of term (\d+)", text):
        assert (_server(sim, found[1]).raft_state, _server(sim, found[1]).term) == ("leader", int(found[2]))
    if found := re.search(r"while (s\d+) led the old term (\d+)", text):
        assert (_server(sim, found[1]).raft_state, _server(sim, found[1]).term) == ("leader", int(found[2]))
    if found := re.search(r"(s\d+) stepped down.* It had never committed its entry (\d+)", text):
        assert _server(sim, found[1]).commit_index < int(found[2]) <= _server(sim, found[1]).log.last
    if found := re.search(r"(s\d+) copied entr\w+ (?:\d+ to )?(\d+) from", text):
        assert _server(sim, found[1]).log.last == int(found[2])
    if found := re.search(r"(s\d+) lost the election for term (\d+): (\d+) servers? refused", text):
        loser = _server(sim, found[1])
        assert loser.term == int(found[2]) and len(loser.rejections) >= int(found[3])
        assert sum(one.last_entry > loser.last_entry for one in cluster.servers(sim)) >= int(found[3])
    if found := re.search(r"At most (\d+) of \d+ servers", text):
        voters = [one.id for one in cluster.servers(sim) if one.can_campaign and sim.lifecycle.is_up(one.id)]
        assert int(found[1]) == max(sum(can_exchange(sim, a, b) or a == b for b in voters) for a in voters)
    if "lost heartbeats look like" in text:
        assert any(sim.network.link_settings(one.id, told.stop.note.agent).loss for one in cluster.servers(sim))
