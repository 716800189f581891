"""The runs of a sweep. Every point is run with every seed, so that two settings can be compared seed by seed."""

from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from itertools import product
from math import prod
from typing import Any

from msgspec import Struct

from engine.base.errors import ParameterError
from engine.base.streams import Stream
from engine.tools.sweep.ranges import MAX_VALUES, Axis, Value, axis_spec, missing_count_error, read_axis

Point = dict[str, Value]
"""A value for each parameter of the sweep."""


class Job(Struct, frozen=True):
    """The parameters and seed of one run."""

    params: Point
    seed: int


class Plan(Struct, frozen=True, dict=True):
    """The points and seeds of a sweep. The points are the product of `hypercube` and the remaining axes."""

    axes: tuple[Axis, ...]
    """All parameters that the user set, in order, including those with a single value."""
    seeds: range
    hypercube: tuple[Point, ...] = ({},)
    """The points of the Latin hypercube. Without one, a single empty point."""

    @property
    def is_hypercube(self) -> bool:
        return self.hypercube != ({},)

    @property
    def points(self) -> int:
        """The number of points."""
        return len(self.hypercube) * prod(len(axis.values) for axis in self._grid_axes())

    @property
    def runs(self) -> int:
        """The number of runs."""
        return self.points * len(self.seeds)

    @property
    def varied(self) -> tuple[Axis, ...]:
        """The parameters that take more than one value."""
        return tuple([axis for axis in self.axes if len(axis.values) > 1])

    def includes_run(self, params: Mapping[str, Value], seed: int) -> bool:
        """Return whether the plan includes a run with `params` and `seed`."""
        if seed not in self.seeds or params.keys() != {axis.name for axis in self.axes}:
            return False
        if tuple([params[name] for name in self.hypercube[0]]) not in self._hypercube_values:
            return False
        return all(params[name] in values for name, values in self._grid_values.items())

    @cached_property
    def _hypercube_values(self) -> frozenset[tuple[Value, ...]]:
        return frozenset([tuple(point.values()) for point in self.hypercube])

    @cached_property
    def _grid_values(self) -> dict[str, frozenset[Value]]:
        return {axis.name: frozenset(axis.values) for axis in self._grid_axes()}

    def _grid_axes(self) -> list[Axis]:
        return [axis for axis in self.axes if axis.name not in self.hypercube[0]]

    def each_point(self) -> Iterator[Point]:
        """Yield all points. The last parameter varies fastest."""
        grid_axes = self._grid_axes()
        for sampled in self.hypercube:
            for values in product(*(axis.values for axis in grid_axes)):
                point = {**sampled, **dict(zip([axis.name for axis in grid_axes], values, strict=True))}
                yield {axis.name: point[axis.name] for axis in self.axes}

    def jobs(self) -> Iterator[Job]:
        """Yield all runs, one seed at a time, so that an interrupted sweep has results for every point."""
        for seed in self.seeds:
            for point in self.each_point():
                yield Job(point, seed)


def make_plan(
    params: type[Struct],
    values: Mapping[str, Any],
    seeds: int,
    first_seed: int = 0,
    latin: int | None = None,
) -> Plan:
    """Plan a sweep over `values`, which are written as in `ranges.py`, with `seeds` seeds starting at `first_seed`.

    `latin` is the number of points to sample from all ranges with a Latin hypercube. Raises ParameterError.
    """
    axes = [read_axis(axis_spec(params, name, value), value) for name, value in values.items()]
    seed_range = range(first_seed, first_seed + seeds)
    if latin is None:
        if empty := next((axis.name for axis in axes if not axis.values), ""):
            raise missing_count_error(empty, values[empty])
        return Plan(tuple(axes), seed_range)
    if not 2 <= latin <= MAX_VALUES:
        raise ParameterError(f"a Latin hypercube needs 2 to {MAX_VALUES:,} points, not {latin}")
    if not any(axis.range for axis in axes):
        raise ParameterError("a Latin hypercube needs ranges to draw from, such as interval=5..60")
    hypercube = _latin_hypercube([axis for axis in axes if axis.range], latin)
    sampled_axes = [
        Axis(axis.name, tuple(sorted({point[axis.name] for point in hypercube})), axis.range) if axis.range else axis
        for axis in axes
    ]
    return Plan(tuple(sampled_axes), seed_range, hypercube)


def _latin_hypercube(axes: Sequence[Axis], count: int) -> tuple[Point, ...]:
    """Sample `count` points, with one in each of `count` equal strata of every range (M. McKay et al., 1979)."""
    columns = {}
    for axis in axes:
        assert axis.range is not None
        stream = Stream(0, f"sweep/latin/{axis.name}")
        strata = list(range(count))
        stream.shuffle(strata)
        columns[axis.name] = [axis.range.value_at((stratum + stream.uniform()) / count) for stratum in strata]
    return tuple([dict(zip(columns, values, strict=True)) for values in zip(*columns.values(), strict=True)])
