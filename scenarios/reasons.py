"""Finds the reasons with which a built-in scenario answers `w` and `W`."""

from __future__ import annotations

from functools import cache
from importlib import import_module
from importlib.util import find_spec

from engine.declarations.scenario import Scenario
from engine.tools.explanation.reasons.hooks import Reasons
from scenarios.registry import SCENARIOS, find


def reasons_of(scenario: Scenario) -> Reasons | None:
    """Return the reasons in the `why/` folder of `scenario`, or None.

    A subclass inherits none, because it may have changed the rules that they state.
    """
    is_built_in = scenario.name in SCENARIOS and type(scenario) is find(scenario.name)
    return _load(scenario.name) if is_built_in else None


@cache
def _load(name: str) -> Reasons | None:
    if find_spec(f"scenarios.{name}.why") is None:
        return None
    reasons: Reasons = import_module(f"scenarios.{name}.why.hooks").REASONS
    return reasons
