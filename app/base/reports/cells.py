"""Rasterize the character of one screen cell into a coverage mask.

Text uses DejaVu Sans Mono, which is bundled in `styles` because a machine may have no fonts. Lines, blocks and braille
dots are drawn directly, so that they join the neighbouring cells without gaps.
"""

import unicodedata
from functools import cache, lru_cache

from PIL import Image, ImageChops, ImageDraw, ImageFont

from styles import FONT

WIDTH, HEIGHT = 9, 18  # pixels of a cell
FONT_SIZE = 15  # At this size, a character is 9.03 pixels wide.
BASELINE = 14
MIDDLE = (WIDTH // 2, HEIGHT // 2)
BOLD_OFFSET = 0.6  # pixels
ROUNDED_CORNERS = {"╭": (1, 1), "╮": (-1, 1), "╰": (1, -1), "╯": (-1, -1)}  # the directions of the two arms
CORNER_RADIUS = 5  # The curve then ends at the edge of the cell.
OVERSAMPLING = 8
WEIGHTS = {"LIGHT": 1, "SINGLE": 1, "HEAVY": 3, "DOUBLE": 3}
ARMS = {
    "UP": ("UP",),
    "DOWN": ("DOWN",),
    "LEFT": ("LEFT",),
    "RIGHT": ("RIGHT",),
    "VERTICAL": ("UP", "DOWN"),
    "HORIZONTAL": ("LEFT", "RIGHT"),
}
DASHES = {"DOUBLE DASH": 2, "TRIPLE DASH": 3, "QUADRUPLE DASH": 4}
SHADES = {"░": 64, "▒": 128, "▓": 191}
SQUARES = {"■": 255, "□": 0}  # The font's squares fill the width of the cell, so a row of them could not be counted.
PAUSE = "‖"  # The only glyph of the interface that the font lacks.
NOT_A_CHARACTER = "\uffff"  # No font has it.
# Indexed by a bit mask minus 1. The bits are upper left, upper right, lower left and lower right.
QUADRANTS = "▘▝▀▖▌▞▛▗▚▐▜▄▙▟█"
BRAILLE = ((0, 0), (0, 1), (0, 2), (1, 0), (1, 1), (1, 2), (0, 3), (1, 3))  # column and row of each bit


@lru_cache(maxsize=8192)
def character_mask(character: str, bold: bool = False, cells: int = 1, scale: int = 1) -> Image.Image:
    """Return an image of how much `character`, which is `cells` wide, covers each pixel (0 to 255).

    The image has `scale` times the width and the height of the cells.
    """
    size = (WIDTH * cells * scale, HEIGHT * scale)
    if character.isspace() or not character:
        return Image.new("L", size)
    if character in ROUNDED_CORNERS:
        return _rounded_corner_mask(character).resize(size, Image.Resampling.BOX)
    shape = Image.new("L", (WIDTH * cells, HEIGHT))
    if _draw_shape(ImageDraw.Draw(shape), character):
        return shape.resize(size, Image.Resampling.NEAREST)
    image = _text_mask(character, size, scale, 0)
    # The bundled font has no bold face, so overprint with a small offset.
    return ImageChops.lighter(image, _text_mask(character, size, scale, BOLD_OFFSET)) if bold else image


@lru_cache(maxsize=8192)
def can_draw(character: str) -> bool:
    """Return False for a character that the font lacks, and draws as an empty box."""
    return character_mask(character).tobytes() != character_mask(NOT_A_CHARACTER).tobytes()


def _text_mask(character: str, size: tuple[int, int], scale: int, offset: float) -> Image.Image:
    image = Image.new("L", size)
    ImageDraw.Draw(image).text((offset * scale, BASELINE * scale), character, 255, _load_font(scale), anchor="ls")
    return image


@cache
def _load_font(scale: int) -> ImageFont.FreeTypeFont:
    return ImageFont.truetype(FONT, FONT_SIZE * scale)


def _rounded_corner_mask(character: str) -> Image.Image:
    """Return a rounded corner at the scale OVERSAMPLING. It is one corner of a box that extends beyond the cell."""
    image = Image.new("L", (WIDTH * OVERSAMPLING, HEIGHT * OVERSAMPLING))
    (x, y), (across, down) = MIDDLE, ROUNDED_CORNERS[character]
    left, right = sorted((x, x + across * 2 * WIDTH))
    top, bottom = sorted((y, y + down * 2 * HEIGHT))
    box = (left * OVERSAMPLING, top * OVERSAMPLING, (right + 1) * OVERSAMPLING - 1, (bottom + 1) * OVERSAMPLING - 1)
    ImageDraw.Draw(image).rounded_rectangle(box, CORNER_RADIUS * OVERSAMPLING, outline=255, width=OVERSAMPLING)
    return image


def _draw_shape(draw: ImageDraw.ImageDraw, character: str) -> bool:
    """Draw a character that consists of rectangles. Return False if the font has to draw it."""
    code = ord(character[0])
    if character == PAUSE:
        draw.rectangle((2, 4, 3, BASELINE), fill=255)
        draw.rectangle((6, 4, 7, BASELINE), fill=255)
    elif character in SQUARES:
        draw.rectangle((1, MIDDLE[1] - 3, WIDTH - 2, MIDDLE[1] + 3), fill=SQUARES[character], outline=255)
    elif 0x2800 <= code <= 0x28FF:
        _draw_braille(draw, code - 0x2800)
    elif 0x2580 <= code <= 0x259F:
        _draw_block_element(draw, character)
    else:
        return 0x2500 <= code <= 0x257F and _draw_box_character(draw, character)
    return True


def _draw_braille(draw: ImageDraw.ImageDraw, bits: int) -> None:
    for bit, (column, row) in enumerate(BRAILLE):
        if bits >> bit & 1:
            x, y = 2 + 4 * column, 2 + 4 * row + row // 2
            draw.rectangle((x - 1, y - 1, x, y), fill=255)


def _draw_block_element(draw: ImageDraw.ImageDraw, character: str) -> None:
    """Draw a block element as rectangles."""
    code = ord(character)
    if character in SHADES:
        draw.rectangle((0, 0, WIDTH, HEIGHT), fill=SHADES[character])
    elif 0x2581 <= code <= 0x2588:  # lower one eighth to full
        draw.rectangle((0, HEIGHT - round(HEIGHT * (code - 0x2580) / 8), WIDTH, HEIGHT), fill=255)
    elif 0x2589 <= code <= 0x258F:  # left seven eighths to one eighth
        draw.rectangle((0, 0, round(WIDTH * (0x2590 - code) / 8) - 1, HEIGHT), fill=255)
    elif character == "▔":
        draw.rectangle((0, 0, WIDTH, round(HEIGHT / 8) - 1), fill=255)
    elif character == "▕":
        draw.rectangle((WIDTH - 1, 0, WIDTH, HEIGHT), fill=255)
    else:
        bits = QUADRANTS.index(character) + 1
        x, y = MIDDLE
        for bit, box in enumerate(
            ((0, 0, x - 1, y - 1), (x, 0, WIDTH, y - 1), (0, y, x - 1, HEIGHT), (x, y, WIDTH, HEIGHT))
        ):
            if bits >> bit & 1:
                draw.rectangle(box, fill=255)


def _draw_box_character(draw: ImageDraw.ImageDraw, character: str) -> bool:
    """Draw a box-drawing character from its Unicode name. Return False for diagonals, which the font draws."""
    name = unicodedata.name(character).removeprefix("BOX DRAWINGS ")
    if "DIAGONAL" in name:
        return False
    pieces = next((count for dash, count in DASHES.items() if dash in name), 1)
    for dash in DASHES:
        name = name.replace(f" {dash}", "")
    x, y = MIDDLE
    for arm, weight in box_arm_thicknesses(name).items():
        half = weight // 2
        box = {
            "UP": (x - half, 0, x + half, y + half),
            "DOWN": (x - half, y - half, x + half, HEIGHT),
            "LEFT": (0, y - half, x + half, y + half),
            "RIGHT": (x - half, y - half, WIDTH, y + half),
        }[arm]
        draw.rectangle(box, fill=255)
    for gap in range(pieces if pieces > 1 else 0):
        if "VERTICAL" in name:
            end = round(HEIGHT * (gap + 1) / pieces)
            draw.rectangle((0, end - 2, WIDTH, end - 1), fill=0)
        else:
            end = round(WIDTH * (gap + 1) / pieces)
            draw.rectangle((end - 1, 0, end - 1, HEIGHT), fill=0)
    return True


def box_arm_thicknesses(name: str) -> dict[str, int]:
    """Return the thickness in pixels of each arm of the box-drawing character with the Unicode name `name`.

    Examples of names: LIGHT DOWN AND RIGHT; DOWN HEAVY AND HORIZONTAL LIGHT; LIGHT LEFT AND HEAVY RIGHT.
    """
    words = name.split()
    weight_comes_first = words[0] in WEIGHTS  # Weights come either before or after their directions.
    weights: dict[str, int] = {}
    weight = 1
    unweighted: list[str] = []
    for word in words:
        if word in WEIGHTS:
            weight = WEIGHTS[word]
            weights.update(dict.fromkeys(unweighted, weight))
            unweighted = []
        elif word in ARMS and weight_comes_first:
            weights.update(dict.fromkeys(ARMS[word], weight))
        elif word in ARMS:
            unweighted += ARMS[word]
    return weights
