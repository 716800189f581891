"""The reasons for the status lines of PBFT."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.declarations.agent import Agent
from engine.views.parts.countdowns import timer_countdown
from scenarios.pbft import cluster, waiting
from scenarios.pbft.client import Client
from scenarios.pbft.replica import Replica
from scenarios.pbft.why import attacks, ordering, requests, view_changes

if TYPE_CHECKING:
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points


def no_quorum(evidence: RunEvidence) -> Points:
    """Say which votes are missing, and why a view change does not help."""
    yield from requests.no_quorum(evidence)
    yield f"A view change cannot help, because it also needs {evidence.sim.params.quorum} replicas."


def excess_faults(evidence: RunEvidence, faulty: list[Replica]) -> Points:
    """Say why the correct replicas cannot do without the `faulty` ones, and what a request waits for."""
    sim = evidence.sim
    correct = sim.params.replicas - len(faulty)
    names = evidence.names([replica.id for replica in faulty])
    yield f"{ordering.quorum_rule(evidence)} With {names} faulty, the correct ones have only {correct}."
    if late := waiting.late_clients(sim):
        yield from late_request(evidence, late)


def view_change(evidence: RunEvidence, view: int, changing: list[Replica]) -> Points:
    """Say why the `changing` replicas want `view`, and what it waits for."""
    replica = next(replica for replica in changing if replica.view == view)
    wait = list(view_changes.new_view_wait(evidence, view, replica))
    yield from view_changes.first_request(evidence, view)
    yield from wait


def outvoted(evidence: RunEvidence, replica: Replica) -> Points:
    """Say why `replica` left its view, and why the others do not follow."""
    yield from view_changes.latest_departure(evidence, replica)
    yield (
        f"The others join a view change only once {replica.params.f + 1} replicas ask for one. {replica.name} cannot "
        f"return to the old view, and does not vote until a new one starts."
    )


def late_request(evidence: RunEvidence, late: list[Client]) -> Points:
    """Say what the oldest request of the `late` clients waits for, and which timer moves it on."""
    sim, client = evidence.sim, min(late, key=lambda client: client.sent_at)
    request = client.pending
    assert request is not None
    up = [replica for replica in cluster.replicas(sim) if sim.lifecycle.is_up(replica.id)]
    informed = [replica for replica in up if ordering.knows(replica, request)]
    backups = [one for one in informed if not one.is_primary and not ordering.has_executed(one, request)]
    is_primary_up = sim.lifecycle.is_up(cluster.current_view(sim) % sim.params.replicas)
    is_executed = sum([ordering.has_executed(replica, request) for replica in up]) > sim.params.f
    if informed and not is_executed and waiting.count_reachable(sim) < sim.params.quorum:
        yield from no_quorum(evidence)
        return
    is_unordered = not informed or is_executed or (not is_primary_up and not waiting.changing_replicas(sim))
    if is_unordered and not requests.describe_slow_quorum(evidence):
        yield requests.describe_pending(evidence, client, request)
    yield from requests.obstacle(evidence, client, request)
    if timers := {one.id: timer.remaining for one in backups if (timer := timer_countdown(one, "progress"))}:
        yield view_changes.describe_request_timer(evidence, cluster.replicas(sim)[min(timers, key=timers.__getitem__)])
    else:
        yield requests.describe_pending(evidence, client, request)


def tolerated_attack(evidence: RunEvidence, attackers: list[Agent]) -> Points:
    """Say what the `attackers` do, and which rules stop them."""
    for attacker in {attacker.mode: attacker for attacker in reversed(attackers)}.values():
        yield from attacks.attack(evidence, attacker)
