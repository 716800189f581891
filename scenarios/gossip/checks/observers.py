"""The observers of a gossip run. They maintain the records of `queries/tally.py`, and add summary notes."""

import math

from engine.base.duration import brief_duration, seconds
from engine.declarations.decorators import hears, one_of, sees
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from scenarios.gossip.checks.faults import is_false
from scenarios.gossip.protocol import notes
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.protocol.membership import BAD_REPUTATION
from scenarios.gossip.protocol.messages import Answer, AnswerV2, DeathCertificate, Push
from scenarios.gossip.protocol.params import GossipParams
from scenarios.gossip.queries import cluster, counters, observed, propagation, spread
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.tally import Tracked, Update, Version, tally_of

MILESTONES = ((0.25, "A quarter", observed.Known), (0.5, "Half", observed.HalfKnow), (0.9, "90%", observed.Known))


class GossipObservers(Scenario):
    """The observers of `Gossip`."""

    params: GossipParams

    @hears(notes.Rumour)
    def follow_update(self, sim: GossipRun, noted: Noted[notes.Rumour]) -> None:
        version = Version(noted.data.key, noted.data.version, noted.agent)
        propagation.follow_update(sim, version)
        spread.start_timing(sim, version)

    @sees(Push, Answer, AnswerV2)
    def count_sent_updates(self, sim: GossipRun, sender: int, message: Push | Answer) -> None:
        if message.entries:
            counters.UPDATES.add(sim, len(message.entries))

    @hears(notes.CallsItself)
    def count_own_updates(self, sim: GossipRun, noted: Noted[notes.CallsItself]) -> None:
        counters.UPDATES.add(sim, noted.data.facts)

    @hears(notes.Heard, notes.HeardCertificate)
    def count_receipt(self, sim: GossipRun, noted: Noted[notes.Heard | notes.HeardCertificate]) -> None:
        agent = one_of(Gossiper, sim, noted.agent)
        key = noted.data.key
        version = Version(key, noted.data.version, noted.data.origin)
        propagation.record_receipt(sim, noted, version)
        spread.record_holder(sim, agent.id, version)
        if noted.data.origin != agent.id:
            counters.DELIVERIES.add(sim)
            if sim.lifecycle.misbehaved and isinstance(noted.data, notes.Heard) and is_false(noted.data):
                counters.FALSIFIED_DELIVERIES.add(sim)
        updates = tally_of(sim).updates
        if key not in updates:
            updates[key] = Update(published_at=sim.now, publisher=agent.id)
        update = updates[key]
        if self.params.protocol == "rumour" and key not in agent.hot and key not in agent.deferred:
            update.spreaders += 1
        if key in agent.learned:
            return
        if isinstance(noted.data, notes.Heard) and noted.data.version <= update.deleted_by.get(agent.id, 0):
            sim.note(agent.id, observed.Resurrected(key, noted.data.version))
        update.last_cycle = cluster.receipt_cycle(sim, agent.id, key, sim.now)
        update.holders += 1
        _note_milestone(sim, agent.id, key, noted.data.version)

    @hears(notes.Heard)
    def time_update(self, sim: GossipRun, noted: Noted[notes.Heard]) -> None:
        """Record how long an update took, when the last live agent receives it or a later version."""
        if not self.is_endless:
            return
        live = cluster.live_count(sim)
        for tracked in tally_of(sim).tracked:
            if propagation.has_just_reached_all(sim, tracked.receipts, live):
                _record_time_to_all(sim, noted.agent, tracked)

    @hears(notes.Replaced)
    def detect_convergence(self, sim: GossipRun, noted: Noted[notes.Replaced]) -> None:
        new = one_of(Gossiper, sim, noted.agent).facts[noted.data.key]
        if all(agent.facts.get(new.key) == new for agent in cluster.live_agents(sim)):
            is_deleted = isinstance(new, DeathCertificate)
            agreed = (
                observed.DeletedEverywhere(new.key) if is_deleted else observed.Agreed(new.key, new.version, new.text)
            )
            sim.note(noted.agent, agreed)

    @hears(notes.Deleted, notes.HeardCertificate)
    def record_deletion(self, sim: GossipRun, noted: Noted[notes.Deleted | notes.HeardCertificate]) -> None:
        """Record the highest deleted version of a key, for the run and for the agent."""
        counters.DELETIONS.add(sim, isinstance(noted.data, notes.Deleted))
        update, version = tally_of(sim).update(noted.data.key), noted.data.version
        update.deleted_version = max(update.deleted_version, version)
        update.deleted_by[noted.agent] = max(update.deleted_by.get(noted.agent, 0), version)

    @hears(notes.Discarded)
    def count_discard(self, sim: GossipRun, noted: Noted[notes.Discarded]) -> None:
        update = tally_of(sim).update(noted.data.key)
        update.spreaders -= noted.data.was_hot
        update.holders -= 1
        propagation.forget_if_lost(sim, one_of(Gossiper, sim, noted.agent))
        if not update.holders and self.params.death_certificates:
            sim.note(noted.agent, observed.CertificateExpired(noted.data.key))

    @hears(notes.LostInterest, notes.Stale)
    def count_interest(self, sim: GossipRun, noted: Noted[notes.LostInterest | notes.Stale]) -> None:
        if isinstance(noted.data, notes.LostInterest):
            tally_of(sim).update(noted.data.key).spreaders -= 1
        _note_if_died_out(sim, noted.agent, noted.data.key)

    @hears(notes.Discovered)
    def count_discovery(self, sim: GossipRun, noted: Noted[notes.Discovered]) -> None:
        other, discovered_by = noted.data.other, tally_of(sim).discovered_by
        discovered_by[other] += 1
        if discovered_by[other] == 1:
            sim.note(noted.agent, observed.Newcomer(other, noted.data.capability))
        elif discovered_by[other] == math.ceil(cluster.live_count(sim) / 2):
            sim.note(noted.agent, observed.WellKnown(other))

    @hears(notes.Distrusts, notes.Trusts)
    def count_distrust(self, sim: GossipRun, noted: Noted[notes.Distrusts | notes.Trusts]) -> None:
        other, tally = noted.data.other, tally_of(sim)
        if isinstance(noted.data, notes.Trusts):
            tally.distrusted_by[other] -= 1
            return
        tally.distrusted_by[other] += 1
        if counters.DISTRUSTS.add(sim) == 1:
            sim.note(noted.agent, observed.FirstDistrust(other, noted.data.silent))
        elif other not in tally.shunned and _is_avoided_by_half(sim, other):
            tally.shunned.add(other)
            sim.note(noted.agent, observed.Shunned(other))

    @hears("crash", "failed", "leave", "restart")
    def count_live_agents(self, sim: GossipRun, noted: Noted) -> None:
        """Update the records when an agent crashes, leaves or restarts, because they count only live agents."""
        agent, tally = one_of(Gossiper, sim, noted.agent), tally_of(sim)
        if noted.kind == "leave":
            tally.distrusted_by.subtract([other for other, one in agent.reputation.items() if one <= BAD_REPUTATION])
        is_restart = noted.kind == "restart"
        if is_restart and agent.id in tally.absent:
            tally.absent.remove(agent.id)
            for key in agent.facts:
                tally.update(key).holders += 1
            propagation.forget_if_lost(sim, agent)
        elif not is_restart and agent.id not in tally.absent:  # an agent that leaves may have crashed before
            tally.absent.add(agent.id)
            for key in agent.learned:
                tally.update(key).holders -= 1
            if self.params.protocol == "rumour":
                for key in {**agent.hot, **agent.deferred}:
                    tally.update(key).spreaders -= 1
                    _note_if_died_out(sim, agent.id, key)


def _is_avoided_by_half(sim: GossipRun, peer: int) -> bool:
    """Return whether half of the live agents avoid `peer`. The tally gives an upper bound without a scan."""
    half = cluster.live_count(sim) / 2
    if cluster.count_agents_distrusting(sim, peer) < half:
        return False
    return sum([cluster.is_avoiding(agent, peer) for agent in cluster.live_agents(sim)]) >= half


def _record_time_to_all(sim: GossipRun, agent: int, tracked: Tracked) -> None:
    """Record that `agent` is the last to receive an update. An agent that restarts or joins can be the last again."""
    duration = sim.now - propagation.publication_time(tracked.receipts)
    counters.TIME_TO_ALL.set(sim, seconds(duration))
    counters.ROUNDS_TO_ALL.set(sim, cluster.last_receipt_cycle(sim, tracked.receipts))
    counters.REACHED_ALL_AT.set(sim, sim.now)
    if not tracked.has_reached_all:
        tracked.has_reached_all = True
        if tracked.is_superseded:
            sim.note(
                agent, observed.AllHaveVersion(tracked.version.key, tracked.version.version, brief_duration(duration))
            )


def _note_milestone(sim: GossipRun, agent: int, key: str, version: int) -> None:
    """Record a note if `agent`, by receiving `version`, has brought the update to all live agents or to a milestone."""

    def versions_differ() -> bool:
        return bool(cluster.count_holders_by_version(sim, key).keys() - {version})

    update, live = tally_of(sim).updates[key], cluster.live_count(sim)
    if update.holders == live > 1:
        update.times_reached_all += 1
        if update.times_reached_all == 1:
            after = brief_duration(sim.now - update.published_at)
            sim.note(agent, observed.AllKnow(key, after, versions_differ(), version))
        else:
            sim.note(agent, observed.AllKnowAgain(key, versions_differ(), version))
    elif not update.times_reached_all:
        for share, label, note_type in MILESTONES:
            if update.holders == math.ceil(share * live):
                sim.note(agent, note_type(key, label, update.holders, live, versions_differ(), version))
                break


def _note_if_died_out(sim: GossipRun, agent: int, key: str) -> None:
    """Record how many agents lack the newest version of `key`, if no agent spreads it and no message carries it."""
    if not tally_of(sim).update(key).spreaders and not cluster.is_in_flight(sim, key):
        live, holders = cluster.live_count(sim), cluster.count_holders_by_version(sim, key)
        latest = propagation.latest_update(sim)  # all its holders may have crashed
        newest = max([*holders, latest.version if latest and latest.key == key else 1])
        sim.note(agent, observed.Cold(key, live - holders[newest], live, newest))
