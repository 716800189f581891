"""Which parameters a form lists first, and which it folds away."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from app.runs.live.seed_spec import SEED
from engine.base.errors import SwarmscopeError
from engine.declarations.authoring.validation import check_population
from engine.declarations.ignored_params import ignored_names
from engine.declarations.params import NetworkParams, ParamSpec, read_params, read_value, specs
from engine.runtime.topology.placement import overridden_params, size_parameters
from scenarios.presets import with_changes

if TYPE_CHECKING:
    from engine.declarations.scenario import Scenario


class FormParameters:
    """The seed and the parameters of the scenario `kind`, in a form that starts with `params` and `seed`."""

    def __init__(self, kind: type[Scenario], params: Mapping[str, Any], seed: int | None) -> None:
        self.kind = kind
        self._params = params
        try:
            self.size_names = size_parameters(kind, params)
        except SwarmscopeError:  # a saved run may have values that the scenario rejects
            self.size_names = []
        first = [SEED.name, *self.size_names]
        defaults = {**params, SEED.name: "" if seed is None else seed}
        every = [_with_default(spec, defaults) for spec in (SEED, *specs(kind.Params))]
        self.specs = sorted(every, key=lambda spec: first.index(spec.name) if spec.name in first else len(first))
        """The seed, the parameters that set the size, and then the others, each with its initial value as default."""

    def values(self, texts: Mapping[str, str]) -> dict[str, Any]:
        """Return the parameters, without the seed, after the user has typed `texts`. They may be invalid."""
        return with_changes(self.kind, self._params, {name: text for name, text in texts.items() if name != SEED.name})

    def sizes_near(self, spec: ParamSpec, role: str, count: int) -> dict[int, int]:
        """Return the number of agents with `role` for the two values of `spec` that come closest to `count` of them.

        The result is empty if `spec` does not set that number, or if the scenario rejects a value on the way.
        """

        def agents_at(value: int) -> int:
            scenario = self.kind(read_params(self.kind.Params, self.values({spec.name: str(value)}), self.kind.name))
            return [one for _, one in check_population(scenario)].count(role)

        if spec.name not in self.size_names or spec.low is None or spec.high is None:
            return {}
        values = range(int(spec.low), int(min(spec.high, max(count, spec.low + 1))) + 1)
        try:
            above = min(max(1, bisect_left(values, count, key=agents_at)), len(values) - 1)
            sizes = {value: agents_at(value) for value in values[above - 1 : above + 1]}
        except SwarmscopeError:
            return {}
        return sizes if len(set(sizes.values())) > 1 else {}

    def without_effect(self, texts: Mapping[str, str]) -> set[str] | None:
        """Return the parameters that have no effect after the user has typed `texts`, or None if a value is invalid."""
        params = self.values(texts)
        try:
            values = read_params(self.kind.Params, params, self.kind.name)
            overridden = overridden_params(self.kind, params)
        except SwarmscopeError:
            return None
        return {*overridden, *(ignored_names(values) if isinstance(values, NetworkParams) else ())}


def _with_default(spec: ParamSpec, defaults: Mapping[str, Any]) -> ParamSpec:
    """Return `spec` with its value in `defaults`, in a form that its field can show.

    A saved run stores yes/no values as text, and may have a choice that the scenario does not offer.
    """
    if spec.name not in defaults:
        return spec
    value = defaults[spec.name]
    try:
        return replace(spec, default=read_value(spec, value) if spec.type in ("yes/no", "choice") else value)
    except SwarmscopeError:
        return spec
