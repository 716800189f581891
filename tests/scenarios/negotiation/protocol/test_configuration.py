"""The parameters that are lists, and task files."""

import pytest

from engine.base.errors import ParameterError
from tests.scenarios.negotiation.support import authors, not_holding, notes_of, run

BANKER = {"policy": "banker", "capacity": "4", "demands": "1,2"}


@pytest.fixture
def tasks(tmp_path):
    def write(text):
        path = tmp_path / "tasks.csv"
        path.write_text(text, encoding="utf-8")
        return str(path)

    return write


@pytest.mark.parametrize(
    ("params", "message"),
    [
        ({"capacity": ""}, "has no amount"),
        ({"capacity": "cpu"}, "'cpu' has no amount"),
        ({"capacity": "cpu:0"}, "amount above 0"),
        ({"capacity": "cpu:-1"}, "'-1' is not a number from 0"),
        ({"capacity": "cpu:0.0001"}, "at most three decimals"),
        ({"capacity": "cpu:1e999"}, "is not a number from 0"),
        ({"capacity": "cpu:1,cpu:2"}, "cpu twice"),
        ({"capacity": "a b:1"}, "'a b' is not a name"),
        ({"capacity": ",".join("1" * 1001)}, "the limit is 1,000"),
        ({"demands": "2,3"}, "as in capacity=10"),
        ({"demands": "1/1/1,1/1"}, "'1/1' has 2 amounts"),
        ({"capacity": "1", "demands": ",".join("1" * 1001)}, "the limit is 1,000"),
        ({"demands": "1/1/1", "tasks": "tasks.csv"}, "give only one"),
        ({**BANKER, "claims": "3"}, "1 claim for 2 demands"),
        ({**BANKER, "claims": "5,2"}, "claim of p0 exceeds the capacity by 1 A"),
        ({**BANKER, "claims": "1,1"}, "demand of p1 exceeds its claim by 1 A"),
        ({"mode": "bargaining", "discounts": "0.9"}, "two numbers from 0 to 1"),
        ({"mode": "bargaining", "discounts": "0.9,1.1"}, "two numbers from 0 to 1"),
        ({"mode": "bargaining", "discounts": "1e999,x"}, "two numbers from 0 to 1"),
        ({"mode": "bargaining", "discounts": "1,1"}, "set one below 1"),
        ({"tasks": "no-such-file.csv"}, "tasks=no-such-file.csv"),
    ],
)
def test_an_invalid_list_is_refused(params, message):
    with pytest.raises(ParameterError, match=message):
        run(**params)


def test_owners_are_named_after_their_resources_unless_the_name_is_taken():
    assert run(until=0, agents=2, capacity=" gpu : 2, p1=1, 3").names == ["p0", "p1", "gpu", "owner-2", "C"]


def test_a_task_needs_its_capabilities_and_starts_at_its_arrival(tasks):
    path = tasks("id,size,arrival,capabilities\nweld,1,0,arm;torch\nlift,1,0,arm\nlog,1,9,\n")
    sim = run(tasks=path, agents=2)
    assert sim.names == ["p0", "p1", "arm", "torch"]
    finished = {note.data.job: note.time / 1e6 for note in notes_of(sim, "finished")}
    assert abs(finished["weld"] - finished["lift"]) > 1  # There is only one arm.
    assert finished["log"] == 10
    assert (sim.metrics()["granted"], sim.warnings, not_holding(sim)) == (3, (), set())


def test_the_task_with_the_lower_priority_is_the_victim_although_it_is_older(tasks):
    path = tasks("id,size,arrival,priority,capabilities\nold,1,0,low,x;y\nnew,1,0.01,high,x;y\n")
    victims = [note.data.job for seed in range(6) for note in notes_of(run(tasks=path, seed=seed), "victim")]
    assert set(victims) == {"old"}


@pytest.mark.parametrize("policy", ["first-come", "fair-share", "banker", "detect"])
def test_a_file_that_needs_no_resources_runs_with_warnings(tasks, policy):
    sim = run(tasks=tasks("id,size,deadline,after\na,1,5,\nb,1,5,a\n"), policy=policy)
    assert authors(sim, "finished") == ["p0", "p1"]
    assert [warning.split(": ")[1].split(",")[0].split(";")[0] for warning in sim.warnings] == [
        "no task needs a resource",
        "ignored the dependencies",
        "ignored the deadlines",
    ]
    assert sim.scenario.stage(sim).parts[1].rows == ()


def test_a_long_task_is_not_cut_off_by_the_horizon(tasks):
    assert run(tasks=tasks("id,size,capabilities\na,500,x\n"), lease=100).metrics()["done"] == 1


def test_a_task_needs_a_whole_unit(tasks):
    with pytest.raises(ParameterError, match="a task needs one unit of gpu"):
        run(tasks=tasks("id,size,capabilities\na,1,GPU\n"), capacity="GPU:0.5")


def test_a_capacity_that_no_task_needs_gives_a_warning(tasks):
    [warning] = run(until=0, tasks=tasks("id,size,capabilities\na,1,gpu\n"), capacity="GPU:2,gpy:2").warnings
    assert warning.startswith("capacity lists gpy, which no task")
