"""The invariants of the quorum scenario. The history checkers report which consistency guarantees held."""

from collections.abc import Iterator
from itertools import chain
from typing import Any

from engine.base.plural import abbreviate_list, plural
from engine.checkers.guarantees import linearizable, monotonic_reads, read_your_writes
from engine.declarations.agent import Agent
from engine.declarations.decorators import durability, liveness, safety
from engine.declarations.work import LONGEST_EXPONENTIAL, Harm, Work
from engine.runtime.observers.invariants import NOT_CHECKED, Unpromised
from engine.runtime.trace.trace import Noted
from scenarios.quorum.checks.metrics import QuorumMetrics, is_purged
from scenarios.quorum.protocol import notes
from scenarios.quorum.protocol.client import Client
from scenarios.quorum.protocol.node import Node
from scenarios.quorum.protocol.versions import Version, Versions, format_versions, live_values, reconcile
from scenarios.quorum.queries import counters, observed
from scenarios.quorum.queries.cluster import (
    current_ring,
    divergent_keys,
    lagging_keys,
    node_of,
    open_arrivals,
)
from scenarios.quorum.queries.run import QuorumRun


def _missed_predecessor(sim: QuorumRun, client: int, wrote: notes.Wrote, earlier: Versions, verb: str) -> str:
    """Describe the versions in `earlier` from which the client's write does not descend, if there are any."""
    version = wrote.version
    missed = tuple([one for one in earlier if not one.clock.is_before(version.clock)])
    if not missed:
        return ""
    write = f"{sim.names[client]} wrote {format_versions((version,))} to {wrote.key}"
    return f"{write}, which does not supersede {format_versions(missed)}, although it had {verb} that before"


def _has_strict_quorums(sim: QuorumRun) -> bool:
    """Return whether every quorum consists of honest replicas of its key, on a ring that has never changed."""
    return not sim.params.sloppy and sim.disturbed.keys().isdisjoint(("join", "leave", "byzantine"))


def _includes(versions: Versions, version: Version) -> bool:
    """Return whether `versions` has `version` or a later one that supersedes it."""
    return version in versions or any(
        one.descends_from(version) and one.written_at > version.written_at for one in versions
    )


def _missing_copies(sim: QuorumRun, key: str, versions: Versions, needed: int) -> str:
    """Describe one of `versions` that fewer than `needed` nodes store, unless a purged tombstone has deleted it."""
    for version in versions:
        copies = 0
        for node in current_ring(sim).preference_list(key):
            copies += _includes(node_of(sim, node).versions_of(key), version)
            if copies == needed:
                break
        if copies < needed and not is_purged(sim, key, version):
            return f"{format_versions((version,))} of {key} is stored on {plural(copies, 'node')}"
    return ""


def measure_work(sim: QuorumRun) -> Work:
    """Count the operations that reached a quorum. A client whose operation times out has work until its load ends."""
    params, clients = sim.params, sim.alive(Client)
    waiting = sum([len(client.arrivals) for client in clients])
    has_work = any(client.has_work for client in clients)
    gap = LONGEST_EXPONENTIAL / params.rate if params.rate else 0
    done = counters.READS.value(sim) + counters.WRITES.value(sim)
    harms = (
        Harm("stale read", "returned", counters.STALE_READS.value(sim)),
        Harm("operation", "timed out", counters.TIMEOUTS.value(sim)),
    )
    return Work(
        "operation",
        "completed",
        done,
        waiting or (None if has_work else 0),
        gap,
        harms,
        delay=counters.LATENCY.name,
        interval=counters.SUCCESS_LATENCY.name,
        open_arrivals=open_arrivals,
        delay_labels=("latency with timeouts", "with timeouts", "latency"),
    )


class QuorumInvariants(QuorumMetrics):
    """The part of the scenario that checks a run."""

    invariants = (linearizable(), read_your_writes(), monotonic_reads())

    @safety(notes.Wrote)
    def monotonic_writes(self, sim: QuorumRun, noted: Noted[notes.Wrote], memory: dict[Any, Any]) -> str:
        """a client's writes take effect in the order in which it issued them"""
        session = noted.agent, noted.data.key
        previous, memory[session] = memory.get(session, ()), (noted.data.version,)
        return _missed_predecessor(sim, noted.agent, noted.data, previous, "written")

    @safety(notes.Got, notes.Wrote)
    def writes_follow_reads(self, sim: QuorumRun, noted: Noted[notes.Got | notes.Wrote], memory: dict[Any, Any]) -> str:
        """a client's write is ordered after the values it has read"""
        session = noted.agent, noted.data.key
        if isinstance(noted.data, notes.Got):
            memory[session] = reconcile(memory.get(session, ()), noted.data.versions)
            return NOT_CHECKED
        return _missed_predecessor(sim, noted.agent, noted.data, memory.get(session, ()), "read")

    @safety(observed.Resurrected)
    def no_resurrection(self, sim: QuorumRun, noted: Noted[observed.Resurrected], memory: dict[Any, Any]) -> str:
        """a deleted value does not come back after its tombstone has been purged"""
        return f"{sim.names[noted.agent]} has the deleted value {noted.data.value} of {noted.data.key} again"

    @safety(notes.Wrote, notes.HandedOff, notes.Repaired)
    def no_lost_writes(
        self, sim: QuorumRun, noted: Noted[notes.Wrote | notes.HandedOff | notes.Repaired], memory: dict[Any, Any]
    ) -> str:
        """an acknowledged write stays on w nodes until it is superseded, or on one if quorums are sloppy or the ring
        changes"""
        key = noted.data.key
        if isinstance(noted.data, notes.Wrote):
            memory[key] = reconcile(memory.get(key, ()), (noted.data.version,))
        needed = min(self.params.w, current_ring(sim).n) if _has_strict_quorums(sim) else 1
        if not (missing := _missing_copies(sim, key, memory.get(key, ()), needed)):
            return ""
        text = f"the acknowledged {missing}"
        return Unpromised(f"{text}; a node has left with its data") if sim.lifecycle.left else text

    @safety(notes.GetStarted, notes.Got)
    def quorums_overlap(
        self, sim: QuorumRun, noted: Noted[notes.GetStarted | notes.Got], memory: dict[Any, Any]
    ) -> str:
        """with strict quorums and r + w > n, a get returns every sibling that was acknowledged before it started; with
        read repair, r nodes store what it returns"""
        params, key = self.params, noted.data.key
        if isinstance(noted.data, notes.GetStarted):
            memory[noted.agent] = sim.invariant_checker.memory["no-lost-writes"].get(key, ())
            return NOT_CHECKED
        if params.r + params.w <= params.n or not _has_strict_quorums(sim):
            return NOT_CHECKED
        client, returned = sim.names[noted.agent], noted.data.versions
        for version in memory[noted.agent]:
            if not _includes(returned, version) and not is_purged(sim, key, version):
                return f"a get of {client} misses the acknowledged {format_versions((version,))} of {key}"
        if not params.read_repair or (returned == memory[noted.agent] and params.w >= params.r):
            return ""
        missing = _missing_copies(sim, key, returned, min(params.r, current_ring(sim).n))
        return missing and f"a get of {client} returns before its repair has ended: {missing}"

    @durability
    def state_is_durable(self, sim: QuorumRun, agent: Agent) -> Iterator[str]:
        """a node keeps its values and hints in a crash"""
        if isinstance(agent, Node):
            for key in dict.fromkeys(chain(agent.data, *agent.hints.values())):
                yield from [f"the value {value} of {key}" for value in live_values(agent.versions_of(key))]

    @liveness
    def replicas_converge(self, sim: QuorumRun) -> str:
        """the running replicas of each key eventually hold the same versions, including those in hints"""
        keys = lagging_keys(sim) if self.is_endless else divergent_keys(sim)
        return f"not all replicas of {abbreviate_list(keys)} are up to date" if keys else ""

    @liveness(work=measure_work)
    def operations_finish(self, sim: QuorumRun) -> str:
        """every running client eventually finishes its operations, unless the load is endless"""
        busy = [] if self.is_endless else [client.name for client in sim.alive(Client) if client.has_work]
        ended = plural(self.reads(sim) + self.writes(sim) + self.unavailable(sim), "operation")
        return f"unfinished operations at {abbreviate_list(busy)}, after {ended}" if busy else ""
