"""The colours of agents."""

import pytest
from rich.color import Color

from widgets.kit.palette import ANSI_AS_RGB, agent_colour, ansi_colour, nearest_by_hue


def test_every_agent_keeps_its_colour_and_neighbours_differ() -> None:
    colours = [agent_colour(agent) for agent in range(40)]
    assert colours == [agent_colour(agent) for agent in range(40)]
    assert len(set(colours)) == 40


def luminance(colour: str) -> float:
    parts = [int(colour[index : index + 2], 16) / 255 for index in (1, 3, 5)]
    linear = [p / 12.92 if p <= 0.04045 else ((p + 0.055) / 1.055) ** 2.4 for p in parts]
    return 0.2126 * linear[0] + 0.7152 * linear[1] + 0.0722 * linear[2]


@pytest.mark.parametrize(("dark", "background"), [(True, "#1e1e1e"), (False, "#e0e0e0")])
def test_agent_colours_contrast_with_the_background(dark: bool, background: str) -> None:
    for agent in range(200):
        light, low = sorted((luminance(agent_colour(agent, dark)), luminance(background)), reverse=True)
        assert (light + 0.05) / (low + 0.05) >= 3.5


def test_among_sixteen_colours_no_agent_is_yellow_or_red() -> None:
    names = [nearest_by_hue(Color.parse(colour)).name for colour in ANSI_AS_RGB]
    assert names == [ansi_colour(agent) for agent in range(len(names))]
    assert not any("yellow" in name or "red" in name for name in names)
