"""The invariants that a run has violated."""

from typing import Literal

from engine.simulation import Simulation

Kind = Literal["safety", "liveness", "sometimes"]


def violations(sim: Simulation, kind: Kind | None = None, *, undecided: bool = False) -> dict[str, str]:
    """Return the detail of each violated invariant of `kind`, or of any kind, by name and in the scenario's order.

    A liveness or `sometimes` invariant counts while it is pending. With `undecided`, so does one that its checker
    gave up on, or that failed where the protocol does not guarantee it.
    """
    return {
        report["name"]: report["detail"]
        for report in sim.invariants()
        if (report["holds"] is False or (undecided and report["holds"] is None)) and kind in (None, report["kind"])
    }


def violated(sim: Simulation, kind: Kind | None = None, *, undecided: bool = False) -> list[str]:
    """Return the names of the `violations`."""
    return list(violations(sim, kind, undecided=undecided))
