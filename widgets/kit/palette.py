"""The colours of agents and of text.

Colour marks a fault, the selection, the focus, or a key to a picture on the same screen. Other text is plain or dim.
An agent's colour is the same in every pane, and readable on dark and light backgrounds.
"""

import math
from colorsys import rgb_to_hsv
from functools import lru_cache

from rich.color import Color, ColorType

from engine.base.tone import Tone

FAULT_TONES = ("warn", "bad")

GOLDEN_ANGLE_DEGREES = 137.50776405003785
"""The step between the hues of consecutive agent ids. It keeps them far apart and never repeats."""

AGENT_HUE_RANGE_DEGREES = (115.0, 420.0)
"""The whole hue circle except yellow, which marks the selection."""

ANSI = (
    "bright_cyan",
    "bright_magenta",
    "bright_green",
    "bright_blue",
    "cyan",
    "magenta",
    "green",
)
"""Agent colours on a 16-colour terminal. Red is reserved for errors, and yellow for warnings and the selection.
Blue is too dark."""

ANSI_AS_RGB = ("#55ffff", "#ff55ff", "#55ff55", "#5588ff", "#00cccc", "#cc00cc", "#00cc00")
"""RGB colours that `nearest_by_hue` maps to `ANSI`. Unlike those, they can be blended with a background first."""

HUES = ((12, "red"), (70, "yellow"), (165, "green"), (205, "cyan"), (255, "blue"), (345, "magenta"), (361, "red"))
"""The upper bound of each ANSI colour's hue, in degrees."""
GREYS = ((0.16, "black"), (0.67, "bright_black"), (0.93, "white"), (1.1, "bright_white"))
"""The upper bound of each ANSI grey's lightness."""
MIN_BACKGROUND_LIGHTNESS = 0.3
"""A darker background becomes black, because coloured text is unreadable on grey."""
MIN_CHROMA = 0.14  # a paler colour becomes a grey
MIN_LIGHTNESS = 0.5  # a darker colour becomes a grey
BRIGHT_LIGHTNESS = 0.98  # a colour at least this light becomes a bright ANSI colour


def text_ink(tone: Tone) -> str:
    """Return the ink of words in `tone`. Only those about a fault have a colour."""
    return tone if tone in FAULT_TONES or tone == "dim" else "plain"


def name_ink(agent: int, *, is_selected: bool, is_key: bool) -> str:
    """Return the ink of an agent's name. It has the agent's colour if that `is_key` to the main view."""
    return "chosen!" if is_selected else f"@{agent}" if is_key else "plain"


@lru_cache(maxsize=20_000)
def agent_colour(agent: int, dark: bool = True) -> str:
    """Return the colour of an agent as `#rrggbb`. All agents have the same lightness and chroma."""
    first, last = AGENT_HUE_RANGE_DEGREES
    hue = math.radians(first + (115.0 + agent * GOLDEN_ANGLE_DEGREES) % 360.0 / 360.0 * (last - first))
    lightness, chroma = (0.80, 0.095) if dark else (0.48, 0.11)
    return _oklch(lightness, chroma, hue)


def ansi_colour(agent: int) -> str:
    """Return the name of an agent's colour on a 16-colour terminal."""
    return ANSI[agent % len(ANSI)]


@lru_cache(maxsize=4_096)
def nearest_by_hue(colour: Color, *, is_background: bool = False) -> Color:
    """Map a colour to one of the 16 ANSI colours by hue.

    Mapping by RGB distance would turn every pale colour white, and warnings red.
    """
    if colour.type != ColorType.TRUECOLOR:
        return colour
    channels = colour.get_truecolor().normalized
    hue, _, value = rgb_to_hsv(*channels)
    if is_background and value < MIN_BACKGROUND_LIGHTNESS:
        return Color.parse("black")
    if value - min(channels) < MIN_CHROMA or value < MIN_LIGHTNESS:
        return Color.parse(next(name for end, name in GREYS if value < end))
    return Color.parse(
        ("bright_" if value >= BRIGHT_LIGHTNESS else "") + next(name for end, name in HUES if 360 * hue < end)
    )


def to_oklab(colour: Color) -> tuple[float, float, float]:
    """Convert `colour` to OKLab, in which distances match perceived differences. `_oklch` cites the matrices."""
    red, green, blue = (_linear(value) for value in colour.get_truecolor().normalized)
    long = math.cbrt(0.4122214708 * red + 0.5363325363 * green + 0.0514459929 * blue)
    medium = math.cbrt(0.2119034982 * red + 0.6806995451 * green + 0.1073969566 * blue)
    short = math.cbrt(0.0883024619 * red + 0.2817188376 * green + 0.6299787005 * blue)
    return (
        0.2104542553 * long + 0.7936177850 * medium - 0.0040720468 * short,
        1.9779984951 * long - 2.4285922050 * medium + 0.4505937099 * short,
        0.0259040371 * long + 0.7827717662 * medium - 0.8086757660 * short,
    )


def _oklch(lightness: float, chroma: float, hue: float) -> str:
    """Convert OKLCH to `#rrggbb`, clipped to sRGB (matrices: Björn Ottosson, A perceptual color space, 2020)."""
    a, b = chroma * math.cos(hue), chroma * math.sin(hue)
    long = (lightness + 0.3963377774 * a + 0.2158037573 * b) ** 3
    medium = (lightness - 0.1055613458 * a - 0.0638541728 * b) ** 3
    short = (lightness - 0.0894841775 * a - 1.2914855480 * b) ** 3
    linear = (
        4.0767416621 * long - 3.3077115913 * medium + 0.2309699292 * short,
        -1.2684380046 * long + 2.6097574011 * medium - 0.3413193965 * short,
        -0.0041960863 * long - 0.7034186147 * medium + 1.7076147010 * short,
    )
    return "#" + "".join(f"{round(255 * _gamma(value)):02x}" for value in linear)


def _linear(value: float) -> float:
    return value / 12.92 if value <= 0.04045 else math.pow((value + 0.055) / 1.055, 2.4)


def _gamma(value: float) -> float:
    value = min(1.0, max(0.0, value))
    return 12.92 * value if value <= 0.0031308 else 1.055 * value ** (1 / 2.4) - 0.055
