"""The rules by which updates spread, in words, and the messages that have carried an update."""

from collections.abc import Collection
from functools import partial

from engine.base.duration import SECOND, brief_duration, format_moment
from engine.base.plural import plural
from engine.declarations.message_words import words_of
from engine.tools.explanation.reasons.fates import Fates
from scenarios.common.reason_facts import is_disturbed
from scenarios.gossip.protocol.messages import Answer, Checksum, Pull, Push
from scenarios.gossip.protocol.stopping import stop_rule
from scenarios.gossip.queries import cluster, propagation
from scenarios.gossip.queries.reach import carries
from scenarios.gossip.queries.run import GossipEvidence, GossipRun
from scenarios.gossip.queries.tally import Tracked

CARRIERS = (Push, Answer)
"""The messages that carry updates."""
SILENCE_RULE = "A silent agent takes updates, but passes none on and answers no request."
FREEZE_RULE = "A frozen agent reads its messages only when it thaws."
SLOWDOWN_RULE = "A slow agent starts fewer exchanges."
SOURCE_RULE = "Only a running agent can pass on an update."
HEAL_RULE = "A heal sends nothing, so updates cross only in later exchanges."
ANTI_ENTROPY_RULE = "With anti-entropy, it never stops, because it cannot know what its peers lack."
PULL_RULE = "A pull needs a request and a reply."
COPY_RULE = "An agent keeps the newest version that it has seen, so a repeated or late copy changes nothing."
RECOUNT_RULE = "An agent counts a repeated message as another contact, so a rumour can die out sooner."
ACTIONS = {"push": "pushes its {} to", "pull": "pulls {} from", "push-pull": "exchanges {} with"}


def format_seconds(seconds: float) -> str:
    """Format a parameter that is given in `seconds`."""
    return brief_duration(round(seconds * SECOND))


def _format_cycle(sim: GossipRun) -> str:
    """Return a phrase such as `every 1s`."""
    return f"every {format_seconds(sim.params.interval)}{' on average' if sim.params.timing == 'poisson' else ''}"


def exchange_rule(sim: GossipRun) -> str:
    """Return the rule by which agents spread updates."""
    params = sim.params
    action = ACTIONS[sim.current_params.mode].format("hot rumours" if params.protocol == "rumour" else "updates")
    peers = "one random peer" if params.fanout == 1 else plural(params.fanout, "random peer")
    return f"Each agent {action} {peers} {_format_cycle(sim)}."


def loss_rule(sim: GossipRun) -> str:
    """Return the rule by which agents make up for a lost message."""
    return f"A lost message is not sent again. The next try is a new exchange with a random peer, {_format_cycle(sim)}."


def interest_rule(sim: GossipRun) -> str:
    """Return the rule by which an agent stops spreading a rumour."""
    return stop_rule(sim.current_params).describe()


def expiry_rule(sim: GossipRun) -> str:
    """Return the rule by which an agent forgets a deletion."""
    ttl = format_seconds(sim.params.certificate_ttl)
    return f"An agent discards or refuses a death certificate {ttl} after the deletion, by its own clock."


def describe_publication(sim: GossipRun, update: Tracked) -> str:
    """Return a clause such as `a-03 published version 2 of update f1 at t=6s`."""
    version, receipt = update.version, update.receipts.get(update.version.origin)
    is_known = receipt is not None and receipt.received_at == propagation.publication_time(update.receipts)
    when = f" at {format_moment(receipt.received_at)}" if receipt and is_known and receipt.sender < 0 else ""
    return f"{sim.names[version.origin]} published {version.label}{when}"


def lacking(sim: GossipRun, update: Tracked) -> list[int]:
    """Return the live agents that lack `update`."""
    return [agent.id for agent in cluster.live_agents(sim) if agent.id not in update.receipts]


def deliveries(evidence: GossipEvidence, update: Tracked, to: Collection[int]) -> Fates:
    """Return the fates of the messages that have carried `update` `to` these agents."""
    since = propagation.publication_time(update.receipts)
    has_update = partial(carries, update=update)
    fates = evidence.fates(CARRIERS, since=since, to=to, where=has_update, about=f"with {update.label}")
    return _with_used_label(fates)


def disturbed_deliveries(evidence: GossipEvidence, update: Tracked, to: Collection[int]) -> list[Fates]:
    """Return the `deliveries` in a list if any was lost, held or delayed, and otherwise an empty list."""
    fates = deliveries(evidence, update, to)
    return [fates] if is_disturbed(fates) else []


def requests(evidence: GossipEvidence, agent: int, since: int, to: int | None = None) -> Fates:
    """Return the fates of the messages with which `agent` has started exchanges from the time `since` (µs) on."""
    return _with_used_label(evidence.fates((Push, Pull, Checksum), since=since, senders=[agent], to=to))


def _with_used_label(fates: Fates) -> Fates:
    """Return `fates` with a label that names only the kinds of message that were sent."""
    labels = dict.fromkeys([words_of(one.message) for one in fates.messages])
    return fates._replace(label=" or ".join(sorted(labels, reverse=True))) if labels else fates
