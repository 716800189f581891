"""The theme's colours on terminals with 256 or 16 colours."""

from colorsys import rgb_to_hsv

import pytest
from rich.color import Color
from rich.segment import Segment
from rich.style import Style
from textual.color import Color as TextualColor

from app.ui.settings.themes import DARK, DEFAULT_THEME
from widgets.kit.colour_depth import ColourLimit, nearest_of_256
from widgets.kit.palette import to_oklab


def converted(style, colours):
    [segment] = ColourLimit(colours).apply([Segment("x", Style.parse(style))], TextualColor.parse(DARK["ground"]))
    return segment.style


def test_oklab_has_the_published_values_of_white_and_red():
    assert to_oklab(Color.parse("#ffffff")) == pytest.approx((1, 0, 0), abs=1e-3)
    assert to_oklab(Color.parse("#ff0000")) == pytest.approx((0.628, 0.225, 0.126), abs=1e-3)


def test_the_bars_keep_their_own_background_with_256_colours():
    ground, panel = (converted(f"on {colour}", 256).bgcolor.number for colour in (DARK["ground"], DEFAULT_THEME.panel))
    assert 232 <= ground < panel, "both are greys, and the panel is lighter"


@pytest.mark.parametrize("share", range(0, 100, 5))
def test_no_shade_of_the_accent_turns_violet(share):
    shade = TextualColor.parse(DARK["accent"]).blend(TextualColor.parse(DARK["ground"]), share / 100)
    hue, saturation, _ = rgb_to_hsv(*nearest_of_256(shade.rich_color).get_truecolor().normalized)
    assert saturation == 0 or 170 <= 360 * hue <= 215


def test_the_terminals_own_colours_and_the_attributes_stay():
    assert converted("bold underline red on default", 256) == Style.parse("bold underline red on default")


@pytest.mark.parametrize(
    ("style", "shown"),
    [
        (f"bold {DARK['ground']} on {DARK['bad']}", "not bold black on red"),
        (f"bold {DARK['ground']} on {DARK['blue']}", "not bold black on bright_blue"),
        (f"bold {DARK['blue']} on {DARK['ground']}", "bold bright_blue on black"),
        ("#2f5fc4 on #f7f8fa", "blue on bright_white"),
        ("#808080 on #606060", "white on bright_black"),
    ],
)
def test_text_stays_readable_with_16_colours(style, shown):
    assert converted(style, 16) == Style.parse(shown)
