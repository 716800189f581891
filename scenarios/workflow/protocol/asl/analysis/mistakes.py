"""Warns about paths and comparisons that no data can satisfy, and collects the warnings of `invented.py`."""

from collections.abc import Iterator
from functools import lru_cache

from engine.base.plural import abbreviate_list
from scenarios.workflow.protocol.asl.analysis.advice import follow
from scenarios.workflow.protocol.asl.analysis.flow import Analysis
from scenarios.workflow.protocol.asl.analysis.invented import InventedFields, context_advice
from scenarios.workflow.protocol.asl.analysis.scope import Compared, Findings, Read
from scenarios.workflow.protocol.asl.analysis.slots import NotInResult, Slot
from scenarios.workflow.protocol.asl.analysis.symbols import Symbol, leaves, why_absent
from scenarios.workflow.protocol.asl.aws.shapes import type_of
from scenarios.workflow.protocol.asl.compiler import Definition
from scenarios.workflow.protocol.asl.errors import Problem
from scenarios.workflow.protocol.asl.paths import Path
from scenarios.workflow.protocol.asl.spelling import closest

MAX_LISTED_VALUES = 10


@lru_cache(maxsize=32)
def data_warnings(definition: Definition, supplied: frozenset[str] = frozenset()) -> tuple[Problem, ...]:
    """Return the warnings about the data of `definition`. `supplied` has the mocked states, and INPUT if it is set."""
    analysis = Analysis(definition, {})
    findings = analysis.findings
    found = [
        *InventedFields(analysis, supplied).suspects(),
        *_impossible_paths(findings),
        *_impossible_comparisons(findings),
    ]
    first_problems = {(read.state, str(read)): problem for read, problem in reversed(found)}
    return tuple(
        sorted([definition.problem_in(state, f"{read} {problem}") for (state, read), problem in first_problems.items()])
    )


def _impossible_paths(findings: Findings) -> Iterator[tuple[Read, str]]:
    tested = {(read.state, read.path) for read in findings.reads.values() if read.is_optional}
    reported: set[Symbol] = set()  # a missing value is reported where it is first read, not wherever it is passed on
    for key, read in findings.reads.items():
        value = read.value
        if isinstance(key, Path) and not why_absent(value):
            value = follow(findings.scopes[key].root(key.root), key.keys)
        origins = leaves(value)
        if (read.state, read.path) in tested and not all(isinstance(origin, NotInResult) for origin in origins):
            continue
        if (reason := why_absent(value)) and not reported.issuperset(origins):
            reported.update(origins)
            advice = context_advice(read.path)
            yield read, f"never selects anything: {reason}{advice and f'; {advice}'}"


def _impossible_comparisons(findings: Findings) -> Iterator[tuple[Read, str]]:
    for compared in findings.comparisons.values():
        problems = [_mismatch(leaf, compared) if isinstance(leaf, Slot) else "" for leaf in leaves(compared.read.value)]
        if all(problems):
            yield compared.read, problems[0]


def _mismatch(slot: Slot, compared: Compared) -> str:
    """Return why `slot` never has the value that it is compared with, or an empty string."""
    other, enum = compared.other, slot.shape.enum
    if not slot.shape.admits(other):
        return f"is compared with {type_of(other)}, and never matches: {slot.describe_type()}"
    if not compared.is_exact or slot.shape.allows(other):
        return ""
    similar = closest(other, enum)
    hint = f"did you mean {similar!r}?" if similar else f"it lists {abbreviate_list(enum, MAX_LISTED_VALUES)}"
    return f"is compared with {other!r}, which the API does not list; {hint}"
