"""Times each published version until all live agents have it or a later one, and finds the agents that lack one."""

from engine.base.duration import seconds
from scenarios.gossip.queries import cluster, counters, propagation
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.tally import Spreading, Version, tally_of

MAX_SPREADING = 64  # each receipt is compared with all of them


def start_timing(sim: GossipRun, version: Version) -> None:
    """Time `version` from now on. An earlier rumour with its key may never reach all agents, so it is dropped."""
    tally = tally_of(sim)
    if sim.params.protocol == "rumour":
        tally.spreading = [one for one in tally.spreading if one.version.key != version.key]
    del tally.spreading[MAX_SPREADING - 1 :]  # the oldest ones show the harm
    tally.spreading.append(Spreading(version, sim.now, {version.origin, *_holders_of_later(sim, version)}))


def _holders_of_later(sim: GossipRun, version: Version) -> list[int]:
    """Return the agents that will never take `version`, because they have a concurrent one that supersedes it."""
    entries = cluster.entries_of(sim, range(len(sim.agents)), version.key)
    return [
        agent
        for agent, entry in enumerate(entries)
        if entry and Version(entry.key, entry.version, entry.origin).newer_than(version)
    ]


def record_holder(sim: GossipRun, agent: int, version: Version) -> None:
    """Record that `agent` has received `version`, and time each version of which it is the last recipient."""
    tally, live = tally_of(sim), cluster.live_count(sim)
    for one in list(tally.spreading):
        if one.version.key == version.key and (version == one.version or version.newer_than(one.version)):
            is_new = agent not in one.holders
            one.holders.add(agent)
            if len(one.holders) - len(one.holders & tally.absent) >= live:
                tally.spreading.remove(one)
                if is_new and agent != version.origin:  # otherwise the agents that lacked it have stopped
                    counters.SPREAD_TIME.add(sim, seconds(sim.now - one.published_at))


def _open_versions(sim: GossipRun) -> list[Spreading]:
    """Return the versions that some live agents have and others lack, without the rumours that have died out."""
    tally, live = tally_of(sim), cluster.live_count(sim)
    return [
        one
        for one in tally.spreading
        if 0 < len(one.holders) - len(one.holders & tally.absent) < live
        if sim.params.protocol != "rumour" or tally.update(one.version.key).spreaders
    ]


def publication_times(sim: GossipRun) -> list[int]:
    """Return when each version that is still spreading was published (µs)."""
    return [one.published_at for one in _open_versions(sim)]


def count_out_of_date(sim: GossipRun) -> int:
    """Return how many live agents lack a version that is still spreading.

    The receipts of the latest update also show an agent that has lost it in a crash, or has joined since.
    """
    holders = [one.holders for one in _open_versions(sim)]
    if propagation.count_up_to_date(sim) and (sim.params.protocol == "anti-entropy" or cluster.is_spreading(sim)):
        holders.append(set(propagation.latest_receipts(sim)))
    return cluster.live_count(sim) - len(set.intersection(*holders) - tally_of(sim).absent) if holders else 0


def name_of_missing(sim: GossipRun) -> str:
    """Name what the agents in `count_out_of_date` lack: the latest version, unless another update spreads too."""
    if sim.params.protocol == "rumour":
        return "an active rumour"  # one that has died out does not count
    latest = propagation.latest_update(sim)
    if latest is None or any(one.version.key != latest.key for one in _open_versions(sim)):
        return "an update"
    return latest.brief_name
