"""Tests of the values, points and seeds of a sweep."""

from typing import Annotated, Any, Literal

import pytest

from engine.base.errors import ParameterError
from engine.declarations.params import NetworkParams, find_spec, param
from engine.tools.sweep.plan import Job, Plan, make_plan
from engine.tools.sweep.ranges import format_value, read_axis


class Params(NetworkParams, frozen=True, kw_only=True):
    agents: Annotated[int, param("how many", low=2, high=100)] = 8
    share: Annotated[float, param("how much", low=0.0, high=1.0)] = 0.5
    mode: Annotated[Literal["push", "pull"], param("which way")] = "push"
    tasks: Annotated[str, param("what to do")] = ""


def values(name: str, raw: Any) -> tuple[Any, ...]:
    return read_axis(find_spec(Params, name), raw).values


@pytest.mark.parametrize(
    ("name", "raw", "expected"),
    [
        ("share", "0..1:5", (0.0, 0.25, 0.5, 0.75, 1.0)),
        ("share", ".1...3:3", (0.1, 0.2, 0.3)),
        ("share", "0.3..0.1:3", (0.3, 0.2, 0.1)),
        ("agents", "2..5:4", (2, 3, 4, 5)),
        ("agents", "2..4:9", (2, 3, 4)),
        ("agents", "log 2..98:3", (2, 14, 98)),
        ("latency", "10ms..1s:2", (0.01, 1.0)),
        ("latency", "log 1ms..1s:4", (0.001, 0.01, 0.1, 1.0)),
        ("share", ".1,.2, .5", (0.1, 0.2, 0.5)),
        ("share", "0,0.5..1:2", (0.0, 0.5, 1.0)),
        ("mode", "pull,push", ("pull", "push")),
        ("tasks", '"a,b",c', ("a,b", "c")),
        ("tasks", "1..5:3", ("1..5:3",)),
        ("tasks", "", ("",)),
        ("share", [0.1, "0.2"], (0.1, 0.2)),
        ("agents", range(3, 6), (3, 4, 5)),
        ("agents", 7, (7,)),
    ],
)
def test_values_are_parsed(name: str, raw: Any, expected: tuple[Any, ...]) -> None:
    assert values(name, raw) == expected


def test_a_sample_is_within_its_range_and_always_the_same() -> None:
    drawn = values("share", "sample 0.2..0.4:50")
    assert len(drawn) == 50
    assert list(drawn) == sorted(drawn)
    assert 0.2 <= drawn[0] < 0.22 < 0.38 < drawn[-1] <= 0.4
    assert values("share", "sample 0.2..0.4:50") == drawn


@pytest.mark.parametrize(
    ("raw", "expected"),
    [
        ("0..4:3", [0, 2, 4]),
        ("1..2:3", [1.0, 1.5, 2.0]),
        ("500ms..1.5s:3", [0.5, 1.0, 1.5]),
        ([1, 2], [1, 2]),
        ("0.5,2", [0.5, 2.0]),
        ("500ms,1s", ["500ms", "1s"]),
        ("01,02", ["01", "02"]),
        ('leader,"r1,r2",2', ["leader", "r1,r2", "2"]),
    ],
)
def test_the_values_of_a_variable_give_its_type(raw: Any, expected: list[Any]) -> None:
    [axis] = make_plan(Params, {"variable": raw}, 1).axes
    assert [(type(value), value) for value in axis.values] == [(type(value), value) for value in expected]


@pytest.mark.parametrize(
    ("raw", "message"),
    [
        ({"share": "0..1"}, "share=0..1 is invalid: add the number of values, as in 0..1:10"),
        ({"share": "0.1,0.5..1"}, "as in 0.5..1:10"),
        ({"share": "0..2:3"}, "share=2 is invalid: write 2% for a percentage; share must be 0 to 1"),
        ({"share": "log 0..1:3"}, "both ends of a log range must be above 0"),
        ({"share": "0..1:0"}, "share cannot take 0 values"),
        ({"mode": "push,shove"}, "mode=shove is invalid: mode must be push or pull"),
        ({"tasks": '"a'}, "a quote is not closed"),
        ({"lost": "0%..5%:2"}, "write the unit in the script, as in ${lost}%"),
        ({"crashes": "0..5"}, "add the number of values"),
        ({"agents": []}, "agents has no values"),
    ],
)
def test_invalid_values_give_a_clear_error(raw: dict[str, Any], message: str) -> None:
    with pytest.raises(ParameterError) as raised:
        make_plan(Params, raw, 1)
    assert message in str(raised.value)


def test_a_value_is_written_exactly() -> None:
    assert [format_value(value) for value in values("share", "0..1:4")] == [
        "0",
        "0.333333333333",
        "0.666666666667",
        "1",
    ]
    assert [format_value(value) for value in (True, 12, "push", 0.1234567890123)] == [
        "yes",
        "12",
        "push",
        "0.1234567890123",
    ]


def test_every_point_has_the_same_seeds_and_the_first_seed_comes_first() -> None:
    plan = make_plan(Params, {"agents": "2,3", "mode": "push,pull", "loss": "0.1"}, 2, first_seed=5)
    assert (plan.points, plan.runs) == (4, 8)
    jobs = list(plan.jobs())
    assert [job.seed for job in jobs] == [5] * 4 + [6] * 4
    assert jobs[1] == Job({"agents": 2, "mode": "pull", "loss": 0.1}, 5)
    assert [axis.name for axis in plan.varied] == ["agents", "mode"]


def test_a_plan_knows_its_own_runs() -> None:
    plan = make_plan(Params, {"agents": "2,3", "share": "0..1"}, 2, latin=3)
    assert all(plan.includes_run(job.params, job.seed) for job in plan.jobs())
    job = next(plan.jobs())
    assert not plan.includes_run(job.params, 2)
    assert not plan.includes_run({**job.params, "agents": 4}, 0)
    assert not plan.includes_run({**job.params, "share": 0.123}, 0)
    assert not plan.includes_run({"agents": 2}, 0)


def strata(plan: Plan, name: str, low: float, high: float) -> list[int]:
    sampled = [float(point[name]) for point in plan.each_point()]
    return sorted(int(len(sampled) * (value - low) / (high - low)) for value in sampled)


def test_a_latin_hypercube_has_a_point_in_each_stratum_of_each_range() -> None:
    plan = make_plan(Params, {"share": "0..1", "latency": "1..3"}, 1, latin=20)
    assert plan.runs == 20
    assert strata(plan, "share", 0, 1) == strata(plan, "latency", 1, 3) == list(range(20))
    crossed = make_plan(Params, {"share": "0..1", "mode": "push,pull"}, 3, latin=20)
    assert (crossed.points, crossed.runs) == (40, 120)
    with pytest.raises(ParameterError, match="needs ranges to draw from"):
        make_plan(Params, {"mode": "push,pull"}, 1, latin=5)
