"""Render styled chart lines as SVG. Braille dots and blocks become shapes, because many fonts lack them."""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from html import escape

from app.base.reports.chart_output import BACKGROUND, FOREGROUND, RGB, ink_colours
from widgets.kit.area import EIGHTHS
from widgets.kit.canvas import DOT_BITS
from widgets.kit.text import Line, cells, line_cells

FONTS = "DejaVu Sans Mono, Menlo, Consolas, monospace"
WIDTH, HEIGHT = 9, 18  # pixels of a cell
BASELINE = 14
SHADES = {"░": 0.25, "▒": 0.5, "▓": 0.75}
_PIECES = re.compile(r"([\u2800-\u28ff]+)|([▁-█░▒▓]+)|[^\s\u2800-\u28ff▁-█░▒▓]+")


def as_svg(lines: Sequence[Line], title: str) -> str:
    """Return `lines` as an SVG document, with a margin of half a cell above and below and one cell at the sides."""
    width, height = (max(map(line_cells, lines)) + 2) * WIDTH, (len(lines) + 1) * HEIGHT
    layers = _Layers()
    for row, line in enumerate(lines):
        x, y = WIDTH, HEIGHT // 2 + row * HEIGHT
        for text, ink in line:
            layers.add(x, y, text, ink)
            x += cells(text) * WIDTH
    box = f'viewBox="0 0 {width} {height}"'
    font = f'font-family="{FONTS}" font-size="15"'
    return "\n".join(
        [
            f'<svg xmlns="http://www.w3.org/2000/svg" {box} {font}>',
            f"<title>{escape(title)}</title>",
            _svg_rectangle(0, 0, width, height, _hex_colour(BACKGROUND)),
            *layers.elements(),
            "</svg>\n",
        ]
    )


class _Layers:
    """SVG elements in three layers: backgrounds and blocks, then dots, then text."""

    def __init__(self) -> None:
        self._shapes: list[str] = []
        self._dots: dict[str, list[str]] = defaultdict(list)  # by colour
        self._texts: list[str] = []

    def add(self, x: int, y: int, text: str, ink: str) -> None:
        """Add `text` in the style `ink`, with its top left corner at (`x`, `y`)."""
        foreground, background, is_bold = ink_colours(ink)
        colour = _hex_colour(foreground or FOREGROUND)
        if background is not None:
            self._shapes.append(_svg_rectangle(x, y, cells(text) * WIDTH, HEIGHT, _hex_colour(background)))
        for piece in _PIECES.finditer(text):
            left = x + cells(text[: piece.start()]) * WIDTH
            dots, blocks = piece.groups()
            if dots:
                for index, character in enumerate(dots):
                    self._dots[colour] += _braille_dot_segments(left + index * WIDTH, y, ord(character) - 0x2800)
            elif blocks:
                self._shapes += [
                    _svg_block_element(left + index * WIDTH, y, block, colour) for index, block in enumerate(blocks)
                ]
            else:
                position = f'x="{left}" y="{y + BASELINE}" textLength="{cells(piece[0]) * WIDTH}"'
                weight = ' font-weight="bold"' if is_bold else ""
                self._texts.append(f'<text {position} fill="{colour}"{weight}>{escape(piece[0])}</text>')

    def elements(self) -> Iterator[str]:
        """Yield all elements from back to front."""
        yield from self._shapes
        for colour, segments in self._dots.items():
            yield f'<path d="{"".join(segments)}" stroke="{colour}" stroke-width="2" stroke-linecap="round"/>'
        yield from self._texts


def _hex_colour(colour: RGB) -> str:
    return "#" + "".join([f"{part:02x}" for part in colour])


def _svg_rectangle(x: int, y: float, width: int, height: float, colour: str, attributes: str = "") -> str:
    return f'<rect x="{x}" y="{y:g}" width="{width}" height="{height:g}" fill="{colour}"{attributes}/>'


def _svg_block_element(x: int, y: int, character: str, colour: str) -> str:
    if character in SHADES:
        return _svg_rectangle(x, y, WIDTH, HEIGHT, colour, f' opacity="{SHADES[character]}"')
    height = HEIGHT * EIGHTHS.index(character) / 8
    return _svg_rectangle(x, y + HEIGHT - height, WIDTH, height, colour)


def _braille_dot_segments(x: int, y: int, bits: int) -> Iterator[str]:
    """Yield each dot of a braille cell as a zero-length path segment, which round line caps turn into a dot."""
    for row, row_bits in enumerate(DOT_BITS):
        for column, bit in enumerate(row_bits):
            if bits & bit:
                yield f"M{x + 2.25 + 4.5 * column:g} {y + 2.25 + 4.5 * row:g}h0"
