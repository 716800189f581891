"""The rule behind each note of PBFT that the Events pane shows."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import format_moment
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.declarations.message_words import words_of
from engine.declarations.notes import Note
from engine.runtime.events import MESSAGE, SOURCE
from engine.runtime.observers.fault_kinds import HONEST
from scenarios.common.quorum_reasons import SlowRequest, describe_timer_fault, join_sentences, troubled
from scenarios.pbft import cluster, notes
from scenarios.pbft import messages as m
from scenarios.pbft.client import Client
from scenarios.pbft.replica import Replica
from scenarios.pbft.why import attacks, requests, view_changes

if TYPE_CHECKING:
    from engine.runtime.trace.trace import Noted
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points, Rule

# Clients


def _request_resent(evidence: RunEvidence, note: Noted[notes.AsksAll]) -> Points:
    client = one_of(Client, evidence.sim, note.agent)
    assert client.pending is not None
    yield join_sentences(
        requests.client_rule(client),
        f"{requests.describe_sending(evidence, client, client.pending)}, and "
        f"{requests.describe_replies(evidence, client)} at {format_moment(note.time)}.",
        describe_timer_fault(evidence, client.id, client.sent_at),
    )
    yield from requests.obstacle(evidence, client, client.pending)


def _request_answered(evidence: RunEvidence, note: Noted[notes.Answered]) -> Points:
    if note.data.result == "paid":
        yield from requests.past_delay(evidence, SlowRequest(note, note.time - note.data.waited))
        return
    sim = evidence.sim
    yield (
        f"A client accepts any result that {sim.params.f + 1} replicas return. {sim.names[note.agent]} had that many "
        f"for “{note.data.result}” at {format_moment(note.time)}."
    )
    yield from attacks.false_results(evidence)


# View changes


def _view_change(evidence: RunEvidence, note: Noted[notes.ViewChange]) -> Points:
    if not note.data.why:
        yield from _view_start(evidence, note.data.view, note.agent)
        return
    for own in view_changes.latest_departure(evidence, cluster.replicas(evidence.sim)[note.agent]):
        yield from view_changes.departure(evidence, own)


def _new_view(evidence: RunEvidence, note: Noted[notes.NewView]) -> Points:
    yield from _view_start(evidence, note.data.view, note.agent)


def _view_start(evidence: RunEvidence, view: int, primary: int) -> Points:
    """Say when `view` got its quorum, and after how many views that never started."""
    sim = evidence.sim
    rule = f"A view starts when its primary has {sim.params.quorum} VIEW-CHANGE messages."
    first = view_changes.first_request(evidence, view)
    quorum = f"{sim.names[primary]} had them at {format_moment(sim.now)}."
    if not first:
        yield f"{rule} {quorum}"
        return
    started = max([note.data.view for note in evidence.notes(notes.NewView) if note.data.view < view], default=0)
    skipped = [one for one in range(started + 1, view) if view_changes.first_request(evidence, one)]
    asked = f"{sim.names[first[0].agent]} asked for view {view} at {format_moment(first[0].time)}"
    if len(skipped) == 1:
        asked += f", when view {skipped[0]} under {sim.names[skipped[0] % sim.params.replicas]} had timed out"
    elif skipped:
        asked += f", when {len(skipped)} other views had timed out"
    yield f"{rule} {asked}, and {quorum}"
    yield first[0]
    requests_for_view = evidence.fates(
        m.ViewChange, since=0, to=primary, where=lambda message: message.view == view, about=f"for view {view}"
    )
    if troubled(requests_for_view):
        yield requests_for_view


# Execution and checkpoints


def _executed_by_quorum(evidence: RunEvidence, note: Noted[notes.Final]) -> Points:
    sim, seq = evidence.sim, note.data.seq
    executed = [replica.id for replica in cluster.replicas(sim) if replica.last_executed >= seq]
    yield (
        f"A replica executes a batch after {sim.params.quorum} matching votes in each of two rounds, or when "
        f"{sim.params.f + 1} others report it. {evidence.names(executed)} had reached seq {seq} at "
        f"{format_moment(note.time)}."
    )


def _checkpoint_stable(evidence: RunEvidence, note: Noted[notes.Stable]) -> Points:
    sim = evidence.sim
    yield (
        f"Replicas take a checkpoint every {plural(sim.params.checkpoint_interval, 'sequence number')}, and it is "
        f"stable with {note.data.quorum} matching digests. {sim.names[note.agent]} had those for seq {note.data.seq} "
        f"at {format_moment(note.time)}."
    )


def _state_transferred(evidence: RunEvidence, note: Noted[notes.CatchesUp]) -> Points:
    sim, transfer = evidence.sim, note.data
    yield (
        f"A replica fetches a later checkpoint once {sim.params.f + 1} replicas have reported the same digest for it. "
        f"{sim.names[note.agent]} had executed only up to seq {transfer.before} when checkpoint {transfer.seq} "
        f"arrived at {format_moment(note.time)}."
    )
    yield evidence.fates(
        m.Commit,
        since=0,
        to=note.agent,
        where=lambda commit: transfer.before < commit.seq <= transfer.seq,
        about=f"for seq {transfer.before + 1} to {transfer.seq}"
        if transfer.seq > transfer.before + 1
        else f"for seq {transfer.seq}",
    )


# Byzantine behaviour


def _message_rejected(evidence: RunEvidence, note: Noted[notes.Rejected]) -> Points:
    sim, event = evidence.sim, evidence.event(note.index)
    if event is None or event[SOURCE] >= len(sim.agents):
        return
    receiver, sender, message = sim.agents[note.agent], sim.agents[event[SOURCE]], event[MESSAGE]
    assert isinstance(receiver, (Replica, Client))
    got = f"{receiver.name} got this {words_of(message)} from {sender.name} at {format_moment(note.time)}."
    if not receiver.is_authentic(message):
        yield f"A message must be well formed, and carry a valid MAC or signature of the author that it names. {got}"
    elif isinstance(message, m.PrePrepare):
        yield f"A PRE-PREPARE must come from the primary, and its digest must match a batch of signed requests. {got}"
    elif isinstance(message, m.State):
        yield f"A replica installs a state only if {sim.params.f + 1} replicas have reported its digest. {got}"
    elif isinstance(message, m.NewView):
        yield f"A NEW-VIEW must follow from the {sim.params.quorum} valid VIEW-CHANGE messages that it contains. {got}"
    elif isinstance(message, m.ViewChange):
        yield f"A VIEW-CHANGE must be consistent, and contain only signed requests. {got}"
    if sender.mode != HONEST:
        yield attacks.describe_mode(evidence, sender)


def _attack(evidence: RunEvidence, note: Noted[Note]) -> Points:
    yield from attacks.attack(evidence, evidence.sim.agents[note.agent])


RULES: dict[type[Note], Rule] = {
    notes.AsksAll: _request_resent,
    notes.Answered: _request_answered,
    notes.WantsView: view_changes.departure,
    notes.ViewChange: _view_change,
    notes.NewView: _new_view,
    notes.Final: _executed_by_quorum,
    notes.Stable: _checkpoint_stable,
    notes.CatchesUp: _state_transferred,
    notes.Rejected: _message_rejected,
    notes.Equivocates: _attack,
    notes.Unfair: _attack,
    notes.TwoFaced: _attack,
}
