"""The rule behind each note of Raft that the Events pane shows."""

from engine.base.duration import brief_duration, format_moment
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.declarations.message_words import words_of
from engine.declarations.notes import Note
from engine.runtime.events import KIND, MESSAGE, SOURCE, Kind
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.hooks import Points, Rule
from engine.tools.explanation.reasons.statements import by_rule
from scenarios.common.quorum_reasons import describe_timer_fault, own_notes, sent_before, with_exact_label
from scenarios.raft.commentary.why import elections, replication, status
from scenarios.raft.protocol import messages as m
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.membership import JOINT_RULE
from scenarios.raft.protocol.params import RaftParams
from scenarios.raft.protocol.reconfiguration import MAX_CATCH_UP_ROUNDS
from scenarios.raft.protocol.rules import NO_OP_RULE, QUORUMS
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries.run import RaftEvidence


def _steps_down(evidence: RaftEvidence, note: Noted[notes.StepsDown]) -> Points:
    sim, event = evidence.sim, evidence.event(note.index)
    server, now = one_of(Server, sim, note.agent), format_moment(note.time)
    has_new_term = any(one.index == note.index for one in evidence.notes(notes.NewTerm, since=note.time))
    if event is not None and has_new_term:
        yield from _higher_term(evidence, server, event[SOURCE], words_of(event[MESSAGE]))
    elif server.is_removed or not server.members.has_vote(server.id):
        rule = "A leader steps down once a configuration without it is committed."
        yield by_rule(rule, f"{server.name} learned that at {now}.")
    elif event is not None and event[KIND] == Kind.TIMER:
        since = max(0, note.time - server.max_election_timeout)
        yield by_rule(
            f"With CheckQuorum, a leader steps down after {brief_duration(server.max_election_timeout)} without "
            f"replies from {server.members.describe_quorum()}, counting itself.",
            f"{server.name} did so at {now}.",
            describe_timer_fault(evidence, server.id, since),
        )
        yield from replication.exchange(evidence, server, replication.other_voters(server), since)
    elif event is not None and isinstance(event[MESSAGE], (m.AppendEntries, m.InstallSnapshot)):
        rule = "A server follows any leader of its own term."
        yield by_rule(rule, f"{server.name} heard from {sim.names[event[SOURCE]]} at {now}.")


def _higher_term(evidence: RaftEvidence, server: Server, sender: int, label: str) -> Points:
    """Say how the leader `server` learned of a higher term, and why not sooner."""
    sim, term = evidence.sim, server.term
    elected = [note for note in evidence.notes(notes.Elected) if note.data.term == term]
    failed = term - elections.last_term_with_leader(evidence, term + 1)
    yield by_rule(
        _step_down_rule(server.params),
        f"{server.name} got term {term} in the {label} from {sim.names[sender]} at {format_moment(sim.now)}.",
        f"{failed} elections without a winner had raised the term." if failed > 1 else "",
    )
    if elected:
        successor = elected[-1]
        yield f"{sim.names[successor.agent]} had led term {term} since {format_moment(successor.time)}."
        yield sent_before(evidence.fates(m.Heartbeat, since=successor.time, to=server.id), sim.now)
    else:
        yield from [one for one in evidence.notes(notes.Stands) if one.data.term == term and not one.data.tentative][:1]


def _step_down_rule(params: RaftParams) -> str:
    """Return the rule for a higher term, with the exceptions of `Server.ignores_term_of`."""
    if params.check_quorum or params.reads == "lease":
        option = "CheckQuorum" if params.check_quorum else "lease reads"
        return f"With {option}, a leader steps down at a higher term, but ignores a RequestVote outside a transfer."
    rule = "A leader steps down when any message has a higher term than its own"
    return f"{rule}, except in a pre-vote." if params.prevote else f"{rule}."


def _entry_appended(evidence: RaftEvidence, note: Noted[notes.Received]) -> Points:
    leader, index = one_of(Server, evidence.sim, note.agent), note.data.entry
    rule = NO_OP_RULE if index == leader.term_start_index else replication.commit_rule(leader.members)
    yield by_rule(rule, f"{leader.name} appended entry {index:,} at {format_moment(note.time)}.")


def _entries_deleted(evidence: RaftEvidence, note: Noted[notes.Overwrites]) -> Points:
    sim, index = evidence.sim, note.data.first
    server = one_of(Server, sim, note.agent)
    term = f" of term {server.log.term_at(index)}" if index > server.log.start else ""
    yield by_rule(
        replication.CONFLICT_RULE, f"At index {index:,}, {sim.name_of(server.leader)} had another entry{term}."
    )
    for own in [one for one in own_notes(evidence, notes.Received, server.id) if one.data.entry == index][-1:]:
        yield f"{server.name} had appended its entry as leader at {format_moment(own.time)}, but never committed it."
        yield evidence.fates(
            m.AppendEntries,
            since=own.time,
            senders=[server.id],
            where=lambda request: request.prev_index < index <= request.prev_index + len(request.entries),
            about=f"with entry {index:,}",
        )._replace(senders=[])


def _snapshot_installed(evidence: RaftEvidence, note: Noted[notes.Installed]) -> Points:
    sim = evidence.sim
    yield by_rule(
        f"A server compacts its log every {plural(sim.params.snapshot_every, 'entry')}.",
        f"{sim.names[note.agent]} needed entries that {sim.names[note.data.leader]} had discarded, so it got the "
        f"snapshot at {format_moment(note.time)}.",
    )
    yield with_exact_label(evidence.fates(m.AppendEntries, since=0, to=note.agent))


def _configuration_changed(evidence: RaftEvidence, note: Noted[notes.Changes]) -> Points:
    leader, now = one_of(Server, evidence.sim, note.agent), format_moment(note.time)
    if learners := leader.members.learners:
        yield by_rule(replication.LEARNER_RULE, f"That applied to {evidence.names(learners)} at {now}.")
    if leader.params.membership == "joint":
        rule = JOINT_RULE
    elif leader.params.membership == "single":
        rule = f"A leader adds or removes one voter at a time, so that the old and the new {QUORUMS} overlap."
    else:
        rule = ""
    yield by_rule(rule, f"From {now} on, a quorum needed {leader.members.describe_quorum()}.")


def _transfer_started(evidence: RaftEvidence, note: Noted[notes.HandsOver]) -> Points:
    yield from status.transfer(evidence, one_of(Server, evidence.sim, note.agent))


def _transfer_aborted(evidence: RaftEvidence, note: Noted[notes.TransferAborted]) -> Points:
    sim = evidence.sim
    leader = one_of(Server, sim, note.agent)
    yield by_rule(
        f"A leader aborts a transfer after {brief_duration(leader.max_election_timeout)}.",
        f"{sim.names[note.data.target]} had not replaced {leader.name} by {format_moment(note.time)}.",
    )
    yield from status.transfer_messages(evidence, leader, note.data.target)


def _learner_stalled(evidence: RaftEvidence, note: Noted[notes.LearnerStalled]) -> Points:
    sim, learner = evidence.sim, note.data.learner
    leader = one_of(Server, sim, note.agent)
    yield by_rule(
        f"A leader waits {MAX_CATCH_UP_ROUNDS} rounds of {brief_duration(leader.max_election_timeout)} for a learner "
        "to catch up.",
        f"{sim.names[learner]} had acknowledged index {leader.match_index.get(learner, 0):,}, and {leader.name} had "
        f"committed {leader.commit_index:,}.",
    )
    yield from replication.exchange(evidence, leader, [learner], replication.recent_start(evidence, leader))


def _removal_learned(evidence: RaftEvidence, note: Noted[notes.LearnsOfRemoval]) -> Points:
    sim = evidence.sim
    yield by_rule(
        "No leader replicates to a removed server, so it is told when it asks for votes or to join.",
        f"{sim.names[note.agent]} got that notice from {sim.names[note.data.sender]} at {format_moment(note.time)}.",
    )


RULES: dict[type[Note], Rule] = {
    notes.Stands: elections.election_start,
    notes.Elected: elections.victory,
    notes.StepsDown: _steps_down,
    notes.Received: _entry_appended,
    notes.Overwrites: _entries_deleted,
    notes.Installed: _snapshot_installed,
    notes.Changes: _configuration_changed,
    notes.HandsOver: _transfer_started,
    notes.TransferAborted: _transfer_aborted,
    notes.LearnerStalled: _learner_stalled,
    notes.LearnsOfRemoval: _removal_learned,
}
