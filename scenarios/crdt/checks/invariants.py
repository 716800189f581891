"""The invariants of the CRDT scenario. Strong convergence and eventual delivery make up strong eventual consistency."""

from collections.abc import Iterator
from typing import Any

from engine.base.errors import abbreviate
from engine.declarations.agent import Agent
from engine.declarations.decorators import durability, liveness, safety
from engine.declarations.scenario import Scenario
from engine.declarations.work import Harm, Work
from engine.runtime.observers.invariants import NOT_CHECKED
from engine.runtime.trace.trace import Noted
from scenarios.common.version_vectors import count_missing
from scenarios.crdt.checks.specification import Specification
from scenarios.crdt.protocol import notes
from scenarios.crdt.protocol.clocks import ahead_of, includes
from scenarios.crdt.protocol.datatypes.base import format_set
from scenarios.crdt.protocol.params import CrdtParams
from scenarios.crdt.protocol.replica import Replica
from scenarios.crdt.queries import counters
from scenarios.crdt.queries.cluster import replica_of, replicas_of
from scenarios.crdt.queries.history import history_of
from scenarios.crdt.queries.run import CrdtRun


def measure_work(sim: CrdtRun) -> Work:
    """Count the updates that replicas have received from others, and those that running replicas still lack."""
    done = sum([count for one in replicas_of(sim) for origin, count in one.clock.items() if origin != one.id])
    waiting = count_missing([replica.clock for replica in sim.alive(Replica)])
    harms = (Harm("update", "lost", counters.LOST_UPDATES.value(sim)),)
    return Work("update", "received", done, waiting, 4 * sim.params.interval, harms, is_broadcast=True)


class CrdtInvariants(Scenario):
    """The guarantees of every data type, with every kind of synchronization."""

    params: CrdtParams

    @safety(notes.Updated, notes.Merged)
    def strong_convergence(
        self, sim: CrdtRun, noted: Noted[notes.Updated | notes.Merged], memory: dict[Any, Any]
    ) -> str:
        """Replicas that have the same updates have the same value."""
        replica = replica_of(sim, noted.agent)
        for other in replicas_of(sim):
            if other.value != replica.value and other.clock == replica.clock:
                return (
                    f"{replica.name} and {other.name} have the same updates, but the values "
                    f"“{abbreviate(replica.value)}” and “{abbreviate(other.value)}”"
                )
        return ""

    @safety(notes.Merged)
    def causal_delivery(self, sim: CrdtRun, noted: Noted[notes.Merged], memory: dict[Any, Any]) -> str:
        """A replica that has an update also has all updates that happened before it."""
        replica, history = replica_of(sim, noted.agent), history_of(sim)
        for origin, number in replica.clock.items():
            if number <= noted.data.old_clock.get(origin, 0):
                continue
            update = history.updates.get((origin, number))
            if number > history.clock.get(origin, 0):
                return f"{replica.name} counts update {number} of {sim.name_of(origin)}, which was never made"
            if update is not None and not includes(replica.clock, update.clock):
                return f"{replica.name} has update {number} of {sim.names[origin]}, but not all updates before it"
        return ""

    @safety(notes.Updated)
    def unique_update_ids(self, sim: CrdtRun, noted: Noted[notes.Updated], memory: dict[Any, Any]) -> str:
        """A replica never gives two updates the same number, even after a restart."""
        replica = replica_of(sim, noted.agent)
        number = replica.clock[replica.id]
        if number <= memory.get(replica.id, 0):
            return f"{replica.name} has made two updates with the number {number}"
        memory[replica.id] = number
        return ""

    @safety(notes.Updated, notes.Merged)
    def correct_value(self, sim: CrdtRun, noted: Noted[notes.Updated | notes.Merged], memory: dict[Any, Any]) -> str:
        """While all replicas are honest, one that has all updates has the value that its data type specifies."""
        replica, history = replica_of(sim, noted.agent), history_of(sim)
        if not memory:
            memory["specification"] = Specification(self.params.type)
        if isinstance(noted.data, notes.Updated):
            memory["specification"].record(history.updates[replica.id, replica.clock[replica.id]])
            memory["expected"] = None
        if replica.clock != history.clock or sim.lifecycle.misbehaved:
            return NOT_CHECKED
        if memory.get("expected") is None:
            memory["expected"] = memory["specification"].values()
        if replica.payload.values() == memory["expected"]:
            return ""
        expected = abbreviate(format_set(memory["expected"]))
        return f"{replica.name} has all updates, but the value “{abbreviate(replica.value)}” instead of {expected}"

    @durability
    def state_is_durable(self, sim: CrdtRun, agent: Agent) -> Iterator[str]:
        """A replica keeps its updates and its value in a crash."""
        assert isinstance(agent, Replica)
        for origin, number in agent.clock.items():
            yield f"update {number} of {sim.name_of(origin)}"
        yield f"its value “{abbreviate(agent.payload.text())}”"

    @liveness(work=measure_work)
    def eventual_delivery(self, sim: CrdtRun) -> str:
        """An update at one running replica eventually reaches all running replicas."""
        running = sim.alive(Replica)
        for replica in running[1:]:
            if replica.clock != running[0].clock:
                behind, ahead = (
                    (replica, running[0]) if ahead_of(running[0].clock, replica.clock) else (running[0], replica)
                )
                return f"{behind.name} lacks updates that {ahead.name} has"
        return ""
