"""The limit on the size of a sweep. It is checked before any range is expanded, so that a refusal is immediate."""

from collections.abc import Mapping
from typing import Any

from msgspec import Struct

from engine.base.errors import ParameterError
from engine.tools.sweep.ranges import axis_spec, count_values

MAX_RUNS = 10_000_000


def check_size(params: type[Struct], values: Mapping[str, Any], seeds: int, latin: int | None) -> None:
    """Raise ParameterError if a sweep has more than `MAX_RUNS` runs. The arguments are those of `make_plan`."""
    points = latin or 1
    for name, value in values.items():
        points *= count_values(axis_spec(params, name, value), value, is_latin=latin is not None)
    if points * seeds > MAX_RUNS:
        raise ParameterError(
            f"the sweep has {points * seeds:,} runs (points: {points:,}, seeds: {seeds:,}), but the limit is "
            f"{MAX_RUNS:,}; use fewer values or seeds, or sample the ranges with --lhs"
        )
