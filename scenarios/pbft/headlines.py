"""The status line of a PBFT run: a missing quorum, a view change in progress, or a late request."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from engine.base.duration import SECOND
from engine.history.describe import abbreviate_list
from engine.simulation import Simulation
from engine.views.countdowns import status_texts
from engine.views.panes import Headline
from scenarios.pbft import waiting
from scenarios.pbft.client import Client
from scenarios.pbft.cluster import current_view, replicas, votes_at_primary
from scenarios.pbft.replica import Replica

NO_QUORUM_RANK = 55
VIEW_CHANGE_RANK = 50
LATE_REQUEST_RANK = 45
OUTVOTED_RANK = 20
MIN_SHOWN_STALL_US = SECOND // 2


def headlines(sim: Simulation) -> Iterator[Headline]:
    """Yield a headline if no replica can reach a quorum, a view change is in progress, or a request is late."""
    up = [replica for replica in replicas(sim) if sim.lifecycle.is_up(replica.id)]
    reachable = len(up)
    if sim.network.cuts:
        senders = (sum([not sim.network.blocks(sender.id, receiver.id) for sender in up]) for receiver in up)
        reachable = max(senders, default=0)
    if reachable < sim.params.quorum:
        yield _no_quorum_headline(sim, reachable)
    elif outvoted := waiting.outvoted_replicas(sim):
        yield _outvoted_headline(sim, outvoted)
    elif any(replica.view_pending for replica in up):
        yield _view_change_headline(sim, up)
    elif late := waiting.late_clients(sim):
        yield _late_request_headline(sim, late)


def _no_quorum_headline(sim: Simulation, reachable: int) -> Headline:
    members = replicas(sim)
    is_partitioned = bool(sim.network.cuts)
    stalled_us = sim.now - max([replica.chain[-1].time for replica in members if replica.chain], default=0)
    duration = f" · {stalled_us / SECOND:.1f} s without a commit" if stalled_us > MIN_SHOWN_STALL_US else ""
    cause = f"at most {reachable} connected" if is_partitioned else f"only {reachable} up"
    quorum = f"a quorum is {sim.params.quorum} of {len(members)} replicas"
    texts = (f"PBFT stalled: {quorum}, {cause}{duration}", f"PBFT stalled: {quorum}", "PBFT stalled")
    return Headline(texts, "bad", NO_QUORUM_RANK, "heal" if is_partitioned else "")


def _view_change_headline(sim: Simulation, up: list[Replica]) -> Headline:
    quorum = sim.params.quorum
    pending = Counter([replica.view for replica in up if replica.view_pending])
    view = max(pending, key=lambda view: (pending[view], view))
    votes = votes_at_primary(sim, view)
    brief = f"View change to {view}: {'●' * votes}{'○' * (quorum - votes)}"
    primary = sim.names[view % sim.params.replicas]
    full = f"{brief} {votes} of {quorum} votes have reached the next primary {primary}"
    if not sim.lifecycle.is_alive(view % sim.params.replicas):
        full = f"{brief} the next primary {primary} is down"
        brief = f"Next primary {primary} is down"
    return Headline(status_texts(full, waiting.next_timeout(sim), brief), "warn", VIEW_CHANGE_RANK)


def _outvoted_headline(sim: Simulation, outvoted: list[Replica]) -> Headline:
    view = current_view(sim)
    brief = f"Only {abbreviate_list([replica.name for replica in outvoted])} left view {view}"
    return Headline((f"{brief}, so a quorum continues in that view", brief), "warn", OUTVOTED_RANK)


def _late_request_headline(sim: Simulation, late: list[Client]) -> Headline:
    primary = current_view(sim) % sim.params.replicas
    cause = f"No reply to {abbreviate_list([client.name for client in late])}"
    if not sim.lifecycle.is_up(primary):
        cause = f"Primary {sim.names[primary]} is {'frozen' if sim.lifecycle.is_frozen(primary) else 'down'}"
    return Headline(status_texts(cause, waiting.next_timeout(sim)), "warn", LATE_REQUEST_RANK)
