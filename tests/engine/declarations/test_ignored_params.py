"""Warnings about parameters that have no effect."""

import pytest

import swarmscope
from engine.declarations.ignored_params import Ignored, ignored_warnings
from engine.declarations.params import NetworkParams
from scenarios.launch import launch, launch_sides
from scenarios.registry import find


class Params(NetworkParams, frozen=True, kw_only=True):
    mode: str = "a"
    size: int = 1
    delay: float = 1.0
    fast: bool = False

    ignored_params = (
        Ignored("topology", hint="it is only drawn"),
        Ignored("size", unless={"mode": ("b", "c")}, commands=("mode",)),
        Ignored("delay", when={"mode": "b", "fast": True}),
        Ignored("size", when={"fast": True}),
    )


@pytest.mark.parametrize(
    ("values", "expected"),
    [
        ({}, []),
        ({"topology": "ring"}, ["topology=ring has no effect; it is only drawn"]),
        ({"size": 2}, ["size=2 has no effect with mode=a; it needs mode=b or c"]),
        ({"size": 2, "fast": True}, ["size=2 has no effect with mode=a; it needs mode=b or c"]),
        ({"size": 2, "mode": "c"}, []),
        ({"delay": 2.0, "mode": "b"}, []),
        ({"delay": 2.0, "mode": "b", "fast": True}, ["delay=2 has no effect with mode=b and fast=yes"]),
    ],
)
def test_a_changed_parameter_gets_one_warning_with_the_cause(values, expected):
    assert ignored_warnings(Params(**values)) == expected


def test_a_command_that_gives_the_parameter_an_effect_withdraws_the_warning():
    assert ignored_warnings(Params(size=2), commands=["crash a-1"])
    assert not ignored_warnings(Params(size=2), commands=["crash a-1", "mode b"])


def test_values_from_a_preset_get_no_warning():
    preset = {"size": 2, "mode": "b", "loss": 0.1}
    assert not ignored_warnings(Params(size=2, loss=0.1), [preset])
    assert ignored_warnings(Params(size=2), [preset])


def test_simulate_issues_the_warning():
    with pytest.warns(UserWarning, match="topology=ring has no effect; it only changes the drawing"):
        swarmscope.simulate("raft", {"topology": "ring"}, until=0.1)


def test_the_warning_names_the_value_that_the_user_set():
    sim = launch("voting", {"voters": 9, "profile": "A>B:3"}, 0)
    assert sim.warnings == ("voters=9 has no effect with profile=A>B:3; the profile sets the preferences",)


def test_a_parameter_that_one_side_uses_gets_no_warning():
    _, *runs = launch_sides(find("finality"), {"topology": "ring"}, 0)
    assert [run.warnings for run in runs] == [(), (), ()]


@pytest.mark.parametrize("trigger", ["at 0.1s", "at event 5"])
def test_a_scripted_command_withdraws_the_warning_before_and_after_it_runs(trigger):
    params = {"compatibility": "full"}
    assert launch("streams", params, 0).warnings
    sim = launch("streams", params, 0, f"{trigger} register-schema remove amount")
    assert sim.warnings == ()
    sim.run(until=0.2)
    assert (len(sim.commands), sim.warnings) == (1, ())
