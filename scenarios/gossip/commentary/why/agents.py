"""Says why an agent lacks the update in the main view, or how it has received it."""

from engine.base.duration import format_moment
from engine.base.plural import plural
from engine.runtime.observers.fault_kinds import DOWN_KINDS, FaultKind
from engine.tools.explanation.reasons.fates import DELIVERED
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from engine.views.stopped import running
from scenarios.common.reason_facts import describe_spans, faults_of, is_disturbed, latest_note
from scenarios.gossip.commentary.why import exchanges
from scenarios.gossip.commentary.why.obstacles import describe_earlier_obstacles, describe_obstacles
from scenarios.gossip.commentary.why.trust import describe_stopped_peer, explain_distrust
from scenarios.gossip.protocol import notes
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.protocol.messages import DeathCertificate
from scenarios.gossip.protocol.precedence import CERTIFICATE_RULE
from scenarios.gossip.protocol.stopping import stop_rule
from scenarios.gossip.queries import cluster, propagation
from scenarios.gossip.queries.run import GossipEvidence
from scenarios.gossip.queries.tally import NO_SENDER, Tracked, tally_of


def explain_gossiper(evidence: GossipEvidence, agent: Gossiper) -> Points:
    """Yield why the row of the running `agent` reads as it does."""
    sim = evidence.sim
    update = propagation.followed(sim)
    if update is None:
        yield by_rule(exchanges.exchange_rule(sim), "No update has been published yet.")
        return
    held, latest = agent.facts.get(update.version.key), tally_of(sim).tracked[-1]
    if isinstance(held, DeathCertificate):
        yield by_rule(CERTIFICATE_RULE, f"{agent.name} holds one for {held.key}.")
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


def _explain_lack(evidence: GossipEvidence, agent: Gossiper, update: Tracked) -> Points:
    sim, key = evidence.sim, update.version.key
    discard = latest_note(evidence, notes.Discarded, lambda one: (one.agent, one.data.key) == (agent.id, key))
    if discard and not agent.has_received(key):
        what = "its expired death certificate for" if sim.params.death_certificates else "its copy of"
        yield f"{agent.name} discarded {what} {key} at {format_moment(discard.time)}."
    if obstacles := list(describe_obstacles(evidence, update, [agent.id])):
        yield from obstacles
        return
    live = cluster.live_count(sim)
    holders = live - len(exchanges.lacking(sim, update))
    count = f"{holders:,} of {plural(live, 'agent')} {'has' if holders == 1 else 'have'} {update.label}"
    yield by_rule(exchanges.exchange_rule(sim), f"So far, {count}, but {agent.name} does not.")
    if earlier := list(describe_earlier_obstacles(evidence, update, agent.id)):
        yield from earlier
        return
    slowdowns = [span for span in sim.fault_log.spans.active(FaultKind.SLOWDOWN) if span.agent == agent.id]
    if slowdowns and agent.pulls:
        yield by_rule(exchanges.SLOWDOWN_RULE, describe_spans(evidence, slowdowns))
    deliveries = exchanges.disturbed_deliveries(evidence, update, [agent.id])
    yield from _explain_requests(evidence, agent, update) if agent.pulls and not deliveries else deliveries


def _explain_requests(evidence: GossipEvidence, agent: Gossiper, update: Tracked) -> Points:
    """Yield why the exchanges that `agent` has started since the publication have not brought `update`."""
    requests = exchanges.requests(evidence, agent.id, propagation.publication_time(update.receipts))
    delivered = requests.with_outcome(*DELIVERED)
    if is_disturbed(requests):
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


def _explain_receipt(evidence: GossipEvidence, agent: Gossiper, update: Tracked) -> Points:
    sim, key = evidence.sim, update.version.key
    receipt = _describe_receipt(evidence, agent, update)
    if key in agent.deferred:
        yield by_rule("With timing=rounds, an agent passes on an update only from the next round on.", receipt)
    elif sim.params.protocol == "rumour":
        yield _describe_interest(evidence, agent, key)
        yield receipt
    else:
        yield by_rule(exchanges.exchange_rule(sim), receipt)
    if update.receipts[agent.id].sender != NO_SENDER:
        yield from describe_earlier_obstacles(evidence, update, agent.id)


def _describe_receipt(evidence: GossipEvidence, agent: Gossiper, update: Tracked) -> str:
    sim, receipt = evidence.sim, update.receipts[agent.id]
    label = update.version._replace(version=receipt.later_version or update.version.version).label
    time = format_moment(receipt.received_at)
    if receipt.sender == NO_SENDER:
        is_publisher = receipt.later_version or update.version.origin == agent.id
        return f"{agent.name} {'published' if is_publisher else 'stored'} {label} at {time}."
    return f"{agent.name} received {label} from {sim.names[receipt.sender]} at {time}."


def _describe_interest(evidence: GossipEvidence, agent: Gossiper, key: str) -> Statement:
    """Say why `agent` still spreads the rumour `key`, or has stopped."""
    sim = evidence.sim
    rule = exchanges.interest_rule(sim)
    if key in agent.hot:
        count = stop_rule(sim.current_params).describe_count(agent.hot[key])
        return by_rule(rule, f"{agent.name} still spreads {key}{count}.")
    kinds = (notes.LostInterest, notes.Heard)
    last = latest_note(evidence, kinds, lambda one: (one.agent, one.data.key) == (agent.id, key))
    if last is None:
        return by_rule(rule)
    if isinstance(last.data, notes.LostInterest):
        return by_rule(rule, f"{agent.name} stopped spreading {key} at {format_moment(last.time)}.")
    if faults_of(evidence, agent.id, last.time, *DOWN_KINDS):
        rule = "A crash makes an agent forget which rumours are hot."
        return by_rule(rule, f"{agent.name} crashed while it spread {key}.")
    return Statement(f"{agent.name} does not spread {key}.")


def explain_stopped_gossiper(evidence: GossipEvidence, agent: Gossiper) -> Points:
    """Yield what the stop of `agent` means for the updates and for its peers."""
    sim = evidence.sim
    update = propagation.followed(sim)
    if update is not None and agent.id in update.receipts and not any(map(sim.is_up, update.receipts)):
        yield by_rule(exchanges.SOURCE_RULE, f"{agent.name} has {update.label}, and no running agent does.")
    yield describe_stopped_peer(sim, agent)
    if update is not None and agent.id not in update.receipts:
        yield f"{agent.name} lacks {update.label}."
