"""Tracks the update that the views follow: which agent received it from which, and the partitions during its spread.

`Tally.tracked` ends with the latest update, which `coverage` measures. Before it come those that were still spreading
when a periodic version of f1 was published: an update of the user's, and earlier versions of f1. The views stay on one
of them until it has stopped spreading, and move on at the next publication. While a fault's story is told, they follow
its update instead; see `subject.py`.
"""

from engine.base.commands.values import MILLION
from engine.base.duration import SECOND
from engine.declarations.work import LONGEST_EXPONENTIAL
from engine.runtime.events import NOBODY, SENT, SOURCE
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.trace.trace import Noted
from engine.views.partitions import PartitionPeriod, partition_periods
from scenarios.gossip.protocol import precedence
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.protocol.notes import Heard
from scenarios.gossip.queries import cluster, counters
from scenarios.gossip.queries.reach import beyond_reach
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.subject import latest_story, shown_story
from scenarios.gossip.queries.tally import NO_SENDER, Receipt, Receipts, Tracked, Version, tally_of

PERIODIC_KEY = "f1"  # the update that `update_interval` publishes again
MAX_TRACKED = 8  # each receipt is compared with all of them


def followed(sim: GossipRun) -> Tracked | None:
    """Return the record of the update that the views follow, or None before the first is published."""
    story = shown_story(sim)
    return story.update if story else _followed_without_story(sim)


def _followed_without_story(sim: GossipRun) -> Tracked | None:
    tally = tally_of(sim)
    return tally.tracked[tally.followed] if tally.tracked else None


def followed_update(sim: GossipRun) -> Version | None:
    """Return the update that the views follow, or None before the first is published."""
    tracked = followed(sim)
    return tracked.version if tracked else None


def latest_update(sim: GossipRun) -> Version | None:
    """Return the update that was published last, or None before the first."""
    tracked = tally_of(sim).tracked
    return tracked[-1].version if tracked else None


def receipts(sim: GossipRun) -> Receipts:
    """Return the receipts of the followed update, in order of arrival."""
    tracked = followed(sim)
    return tracked.receipts if tracked else {}


def latest_receipts(sim: GossipRun) -> Receipts:
    """Return the receipts of the latest update, in order of arrival."""
    tracked = tally_of(sim).tracked
    return tracked[-1].receipts if tracked else {}


def publication_time(table: Receipts) -> int:
    """Return the time in µs of the first receipt in `table`, or 0 if it is empty."""
    return next(iter(table.values())).received_at if table else 0


def count_informed(sim: GossipRun) -> int:
    """Return how many live agents have the followed update."""
    return _count_live(sim, receipts(sim))


def count_up_to_date(sim: GossipRun) -> int:
    """Return how many live agents have the latest update."""
    return _count_live(sim, latest_receipts(sim))


def _count_live(sim: GossipRun, table: Receipts) -> int:
    return len(table) - sum([agent in table for agent in tally_of(sim).absent])


def has_just_reached_all(sim: GossipRun, table: Receipts, live: int) -> bool:
    """Return whether `table` got the receipt of the last of `live` agents at the current time."""
    is_recent = len(table) >= live > 1 and next(reversed(table.values())).received_at == sim.now
    return is_recent and _count_live(sim, table) == live


def blocked_update(sim: GossipRun) -> tuple[Tracked, set[int]] | None:
    """Return an update that faults keep from some running agents, and those agents. The followed one comes first."""
    if not sim.fault_log.spans.active() or counters.DELETIONS.value(sim):
        return None
    tally, shown = tally_of(sim), followed(sim)
    updates = [one for one in (shown, *tally.tracked[::-1]) if one and one.version.key in tally.published]
    keys, live = {one.version.key for one in updates}, cluster.live_count(sim)
    untracked = [key for key in tally.published if key not in keys and tally.update(key).holders < live]
    updates += [_record_of(sim, key) for key in untracked[-MAX_TRACKED:]]
    return next(((update, agents) for update in updates if (agents := beyond_reach(sim, update))), None)


def _record_of(sim: GossipRun, key: str) -> Tracked:
    """Return which agents have any version of the update `key`, and since when, but not from which sender."""
    times = [(one.learned[key], one.id) for one in sim.agents if isinstance(one, Gossiper) and key in one.learned]
    receipts = {agent: Receipt(time, NO_SENDER, time) for time, agent in sorted(times)}
    return Tracked(Version(key, 1, tally_of(sim).update(key).publisher), receipts)


def partitions_since_publication(sim: GossipRun) -> list[PartitionPeriod]:
    """Return the partitions since the followed update was published, including one that was active then."""
    return partition_periods(sim, since=publication_time(receipts(sim)))


def side_sizes(sim: GossipRun, period: PartitionPeriod) -> tuple[int, ...]:
    """Return the size of each side in `period`, the publisher's first.

    The result is empty if some agent is on no side, or if the update has met more than one partition.
    """
    update = followed_update(sim)
    spans = sim.fault_log.spans.between(publication_time(receipts(sim)), sim.now, FaultKind.PARTITION)
    groups = period.cuts[0].groups if len(spans) == 1 else ()
    if sum(map(len, groups)) < len(sim.agents):
        return ()
    return tuple(map(len, sorted(groups, key=lambda group: update is None or update.origin not in group)))


def path_to(sim: GossipRun, agent: int) -> list[int]:
    """Return the path that the update took to `agent`, backwards from `agent` to the publisher."""
    table = receipts(sim)
    path: list[int] = []
    while agent in table and agent not in path:
        path.append(agent)
        agent = table[agent].sender
    return path


# --- recording ------------------------------------------------------------------------------------


def follow_update(sim: GossipRun, update: Version) -> None:
    """Track `update` from now on, unless the latest version of the same key supersedes it.

    A periodic version does not end the tracking of updates that are still spreading.
    """
    if story := latest_story(sim):
        story.record_publication(sim, update)
    tally, latest, shown = tally_of(sim), latest_update(sim), _followed_without_story(sim)
    if latest is not None and (latest == update or latest.newer_than(update)):
        return
    is_periodic = sim.params.update_interval and update.key == PERIODIC_KEY
    kept = [one for one in tally.tracked if is_periodic and _stays_tracked(sim, one)][: MAX_TRACKED - 1]
    for one in kept:
        one.is_superseded = one.version.key == update.key
    tally.tracked = [*kept, Tracked(update)]
    tally.followed = kept.index(shown) if shown in kept else len(kept)


def follow_newest_version(sim: GossipRun) -> None:
    """Move the views from a superseded version to the newest one."""
    tally, tracked = tally_of(sim), _followed_without_story(sim)
    if tracked and tracked.is_superseded:
        tally.followed = len(tally.tracked) - 1


def _stays_tracked(sim: GossipRun, tracked: Tracked) -> bool:
    """Return whether to keep tracking an update after a new version of f1 is published.

    An earlier version of f1 stays only while it can still reach all agents. Otherwise the receipts of later versions
    would hide a partition, or the residue of a rumour.
    """
    if tracked.version.key != PERIODIC_KEY:
        return _can_spread(sim, tracked)
    if tracked.has_reached_all or sim.params.protocol == "rumour":
        return False
    if sim.network.cuts or sim.network.default_link.loss == MILLION:
        return False
    arrivals = [one.received_at for one in tracked.receipts.values() if one.sender != NO_SENDER]
    idle_time = sim.now - max(arrivals, default=publication_time(tracked.receipts))
    is_advancing = idle_time < LONGEST_EXPONENTIAL * sim.params.interval * SECOND
    return is_advancing and _can_spread(sim, tracked) and len(sim.reachability().groups) == 1


def _can_spread(sim: GossipRun, tracked: Tracked) -> bool:
    """Return whether an agent that spreads the update can reach one that lacks it."""
    if sim.params.protocol == "rumour" and not tally_of(sim).update(tracked.version.key).spreaders:
        return False
    table = tracked.receipts
    running = {one for one in sim.present() if sim.is_up(one)}
    groups = [running.intersection(group) for group in sim.reachability().groups] if sim.network.cuts else [running]
    return any(0 < len(group & table.keys()) < len(group) for group in groups)


def _records(sim: GossipRun) -> list[Tracked]:
    """Return the tracked updates, and that of the latest story."""
    story, tracked = latest_story(sim), tally_of(sim).tracked
    return [*tracked, story.update] if story and story.update else tracked


def record_receipt(sim: GossipRun, noted: Noted, update: Version) -> None:
    """Record a receipt if `update` is tracked. The sender comes from the delivery event."""
    for tracked in _records(sim):
        _add_receipt(sim, tracked, noted, update)


def _add_receipt(sim: GossipRun, tracked: Tracked, noted: Noted, update: Version) -> None:
    if noted.agent not in tracked.receipts and tracked.includes(update):
        later = update.version if precedence.is_older(tracked.version.version, update.version) else 0
        event = sim.trace.ring.at(noted.index)
        if event is not None and event[SOURCE] not in (NOBODY, noted.agent):
            tracked.receipts[noted.agent] = Receipt(noted.time, event[SOURCE], event[SENT], later)
        else:
            tracked.receipts[noted.agent] = Receipt(noted.time, NO_SENDER, noted.time, later)


def traced_update(sim: GossipRun, key: str, version: int) -> Tracked | None:
    """Return the record of any version from the trace, or None if that lacks its publication."""
    tracked = None
    for noted in [one for one in sim.trace.notes if isinstance(one.data, Heard) and one.data.key == key]:
        update = Version(key, noted.data.version, noted.data.origin)
        if tracked is None and (update.version, update.origin) == (version, noted.agent):
            tracked = Tracked(update)
        if tracked:
            tracked.is_superseded |= noted.agent not in tracked.receipts and update.newer_than(tracked.version)
            _add_receipt(sim, tracked, noted, update)
    return tracked


def forget_if_lost(sim: GossipRun, agent: Gossiper) -> None:
    """Remove the receipts of an agent that has lost a tracked update in a crash, or has discarded it."""
    for tracked in _records(sim):
        held = agent.facts.get(tracked.version.key)
        if held is None or tracked.version.newer_than(Version(held.key, held.version, held.origin)):
            tracked.receipts.pop(agent.id, None)
