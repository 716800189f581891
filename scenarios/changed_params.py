"""Describes the parameters of a run as a preset and the values that differ from it.

A recording stores only values, so the description is derived from them. It does not depend on how the run was started.
"""

from collections.abc import Collection, Mapping
from typing import Any, NamedTuple

from engine.base.errors import SwarmscopeError
from engine.declarations.params import NetworkParams, named_values, read_params, specs
from engine.declarations.scenario import Scenario
from scenarios.presets import DEFAULTS, DEMO, presets_of, with_preset


class ChangedParams(NamedTuple):
    """The arguments of `--preset` and `-p` that give a run its parameters. `preset` is empty if it has none."""

    preset: str
    changes: Mapping[str, Any]


def changes_from_defaults(kind: type[Scenario], params: Mapping[str, Any]) -> ChangedParams:
    """Return the arguments with which both `play` and `run` set `params`, and leave the others at their defaults.

    They name a preset only if `play` would otherwise start from a demo.
    """
    presets = presets_of(kind)
    if not presets[DEMO]:
        return ChangedParams("", params)
    restored = [name for name in presets[DEFAULTS] if name not in params]  # if the scenario declares this preset
    values = _read(kind, "", params) if restored else {}
    return ChangedParams(DEFAULTS, {**{name: values[name] for name in restored if name in values}, **params})


def changes_from_demo_or_defaults(kind: type[Scenario], params: Mapping[str, Any]) -> ChangedParams:
    """Return arguments as `changes_from_defaults` does, but name the demo if `params` set all that it sets."""
    demo = presets_of(kind)[DEMO]
    if not (demo and demo.keys() <= params.keys()):
        return changes_from_defaults(kind, params)
    changes = {name: value for name, value in params.items() if name not in demo or str(value) != str(demo[name])}
    return ChangedParams(DEMO, changes)


def find_changed_params(kind: type[Scenario], params: NetworkParams) -> ChangedParams:
    """Return the description of `params` with the fewest changes.

    Of two equally short ones, it has the preset, unless one of its changes only restores a default.
    """
    defaults = _read(kind, "", {})
    presets = [name for name in presets_of(kind) if _read(kind, name, {}) not in ({}, defaults)]
    values = named_values(params)

    def length(found: ChangedParams) -> tuple[int, int]:
        return len(found.changes), sum([value == defaults.get(name) for name, value in found.changes.items()])

    return min([ChangedParams(preset, _changes_from(kind, preset, values)) for preset in (*presets, "")], key=length)


def _changes_from(kind: type[Scenario], preset: str, values: Mapping[str, Any]) -> dict[str, Any]:
    """Return those of `values` that must be set on top of `preset`. The scenario derives the others."""

    def is_enough(names: Collection[str]) -> bool:
        return _read(kind, preset, {name: values[name] for name in names}) == values

    base = _read(kind, preset, {})
    every = [spec.name for spec in specs(kind.Params)]
    needed = [name for name in every if values[name] != base.get(name)]
    if not is_enough(needed) and is_enough(every):  # a default that was set, in place of a derived value
        needed = every
    for name in needed[::-1]:
        others = [other for other in needed if other != name]
        if is_enough(others):
            needed = others
    return {name: values[name] for name in needed}


def _read(kind: type[Scenario], preset: str, changes: Mapping[str, Any]) -> dict[str, Any]:
    """Return the value of every parameter, or no values if the scenario rejects the `preset` with these `changes`."""
    try:
        return named_values(read_params(kind.Params, with_preset(kind, preset or None, changes)))
    except SwarmscopeError:
        return {}
