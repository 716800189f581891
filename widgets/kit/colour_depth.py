"""Convert the theme's colours for a terminal that has only 256 or 16 of them.

Rich's own conversion never turns a dark, bluish colour into a grey, so the theme's backgrounds would all become black.
"""

from functools import cache, lru_cache
from math import dist

from rich.color import Color, ColorType
from rich.segment import Segment
from rich.style import Style
from textual.color import Color as TextualColor
from textual.filter import LineFilter

from widgets.kit.palette import nearest_by_hue, to_oklab

FIXED_COLOURS = range(16, 256)
"""The colours that are the same in every terminal. Users can change the first 16."""
BLACK, WHITE, BLUE, BRIGHT_BLUE = map(Color.parse, ("black", "white", "blue", "bright_blue"))


class ColourLimit(LineFilter):
    """A line filter that leaves only colours that a terminal with `colours` colours, 256 or 16, can show."""

    def __init__(self, colours: int) -> None:
        super().__init__()
        self.colours = colours
        self._convert = _with_16_colours if colours == 16 else _with_256_colours

    def apply(self, segments: list[Segment], background: TextualColor) -> list[Segment]:
        """Return `segments` with their colours converted."""
        return [
            Segment(text, style + self._convert(style.color, style.bgcolor) if style else style, control)
            for text, style, control in segments
        ]


@lru_cache(maxsize=4_096)
def _with_256_colours(colour: Color | None, background: Color | None) -> Style:
    return Style(color=colour and nearest_of_256(colour), bgcolor=background and nearest_of_256(background))


@lru_cache(maxsize=4_096)
def _with_16_colours(colour: Color | None, background: Color | None) -> Style:
    """Return the nearest ANSI colours in which the text stays readable."""
    text = colour and nearest_by_hue(colour)
    fill = background and nearest_by_hue(background, is_background=True)
    if text and text == fill and colour != background:  # dim text would vanish
        text = BLACK if "white" in text.name else WHITE
    if (text, fill) == (BLUE, BLACK):  # the usual ANSI blue is nearly as dark as black
        text = BRIGHT_BLUE
    elif (text, fill) == (BLACK, BLUE):
        fill = BRIGHT_BLUE
    return Style(color=text, bgcolor=fill, bold=False if text == BLACK else None)  # xterm draws bold black as grey


@lru_cache(maxsize=4_096)
def nearest_of_256(colour: Color) -> Color:
    """Return the fixed colour that looks most like a 24-bit `colour`. Distance in RGB would turn dark cyan violet."""
    if colour.type != ColorType.TRUECOLOR:
        return colour
    wanted = to_oklab(colour)
    return min(_fixed_colours(), key=lambda candidate: dist(candidate[1], wanted))[0]


@cache
def _fixed_colours() -> list[tuple[Color, tuple[float, float, float]]]:
    return [(colour, to_oklab(colour)) for colour in map(Color.from_ansi, FIXED_COLOURS)]
