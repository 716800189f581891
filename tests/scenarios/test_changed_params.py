"""The description of a run's parameters as a preset and changes, and its place in the header."""

import pytest

from app.ui.screens.menu.launchers import DemoLauncher, Overrides
from app.ui.screens.parameter_rules import FormParameters
from engine.base.errors import ParameterError
from engine.declarations.params import read_params
from scenarios.changed_params import find_changed_params
from scenarios.launch import launch
from scenarios.presets import with_preset
from scenarios.registry import SCENARIOS, find
from tests.support.app import NARROW, forward, open_live_screen, screen_text, settle

COSTS = {"stated_costs": "3,4.5,6"}


@pytest.mark.parametrize(
    ("name", "preset", "changes"),
    [
        *[(name, preset, {}) for name in SCENARIOS for preset in ("demo", "")],
        ("scaling", "demo", {"policy": "budget"}),
        ("gossip", "demo", {"trust": True}),  # the default, in place of the preset's value
        ("gossip", "", {"agents": 30}),
        ("gossip", "demo", {"latency": 0.00001}),
        ("pbft", "", {"requests": 0}),  # half of the preset
        ("pbft", "demo", {"latency": 2.0}),  # which lengthens the timeout
        ("pbft", "demo", {"latency": 2.0, "timeout": 1.0}),
        ("raft", "demo", {"rate": 9.0}),  # the preset's only difference from the defaults
        ("auction", "demo", COSTS),
        ("negotiation", "banker", {}),
    ],
)
def test_the_description_is_what_the_user_typed(name, preset, changes):
    kind = find(name)
    params = read_params(kind.Params, with_preset(kind, preset or None, changes))
    assert find_changed_params(kind, params) == (preset, changes)


def test_a_value_of_the_preset_gives_way_to_a_change_that_it_contradicts():
    kind = find("auction")
    in_form = FormParameters(kind, with_preset(kind, "demo", {}), 1).values(COSTS)
    in_menu = DemoLauncher("auction").session(Overrides(COSTS, None)).params
    for params in (with_preset(kind, "demo", COSTS), in_form, in_menu):
        assert launch(kind, params, 1).params.contractors == 3
    with pytest.raises(ParameterError, match="contractors=6"):
        launch(kind, with_preset(kind, "demo", {**COSTS, "contractors": 6}), 1)


def test_a_valid_value_of_the_preset_stays_although_a_change_has_another_default_for_it():
    assert with_preset(find("negotiation"), "demo", {"mode": "bargaining"})["jobs"] == 0


@pytest.mark.integration
async def test_the_header_names_the_change_and_follows_a_switch():
    params = with_preset(find("scaling"), "demo", {"policy": "budget"})
    async with open_live_screen(params, scenario="scaling", size=NARROW) as (screen, pilot):
        assert screen_text(pilot.app).startswith(" scaling · demo · policy=budget ")
        screen.run_command("switch policy fixed")
        forward(screen, 10)
        await settle(pilot)
        assert screen_text(pilot.app).startswith(" scaling · demo · policy=budget→fixed ")
