"""Presets: named sets of parameter values, declared in `Scenario.presets`, and the lookup of experiments.

A preset is resolved before a run is launched, so recordings and sweeps store plain parameters.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from engine.base.errors import ParameterError, ScenarioError, abbreviate
from engine.declarations.authoring.overrides import declared_by

if TYPE_CHECKING:
    from engine.declarations.decorators import Experiment
    from engine.declarations.scenario import Scenario

DEMO = "demo"
"""The preset that the menu and a plain `play SCENARIO` use."""


def presets_of(kind: type[Scenario]) -> dict[str, Mapping[str, Any]]:
    """Return the presets of a scenario by name. If it declares no `demo` preset, `demo` is its default parameters."""
    return {DEMO: {}, **declared_by(kind).presets}


def with_preset(kind: type[Scenario], preset: str | None, params: Mapping[str, Any]) -> dict[str, Any]:
    """Return the values of `preset`, overridden by `params`. With `preset=None`, return a copy of `params`.

    Raises ParameterError if the scenario has no preset of that name.
    """
    if preset is None:
        return dict(params)
    known = presets_of(kind)
    if not isinstance(preset, str) or preset not in known:
        raise ParameterError(f"{kind.name} has no preset {preset!r:.60}; available presets: {', '.join(known)}")
    return {**known[preset], **params}


def find_experiment(kind: type[Scenario], name: str, *, must_be_tutorial: bool = False) -> Experiment:
    """Return the experiment `name` of a scenario. A tutorial is an experiment with steps. Raises ScenarioError."""
    from engine.base.commands.selection import suggest

    known = {one.name: one for one in kind.experiments if one.steps or not must_be_tutorial}
    if name not in known:
        noun = "tutorial" if must_be_tutorial else "experiment"
        hint = suggest(name, known) or f"; it has {', '.join(known) or 'none'}"
        raise ScenarioError(f"{kind.name} has no {noun} {abbreviate(name)!r}{hint}")
    return known[name]
