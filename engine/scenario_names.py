"""Recognizes a scenario's own attribute that has both the name and the type of a later member of `Scenario`.

Such an attribute makes no sense as a declaration: for example, `switchable = ("left", "right")` names no parameter. One
that nearly makes sense has a typo, which engine/validation.py or engine/hunt/validation.py reports as an error.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator
from difflib import get_close_matches
from inspect import getattr_static
from typing import TYPE_CHECKING

from engine import compat
from engine.overrides import is_built_in
from engine.shared_names import SharedName, effective_definition, own_definition, share_name

if TYPE_CHECKING:
    from engine.scenario import Scenario


def share_meaningless_declarations(kind: type[Scenario]) -> None:
    """Make Swarmscope ignore each attribute of the class `kind` that makes no sense as a declaration."""
    _share(kind, _meaningless_declarations(kind))


def share_unknown_roles(kind: type[Scenario], roles: Collection[str]) -> None:
    """Make Swarmscope ignore each attribute of the class `kind` that must name some of `roles` and names none."""
    _share(kind, _unknown_roles(kind, roles))


def _share(kind: type[Scenario], reasons: Iterator[tuple[str, str]]) -> None:
    if is_built_in(kind.__module__):
        return
    for name, reason in reasons:
        definition = getattr_static(kind, name)
        is_ignored = isinstance(definition, SharedName) and definition.reason
        if not is_ignored and _is_set_by_user(kind, name):
            share_name(kind, name, own_definition(definition), reason)


def _meaningless_declarations(kind: type[Scenario]) -> Iterator[tuple[str, str]]:
    """Yield the name of each member whose value makes no sense, and the reason."""
    if not _is_overridden(kind, "list_sides"):
        yield "side_labels", "it labels the runs of list_sides(), which the class does not define"
    if not _is_overridden(kind, "side_labels"):
        yield "list_sides", "it lists the runs that side_labels names, which the class does not set"
    if kind.goal and not compat.overrides(kind, "over") and not _has_liveness(kind):
        yield "goal", "it needs at least one @liveness invariant"
    for name in ("default_speed", "rate_window"):
        if isinstance(value := getattr(kind, name), (int, float)) and not 0 < value < float("inf"):
            yield name, f"it must be a number above 0, not {value}"
    parameters = [*dir(kind.Params), *(kind.Params.renamed_params if hasattr(kind.Params, "renamed_params") else ())]
    for name, words in (
        ("hunt_params", kind.hunt_params),
        ("hunt_variations", kind.hunt_variations),
        ("presets", [parameter for values in kind.presets.values() for parameter in values]),
        ("size_params", kind.size_params),
        ("switchable", kind.switchable),
    ):
        if _names_none_of(words, parameters):
            yield name, f"it must name parameters, and {next(iter(words))!r} is not one"
    yield from _unknown_roles(kind, [role.name for role in kind.roles])


def _unknown_roles(kind: type[Scenario], roles: Collection[str]) -> Iterator[tuple[str, str]]:
    for name, words in (("hunt_roles", kind.hunt_roles), ("max_byzantine", kind.max_byzantine)):
        if roles and _names_none_of(words, roles):
            yield name, f"it must name roles, and {next(iter(words))!r} is not one"


def _has_liveness(kind: type[Scenario]) -> bool:
    return any(getattr(spec, "kind", "") == "liveness" for spec in kind.invariants)


def _names_none_of(texts: Iterable[str], known: Collection[str]) -> bool:
    """Return whether there are `texts`, and no word in them is one of `known` or a near miss."""
    words = [word for text in texts for word in re.split("[ =]", text)]
    return bool(words) and not any(get_close_matches(word, known, cutoff=0.7) for word in words)


def _is_set_by_user(kind: type, name: str) -> bool:
    return not is_built_in(next(base for base in kind.__mro__ if name in vars(base)).__module__)


def _is_overridden(kind: type, name: str) -> bool:
    """Return whether Swarmscope uses another definition of `name` for the class `kind` than that of `Scenario`."""
    *_, default = (vars(base)[name] for base in kind.__mro__ if name in vars(base) and is_built_in(base.__module__))
    return effective_definition(kind, name) is not default
