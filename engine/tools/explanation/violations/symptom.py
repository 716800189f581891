"""The things that can be explained: a violated or overdue invariant, and an exception."""

from msgspec import Struct

from engine.checkers.checker import Anomaly
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.simulation import Simulation


class Symptom(Struct, frozen=True):
    """A failure that was detected at `time` (µs), during or after the event `index`.

    An overdue invariant is unrelated to that event. `invariant` is empty for an exception.
    """

    title: str
    detail: str
    index: int
    time: int
    invariant: str = ""
    is_overdue: bool = False


def violated(sim: Simulation, invariant: str) -> Symptom:
    """Return the first violation of the safety `invariant`."""
    violation = sim.invariant_checker.broken[invariant]
    return Symptom(f"invariant {invariant} is violated", violation.detail, violation.index, violation.time, invariant)


def symptom_of(sim: Simulation, invariant: str) -> Symptom | None:
    """Return the violation of `invariant`, or what it still lacks if it is a liveness invariant, or None."""
    if invariant in sim.invariant_checker.broken:
        return violated(sim, invariant)
    if anomaly := anomaly_of(sim, invariant):
        detail = anomaly.describe(sim.name_of)
        return Symptom(f"invariant {invariant} is violated", detail, sim.events, sim.now, invariant)
    if detail := sim.invariant_checker.unmet_liveness().get(invariant, ""):
        title = f"invariant {invariant} is still pending"
        return Symptom(title, detail, sim.events, sim.now, invariant, is_overdue=True)
    return None


def symptom_at(sim: Simulation, index: int) -> Symptom | None:
    """Return the violation or the exception during the event `index`, if there was one."""
    for invariant, violation in sim.invariant_checker.broken.items():
        if violation.index == index:
            return violated(sim, invariant)
    for failure in sim.failures:
        if failure.event == index:
            return Symptom(f"{failure.agent or 'the scenario'} failed", failure.error, index, failure.time)
    return None


def anomaly_of(sim: Simulation, invariant: str) -> Anomaly | None:
    """Return the operation that violates the guarantee `invariant`, even if its checker still waits for another."""
    operations = sim.operations
    if invariant in operations.counterexamples:
        return operations.counterexamples[invariant].anomaly
    try:
        verdict = operations.checkers[invariant].verdict() if invariant in operations.checkers else ""
    except SCENARIO_ERRORS:  # from the user's model; the Invariants pane reports it
        return None
    return verdict if isinstance(verdict, Anomaly) else None


def is_present(sim: Simulation, symptom: Symptom) -> bool:
    """Return whether `sim` violates the invariant of `symptom`, or has raised an exception of the same type."""
    if symptom.invariant:
        return symptom_of(sim, symptom.invariant) is not None
    error_type = symptom.detail.partition(":")[0]
    return any(failure.error.partition(":")[0] == error_type for failure in sim.failures)
