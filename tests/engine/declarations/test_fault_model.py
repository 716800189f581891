"""The faults and parameter values that `unsafe` excludes."""

from types import SimpleNamespace

import pytest

from engine.base.errors import ScenarioError
from engine.declarations.fault_model import is_exempt, parse_values, unsafe_combinations
from tests.support.engine import PuppetScenario


class Limited(PuppetScenario):
    unsafe = ("skew agents=3,4 extras=1", "crash role:extra")


def test_a_combination_applies_only_if_all_of_its_parameters_match():
    [combination] = unsafe_combinations(Limited)
    params = [SimpleNamespace(agents=agents, extras=extras) for agents, extras in ((4, 1), (5, 1), (4, 0))]
    assert combination.kinds == ("skew",)
    assert list(map(combination.applies_to, params)) == [True, False, False]


def test_an_exemption_needs_both_the_role_and_the_fault_kind():
    pairs = ("extra", "crash"), ("puppet", "crash"), ("extra", "skew")
    assert [is_exempt(Limited, *pair) for pair in pairs] == [True, False, False]


def test_a_bare_name_needs_a_parameter_with_fixed_choices():
    assert "constant" in parse_values(Limited, "latency_model")[1]
    with pytest.raises(ScenarioError, match="no fixed choices"):
        parse_values(Limited, "agents")
