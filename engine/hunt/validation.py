"""Validates a scenario's declarations for fault search. A typo in them would silently change what is searched."""

from __future__ import annotations

from collections.abc import Sequence

from engine.base.errors import ParameterError, ScenarioError
from engine.commands.selection import suggest
from engine.hunt.faults import KINDS
from engine.params import find_spec
from engine.scenario import Scenario


def check_declarations(scenario: type[Scenario]) -> None:
    """Raise ScenarioError or ParameterError if a declaration uses an unknown name."""
    for word in " ".join(scenario.unsafe).split():
        if "=" not in word:
            check_name(word, fault_names(scenario), f"{scenario.name}: unsafe has the unknown fault kind")
        else:
            _check_parameter(scenario, "unsafe", word.partition("=")[0])
    role_names = [role.name for role in scenario.roles]
    for role in scenario.hunt_roles if role_names else ():
        check_name(role, role_names, f"{scenario.name}: hunt_roles has the unknown role")
    for role, limit in scenario.max_byzantine.items():
        if role_names:  # undeclared roles are only known during a run
            check_name(role, role_names, f"{scenario.name}: max_byzantine has the unknown role")
        if isinstance(limit, str) and not hasattr(scenario.Params, limit):  # the limit may also be a property
            _check_parameter(scenario, "max_byzantine", limit)
    for name in scenario.hunt_params:
        _check_parameter(scenario, "hunt_params", name)
    for text in scenario.hunt_variations:
        _check_parameter(scenario, "hunt_variations", text.partition("=")[0])


def _check_parameter(scenario: type[Scenario], declaration: str, name: str) -> None:
    """Raise ParameterError if `name` is not a parameter. The message names the `declaration` that uses it."""
    try:
        find_spec(scenario.Params, name, scenario.name)
    except ParameterError as error:
        raise ParameterError(f"{declaration} is invalid: {error}") from None


def fault_names(scenario: type[Scenario]) -> list[str]:
    """Return every name that `--faults` accepts: fault kinds, scenario commands and misbehaviours."""
    return [*KINDS, *(spec.name for spec in scenario.commands), *(mode.name for mode in scenario.misbehaviours)]


def check_name(name: str, known: Sequence[str], message: str) -> None:
    """Raise ScenarioError with `message` and a suggestion, if `name` is neither empty nor `known`."""
    if name and name not in known:
        hint = suggest(name, known) or f"; choose from {', '.join(known)}"
        raise ScenarioError(f"{message} {name!r}{hint}")
