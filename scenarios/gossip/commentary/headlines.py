"""Status lines that show how far the latest update has spread, and the effect of warnings."""

from collections import Counter
from collections.abc import Iterator
from functools import partial

from engine.base.plural import abbreviate_list, plural
from engine.base.viewdata.panes import Headline
from engine.base.viewdata.status_text import RoutineHeadline
from engine.runtime.behaviours import active_attackers
from engine.tools.explanation.reasons.hooks import ExplainedHeadline
from engine.views.headline import ATTACK, NEWS, QUIET
from engine.views.stopped import running
from scenarios.gossip.commentary.why import exchanges
from scenarios.gossip.commentary.why.status import explain_avoidance, explain_routine, explain_silence, explain_spread
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.queries import cluster, counters, propagation
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.tally import NO_SENDER, Tracked, tally_of

WARNINGS_RANK = NEWS + 1


def explained_headlines(sim: GossipRun) -> Iterator[ExplainedHeadline]:
    """Yield each headline with its reason."""
    if update := propagation.followed(sim):
        if sim.fault_log.spans.active() or counters.DELETIONS.value(sim):
            yield from _progress_headlines(sim, update)
        else:
            headline = RoutineHeadline(_describe_routine(sim, update), "dim", QUIET)
            yield ExplainedHeadline(headline, partial(explain_routine, update=update))
        yield from _silence_headlines(sim, update)
    if sim.params.share_reputation:
        yield from _warning_headlines(sim)


def _describe_routine(sim: GossipRun, update: Tracked) -> tuple[str, ...]:
    """Say what the agents of a healthy run do with `update`. The main view counts those that have it."""
    name, is_rumour = update.name, sim.params.protocol == "rumour"
    missing = cluster.live_count(sim) - propagation.count_informed(sim)
    if is_rumour and not tally_of(sim).update(update.version.key).spreaders:
        brief = f"No agent spreads {name} any more"
        return f"{brief}; it {f'has missed {plural(missing, "agent")}' if missing else 'has reached them all'}", brief
    if missing:
        rule = exchanges.exchange_rule(sim).removesuffix(".").lower()
        return f"Update {name} is spreading: {rule}", f"Update {name} is spreading between random peers"
    brief = f"All agents have {name}"
    if is_rumour:
        return f"{brief}, and each spreads it until it loses interest", brief
    return f"{brief}, but no agent can tell, so they keep gossiping", f"{brief}, and keep gossiping", brief


def _warning_headlines(sim: GossipRun) -> Iterator[ExplainedHeadline]:
    """Yield the peer that most agents avoid because of warnings, and the agents that sent them."""
    records = [cluster.active_warnings(agent) for agent in running(sim, Gossiper)]
    for peer, warned in Counter([peer for record in records for peer in record]).most_common(1):
        witnesses = sorted({witness for record in records for witness in record.get(peer, ())})
        names = abbreviate_list([sim.names[witness] for witness in witnesses])
        total = cluster.avoidance_counts(sim)[peer]
        avoided = f"{sim.names[peer]} is avoided by {plural(total, 'agent')}"
        cause = " after warnings" if warned == total else f", {warned:,} after warnings"
        headline = Headline((f"{avoided}{cause} from {names}", f"{avoided}{cause}", avoided), "accent", WARNINGS_RANK)
        yield ExplainedHeadline(headline, partial(explain_avoidance, peer=peer))


def _silence_headlines(sim: GossipRun, update: Tracked) -> Iterator[ExplainedHeadline]:
    """Yield how far the update has spread without the help of silent agents. The other attacks violate invariants."""
    if silent := [agent for agent in active_attackers(sim) if agent.mode == "silent"]:
        counts = f"{propagation.count_informed(sim):,}/{cluster.live_count(sim):,}"
        start = f"Without help from {abbreviate_list([agent.name for agent in silent], 2)}"
        headline = Headline((f"{start}, {counts} have {update.label}", f"{start}, {counts} informed"), "warn", ATTACK)
        yield ExplainedHeadline(headline, partial(explain_silence, agent=silent[0].id, update=update))


def _progress_headlines(sim: GossipRun, update: Tracked) -> Iterator[ExplainedHeadline]:
    """Yield the update's progress and its latest receiver."""
    informed, total = propagation.count_informed(sim), cluster.live_count(sim)
    if not 1 < informed < total:
        return
    last, receipt = next(reversed(update.receipts.items()))
    if receipt.sender != NO_SENDER:
        progress = f"{informed:,}/{total:,} have {update.label}"
        detailed = f"{progress}; latest receiver: {sim.names[last]}, from {sim.names[receipt.sender]}"
        headline = Headline((detailed, progress, f"{informed:,}/{total:,} informed"), "dim", QUIET)
        yield ExplainedHeadline(headline, partial(explain_spread, update=update))
