"""Says why the update in the status line has not reached every agent."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.runtime.observers.fault_kinds import FaultKind
from engine.views.stopped import running
from scenarios.gossip import cluster, notes, propagation
from scenarios.gossip.gossiper import Gossiper
from scenarios.gossip.tally import Tracked
from scenarios.gossip.why.attacks import explain_attack
from scenarios.gossip.why.exchanges import (
    deliveries,
    describe_publication,
    exchange_rule,
    if_disturbed,
    lacking,
    loss_rule,
)
from scenarios.gossip.why.obstacles import describe_heal, describe_obstacles
from scenarios.gossip.why.trust import explain_distrust

if TYPE_CHECKING:
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points


def explain_spread(evidence: RunEvidence, update: Tracked) -> Points:
    """Yield why some live agents lack `update`."""
    sim = evidence.sim
    missing = lacking(sim, update)
    if not missing:
        return
    if obstacles := list(describe_obstacles(evidence, update, missing)):
        yield from obstacles
    else:
        yield describe_progress(evidence, update)
        yield from describe_heal(evidence, update)
    yield from if_disturbed(deliveries(evidence, update, missing, propagation.publication_time(update.receipts)))


def describe_progress(evidence: RunEvidence, update: Tracked) -> str:
    """Return the rule by which `update` spreads, and the number of agents that it has yet to reach."""
    sim = evidence.sim
    rule = loss_rule(sim) if sim.fault_log.spans.active(FaultKind.LOSS) else exchange_rule(sim)
    missing = lacking(sim, update)
    agents = evidence.names(missing) if len(missing) < 3 else plural(len(missing), "agent")
    return f"{rule} {describe_publication(sim, update)}, and it has yet to reach {agents}."


def explain_silence(evidence: RunEvidence, agent: int, update: Tracked) -> Points:
    """Yield what the silent `agent` does, and how `update` spreads without it."""
    yield from explain_attack(evidence, one_of(Gossiper, evidence.sim, agent))
    yield from explain_spread(evidence, update)


def explain_avoidance(evidence: RunEvidence, peer: int) -> Points:
    """Yield why one agent avoids `peer` after warnings, and why the first witness sent its warning."""
    sim = evidence.sim
    for agent in [one for one in running(sim, Gossiper) if peer in cluster.active_warnings(one)][:1]:
        yield from explain_distrust(evidence, agent.id, peer)
        warnings = [one for one in evidence.notes(notes.Warned) if one.data.peer == peer]
        yield from [one for one in warnings if one.agent in agent.warned_by[peer]][-1:]
