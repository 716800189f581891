"""Fill the placeholders in a step's explanation and conditions with values from the run."""

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from engine.base.commands.selection import suggest
from engine.base.duration import brief_duration
from engine.base.errors import CommandError
from engine.base.viewdata.formatting import format_decimal
from engine.declarations.metric_rows import metric_views
from engine.declarations.notes import Note, template_fields
from engine.declarations.parts import read_attribute
from engine.runtime.execution.conditions import NoteCondition
from engine.simulation import Simulation

_MEASURED = re.compile(r"{(start|end|change)\.([\w.-]+)")
_START_VALUE = re.compile(r"{start\.([\w.-]+)(?: ([+-]) (\d+(?:\.\d+)?))?}")

Measurements = Mapping[str, float]
"""Values by metric name, or by `AGENT.ATTRIBUTE`."""


def measure(texts: Iterable[str], sim: Simulation) -> Measurements:
    """Return the current value of each `{start.X}`, `{end.X}` and `{change.X}` in `texts`.

    X may also be `time`, in seconds. A metric without a value counts as 0.
    Raises CommandError for an unknown or non-numeric X.
    """
    texts = [text.replace("{{", "") for text in texts]  # an escaped brace starts no placeholder
    names = {name for text in texts for prefix, name in _MEASURED.findall(text) if prefix not in sim.ids}
    metrics = {"time": sim.seconds, **sim.metrics()} if names else {}
    values = {}
    for name in names:
        agent, _, attribute = name.rpartition(".")
        value = read_attribute(sim.agents[sim.ids[agent]], attribute, "") if agent in sim.ids else metrics.get(name, "")
        if not isinstance(value, int | float | None):
            raise CommandError(f"{name!r} is not a numeric metric or agent attribute{suggest(name, metrics)}")
        values[name] = value or 0
    return values


def fill_condition(condition: str, start: Measurements) -> str:
    """Replace `{start.X}` and `{start.X + N}` in `condition` with numbers."""

    def substitute_number(match: re.Match[str]) -> str:
        name, sign, amount = match.groups()
        return repr(start[name] + float(sign + amount) if sign else start[name])

    return _START_VALUE.sub(substitute_number, condition)


def fill_text(
    text: str, sim: Simulation, elapsed: int, notes: Sequence[NoteCondition] = (), start: Measurements | None = None
) -> str:
    """Fill the placeholders of an explanation. Raises CommandError for one that the run has no value for.

    `elapsed` (µs) is the value of `{took}`. `notes` are the note conditions that completed the step, and `start` the
    measurements from its start.
    """
    if "{" not in text:
        return text
    end = measure([text], sim)
    start = start or {}
    values: dict[str, Any] = {
        "start": _Numbers(start),
        "end": _Numbers(end),
        "change": _Numbers({name: value - start.get(name, 0) for name, value in end.items()}),
    }
    values |= {view.name: f"{view.value} {view.unit}".strip() for view in metric_views(sim)}
    values |= {agent.name: agent for agent in sim.agents}
    for condition in notes:
        if (note := condition.last) is not None:
            if isinstance(note.data, Note):
                values |= template_fields(note.data, sim.name_of)
            values["who"] = sim.name_of(note.agent)
    values |= {"time": brief_duration(sim.now), "took": brief_duration(elapsed), "agents": len(sim.present())}
    try:
        return text.format_map(values)
    except (KeyError, ValueError, AttributeError) as error:
        raise CommandError(f"the run has no value for the placeholder {error} in “{text[:60]}”") from None


class _Number(float):
    """A number that is written with thousands separators, and with two decimals unless it is whole."""

    def __format__(self, spec: str) -> str:
        return super().__format__(spec) if spec else format_decimal(float(self), 2)


class _Numbers:
    """Gives `str.format` attribute access to measurements, including dotted names such as `c-01.profit`."""

    def __init__(self, values: Measurements, prefix: str = "") -> None:
        self._values = values
        self._prefix = prefix

    def __getattr__(self, name: str) -> _Number | _Numbers:
        if name.startswith("__") or name in ("_values", "_prefix"):  # Python probes these, as in `copy`.
            raise AttributeError(name)
        key = self._prefix + name
        return _Number(self._values[key]) if key in self._values else _Numbers(self._values, f"{key}.")
