"""Declaring parameters, and reading their values from text and Python data."""

import math
from typing import Annotated, Any, Literal

import pytest

from engine.base.errors import ParameterError
from engine.declarations.params import NetworkParams, ParamSpec, param, read_params, read_value, specs
from engine.runtime.topology.topology import TOPOLOGIES


class Params(NetworkParams, frozen=True, kw_only=True):
    count: Annotated[int, param("how many", low=1, high=10_000)] = 5
    share: Annotated[float, param("which share", low=0.0, high=1.0)] = 0.5
    pause: Annotated[float, param("how long", unit="s", low=0.001)] = 1.0
    mode: Annotated[Literal["push", "pull", "both"], param("which way")] = "push"
    loud: Annotated[bool, param("whether to shout")] = False
    motto: Annotated[str, param("what to say")] = "hello"
    depth: Annotated[int, param("how deep", high=0, unit="m")] = -1
    any_number: Annotated[float, param("whatever")] = 0.0
    any_integer: Annotated[int, param("whatever")] = 0
    large: Annotated[int, param("a lot", low=1, high=1_000_000)] = 9
    only: Annotated[Literal["this"], param("no choice")] = "this"
    plain: int = 3


def spec(name: str) -> ParamSpec:
    return next(item for item in specs(Params) if item.name == name)


def test_specs_match_the_declarations() -> None:
    assert spec("count") == ParamSpec("count", "integer", 5, "how many", low=1, high=10_000)
    assert spec("pause") == ParamSpec("pause", "duration", 1.0, "how long", unit="s", low=0.001)
    assert spec("mode") == ParamSpec("mode", "choice", "push", "which way", choices=("push", "pull", "both"))
    assert spec("loud").type == "yes/no"
    assert spec("motto").type == "text"
    assert spec("share").type == "number"
    assert spec("plain") == ParamSpec("plain", "integer", 3, "")
    assert spec("topology").choices == tuple(TOPOLOGIES)


def test_scenario_parameters_precede_network_parameters() -> None:
    names = [item.name for item in specs(Params)]
    assert names[-5:] == ["topology", "degree", "latency", "latency_model", "loss"]
    assert names[0] == "count"
    assert [item.name for item in specs(NetworkParams)] == names[-5:]


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("count", "1 to 10000"),
        ("share", "0 to 1"),
        ("pause", "0.001 s or more"),
        ("mode", "push, pull or both"),
        ("loud", "yes or no"),
        ("motto", "any text"),
        ("depth", "0 m or less"),
        ("any_number", "a number"),
        ("large", "1 to 1000000"),
        ("only", "this"),
        ("any_integer", "an integer"),
    ],
)
def test_range_text(name: str, expected: str) -> None:
    assert spec(name).range_text == expected


@pytest.mark.parametrize(
    ("name", "raw", "value"),
    [
        ("count", "7", 7),
        ("count", " 7 ", 7),
        ("count", 7, 7),
        ("count", 7.0, 7),
        ("count", "10000", 10_000),
        ("share", "0.25", 0.25),
        ("share", 1, 1.0),
        ("pause", "250ms", 0.25),
        ("pause", "2", 2.0),
        ("pause", 0.5, 0.5),
        ("pause", "2m", 120.0),
        ("mode", "pull", "pull"),
        ("mode", " pull ", "pull"),
        ("mode", "Pull", "pull"),
        ("loud", "yes", True),
        ("loud", "TRUE", True),
        ("loud", "on", True),
        ("loud", 1, True),
        ("loud", "no", False),
        ("loud", "off", False),
        ("loud", False, False),
        ("motto", " good day ", "good day"),
        ("any_number", "-1e3", -1000.0),
        ("any_integer", "-12", -12),
        ("depth", "-40", -40),
    ],
)
def test_a_value_is_read_from_text_and_from_data(name: str, raw: Any, value: Any) -> None:
    parsed = read_value(spec(name), raw)
    assert parsed == value
    assert type(parsed) is type(value)


@pytest.mark.parametrize(
    ("name", "raw"),
    [
        ("count", "0"),
        ("count", "10001"),
        ("count", "many"),
        ("count", "7.5"),
        ("count", 7.5),
        ("count", ""),
        ("count", True),
        ("count", math.nan),
        ("count", math.inf),
        ("count", "9" * 5_000),
        ("share", "1.01"),
        ("share", "nan"),
        ("share", True),
        ("share", None),
        ("pause", "0"),
        ("pause", "soon"),
        ("pause", "-1s"),
        ("pause", True),
        ("mode", "pulls"),
        ("loud", "perhaps"),
        ("loud", 2),
        ("depth", "1"),
        ("any_number", "inf"),
        ("any_number", "-Infinity"),
    ],
)
def test_an_invalid_value_is_rejected_with_the_allowed_range(name: str, raw: Any) -> None:
    with pytest.raises(ParameterError) as caught:
        read_value(spec(name), raw)
    message = str(caught.value)
    assert message.startswith(f"{name}={str(raw)[:39]}")
    assert message.endswith(f"{name} must be {spec(name).range_text}")


@pytest.mark.parametrize(
    ("name", "raw", "kind"),
    [
        ("count", "many", "a whole number"),
        ("count", "7.5", "a whole number"),
        ("count", "nan", "a whole number"),
        ("share", "half", "a number"),
        ("share", "inf", "a number"),
        ("share", ".5.", "a number"),
        ("pause", "soon", "a duration such as 90, 1.5s, 250ms or 2m"),
    ],
)
def test_a_non_numeric_value_is_rejected_with_the_expected_type(name: str, raw: str, kind: str) -> None:
    with pytest.raises(ParameterError) as caught:
        read_value(spec(name), raw)
    range_text = spec(name).range_text
    assert str(caught.value) == f"{name}={raw} is invalid: {raw!r} is not {kind}; {name} must be {range_text}"


@pytest.mark.parametrize(
    ("name", "raw", "value"),
    [
        ("share", ".3", 0.3),
        ("share", "3e-1", 0.3),
        ("share", "+.5", 0.5),
        ("share", "1.", 1.0),
        ("count", "5_000", 5_000),
        ("count", "+5", 5),
        ("count", "1e3", 1_000),
        ("count", "7.0", 7),
        ("pause", ".3", 0.3),
        ("pause", "1e-3", 0.001),
        ("pause", "1_000ms", 1.0),
        ("any_number", "-.25", -0.25),
        ("any_integer", "-5_000", -5_000),
    ],
)
def test_numbers_are_read_as_people_write_them(name: str, raw: str, value: float) -> None:
    parsed = read_value(spec(name), raw)
    assert parsed == value
    assert type(parsed) is type(value)


@pytest.mark.parametrize("name", ["count", "share", "pause", "any_number", "any_integer", "large"])
@pytest.mark.parametrize("raw", ["1e999999", "-1e999999999", "1e-999999999", "9" * 100_000, "1e401"])
def test_enormous_numbers_are_rejected(name: str, raw: str) -> None:
    with pytest.raises(ParameterError, match=f"{name} must be"):
        read_value(spec(name), raw)


def test_unset_parameters_keep_their_defaults() -> None:
    params = read_params(Params, {"count": "9", "topology": "ring", "latency": "20ms"})
    assert (params.count, params.share, params.topology, params.latency) == (9, 0.5, "ring", 0.02)
    assert read_params(Params, {}) == Params()


def test_an_unknown_parameter_is_rejected_with_a_suggestion() -> None:
    with pytest.raises(ParameterError, match=r"gossip has no parameter 'cuont'; did you mean count\?"):
        read_params(Params, {"cuont": 1}, "gossip")
    with pytest.raises(ParameterError, match="the scenario has no parameter 'xyz'; it has count, share, pause"):
        read_params(Params, {"xyz": 1})


def test_parameters_are_immutable() -> None:
    with pytest.raises(AttributeError):
        Params().count = 6  # type: ignore[misc]
