"""Finds out which replicas and clients can work together, and which votes and timers they wait for."""

from collections import Counter
from collections.abc import Callable, Iterator
from typing import Any

from engine.base.duration import SECOND
from engine.base.viewdata.main_view import Countdown, Wait
from engine.runtime.events import IN_FLIGHT, KIND, MESSAGE
from engine.views.memoize import memoize
from engine.views.parts.countdowns import soonest, timer_countdown
from scenarios.common.quorum_margin import quorum_margin
from scenarios.common.silence import can_exchange, is_separated, may_have_closed_links, stop_verb
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.protocol.log import Slot
from scenarios.pbft.protocol.params import PbftParams
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import cluster
from scenarios.pbft.queries.run import PbftRun

LATE_AFTER_DELAYS = 10  # message delays; twice those of a request in the normal case
LATE_TIMEOUT_SHARE = 0.75  # a request is late by then in any case, so that its timer shows before it expires


def awaits_timer(sim: PbftRun) -> bool:
    """Return whether the timers matter, because a request is late or the primary is being replaced."""
    return bool(late_clients(sim)) or is_changing_view(sim)


def is_changing_view(sim: PbftRun) -> bool:
    """Return whether enough replicas wait for a new-view to make the others join them."""
    return len(changing_replicas(sim)) >= sim.params.quorums.join


def changing_replicas(sim: PbftRun) -> list[Replica]:
    """Return the running replicas that wait for a new-view."""
    return [replica for replica in _up_replicas(sim) if replica.view_pending]


def most_wanted_view(changing: list[Replica]) -> int:
    """Return the view that most of the `changing` replicas wait for. Of several, return the highest."""
    pending = Counter([replica.view for replica in changing])
    return max(pending, key=lambda view: (pending[view], view))


def silent_replicas(sim: PbftRun) -> list[int]:
    """Return the ids of the running replicas that send nothing."""
    return [replica.id for replica in _up_replicas(sim) if replica.mode == "silent"]


def sending_replicas(sim: PbftRun) -> list[int]:
    """Return the ids of the running replicas that are not silent."""
    return [replica.id for replica in _up_replicas(sim) if replica.mode != "silent"]


@memoize()
def working_replicas(sim: PbftRun) -> tuple[int, ...]:
    """Return the ids of the replicas that each hear and reach a quorum of one another, if there are any."""
    group, quorum, is_open = sending_replicas(sim), sim.params.quorum, sim.network.is_open

    def count_links(replica: int) -> int:
        return min(sum([is_open(replica, one) for one in group]), sum([is_open(one, replica) for one in group]))

    while may_have_closed_links(sim) and (weak := [one for one in group if count_links(one) < quorum]):
        group = [one for one in group if one not in weak]
    return tuple(group) if len(group) >= quorum else ()


def has_quorum_without(sim: PbftRun, *modes: str) -> bool:
    """Return whether the `working_replicas` are a quorum without those in one of the Byzantine `modes`."""
    return sum([sim.agents[one].mode not in modes for one in working_replicas(sim)]) >= sim.params.quorum


def is_cut_off(sim: PbftRun, agent: int) -> bool:
    """Return whether a partition separates a replica from every quorum, or a client from the replies that it needs."""
    needed = sim.params.quorums.reply if isinstance(sim.agents[agent], Client) else sim.params.quorum
    replicas = range(sim.params.replicas)
    return bool(sim.network.cuts) and sum([not is_separated(sim, agent, one) for one in replicas]) < needed


def client_isolation(sim: PbftRun, client: int) -> str:
    """Return why `client` can get no result from the `working_replicas`, as in `is frozen`, or else ""."""
    if not sim.is_up(client):
        return {"left": "has left", "crashed": "crashed", "froze": "is frozen"}[stop_verb(sim, client)]
    if not may_have_closed_links(sim):
        return ""
    if not any(sim.network.is_open(client, one) for one in working_replicas(sim)):
        is_alone = not any(sim.network.is_open(client, one) for one in range(sim.params.replicas))
        return "can reach no replica" if is_alone else "cannot reach the quorum"
    heard = sum([sim.network.is_open(one, client) for one in sending_replicas(sim)])
    return "" if heard >= sim.params.quorums.reply else f"hears from {'too few replicas' if heard else 'no replica'}"


def stranded_clients(sim: PbftRun) -> list[Client]:
    """Return the running clients that can get no result, and the stopped ones that have requests to send."""
    clients = [one for one in cluster.clients(sim) if sim.is_up(one.id) or one.has_work]
    return [client for client in clients if client_isolation(sim, client.id)]


def is_unheard(sim: PbftRun, primary: int) -> bool:
    """Return whether `primary` runs, but reaches none of the other replicas that do."""
    backups = [one for one in sending_replicas(sim) if one != primary]
    is_heard = not backups or any(sim.network.is_open(primary, one) for one in backups)
    return not is_heard and sim.is_up(primary)


@memoize()
def count_reachable(sim: PbftRun) -> int:
    """Return the most replicas whose votes can reach one replica that can itself send, including its own.

    A backup that hears no other replica has nothing to vote for, and only a replica that hears a quorum sends a COMMIT.
    If too few can, those that all reach each other count.
    """
    senders, quorum = sending_replicas(sim), sim.params.quorum
    if not may_have_closed_links(sim):
        return len(senders)
    primary = cluster.primary_of(sim, cluster.current_view(sim))
    deaf = [one for one in senders if sum([sim.network.is_open(other, one) for other in senders]) == 1]
    senders = [one for one in senders if one == primary or one not in deaf] or senders[:1]
    heard = [{one for one in senders if sim.network.is_open(one, receiver)} for receiver in senders]
    prepared = {receiver for receiver, voters in zip(senders, heard, strict=True) if len(voters) >= quorum}
    if prepared and all(len(voters & prepared) < quorum for voters in heard):
        return quorum_margin(sim, "replicas", senders, quorum, is_all_to_all=True).usable
    return max(map(len, heard), default=0)


def is_in_flight(sim: PbftRun, test: Callable[[Any], bool]) -> bool:
    """Return whether a message that passes `test` is in flight."""
    return any(event[KIND] in IN_FLIGHT and test(event[MESSAGE]) for event in sim.calendar)


def late_after(params: PbftParams) -> float:
    """Return the µs after which a request counts as late."""
    return min(LATE_AFTER_DELAYS * params.latency * SECOND, LATE_TIMEOUT_SHARE * params.timeout_us)


def late_clients(sim: PbftRun) -> list[Client]:
    """Return the running clients whose request is late, or was addressed to a replica that cannot receive it."""
    params = sim.params
    limit = late_after(params)
    late = []
    for client in cluster.clients(sim):
        if client.pending is not None and sim.is_up(client.id):
            primary = client.primary_of(client.view)
            if not can_exchange(sim, client.id, primary) or sim.now - client.sent_at > limit:
                late.append(client)
    return late


def outvoted_replicas(sim: PbftRun) -> list[Replica]:
    """Return the replicas that have requested a new view while a quorum continues in the current one."""
    up = _up_replicas(sim)
    changing = changing_replicas(sim)
    is_ahead = all(replica.view > cluster.current_view(sim) for replica in changing)
    return changing if is_ahead and len(up) - len(changing) >= sim.params.quorum and not late_clients(sim) else []


def view_change_timer(replica: Replica) -> Countdown | None:
    """Return the time until `replica` requests the next view, or None if no timer runs for that."""
    return timer_countdown(replica, view_change_timer_name(replica))


def view_change_timer_name(replica: Replica) -> str:
    """Return the name of the timer that makes `replica` request the next view."""
    return "new view" if replica.view_pending else "progress"


def view_change_wait(name: str, replica: Replica, timer: Countdown) -> Wait:
    """Describe the view-change `timer` of `replica`, which the agent called `name` runs."""
    text = f"{name} requests view {replica.view + 1} in"
    if not replica.view_pending:
        return Wait((text,), timer)
    return Wait((f"without a new-view, {text}", f"{name} waits for view {replica.view}, timeout in"), timer)


def next_timeout(sim: PbftRun, late: list[Client] | None = None) -> Wait | None:
    """Return the timer that leads to the next view, or the one that runs for a request of the `late` clients.

    That is the first view-change timer to expire. A backup starts one only for a request that it knows of, so until
    then the group waits for a client to retransmit.
    """
    up = _up_replicas(sim)
    changing = changing_replicas(sim)
    if len(changing) >= sim.params.quorums.join:  # the others join them without a timeout (§4.5.2)
        return soonest(_view_change_waits(changing))
    # The primary's own timer cannot start a view change without those of the backups.
    backups = [replica for replica in up if not replica.is_primary]
    if late is not None:
        requests = {(client.id, client.timestamp) for client in late}
        backups = [replica for replica in backups if replica.view_pending or replica.timed_request in requests]
    return soonest(_view_change_waits(backups)) or soonest(_client_waits(sim))


def accepted_slot(replica: Replica, seq: int, view: int) -> Slot | None:
    """Return the slot of `seq` if `replica` has accepted a pre-prepare for it in `view`."""
    slot = replica.log.get(seq)
    return slot if slot is not None and slot.view == view else None


def counted_voters(replica: Replica, slot: Slot) -> set[int]:
    """Return the replicas whose votes count in the phase that `slot` is in."""
    mask = (slot.commits if slot.prepared else slot.prepares).get(slot.vote_key(), 0)
    voters = {voter for voter in range(replica.n) if mask >> voter & 1}
    return voters if slot.prepared else {replica.primary_of(slot.view), *voters}


def _up_replicas(sim: PbftRun) -> list[Replica]:
    return [replica for replica in cluster.replicas(sim) if sim.is_up(replica.id)]


def _view_change_waits(replicas: list[Replica]) -> Iterator[Wait]:
    for replica in replicas:
        if timer := view_change_timer(replica):
            yield view_change_wait(replica.name, replica, timer)


def _client_waits(sim: PbftRun) -> Iterator[Wait]:
    for client in late_clients(sim):
        if timer := timer_countdown(client, "retransmit"):
            yield Wait(
                (f"{client.name} resends its request to all replicas in", f"{client.name} resends to all in"), timer
            )
