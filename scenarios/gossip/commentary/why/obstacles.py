"""Says what keeps an update from the agents that lack it, or has delayed it."""

from collections.abc import Collection, Iterator, Sequence

from engine.base.duration import format_moment
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.topology.connectivity import Cut, reachability
from engine.tools.explanation.reasons.fates import MessageOutcome
from engine.tools.explanation.reasons.statements import Statement, by_rule
from engine.views.stopped import STOP_KINDS, running
from scenarios.common.reason_facts import describe_spans
from scenarios.gossip.commentary.why import exchanges
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.queries import propagation
from scenarios.gossip.queries.run import GossipEvidence, GossipRun
from scenarios.gossip.queries.tally import Tracked


def describe_obstacles(evidence: GossipEvidence, update: Tracked, agents: Collection[int]) -> Iterator[Statement]:
    """Yield why `update` cannot reach the `agents`, which lack it, while the run stays as it is."""
    sim = evidence.sim
    awake = [agent for agent in agents if sim.is_up(agent)]
    if awake:
        yield from _describe_missing_source(evidence, update, awake)
    frozen = [span for span in sim.fault_log.spans.active(FaultKind.FREEZE) if span.agent in agents]
    if frozen:
        lack = f"So {'it lacks' if len(frozen) == 1 else 'they lack'} {update.label}."
        yield by_rule(exchanges.FREEZE_RULE, describe_spans(evidence, frozen), lack)


def _describe_missing_source(evidence: GossipEvidence, update: Tracked, agents: Sequence[int]) -> Iterator[Statement]:
    """Yield why no agent can pass `update` to some of the running `agents`."""
    sim, key = evidence.sim, update.version.key
    holders = [agent for agent in running(sim, Gossiper) if agent.id in update.receipts]
    helpers = [agent for agent in holders if agent.mode != "silent"]
    is_rumour = sim.params.protocol == "rumour"
    spreaders = [agent.id for agent in helpers if not is_rumour or key in agent.hot or key in agent.deferred]
    sources = [agent.id for agent in holders]
    if holders and (cut_off := _cut_off(sim, sim.network.cuts, sources, agents)):
        yield _describe_separation(evidence, update, sources, cut_off)
    elif spreaders or _is_in_flight(evidence, update):
        return
    elif helpers:
        yield by_rule(exchanges.interest_rule(sim), f"No running agent spreads {update.label} any more.")
    elif holders:
        only = f"only {evidence.names(sources)} {'has' if len(sources) == 1 else 'have'}"
        yield by_rule(exchanges.SILENCE_RULE, f"Of the running agents, {only} {update.label}.")
    else:
        stops = [span for span in sim.fault_log.spans.active(*STOP_KINDS) if span.agent in update.receipts]
        yield by_rule(exchanges.SOURCE_RULE, f"No running agent has {update.label}.", describe_spans(evidence, stops))


def _is_in_flight(evidence: GossipEvidence, update: Tracked) -> bool:
    """Return whether a message with `update` is in flight to an agent that lacks it."""
    fates = exchanges.deliveries(evidence, update, exchanges.lacking(evidence.sim, update))
    return bool(fates.with_outcome(MessageOutcome.IN_FLIGHT, MessageOutcome.SLOW))


def _cut_off(sim: GossipRun, cuts: Sequence[Cut], sources: Sequence[int], agents: Sequence[int]) -> list[int]:
    """Return those of the `agents` that no update can reach from the `sources`. A pull needs both directions."""
    reach = reachability([agent.id for agent in running(sim, Gossiper)], sim.topology, cuts)
    by_group = {reach.group_of(source): source for source in sources}
    apart = [agent for agent in agents if reach.group_of(agent) not in by_group]
    if sim.current_params.mode == "pull":
        return apart
    return [agent for agent in apart if not any(reach.reaches(source, agent) for source in by_group.values())]


def _describe_separation(
    evidence: GossipEvidence, update: Tracked, sources: Sequence[int], cut_off: Sequence[int]
) -> Statement:
    """Say what separates the `sources` of `update` from the agents `cut_off`: a gap in the topology, or a partition."""
    sim = evidence.sim
    published, reach = exchanges.describe_publication(sim, update), sim.reachability()
    if unlinked := _cut_off(sim, (), sources, cut_off):
        return by_rule(
            "Updates travel only between running neighbours.",
            f"{published}, and no such path leads to {evidence.names(unlinked)}.",
            describe_spans(evidence, sim.fault_log.spans.active(*STOP_KINDS)),
        )
    names = evidence.names(cut_off)
    if sim.current_params.mode == "pull" and any(reach.reaches(source, cut_off[0]) for source in sources):
        return by_rule(exchanges.PULL_RULE, f"{published}, but the partition blocks the requests of {names}.")
    return by_rule(
        "An update spreads only from agents that have it.",
        f"{published}, and the partition separates all running agents that have it from {names}.",
    )


def describe_earlier_obstacles(evidence: GossipEvidence, update: Tracked, agent: int) -> Iterator[Statement]:
    """Yield the stop and the partition that kept `update` from `agent`, if they ended before it received that."""
    sim, publisher = evidence.sim, update.version.origin
    since = propagation.publication_time(update.receipts)
    until = update.receipts[agent].received_at if agent in update.receipts else sim.now
    ended = [span for span in sim.fault_log.spans.between(since, until) if span.end and span.end_time <= until]
    for span in [one for one in ended if one.kind in STOP_KINDS and one.agent == agent][-1:]:
        rule = "An agent misses what is sent while it is down. Later exchanges bring only the newest version."
        yield by_rule(
            exchanges.FREEZE_RULE if span.kind is FaultKind.FREEZE else rule, describe_spans(evidence, [span])
        )
    cuts = [span for span in ended if span.kind is FaultKind.PARTITION and span.target.blocks(publisher, agent)]
    for span in cuts[-1:]:
        evidence.named_faults.add(span.start.event)
        yield by_rule(
            exchanges.HEAL_RULE,
            f"A partition cut {sim.names[agent]} off from the publisher, {sim.names[publisher]}, from "
            f"{format_moment(span.start.time)} to {format_moment(span.end_time)}.",
        )
