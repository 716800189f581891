"""Says what keeps an update from the agents that lack it, or has delayed it."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from typing import TYPE_CHECKING

from engine.base.duration import format_moment
from engine.runtime.observers.fault_kinds import FaultKind
from engine.simulation import Simulation
from engine.tools.explanation.reasons.fate_sentences import describe_own_fault
from engine.tools.explanation.reasons.fates import MessageOutcome
from engine.views.stopped import STOP_KINDS, running
from scenarios.common.reason_facts import describe_spans
from scenarios.gossip import propagation
from scenarios.gossip.gossiper import Gossiper
from scenarios.gossip.tally import Tracked
from scenarios.gossip.why.exchanges import (
    current_mode,
    deliveries,
    describe_publication,
    holders_of,
    interest_rule,
    lacking,
)

if TYPE_CHECKING:
    from engine.tools.explanation.reasons.evidence import RunEvidence

SILENCE_RULE = "A silent agent takes updates, but passes none on and answers no request."


def describe_obstacles(evidence: RunEvidence, update: Tracked, agents: Collection[int]) -> Iterator[str]:
    """Yield why `update` cannot reach the `agents`, which lack it, while the run stays as it is."""
    sim = evidence.sim
    awake = [agent for agent in agents if sim.lifecycle.is_up(agent)]
    if awake:
        yield from _describe_missing_source(evidence, update, awake)
    frozen = [span for span in sim.fault_log.spans.active(FaultKind.FREEZE) if span.agent in agents]
    if frozen:
        yield f"A frozen agent reads no messages, so it lacks {update.label}. {describe_spans(evidence, frozen)}"


def _describe_missing_source(evidence: RunEvidence, update: Tracked, agents: Sequence[int]) -> Iterator[str]:
    """Yield why no agent can pass `update` to some of the running `agents`."""
    sim, key = evidence.sim, update.version.key
    holders = [agent for agent in running(sim, Gossiper) if agent.id in update.receipts]
    helpers = [agent for agent in holders if agent.mode != "silent"]
    is_rumour = sim.params.protocol == "rumour"
    spreaders = [agent.id for agent in helpers if not is_rumour or key in agent.hot or key in agent.deferred]
    if holders and (cut_off := _cut_off(sim, [agent.id for agent in holders], agents)):
        yield _describe_partition(evidence, update, cut_off)
    elif spreaders or _is_in_flight(evidence, update):
        return
    elif helpers:
        yield f"{interest_rule(sim)} No running agent spreads {update.label} any more."
    elif holders:
        names = evidence.names([agent.id for agent in holders])
        yield f"{SILENCE_RULE} Of the running agents, only {names} {_has(len(holders))} {update.label}."
    else:
        stops = [span for span in sim.fault_log.spans.active(*STOP_KINDS) if span.agent in update.receipts]
        rule = f"Only a running agent can pass on {update.label}, and none has it."
        yield f"{rule} {describe_spans(evidence, stops)}" if stops else rule


def _is_in_flight(evidence: RunEvidence, update: Tracked) -> bool:
    """Return whether a message with `update` is in flight to an agent that lacks it."""
    fates = deliveries(evidence, update, lacking(evidence.sim, update), propagation.publication_time(update.receipts))
    return bool(fates.with_outcome(MessageOutcome.IN_FLIGHT, MessageOutcome.SLOW))


def _cut_off(sim: Simulation, sources: Sequence[int], agents: Sequence[int]) -> list[int]:
    """Return those of the `agents` that no update can reach from the `sources`. A pull needs both directions."""
    reach = sim.reachability()
    by_group = {reach.group_of(source): source for source in sources}
    if current_mode(sim) == "pull":
        return [agent for agent in agents if reach.group_of(agent) not in by_group]
    apart = [agent for agent in agents if reach.group_of(agent) not in by_group]
    return [agent for agent in apart if not any(reach.reaches(source, agent) for source in by_group.values())]


def _describe_partition(evidence: RunEvidence, update: Tracked, cut_off: Sequence[int]) -> str:
    sim = evidence.sim
    names, published = evidence.names(cut_off), describe_publication(sim, update)
    spans = sim.fault_log.spans.active(FaultKind.PARTITION)
    if not spans:
        return f"Updates travel only between live neighbours. {published}, and no such path leads to {names}."
    reach, holders = sim.reachability(), holders_of(sim, update)
    if any(reach.reaches(holder, cut_off[0]) for holder in holders if sim.lifecycle.is_up(holder)):
        return f"A pull needs a request and a reply. {published}, but the partition blocks the requests of {names}."
    return (
        f"An update spreads only from agents that have it. {published}, and the partition separates all running "
        f"agents that have it from {names}."
    )


def describe_earlier_obstacles(evidence: RunEvidence, update: Tracked, agent: int) -> Iterator[str]:
    """Yield the stop and the partition that kept `update` from `agent`, if they ended before it received that."""
    sim, publisher = evidence.sim, update.version.origin
    since = propagation.publication_time(update.receipts)
    until = update.receipts[agent].received_at if agent in update.receipts else sim.now
    ended = [span for span in sim.fault_log.spans.between(since, until) if span.end and span.end_time <= until]
    for span in [one for one in ended if one.kind in STOP_KINDS and one.agent == agent][-1:]:
        if span.kind is FaultKind.FREEZE:
            rule = "A frozen agent reads its messages only when it thaws."
        else:
            rule = "An agent misses what is sent while it is down. Later exchanges bring only the newest version."
        yield f"{rule} {describe_own_fault(evidence, [agent], span)}."
    cuts = [span for span in ended if span.kind is FaultKind.PARTITION and span.target.blocks(publisher, agent)]
    for span in cuts[-1:]:
        yield (
            f"A partition cut {sim.names[agent]} off from the publisher, {sim.names[publisher]}, from "
            f"{format_moment(span.start.time)} to {format_moment(span.end_time)}. A heal sends nothing, so updates "
            "cross only in later exchanges."
        )


def describe_heal(evidence: RunEvidence, update: Tracked) -> Iterator[str]:
    """Yield when the latest partition since the publication of `update` ended, if no other one is active."""
    sim = evidence.sim
    spans = sim.fault_log.spans.between(propagation.publication_time(update.receipts), sim.now, FaultKind.PARTITION)
    if spans and not sim.network.cuts:
        healed = max([span.end_time for span in spans])
        yield f"The heal at {format_moment(healed)} sent nothing, so updates cross only in the exchanges since then."


def _has(count: int) -> str:
    return "has" if count == 1 else "have"
