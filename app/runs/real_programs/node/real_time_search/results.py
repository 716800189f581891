"""The result of a test in real time, and whether the load of the machine may have caused its violation."""

import re
from typing import Any

from msgspec.structs import asdict, replace

from engine.simulation import Simulation
from engine.tools.hunt.trial import NO_CODE_RAISES, TrialOptions, TrialResult, Violation, safety_violation
from scenarios.real_programs.node.calibration import AVAILABLE
from scenarios.real_programs.node.invariants import violations

RESOURCE_ERROR = re.compile(
    r"killed by signal 9|out ?of ?memory|MemoryError|allocate memory|memory allocation|bad_alloc"
    r"|resource temporarily unavailable|too many open files|already in use|ADDRINUSE",
    re.IGNORECASE,
)
"""Matches the exit of a node that lacked memory, threads, files or a port. Linux sends signal 9 to free memory."""


class RealTimeResult(TrialResult, frozen=True):
    """A trial in real time. It cannot be repeated, so a failed one keeps its `transcript`.

    That is the list of commands that record what the programs did.
    """

    transcript: tuple[str, ...] = ()
    is_certain: bool = False
    """Whether the violation stands however slow the machine was: its check has no deadline and needs no resource."""
    is_late: bool = False
    was_shared: bool = False
    """Whether another test ran at the same time."""

    @property
    def needs_exclusive_run(self) -> bool:
        """Whether the violation counts only in a test that runs alone."""
        return self.violation is not None and _may_come_from_other_tests(self.violation)

    @property
    def is_doubtful(self) -> bool:
        """Whether there is a violation that the load of the machine may have caused."""
        if self.violation is None or self.is_certain:
            return False
        return self.is_late or (self.was_shared and self.needs_exclusive_run)


def real_time_result(result: TrialResult, sim: Simulation, options: TrialOptions) -> RealTimeResult:
    """Return the `result` of the test `sim`. A certain violation replaces one that load may have caused."""
    certain = _certain_violation(sim, options)
    violation = certain or result.violation
    if violation is None:
        return RealTimeResult(**asdict(result))
    script = tuple(sim.user_commands)
    transcript = tuple([text for text in sim.commands if text not in script])
    fields: dict[str, Any] = asdict(result) | {"violation": violation, "script": script}
    return RealTimeResult(**fields, transcript=transcript, is_certain=certain is not None)


def _certain_violation(sim: Simulation, options: TrialOptions) -> Violation | None:
    """Return the first violation in `sim` that neither a delay nor a lack of resources can explain."""
    with_deadline = [name for name, one in violations(sim).items() if one.has_deadline]
    options = replace(options, exempt=(*options.exempt, *with_deadline))
    while (violation := safety_violation(sim, options)) and _may_come_from_other_tests(violation):
        options = replace(options, exempt=(*options.exempt, violation.invariant))
    return violation


def _may_come_from_other_tests(violation: Violation) -> bool:
    """Small delays can add up to timeouts, and other clusters can take the memory or the port that a node needs."""
    if violation.invariant == "nodes-stay-up":
        return bool(RESOURCE_ERROR.search(violation.detail))
    return violation.invariant in (AVAILABLE, NO_CODE_RAISES)
