"""Questions to a graph: patterns, who can do a task, and what would fail with an agent.

The subject of `T needs C` is a task. It is matched if one provider `can` do all that it needs, and is not down.

A task fails with its last provider, and `x depends-on y` makes `x` fail with `y`. `impact a1 a3` asks `a1` what would
fail with `a3`. The Agents pane counts this for every agent.
"""

import re
from collections.abc import Collection, Iterable

from msgspec import Struct

from engine.base.errors import CommandError, abbreviate
from scenarios.knowledge.protocol.facts import ALIASES, CAN, DEPENDS_ON, NEEDS, TYPE, Fact
from scenarios.knowledge.protocol.reasoner import Reasoner

WILDCARDS = ("?", "*", "_")

_TERM = re.compile(r'"([^"]*)"|(\S+)')


class QueryResult(Struct, frozen=True):
    """A question that an agent has answered. `number` counts the questions of the whole run, and `time` is in µs."""

    number: int
    time: int
    agent: int
    question: str
    answers: tuple[str, ...]


def is_variable(term: str) -> bool:
    """Return whether `term` matches anything in a pattern."""
    return term in WILDCARDS or term.startswith("?")


def normalize(terms: Iterable[str]) -> Fact:
    """Return three terms that a user typed as a fact, with the RDF spellings replaced. Raises CommandError."""
    subject, relation, obj = [ALIASES.get(term, term) for term in terms]
    for term in (subject, relation, obj):
        if not term.strip() or not term.isprintable():
            raise CommandError(f"the term {abbreviate(term)!r} is empty or has a control character; use a plain word")
    return subject, TYPE if relation == "a" else relation, obj


def parse_pattern(text: str) -> Fact:
    """Return the three terms of a pattern such as `?x type robot`. Raises CommandError."""
    terms = [quoted or bare for quoted, bare in _TERM.findall(text)]
    if len(terms) != 3:
        raise CommandError(
            f"the pattern {abbreviate(text)!r} needs a subject, a relation and an object; "
            "write ?x for an unknown one, as in ?x can join"
        )
    return normalize(terms)


def match(graph: Reasoner, pattern: Fact) -> list[Fact]:
    """Return the facts that match `pattern`, sorted. A variable that occurs twice must match the same term."""
    candidates = graph.proofs if is_variable(pattern[1]) else graph.facts_with(pattern[1])
    return sorted([fact for fact in candidates if _matches(fact, pattern)])


def _matches(fact: Fact, pattern: Fact) -> bool:
    bindings: dict[str, str] = {}
    for term, wanted in zip(fact, pattern, strict=True):
        if wanted not in WILDCARDS and term != (bindings.setdefault(wanted, term) if is_variable(wanted) else wanted):
            return False
    return True


def providers(graph: Reasoner) -> dict[str, list[str]]:
    """Return each task with those who can do all that it needs. Both are sorted by name."""
    result = {}
    for task in sorted({fact[0] for fact in graph.facts_with(NEEDS)}):
        first, *others = [graph.subjects(CAN, capability) for capability in graph.objects(task, NEEDS)]
        result[task] = sorted([name for name in first if all(name in able for able in others)])
    return result


def impact(graph: Reasoner, failing: Collection[str]) -> list[str]:
    """Return what would fail along with `failing`, sorted.

    Something fails if it depends on what has failed, or if it is a task and its last provider has failed.
    """
    tasks = providers(graph)
    failed = set(failing)
    latest = set(failing)
    while latest:
        latest = {dependent for name in latest for dependent in graph.subjects(DEPENDS_ON, name)}
        latest |= {task for task, able in tasks.items() if able and failed.issuperset(able)}
        latest -= failed
        failed |= latest
    return sorted(failed.difference(failing))
