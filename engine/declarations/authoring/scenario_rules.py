"""Conditions that some members of `Scenario` must meet besides their type.

A value that fails its condition declares nothing, and remains the author's own. For example, `switchable = ("left",
"right")` names no parameter. A misspelt name, or an unknown one beside a known one, is an error.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator
from difflib import get_close_matches
from typing import TYPE_CHECKING

from engine.declarations import compat
from engine.declarations.authoring.members import is_built_in
from engine.declarations.authoring.overrides import (
    collisions_of,
    declared_by,
    ignore_definition,
    is_overridden,
)

if TYPE_CHECKING:
    from engine.declarations.scenario import Scenario


def ignore_invalid_declarations(kind: type[Scenario]) -> None:
    """Make Swarmscope ignore each attribute of the author's class `kind` that fails its condition."""
    for name, reason in () if is_built_in(kind.__module__) else _invalid_declarations(kind):
        owner = next(base for base in kind.__mro__ if name in vars(base))
        if name not in collisions_of(kind) and not is_built_in(owner.__module__):
            ignore_definition(kind, name, reason)


def without_member(kind: type[Scenario], name: str, reason: str) -> type[Scenario]:
    """Return a subclass of the author's class `kind` in which Swarmscope ignores the member `name`."""
    subclass = type(kind.__name__, (kind,), {"__module__": kind.__module__, "__doc__": kind.__doc__})
    ignore_definition(subclass, name, reason)
    return subclass


def invalid_computed_goal(scenario: Scenario) -> list[str]:
    """Return the problem of a `goal` that only the instance `scenario` has, if it fails its condition."""
    kind = type(scenario)
    invalid = () if is_built_in(kind.__module__) else _unreachable_goal(kind, declared_by(scenario).goal)
    return [f"{kind.__name__}.{name} is invalid: {reason}" for name, reason in invalid]


def _invalid_declarations(kind: type[Scenario]) -> Iterator[tuple[str, str]]:
    """Yield the name of each member whose value fails its condition, and the reason."""
    if not is_overridden(kind, "list_sides"):
        yield "side_labels", "it labels the runs of list_sides(), which the class does not define"
    if not is_overridden(kind, "side_labels"):
        yield "list_sides", "it lists the runs that side_labels names, which the class does not set"
    declared = declared_by(kind)
    yield from _unreachable_goal(kind, declared.goal)
    for name in ("default_speed", "rate_window"):
        if isinstance(value := getattr(declared, name), (int, float)) and not 0 < value < float("inf"):
            yield name, f"it must be a number above 0, not {value}"
    parameters = [*dir(kind.Params), *getattr(declared_by(kind.Params), "renamed_params", ())]
    for name, texts in (
        ("hunt_params", declared.hunt_params),
        ("hunt_variations", declared.hunt_variations),
        ("presets", [parameter for values in declared.presets.values() for parameter in values]),
        ("size_params", declared.size_params),
        ("switchable", declared.switchable),
    ):
        yield from _unknown_names(name, texts, "parameters", parameters)
    yield from _unknown_roles(kind, [role.name for role in declared.roles])


def _unreachable_goal(kind: type[Scenario], goal: str) -> Iterator[tuple[str, str]]:
    has_liveness = any(getattr(spec, "kind", "") == "liveness" for spec in kind.invariants)
    if goal and not has_liveness and not compat.overrides(kind, "over"):
        yield "goal", "it needs at least one @liveness invariant"


def _unknown_roles(kind: type[Scenario], roles: Collection[str]) -> Iterator[tuple[str, str]]:
    for name in ("hunt_roles", "max_byzantine") if roles else ():
        yield from _unknown_names(name, getattr(declared_by(kind), name), "roles", roles)


def _unknown_names(member: str, texts: Iterable[str], what: str, known: Collection[str]) -> Iterator[tuple[str, str]]:
    """Yield `member` with a reason if there are `texts`, and no word in them is `known` or nearly so."""
    words = [word for text in texts for word in re.split("[ =]", text)]
    if words and not any(get_close_matches(word, known, cutoff=0.7) for word in words):
        yield member, f"it must name {what}, and {words[0]!r} is not one"
