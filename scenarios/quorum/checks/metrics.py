"""The metrics of the quorum scenario, and the observers behind them.

The observers' tables have integer keys, so they identify a key of the store by its position on the ring. All
times are true times, and only vector clocks decide which version supersedes which.
"""

from bisect import bisect_right

from engine.base.duration import SECOND, seconds
from engine.declarations.decorators import Row, counter, hears, metric, one_of, percentile
from engine.declarations.recent import Ratio
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from scenarios.quorum.protocol import notes
from scenarios.quorum.protocol.client import Client
from scenarios.quorum.protocol.node import Node
from scenarios.quorum.protocol.params import QuorumParams
from scenarios.quorum.protocol.ring import position_of
from scenarios.quorum.protocol.versions import Version, Versions, format_versions
from scenarios.quorum.queries import counters, observed
from scenarios.quorum.queries.cluster import current_ring, divergent_keys, open_arrivals
from scenarios.quorum.queries.run import QuorumRun

MAX_STALENESS = 5  # the acknowledged writes that are remembered for each key
FAULT_NOTES = ("crash", "restart", "thaw", "join", "leave", "heal", "link", "slowed", "clock", "byzantine", "failed")

# Tables in `sim.meters`
EXPECTED = "expected"  # by client: the times of the writes that its get should see
ACKNOWLEDGED = "acknowledged"  # by key: the times of the latest acknowledged writes
DELETED = "deleted"  # by key: the time of the latest acknowledged delete
PURGED = "purged"  # by key: the time of the latest delete whose tombstone was purged
UNDONE = "undone"  # by key: the time of the latest delete that was undone
PURGED_CLOCK = "purged clock of"  # one table for each key, by writer
COUNTED_SIBLINGS = "siblings of"  # one table for each key, by writer: the time of its last counted version


def share_within(sim: QuorumRun, versions: int) -> float | None:
    """Return the share of the gets of written keys that returned one of the last `versions` writes, or a newer one."""
    counts = [counters.READS_BEHIND.per(missed).value(sim) for missed in range(MAX_STALENESS + 1)]
    return sum(counts[:versions]) / sum(counts) if any(counts) else None


def _stale_and_all_reads(sim: QuorumRun) -> tuple[int, int]:
    counts = [counters.READS_BEHIND.per(missed).value(sim) for missed in range(MAX_STALENESS + 1)]
    return sum(counts[1:]), sum(counts)


def _successes_and_attempts(sim: QuorumRun) -> tuple[int, int]:
    succeeded = counters.READS.value(sim) + counters.WRITES.value(sim)
    return succeeded, succeeded + counters.TIMEOUTS.value(sim)


def _table(sim: QuorumRun, name: str) -> dict[int, tuple[int, ...]]:
    return sim.meters.tables.setdefault(name, {})


def _purged_delete(sim: QuorumRun, key: str) -> int:
    """Return the time of the latest delete of `key` whose tombstone any node has purged, or 0."""
    return _table(sim, PURGED).get(position_of(key), (0,))[0]


def _purged_clock(sim: QuorumRun, key: str) -> dict[int, tuple[int, ...]]:
    """Return the merged vector clock of the purged tombstones of `key`."""
    return _table(sim, f"{PURGED_CLOCK} {key}")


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
        _table(sim, EXPECTED)[noted.agent] = _table(sim, ACKNOWLEDGED).get(position_of(noted.data.key), ())

    @hears(notes.Got)
    def count_read(self, sim: QuorumRun, noted: Noted[notes.Got]) -> None:
        got = noted.data
        counters.READS.add(sim)
        self._count_completion(sim, noted.agent)
        if expected := _table(sim, EXPECTED).pop(noted.agent):
            seen = got.versions[-1].written_at if got.versions else self._last_expired_delete(sim, got.key)
            missed = len(expected) - bisect_right(expected, seen)
            counters.READS_BEHIND.per(missed).add(sim)
            if missed:
                sim.note(noted.agent, observed.StaleRead(got.key))
        self._inspect_versions(sim, noted.agent, got.key, got.versions)

    def _last_expired_delete(self, sim: QuorumRun, key: str) -> int:
        """Return the time of the latest delete that an empty result can stand for, or 0."""
        (acknowledged,) = _table(sim, DELETED).get(position_of(key), (0,))
        has_expired = acknowledged <= sim.now - round(self.params.grace * SECOND)
        return max(_purged_delete(sim, key), acknowledged if has_expired else 0)

    @hears(notes.Wrote)
    def count_write(self, sim: QuorumRun, noted: Noted[notes.Wrote]) -> None:
        counters.WRITES.add(sim)
        position = position_of(noted.data.key)
        if noted.data.value is None:
            counters.DELETES.add(sim)
            deleted = _table(sim, DELETED)
            deleted[position] = max(deleted.get(position, ()), (noted.data.version.written_at,))
        self._count_completion(sim, noted.agent)
        acknowledged = _table(sim, ACKNOWLEDGED)
        times = sorted([*acknowledged.get(position, ()), noted.data.version.written_at])
        acknowledged[position] = tuple(times[-MAX_STALENESS:])

    @hears(notes.TimedOut)
    def count_failure(self, sim: QuorumRun, noted: Noted[notes.TimedOut]) -> None:
        counters.LATENCY.add(sim, _time_since_arrival(sim, noted.agent))
        (counters.FAILED_GETS if noted.data.call == "get" else counters.FAILED_WRITES).add(sim)
        counters.ACTIVE_AT.set(sim, sim.now)

    def _count_completion(self, sim: QuorumRun, client: int) -> None:
        latency = _time_since_arrival(sim, client)
        counters.LATENCY.add(sim, latency)
        counters.SUCCESS_LATENCY.add(sim, latency)
        counters.ACTIVE_AT.set(sim, sim.now)

    # Observers of nodes

    @hears(notes.Stored)
    def inspect_replica(self, sim: QuorumRun, noted: Noted[notes.Stored]) -> None:
        counters.CHANGES.add(sim)
        self._inspect_versions(sim, noted.agent, noted.data.key, noted.data.versions)

    @hears(notes.Purged, notes.Discarded)
    def remember_purge(self, sim: QuorumRun, noted: Noted[notes.Purged | notes.Discarded]) -> None:
        counters.CHANGES.add(sim)
        key, tombstones = noted.data.key, noted.data.tombstones
        _table(sim, PURGED)[position_of(key)] = (max(_purged_delete(sim, key), tombstones[-1].written_at),)
        clock = _purged_clock(sim, key)
        for tombstone in tombstones:
            for writer, count in tombstone.clock.items():
                clock[writer] = max(clock.get(writer, ()), (count,))

    @hears(notes.HintStored, notes.HandedOff, *FAULT_NOTES)
    def record_activity(self, sim: QuorumRun, noted: Noted) -> None:
        """Record an event after which the replicas may need time to converge."""
        counters.CHANGES.add(sim)
        counters.ACTIVE_AT.set(sim, sim.now)

    def _inspect_versions(self, sim: QuorumRun, agent: int, key: str, versions: Versions) -> None:
        """Look for siblings and deleted values among the `versions` that `agent` has stored or read."""
        if len(versions) > 1:
            self._count_siblings(sim, key, versions)
        if sim.meters.tables.get(PURGED):
            self._find_resurrection(sim, agent, key, versions)

    def _count_siblings(self, sim: QuorumRun, key: str, versions: Versions) -> None:
        """Count each version once that is found beside a newer, concurrent one."""
        counted = _table(sim, f"{COUNTED_SIBLINGS} {key}")
        new = [version for version in versions[:-1] if (version.written_at,) > counted.get(version.writer, ())]
        if new:
            counted.update({version.writer: (version.written_at,) for version in new})
            counters.SIBLINGS.add(sim, len(new))
            sim.note(None, observed.Conflict(key, format_versions(versions)))

    def _find_resurrection(self, sim: QuorumRun, agent: int, key: str, versions: Versions) -> None:
        """Note a value that a purged delete had superseded and that nothing can remove again, once for each delete."""
        position, undone = position_of(key), _table(sim, UNDONE)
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

    reads = counter(counters.READS, "gets that returned a result", row=Row("reads", place=1))
    stale_reads = counter(
        counters.STALE_READS,
        "gets whose result was older than a write acknowledged before they began",
        row=Row("stale reads", place=2),
    )
    siblings = counter(
        counters.SIBLINGS,
        "versions found beside a newer, concurrent one; k concurrent writes count k − 1",
        row=Row("conflicts", place=4),
    )
    repaired = counter(
        notes.Repaired, "updates of a replica's key by read repair or anti-entropy", row=Row("keys repaired", place=5)
    )
    resurrected = counter(
        observed.Resurrected,
        "deletes that were undone because their tombstones had been purged",
        row=Row("resurrected", place=6),
    )
    unavailable = counter(
        counters.TIMEOUTS, "gets, puts and deletes that timed out without a quorum", row=Row("unavailable", place=3)
    )
    latency_p95 = percentile(
        counters.LATENCY.name,
        0.95,
        "95th percentile of the time from an operation's arrival at its client to its success or timeout",
        open_arrivals=open_arrivals,
        row=Row("latency p95", place=7),
    )
    writes = counter(counters.WRITES, "puts and deletes that were acknowledged", row=Row("writes"))
    deletes = counter(counters.DELETES, "deletes that were acknowledged", row=Row("deletes"))
    handoffs = counter(
        notes.HandedOff, "hinted or moved keys that were delivered to their replicas", row=Row("handoffs")
    )

    @metric(row=Row("divergent"))
    def divergent(self, sim: QuorumRun) -> int:
        """keys with a running replica that is not up to date"""
        return len(divergent_keys(sim))

    @metric(
        is_share=True,
        theory="C(n − w, r) / C(n, r)",
        recent=Ratio(_stale_and_all_reads),
        row=Row("stale rate", place=8),
    )
    def stale_rate(self, sim: QuorumRun) -> float | None:
        """stale reads as a share of the gets that began after a write to their key was acknowledged"""
        fresh = share_within(sim, 1)
        return None if fresh is None else 1 - fresh

    @metric(
        is_share=True,
        theory="P(at least r or w of n replicas are up)",
        recent=Ratio(_successes_and_attempts),
        row=Row("availability", place=9),
    )
    def availability(self, sim: QuorumRun) -> float | None:
        """share of the operations that succeeded"""
        succeeded, attempted = _successes_and_attempts(sim)
        return succeeded / attempted if attempted else None

    @metric(theory="√((nodes − 1) / (nodes × tokens + 1))", row=Row("imbalance"))
    def imbalance(self, sim: QuorumRun) -> float:
        """standard deviation of the nodes' shares of the ring, divided by their mean"""
        return current_ring(sim).imbalance
