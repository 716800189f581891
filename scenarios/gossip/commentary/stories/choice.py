"""Chooses the story of a fault or a repair, and the update that it follows."""

from __future__ import annotations

from collections.abc import Callable

from engine.base.commands.values import MILLION
from engine.declarations.stories import Story
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.stories.change import Change
from scenarios.gossip.checks.faults import Falsifier, holders_of_false_text
from scenarios.gossip.commentary.stories.faults import Crash, Loss, Partition
from scenarios.gossip.commentary.stories.lies import Lie, LieEnded
from scenarios.gossip.commentary.stories.repairs import Heal, LossEnded, Restart
from scenarios.gossip.queries import cluster, counters
from scenarios.gossip.queries.propagation import PERIODIC_KEY
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.subject import latest_story, live_ids, within_reach
from scenarios.gossip.queries.tally import Tracked, tally_of

MAX_AGENTS = 100  # a stage reads every agent


def choose(sim: GossipRun, trigger: Change) -> Story | None:
    """Return the story of the change. The stories describe anti-entropy in a mesh, under the faults that they know."""
    params = sim.params
    if (params.protocol, params.topology) != ("anti-entropy", "mesh") or len(sim.agents) > MAX_AGENTS:
        return None
    if cluster.live_count(sim) < 2 or counters.DELETIONS.value(sim) or sim.holds.rules:
        return None
    if not all(map(_is_known, [*trigger.started, *sim.fault_log.spans.active()])):
        return None
    if sim.network.cuts and len(sim.reachability().groups) < 2:  # other agents connect the sides
        return None
    return _choose_for_fault(sim, trigger) if trigger.started else _choose_for_repair(sim, trigger)


def _is_known(span: FaultSpan) -> bool:
    match span.kind:
        case FaultKind.PARTITION:
            return not span.target.one_way
        case FaultKind.LOSS:
            return span.target is None and span.value < MILLION
        case FaultKind.BYZANTINE:
            return bool(span.value == Falsifier().name)
    return span.kind is FaultKind.CRASH


def _choose_for_fault(sim: GossipRun, trigger: Change) -> Story | None:
    if attackers := trigger.started_of(FaultKind.BYZANTINE):
        return Lie(sim, [span.target for span in attackers])
    kind: type[Partition | Crash | Loss]
    if trigger.started_of(FaultKind.PARTITION):
        kind, update = Partition, _find_update(sim, _is_confined)
    else:
        kind, update = Crash if trigger.started_of(FaultKind.CRASH) else Loss, _find_update(sim, _can_spread)
    if update is None and not sim.params.update_interval:
        return None
    return kind(sim, update, awaits_update=update is None)


def _choose_for_repair(sim: GossipRun, trigger: Change) -> Story | None:
    live = live_ids(sim)
    if attackers := [span.target for span in trigger.ended_of(FaultKind.BYZANTINE) if span.target in live]:
        return _choose_after_lies(sim, attackers)
    update = _find_update(sim, _can_spread)
    if update is None and not _is_in_agreement(sim):
        return None
    if partitions := trigger.ended_of(FaultKind.PARTITION):
        return Heal(sim, _blocked_update(sim) or update, [span.target for span in partitions])
    if restarted := [span.target for span in trigger.ended_of(FaultKind.CRASH) if span.target in live]:
        return Restart(sim, update, restarted)
    is_for_all_links = any(span.target is None for span in trigger.ended_of(FaultKind.LOSS))
    return LossEnded(sim, update) if is_for_all_links else None


def _choose_after_lies(sim: GossipRun, attackers: list[int]) -> Story | None:
    """Follow the first version of f1 that has no false copy."""
    misled = holders_of_false_text(sim, PERIODIC_KEY)
    if not misled or sim.fault_log.spans.active(FaultKind.BYZANTINE):
        return None

    def is_true(sim: GossipRun, update: Tracked) -> bool:
        return update.version.key == PERIODIC_KEY and misled.isdisjoint(update.receipts) and _can_spread(sim, update)

    update = _find_update(sim, is_true)
    return LieEnded(sim, update, attackers, awaits_update=update is None and bool(sim.params.update_interval))


def _find_update(sim: GossipRun, accepts: Callable[[GossipRun, Tracked], bool]) -> Tracked | None:
    """Return the previous story's update, or else the newest that `accepts` takes, but no replaced version."""
    previous = latest_story(sim)
    kept = [previous.update] if previous and previous.update and not previous.rival else []
    candidates = [*kept, *reversed(tally_of(sim).tracked)]
    return next((update for update in candidates if not update.is_superseded and accepts(sim, update)), None)


def _blocked_update(sim: GossipRun) -> Tracked | None:
    """Return the previous story's update if it has yet to cross, even if a later version has been published."""
    previous = latest_story(sim)
    update = previous.update if previous and not previous.rival else None
    return update if update and _can_spread(sim, update) else None


def _can_spread(sim: GossipRun, update: Tracked) -> bool:
    return not within_reach(sim, update.receipts) <= update.receipts.keys()


def _is_confined(sim: GossipRun, update: Tracked) -> bool:
    return 0 < len(within_reach(sim, update.receipts)) < cluster.live_count(sim)


def _is_in_agreement(sim: GossipRun) -> bool:
    first, *others = cluster.live_agents(sim)
    return all(agent.facts == first.facts for agent in others)
