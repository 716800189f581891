"""Chooses the story to tell when a fault starts or ends."""

from __future__ import annotations

from collections.abc import Sequence

from engine.declarations.stories import Story, StoryStop
from engine.runtime.observers.fault_kinds import DOWN_KINDS, FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.stories.change import Change
from scenarios.pbft.commentary.stories import group
from scenarios.pbft.commentary.stories.group import RequestId
from scenarios.pbft.commentary.stories.lie import Lie
from scenarios.pbft.commentary.stories.lost_replica import LostBackup, LostPrimary, describe_loss
from scenarios.pbft.commentary.stories.no_quorum import NoQuorum, Split, TooFewReplicas
from scenarios.pbft.commentary.stories.repair import CatchUp, Recovery
from scenarios.pbft.commentary.stories.subject import RequestStory
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftRun

REPLICA_FAULTS = (*DOWN_KINDS, FaultKind.FREEZE, FaultKind.DEPARTURE, FaultKind.BYZANTINE)
REPAIR_VERBS = {FaultKind.FREEZE: "thawed", FaultKind.BYZANTINE: "turned honest"}


def choose(sim: PbftRun, trigger: Change) -> Story | None:
    """Return the story of a change to the faults. A missing quorum comes first, then a new fault, then a repair.

    A fault of a link or a client has no story. Neither has any attack but silence and a single lying primary.
    """
    sides = group.sides(sim)
    if sides is None:
        return None
    side, previous = sides[0], trigger.previous if isinstance(trigger.previous, RequestStory) else None
    started, ended = _of_replicas(sim, trigger.started), _of_replicas(sim, trigger.ended)
    if len(side) < sim.params.quorum:
        return _choose_without_quorum(sim, sides, previous, has_changed=bool(started or ended))
    if attackers := [one for one in side if sim.agents[one].mode != "honest"]:
        return Lie(sim, side) if _starts_lie(sim, started, side, attackers) else None
    if started:
        return _choose_for_loss(sim, side, started, previous)
    return _choose_for_repair(sim, side, ended, previous) if ended else None


def _of_replicas(sim: PbftRun, spans: Sequence[FaultSpan]) -> list[FaultSpan]:
    """Return the partitions, and the faults that can keep a replica from voting."""
    return [
        span
        for span in spans
        if span.kind is FaultKind.PARTITION or (span.kind in REPLICA_FAULTS and span.target < sim.params.replicas)
    ]


def _choose_without_quorum(
    sim: PbftRun, sides: list[tuple[int, ...]], previous: RequestStory | None, *, has_changed: bool
) -> Story:
    request = previous.open_request(sim) if previous else None
    if isinstance(previous, NoQuorum) and not has_changed and request == previous.request:
        return previous
    kind = TooFewReplicas if sum(map(len, sides)) < sim.params.quorum else Split
    return kind(sim, sides[0], request)


def _starts_lie(sim: PbftRun, started: list[FaultSpan], side: tuple[int, ...], attackers: list[int]) -> bool:
    """Return whether the primary has begun to equivocate, and the honest replicas are a quorum."""
    primary = cluster.primary_of(sim, cluster.current_view(sim))
    is_new = any(span.target == primary and span.value == "equivocator" for span in started)
    return is_new and attackers == [primary] and len(side) > sim.params.quorum and not waiting.changing_replicas(sim)


def _held_up_request(sim: PbftRun, side: tuple[int, ...], previous: RequestStory | None) -> RequestId | None:
    """Return the request that the `previous` story was waiting for, or else the oldest that it left waiting."""
    if previous is None or isinstance(previous, (LostBackup, CatchUp)):
        return None
    clients, request = group.clients_of(sim, side), previous.open_request(sim)
    if request and request.client in [client.id for client in clients]:
        return request
    return group.oldest_request(clients) if isinstance(previous, NoQuorum) or not previous.is_over else None


def _choose_for_loss(
    sim: PbftRun, side: tuple[int, ...], started: list[FaultSpan], previous: RequestStory | None
) -> Story | None:
    absent = [one for one in range(sim.params.replicas) if one not in side]
    targets = [span.agent for span in started]
    lost = [one for one in absent if one in targets or (None in targets and sim.lifecycle.is_up(one))]
    if not lost:
        return None
    if request := _held_up_request(sim, side, previous):
        return Recovery(sim, side, request, describe_loss(sim, side, lost))
    if cluster.primary_of(sim, cluster.current_view(sim)) in absent:
        return LostPrimary(sim, side)
    return LostBackup(sim, side, lost)


def _choose_for_repair(
    sim: PbftRun, side: tuple[int, ...], ended: list[FaultSpan], previous: RequestStory | None
) -> Story | None:
    back = sorted({span.target for span in ended if span.agent in side})
    is_heal = any(span.kind is FaultKind.PARTITION for span in ended)
    if is_heal:
        back = [one for one in previous.absent if one in side] if previous else back
    if not back:
        return None
    if is_heal:
        cause = "A partition has healed" if sim.network.cuts else "The network has healed"
    else:
        verbs = {REPAIR_VERBS.get(span.kind, "restarted") for span in ended}
        verb = verbs.pop() if len(verbs) == 1 else "returned"
        cause = f"{group.list_replicas(sim, back)} {'has' if len(back) == 1 else 'have'} {verb}"
    request = _held_up_request(sim, side, previous)
    if request or isinstance(previous, NoQuorum):
        return Recovery(sim, side, request, _describe_return(sim, side, cause, request))
    replica = min(back, key=lambda one: cluster.replicas(sim)[one].last_executed)
    return CatchUp(sim, side, replica, cause)


def _describe_return(sim: PbftRun, side: tuple[int, ...], cause: str, request: RequestId | None) -> StoryStop:
    count = f"{len(side)} of {sim.params.replicas} replicas"
    waits = f"{request.describe(sim).capitalize()} still waits" if request else "No request waits for them"
    return StoryStop(
        f"{cause}, so {count} can exchange votes, and a quorum needs {sim.params.quorum}. {waits}.",
        f"{cause}, so {count} can vote.",
    )
