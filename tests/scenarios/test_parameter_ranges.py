"""Both ends of every parameter's range run, unless a message says which other parameter rules the value out."""

import re
from itertools import product

import pytest

from engine.base.errors import ParameterError
from engine.declarations.params import read_params, specs
from scenarios.common.side_by_side import SideBySide
from scenarios.launch import launch, launch_sides
from scenarios.registry import find
from tests.support.scenarios import NAMES

EVENTS = 600
DURATION_RANGES = ("1us", "1us-1000h", "1000h")
LARGE = 10**9  # for a range without an upper end


def ends(spec):
    if spec.type == "range":
        return DURATION_RANGES
    if spec.type in ("integer", "number", "duration"):
        return (-LARGE if spec.low is None else spec.low, LARGE if spec.high is None else spec.high)
    return ()


def run(name, params):
    """Run the start of a scenario, and build its metrics and its main view."""
    kind = find(name)
    sims = launch_sides(kind, params, 1, ())[1:] if issubclass(kind, SideBySide) else [launch(kind, params, 1)]
    for sim in sims:
        sim.finish(events=EVENTS)
        sim.metrics()
        sim.scenario.stage(sim)
        assert sim.failures == (), params


@pytest.mark.integration
@pytest.mark.parametrize("name", NAMES)
def test_the_ends_of_the_latency_range_run(name):
    for latency in (0, 3600):
        run(name, {"latency": latency})


@pytest.mark.slow
@pytest.mark.parametrize("name", NAMES)
def test_the_ends_of_every_range_run(name):
    parameters = specs(find(name).Params)
    for spec in parameters:
        for value in ends(spec):
            try:
                run(name, {spec.name: value})
            except ParameterError as error:
                assert spec.name in str(error) and not str(error).endswith(f"must be {spec.range_text}")


def is_named_in(spec, help):
    """Return whether `help` names the parameter `spec`, and one of its choices if it has some."""
    return bool(re.search(rf"\b{spec.name}=" if spec.choices else rf"\b{spec.name}\b", help))


def unstated_limits(name):
    """Return the errors for the ends of ranges that one choice refuses, if no help names both parameters."""
    kind, errors = find(name), set()
    parameters = specs(kind.Params)
    choices = [(spec, choice) for spec in parameters if not spec.accepts_file for choice in spec.choices]
    for spec in parameters:
        for value, (other, choice) in product(ends(spec), choices):
            try:
                kind(read_params(kind.Params, {other.name: choice, spec.name: value}))
            except ParameterError as error:
                named = [one for one in parameters if one is not spec and re.search(rf"\b{one.name}\b", str(error))]
                named += [other] if choice in str(error).split() else []
                is_stated = any(is_named_in(one, spec.help) or is_named_in(spec, one.help) for one in named)
                if spec.name in str(error) and not is_stated:
                    errors.add(f"{spec.name}={value}: {error}")
    return sorted(errors)


@pytest.mark.integration
@pytest.mark.parametrize("name", NAMES)
def test_the_help_states_each_limit_that_is_narrower_than_the_range(name):
    assert unstated_limits(name) == []
