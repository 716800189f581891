"""Write the readable part of a link, such as `raft?seed=7&servers=3`, which starts a run from its beginning."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from typing import TYPE_CHECKING, Any
from urllib.parse import quote, urlencode

from app.runs.exercises.lookup import load_experiment
from app.runs.live.session import Session
from engine.base.errors import ParameterError
from engine.declarations.params import find_spec, named_values, parameter_text, read_params, read_value
from scenarios.presets import DEMO, with_preset
from scenarios.registry import REAL_TIME_SCENARIOS

if TYPE_CHECKING:
    from engine.declarations.scenario import Scenario


def write_fragment(session: Session, kind: type[Scenario]) -> str:
    """Return the fragment that names the scenario, the seed and the parameters of `session`, which runs `kind`."""
    if session.scenario in REAL_TIME_SCENARIOS:  # No link starts these, and their parameters name private servers.
        return session.scenario
    values: dict[str, object] = {}
    base: Mapping[str, Any] = with_preset(kind, DEMO, {})
    if session.experiment:
        values["tutorial" if session.tutorial else "experiment"] = session.experiment
        base = load_experiment(kind, session.experiment).params
    values["seed"] = session.seed
    values |= _overrides(kind, _by_current_name(kind, base), _by_current_name(kind, session.params))
    fragment = f"{quote(kind.name, safe='')}?{urlencode(values, quote_via=quote)}"
    if fragment.endswith(("_", ".", "~", "-")):  # Markdown and mail programs would leave it out of the link.
        return f"{fragment[:-1]}%{ord(fragment[-1]):02X}"
    return fragment


def _by_current_name(kind: type[Scenario], params: Mapping[str, Any]) -> dict[str, Any]:
    return {find_spec(kind.Params, name).name: value for name, value in params.items()}


def _overrides(kind: type[Scenario], base: Mapping[str, Any], given: Mapping[str, Any]) -> dict[str, str]:
    """Return the values that turn the parameters `base` into `given`, as text."""
    wanted = read_params(kind.Params, given)
    values = named_values(wanted)
    texts = {name: parameter_text(given.get(name, value)) for name, value in values.items()}

    def differs(name: str) -> bool:
        spec = find_spec(kind.Params, name)
        return bool(values[name] != (read_value(spec, base[name]) if name in base else spec.default))

    changed = [name for name in {**given, **base} if differs(name)]
    # A scenario may derive a default from other parameters. A value that equals the declared default then matters.
    for names in (changed, [*changed, *given]):
        overrides = {name: texts[name] for name in names}
        with suppress(ParameterError):
            if read_params(kind.Params, {**base, **overrides}) == wanted:
                return overrides
    return texts
