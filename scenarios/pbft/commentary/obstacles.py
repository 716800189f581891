"""The states that hold up the requests of a PBFT run, and the responses that a lasting fault repeats."""

from collections.abc import Iterator, Sequence
from functools import partial
from typing import NamedTuple

from engine.base.plural import list_names, plural
from engine.declarations.obstacles import Obstacle, Reach, Repetition
from engine.runtime.observers.fault_kinds import HONEST
from engine.views.memoize import memoize
from engine.views.parts.countdowns import status_texts
from engine.views.stopped import stopped_label
from scenarios.common.silence import is_silent, may_have_closed_links
from scenarios.pbft.commentary.why import status
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import counters, waiting
from scenarios.pbft.queries.cluster import (
    clients,
    current_primary,
    current_view,
    last_active_view,
    primary_of,
    replicas,
    votes_at_primary,
    waiting_clients,
)
from scenarios.pbft.queries.run import PbftRun

PATTERNS = (
    Repetition("Primaries keep being replaced", "view change", counters.VIEW_CHANGES.value),
    Repetition("Clients keep timing out", "resent request", counters.RESENT_REQUESTS.value),
)


class _Connectivity(NamedTuple):
    """The part of the group that the present faults leave usable, whatever the replicas do."""

    has_quorum: bool
    has_primary: bool
    voters: Sequence[int]


def obstacles(sim: PbftRun) -> Iterator[Obstacle]:
    """Yield what holds up the replicas, and then what holds up single clients."""
    if obstacle := group_obstacle(sim):
        yield obstacle
    if sim.fault_log.spans.changes and waiting.working_replicas(sim):
        yield from _client_obstacles(sim)


def group_obstacle(sim: PbftRun) -> Obstacle | None:
    """Return the state that keeps the replicas from ordering requests, if there is one."""
    remedy, left = "heal" if sim.network.cuts else "", _connectivity(sim)
    if not left.has_quorum:
        return Obstacle(Reach.ALL, partial(_no_quorum_texts, sim), status.no_quorum, answer=remedy)
    has_resigned = current_primary(sim).view_pending
    can_order = left.has_primary and not has_resigned and _has_active_quorum(sim, left.voters)
    if faulty := _excess_faults(sim, left.voters):
        texts, reason = partial(_excess_faults_texts, sim, faulty), partial(status.excess_faults, faulty=faulty)
        return Obstacle(Reach.SOME if can_order else Reach.ALL, texts, reason)
    if can_order:
        return None
    if changing := [one for one in waiting.changing_replicas(sim) if one.view >= current_view(sim)]:
        view = waiting.most_wanted_view(changing)
        reason = partial(status.view_change, view=view, changing=changing)
        return Obstacle(Reach.ALL, partial(_view_change_texts, sim, view), reason)
    return Obstacle(Reach.ALL, partial(_no_primary_texts, sim), status.no_primary, answer=remedy)


def _faults_and_views(sim: PbftRun) -> object:
    return (
        sim.restores,
        sim.fault_log.spans.changes,
        len(sim.commands),
        [last_active_view(one) for one in replicas(sim)],
    )


@memoize(_faults_and_views)
def _connectivity(sim: PbftRun) -> _Connectivity:
    primary, senders = primary_of(sim, current_view(sim)), waiting.sending_replicas(sim)
    audience = sum([sim.network.is_open(primary, one) for one in senders])
    return _Connectivity(
        has_quorum=waiting.count_reachable(sim) >= sim.params.quorum,
        has_primary=primary in senders and audience >= sim.params.quorum and not _is_deaf(sim, primary),
        voters=waiting.working_replicas(sim) or senders,
    )


def _is_deaf(sim: PbftRun, primary: int) -> bool:
    """Return whether neither a client nor a backup can send a request to `primary`."""
    return all(is_silent(sim, one, primary) for one in sim.present() if one != primary)


def _has_active_quorum(sim: PbftRun, voters: Sequence[int]) -> bool:
    """Return whether a quorum of the `voters` votes in one view."""
    group, quorum = replicas(sim), sim.params.quorum
    views = [group[one].view for one in voters if not group[one].view_pending]
    return any(views.count(view) >= quorum for view in set(views))


def _excess_faults(sim: PbftRun, voters: Sequence[int]) -> list[Replica]:
    """Return the faulty replicas if they are more than f, and hold up a request (Castro & Liskov 1999, §3)."""
    if not sim.lifecycle.misbehaved:
        return []
    faulty = [one for one in replicas(sim) if one.mode != HONEST or one.id not in voters]
    if len(faulty) <= sim.params.f:
        return []
    is_overdue = any(sim.now - client.sent_at > sim.params.timeout_us for client in waiting_clients(sim))
    return faulty if is_overdue or not waiting.has_quorum_without(sim, "liar") else []


def _client_obstacles(sim: PbftRun) -> Iterator[Obstacle]:
    remedy = "heal" if sim.network.cuts else ""
    if stranded := waiting.stranded_clients(sim):
        reach = Reach.ALL if len(stranded) == len(clients(sim)) else Reach.SOME
        reason = partial(status.stranded_clients, clients=stranded)
        yield Obstacle(reach, partial(_stranded_texts, sim, stranded), reason, _ids(stranded), remedy)
    elif may_have_closed_links(sim):
        primary = primary_of(sim, current_view(sim))
        if unheard := [one for one in sim.alive(Client) if not sim.network.is_open(one.id, primary)]:
            yield Obstacle(Reach.SLOWS, partial(_detour_texts, unheard), status.detour, _ids(unheard), remedy)


def _ids(some: list[Client]) -> tuple[int, ...]:
    return tuple([client.id for client in some])


def _no_quorum_texts(sim: PbftRun) -> tuple[str, ...]:
    reachable = waiting.count_reachable(sim)
    state = "sending" if waiting.silent_replicas(sim) else "up"
    if sim.network.cuts or reachable < len(waiting.sending_replicas(sim)):
        state = "connected"
    brief = f"No quorum: {reachable} of {sim.params.replicas} replicas {state}"
    texts = f"{brief}, {sim.params.quorum} needed", brief, "No quorum"
    unheard = _describe_unheard_primary(sim)
    return (f"{texts[0]}. {unheard}", *texts) if unheard else texts


def _describe_unheard_primary(sim: PbftRun) -> str:
    """Return a clause such as `No backup hears primary r1`, or "" if the primary has stopped or a backup hears it."""
    primary = primary_of(sim, current_view(sim))
    return f"No backup hears primary {sim.names[primary]}" if waiting.is_unheard(sim, primary) else ""


def _excess_faults_texts(sim: PbftRun, faulty: list[Replica]) -> tuple[str, ...]:
    brief = f"{plural(len(faulty), 'replica')} faulty"
    return f"{brief}; PBFT tolerates {sim.params.f}", brief


def _no_primary_texts(sim: PbftRun) -> tuple[str, ...]:
    view = current_view(sim)
    primary = primary_of(sim, view)
    if _connectivity(sim).has_primary:
        cause = f"Too few replicas are in view {view}"
    elif primary not in waiting.sending_replicas(sim):
        cause = "No working primary"
    elif _is_deaf(sim, primary):
        cause = f"No request reaches primary {sim.names[primary]}"
    else:
        cause = _describe_unheard_primary(sim) or f"Too few backups hear primary {sim.names[primary]}"
    return status_texts(cause, waiting.next_timeout(sim))


def _view_change_texts(sim: PbftRun, view: int) -> tuple[str, ...]:
    """Return the votes for `view`. If its primary cannot start it, count down to the timeout that skips it instead."""
    heir = primary_of(sim, view)
    primary = sim.names[heir]
    if stopped := stopped_label(sim, heir):
        cause = f"Next primary {primary} is {stopped.text}"
    elif heir in waiting.silent_replicas(sim):
        cause = f"Next primary {primary} is silent"
    elif waiting.is_unheard(sim, heir):
        cause = f"No backup hears {primary}"
    else:
        change, votes = f"View change to {view}", f"{votes_at_primary(sim, view)} of {sim.params.quorums.view_change}"
        return f"{change}: the next primary {primary} has {votes} votes", f"{change}: {votes} votes"
    return status_texts(cause, waiting.next_timeout(sim))


def _stranded_texts(sim: PbftRun, stranded: list[Client]) -> tuple[str, ...]:
    """Say why the running clients among the `stranded` ones get no result, or else that the others send nothing."""
    running = [client for client in stranded if sim.is_up(client.id)]
    names = list_names([client.name for client in running or stranded])
    if len(stranded) == 1 and not running:
        return (f"{names} sends no requests",)
    if not running:
        return f"{names} send no requests", f"{len(stranded):,} clients send no requests"
    if len(running) == 1:
        cause = f"{names} {waiting.client_isolation(sim, running[0].id)}"
        return f"{cause}, so it gets no result", cause, f"{names} gets no result"
    if len(running) == len(clients(sim)):
        brief = "The clients are cut off from the quorum"
        return f"{brief}, so no request is answered", brief
    return f"{names} can get no results", f"{len(running):,} clients get no results"


def _detour_texts(unheard: list[Client]) -> tuple[str, ...]:
    brief = f"Requests of {list_names([client.name for client in unheard])} miss the primary"
    return f"{brief}, so each waits for a resend to the backups", brief, "Requests miss the primary"
