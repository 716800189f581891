"""The parameter values that releases up to 2.0.0 used in place of those that were set.

Stored runs need them. The limits here are those of 2.0.0, and must not follow later changes to a scenario.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any

from engine.base.duration import SECOND, seconds
from engine.base.errors import SwarmscopeError
from engine.base.module_names import PREFIX
from engine.declarations.params import find_spec, named_values, read_params, read_value, specs
from engine.protocols.workload import LoadParams
from engine.runtime.topology.placement import count_agents, topology_sizes

if TYPE_CHECKING:
    from engine.declarations.scenario import Scenario

type Values = Mapping[str, Any]

POOL_BOUNDS = ("min_workers", "max_workers")


def _timeout(values: Values) -> Values:
    return {"timeout": max(values["timeout"], seconds(8 * round(values["latency"] * SECOND)))}


def _retained_blocks(values: Values) -> Values:
    return {"retain": values["retain"] and max(values["retain"], values["confirmations"])}


def _anti_entropy(values: Values) -> Values:
    return {"anti_entropy": values["anti_entropy"] and max(values["anti_entropy"], 0.001)}


def _node_latency(values: Values) -> Values:
    return {"latency": max(values["latency"], 0.0001)} if values["latency"] and values["revision"] > 1 else {}


def _voters(values: Values) -> Values:
    follows_weights = values["weights"] and values["voters"] == 25 and not values["profile"]
    return {"voters": values["weights"].count(",") + 1} if follows_weights else {}


def _pool_sizes(values: Values) -> Values:
    low, high, teams = values["min_workers"], values["max_workers"], values["teams"]
    if low > high:  # Every release refuses this.
        return {}
    workers = values["workers"] if values["policy"] == "fixed" else max(values["workers"], low)
    return {
        "workers": workers,
        "min_workers": max(min(low, max(workers, teams)), teams if teams > 1 else 0),
        "max_workers": max(high, workers, teams),
    }


_RULES: Mapping[str, Callable[[Values], Values]] = {
    f"{PREFIX}scenarios.finality.protocol.params": _retained_blocks,
    f"{PREFIX}scenarios.pbft.protocol.params": _timeout,
    f"{PREFIX}scenarios.pow.protocol.params": _retained_blocks,
    f"{PREFIX}scenarios.quorum.protocol.params": _anti_entropy,
    f"{PREFIX}scenarios.real_programs.node.virtual_time.params": _node_latency,
    f"{PREFIX}scenarios.scaling.protocol.params": _pool_sizes,
    f"{PREFIX}scenarios.voting.protocol.params": _voters,
}
"""The rule for the parameters in each module. It also applies to their subclasses, such as a user's variant."""


def with_old_values(kind: type[Scenario], params: Values) -> dict[str, Any]:
    """Return the parameters that give the run that a release up to 2.0.0 made of `params`.

    Invalid parameters are returned as they are, so that the run reports them.
    """
    rule = next((_RULES[base.__module__] for base in kind.Params.__mro__ if base.__module__ in _RULES), None)
    try:
        # The bounds of a pool did not limit the size that a topology file gave it.
        bounds = POOL_BOUNDS if rule is _pool_sizes else ()
        sizes = topology_sizes(kind, {name: value for name, value in params.items() if name not in bounds})
        fitted = {name: sizes.get(name, value) for name, value in params.items()}
        written = _written_values(kind, fitted | sizes)
        used = dict(rule(written)) if rule else {}
        if issubclass(kind.Params, LoadParams) and (rule is not _pool_sizes or written["continuous"]):
            used["horizon"] = written["horizon"]  # A trace extended it only in a finite run of `scaling`.
        return _with_values(kind, fitted, used)
    except SwarmscopeError:
        return dict(params)


def _written_values(kind: type[Scenario], params: Values) -> dict[str, Any]:
    """Return the value of every parameter, with the declared defaults instead of derived ones."""
    values = {spec.name: spec.default for spec in specs(kind.Params)}
    for name, value in params.items():
        spec = find_spec(kind.Params, name, kind.name)
        values[spec.name] = read_value(spec, value)
    return values


def _with_values(kind: type[Scenario], params: Values, used: Values) -> dict[str, Any]:
    """Return `params` with each of the `used` values that the scenario would not have or derive."""
    result = dict(params)
    for _ in used:  # Each value that is set can change those that are derived.
        values = named_values(read_params(kind.Params, result))
        result |= [(name, value) for name, value in used.items() if values[name] != value][:1]
    return result


def within_limits(kind: type[Scenario], params: Values) -> tuple[dict[str, Any], str]:
    """Return the parameters of a typed link, an exercise or a listed run, and a notice if they had to change.

    These name no release, so their values count as written. If the scenario refuses them, but an earlier release ran
    them, they get that release's values.
    """
    migrated = with_old_values(kind, params)
    if migrated == params or count_agents(kind, params) is not None or count_agents(kind, migrated) is None:
        return dict(params), ""
    changes = " and ".join([f"{name}={value}" for name, value in migrated.items() if params.get(name) != value])
    return migrated, f"These parameters do not fit together, so the run uses {changes}."
