"""Says why a server has started an election, and which votes it lacks."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import brief_duration, format_moment
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.runtime.events import KIND, MESSAGE, SOURCE, Kind
from engine.runtime.observers.fault_kinds import HONEST
from scenarios.common.quorum_reasons import (
    be,
    delayed,
    delivered,
    describe_absence,
    describe_stale_timer,
    describe_timer_fault,
    has,
    join_sentences,
    sent_before,
    troubled,
    with_exact_label,
)
from scenarios.common.reason_facts import arrival
from scenarios.raft import cluster, notes
from scenarios.raft import messages as m
from scenarios.raft.metrics import leaders_by_term
from scenarios.raft.server import Server
from scenarios.raft.stores import NOBODY
from scenarios.raft.why import replication

if TYPE_CHECKING:
    from engine.runtime.trace.trace import Noted
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.fates import Fates, MessageFate
    from engine.tools.explanation.reasons.hooks import Points


def describe_timeout(server: Server) -> str:
    """Return the election timeout in words, such as `a random 150ms to 300ms`."""
    shortest, longest = brief_duration(server.min_election_timeout), brief_duration(server.max_election_timeout)
    return shortest if shortest == longest else f"a random {shortest} to {longest}"


def timeout_rule(server: Server) -> str:
    """Return the sentence about the election timeout of a follower."""
    kind = "a pre-vote" if server.params.prevote else "an election"
    return f"A follower starts {kind} after {describe_timeout(server)} without a message from a leader."


def vote_rule(server: Server) -> str:
    """Return the sentence about the votes that a candidate needs."""
    return f"A candidate needs the votes of {replication.describe_quorum(server.members)}."


def campaigns(evidence: RunEvidence, server: Server) -> list[Noted[notes.Stands]]:
    """Return the notes of the elections and pre-votes that `server` has started, oldest first."""
    return [note for note in evidence.notes(notes.Stands) if note.agent == server.id]


def last_contact(evidence: RunEvidence, server: Server) -> MessageFate | None:
    """Return the latest request that `server` has accepted from a leader, if the trace has one."""
    terms = [
        (note.time, note.data.term)
        for note in evidence.notes((notes.NewTerm, notes.Stands))
        if note.agent == server.id and not getattr(note.data, "tentative", False)
    ]
    requests = delivered(evidence.fates((m.AppendEntries, m.InstallSnapshot), since=0, to=server.id))
    for request in requests[::-1]:
        if not any(time <= arrival(request) and term > request.message.term for time, term in terms):
            return request
    return None


def describe_contact(evidence: RunEvidence, server: Server, contact: MessageFate) -> str:
    """Return a clause such as `s2 last heard from s1 at t=2s`."""
    return f"{server.name} last heard from {evidence.sim.names[contact.sender]} at {format_moment(arrival(contact))}"


def leader_silence(evidence: RunEvidence, server: Server, contact: MessageFate) -> Points:
    """Say what has become of the leader's heartbeats to `server` since its last `contact`."""
    sim = evidence.sim
    leader = one_of(Server, sim, contact.sender) if contact.sender not in sim.lifecycle.left else None
    heartbeats = evidence.fates(m.Heartbeat, since=contact.sent + 1, senders=[contact.sender], to=server.id)
    if troubled(heartbeats) or leader is None or not sim.lifecycle.is_up(leader.id):
        yield heartbeats
    elif (leader.raft_state, leader.term) != ("leader", contact.message.term):
        yield (
            f"{leader.name} {be(evidence)} no longer the leader of term {contact.message.term}, and only a leader "
            "sends heartbeats."
        )
    elif server.id not in leader.next_index:
        yield f"{leader.name} {has(evidence)} removed {server.name} from the configuration, and sends it no heartbeats."
    elif fault := describe_timer_fault(evidence, leader.id, contact.sent):
        yield f"A leader sends a heartbeat every {brief_duration(leader.heartbeat_interval)} by its own timer. {fault}"
    elif leader.heartbeat_interval >= server.min_election_timeout:
        yield f"A leader sends a heartbeat only every {brief_duration(leader.heartbeat_interval)}."


def election_start(evidence: RunEvidence, note: Noted[notes.Stands]) -> Points:
    """Give the rule by which a server started an election or a pre-vote."""
    sim = evidence.sim
    server, event = one_of(Server, sim, note.agent), evidence.event(note.index)
    earlier = [one for one in campaigns(evidence, server) if one.index < note.index][-1:]
    now = format_moment(note.time)
    if event is None or event[KIND] == Kind.COMMAND:
        yield f"The command campaign made {server.name} start at {now}, as if its election timeout had elapsed."
    elif isinstance(event[MESSAGE], m.TimeoutNow):
        yield (
            f"The target of a leadership transfer starts an election at once. {server.name} got the TimeoutNow of "
            f"{sim.names[event[SOURCE]]} at {now}."
        )
    elif isinstance(event[MESSAGE], m.Vote):
        quorum = replication.describe_quorum(server.members)
        yield (
            f"With PreVote, a server raises its term only if {quorum} would vote for it. {server.name} had those at "
            f"{now}."
        )
        yield from earlier
    elif server.ctx.is_timer_fired:
        yield f"The command fire made the election timer of {server.name} expire at {now}."
    else:
        yield from _election_timeout(evidence, server, earlier[0] if earlier else None)


def _election_timeout(evidence: RunEvidence, server: Server, previous: Noted[notes.Stands] | None) -> Points:
    """Say what last reset the election timer of `server`, which has just expired."""
    sim, name = evidence.sim, server.name
    contact = last_contact(evidence, server)
    votes = evidence.fates(m.Vote, since=0, senders=[server.id], where=lambda vote: vote.granted and not vote.tentative)
    resets = [
        (vote.sent, f"{name} voted for {sim.names[vote.receiver]} at {format_moment(vote.sent)}")
        for vote in votes.messages
    ]
    resets += [
        (one.time, f"{name} stepped down at {format_moment(one.time)}")
        for one in evidence.notes(notes.StepsDown)
        if one.agent == server.id
    ]
    resets += [
        (one.time, f"{name} restarted at {format_moment(one.time)}")
        for one in sim.trace.notes
        if (one.kind, one.agent) == ("restart", server.id)
    ]
    if contact is not None:
        resets.append((arrival(contact), describe_contact(evidence, server, contact)))
    start, reset = max(resets, key=lambda one: one[0], default=(0, f"{name} had no recent message from a leader"))
    now = format_moment(sim.now)
    if previous is not None and previous.time >= start:
        kind = "pre-votes" if previous.data.tentative else "votes"
        yield join_sentences(
            f"A server tries again if it has not won within {describe_timeout(server)}.",
            f"{name} asked for {kind} for term {previous.data.term} at {format_moment(previous.time)}, and timed out "
            f"at {now}.",
            describe_timer_fault(evidence, server.id, previous.time),
        )
        yield from missing_votes(evidence, server, previous)
        return
    yield join_sentences(
        timeout_rule(server), f"{reset}, and timed out at {now}.", describe_timer_fault(evidence, server.id, start)
    )
    if stale := describe_stale_timer(evidence, server.id):
        yield stale
    elif contact is not None and arrival(contact) == start:
        yield from leader_silence(evidence, server, contact)
    elif (leader := cluster.current_leader(sim)) is not None and sim.lifecycle.is_up(leader.id):
        sent = evidence.fates((m.RequestVote, m.AppendEntries), since=start, senders=[leader.id], to=server.id)
        if troubled(sent):
            yield with_exact_label(sent)
    elif start:
        yield from slow_round_trip(evidence, server, evidence.fates(m.Vote, since=start, senders=[server.id]))


def candidacy(evidence: RunEvidence, candidate: Server) -> Points:
    """Say which votes the running `candidate` has and lacks."""
    own = campaigns(evidence, candidate)
    kind = "pre-votes" if candidate.raft_state == "pre-candidate" else "votes"
    voters = [voter for voter in candidate.votes if candidate.members.has_vote(voter)]
    count = "only its own" if voters == [candidate.id] else f"those of {evidence.names(voters) or 'no voter'}"
    asked = f" asked at {format_moment(own[-1].time)}, and" if own else ""
    yield (
        f"A candidate needs the {kind} of {replication.describe_quorum(candidate.members)}. {candidate.name}{asked} "
        f"has {count}."
    )
    for campaign in own[-1:]:
        yield from missing_votes(evidence, candidate, campaign)
        yield campaign


def missing_votes(evidence: RunEvidence, candidate: Server, campaign: Noted[notes.Stands]) -> list[str | Fates]:
    """Say what became of the requests of one `campaign`, and why servers refused them."""
    sim, term, tentative = evidence.sim, campaign.data.term, campaign.data.tentative
    about = f"for term {term}" if not tentative else ""
    requests = evidence.fates(
        m.RequestVote,
        since=campaign.time,
        senders=[candidate.id],
        where=lambda request: (request.term, request.tentative) == (term, tentative),
        about=about,
    )
    requests = sent_before(requests, campaign.time + 1)
    received = {request.receiver: request for request in delivered(requests)}
    replies = evidence.fates(m.Vote, since=campaign.time, to=candidate.id, about=about)
    answers = [one for one in replies.messages if one.sender in received and one.sent == arrival(received[one.sender])]
    replies = replies._replace(messages=answers)
    granted = {one.sender for one in delivered(replies) if one.message.granted}
    absent = [
        peer for peer in replication.other_voters(candidate) if not sim.lifecycle.is_up(peer) and peer not in granted
    ]
    requests = requests._replace(senders=[], messages=[one for one in requests.messages if one.receiver not in absent])
    points: list[str | Fates] = [*slow_round_trip(evidence, candidate, requests, replies)]
    points += [fates for fates in (requests, replies) if troubled(fates)]
    points += _refusals(evidence, {one: request for one, request in received.items() if one not in absent}, answers)
    points.append(describe_absence(evidence, absent))
    return list(filter(None, points))


def slow_round_trip(evidence: RunEvidence, server: Server, *directions: Fates) -> list[str]:
    """Say that messages take too long for an election, if they do."""
    delays = [min([message.delay for message in delayed(fates)], default=0) for fates in directions]
    if 2 * max(delays) < server.min_election_timeout:
        return []
    return [
        f"An election needs a round trip before the election timeout, which is at most "
        f"{brief_duration(server.max_election_timeout)}. A message "
        f"{'took' if evidence.is_past else 'takes'} {brief_duration(max(delays))} one way."
    ]


def _refusals(evidence: RunEvidence, requests: dict[int, MessageFate], answers: list[MessageFate]) -> list[str]:
    """Give the rules by which the receivers of these `requests` refused or ignored them."""
    sim = evidence.sim
    votes = {answer.sender: answer.message for answer in answers}
    by_rule: dict[str, list[int]] = {}
    for voter, delivery in requests.items():
        request, vote, server = delivery.message, votes.get(voter), one_of(Server, sim, voter)
        if server.mode != HONEST and vote is None:
            continue
        if vote is None:
            rule = (
                f"A server may ignore a candidate for {brief_duration(server.min_election_timeout)} after it hears "
                "from a leader."
            )
        elif vote.granted:
            continue
        elif vote.term > request.term or (request.tentative and vote.term == request.term):
            rule = "A server refuses a candidate whose term is out of date."
        elif not request.tentative and _has_voted(evidence, voter, request.term, arrival(delivery)):
            rule = "A server votes only once in each term."
        elif cluster.last_entry(server) > (request.last_term, request.last_index):
            rule = "A server refuses a candidate whose log is less up-to-date than its own."
        else:
            continue
        by_rule.setdefault(rule, []).append(voter)
    ranked = sorted(by_rule.items(), key=lambda item: len(item[1]), reverse=True)
    return [f"{rule} So {evidence.names(voters)} gave it no vote." for rule, voters in ranked]


def _has_voted(evidence: RunEvidence, voter: int, term: int, time: int) -> bool:
    """Return whether `voter` had voted in `term` by `time` (µs), for itself or for another server."""
    own = [note.data for note in evidence.notes(notes.Stands, until=time) if note.agent == voter]
    if any(campaign.term == term and not campaign.tentative for campaign in own):
        return True
    votes = evidence.fates(m.Vote, since=0, senders=[voter], where=lambda vote: vote.granted and not vote.tentative)
    return any(vote.message.term == term and vote.sent <= time for vote in votes.messages)


def victory(evidence: RunEvidence, note: Noted[notes.Elected]) -> Points:
    """Say when a server won its votes, and how many terms had no winner before that."""
    sim, term = evidence.sim, note.data.term
    leader = one_of(Server, sim, note.agent)
    own = [one for one in campaigns(evidence, leader) if one.data.term == term]
    leaders = leaders_by_term(sim)
    failed = term - 1 - max([one for one, (winner,) in leaders.items() if one < term and winner != NOBODY], default=0)
    asked = f" asked at {format_moment(own[-1].time)}, and" if own else ""
    yield join_sentences(
        vote_rule(leader),
        f"{plural(failed, 'term')} had passed without a winner." if failed else "",
        f"{leader.name}{asked} had those of {evidence.names(leader.votes)} at {format_moment(note.time)}.",
    )
    yield from own[-1:]
