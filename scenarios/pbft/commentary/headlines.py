"""The status line of a PBFT run: a missing quorum, a cut-off client, a view change, a late request, or an attack."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from engine.base.plural import abbreviate_list, list_names, plural
from engine.base.viewdata.panes import Headline
from engine.base.viewdata.story_lines import ObstacleHeadline
from engine.runtime.behaviours import active_attackers, count_during_attack
from engine.runtime.liveness.stalls import stall_of
from engine.runtime.observers.fault_kinds import HONEST
from engine.tools.explanation.reasons.hooks import ExplainedHeadline
from engine.views.headline import ATTACK
from engine.views.parts.countdowns import status_texts
from engine.views.stopped import stopped_label
from scenarios.pbft.commentary.why import status
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import waiting
from scenarios.pbft.queries.cluster import (
    byzantine_warning,
    clients,
    current_view,
    primary_of,
    replicas,
    votes_at_primary,
)
from scenarios.pbft.queries.counters import REJECTED_FROM
from scenarios.pbft.queries.run import PbftRun

NO_QUORUM_RANK = 55
VIEW_CHANGE_RANK = 50
STRANDED_CLIENT_RANK = 47
LATE_REQUEST_RANK = 45
OUTVOTED_RANK = 20


def headlines(sim: PbftRun) -> Iterator[Headline]:
    """Yield the headlines of `explained_headlines` without their reasons."""
    return (explained.headline for explained in explained_headlines(sim))


def explained_headlines(sim: PbftRun) -> Iterator[ExplainedHeadline]:
    """Yield a headline if no replica can reach a quorum, a client is cut off, a view changes, or a request is late.

    During a stall, the votes and timers of a view change promise nothing, and are left out.
    """
    up = [replica for replica in replicas(sim) if sim.lifecycle.is_up(replica.id)]
    reachable = waiting.count_reachable(sim)
    if reachable < sim.params.quorum:
        yield _no_quorum_headline(sim, reachable)
        return
    working = waiting.working_replicas(sim)
    if stall_of(sim) or (working and not waiting.has_quorum_without(sim, "liar")):
        yield from _excess_faults_headline(sim)
    elif outvoted := waiting.outvoted_replicas(sim):
        yield _outvoted_headline(sim, outvoted)
    elif changing := [replica for replica in up if replica.view_pending and replica.view > current_view(sim)]:
        yield _view_change_headline(sim, changing)
    elif late := waiting.late_clients(sim):
        yield _late_request_headline(sim, late)
    elif not byzantine_warning(sim):
        yield from _tolerated_attack_headline(sim)
    if working and (stranded := waiting.stranded_clients(sim)):
        yield _stranded_clients_headline(sim, stranded)


def _tolerated_attack_headline(sim: PbftRun) -> Iterator[ExplainedHeadline]:
    """Yield a headline if running Byzantine agents have acted, and no invariant is violated."""
    attackers = active_attackers(sim)
    names = [f"{agent.name} ({agent.mode})" for agent in attackers]
    if names and not sim.invariant_checker.broken:
        brief = f"Agreement holds despite {abbreviate_list(names, 2)}"
        rejected = sum([count_during_attack(sim, agent, REJECTED_FROM.per(agent.id).name) for agent in attackers])
        detail = f"{plural(rejected, 'message')} rejected" if rejected else "requests still commit"
        headline = Headline((f"{brief}: {detail}", brief, "Agreement holds"), "accent", ATTACK)
        yield ExplainedHeadline(headline, partial(status.tolerated_attack, attackers=attackers))


def _no_quorum_headline(sim: PbftRun, reachable: int) -> ExplainedHeadline:
    is_partitioned = bool(sim.network.cuts)
    state = "sending" if waiting.silent_replicas(sim) else "up"
    if is_partitioned or reachable < len(waiting.sending_replicas(sim)):
        state = "connected"
    brief = f"No quorum: {reachable} of {sim.params.replicas} replicas {state}"
    texts = (f"{brief}, {sim.params.quorum} needed", brief, "No quorum")
    return ExplainedHeadline(
        ObstacleHeadline(texts, "bad", NO_QUORUM_RANK, "heal" if is_partitioned else ""), status.no_quorum
    )


def describe_stranded(sim: PbftRun, stranded: list[Client]) -> tuple[str, ...]:
    """Return clauses that say why the `stranded` clients get no result, the longest first."""
    names = list_names([client.name for client in stranded])
    if len(stranded) == 1:
        cause = f"{names} {waiting.client_isolation(sim, stranded[0].id)}"
        return f"{cause}, so it gets no result", cause, f"{names} gets no result"
    if len(stranded) == len(clients(sim)) and all(sim.lifecycle.is_up(client.id) for client in stranded):
        brief = "The clients are cut off from the quorum"
        return f"{brief}, so no request is answered", brief
    return f"{names} can get no results", f"{len(stranded):,} clients get no results"


def _stranded_clients_headline(sim: PbftRun, stranded: list[Client]) -> ExplainedHeadline:
    first, texts = stranded[0], describe_stranded(sim, stranded)
    agent, consequence = first.id if len(stranded) == 1 else None, f"{first.name} gets no result"
    headline = ObstacleHeadline(texts, "warn", STRANDED_CLIENT_RANK, agent=agent, consequence=consequence)
    return ExplainedHeadline(headline, partial(status.stranded_clients, clients=stranded))


def _excess_faults_headline(sim: PbftRun) -> Iterator[ExplainedHeadline]:
    """Yield a headline if more than f replicas are faulty. PBFT is not live then (Castro & Liskov 1999, §3)."""
    working = waiting.working_replicas(sim) or waiting.sending_replicas(sim)
    faulty = [one for one in replicas(sim) if one.mode != HONEST or one.id not in working]
    if len(faulty) > sim.params.f:
        brief = f"{plural(len(faulty), 'replica')} faulty"
        headline = ObstacleHeadline((f"{brief}; PBFT tolerates {sim.params.f}", brief), "bad", NO_QUORUM_RANK)
        yield ExplainedHeadline(headline, partial(status.excess_faults, faulty=faulty))


def _view_change_headline(sim: PbftRun, changing: list[Replica]) -> ExplainedHeadline:
    quorum = sim.params.quorums.view_change
    view = waiting.most_wanted_view(changing)
    votes = votes_at_primary(sim, view)
    brief = f"View change to {view}: {votes} of {quorum} votes"
    heir = primary_of(sim, view)
    primary = sim.names[heir]
    full = f"{brief} have reached the next primary {primary}"
    if stopped := stopped_label(sim, heir):
        full = f"View change to {view}: the next primary {primary} is {stopped.text}"
        brief = f"Next primary {primary} is {stopped.text}"
    elif heir in waiting.silent_replicas(sim):
        full = brief = f"Next primary {primary} is silent"
    headline = Headline(status_texts(full, waiting.next_timeout(sim), brief), "warn", VIEW_CHANGE_RANK)
    return ExplainedHeadline(headline, partial(status.view_change, view=view, changing=changing))


def _outvoted_headline(sim: PbftRun, outvoted: list[Replica]) -> ExplainedHeadline:
    brief = f"Only {abbreviate_list([replica.name for replica in outvoted])} voted for a new primary"
    headline = Headline((f"{brief}, so a quorum continues in view {current_view(sim)}", brief), "warn", OUTVOTED_RANK)
    return ExplainedHeadline(headline, partial(status.outvoted, replica=outvoted[0]))


def _late_request_headline(sim: PbftRun, late: list[Client]) -> ExplainedHeadline:
    primary = primary_of(sim, current_view(sim))
    replies = "Too few replies" if any(client.results for client in late) else "No reply"
    cause = f"{replies} to {abbreviate_list([client.name for client in late])}"
    if stopped := stopped_label(sim, primary):
        cause = f"Primary {sim.names[primary]} is {stopped.text}"
    headline = Headline(status_texts(cause, waiting.next_timeout(sim, late)), "warn", LATE_REQUEST_RANK)
    return ExplainedHeadline(headline, partial(status.late_request, late=late))
