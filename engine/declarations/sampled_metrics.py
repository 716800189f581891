"""Decides which metrics a run samples: all of them, except those whose label in `metric_labels` is `Unsampled`."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from engine.declarations.authoring.overrides import declared_by
from engine.declarations.decorators import is_declared, method_named

if TYPE_CHECKING:
    from engine.declarations.scenario import Scenario
    from engine.simulation import Simulation


class Unsampled(str):
    """The label of a metric that is too slow to compute at every sample, or whose time series nothing needs.

    Its row has a chart only if the metric has a recent value. A metric in `foremost` is sampled despite this label.
    """

    __slots__ = ()


def measure_sampled(scenario: Scenario, sim: Simulation) -> dict[str, Any]:
    """Return the values of the sampled metrics by name, without computing the others."""
    owner, methods = sim.view_cache.get(measure_sampled, (None, None))
    if owner is not scenario:
        _, methods = sim.view_cache[measure_sampled] = scenario, _sampled_methods(scenario)
    if methods is None:
        return declared_by(scenario).measure(sim)
    return {name: method(sim) for name, method in methods.items()}


def _sampled_methods(scenario: Scenario) -> dict[str, Callable[[Simulation], Any]] | None:
    """Return the methods of the sampled metrics by name, or None if no label is `Unsampled`."""
    declared = declared_by(scenario)
    skipped = {name for name, label in declared.metric_labels.items() if isinstance(label, Unsampled)}
    if not skipped:
        return None
    skipped.difference_update(declared.foremost)
    names = [spec.name for spec in scenario.metrics if spec.name not in skipped]
    return {name: method for name in names if is_declared(method := method_named(scenario, name))}
