"""The scenario under test, the problems that it can have, and the judgement of one of its runs."""

from collections.abc import Mapping
from typing import Any

from msgspec import Struct

from engine.declarations.scenario import Scenario
from engine.runtime.observers.evidence import Evidence, evidence_of, undecided_invariants
from engine.simulation import Simulation
from scenarios.launch import launch

MAX_EVENTS = 4_000  # Per run.
FRAMES_PER_RUN = 8


class Problem(Struct, frozen=True):
    """The description of a failed check, with the seed, parameters and script that reproduce it."""

    description: str
    seed: int = 0
    params: dict[str, Any] = {}
    script: tuple[str, ...] = ()


class Subject(Struct, frozen=True):
    """The scenario under test: its name or path as typed, its class, and the parameters and seed to use."""

    name: str
    kind: type[Scenario]
    params: Mapping[str, Any]
    seed: int = 0
    current_run: list[Simulation] = []  # The current run, if there is one.
    judged_runs: list[Evidence] = []  # The runs in which a safety violation would have failed a check.
    warnings: dict[str, str] = {}  # The mistakes that fail no check, by the role, hook or placeholder that has each.

    @property
    def evidence(self) -> Evidence:
        """The evidence of the checks so far."""
        return sum(self.judged_runs, Evidence())

    def start_run(self, seed: int | None = None, **params: Any) -> Simulation:
        """Create a run, with `seed` and `params` overriding the subject's, and make it the current run."""
        self.current_run.clear()
        sim = launch(self.kind, {**self.params, **params}, self.seed if seed is None else seed, record=True)
        self.current_run.append(sim)
        return sim

    def progress_marker(self) -> object:
        """Return a value that changes while the current run advances. Without a run, it changes on every call."""
        return [(id(sim), sim.events) for sim in self.current_run] or object()


def problem_of(sim: Simulation, subject: Subject, overrides: Mapping[str, Any] | None = None) -> Problem | None:
    description = describe_first_exception(sim) if sim.failures else judge_safety(sim, subject)
    return Problem(description, sim.seed, {**subject.params, **(overrides or {})}) if description else None


def judge_safety(sim: Simulation, subject: Subject) -> str:
    """Add `sim` to the evidence. Describe its first violated safety invariant, or return an empty string."""
    invariants = sim.invariants()
    subject.judged_runs.append(evidence_of(sim, undecided_invariants(invariants)))
    for invariant in invariants:
        if invariant["kind"] == "safety" and invariant["holds"] is False:
            return f"the invariant {invariant['name']} is {invariant['detail']}"
    return ""


def describe_first_exception(sim: Simulation) -> str:
    first = sim.failures[0]
    return f"{first.agent or 'the scenario'} raises {first.error}, at event {first.event}"
