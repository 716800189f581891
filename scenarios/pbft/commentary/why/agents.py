"""Says what a replica or a client of PBFT waits for, and what the others do about one that has stopped."""

from engine.declarations.agent import Agent
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import by_rule
from engine.views.stopped import running_until
from scenarios.common.quorum_reasons import describe_absence, idle_client, missed, own_notes, with_exact_label
from scenarios.common.reason_facts import from_disturbed_senders
from scenarios.pbft.commentary.why import attacks, ordering, requests, status, view_changes
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol import notes
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.protocol.rules import PRIMARY_RULE
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftEvidence


def running_agent(evidence: PbftEvidence, agent: Agent) -> Points:
    """Say what `agent` waits for, and give its latest decision."""
    if isinstance(agent, Client):
        yield from _client(evidence, agent)
        return
    assert isinstance(agent, Replica)
    if not agent.is_member:
        yield attacks.non_member(agent)
    elif agent.view_pending:
        yield from _changing_replica(evidence, agent)
    else:
        wait, *details = _active_replica(evidence, agent)
        yield from (wait, *_latest_decision(evidence, agent), *details)


def stopped_agent(evidence: PbftEvidence, agent: Agent) -> Points:
    """Say how the group continues without `agent`, or why it cannot."""
    sim = evidence.sim
    up = [replica for replica in cluster.replicas(sim) if sim.is_up(replica.id)]
    if isinstance(agent, Client):
        yield by_rule("No replica waits for a client.", f"Only the requests of {agent.name} are missing.")
    elif agent.id >= sim.params.replicas:
        yield f"{agent.name} is not in the fixed group of {sim.params.replicas} replicas, so no quorum needs it."
    elif waiting.count_reachable(sim) < sim.params.quorum:
        yield by_rule(ordering.quorum_rule(evidence), f"No replica can get more than {waiting.count_reachable(sim)}.")
        yield describe_absence(evidence, [other for other in range(sim.params.replicas) if other != agent.id])
        if len(up) >= sim.params.quorum and not sim.network.cuts:
            yield from _lost_votes(evidence, agent, up)
    elif cluster.is_primary(sim, agent):
        yield by_rule(
            "Only the primary can order requests, and only timeouts replace it.", attacks.replacement_rule(evidence)
        )
    elif any(replica.view_pending and replica.primary_of(replica.view) == agent.id for replica in up):
        yield by_rule(
            "A view cannot start without its primary, so the others must time out and skip it.",
            f"{agent.name} is the primary of the view that they ask for.",
        )
    else:
        yield by_rule(
            ordering.quorum_rule(evidence),
            f"{len(up)} are running.",
            attacks.describe_replacement(evidence, agent, running_until(sim, agent.id)),
        )
        if len(up) == sim.params.quorum:  # every vote counts
            yield from _lost_votes(evidence, agent, up)


def _lost_votes(evidence: PbftEvidence, stopped: Agent, up: list[Replica]) -> Points:
    """Say which votes have not reached the replicas that are `up` since `stopped` last ran."""
    since, running = running_until(evidence.sim, stopped.id), [replica.id for replica in up]
    yield with_exact_label(from_disturbed_senders(evidence.fates((m.Prepare, m.Commit), since=since, to=running)))


def _latest_decision(evidence: PbftEvidence, replica: Replica) -> Points:
    """Say how `replica` fetched a state that is less than a log's length old, or else how it started its view."""
    oldest = replica.last_executed - replica.params.log_size
    transfers = [note for note in own_notes(evidence, notes.CatchesUp, replica.id) if note.data.seq >= oldest]
    views = [note for note in own_notes(evidence, notes.NewView, replica.id) if note.data.view == replica.view]
    return transfers[-1:] if transfers else [view_changes.view_start(evidence, note) for note in views]


def _client(evidence: PbftEvidence, client: Client) -> Points:
    if client.pending is None:
        yield idle_client(client, "ask", "pay")
        return
    yield requests.client_wait(evidence, client)
    yield from requests.obstacle(evidence, client)


def _changing_replica(evidence: PbftEvidence, replica: Replica) -> Points:
    if replica in waiting.outvoted_replicas(evidence.sim):
        yield from status.outvoted(evidence, replica)
        return
    first, *details = view_changes.new_view_wait(evidence, replica.view, replica)
    yield first
    if waiting.count_reachable(evidence.sim) < replica.params.quorums.view_change:
        yield requests.no_quorum(evidence)
    yield from own_notes(evidence, notes.WantsView, replica.id)[-1:]
    yield from details


def _active_replica(evidence: PbftEvidence, replica: Replica) -> Points:
    sim = evidence.sim
    view, seq = cluster.current_view(sim), replica.last_executed + 1
    if replica.view < view:
        yield from view_changes.new_view_wait(evidence, view, replica)
        return
    slot = replica.log.get(seq)
    is_voting = slot is not None and slot.view == replica.view
    is_close = is_voting and all(other.last_executed <= seq for other in cluster.replicas(sim))
    request = next(iter(replica.pending_requests.values()), None)
    if not is_close and (lag := list(ordering.lag(evidence, replica))):
        yield from lag
        return
    if request is not None or is_voting:
        yield from ordering.execution_wait(evidence, replica, replica.view, request)
    else:
        yield from _idle_replica(evidence, replica)
    votes = evidence.fates(m.Commit, since=max(0, sim.now - sim.params.timeout_us), senders=[replica.id])
    if 2 * len(missed(votes)) > len(votes.messages):
        yield votes
    if waiting.awaits_timer(sim):
        yield from view_changes.request_timer(evidence, replica)


def _idle_replica(evidence: PbftEvidence, replica: Replica) -> Points:
    sim = evidence.sim
    primary = replica.primary_of(replica.view)
    progress = f"{replica.name} has executed up to seq {replica.last_executed}, and knows of no other request."
    if sim.is_up(primary):
        yield by_rule(PRIMARY_RULE, f"View {replica.view} is the turn of {sim.names[primary]}.", progress)
    else:
        yield by_rule(requests.SUSPICION_RULE, progress, describe_absence(evidence, [primary]))
    for client in waiting.late_clients(sim)[:1]:
        if client.pending is not None and not ordering.knows(replica, client.pending):
            copies = ordering.request_fates(evidence, client.pending, to=replica.id)
            yield copies if copies.messages else ordering.request_fates(evidence, client.pending)
