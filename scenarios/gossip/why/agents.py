"""Says why an agent lacks the update in the main view, or how it has received it."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import brief_duration, format_moment
from engine.base.plural import plural
from engine.runtime.observers.fault_kinds import FaultKind
from engine.simulation import Simulation
from engine.tools.explanation.reasons.fates import DELIVERED, MISSED
from engine.views.stopped import running, running_until
from scenarios.common.reason_facts import describe_spans
from scenarios.gossip import cluster, notes, propagation
from scenarios.gossip.gossiper import Gossiper
from scenarios.gossip.messages import Checksum, DeathCertificate, Pull, Push
from scenarios.gossip.tally import NO_SENDER, Tracked, tally_of
from scenarios.gossip.why import exchanges
from scenarios.gossip.why.obstacles import describe_earlier_obstacles, describe_obstacles
from scenarios.gossip.why.trust import describe_avoidance, explain_distrust

if TYPE_CHECKING:
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points

CERTIFICATE_RULE = "A death certificate replaces the deleted version, and spreads like an update."


def explain_gossiper(evidence: RunEvidence, agent: Gossiper) -> Points:
    """Yield why the row of the running `agent` reads as it does."""
    sim = evidence.sim
    update = propagation.followed(sim)
    if update is None:
        yield f"No update has been published yet. {exchanges.exchange_rule(sim)}"
        return
    held, latest = agent.facts.get(update.version.key), tally_of(sim).tracked[-1]
    if isinstance(held, DeathCertificate):
        expiry = f" It expires at {format_moment(agent.expiry_of(held))}." if sim.params.certificate_ttl else ""
        yield f"{CERTIFICATE_RULE} {agent.name} holds that of {held.key}.{expiry}"
    elif agent.id not in update.receipts:
        yield from _explain_lack(evidence, agent, update)
    elif agent.id not in latest.receipts:
        yield _describe_receipt(evidence, agent, update)
        yield from _explain_lack(evidence, agent, latest)
    else:
        yield from _explain_receipt(evidence, agent, update)
    if sim.params.trust:
        for other in [one for one in running(sim, Gossiper) if cluster.is_avoiding(one, agent.id)][:1]:
            yield from explain_distrust(evidence, other.id, agent.id)


def _explain_lack(evidence: RunEvidence, agent: Gossiper, update: Tracked) -> Points:
    sim = evidence.sim
    since = propagation.publication_time(update.receipts)
    deliveries = exchanges.deliveries(evidence, update, [agent.id], since)
    if obstacles := list(describe_obstacles(evidence, update, [agent.id])):
        yield from obstacles
        yield from exchanges.if_disturbed(deliveries)
        return
    holders = len(exchanges.holders_of(sim, update))
    source = {
        "push": "a peer that has it pushes to it",
        "pull": "it pulls from a peer that has it",
        "push-pull": "it exchanges with a peer that has it",
    }[exchanges.current_mode(sim)]
    yield (
        f"{agent.name} gets {update.label} only when {source}. So far, {holders:,} of "
        f"{plural(cluster.live_count(sim), 'agent')} {'has' if holders == 1 else 'have'} it."
        f"{exchanges.describe_next_exchange(sim, agent)}"
    )
    yield from describe_earlier_obstacles(evidence, update, agent.id)
    slowdowns = [span for span in sim.fault_log.spans.active(FaultKind.SLOWDOWN) if span.agent == agent.id]
    if slowdowns and agent.pulls:
        yield f"A slow agent starts fewer exchanges. {describe_spans(evidence, slowdowns)}"
    if agent.pulls:
        yield from _explain_requests(evidence, agent, update, since)
    yield deliveries
    yield exchanges.exchange_rule(sim)


def _explain_requests(evidence: RunEvidence, agent: Gossiper, update: Tracked, since: int) -> Points:
    """Yield why the exchanges that `agent` has started since the publication have not brought `update`."""
    requests = exchanges.requests(evidence, agent.id, since)
    delivered = requests.with_outcome(*DELIVERED)
    if exchanges.if_disturbed(requests):
        yield requests
        return
    receipts = update.receipts
    informed = [
        one
        for one in delivered
        if one.receiver in receipts and receipts[one.receiver].received_at <= one.sent + one.delay
    ]
    if delivered and not informed:
        peers = evidence.names({one.receiver for one in delivered})
        yield f"Since {format_moment(requests.since)}, its requests have reached only {peers}, which lacked it."


def _explain_receipt(evidence: RunEvidence, agent: Gossiper, update: Tracked) -> Points:
    sim, key = evidence.sim, update.version.key
    receipt, since = update.receipts[agent.id], propagation.publication_time(update.receipts)
    if key in agent.deferred:
        yield "With timing=rounds, an agent passes on an update only from the next round on."
    elif sim.params.protocol == "rumour":
        yield _describe_interest(evidence, agent, key)
    yield _describe_receipt(evidence, agent, update)
    if receipt.sender != NO_SENDER:
        yield from describe_earlier_obstacles(evidence, update, agent.id)
        deliveries = exchanges.deliveries(evidence, update, [agent.id], since)
        earlier = [one for one in deliveries.messages if one.sent <= receipt.sent_at]
        if any(one.outcome in MISSED for one in earlier):
            yield deliveries._replace(messages=earlier, about="with it until then")
    if sim.params.protocol != "rumour" and agent.mode != "silent":
        is_spreading = len(exchanges.holders_of(sim, update)) < cluster.live_count(sim)
        yield exchanges.exchange_rule(sim) + (exchanges.describe_next_exchange(sim, agent) if is_spreading else "")


def _describe_receipt(evidence: RunEvidence, agent: Gossiper, update: Tracked) -> str:
    sim, receipt = evidence.sim, update.receipts[agent.id]
    label = update.version._replace(version=receipt.later_version or update.version.version).label
    time = format_moment(receipt.received_at)
    if receipt.sender == NO_SENDER:
        is_publisher = receipt.later_version or update.version.origin == agent.id
        return f"{agent.name} {'published' if is_publisher else 'stored'} {label} at {time}."
    delay = brief_duration(receipt.received_at - propagation.publication_time(update.receipts))
    origin = update.version.origin
    is_publication_known = next(iter(update.receipts)) == origin  # `delete` removes the publisher's receipt
    has_age = is_publication_known and origin != agent.id and not receipt.later_version
    age = f", {delay} after its publication" if has_age else ""
    return f"{agent.name} received {label} from {sim.names[receipt.sender]} at {time}{age}."


def _describe_interest(evidence: RunEvidence, agent: Gossiper, key: str) -> str:
    """Say why `agent` still spreads the rumour `key`, or has stopped."""
    sim = evidence.sim
    rule = exchanges.interest_rule(sim)
    if key in agent.hot:
        count = f", with a count of {agent.hot[key]:,}" if sim.params.removal == "counter" else ""
        return f"{rule} {agent.name} still spreads {key}{count}."
    own = [one for one in evidence.notes((notes.LostInterest, notes.Heard)) if one.agent == agent.id]
    for last in [one for one in own if one.data.key == key][-1:]:
        if isinstance(last.data, notes.LostInterest):
            return f"{rule} {agent.name} stopped spreading {key} at {format_moment(last.time)}."
        return f"A crash makes an agent forget which rumours are hot. {agent.name} crashed while it spread {key}."
    return rule


def explain_stopped_gossiper(evidence: RunEvidence, agent: Gossiper) -> Points:
    """Yield what the stop of `agent` means for the updates and for its peers."""
    sim = evidence.sim
    update = propagation.followed(sim)
    if update is not None and agent.id in update.receipts and not any(map(sim.lifecycle.is_up, update.receipts)):
        yield f"Only a running agent can pass on an update. {agent.name} has {update.label}, and no running agent does."
    yield _describe_peer_choice(sim, agent)
    stop = running_until(sim, agent.id)
    yield exchanges.with_used_label(evidence.fates((Push, Pull, Checksum), since=stop, to=agent.id))


def _describe_peer_choice(sim: Simulation, agent: Gossiper) -> str:
    if sim.params.trust and (avoiding := cluster.avoidance_counts(sim)[agent.id]):
        return describe_avoidance(agent, avoiding)
    reason = f"No agent avoids {agent.name}, so" if sim.params.trust else "With trust=no,"
    return f"{reason} the others keep drawing {agent.name} as a peer, and those exchanges spread nothing."
