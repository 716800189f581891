"""Says why a replica has left its view, and what the next view waits for."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import brief_duration, format_moment
from engine.protocols.replicated import Request
from engine.runtime.events import CAUSE, KIND, MESSAGE, SENT, Event, Kind
from engine.runtime.observers.fault_kinds import HONEST
from engine.views.parts.countdowns import timer_countdown
from scenarios.common.quorum_reasons import (
    be,
    describe_absence,
    describe_stale_timer,
    describe_timer_fault,
    has,
    join_sentences,
    troubled,
)
from scenarios.pbft import cluster, notes
from scenarios.pbft import messages as m
from scenarios.pbft.replica import Replica, timeout_after
from scenarios.pbft.why import attacks, ordering

if TYPE_CHECKING:
    from engine.runtime.trace.trace import Noted
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points


def departure(evidence: RunEvidence, note: Noted[notes.WantsView]) -> Points:
    """Give the rule by which a replica left its view."""
    replica = cluster.replicas(evidence.sim)[note.agent]
    event, before = evidence.event(note.index), note.data.before
    if note.data.joins:
        yield (
            f"A replica joins a view change once {replica.params.f + 1} others have asked for a later view. "
            f"So {replica.name} left view {before} at {format_moment(note.time)}."
        )
        yield from first_request(evidence, note.data.view)
    elif event is None or event[KIND] != Kind.TIMER:
        if replica.mode != HONEST:
            yield attacks.describe_mode(evidence, replica)
    elif replica.ctx.is_timer_fired:
        yield f"The command fire made the timer of {replica.name} expire at {format_moment(note.time)}."
    elif event[MESSAGE] == "progress":
        yield from _request_timeout(evidence, replica, before, event)
    else:
        yield from _new_view_timeout(evidence, replica, before, event)


def latest_departure(evidence: RunEvidence, replica: Replica) -> list[Noted[notes.WantsView]]:
    """Return the note of the latest view-change of `replica`, if the trace has it."""
    return [note for note in evidence.notes(notes.WantsView) if note.agent == replica.id][-1:]


def first_request(evidence: RunEvidence, view: int) -> list[Noted[notes.ViewChange]]:
    """Return the note of the first view-change for `view`, if the trace has it."""
    return [note for note in evidence.notes(notes.ViewChange) if note.data.view == view and note.data.why][:1]


def describe_timeout(replica: Replica, timeout: int) -> str:
    """Return a view-change `timeout` (µs) in words. Say why it is longer than the parameter, if it is."""
    is_longer = timeout > replica.params.timeout_us
    return brief_duration(timeout) + (" (doubled after each failed view)" if is_longer else "")


def describe_request_timer(evidence: RunEvidence, replica: Replica) -> str:
    """Say when `replica` will give up on the request that it waits for, if its timer runs for one."""
    timer = timer_countdown(replica, "progress")
    if timer is None:
        return ""
    client, start = evidence.sim.names[replica.timed_request[0]], replica.ctx.timers["progress"][SENT]
    return join_sentences(
        _timeout_rule(describe_timeout(replica, replica.view_change_timeout())),
        f"{replica.name} has waited for {client}'s request since {format_moment(start)}, and gives up in "
        f"{brief_duration(timer.remaining)}.",
        describe_timer_fault(evidence, replica.id, start),
    )


def new_view_wait(evidence: RunEvidence, view: int, waiting: Replica) -> Points:
    """Say why `view` has not started at the replica `waiting`. The first point has the rule."""
    sim = evidence.sim
    primary = cluster.replicas(sim)[waiting.primary_of(view)]
    rule = f"View {view} starts when its primary {primary.name} has {sim.params.quorum} VIEW-CHANGE messages."
    if cluster.last_active_view(primary) == view and primary.mode != "silent":
        yield f"A replica enters view {view} when the NEW-VIEW of its primary {primary.name} arrives."
        yield evidence.fates(
            m.NewView, since=0, to=waiting.id, where=lambda message: message.view == view, about=f"for view {view}"
        )
    elif absence := describe_absence(evidence, [primary.id]):
        yield f"{rule} {absence}"
    elif primary.mode == "silent":
        yield f"{rule} {primary.name} is Byzantine (silent), and withholds the NEW-VIEW."
    elif primary.view > view and primary is not waiting:
        yield f"{rule} {primary.name} {has(evidence)} already moved on to view {primary.view}."
    else:
        voters = [one for one, change in primary.view_changes.items() if change.view == view]
        count = f"{len(voters)}, from {evidence.names(voters)}" if voters else "none"
        if primary.view > view:
            yield f"{rule} Too few of them had arrived, or they did not determine which batches to keep."
        elif len(voters) >= sim.params.quorum:
            yield f"{rule} It {has(evidence)} {count}, but they leave open which batches to keep."
        else:
            yield f"{rule} It {has(evidence)} {count}."
        yield from _missing_view_changes(evidence, view, primary, voters)


def _missing_view_changes(evidence: RunEvidence, view: int, primary: Replica, voters: list[int]) -> Points:
    sim = evidence.sim
    missing = [one for one in cluster.replicas(sim) if one.id not in voters]
    content = [one.id for one in missing if one.view < view and sim.lifecycle.is_up(one.id)]
    if senders := [one.id for one in missing if one.id not in content and one is not primary]:
        fates = evidence.fates(
            m.ViewChange,
            since=0,
            senders=senders,
            to=primary.id,
            where=lambda message: message.view == view,
            about=f"for view {view}",
        )
        yield fates
        if troubled(fates) and not content:
            yield ordering.status_rule(evidence)
    if content:
        yield (
            f"{evidence.names(content)} {has(evidence, len(content))} not asked for view {view}. A replica asks only "
            f"after its own timeout, or once it has the VIEW-CHANGE of {sim.params.f + 1} others."
        )


def _timeout_rule(timeout: str) -> str:
    return f"A replica asks for a new view if a request that it knows of has not executed within {timeout}."


def _expired_timeout(replica: Replica) -> str:
    """Return the timeout that has just made `replica` start a view change, in words."""
    return describe_timeout(replica, timeout_after(replica.params, replica.view_change_attempts - 1))


def _request_timeout(evidence: RunEvidence, replica: Replica, view: int, timer: Event) -> Points:
    sim = evidence.sim
    client, timestamp = replica.timed_request
    cause = evidence.event(timer[CAUSE])
    message = None if cause is None else cause[MESSAGE]
    received = message.batch if isinstance(message, m.PrePrepare) else [message] if isinstance(message, Request) else []
    is_new = any((request.client, request.timestamp) == (client, timestamp) for request in received)
    yield join_sentences(
        _timeout_rule(_expired_timeout(replica)),
        f"{replica.name} {'learned of' if is_new else 'began to time'} {sim.names[client]}'s request at "
        f"{format_moment(timer[SENT])}, and gave up at {format_moment(sim.now)}.",
        describe_timer_fault(evidence, replica.id, timer[SENT]),
    )
    if stale := describe_stale_timer(evidence, replica.id):
        yield stale
    else:
        yield from ordering.execution_wait(evidence, replica, view, replica.pending_requests.get(client))


def _new_view_timeout(evidence: RunEvidence, replica: Replica, view: int, timer: Event) -> Points:
    sim = evidence.sim
    primary = replica.primary_of(view)
    is_absent = not sim.lifecycle.is_up(primary)
    yield join_sentences(
        f"Once {sim.params.quorum} replicas have asked for a view, it must start within {_expired_timeout(replica)}.",
        f"{replica.name} waited for view {view} from {format_moment(timer[SENT])} to {format_moment(sim.now)}"
        + (f", but its primary {sim.names[primary]} {be(evidence)} not running." if is_absent else "."),
        describe_timer_fault(evidence, replica.id, timer[SENT]),
    )
    yield from new_view_wait(evidence, view, replica)
