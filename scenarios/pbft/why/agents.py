"""Says what a replica or a client of PBFT waits for, and what the others do about one that has stopped."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import brief_duration
from engine.base.plural import plural
from engine.declarations.agent import Agent
from engine.views.parts.countdowns import timer_countdown
from engine.views.stopped import running_until
from scenarios.common.quorum_reasons import describe_absence, describe_timer_fault, join_sentences, missed
from scenarios.pbft import cluster, waiting
from scenarios.pbft import messages as m
from scenarios.pbft.client import Client
from scenarios.pbft.replica import Replica
from scenarios.pbft.why import attacks, ordering, requests, status, view_changes

if TYPE_CHECKING:
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points


def running_agent(evidence: RunEvidence, agent: Agent) -> Points:
    """Say what `agent` waits for."""
    if isinstance(agent, Client):
        yield from _client(evidence, agent)
        return
    assert isinstance(agent, Replica)
    if not agent.is_member:
        yield f"The group of {agent.n} replicas is fixed. {agent.name} joined later, so it ignores all messages."
    elif agent.view_pending:
        yield from _changing_replica(evidence, agent)
    else:
        yield from _active_replica(evidence, agent)


def stopped_agent(evidence: RunEvidence, agent: Agent) -> Points:
    """Say how the group continues without `agent`, or why it cannot."""
    sim = evidence.sim
    if isinstance(agent, Client):
        yield f"No replica waits for a client. Only the requests of {agent.name} are missing."
    elif agent.id >= sim.params.replicas:
        yield f"{agent.name} is not in the fixed group of {sim.params.replicas} replicas, so no quorum needs it."
    elif waiting.count_reachable(sim) < sim.params.quorum:
        yield f"{ordering.quorum_rule(evidence)} No replica can get more than {waiting.count_reachable(sim)} now."
        yield describe_absence(evidence, [other for other in range(sim.params.replicas) if other != agent.id])
    elif cluster.is_primary(sim, agent):
        timeout = brief_duration(sim.params.timeout_us)
        yield (
            f"Only the primary can order requests. A client resends to all replicas after {timeout}, and a backup "
            f"asks for a new view if it then waits for {brief_duration(_shortest_timeout(evidence))}."
        )
        if wait := waiting.next_timeout(sim):
            yield f"Next, {wait.texts[0]} {brief_duration(wait.timer.remaining)}."
    else:
        for replica in waiting.changing_replicas(sim):
            if replica.primary_of(replica.view) == agent.id:
                yield (
                    f"View {replica.view} cannot start without its primary {agent.name}, so the others must time out "
                    "and skip it."
                )
                break
        reachable = waiting.count_reachable(sim)
        yield join_sentences(
            ordering.quorum_rule(evidence),
            f"{reachable} remain{', so each of their votes is needed' if reachable == sim.params.quorum else ''}.",
            attacks.describe_replacement(evidence, agent, running_until(sim, agent.id)),
        )


def _shortest_timeout(evidence: RunEvidence) -> int:
    sim = evidence.sim
    return min([one.view_change_timeout() for one in cluster.replicas(sim) if sim.lifecycle.is_up(one.id)])


def _client(evidence: RunEvidence, client: Client) -> Points:
    if client.pending is not None:
        yield requests.describe_pending(evidence, client, client.pending)
        yield from requests.obstacle(evidence, client, client.pending)
        if client.backlog:
            yield f"A client sends one request at a time. {client.name} has {len(client.backlog):,} more in its queue."
    elif timer := timer_countdown(client, "ask"):
        yield join_sentences(
            f"A client makes requests at random times, {client.params.rate:g} a second on average.",
            f"{client.name} has none pending, and its next is due in {brief_duration(timer.remaining)}.",
            describe_timer_fault(evidence, client.id, evidence.sim.now - 1),
        )
    else:
        completed = plural(client.completed, "request")
        yield f"{client.name} has completed {completed}, and has no more to make. It sends one on the command pay."


def _changing_replica(evidence: RunEvidence, replica: Replica) -> Points:
    if replica in waiting.outvoted_replicas(evidence.sim):
        yield from status.outvoted(evidence, replica)
        return
    first, *details = view_changes.new_view_wait(evidence, replica.view, replica)
    yield first
    if waiting.count_reachable(evidence.sim) < replica.params.quorum:
        yield from requests.no_quorum(evidence)
    yield from view_changes.latest_departure(evidence, replica)
    yield from details
    if timer := waiting.view_change_timer(replica):
        remaining = brief_duration(timer.remaining)
        yield f"Without a NEW-VIEW, {replica.name} asks for view {replica.view + 1} in {remaining}."


def _active_replica(evidence: RunEvidence, replica: Replica) -> Points:
    sim = evidence.sim
    view, seq = cluster.current_view(sim), replica.last_executed + 1
    if replica.view < view:
        yield (
            f"{replica.name} is still in view {replica.view}. It enters view {view} when the NEW-VIEW arrives, which "
            "the others resend in answer to its STATUS."
        )
        yield from list(view_changes.new_view_wait(evidence, view, replica))[1:]
        return
    slot = replica.log.get(seq)
    is_voting = slot is not None and slot.view == replica.view
    is_close = is_voting and all(other.last_executed <= seq for other in cluster.replicas(sim))
    lag = [] if is_close else list(ordering.lag(evidence, replica))
    request = next(iter(replica.pending_requests.values()), None)
    if lag:
        yield from lag
    elif request is not None or is_voting:
        yield from list(ordering.execution_wait(evidence, replica, replica.view, request))[:2]
        yield from _lost_votes(evidence, replica)
        yield view_changes.describe_request_timer(evidence, replica)
    else:
        yield from _idle_replica(evidence, replica)
        yield from _lost_votes(evidence, replica)


def _lost_votes(evidence: RunEvidence, replica: Replica) -> Points:
    """Say what became of the recent votes of `replica`, if most of them were lost."""
    sim = evidence.sim
    votes = evidence.fates(m.Commit, since=max(0, sim.now - sim.params.timeout_us), senders=[replica.id])
    if 2 * len(missed(votes)) > len(votes.messages):
        yield votes


def _idle_replica(evidence: RunEvidence, replica: Replica) -> Points:
    sim = evidence.sim
    primary = replica.primary_of(replica.view)
    yield (
        f"The replicas take turns as primary, and view {replica.view} is the turn of {sim.names[primary]}. "
        f"{replica.name} has executed up to seq {replica.last_executed}, and knows of no other request."
    )
    if not replica.is_primary and not sim.lifecycle.is_up(primary):
        yield "A backup times only the requests that it knows of, so it has not noticed that the primary has stopped."
    for client in waiting.late_clients(sim)[:1]:
        if client.pending is not None and not ordering.knows(replica, client.pending):
            copies = ordering.request_fates(evidence, client.pending, to=replica.id)
            yield copies if copies.messages else ordering.request_fates(evidence, client.pending)
