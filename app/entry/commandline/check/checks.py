"""The list of all checks, and the loop that runs them."""

from collections.abc import Callable, Iterator, Sequence

from msgspec import Struct

from app.base.recovery.watchdog import FatalStuckError, raise_if_stuck
from app.entry.commandline.check.determinism import (
    check_checkpoints,
    check_determinism,
    check_message_immutability,
    check_views,
)
from app.entry.commandline.check.faults import (
    FAULT_RUNS,
    check_faults,
    check_invariant_triggers,
    check_safety,
    invariants_on_notes,
)
from app.entry.commandline.check.runs import check_fault_free_run, check_sizes, check_topologies, extreme_sizes
from app.entry.commandline.check.subject import Problem, Subject
from app.entry.commandline.check.texts import (
    check_displays,
    check_guide,
    check_help_texts,
    check_responses,
    check_tutorials,
    guide_faults,
    tutorials_of,
)
from app.ui.guides.response_check import declared_responses
from engine.base.errors import SwarmscopeError
from engine.declarations.authoring.validation import errors_attributed_to
from engine.runtime.events import NOBODY, TARGET
from engine.simulation import Simulation

EVENT_TIMEOUT_S = 20.0  # Generous, so that a slow machine does not fail the check.


class Check(Struct, frozen=True):
    """A check: its name, the property that it tests (`promise`), and the function that looks for a problem.

    `examined` returns the things that the check tests, if a scenario can have none.
    """

    name: str
    promise: str
    find: Callable[[Subject], Problem | None]
    examined: Callable[[Subject], Sequence[object]] | None = None

    def applies_to(self, subject: Subject) -> bool:
        """Return whether the scenario has anything that could fail this check."""
        return self.examined is None or bool(self.examined(subject))


CHECKS = (
    Check("explained", "every declaration has help text", check_help_texts),
    Check(
        "undisturbed",
        "a run without faults raises no exception, violates no safety invariant and does not hang",
        check_fault_free_run,
    ),
    Check("repeatable", "the same seed gives the same run in every process", check_determinism),
    Check("checkpoints", "a run continues identically from a checkpoint", check_checkpoints),
    Check("looking", "displaying a run raises no exception and does not change the run", check_views),
    Check("displays", "the display of every message and agent names values that exist", check_displays),
    Check("messages", "messages are not modified after they are sent", check_message_immutability),
    Check("topologies", "the scenario runs on every topology that it accepts", check_topologies),
    Check(
        "sizes",
        "the scenario runs with the fewest agents that it accepts, and with the most, up to 100 times the default",
        check_sizes,
        extreme_sizes,
    ),
    Check("faults", "random faults cause no exception", check_faults),
    Check(
        "safety",
        f"{FAULT_RUNS} runs with random faults violate no safety invariant; hunt tries more",
        check_safety,
    ),
    Check("tours", "every tutorial can be completed", check_tutorials, tutorials_of),
    Check("guide", "every fault of the guide has its stated effect", check_guide, guide_faults),
    Check(
        "responses",
        "every stop of a response is reached by a fault, and fits the status line",
        check_responses,
        lambda subject: declared_responses(subject.kind),
    ),
    Check(
        "invariants",
        "every safety invariant listens for a note that occurs",
        check_invariant_triggers,
        invariants_on_notes,
    ),
)


def run_checks(subject: Subject, checks: Sequence[Check] | None = None) -> Iterator[tuple[Check, Problem | None]]:
    """Run `checks` (default: all) and yield each one with its problem, or None.

    An exception in scenario code counts as a problem. An infinite loop also ends the remaining checks.
    """
    for check in CHECKS if checks is None else checks:
        earlier_runs = list(subject.current_run)
        try:
            with raise_if_stuck(subject.progress_marker, FatalStuckError, EVENT_TIMEOUT_S):
                problem = _run_check(check, subject)
        except FatalStuckError:
            yield check, _describe_stuck_run(subject, earlier_runs)
            return
        yield check, problem


def _run_check(check: Check, subject: Subject) -> Problem | None:
    try:
        with errors_attributed_to(subject.kind, "its code"):
            return check.find(subject)
    except SwarmscopeError as error:
        return Problem(str(error), subject.seed, dict(subject.params))


def _describe_stuck_run(subject: Subject, earlier_runs: Sequence[Simulation]) -> Problem:
    """Describe the event at which the current run is stuck, unless it is among the `earlier_runs` of other checks."""
    for sim in [sim for sim in subject.current_run if sim not in earlier_runs]:
        event = sim.trace.ring.at(sim.events)
        if event is not None and event[TARGET] != NOBODY:
            description = f"{sim.names[event[TARGET]]} is stuck in event {sim.events}; look for an infinite loop"
            return Problem(description, sim.seed, dict(subject.params))
    return Problem("the scenario's code is stuck; look for an infinite loop", subject.seed, dict(subject.params))
