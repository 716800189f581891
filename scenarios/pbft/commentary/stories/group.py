"""Queries for the stories: which replicas can work together, how far a request has come, and whether they agree."""

from collections.abc import Collection
from typing import Any, NamedTuple

from engine.base.plural import join_with_and, plural
from engine.declarations.stories import StoryStop, fitting_text, violation_stop
from engine.protocols.replicated import Request
from engine.runtime.stories.change import FaultOrRepair
from scenarios.common.silence import stop_verb
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.protocol.log import Slot
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftRun

GUARANTEE = "All honest replicas executed requests in the same order."
MAX_NAMES = 3
SETTLING_TIMEOUT_SHARE = 0.25  # the longest that a stop waits for its messages to arrive


class RequestId(NamedTuple):
    """Identifies a request by the id of its client."""

    client: int
    timestamp: int

    @classmethod
    def of(cls, message: Request | m.Reply) -> RequestId:
        """Return the request that `message` is or answers."""
        return cls(message.client, message.timestamp)

    def describe(self, sim: PbftRun) -> str:
        """Return a name such as `request 3 of c-1`."""
        return f"request {self.timestamp} of {sim.names[self.client]}"


def list_replicas(sim: PbftRun, ids: Collection[int]) -> str:
    """Return `r1, r2 and r3`, or `5 replicas` if there are too many to name."""
    if len(ids) > MAX_NAMES:
        return plural(len(ids), "replica")
    return join_with_and([sim.names[one] for one in sorted(ids)])


def can_commit(sim: PbftRun) -> bool:
    """Return whether the working replicas are a quorum without those that falsify their votes."""
    return waiting.has_quorum_without(sim, "liar", "equivocator")


def lost_replicas(sim: PbftRun, change: FaultOrRepair) -> list[int]:
    """Return the replicas that `change` has silenced, or has separated from the working ones."""
    working, silent = waiting.working_replicas(sim), waiting.silent_replicas(sim)
    return [
        one
        for one in range(sim.params.replicas)
        if one not in working
        and not change.is_repair
        and ((one in silent and one in change.agents) or any(change.separates(one, other) for other in working))
    ]


def describe_absence(sim: PbftRun, replica: int) -> str:
    """Return what has made `replica` none of the working replicas, as a predicate such as `crashed`."""
    if verb := stop_verb(sim, replica):
        return verb
    if replica in waiting.silent_replicas(sim):
        return "fell silent"
    working, is_open = waiting.working_replicas(sim), sim.network.is_open
    can_send = any(is_open(replica, other) for other in working)
    can_hear = any(is_open(other, replica) for other in working)
    if can_send == can_hear:
        return "lost too many links" if can_send else "was cut off"
    return f"lost its {'incoming' if can_send else 'outgoing'} links"


def describe_votes(replica: Replica, slot: Slot) -> str:
    """Return the votes that `replica` has in the present phase of `slot`, as in `2 of 3 commits`."""
    votes, needed = (
        len(waiting.counted_voters(replica, slot)),
        replica.params.quorums.in_phase(is_prepared=slot.prepared),
    )
    return f"{votes} of {needed} {'commits' if slot.prepared else 'prepare votes'}" if votes < needed else ""


def running_clients(sim: PbftRun) -> list[Client]:
    """Return the honest clients that run."""
    return [one for one in cluster.clients(sim) if sim.is_up(one.id) and one.mode == "honest"]


def served_clients(sim: PbftRun) -> list[Client]:
    """Return the honest clients that can get a result from the working replicas."""
    return [one for one in running_clients(sim) if not waiting.client_isolation(sim, one.id)]


def oldest_request(clients: Collection[Client]) -> RequestId | None:
    """Return the request that one of `clients` has waited for longest, or None."""
    oldest = min([one for one in clients if one.pending], key=lambda one: one.sent_at, default=None)
    return RequestId(oldest.id, oldest.timestamp) if oldest else None


def is_pending(sim: PbftRun, request: RequestId) -> bool:
    """Return whether the client of `request` still waits for its result."""
    client = sim.agents[request.client]
    return isinstance(client, Client) and client.pending is not None and client.timestamp == request.timestamp


def slot_of(replica: Replica, request: RequestId) -> Slot | None:
    """Return the slot in which `replica` has accepted a pre-prepare for `request`, or None."""
    return next((slot for slot in replica.log.values() if slot.pre_prepare and _has(slot.pre_prepare, request)), None)


def _has(proposal: m.PrePrepare, request: RequestId) -> bool:
    return any(RequestId.of(one) == request for one in proposal.batch)


def is_moving(sim: PbftRun, request: RequestId) -> bool:
    """Return whether `request`, a proposal of it, a vote for it or a reply to it is in flight."""
    digests = {slot.digest for replica in cluster.replicas(sim) if (slot := slot_of(replica, request))}

    def is_about_request(message: Any) -> bool:
        if isinstance(message, (Request, m.Reply)):
            return RequestId.of(message) == request
        if isinstance(message, m.PrePrepare):
            return _has(message, request)
        return isinstance(message, (m.Prepare, m.Commit)) and message.digest in digests

    return waiting.is_in_flight(sim, is_about_request)


def has_settled(sim: PbftRun, since: int, is_moving: bool) -> bool:
    """Return whether the messages of a step at `since` (µs) have arrived, or have had enough time for that."""
    return not is_moving or bool(sim.now - since > SETTLING_TIMEOUT_SHARE * sim.params.timeout_us)


def after_cause(change: FaultOrRepair, consequence: str) -> StoryStop:
    """Return a first stop. It has only the `consequence` where there is no room for its cause, which a badge names."""
    return StoryStop(fitting_text(f"{change.cause}. {consequence}", consequence), consequence)


def tell_guarantee(sim: PbftRun, text: str, brief: str = GUARANTEE) -> StoryStop:
    """Return a last stop with the guarantee in `text`, unless this run has broken it or its assumption."""
    if violation := violation_stop(sim):
        return violation
    if cluster.byzantine_warning(sim):
        bound = plural(sim.params.f, "Byzantine replica")
        text = f"The honest replicas agreed on the order, but PBFT guarantees that only with up to {bound}."
        brief = "The honest replicas agreed, but too many others were faulty."
        return StoryStop(text, brief, tone="warn", is_ending=True)
    return StoryStop(text, brief, tone="good", is_ending=True)
