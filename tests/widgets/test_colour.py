"""Colour marks a fault, the selection, the focus, or a key to a picture. Other text is plain."""

import pytest

from app.ui.textual_internals import render_screen
from engine.base.duration import NEVER, SECOND
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from tests.support.app import open_live_screen, press, settle

MAX_COLOURED_SHARE = 0.25  # pow has about 0.2, because its names are a key to its blocks
MIN_CHROMA = 0.12  # the theme's greys are slightly blue
AGENTS, MESSAGES, METRICS, EVENTS = LOWER_PANES = (2, 3, 4, 5)


def letters(screen, number):
    """Return each letter and digit inside a pane, with its colour."""
    region = screen.panes.by_number[number].content_region
    strips = [strip.crop(region.x, region.right) for strip in render_screen(screen)[region.y : region.bottom]]
    return [
        (character, segment.style.color.get_truecolor())
        for strip in strips
        for segment in strip
        for character in segment.text
        if character.isalnum()
    ]


def is_coloured(colour):
    return max(colour.normalized) - min(colour.normalized) > MIN_CHROMA


def text_in(screen, number, hex_colour):
    return "".join([character for character, colour in letters(screen, number) if colour.hex == hex_colour])


async def advance(screen, pilot, seconds):
    screen.driver.history.advance(round(seconds * SECOND), NEVER)
    screen.draw(everything=True)
    await settle(pilot)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("scenario", "agent", "at", "has_key"),
    [
        ("gossip", "a-03", 4, False),
        ("auction", "c-02", 5, False),
        ("pow", "miner-2", 40, True),
        ("pbft", "r2", 1.5, False),
        ("scaling", "w-2", 5, False),
    ],
)
async def test_a_crash_stands_out_in_the_lower_panes(scenario, agent, at, has_key):
    async with open_live_screen(with_preset(find(scenario), DEMO, {}), scenario=scenario, seed=91) as (screen, pilot):
        red = pilot.app.current_theme.error
        await advance(screen, pilot, at)
        assert not text_in(screen, AGENTS, red)
        screen.run_command(f"crash {agent}")
        await advance(screen, pilot, at * 1.01)

        assert text_in(screen, AGENTS, red) in ("crashed", "undetected")
        assert f"{agent.replace('-', '')}crashed" in text_in(screen, EVENTS, red)
        colours = [colour for number in LOWER_PANES for _, colour in letters(screen, number)]
        assert 0 < sum(map(is_coloured, colours)) / len(colours) < MAX_COLOURED_SHARE
        hues = {colour for _, colour in letters(screen, AGENTS) if is_coloured(colour)}
        assert (len(hues) > 3) == has_key  # the selection, a warning and a fault have three
        assert not screen.panes.messages.network.colours_kinds
        if scenario == "pbft":  # whose zoomed pane has a sequence diagram
            await press(pilot, "1", "z", "v")
            assert screen.panes.messages.network.colours_kinds
