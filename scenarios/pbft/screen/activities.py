"""Says what each replica and client does or waits for, for the Agents pane.

The phases of a request pass too quickly to read, so a row names one only if a request is late.
"""

from engine.base.plural import plural
from engine.base.viewdata.panes import CUT_OFF
from scenarios.common.activities import has_queued, has_repair_since, isolated, unanswered, waits_for
from scenarios.common.silence import is_separated, is_silent
from scenarios.common.wordings import BEHIND, Activity, cut_off, differs, ordinary, waits
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftRun


def activities(sim: PbftRun) -> dict[int, Activity]:
    """Return the activity of each agent by id. Of the stopped agents, only the primary has one."""
    late = waiting.late_clients(sim)
    furthest = max(cluster.correct_replicas(sim), key=lambda replica: replica.last_executed)
    found = {}
    for agent in map(sim.agent, sim.present()):
        if not sim.is_up(agent.id):
            if cluster.is_primary(sim, agent):
                found[agent.id] = ordinary("primary", f"primary of view {cluster.current_view(sim)}")
        elif isinstance(agent, Client):
            found[agent.id] = _client(sim, agent, is_late=agent in late)
        elif isinstance(agent, Replica):
            found[agent.id] = _replica(sim, agent, furthest, late)
    return found


def _client(sim: PbftRun, client: Client, *, is_late: bool) -> Activity:
    if is_late or (client.pending and has_repair_since(sim, client.sent_at)):
        activity = unanswered(sim.now - client.sent_at, len(client.backlog))
    elif client.backlog:
        activity = has_queued(len(client.backlog))
    elif client.has_work:
        activity = ordinary("sending", "sends requests")
    else:
        activity = ordinary("idle", "has no request to send")
    return cut_off(activity) if waiting.is_cut_off(sim, client.id) else activity


def _replica(sim: PbftRun, replica: Replica, furthest: Replica, late: list[Client]) -> Activity:
    if not replica.is_member:
        return ordinary("non-member", "is not in the group")
    is_cut_off = waiting.is_cut_off(sim, replica.id)
    lag = _requests_behind(sim, replica, furthest)
    if replica.view < cluster.current_view(sim):
        activity = _in_old_view(replica, lag)
    elif replica.view_pending:
        activity = _changing_view(sim, replica, lag)
    elif lag and (is_cut_off or lag > len(cluster.clients(sim))):  # each client has one request in progress at most
        activity = differs(BEHIND, f"{plural(lag, 'request')} behind", f"{lag:,} behind")
    else:
        activity = _wait_in_view(sim, replica, late) or _role(sim, replica)
    return isolated(sim, replica.id, activity) if is_cut_off else activity


def _requests_behind(sim: PbftRun, replica: Replica, furthest: Replica) -> int:
    """Return how many more requests `furthest` has executed. A client numbers its requests consecutively."""
    if replica.last_executed >= furthest.last_executed:
        return 0
    clients = [agent.id for agent in sim.agents if isinstance(agent, Client)]
    return sum([max(0, furthest.bank.last_timestamp(one) - replica.bank.last_timestamp(one)) for one in clients])


def _in_old_view(replica: Replica, lag: int) -> Activity:
    view = f"old view {replica.view}"
    if not lag:
        return differs("in an old view", f"still in {view}", view, "old view")
    requests = f"{plural(lag, 'request')} behind"
    return differs(
        "in an old view",
        f"in {view}, {requests}",
        f"old view, {requests}",
        f"old view, {lag:,} behind",
        view,
        "old view",
    )


def _changing_view(sim: PbftRun, replica: Replica, lag: int) -> Activity:
    wish = f"wants view {replica.view}"
    if replica in waiting.outvoted_replicas(sim):
        behind = [f"outvoted, {wish}, {plural(lag, 'request')} behind"] if lag > len(cluster.clients(sim)) else []
        return differs("outvoted", *behind, f"outvoted, {wish}", wish)
    missing = sim.params.quorums.view_change - cluster.held_view_changes(replica, replica.view)
    if missing > 0:
        votes = f"{missing} more VIEW-CHANGE"
        return waits(f"{wish}, waits for {votes}", f"{wish}, needs {missing} more", f"needs {votes}", wish)
    primary = sim.names[replica.primary_of(replica.view)]
    return waits(f"{wish}, waits for {primary}'s NEW-VIEW", f"waits for {primary}'s NEW-VIEW", wish)


def _wait_in_view(sim: PbftRun, replica: Replica, late: list[Client]) -> Activity | None:
    """Return what keeps `replica` from executing a request, or None if nothing does for long."""
    primary, seq = replica.primary_of(replica.view), replica.last_executed + 1
    slot = waiting.accepted_slot(replica, seq, replica.view)
    known = [*replica.pending_requests.values(), *(slot.batch if slot else ())]
    knows_late_request = any(client.pending in known for client in late)
    if slot and knows_late_request:
        missing = sim.params.quorums.in_phase(is_prepared=slot.prepared) - len(waiting.counted_voters(replica, slot))
        vote = "COMMIT" if slot.prepared else "PREPARE"
        if missing > 0:
            return waits(
                f"seq {seq} needs {missing} more {vote}",
                f"seq {seq} needs {missing} {vote}",
                f"#{seq} needs {missing} {vote}",
                f"waits at seq {seq}",
            )
    if replica.is_primary or not (is_silent(sim, primary, replica.id) or knows_late_request):
        return None
    name = sim.names[primary]
    are_in_quorums = not (waiting.is_cut_off(sim, primary) or waiting.is_cut_off(sim, replica.id))
    if are_in_quorums and is_separated(sim, replica.id, primary):
        return differs(CUT_OFF, f"cut off from primary {name}", f"cut off from {name}")
    timer = waiting.view_change_timer(replica)
    return waits_for(name, timer.remaining if timer else 0, role="primary")


def _role(sim: PbftRun, replica: Replica) -> Activity:
    if replica.is_primary:
        title = f"primary of view {replica.view}"
        clients = [client for client in cluster.clients(sim) if not is_silent(sim, client.id, replica.id)]
        has_work = any(client.has_work for client in clients)
        return ordinary("primary", *([f"{title}, orders requests"] if has_work else []), title)
    primary = sim.names[replica.primary_of(replica.view)]
    return ordinary("backup", f"backup in view {replica.view}, follows {primary}", f"backup, follows {primary}")
