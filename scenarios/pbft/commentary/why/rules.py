"""The rule behind each note of PBFT that the Events pane shows."""

from engine.base.duration import format_moment
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.declarations.message_words import words_of
from engine.declarations.notes import Note
from engine.runtime.events import MESSAGE, SOURCE
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.hooks import Points, Rule
from engine.tools.explanation.reasons.statements import by_rule
from scenarios.common.quorum_reasons import SlowRequest, own_notes, troubled
from scenarios.pbft.commentary.why import attacks, delays, requests, view_changes
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol import notes
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import cluster, observed
from scenarios.pbft.queries.run import PbftEvidence

# Clients


def _request_resent(evidence: PbftEvidence, note: Noted[notes.AsksAll]) -> Points:
    client = one_of(Client, evidence.sim, note.agent)
    yield requests.client_wait(evidence, client)
    yield from requests.obstacle(evidence, client)


def _request_answered(evidence: PbftEvidence, note: Noted[notes.Answered]) -> Points:
    if note.data.result == "paid":
        yield from delays.past_delay(evidence, SlowRequest(note, note.time - note.data.waited))
        return
    sim = evidence.sim
    yield by_rule(
        f"A client accepts any result that {sim.params.quorums.reply} replicas return.",
        f"{sim.names[note.agent]} had that many for “{note.data.result}” at {format_moment(note.time)}.",
    )
    yield from attacks.false_results(evidence)


# View changes


def _view_change(evidence: PbftEvidence, note: Noted[observed.ViewChange]) -> Points:
    if not note.data.why:
        yield from _view_start(evidence, note)
        return
    for own in own_notes(evidence, notes.WantsView, note.agent)[-1:]:
        yield from view_changes.departure(evidence, own)


def _view_start(evidence: PbftEvidence, note: Noted[notes.NewView] | Noted[observed.ViewChange]) -> Points:
    yield view_changes.view_start(evidence, note)
    yield from delays.deciding_timeouts(evidence, 0, note.time)[-1:]
    if troubled(votes := view_changes.view_messages(evidence, m.ViewChange, note.data.view, note.agent)):
        yield votes


# Execution and checkpoints


def _executed_by_quorum(evidence: PbftEvidence, note: Noted[observed.Final]) -> Points:
    sim, seq, quorums = evidence.sim, note.data.seq, evidence.sim.params.quorums
    executed = [replica.id for replica in cluster.replicas(sim) if replica.last_executed >= seq]
    yield by_rule(
        f"A replica executes a batch after {quorums.describe_rounds()} matching votes in each of two rounds, or when "
        f"{quorums.report} others report it.",
        f"{evidence.names(executed)} had reached seq {seq} at {format_moment(note.time)}.",
    )


def _checkpoint_stable(evidence: PbftEvidence, note: Noted[observed.Stable]) -> Points:
    sim = evidence.sim
    yield by_rule(
        f"Replicas take a checkpoint every {plural(sim.params.checkpoint_interval, 'sequence number')}, and it is "
        f"stable with {note.data.quorum} matching digests.",
        f"{sim.names[note.agent]} had those for seq {note.data.seq} at {format_moment(note.time)}.",
    )


def _state_transferred(evidence: PbftEvidence, note: Noted[notes.CatchesUp]) -> Points:
    sim, before, seq = evidence.sim, note.data.before, note.data.seq
    yield by_rule(
        f"A replica that lags fetches the state of a checkpoint once {sim.params.quorums.report} others report the "
        "same digest.",
        f"{sim.names[note.agent]} had executed only up to seq {before} when it got checkpoint {seq} from "
        f"{sim.names[note.data.source]} at {format_moment(note.time)}.",
    )
    skipped = f"for seq {before + 1} to {seq}" if seq > before + 1 else f"for seq {seq}"
    yield evidence.fates(m.Commit, since=0, to=note.agent, where=lambda one: before < one.seq <= seq, about=skipped)


# Byzantine behaviour


def _message_rejected(evidence: PbftEvidence, note: Noted[observed.Rejected]) -> Points:
    sim, event = evidence.sim, evidence.event(note.index)
    if event is None or event[SOURCE] >= len(sim.agents):
        return
    receiver, sender, message = sim.agents[note.agent], sim.agents[event[SOURCE]], event[MESSAGE]
    assert isinstance(receiver, (Replica, Client))
    quorums = sim.params.quorums
    rules: dict[type, str] = {
        m.PrePrepare: "A PRE-PREPARE must come from the primary, and its digest must match a batch of signed requests.",
        m.State: f"A replica installs a state only if {quorums.report} replicas have reported its digest.",
        m.NewView: f"A NEW-VIEW must follow from the {quorums.view_change} valid VIEW-CHANGE messages that it "
        "contains.",
        m.ViewChange: "A VIEW-CHANGE must be consistent, and contain only signed requests.",
    }
    authenticity = "A message must be well formed, and carry a valid MAC or signature of the author that it names."
    yield by_rule(
        rules.get(type(message), "") if receiver.is_authentic(message) else authenticity,
        f"{receiver.name} got this {words_of(message)} from {sender.name} at {format_moment(note.time)}.",
    )
    yield attacks.describe_mode(evidence, sender)


def _attack(evidence: PbftEvidence, note: Noted[Note]) -> Points:
    yield from attacks.attack(evidence, evidence.sim.agents[note.agent])


RULES: dict[type[Note], Rule] = {
    notes.AsksAll: _request_resent,
    notes.Answered: _request_answered,
    notes.WantsView: view_changes.departure,
    observed.ViewChange: _view_change,
    notes.NewView: _view_start,
    observed.Final: _executed_by_quorum,
    observed.Stable: _checkpoint_stable,
    notes.CatchesUp: _state_transferred,
    observed.Rejected: _message_rejected,
    observed.Equivocates: _attack,
    observed.Unfair: _attack,
    observed.TwoFaced: _attack,
}
