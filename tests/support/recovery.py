"""Probes that measure how well a run recovers from a fault.

Each probe takes a function that starts the run, and returns its findings by name. It starts a second run for comparison
only if the first looks suspicious. Times are seconds of watching at the scenario's default speed.
"""

import re
from collections import Counter, deque
from collections.abc import Callable, Hashable, Iterator
from statistics import fmean
from typing import Any

from engine.base.duration import SECOND
from engine.declarations.describe import kind_of
from engine.declarations.work import work_of
from engine.runtime.events import IN_FLIGHT, KIND, MESSAGE, SENT, TARGET
from engine.simulation import Simulation
from tests.support.demos import watch

type Start = Callable[[], Simulation]
type Findings = dict[str, str]

BACKLOG_FACTOR = 3
BACKLOG_MARGIN = 10
MESSAGES_PER_QUEUED_MESSAGE = 3
QUEUE_MARGIN = 10
TIMEOUT_FACTOR = 1.5
SLOW_SPELL_LATENCIES = 200
TIMEOUT_NAME = re.compile("timeout|window|backoff|interval|delay")


def backlog_under_loss(start: Start) -> Findings:
    """Find a backlog at 10% loss that far exceeds the one without loss."""
    lossy = _mean_backlog(start(), "10%")
    if lossy > BACKLOG_MARGIN and lossy > BACKLOG_FACTOR * (usual := _mean_backlog(start(), "0%")) + BACKLOG_MARGIN:
        return {"backlog": f"{lossy:.0f} units of work wait at 10% loss, and {usual:.0f} without loss"}
    return {}


def _mean_backlog(sim: Simulation, loss: str) -> float:
    """Return the mean of the waiting work from 60 to 120 s, or 0 if the scenario does not count it."""
    sim.apply(f"loss {loss}")
    if work_of(sim) is None:
        return 0
    watch(sim, 60)
    return fmean([_backlog(sim) or 0 for _ in _samples(sim, 60)])


def _backlog(sim: Simulation) -> int | None:
    work = work_of(sim)
    return None if work is None else work.waiting


def storms_after_a_thaw(start: Start) -> Findings:
    """Find the kinds of message that a thaw multiplies, compared with the end of a partition of the same length."""
    findings = {}
    for name in busiest_of_each_role(start()):
        frozen = _after_outage(start(), f"freeze {name}")
        queued = len(frozen.lifecycle.frozen_queues.get(frozen.ids[name], ()))
        if not queued:  # The protocol has removed the agent.
            continue
        limit = MESSAGES_PER_QUEUED_MESSAGE * (queued + QUEUE_MARGIN)
        sent = _sent_after(frozen, f"thaw {name}")
        if max(sent.values(), default=0) <= limit:
            continue
        excess = sent - _sent_after(_after_outage(start(), f"partition {name} | *"), "heal")
        for kind, count in excess.items():
            if count > limit:
                findings[kind] = f"{name} thaws with {queued} queued events, which causes {count} more messages"
    return findings


def busiest_of_each_role(sim: Simulation) -> list[str]:
    """Return the names of the agents that have had the most events in their roles after 10 s."""
    watch(sim, 10)
    events = Counter(event[TARGET] for event in sim.trace.ring)
    by_role = {agent.role: agent.name for agent in sorted(sim.alive(), key=lambda agent: events[agent.id])}
    return list(by_role.values())


def _after_outage(sim: Simulation, fault: str) -> Simulation:
    watch(sim, 10)
    sim.apply(fault)
    watch(sim, 40)
    return sim


def _sent_after(sim: Simulation, repair: str) -> Counter[str]:
    """Apply `repair`, and count the messages that are sent in the next 2 s, by kind."""
    repaired_at = sim.now
    end = sim.seconds + 2 * sim.scenario.default_speed
    sim.apply(repair)
    events = []
    while sim.now < round(end * SECOND):
        first = sim.events
        sim.run(until=end, events=sim.trace_capacity)
        events += sim.trace.ring.after(first)
    return Counter(
        kind_of(event[MESSAGE])
        for event in (*events, *sim.calendar)
        if event[KIND] in IN_FLIGHT and event[SENT] >= repaired_at
    )


def timeouts_after_a_slow_spell(start: Start) -> Findings:
    """Find the timeouts that stay long after a spell of ten times the latency."""
    sim = start()
    spell = SLOW_SPELL_LATENCIES * sim.params.latency
    sim.run(until=spell / 10)
    before = _timeouts(sim)
    if not before:
        return {}
    sim.apply(f"latency {round(10_000 * sim.params.latency)}ms")
    sim.run(until=sim.seconds + spell)
    sim.apply("latency default")
    sim.run(until=sim.seconds + 3 * spell)
    grown = {name: value for name, value in _timeouts(sim).items() if value > TIMEOUT_FACTOR * before.get(name, 0)}
    if not grown:
        return {}
    healthy = start()
    healthy.run(until=sim.seconds)
    usual = _timeouts(healthy)
    return {
        name: f"it is {value:g} after a slow spell, and {usual[name]:g} without one"
        for name, value in grown.items()
        if value > TIMEOUT_FACTOR * usual.get(name, value)
    }


def _timeouts(sim: Simulation) -> dict[str, float]:
    """Return the largest value of each positive attribute or property whose name suggests a timeout."""
    largest: dict[str, float] = {}
    for agent in sim.alive():
        for attribute in filter(TIMEOUT_NAME.search, dir(agent)):
            value = getattr(agent, attribute)
            if type(value) in (int, float) and value > 0:
                name = f"{agent.role}.{attribute}"
                largest[name] = max(value, largest.get(name, 0))
    return largest


def leftovers_after_loss(start: Start) -> Findings:
    """Find the collections that keep an entry long after a spell of loss, although they empty without loss."""
    stuck = _stuck_entries(start())
    never_empty = _never_empty(start()) if stuck else set()
    return {name: f"it keeps {entry!r:.80}" for name, entry in stuck.items() if name not in never_empty}


def _stuck_entries(sim: Simulation) -> dict[str, Hashable]:
    """Return an entry that stays from 50 to 80 s after 40% loss until 20 s, for each collection that has one."""
    stuck, *later = _entries_after(sim, "40%")
    for current in later:
        stuck = {key: kept for key, entries in stuck.items() if (kept := entries & current.get(key, set()))}
    return {name: min(entries, key=repr) for (_, name), entries in stuck.items()}


def _never_empty(sim: Simulation) -> set[str]:
    """Return the collections that some agent never empties from 50 to 80 s of a run without loss."""
    samples = _entries_after(sim, "0%")
    return {name for agent, name in samples[0] if all(sample.get((agent, name)) for sample in samples)}


def _entries_after(sim: Simulation, loss: str) -> list[dict[tuple[int, str], set[Hashable]]]:
    """Apply `loss` for 20 s, and return samples of the collections from 50 to 80 s."""
    sim.apply(f"loss {loss}")
    watch(sim, 20)
    sim.apply("loss 0%")
    watch(sim, 30)
    return [_entries(sim) for _ in _samples(sim, 30)]


def _entries(sim: Simulation) -> dict[tuple[int, str], set[Hashable]]:
    """Return the keys or items of each running agent's collections, by the agent's id and the attribute's name."""
    return {
        (agent.id, attribute): set(map(_identity, value))
        for agent in sim.alive()
        for attribute, value in agent.state().items()
        if type(value) in (dict, set, list, deque)
    }


def _identity(entry: Any) -> Hashable:
    try:
        hash(entry)
    except TypeError:
        return repr(entry)
    return entry


def _samples(sim: Simulation, seconds: int) -> Iterator[None]:
    """Run for `seconds`, and yield after every two."""
    for _ in range(seconds // 2):
        watch(sim, 2)
        yield
