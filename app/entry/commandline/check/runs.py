"""Checks of runs without faults: with the given parameters, on each topology, and at extreme sizes."""

from collections.abc import Sequence
from typing import Any

from app.entry.commandline.check.subject import MAX_EVENTS, Problem, Subject, problem_of
from engine.base.errors import ParameterError, ScenarioError
from engine.declarations.authoring.mistakes import hooks_taken_by_messages
from engine.declarations.params import specs
from engine.runtime.liveness.hangs import unexplained_hang
from engine.runtime.topology.topology import TOPOLOGIES

SIZE_FACTOR = 100


def check_fault_free_run(subject: Subject) -> Problem | None:
    """Check that a run without faults has events, raises no exception, violates no invariant and does not hang."""
    sim = subject.start_run()
    sim.finish(events=MAX_EVENTS)
    for kind in dict.fromkeys(map(type, sim.agents)):
        subject.warnings.update(hooks_taken_by_messages(kind))
    if not sim.events:
        return Problem("the run has no events: no agent sends a message or sets a timer when it starts", sim.seed)
    if problem := problem_of(sim, subject):
        return problem
    return Problem(hang, sim.seed, dict(subject.params)) if (hang := unexplained_hang(sim)) else None


def check_topologies(subject: Subject) -> Problem | None:
    """Check the scenario on every topology that it accepts."""
    return _check_variants(subject, [{"topology": topology} for topology in TOPOLOGIES])


def check_sizes(subject: Subject) -> Problem | None:
    """Check the scenario with the minimum number of agents, and with 100 times the default or else the maximum."""
    return _check_variants(subject, extreme_sizes(subject))


def extreme_sizes(subject: Subject) -> list[dict[str, Any]]:
    """Return a small and a large setting of each parameter that determines the number of agents."""
    variants = []
    for spec in specs(subject.kind.Params):
        if spec.type == "integer" and _sets_agent_count(subject, spec.name, spec.default):
            scaled = SIZE_FACTOR * spec.default
            variants.append({spec.name: spec.low if spec.low is not None else 1})
            variants.append({spec.name: scaled if spec.high is None else min(int(spec.high), scaled)})
    return variants


def _check_variants(subject: Subject, variants: Sequence[dict[str, Any]]) -> Problem | None:
    for overrides in variants:
        try:
            sim = subject.start_run(**overrides)
        except ParameterError, ScenarioError:
            continue  # The scenario may reject these parameters with an error message.
        sim.finish(events=MAX_EVENTS)
        if problem := problem_of(sim, subject, overrides):
            return problem
    return None


def _sets_agent_count(subject: Subject, parameter: str, default: int) -> bool:
    """Return whether `parameter` determines the number of agents."""
    try:
        fewer, more = (len(subject.start_run(**{parameter: value}).agents) for value in (default, default + 1))
    except ParameterError, ScenarioError:
        return False
    return fewer != more
