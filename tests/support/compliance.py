"""Runs a simulation under the compliance monitor."""

from collections.abc import Iterator
from contextlib import suppress

from engine.base.duration import SECOND
from engine.base.errors import CommandError
from engine.runtime.events import KIND, MESSAGE, SENT, SOURCE, TARGET, TIME, Event, Kind
from engine.runtime.observers.compliance import ComplianceMonitor
from engine.simulation import Simulation

CHUNK_EVENTS = 500


def deliveries(sim: Simulation, until: float, events: int = 10**9) -> Iterator[Event]:
    """Run `sim` until the second `until` or for `events` events, and yield each delivery. Skip refused commands."""
    last = sim.events + events
    while sim.events < last and sim.now < round(until * SECOND):
        first = sim.events + 1
        with suppress(CommandError):
            sim.run(until, min(CHUNK_EVENTS, last - sim.events))
        for event in map(sim.trace.ring.at, range(first, sim.events + 1)):
            if event is not None and event[KIND] in (Kind.DELIVER, Kind.ENVELOPE):
                yield event


def check(monitor: ComplianceMonitor, event: Event) -> str | None:
    return monitor.check(event[SOURCE], event[TARGET], event[MESSAGE], time=event[TIME], sent=event[SENT])


def breaches(sim: Simulation, until: float, events: int = 10**9) -> list[str]:
    """Return what is reported by a monitor that sees every message, and by one that sees bursts of them."""
    complete, sampling = ComplianceMonitor(sim), ComplianceMonitor(sim)
    reports = []
    for number, event in enumerate(deliveries(sim, until, events)):
        reports.append(check(complete, event))
        if number % 50 == 0:
            sampling.skip()
        elif number % 50 == 20:
            sampling.resume(event[TIME])
        elif number % 50 > 20:
            reports.append(check(sampling, event))
    return list(dict.fromkeys(filter(None, reports)))
