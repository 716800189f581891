"""A form lists the seed and the size first, and folds away the parameters that have no effect."""

import pytest

from app.ui.screens.parameter_rules import FormParameters
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find


def demo_form(name):
    kind = find(name)
    return FormParameters(kind, with_preset(kind, DEMO, {}), None)


@pytest.mark.parametrize(
    ("name", "size"),
    [("gossip", "agents"), ("auction", "contractors"), ("pow", "miners"), ("pbft", "f"), ("scaling", "workers")],
)
def test_the_seed_and_the_size_come_first(name, size):
    assert [spec.name for spec in demo_form(name).specs[:2]] == ["seed", size]


@pytest.mark.parametrize(
    ("name", "parameter", "change"),
    [
        ("pow", "gamma", {"attacker": "selfish"}),
        ("pow", "premined", {"attacker": "double-spend"}),
        ("pow", "degree", {"topology": "small-world"}),
        ("gossip", "k", {"protocol": "rumour"}),
        ("auction", "increment", {"rule": "english"}),
        ("auction", "reserve", {"mode": "single-item"}),
        ("scaling", "budget", {"policy": "budget"}),
    ],
)
def test_a_parameter_is_folded_until_another_gives_it_an_effect(name, parameter, change):
    form = demo_form(name)
    assert parameter in form.without_effect({})
    assert parameter not in form.without_effect(change)


def test_an_invalid_value_decides_nothing():
    assert demo_form("pow").without_effect({"miners": "many"}) is None


def test_a_topology_file_folds_the_size_that_it_sets(tmp_path):
    file = tmp_path / "line.edges"
    file.write_text("a b\nb c\nc d\n")
    folded = demo_form("auction").without_effect({"topology": str(file)})
    assert "topology" not in folded
    assert "agents" in demo_form("gossip").without_effect({"topology": str(file)})
