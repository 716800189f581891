"""The states in which some agents cannot get an update."""

from collections.abc import Callable, Collection, Iterator
from functools import partial

from engine.base.plural import plural
from engine.declarations.obstacles import Obstacle, Reach
from engine.runtime.observers.fault_kinds import FaultKind
from engine.views.stopped import STOP_KINDS
from scenarios.gossip.checks.faults import has_liar, holders_of_false_text
from scenarios.gossip.commentary.why.status import explain_division, explain_false_text, explain_freeze, explain_spread
from scenarios.gossip.queries import counters, propagation
from scenarios.gossip.queries.reach import awaiting, is_divided, running_ids
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.tally import Tracked, tally_of


def obstacles(sim: GossipRun) -> Iterator[Obstacle]:
    """Yield the updates that some agents cannot get, and then the faults that would hold back a new one."""
    if not sim.disturbed:
        return
    if tally_of(sim).tracked and not counters.DELETIONS.value(sim):
        yield from _missing_updates(sim)
    if sim.fault_log.spans.active() and is_divided(sim):
        answer = "heal" if sim.network.cuts else ""
        yield Obstacle(Reach.SOME, partial(_describe_division, sim), explain_division, answer=answer)
    if frozen := tuple(sim.lifecycle.frozen_queues):
        yield Obstacle(Reach.SOME, partial(_describe_frozen, sim, frozen), explain_freeze, frozen)
    if sim.lifecycle.misbehaved and not has_liar(sim):  # during the attack, the judge counts the false updates
        yield from _false_texts(sim)


def _false_texts(sim: GossipRun) -> Iterator[Obstacle]:
    """Yield the updates whose true text some agents cannot get, because they hold a false one of that version."""
    for key in tally_of(sim).published:
        if misled := tuple(sorted(holders_of_false_text(sim, key))):
            yield Obstacle(Reach.SOME, partial(_describe_false_text, sim, key, misled), explain_false_text, misled)


def _missing_updates(sim: GossipRun) -> Iterator[Obstacle]:
    """Yield the updates that some agents have missed for good, or cannot get until a repair."""
    latest = tally_of(sim).tracked[-1]
    if missed := _missed_for_good(sim, latest):
        yield _obstacle(sim, _describe_missed, latest, missed)
    if blocked := propagation.blocked_update(sim):
        yield _obstacle(sim, _describe_blocked, *blocked, answer="heal" if sim.network.cuts else "")
    if frozen := sim.lifecycle.frozen_queues.keys() - latest.receipts.keys():
        yield _obstacle(sim, _describe_blocked, latest, frozen)


def _obstacle(
    sim: GossipRun,
    describe: Callable[[GossipRun, Tracked, Collection[int]], tuple[str, ...]],
    update: Tracked,
    agents: Collection[int],
    answer: str = "",
) -> Obstacle:
    reason = partial(explain_spread, update=update)
    return Obstacle(Reach.SOME, partial(describe, sim, update, agents), reason, tuple(sorted(agents)), answer)


def _missed_for_good(sim: GossipRun, update: Tracked) -> set[int]:
    """Return the running agents that lack a rumour that has died out, if a fault kept it from one of them.

    A healthy run leaves a residue too, which is no obstacle.
    """
    if sim.params.protocol != "rumour" or not update.receipts or tally_of(sim).update(update.version.key).spreaders:
        return set()
    lacking = running_ids(sim) - update.receipts.keys()
    start, end = propagation.publication_time(update.receipts), next(reversed(update.receipts.values())).received_at
    spans, origin = sim.fault_log.spans, update.version.origin
    cuts = [span.target for span in spans.between(start, end, FaultKind.PARTITION)]
    was_stopped = any(span.agent in lacking for span in spans.between(start, end, *STOP_KINDS))
    was_cut_off = any(cut.blocks(origin, agent) for cut in cuts for agent in lacking)
    return lacking if (was_stopped or was_cut_off) and not awaiting(sim, update) & lacking else set()


def _name(sim: GossipRun, agents: Collection[int]) -> str:
    return sim.names[min(agents)] if len(agents) == 1 else plural(len(agents), "agent")


def _describe_division(sim: GossipRun) -> tuple[str, ...]:
    agents = running_ids(sim)
    if any(not cut.one_way and agents <= set().union(*cut.groups) for cut in sim.network.cuts):
        return "No update can cross the partition", "No update can cross over"
    return "Some updates cannot reach all agents", "Updates cannot reach all"


def _describe_frozen(sim: GossipRun, agents: Collection[int]) -> tuple[str, ...]:
    return (f"{_name(sim, agents)} cannot get new updates",)


def _describe_false_text(sim: GossipRun, key: str, agents: Collection[int]) -> tuple[str, ...]:
    brief = f"{_name(sim, agents)} {'holds' if len(agents) == 1 else 'hold'} a false text of {key}"
    return f"{brief}, until a new version replaces it", brief


def _describe_missed(sim: GossipRun, update: Tracked, agents: Collection[int]) -> tuple[str, ...]:
    brief = f"{_name(sim, agents)} missed {update.version.name} for good"
    return f"{brief}, because the rumour has died out", brief


def _describe_blocked(sim: GossipRun, update: Tracked, agents: Collection[int]) -> tuple[str, ...]:
    brief = f"{_name(sim, agents)} cannot get update {update.version.name}"
    has_source = any(map(sim.is_up, update.receipts))
    return (brief,) if has_source else (f"{brief}, because no running agent has it", brief)
