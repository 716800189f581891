"""Says why a replica has left its view, and what the next view waits for."""

from collections.abc import Collection

from engine.base.duration import brief_duration, format_moment
from engine.runtime.events import KIND, MESSAGE, SENT, Kind
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.fates import Fates
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from engine.views.parts.countdowns import timer_countdown
from scenarios.common.quorum_reasons import (
    be,
    describe_absence,
    describe_stale_timer,
    describe_timer,
    describe_timer_fault,
    has,
    missed,
)
from scenarios.pbft.commentary.why import attacks, ordering
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol import notes
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import cluster, observed
from scenarios.pbft.queries.run import PbftEvidence


def departure(evidence: PbftEvidence, note: Noted[notes.WantsView]) -> Points:
    """Give the rule by which a replica left its view."""
    replica = cluster.replicas(evidence.sim)[note.agent]
    event, before, now = evidence.event(note.index), note.data.before, format_moment(note.time)
    if note.data.joins:
        yield by_rule(
            f"A replica joins a view change once {replica.params.quorums.join} others have asked for a later view.",
            f"So {replica.name} left view {before} at {now}.",
        )
        yield from first_request(evidence, note.data.view)
    elif event is None or event[KIND] != Kind.TIMER:
        yield attacks.describe_mode(evidence, replica)
    elif replica.ctx.is_timer_fired:
        yield f"The command fire made the timer of {replica.name} expire at {now}."
    elif event[MESSAGE] not in ("progress", "new view"):
        yield f"{replica.name} left view {before} at {now}."
    else:
        start, (client, _) = event[SENT], replica.timed_request
        is_request = event[MESSAGE] == "progress"
        awaited = f"{evidence.sim.names[client]}'s request" if is_request else f"view {before}"
        facts = f"{replica.name} waited for {awaited} from {format_moment(start)}, and timed out at {now}."
        yield _timeout(evidence, replica, start, note.time, facts, is_request=is_request)
        if stale := describe_stale_timer(evidence, replica.id):
            yield stale
        elif is_request:
            yield from ordering.execution_wait(evidence, replica, before, replica.pending_requests.get(client))
        else:
            yield from new_view_wait(evidence, before, replica)


def first_request(evidence: PbftEvidence, view: int) -> list[Noted[observed.ViewChange]]:
    """Return the note of the first view-change for `view`, if the trace has it."""
    return [note for note in evidence.notes(observed.ViewChange) if note.data.view == view and note.data.why][:1]


def view_start(evidence: PbftEvidence, note: Noted[notes.NewView] | Noted[observed.ViewChange]) -> Statement:
    """Give the rule by which the primary of `note` started its view. This needs no replay of that moment."""
    sim = evidence.sim
    return by_rule(
        f"A view starts when its primary has {sim.params.quorums.view_change} VIEW-CHANGE messages.",
        f"{sim.names[note.agent]} reached that quorum for view {note.data.view} at {format_moment(note.time)}.",
    )


def request_timer(evidence: PbftEvidence, replica: Replica) -> list[Statement]:
    """Say how long `replica` has waited for a request, if its timer runs for one."""
    timer = timer_countdown(replica, "progress")
    if timer is None:
        return []
    client, start = evidence.sim.names[replica.timed_request[0]], replica.ctx.timers["progress"][SENT]
    facts = (
        f"{replica.name} has waited for {client}'s request since {format_moment(start)}, and {describe_timer(timer)}."
    )
    return [_timeout(evidence, replica, start, start + timer.duration, facts, is_request=True)]


def _timeout(
    evidence: PbftEvidence, replica: Replica, start: int, end: int, facts: str, *, is_request: bool
) -> Statement:
    """Give the rule of the timer of `replica` that runs from `start` to `end` (µs), for a request or for a view.

    The rule has the timer's own duration, unless a fault has changed that.
    """
    fault = describe_timer_fault(evidence, replica.id, start)
    timeout = "its timeout" if fault else brief_duration(end - start)
    if is_request:
        rule = f"A replica asks for a new view if a request that it knows of has not executed within {timeout}."
    else:
        needed = replica.params.quorums.view_change
        rule = f"Once {needed} replicas have asked for a view, it must start within {timeout}."
    base = replica.params.timeout_us
    growth = f"Failed view changes had raised that timeout from {brief_duration(base)}." if end - start > base else ""
    return by_rule(rule, facts, fault or growth)


def new_view_wait(evidence: PbftEvidence, view: int, waiting: Replica) -> Points:
    """Say why `view` has not started at the replica `waiting`. The first point has the rule."""
    sim = evidence.sim
    primary = cluster.replicas(sim)[waiting.primary_of(view)]
    needed = sim.params.quorums.view_change
    rule = f"View {view} starts when its primary {primary.name} has {needed} VIEW-CHANGE messages."
    if cluster.last_active_view(primary) == view and primary.mode != "silent":
        yield by_rule(
            f"A replica enters view {view} when it gets the NEW-VIEW, which the others resend if it asks.",
            f"{waiting.name} {has(evidence)} not accepted one.",
        )
        yield view_messages(evidence, m.NewView, view, waiting.id)
    elif absence := describe_absence(evidence, [primary.id]):
        yield by_rule(rule, absence)
    elif primary.mode == "silent":
        yield by_rule(rule, f"{primary.name} {be(evidence)} silent, and a silent primary withholds the NEW-VIEW.")
    elif primary.view > view:
        yield by_rule(rule, f"{primary.name} {has(evidence)} given up on it, and asked for view {primary.view}.")
        yield view_messages(evidence, m.ViewChange, view, primary.id)
    else:
        voters = [one for one, change in primary.view_changes.items() if change.view == view]
        count = f"{len(voters)}, from {evidence.names(voters)}" if voters else "none"
        if len(voters) >= needed:
            count = "enough, but they leave open which batches to keep"
        yield by_rule(rule, f"It {has(evidence)} {count}.")
        yield from _missing_view_changes(evidence, view, primary, voters)


def view_messages(
    evidence: PbftEvidence, kind: type, view: int, to: int, senders: Collection[int] | None = None
) -> Fates:
    """Return the fates of the messages of this `kind` for `view` that were sent to the replica `to`."""
    return evidence.fates(
        kind, since=0, senders=senders, to=to, where=lambda one: one.view == view, about=f"for view {view}"
    )


def _missing_view_changes(evidence: PbftEvidence, view: int, primary: Replica, voters: list[int]) -> Points:
    sim, quorums = evidence.sim, evidence.sim.params.quorums
    missing = [one for one in cluster.replicas(sim) if one.id not in voters]
    content = [one.id for one in missing if one.view < view and sim.is_up(one.id)]
    if senders := [one.id for one in missing if one.id not in content and one is not primary]:
        fates = view_messages(evidence, m.ViewChange, view, primary.id, senders)
        yield fates
        if missed(fates) and not content:
            yield by_rule(ordering.status_rule(evidence))
    if content:
        yield by_rule(
            f"A replica asks only after its own timeout, or once it has the VIEW-CHANGE of {quorums.join} others.",
            f"{evidence.names(content)} {has(evidence, len(content))} not asked for view {view}.",
        )
