"""The reasons for the status lines of PBFT."""

from engine.base.duration import brief_duration
from engine.declarations.agent import Agent
from engine.runtime.events import SENT
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import by_rule
from scenarios.common.quorum_reasons import own_notes
from scenarios.pbft.commentary.why import attacks, delays, ordering, requests, view_changes
from scenarios.pbft.protocol import notes
from scenarios.pbft.protocol.client import Client, request_timeout
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftEvidence


def no_quorum(evidence: PbftEvidence) -> Points:
    """Say which votes are missing, and why a view change does not help."""
    yield requests.no_quorum(evidence)
    needed = evidence.sim.params.quorums.view_change
    if waiting.count_reachable(evidence.sim) < needed:
        yield by_rule(f"A view change cannot help, because it also needs {needed} replicas.")


def excess_faults(evidence: PbftEvidence, faulty: list[Replica]) -> Points:
    """Say why the correct replicas cannot do without the `faulty` ones, and what a request waits for."""
    sim = evidence.sim
    correct = sim.params.replicas - len(faulty)
    names = evidence.names([replica.id for replica in faulty])
    yield by_rule(ordering.quorum_rule(evidence), f"With {names} faulty, the correct ones have only {correct}.")
    if late := waiting.late_clients(sim):
        yield from requests.obstacle(evidence, requests.longest_waiting(late))


def view_change(evidence: PbftEvidence, view: int, changing: list[Replica]) -> Points:
    """Give the timeouts that made the `changing` replicas ask for `view`, and say what it waits for."""
    sim = evidence.sim
    start = min([client.sent_at for client in waiting.late_clients(sim)], default=sim.now)
    yield from delays.waits_so_far(evidence, start) or view_changes.first_request(evidence, view)
    yield from view_changes.new_view_wait(evidence, view, next(one for one in changing if one.view == view))


def no_primary(evidence: PbftEvidence) -> Points:
    """Give the waits of the oldest late request, or else the rule by which a request will replace the primary."""
    if late := waiting.late_clients(evidence.sim):
        yield from late_request(evidence, late)
    else:
        yield by_rule("Only the primary orders requests.", "No request is late, so no backup has timed out.")
        yield by_rule(attacks.replacement_rule(evidence))


def detour(evidence: PbftEvidence) -> Points:
    """Say how a request reaches a primary that cannot hear its client."""
    timeout = brief_duration(request_timeout(evidence.sim.params))
    yield by_rule(
        f"A client sends a request to the primary, and to all replicas only after {timeout}. The backups forward it."
    )


def outvoted(evidence: PbftEvidence, replica: Replica) -> Points:
    """Say why `replica` left its view, and why the others do not follow."""
    yield from own_notes(evidence, notes.WantsView, replica.id)[-1:]
    yield by_rule(
        f"The others join a view change only once {replica.params.quorums.join} replicas ask for one.",
        f"{replica.name} cannot return to the old view, and does not vote until a new one starts.",
    )


def late_request(evidence: PbftEvidence, late: list[Client]) -> Points:
    """Give the waits through which the oldest request of the `late` clients has passed, and then its pending step."""
    sim, client = evidence.sim, requests.longest_waiting(late)
    if waiting.count_reachable(sim) < sim.params.quorum:
        yield from no_quorum(evidence)
        return
    backups = [one for one in cluster.replicas(sim) if sim.is_up(one.id) and not one.is_primary]
    timing = [(one.ctx.timers["progress"][SENT], one.id) for one in backups if "progress" in one.ctx.timers]
    if waits := delays.waits_so_far(evidence, client.sent_at):
        yield from waits
    elif not timing:
        yield requests.client_wait(evidence, client)
    else:
        start, first = min(timing)
        if resends := evidence.notes(notes.AsksAll, since=client.sent_at + 1, until=start):
            yield resends[0]
            yield from view_changes.request_timer(evidence, cluster.replicas(sim)[first])
    yield from requests.obstacle(evidence, client)


def stranded_clients(evidence: PbftEvidence, clients: list[Client]) -> Points:
    """Say what the first of the `clients` lacks for a result, and how far any late request has come."""
    sim, client = evidence.sim, clients[0]
    if late := [one for one in waiting.late_clients(sim) if one in clients]:
        yield from late_request(evidence, late)
    else:
        yield by_rule(
            f"A client sends one request at a time, and needs {sim.params.quorums.reply} matching replies to it.",
            f"{client.name} {waiting.client_isolation(sim, client.id)}.",
        )


def tolerated_attack(evidence: PbftEvidence, attackers: list[Agent]) -> Points:
    """Say what the `attackers` do, and which rules stop them."""
    for attacker in {attacker.mode: attacker for attacker in reversed(attackers)}.values():
        yield from attacks.attack(evidence, attacker)
