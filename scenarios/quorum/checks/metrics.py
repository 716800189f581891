"""The metrics of the quorum scenario, and the observers behind them.

The observers' tables have integer keys, so they identify a key of the store by its position on the ring. All
times are true times, and only vector clocks decide which version supersedes which.
"""

from __future__ import annotations

from bisect import bisect_right

from engine.base.duration import SECOND, seconds
from engine.declarations.decorators import counter, hears, metric, one_of, percentile
from engine.declarations.describe import kind_of_type
from engine.declarations.recent import Ratio
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from scenarios.quorum.protocol import notes
from scenarios.quorum.protocol.client import Client
from scenarios.quorum.protocol.node import Node
from scenarios.quorum.protocol.params import QuorumParams
from scenarios.quorum.protocol.ring import position_of
from scenarios.quorum.protocol.versions import Version, Versions, format_versions
from scenarios.quorum.queries import observed
from scenarios.quorum.queries.cluster import current_ring, divergent_keys, open_arrivals
from scenarios.quorum.queries.run import QuorumRun

MAX_STALENESS = 5  # the acknowledged writes that are remembered for each key
FAULT_NOTES = ("crash", "restart", "thaw", "join", "leave", "heal", "link", "slowed", "clock", "byzantine", "failed")


def share_within(sim: QuorumRun, versions: int) -> float | None:
    """Return the share of the gets of written keys that returned one of the last `versions` writes, or a newer one."""
    counts = [sim.meters.value(f"behind {missed}") for missed in range(MAX_STALENESS + 1)]
    return sum(counts[:versions]) / sum(counts) if any(counts) else None


def _stale_and_all_reads(sim: QuorumRun) -> tuple[int, int]:
    counts = [sim.meters.value(f"behind {missed}") for missed in range(MAX_STALENESS + 1)]
    return sum(counts[1:]), sum(counts)


def _successes_and_attempts(sim: QuorumRun) -> tuple[int, int]:
    succeeded = sim.meters.value("reads") + sim.meters.value("writes")
    return succeeded, succeeded + sim.meters.value(kind_of_type(notes.TimedOut))


def _table(sim: QuorumRun, name: str) -> dict[int, tuple[int, ...]]:
    return sim.meters.tables.setdefault(name, {})


def _purged_delete(sim: QuorumRun, key: str) -> int:
    """Return the time of the latest delete of `key` whose tombstone any node has purged, or 0."""
    return _table(sim, "purged").get(position_of(key), (0,))[0]


def _purged_clock(sim: QuorumRun, key: str) -> dict[int, tuple[int, ...]]:
    """Return the merged vector clock of the purged tombstones of `key`."""
    return _table(sim, f"purged clock of {key}")


def is_purged(sim: QuorumRun, key: str, version: Version) -> bool:
    """Return whether a node has purged `version`, or a tombstone that supersedes it."""
    return _purged_clock(sim, key).get(version.writer, ()) >= (version.clock[version.writer],)


def _is_superseded_somewhere(sim: QuorumRun, key: str, version: Version) -> bool:
    """Return whether a running node holds a successor of `version`."""
    return any(
        other != version and other.descends_from(version) for node in sim.alive(Node) for other in node.versions_of(key)
    )


def _time_since_arrival(sim: QuorumRun, client: int) -> float:
    """Return the seconds since the current operation of `client` arrived."""
    return seconds(sim.now - one_of(Client, sim, client).arrivals[0])


class QuorumMetrics(Scenario):
    """The part of the scenario that measures a run."""

    params: QuorumParams

    # Observers of clients

    @hears(notes.GetStarted)
    def remember_acknowledged_writes(self, sim: QuorumRun, noted: Noted[notes.GetStarted]) -> None:
        """Record the writes that the get should see."""
        _table(sim, "expected")[noted.agent] = _table(sim, "acknowledged").get(position_of(noted.data.key), ())

    @hears(notes.Got)
    def count_read(self, sim: QuorumRun, noted: Noted[notes.Got]) -> None:
        got, meters = noted.data, sim.meters
        meters.count("reads")
        self._count_completion(sim, noted.agent)
        if expected := _table(sim, "expected").pop(noted.agent):
            seen = got.versions[-1].written_at if got.versions else self._last_expired_delete(sim, got.key)
            missed = len(expected) - bisect_right(expected, seen)
            meters.count(f"behind {missed}")
            if missed:
                sim.note(noted.agent, observed.StaleRead(got.key))
        self._inspect_versions(sim, noted.agent, got.key, got.versions)

    def _last_expired_delete(self, sim: QuorumRun, key: str) -> int:
        """Return the time of the latest delete that an empty result can stand for, or 0."""
        (acknowledged,) = _table(sim, "deleted").get(position_of(key), (0,))
        has_expired = acknowledged <= sim.now - round(self.params.grace * SECOND)
        return max(_purged_delete(sim, key), acknowledged if has_expired else 0)

    @hears(notes.Wrote)
    def count_write(self, sim: QuorumRun, noted: Noted[notes.Wrote]) -> None:
        sim.meters.count("writes")
        position = position_of(noted.data.key)
        if noted.data.value is None:
            sim.meters.count("deletes")
            deleted = _table(sim, "deleted")
            deleted[position] = max(deleted.get(position, ()), (noted.data.version.written_at,))
        self._count_completion(sim, noted.agent)
        acknowledged = _table(sim, "acknowledged")
        times = sorted([*acknowledged.get(position, ()), noted.data.version.written_at])
        acknowledged[position] = tuple(times[-MAX_STALENESS:])

    @hears(notes.TimedOut)
    def count_failure(self, sim: QuorumRun, noted: Noted[notes.TimedOut]) -> None:
        sim.meters.observe("latency", _time_since_arrival(sim, noted.agent))
        sim.meters.count("failed gets" if noted.data.call == "get" else "failed writes")
        sim.meters.gauge("active at", sim.now)

    def _count_completion(self, sim: QuorumRun, client: int) -> None:
        latency = _time_since_arrival(sim, client)
        sim.meters.observe("latency", latency)
        sim.meters.observe("latency of success", latency)
        sim.meters.gauge("active at", sim.now)

    # Observers of nodes

    @hears(notes.Stored)
    def inspect_replica(self, sim: QuorumRun, noted: Noted[notes.Stored]) -> None:
        sim.meters.count("changes")
        self._inspect_versions(sim, noted.agent, noted.data.key, noted.data.versions)

    @hears(notes.Purged, notes.Discarded)
    def remember_purge(self, sim: QuorumRun, noted: Noted[notes.Purged | notes.Discarded]) -> None:
        sim.meters.count("changes")
        key, tombstones = noted.data.key, noted.data.tombstones
        _table(sim, "purged")[position_of(key)] = (max(_purged_delete(sim, key), tombstones[-1].written_at),)
        clock = _purged_clock(sim, key)
        for tombstone in tombstones:
            for writer, count in tombstone.clock.items():
                clock[writer] = max(clock.get(writer, ()), (count,))

    @hears(notes.HintStored, notes.HandedOff, *FAULT_NOTES)
    def record_activity(self, sim: QuorumRun, noted: Noted) -> None:
        """Record an event after which the replicas may need time to converge."""
        sim.meters.count("changes")
        sim.meters.gauge("active at", sim.now)

    def _inspect_versions(self, sim: QuorumRun, agent: int, key: str, versions: Versions) -> None:
        """Look for siblings and deleted values among the `versions` that `agent` has stored or read."""
        if len(versions) > 1:
            self._count_siblings(sim, key, versions)
        if sim.meters.tables.get("purged"):
            self._find_resurrection(sim, agent, key, versions)

    def _count_siblings(self, sim: QuorumRun, key: str, versions: Versions) -> None:
        """Count each version once that is found beside a newer, concurrent one."""
        counted = _table(sim, f"siblings of {key}")  # the time of each writer's last counted version
        new = [version for version in versions[:-1] if (version.written_at,) > counted.get(version.writer, ())]
        if new:
            counted.update({version.writer: (version.written_at,) for version in new})
            sim.meters.count("siblings", len(new))
            sim.note(None, observed.Conflict(key, format_versions(versions)))

    def _find_resurrection(self, sim: QuorumRun, agent: int, key: str, versions: Versions) -> None:
        """Note a value that a purged delete had superseded and that nothing can remove again, once for each delete."""
        position, undone = position_of(key), _table(sim, "undone")
        deleted_at = _purged_delete(sim, key)
        if not deleted_at or undone.get(position) == (deleted_at,):
            return
        for version in versions:
            is_deleted = is_purged(sim, key, version)
            if version.value is not None and is_deleted and not _is_superseded_somewhere(sim, key, version):
                undone[position] = (deleted_at,)
                sim.note(agent, observed.Resurrected(key, str(version.value)))
                return

    # Metrics

    reads = counter("reads", "gets that returned a result")
    stale_reads = counter(observed.StaleRead, "gets whose result was older than a write acknowledged before they began")
    siblings = counter("siblings", "versions found beside a newer, concurrent one; k concurrent writes count k − 1")
    repaired = counter(notes.Repaired, "updates of a replica's key by read repair or anti-entropy")
    resurrected = counter(observed.Resurrected, "deletes that were undone because their tombstones had been purged")
    unavailable = counter(notes.TimedOut, "gets, puts and deletes that timed out without a quorum")
    latency_p95 = percentile(
        "latency",
        0.95,
        "95th percentile of the time from an operation's arrival at its client to its success or timeout",
        open_arrivals=open_arrivals,
    )
    writes = counter("writes", "puts and deletes that were acknowledged")
    deletes = counter("deletes", "deletes that were acknowledged")
    handoffs = counter(notes.HandedOff, "hinted or moved keys that were delivered to their replicas")

    @metric()
    def divergent(self, sim: QuorumRun) -> int:
        """keys with a running replica that is not up to date"""
        return len(divergent_keys(sim))

    @metric(is_share=True, theory="C(n − w, r) / C(n, r)", recent=Ratio(_stale_and_all_reads))
    def stale_rate(self, sim: QuorumRun) -> float | None:
        """stale reads as a share of the gets that began after a write to their key was acknowledged"""
        fresh = share_within(sim, 1)
        return None if fresh is None else 1 - fresh

    @metric(is_share=True, theory="P(at least r or w of n replicas are up)", recent=Ratio(_successes_and_attempts))
    def availability(self, sim: QuorumRun) -> float | None:
        """share of the operations that succeeded"""
        succeeded, attempted = _successes_and_attempts(sim)
        return succeeded / attempted if attempted else None

    @metric(theory="√((nodes − 1) / (nodes × tokens + 1))")
    def imbalance(self, sim: QuorumRun) -> float:
        """standard deviation of the nodes' shares of the ring, divided by their mean"""
        return current_ring(sim).imbalance
