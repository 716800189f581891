"""Says why the update in the status line has not reached every agent."""

from engine.base.duration import format_moment
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.runtime.observers.fault_kinds import FaultKind
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from engine.views.stopped import STOP_KINDS, running
from scenarios.common.reason_facts import describe_spans
from scenarios.gossip.commentary.why import exchanges
from scenarios.gossip.commentary.why.attacks import explain_attack
from scenarios.gossip.commentary.why.obstacles import describe_obstacles
from scenarios.gossip.commentary.why.trust import explain_distrust
from scenarios.gossip.protocol import notes, precedence
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.queries import cluster, propagation
from scenarios.gossip.queries.run import GossipEvidence
from scenarios.gossip.queries.tally import Tracked


def explain_spread(evidence: GossipEvidence, update: Tracked) -> Points:
    """Yield why some live agents lack `update`."""
    sim = evidence.sim
    missing = exchanges.lacking(sim, update)
    if obstacles := list(describe_obstacles(evidence, update, missing)):
        yield from obstacles
    elif missing:
        yield describe_progress(evidence, update)
        since = propagation.publication_time(update.receipts)
        if (cuts := sim.fault_log.spans.between(since, sim.now, FaultKind.PARTITION)) and not sim.network.cuts:
            healed = max([span.end_time for span in cuts])
            yield by_rule(exchanges.HEAL_RULE, f"The partition ended at {format_moment(healed)}.")
        else:
            yield from exchanges.disturbed_deliveries(evidence, update, missing)


def explain_routine(evidence: GossipEvidence, update: Tracked) -> Points:
    """Yield why some live agents lack `update`, or else why the agents keep gossiping or have stopped."""
    sim = evidence.sim
    if exchanges.lacking(sim, update):
        yield from explain_spread(evidence, update)
    else:
        end = exchanges.interest_rule(sim) if sim.params.protocol == "rumour" else exchanges.ANTI_ENTROPY_RULE
        yield by_rule(f"{exchanges.exchange_rule(sim)} {end}", f"{exchanges.describe_publication(sim, update)}.")


def explain_false_text(evidence: GossipEvidence) -> Points:
    """Yield why a false text outlasts its attack."""
    yield by_rule(precedence.TEXT_RULE, "So the true text cannot replace the false one, and only a new version can.")


def explain_division(evidence: GossipEvidence) -> Points:
    """Yield why a new update would not reach every running agent."""
    spans = evidence.sim.fault_log.spans
    cuts = [
        f"A partition has closed links since {format_moment(one.start.time)}."
        for one in spans.active(FaultKind.PARTITION)
    ]
    yield by_rule(
        "An update travels only over open links between running agents.",
        "Some agents have no such path to each other.",
        *cuts[-1:],
        describe_spans(evidence, spans.active(*STOP_KINDS)),
    )


def explain_freeze(evidence: GossipEvidence) -> Points:
    """Yield why the frozen agents would not get a new update."""
    frozen = evidence.sim.fault_log.spans.active(FaultKind.FREEZE)
    yield by_rule(exchanges.FREEZE_RULE, describe_spans(evidence, frozen))


def describe_progress(evidence: GossipEvidence, update: Tracked) -> Statement:
    """Return the rule by which `update` spreads, and the number of agents that it has yet to reach."""
    sim = evidence.sim
    rule = exchanges.loss_rule if sim.fault_log.spans.active(FaultKind.LOSS) else exchanges.exchange_rule
    missing = exchanges.lacking(sim, update)
    agents = evidence.names(missing) if len(missing) < 3 else plural(len(missing), "agent")
    return by_rule(rule(sim), f"{exchanges.describe_publication(sim, update)}, and it has yet to reach {agents}.")


def explain_silence(evidence: GossipEvidence, agent: int, update: Tracked) -> Points:
    """Yield what the silent `agent` does, and how `update` spreads without it."""
    yield from explain_attack(evidence, one_of(Gossiper, evidence.sim, agent))
    yield from explain_spread(evidence, update)


def explain_avoidance(evidence: GossipEvidence, peer: int) -> Points:
    """Yield why one agent avoids `peer` after warnings, and why the first witness sent its warning."""
    sim = evidence.sim
    for agent in [one for one in running(sim, Gossiper) if peer in cluster.active_warnings(one)][:1]:
        yield from explain_distrust(evidence, agent.id, peer)
        warnings = [one for one in evidence.notes(notes.Warned) if one.data.peer == peer]
        yield from [one for one in warnings if one.agent in agent.warned_by[peer]][-1:]
