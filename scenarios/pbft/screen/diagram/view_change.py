"""The way from a request without a result to a new view: the resend, the timers, the votes and the new-view."""

from collections.abc import Iterator

from engine.base.duration import NEVER, format_span
from engine.base.viewdata.main_view.phase_diagram import LaneState, PhaseColumn
from engine.protocols.replicated import Request
from engine.views.phases.elements import quorum_rules
from engine.views.phases.traffic import Traffic, arrows
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol import notes
from scenarios.pbft.protocol.client import request_timeout
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftRun
from scenarios.pbft.screen.diagram.following import Followed
from scenarios.pbft.screen.diagram.normal_case import own

TIMER_CELLS = 13  # a bar and the remaining time


def target_view(sim: PbftRun, started: int | None) -> int:
    """Return the view that replicas are changing to. `started` is the latest one that the story has seen start."""
    current = cluster.current_view(sim)
    changing = [replica for replica in waiting.changing_replicas(sim) if replica.view > current]
    if started is not None and len(changing) < sim.params.quorums.join:
        return started
    return waiting.most_wanted_view(changing) if changing else current + 1


def phases(sim: PbftRun, traffic: Traffic, request: Followed, view: int) -> tuple[PhaseColumn, ...]:
    """Return the columns of the change to `view`."""
    params, heir = sim.params, cluster.primary_of(sim, view)
    everyone = tuple(range(params.replicas))
    honest = [one for one in cluster.replicas(sim) if one.mode == "honest" and sim.is_up(one.id)]
    votes = own(traffic.of(m.ViewChange, lambda message: message.view == view))
    new_views = own(traffic.of(m.NewView, lambda message: message.view == view))
    end = new_views[0].time if new_views else NEVER
    copies = traffic.of(Request, lambda message: (message.client, message.timestamp) == request.id)
    copies = [one for one in copies if one.time < end]
    resent = [one for one in copies if one.source == request.id.client and one.time > request.sent]
    forwarded = [one for one in copies if one.source != request.id.client]
    timeout = format_span(request_timeout(params))
    return (
        PhaseColumn(("REQUEST", "REQ"), arrows=arrows([one for one in copies if one.time == request.sent])),
        PhaseColumn(("RESEND", "ALL"), rules=(f"after {timeout}", timeout), arrows=arrows(resent)),
        PhaseColumn(("FORWARD",), rules=("to the primary", "to primary"), senders=everyone, arrows=arrows(forwarded)),
        PhaseColumn(
            ("TIMER",),
            "warn",
            ("until executed", ""),
            states=tuple(_timers(sim, honest, view, votes[0].time if votes else sim.now)),
            word_width=TIMER_CELLS,
            is_wait=True,
        ),
        PhaseColumn(
            ("VIEW-CHANGE",),
            "warn",
            quorum_rules(params.quorums.view_change, params.replicas),
            everyone,
            arrows(votes),
            tuple(_votes(honest, view, heir)),
            params.quorums.view_change,
            len("quorum"),
            end - votes[0].time if votes and votes[0].time <= end < NEVER else None,
        ),
        PhaseColumn(
            ("NEW-VIEW", "NEW"),
            "accent",
            (f"from {sim.names[heir]}, next in turn", f"from {sim.names[heir]}"),
            arrows=arrows(new_views),
            states=tuple(_new_view_states(honest, view, heir)),
            word_width=TIMER_CELLS,
        ),
    )


def _timers(sim: PbftRun, replicas: list[Replica], view: int, first_vote: int) -> Iterator[LaneState]:
    """Yield each replica's timer, or the reason for which it voted for `view`."""
    reasons: dict[int, bool] = {}
    for note in reversed(sim.trace.notes):
        if note.time < first_vote:
            break
        if type(note.data) is notes.WantsView and note.data.view == view:
            reasons[note.agent] = note.data.joins
    for replica in replicas:
        if reasons.get(replica.id):
            yield LaneState(replica.id, f"saw {sim.params.quorums.join} votes", "→", "warn")
        elif replica.id in reasons:
            yield LaneState(replica.id, "timed out", "!", "warn")
        elif replica.view < view and (timer := waiting.view_change_timer(replica)):
            yield LaneState(replica.id, tone="warn", timer=timer)


def _votes(replicas: list[Replica], view: int, heir: int) -> Iterator[LaneState]:
    """Yield the view-changes that each replica holds. A replica discards them when it enters the view."""
    for replica in replicas:
        quorum = replica.params.quorums.view_change
        has_started = replica.id == heir and cluster.last_active_view(replica) == view
        held = quorum if has_started else min(quorum, cluster.held_view_changes(replica, view))
        if held:
            yield LaneState(replica.id, *(("quorum", "✓") if held == quorum else ("", "")), have=held)


def _new_view_states(replicas: list[Replica], view: int, heir: int) -> Iterator[LaneState]:
    for replica in replicas:
        if cluster.last_active_view(replica) == view and replica.id == heir:
            yield LaneState(replica.id, "new primary", "♛", "accent")
        elif cluster.last_active_view(replica) == view:
            yield LaneState(replica.id, f"in view {view}", "✓", "accent")
        elif replica.view == view and (timer := waiting.view_change_timer(replica)):
            yield LaneState(replica.id, tone="warn", timer=timer)
