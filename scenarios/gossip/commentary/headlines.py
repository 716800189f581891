"""Status lines that show how far the latest update has spread, and the effect of warnings."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from functools import partial

from engine.base.duration import brief_duration
from engine.base.plural import abbreviate_list, plural
from engine.base.viewdata.panes import Headline
from engine.base.viewdata.story_lines import ObstacleHeadline
from engine.runtime.behaviours import active_attackers
from engine.tools.explanation.reasons.hooks import ExplainedHeadline
from engine.views.headline import ATTACK, NEWS, QUIET
from engine.views.stopped import running
from scenarios.gossip.commentary.why.status import explain_avoidance, explain_silence, explain_spread
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.queries import cluster, propagation
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.tally import NO_SENDER, Tracked

PARTITIONED_RANK = 45
BLOCKED_RANK = PARTITIONED_RANK - 1
WARNINGS_RANK = NEWS + 1
HEALED_RANK = 25


def headlines(sim: GossipRun) -> Iterator[Headline]:
    """Yield the headlines about the followed update and about warnings."""
    return (explained.headline for explained in explained_headlines(sim))


def explained_headlines(sim: GossipRun) -> Iterator[ExplainedHeadline]:
    """Yield each headline with its reason."""
    if update := propagation.followed(sim):
        describe = _partition_headlines if sim.network.cuts else _progress_headlines
        for headline in describe(sim, update):
            yield ExplainedHeadline(headline, partial(explain_spread, update=update))
        yield from _silence_headlines(sim, update)
    yield from _obstacles(sim)
    if sim.params.share_reputation:
        yield from _warning_headlines(sim)


def _obstacles(sim: GossipRun) -> Iterator[ExplainedHeadline]:
    """Yield an update that some running agents cannot get until a repair."""
    if blocked := propagation.blocked_update(sim):
        update, agents = blocked
        lacking = sim.names[min(agents)] if len(agents) == 1 else plural(len(agents), "agent")
        brief = f"{lacking} cannot get update {update.version.name}"
        has_source = any(map(sim.lifecycle.is_up, update.receipts))
        texts = (brief,) if has_source else (f"{brief}, because no running agent has it", brief)
        yield ExplainedHeadline(ObstacleHeadline(texts, "warn", BLOCKED_RANK), partial(explain_spread, update=update))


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


def _progress_headlines(sim: GossipRun, update: Tracked) -> Iterator[Headline]:
    """Yield the update's progress and its latest receiver or, after a partition, the progress since the heal."""
    informed = propagation.count_informed(sim)
    total = cluster.live_count(sim)
    if not 1 < informed < total:
        return
    brief = f"{informed:,}/{total:,} informed"
    progress = f"{informed:,}/{total:,} have {update.label}"
    last, receipt = next(reversed(update.receipts.items()))
    time, sender = receipt.received_at, receipt.sender
    healed = max([cut.end for cut in propagation.partitions_since_publication(sim)], default=time)
    if healed < time:
        since = sum([one.received_at > healed for one in update.receipts.values()])
        detailed = f"✓ Healed: {progress}, {since:,} more in {brief_duration(time - healed)}"
        yield Headline((detailed, f"✓ Healed: {brief}"), "good", HEALED_RANK)
    elif healed > time:  # no agent has received the update since the heal
        yield Headline((f"✓ Healed: {progress}", f"✓ Healed: {brief}"), "good", HEALED_RANK)
    elif sender != NO_SENDER:
        detailed = f"{progress}; latest receiver: {sim.names[last]}, from {sim.names[sender]}"
        yield Headline((detailed, progress, brief), "dim", QUIET)


def _partition_headlines(sim: GossipRun, update: Tracked) -> Iterator[Headline]:
    """Yield how many agents on each side of a partition have the update."""
    groups = sim.reachability().groups
    if len(groups) < 2:
        return
    sides = [(sum([agent in update.receipts for agent in group]), len(group)) for group in groups]
    informed, total = (sum(counts) for counts in zip(*sides, strict=True))
    if informed == total:
        return
    brief = f"Partitioned: {informed:,}/{total:,} informed"
    detailed = f"Partitioned: {informed:,}/{total:,} have {update.label}"
    if len(sides) == 2:
        first, second = [f"{count:,}/{size:,}" for count, size in sides]
        detailed = f"Partitioned: {first} have {update.label} on one side, {second} on the other"
    yield Headline((detailed, brief, "Partitioned"), "warn", PARTITIONED_RANK, "heal")
