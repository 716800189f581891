"""Runs the generated cases of a definition for `swarmscope check`, and summarizes them."""

from collections.abc import Sequence
from typing import NamedTuple

from engine.runtime.observers.evidence import Evidence, InvariantUse, Use
from scenarios.workflow.protocol.asl.analysis.advice import filter_hint
from scenarios.workflow.protocol.asl.errors import Problem
from scenarios.workflow.protocol.data import RunData, plan_of
from scenarios.workflow.protocol.generation.trials import Trial


class Review(NamedTuple):
    """The results of the generated cases of a definition."""

    evidence: Evidence
    errors: list[Problem]  # the first evaluation error of each field
    unreached: list[str]  # states
    unknown_shapes: list[str]  # the states that call an AWS action whose result is unknown


def review(data: RunData) -> Review:
    """Run all generated cases of `data`."""
    definition = data.definition
    trials = plan_of(data).run_cases()
    errors: dict[tuple[str, str], Problem] = {}
    for trial in trials:
        for (state, field), cause in trial.errors.items():
            if (state, field) not in errors:
                hint = filter_hint(definition, state, field)
                errors[state, field] = definition.problem_in(state, f"{cause} ({hint})" if hint else cause)
    reached = {feature for trial in trials for feature in trial.features}
    return Review(
        evidence=_evidence(trials),
        errors=sorted(errors.values()),
        unreached=[state for state in definition.states if state not in reached],
        unknown_shapes=[state for state in definition.states if data.has_unknown_shape(state)],
    )


def _evidence(trials: Sequence[Trial]) -> Evidence:
    """Return the evidence of `trials`. An operation is an execution. The cases run without agents or messages."""
    ended = sum([trial.has_ended for trial in trials])
    advice = "set input or mocks to data with which it ends sooner, or use run"
    return Evidence(
        runs=len(trials),
        invariants={"expressions-evaluate": InvariantUse("safety", Use.EXERCISED)},
        operations=ended,
        faults=frozenset(["task error" for trial in trials if trial.has_task_errors]),
        obstacle="" if ended else f"no generated case ended within {trials[0].max_steps:,} states; {advice}",
    )
