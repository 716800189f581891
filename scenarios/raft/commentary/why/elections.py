"""Says why a server has started an election, and which votes it lacks."""

from statistics import median_low

from engine.base.duration import brief_duration, format_moment
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.runtime.events import KIND, MESSAGE, SOURCE, Kind
from engine.runtime.observers.fault_kinds import DOWN_KINDS, HONEST
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.fates import Fates, MessageFate, MessageOutcome
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from scenarios.common.quorum_reasons import (
    be,
    delayed,
    delivered,
    describe_absence,
    describe_period,
    describe_stale_timer,
    describe_timer,
    describe_timer_fault,
    has,
    own_notes,
    sent_before,
    troubled,
    with_exact_label,
)
from scenarios.common.reason_facts import arrival, faults_of
from scenarios.raft.commentary.why import replication
from scenarios.raft.protocol import messages as m
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import NOBODY
from scenarios.raft.protocol.rules import LOG_BEHIND
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries import cluster
from scenarios.raft.queries.counters import leaders_by_term
from scenarios.raft.queries.run import RaftEvidence

ONE_VOTE_RULE = "A server votes only once in each term."
SETTLED_OUTCOMES = (MessageOutcome.ARRIVED, MessageOutcome.RECEIVER_DOWN, MessageOutcome.QUEUED)
"""The outcomes of an election's messages with which neither the network nor a wait explains a missing vote."""


def describe_timeout(server: Server) -> str:
    """Return the election timeout in words, such as `a random 150ms to 300ms`."""
    shortest, longest = brief_duration(server.min_election_timeout), brief_duration(server.max_election_timeout)
    return shortest if shortest == longest else f"a random {shortest} to {longest}"


def timeout_rule(server: Server) -> str:
    """Return the sentence about the election timeout of a follower."""
    kind = "a pre-vote" if server.params.prevote else "an election"
    return f"A follower starts {kind} after {describe_timeout(server)} without a message from a leader."


def vote_rule(server: Server) -> str:
    """Return the sentence about the votes that `server` needs as a candidate."""
    kind = "pre-votes" if server.raft_state == "pre-candidate" else "votes"
    return f"A candidate needs the {kind} of {server.members.describe_quorum()}."


def round_trip_rule(server: Server) -> str:
    """Return the sentence about the time that an election may take."""
    longest = brief_duration(server.max_election_timeout)
    return f"An election needs a round trip before the election timeout, which is at most {longest}."


def last_contact(evidence: RaftEvidence, server: Server) -> MessageFate | None:
    """Return the latest request that `server` has accepted from a leader, if the trace has one."""
    terms = [
        (note.time, note.data.term)
        for note in own_notes(evidence, (notes.NewTerm, notes.Stands), server.id)
        if not getattr(note.data, "tentative", False)
    ]
    requests = delivered(evidence.fates((m.AppendEntries, m.InstallSnapshot), since=0, to=server.id))
    for request in requests[::-1]:
        if not any(time <= arrival(request) and term > request.message.term for time, term in terms):
            return request
    return None


def follower_timer(evidence: RaftEvidence, server: Server) -> Statement:
    """Give the rule for an election, and say what has last reset the timer of the running `server`."""
    _, reset = _last_reset(evidence, server)
    timer = cluster.election_timer(evidence.sim, server)
    return by_rule(
        timeout_rule(server),
        f"{reset}, and {describe_timer(timer)}." if timer else f"{reset}.",
        describe_timer_fault(evidence, server.id, evidence.sim.now - 1),
    )


def _last_reset(evidence: RaftEvidence, server: Server) -> tuple[int, str]:
    """Return the time (µs) at which something other than a timeout last reset the election timer, and a clause."""
    sim, name = evidence.sim, server.name
    votes = evidence.fates(m.Vote, since=0, senders=[server.id], where=lambda vote: vote.granted and not vote.tentative)
    resets = [(vote.sent, f"voted for {sim.names[vote.receiver]}") for vote in votes.messages]
    resets += [(note.time, "stepped down") for note in own_notes(evidence, notes.StepsDown, server.id)]
    resets += [(span.end_time, "restarted") for span in faults_of(evidence, server.id, 0, *DOWN_KINDS) if span.end]
    if (contact := last_contact(evidence, server)) is not None:
        resets.append((arrival(contact), f"last heard from {sim.names[contact.sender]}"))
    if not resets:
        return 0, f"{name} {has(evidence)} no recent message from a leader"
    time, action = max(reversed(resets), key=lambda reset: reset[0])
    return time, f"{name} {action} at {format_moment(time)}"


def kept_leader(evidence: RaftEvidence, heartbeat: MessageFate) -> Statement:
    """Say why no election has replaced a leader that cannot commit. `heartbeat` is its last that has arrived."""
    sim = evidence.sim
    rule = "Only a follower that misses heartbeats starts an election."
    if not sim.params.check_quorum:
        rule += " Without CheckQuorum, a leader steps down only for a higher term."
    last = format_moment(arrival(heartbeat))
    return by_rule(rule, f"The heartbeats of {sim.names[heartbeat.sender]} were still arriving at {last}.")


def leader_silence(evidence: RaftEvidence, server: Server, contact: MessageFate) -> Points:
    """Say what has become of the leader's heartbeats to `server` since its last `contact`."""
    sim = evidence.sim
    leader = one_of(Server, sim, contact.sender) if contact.sender not in sim.lifecycle.left else None
    heartbeats = evidence.fates(m.Heartbeat, since=contact.sent + 1, senders=[contact.sender], to=server.id)
    if troubled(heartbeats) or leader is None or not sim.is_up(leader.id):
        yield heartbeats
    elif (leader.raft_state, leader.term) != ("leader", contact.message.term):
        yield f"{leader.name} {be(evidence)} no longer the leader of term {contact.message.term}."
    elif server.id not in leader.next_index:
        yield f"{leader.name} {has(evidence)} removed {server.name} from the configuration, and sends it no heartbeats."
    elif fault := describe_timer_fault(evidence, leader.id, contact.sent):
        yield by_rule(
            f"A leader sends a heartbeat every {brief_duration(leader.heartbeat_interval)} by its own timer.", fault
        )
    elif leader.heartbeat_interval >= server.min_election_timeout:
        yield by_rule(f"A leader sends a heartbeat only every {brief_duration(leader.heartbeat_interval)}.")


def election_start(evidence: RaftEvidence, note: Noted[notes.Stands]) -> Points:
    """Give the rule by which a server started an election or a pre-vote."""
    sim = evidence.sim
    server, event = one_of(Server, sim, note.agent), evidence.event(note.index)
    earlier = [one for one in own_notes(evidence, notes.Stands, server.id) if one.index < note.index][-1:]
    now = format_moment(note.time)
    if event is None or event[KIND] == Kind.COMMAND:
        yield f"The command campaign made {server.name} start at {now}, as if its election timeout had elapsed."
    elif isinstance(event[MESSAGE], m.TimeoutNow):
        rule = "The target of a leadership transfer starts an election at once."
        yield by_rule(rule, f"{sim.names[event[SOURCE]]} told {server.name} to do so at {now}.")
    elif isinstance(event[MESSAGE], m.Vote):
        quorum = server.members.describe_quorum()
        rule = f"With PreVote, a server raises its term only if {quorum} would vote for it."
        yield by_rule(rule, f"{server.name} had those at {now}.")
        yield from earlier
    elif event[KIND] != Kind.TIMER:
        yield f"{server.name} started its campaign at {now}."
    elif server.ctx.is_timer_fired:
        yield f"The command fire made the election timer of {server.name} expire at {now}."
    else:
        yield from _election_timeout(evidence, server, earlier[0] if earlier else None)


def _election_timeout(evidence: RaftEvidence, server: Server, previous: Noted[notes.Stands] | None) -> Points:
    """Say what last reset the election timer of `server`, which has just expired."""
    sim, now = evidence.sim, format_moment(evidence.sim.now)
    start, reset = _last_reset(evidence, server)
    if previous is not None and previous.time >= start:
        kind = "pre-votes" if previous.data.tentative else "votes"
        yield by_rule(
            f"A server tries again if it has not won within {describe_timeout(server)}.",
            f"{server.name} asked for {kind} for term {previous.data.term} at {format_moment(previous.time)}, and "
            f"timed out at {now}.",
            describe_timer_fault(evidence, server.id, previous.time),
        )
        causes, details = _missing_votes(evidence, server, previous)
        yield from (*causes, *details)
        return
    fault = describe_timer_fault(evidence, server.id, start)
    yield by_rule(timeout_rule(server), f"{reset}, and timed out at {now}.", fault)
    if stale := describe_stale_timer(evidence, server.id):
        yield stale
    elif (contact := last_contact(evidence, server)) is not None and arrival(contact) == start:
        yield from leader_silence(evidence, server, contact)
    elif (leader := cluster.current_leader(sim)) is not None and sim.is_up(leader.id):
        sent = evidence.fates((m.RequestVote, m.AppendEntries), since=start, senders=[leader.id], to=server.id)
        if troubled(sent):
            yield with_exact_label(sent)
    elif start:
        votes = evidence.fates(m.Vote, since=start, senders=[server.id])
        yield from slow_round_trip(evidence, server, votes) or _previous_split_vote(evidence, server)


def candidacy(evidence: RaftEvidence, candidate: Server) -> Points:
    """Say what keeps the elections from ending, and which votes the running `candidate` has and lacks."""
    voters = [voter for voter in candidate.votes if candidate.members.has_vote(voter)]
    count = "only its own" if voters == [candidate.id] else f"those of {evidence.names(voters) or 'no voter'}"
    own = own_notes(evidence, notes.Stands, candidate.id)
    causes, details = _missing_votes(evidence, candidate, own[-1]) if own else ([], [])
    yield from causes
    yield by_rule(vote_rule(candidate), f"{candidate.name} has {count}.")
    yield from details
    if not causes:
        yield from _previous_split_vote(evidence, candidate)


def _missing_votes(
    evidence: RaftEvidence, candidate: Server, campaign: Noted[notes.Stands]
) -> tuple[list[Statement], Points]:
    """Return what has spoiled the whole election of `campaign`, if anything has, and what became of its requests."""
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
    absent = [peer for peer in replication.other_voters(candidate) if not sim.is_up(peer) and peer not in granted]
    requests = requests._replace(senders=[], messages=[one for one in requests.messages if one.receiver not in absent])
    split = [] if tentative else _split_vote(evidence, term)
    if cause := slow_round_trip(evidence, candidate, requests, replies) or split:
        return cause, [describe_absence(evidence, absent)]
    refusals = _refusals(evidence, {one: request for one, request in received.items() if one not in absent}, answers)
    return [], [*filter(troubled, (requests, replies)), *refusals, describe_absence(evidence, absent)]


def _previous_split_vote(evidence: RaftEvidence, candidate: Server) -> list[Statement]:
    """Name the split vote, if any, of the term before the one for which `candidate` last asked for votes."""
    campaigns = own_notes(evidence, notes.Stands, candidate.id)
    return _split_vote(evidence, campaigns[-1].data.term - 1) if campaigns else []


def _split_vote(evidence: RaftEvidence, term: int) -> list[Statement]:
    """Say that several servers have voted for themselves in `term`, if all votes have arrived and none has won."""
    starts = [note for note in evidence.notes(notes.Stands) if note.data.term == term and not note.data.tentative]
    rivals = {note.agent for note in starts}
    if len(rivals) < 2 or leaders_by_term(evidence.sim).get(term, (NOBODY,)) != (NOBODY,):
        return []
    first, last = starts[0].time, starts[-1].time
    sent = evidence.fates((m.RequestVote, m.Vote), since=first, where=lambda message: message.term == term).messages
    if any(one.outcome not in SETTLED_OUTCOMES for one in sent):
        return []
    start = f"{evidence.names(rivals)} became candidates for term {term} {describe_period(first, last)}"
    return [by_rule(ONE_VOTE_RULE, f"{start}, and split the vote: each voted for itself.")]


def slow_round_trip(evidence: RaftEvidence, server: Server, *directions: Fates) -> list[Statement]:
    """Say that most messages in one of the `directions` take too long for an election, if they do."""
    delay = max(
        [median_low([one.delay for one in fates.messages]) for fates in directions if delayed(fates)], default=0
    )
    if 2 * delay < server.min_election_timeout:
        return []
    facts = f"The last election's messages had a delay of {brief_duration(delay)} one way."
    return [by_rule(round_trip_rule(server), facts)]


def _refusals(evidence: RaftEvidence, requests: dict[int, MessageFate], answers: list[MessageFate]) -> list[Statement]:
    """Give the rules by which the receivers of these `requests` refused or ignored them."""
    sim = evidence.sim
    votes = {answer.sender: answer.message for answer in answers}
    refusers: dict[str, list[int]] = {}
    for voter, delivery in requests.items():
        request, vote, server = delivery.message, votes.get(voter), one_of(Server, sim, voter)
        if (vote is None and server.mode != HONEST) or (vote is not None and vote.granted):
            continue
        if vote is None:
            if not server.may_disregard(delivery.sender, request):
                continue
            timeout = brief_duration(server.min_election_timeout)
            rule = f"A server may ignore a candidate for {timeout} after it hears from a leader."
        elif vote.term > request.term or (request.tentative and vote.term == request.term):
            rule = "A server refuses a candidate whose term is out of date."
        elif not request.tentative and _has_voted(evidence, voter, request.term, arrival(delivery)):
            rule = ONE_VOTE_RULE
        elif not server.is_up_to_date(request):
            rule = f"A server refuses a candidate whose log is {LOG_BEHIND} its own."
        else:
            continue
        refusers.setdefault(rule, []).append(voter)
    ranked = sorted(refusers.items(), key=lambda item: len(item[1]), reverse=True)
    return [by_rule(rule, f"{evidence.names(voters)} gave it no vote.") for rule, voters in ranked]


def _has_voted(evidence: RaftEvidence, voter: int, term: int, time: int) -> bool:
    """Return whether `voter` had voted in `term` by `time` (µs), for itself or for another server."""
    own = [note.data for note in evidence.notes(notes.Stands, until=time) if note.agent == voter]
    if any(campaign.term == term and not campaign.tentative for campaign in own):
        return True
    votes = evidence.fates(m.Vote, since=0, senders=[voter], where=lambda vote: vote.granted and not vote.tentative)
    return any(vote.message.term == term and vote.sent <= time for vote in votes.messages)


def victory(evidence: RaftEvidence, note: Noted[notes.Elected]) -> Points:
    """Say when a server won its votes, and whether a split vote or other terms without a winner came before that."""
    sim, term = evidence.sim, note.data.term
    leader = one_of(Server, sim, note.agent)
    split = [point.facts for point in _split_vote(evidence, term - 1)]
    failed = term - 1 - last_term_with_leader(evidence, term)
    before = f"{plural(failed, 'term')} had passed without a winner." if failed > len(split) else ""
    won = f"{leader.name} won term {term} at {format_moment(note.time)}, with those of {evidence.names(leader.votes)}."
    yield by_rule(vote_rule(leader), before, *split, won)
    yield from own_notes(evidence, notes.Stands, leader.id)[-1:]


def last_term_with_leader(evidence: RaftEvidence, before: int) -> int:
    """Return the highest term below `before` that had a leader, or 0."""
    leaders = leaders_by_term(evidence.sim)
    return max([term for term, (leader,) in leaders.items() if term < before and leader != NOBODY], default=0)
