"""Tracks the update that the views follow: which agent received it from which, and the partitions during its spread.

`Tally.tracked` starts with the followed update, and ends with the latest one, which `coverage` measures. They differ
only while the views stay on an update that a periodic version of f1 has overtaken.
"""

from __future__ import annotations

from engine.base.tone import Health
from engine.runtime.events import NOBODY, SENT, SOURCE
from engine.runtime.network import Outage
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from scenarios.gossip.gossiper import Gossiper
from scenarios.gossip.tally import NO_SENDER, Receipt, Receipts, Tracked, Version, tally_of

PERIODIC_KEY = "f1"  # the update that `update_interval` publishes again


def followed_update(sim: Simulation) -> Version | None:
    """Return the update that the views follow, or None before the first is published."""
    tracked = tally_of(sim).tracked
    return tracked[0].version if tracked else None


def latest_update(sim: Simulation) -> Version | None:
    """Return the update that was published last, or None before the first."""
    tracked = tally_of(sim).tracked
    return tracked[-1].version if tracked else None


def receipts(sim: Simulation) -> Receipts:
    """Return the receipts of the followed update, in order of arrival."""
    tracked = tally_of(sim).tracked
    return tracked[0].receipts if tracked else {}


def latest_receipts(sim: Simulation) -> Receipts:
    """Return the receipts of the latest update, in order of arrival."""
    tracked = tally_of(sim).tracked
    return tracked[-1].receipts if tracked else {}


def publication_time(table: Receipts) -> int:
    """Return the time in µs of the first receipt in `table`, or 0 if it is empty."""
    return next(iter(table.values())).received_at if table else 0


def count_informed(sim: Simulation) -> int:
    """Return how many live agents have the followed update."""
    return _count_live(sim, receipts(sim))


def count_up_to_date(sim: Simulation) -> int:
    """Return how many live agents have the latest update."""
    return _count_live(sim, latest_receipts(sim))


def _count_live(sim: Simulation, table: Receipts) -> int:
    return len(table) - sum([agent in table for agent in tally_of(sim).absent])


def has_just_reached_all(sim: Simulation, live: int) -> bool:
    """Return whether the last of `live` agents received the latest update at the current time."""
    table = latest_receipts(sim)
    is_recent = len(table) >= live > 1 and next(reversed(table.values())).received_at == sim.now
    return is_recent and count_up_to_date(sim) == live


def partitions_since_publication(sim: Simulation) -> list[Outage]:
    """Return the partitions since the followed update was published, including one that was active then."""
    published = publication_time(receipts(sim))
    return [outage for outage in sim.network.outages if outage.end < 0 or outage.end > published]


def side_sizes(sim: Simulation, outage: Outage) -> tuple[int, ...]:
    """Return the size of each side of `outage`, the publisher's first; empty if some agent is on no side."""
    update = followed_update(sim)
    groups = outage.cuts[0].groups if len(outage.cuts) == 1 else ()
    if sum(map(len, groups)) < len(sim.agents):
        return ()
    return tuple(map(len, sorted(groups, key=lambda group: update is None or update.origin not in group)))


def path_to(sim: Simulation, agent: int) -> list[int]:
    """Return the path that the update took to `agent`, backwards from `agent` to the publisher."""
    table = receipts(sim)
    path: list[int] = []
    while agent in table and agent not in path:
        path.append(agent)
        agent = table[agent].sender
    return path


# --- recording ------------------------------------------------------------------------------------


def follow_update(sim: Simulation, update: Version) -> None:
    """Track `update` from now on, unless the latest version of the same key supersedes it.

    A periodic version does not replace another followed update that can still reach more agents.
    """
    latest, followed = latest_update(sim), followed_update(sim)
    if latest is not None and latest.key == update.key and latest >= update:
        return
    is_periodic = sim.params.update_interval and update.key == PERIODIC_KEY
    stays = is_periodic and followed is not None and followed.key != PERIODIC_KEY and _can_spread(sim, followed.key)
    tally = tally_of(sim)
    tally.tracked = [tally.tracked[0], Tracked(update)] if stays else [Tracked(update)]


def _can_spread(sim: Simulation, key: str) -> bool:
    """Return whether an agent that spreads the followed update, whose key is `key`, can reach one that lacks it."""
    if sim.params.protocol == "rumour" and not tally_of(sim).update(key).spreaders:
        return False
    table = receipts(sim)
    running = {one for one in sim.present() if sim.lifecycle.is_alive(one) and sim.health(one) != Health.FROZEN}
    groups = [running.intersection(group) for group in sim.reachability().groups] if sim.network.cuts else [running]
    return any(0 < len(group & table.keys()) < len(group) for group in groups)


def record_receipt(sim: Simulation, noted: Noted, update: Version) -> None:
    """Record a receipt if `update` is tracked. The sender comes from the delivery event."""
    for tracked in tally_of(sim).tracked:
        if tracked.version == update and noted.agent not in tracked.receipts:
            event = sim.trace.ring.at(noted.index)
            if event is not None and event[SOURCE] not in (NOBODY, noted.agent):
                tracked.receipts[noted.agent] = Receipt(noted.time, event[SOURCE], event[SENT])
            else:
                tracked.receipts[noted.agent] = Receipt(noted.time, NO_SENDER, noted.time)


def forget_if_lost(sim: Simulation, agent: Gossiper) -> None:
    """Remove the receipts of an agent that has lost a tracked update in a crash, or has discarded it."""
    for tracked in tally_of(sim).tracked:
        held = agent.facts.get(tracked.version.key)
        if held is None or Version(held.key, held.version, held.origin) < tracked.version:
            tracked.receipts.pop(agent.id, None)
