"""Finds the timeouts and the slow steps that have made up the wait for a request."""

from typing import Any

from engine.base.duration import format_moment
from engine.runtime.events import KIND, SENT, Kind
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from engine.views.stopped import STOP_KINDS
from scenarios.common.quorum_reasons import (
    SlowRequest,
    delayed,
    delivered,
    describe_lost_quorum,
    describe_period,
    missed,
    sent_before,
    worse_direction,
)
from scenarios.common.reason_facts import describe_spans
from scenarios.pbft.commentary.why import attacks, ordering, requests, view_changes
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol import notes
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftEvidence


def waits_so_far(evidence: PbftEvidence, start: int) -> list[Statement | Noted[Any]]:
    """Return at most two points about the waits that have ended for a request that is pending since `start` (µs)."""
    now = evidence.sim.now
    timeouts = deciding_timeouts(evidence, start, now)
    if lost := _lost_quorum(evidence, start, now):
        return [*lost]
    if timeouts and timeouts[-1].time - start < now - timeouts[-1].time:  # the pending step has taken longer
        return [timeouts[-1]]
    return _timeout_waits(evidence, start, timeouts)


def past_delay(evidence: PbftEvidence, slow: SlowRequest) -> Points:
    """Give the steps through which the wait for the request `slow` passed, in their order."""
    start, end = slow.sent, slow.answer.time
    timeouts = deciding_timeouts(evidence, start, end)
    new_view = [view_changes.view_start(evidence, note) for note in evidence.notes(notes.NewView, start, end)[-1:]]
    if lost := _lost_quorum(evidence, start, end):
        yield from lost
        yield from new_view or [by_rule(ordering.status_rule(evidence), _completion(evidence, slow))]
    elif not (timeouts and new_view):
        yield from _slow_steps(evidence, slow)
    elif len(timeouts) > 1:
        yield from _timeout_waits(evidence, start, timeouts)
    else:
        primary = cluster.primary_of(evidence.sim, timeouts[0].data.before)
        if attack := attacks.past_attack(evidence, [primary], start, end, attacks.BLOCKING_MODES):
            yield attack
        yield from timeouts if attack else _timeout_waits(evidence, start, timeouts)
        yield from new_view


def _lost_quorum(evidence: PbftEvidence, start: int, end: int) -> list[Statement]:
    params = evidence.sim.params
    lost = describe_lost_quorum(evidence, range(params.replicas), lambda up: len(up) >= params.quorum, start, end)
    return [by_rule(ordering.quorum_rule(evidence), lost)] if lost else []


def deciding_timeouts(evidence: PbftEvidence, start: int, end: int) -> list[Noted[notes.WantsView]]:
    """Return the timeout that began each view change between `start` and `end` (µs).

    The others join only once several have asked, so a replica that left its view alone and much earlier is ignored.
    """
    params = evidence.sim.params
    enough = params.quorums.join
    by_view: dict[int, list[Noted[notes.WantsView]]] = {}
    for note in evidence.notes(notes.WantsView, until=end):
        by_view.setdefault(note.data.view, []).append(note)
    timeouts = [
        next(note for note in own if own[enough - 1].time - note.time <= params.timeout_us // 2)
        for own in by_view.values()
        if len(own) >= enough
    ]
    return [note for note in timeouts if note.time > start]


def _timeout_waits(
    evidence: PbftEvidence, start: int, timeouts: list[Noted[notes.WantsView]]
) -> list[Statement | Noted[Any]]:
    """Return two points at most for the `timeouts` of replicas, and for the resend that started their timers."""
    if not timeouts:
        return []
    first, last = timeouts[0], timeouts[-1]
    resends = evidence.notes(notes.AsksAll, since=start + 1, until=_timer_start(evidence, first))[:1]
    if len(timeouts) == 1:
        return [*resends, first]
    resent = f"a client's timeout at {format_moment(resends[0].time)} and " if resends else ""
    changes = f"{len(timeouts)} view changes, which began {describe_period(first.time, last.time)}"
    return [Statement(f"From {format_moment(start)}, a request waited through {resent}{changes}."), last]


def _timer_start(evidence: PbftEvidence, timeout: Noted[notes.WantsView]) -> int:
    """Return when the timer of `timeout` started, in µs. If the trace lacks the timer, assume the initial duration."""
    event = evidence.event(timeout.index)
    if event is not None and event[KIND] == Kind.TIMER:
        return event[SENT]
    return timeout.time - int(evidence.sim.params.timeout_us)


def _completion(evidence: PbftEvidence, slow: SlowRequest) -> str:
    """Return the sentence that says when the request `slow` was sent and completed."""
    answer = slow.answer
    return (
        f"{evidence.sim.names[answer.agent]} sent request {answer.data.timestamp} at {format_moment(slow.sent)}, and "
        f"had {evidence.sim.params.quorums.reply} matching replies at {format_moment(answer.time)}."
    )


def _slow_steps(evidence: PbftEvidence, slow: SlowRequest) -> Points:
    """Say what delayed a request that needed no view change."""
    sim, client, end = evidence.sim, slow.answer.agent, slow.answer.time
    completion = _completion(evidence, slow)
    resends = [note for note in evidence.notes(notes.AsksAll, slow.sent + 1, end) if note.agent == client][:1]
    primaries = {cluster.primary_of(sim, note.data.view) for note in evidence.notes(notes.Executed, slow.sent, end)}
    stops = [
        one for one in sim.fault_log.spans.between(slow.sent, end, *STOP_KINDS) if one.agent in (*primaries, client)
    ]
    sent = sent_before(evidence.fates(requests.STEPS, since=slow.sent, about=describe_period(slow.sent, end)), end)
    own = worse_direction(sent, client)
    votes = sent._replace(
        label="proposal and vote",
        messages=[one for one in sent.messages if max(one.sender, one.receiver) < sim.params.replicas],
    )
    if attack := attacks.past_attack(evidence, primaries, slow.sent, end, attacks.OBSTRUCTING_MODES):
        yield from (attack, completion)
    elif stops:
        rule = "A request waits for its client and for the primary, which alone can order it."
        yield by_rule(rule, describe_spans(evidence, stops), completion)
        yield from resends
    elif resends and missed(own):
        yield resends[0]
        yield from (own, completion)
    elif (
        any(sim.is_up(one.receiver) for one in missed(votes))
        and not (delayed(own) or delayed(votes))
        and end - slow.sent > waiting.late_after(sim.params)
        and delivered(sent_before(evidence.fates(m.Status, since=slow.sent), end))
    ):
        yield by_rule(ordering.status_rule(evidence), completion)
        yield votes
    else:
        yield by_rule(requests.DELAY_RULE, completion)
        yield votes if delayed(votes) else own
