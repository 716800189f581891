"""Finds the step of the normal case at which a replica waits, and the messages that it lacks."""

from collections.abc import Collection

from engine.base.duration import brief_duration
from engine.declarations.decorators import one_of
from engine.protocols.replicated import Request
from engine.tools.explanation.reasons.fate_sentences import describe_fates
from engine.tools.explanation.reasons.fates import Fates
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import by_rule
from scenarios.common.quorum_reasons import (
    be,
    delivered,
    describe_absence,
    has,
    sent_before,
    troubled,
    with_exact_label,
)
from scenarios.common.reason_facts import from_disturbed_senders
from scenarios.pbft.commentary.why import attacks
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.protocol.log import Slot
from scenarios.pbft.protocol.replica import Replica, status_interval
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftEvidence


def quorum_rule(evidence: PbftEvidence) -> str:
    """Return the sentence about the size of a quorum."""
    params = evidence.sim.params
    return f"A request needs matching votes from {params.quorum} of the {params.replicas} replicas."


def status_rule(evidence: PbftEvidence) -> str:
    """Return the sentence about the retransmission between replicas."""
    interval = brief_duration(status_interval(evidence.sim.params))
    return f"A replica asks the others for missing messages after {interval} without progress."


def execution_wait(evidence: PbftEvidence, replica: Replica, view: int, request: Request | None) -> Points:
    """Say what keeps `replica` from executing its next sequence number in `view`. It waits for `request`, if given."""
    seq = replica.last_executed + 1
    slot = waiting.accepted_slot(replica, seq, view)
    if slot is None:
        yield from _pre_prepare_wait(evidence, replica, view, seq, request)
        return
    if slot.prepared:
        rule = f"Seq {seq} executes after {replica.params.quorums.commit} matching COMMIT messages."
    else:
        rule = f"Seq {seq} needs {replica.params.quorums.prepare} matching prepare votes, counting the PRE-PREPARE."
    primary = cluster.replicas(evidence.sim)[replica.primary_of(view)]
    if primary.mode in attacks.EQUIVOCATING_MODES:
        yield attacks.describe_mode(evidence, primary)
    voters = waiting.counted_voters(replica, slot)
    count = "only its own" if voters == {replica.id} else f"{len(voters)}, from {evidence.names(voters)}"
    yield by_rule(rule, f"{replica.name} {has(evidence)} {count}.")
    yield from _missing_votes(evidence, replica, seq, slot)


def lag(evidence: PbftEvidence, replica: Replica) -> Points:
    """Say how `replica` catches up, if enough other replicas have executed more to vouch for it."""
    sim, params = evidence.sim, replica.params
    ahead = [one for one in cluster.replicas(sim) if one.last_executed > replica.last_executed]
    enough = params.quorums.report
    if len(ahead) < enough:
        return
    if sum([one.last_stable <= replica.last_executed for one in ahead]) >= enough:
        rule = f"A replica that lags asks the others, and executes each batch that {enough} of them report."
    else:
        rule = "A replica that lags behind a stable checkpoint must fetch that state, because the log is gone."
    highest = max([one.last_executed for one in ahead])
    yield by_rule(rule, f"{replica.name} is at seq {replica.last_executed}, and the furthest replica at seq {highest}.")
    since = max(0, sim.now - params.timeout_us)
    steps = [
        evidence.fates(m.Status, since=since, senders=[replica.id], to=[one.id for one in ahead]),
        evidence.fates((m.Committed, m.Checkpoint, m.State), since=since, to=replica.id),
        evidence.fates(m.Commit, since=since, to=replica.id),
    ]
    if disturbed := [fates for fates in steps if troubled(fates)]:
        yield with_exact_label(disturbed[0])
    elif "retry" in replica.ctx.timers:
        yield by_rule(status_rule(evidence))
    else:
        yield f"{replica.name} knows of no later request, so it does not ask yet."


def request_fates(evidence: PbftEvidence, request: Request, to: int | None = None) -> Fates:
    """Return the fates of the copies of `request` that were sent before the present moment, by anyone."""
    client = one_of(Client, evidence.sim, request.client)
    fates = evidence.fates(
        Request,
        since=client.sent_at if client.timestamp == request.timestamp else 0,
        to=to,
        where=lambda one: (one.client, one.timestamp) == (request.client, request.timestamp),
        about=f"for request {request.timestamp}",
    )
    if any(copy.sender != client.id for copy in fates.messages):
        fates = fates._replace(about=f"{fates.about} of {client.name}")
    return sent_before(fates, evidence.sim.now) if evidence.is_past else fates


def knows(replica: Replica, request: Request) -> bool:
    """Return whether `replica` has queued or executed `request`, or a later one of its client."""
    queued = replica.pending_requests.get(request.client)
    return has_executed(replica, request) or (queued is not None and queued.timestamp >= request.timestamp)


def has_executed(replica: Replica, request: Request) -> bool:
    """Return whether `replica` has executed `request`, or a later one of its client."""
    return replica.bank.last_timestamp(request.client) >= request.timestamp


def _step_fates(
    evidence: PbftEvidence, kind: type, view: int, seq: int, senders: Collection[int], to: Collection[int]
) -> Fates:
    """Return the fates of the messages of one `kind` for `seq`, without those that were forged or replayed."""
    fates = evidence.fates(
        kind,
        since=0,
        senders=senders,
        to=to,
        where=lambda message: (message.view, message.seq) == (view, seq),
        about=f"for seq {seq} in view {view}" if view else f"for seq {seq}",
    )
    return fates._replace(messages=[one for one in fates.messages if one.sender == one.message.replica])


def _pre_prepare_wait(evidence: PbftEvidence, replica: Replica, view: int, seq: int, request: Request | None) -> Points:
    """Say why `replica` has no pre-prepare for `seq`."""
    sim = evidence.sim
    primary = cluster.replicas(sim)[replica.primary_of(view)]
    rule = f"Only the primary {primary.name} can order a request in view {view}."
    proposals = _step_fates(evidence, m.PrePrepare, view, seq, [primary.id], [replica.id])
    if troubled(proposals) or (proposals.messages and not delivered(proposals)):
        yield by_rule(rule, describe_fates(evidence, proposals))
    elif absence := describe_absence(evidence, [primary.id]):
        yield by_rule(rule, absence)
    elif primary.mode in attacks.OBSTRUCTING_MODES:
        yield attacks.describe_mode(evidence, primary)
    elif primary is not replica and (primary.view != view or primary.view_pending):
        yield by_rule(rule, f"{primary.name} {be(evidence)} not in that view.")
    elif request is not None and not knows(primary, request):
        copies = describe_fates(evidence, request_fates(evidence, request, to=primary.id))
        yield by_rule(rule, f"{primary.name} {has(evidence)} no copy of {sim.names[request.client]}'s request.", copies)
    elif primary.seqno >= primary.high_watermark and seq > primary.seqno:
        yield by_rule(
            f"A primary assigns no sequence number above its high watermark of {primary.high_watermark} until "
            f"{primary.params.quorums.checkpoint} replicas confirm a later checkpoint."
        )
        yield evidence.fates(m.Checkpoint, since=0, to=primary.id, where=lambda one: one.seq > primary.last_stable)
    else:
        yield by_rule(rule, f"{replica.name} {has(evidence)} accepted no PRE-PREPARE for seq {seq}.")


def _missing_votes(evidence: PbftEvidence, replica: Replica, seq: int, slot: Slot) -> Points:
    """Say what became of the votes that `replica` lacks, and why the other replicas have sent none."""
    members, view = cluster.replicas(evidence.sim), slot.view
    counted = waiting.counted_voters(replica, slot)
    missing = [one for one in members if one.id not in counted]
    kind = m.Commit if slot.prepared else m.Prepare
    votes = _step_fates(evidence, kind, view, seq, [one.id for one in missing], [replica.id])
    is_up = evidence.sim.is_up
    quiet = [one for one in missing if one.id in votes.silent and is_up(one.id) and one.mode != "silent"]
    if others := [one.id for one in missing if one not in quiet]:
        yield votes._replace(senders=others)
    if dissenters := {one.sender for one in delivered(votes) if one.message.digest != slot.digest}:
        yield f"{evidence.names(dissenters)} voted for a different digest, which does not count."
    if quiet:
        yield from _unsent_votes(evidence, quiet, view, seq)


def _unsent_votes(evidence: PbftEvidence, quiet: list[Replica], view: int, seq: int) -> Points:
    """Say why the running replicas `quiet` have not sent their next vote for `seq`."""
    primary = quiet[0].primary_of(view)
    if outside := [one.id for one in quiet if one.view != view or one.view_pending]:
        rule = "A replica votes only in a view that it has entered and not yet left."
        yield by_rule(rule, f"{evidence.names(outside)} {be(evidence, len(outside))} not in view {view}.")
    slots = {
        one.id: waiting.accepted_slot(one, seq, view)
        for one in quiet
        if one.id not in outside and one.last_executed < seq
    }
    if uninformed := [one for one, slot in slots.items() if slot is None and one != primary]:
        yield _step_fates(evidence, m.PrePrepare, view, seq, [primary], uninformed)
    if unprepared := [one for one, slot in slots.items() if slot is not None and not slot.prepared]:
        prepares = _step_fates(evidence, m.Prepare, view, seq, range(quiet[0].n), unprepared)
        yield from_disturbed_senders(prepares)
