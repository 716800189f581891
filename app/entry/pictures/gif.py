"""Export an animation as a GIF, rasterized from the screen's cells.

The first pass captures the frames and stores the cells that change. The 255 most important colours then form one global
palette, and index 255 is transparent. The second pass paints the frames and writes only the rectangle that changed.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from typing import BinaryIO

from PIL import GifImagePlugin, Image, ImageChops

from app.base.reports.cells import HEIGHT, WIDTH, character_mask
from app.entry.pictures.cell_style import RGB, CellStyle, blend, resolve_style, with_font_warning
from app.entry.pictures.headless_app import Animation, Frame, split_into_cells
from app.runs.export.request import ExportRequest
from app.runs.export.time_span import Progress, TimeSpan

LEVELS = 6  # Anti-aliasing steps between background and foreground.
TRANSPARENT_INDEX = 255  # The palette index of pixels that keep their previous colour.
LAST_FRAME_S = 1.0  # The last frame stays this long before the animation loops.
MAX_DELAY_CS = 60_000  # Per frame, in hundredths of a second.
CAPTURE_SHARE = 0.6  # The first pass's share of the progress bar.


Change = dict[tuple[int, int], CellStyle]
"""The new style of each changed cell, by row and column."""


def write_gif(file: BinaryIO, span: TimeSpan, request: ExportRequest, progress: Progress) -> str:
    """Write the animation that `request` asks for to `file`, and return a description of it."""
    animation = Animation(span, request)
    gif = GifAnimation(animation.size)
    animation.run(gif.add, lambda share, text: progress(CAPTURE_SHARE * share, text))
    gif.write(file, lambda share, text: progress(CAPTURE_SHARE + (1 - CAPTURE_SHARE) * share, text))
    return with_font_warning(animation.summary(), gif.characters(), "asciicast")


class GifAnimation:
    """Collects screens of `size` (columns, rows), and writes them as a GIF."""

    def __init__(self, size: tuple[int, int]) -> None:
        self._size = size
        self._duration_s = 0.0
        self._previous: Frame = []
        self._changes: list[tuple[float, Change]] = []  # Each with its time in seconds.

    def add(self, lines: Frame, shown_s: float) -> None:
        """Append a frame, which is shown for `shown_s` seconds."""
        if change := _changed_cells(self._previous, lines):
            self._changes.append((self._duration_s, change))
        self._previous = lines
        self._duration_s += shown_s

    def characters(self) -> Iterator[str]:
        """Yield the character of each cell that is painted."""
        return (style.character for _, change in self._changes for style in change.values())

    def write(self, file: BinaryIO, progress: Progress) -> None:
        changes = self._changes
        painter = Painter(
            self._size, Palette(Counter(cell_style for _, change in changes for cell_style in change.values()))
        )
        file.write(painter.encode_header())
        ends = [start for start, _ in changes[1:]] + [self._duration_s + LAST_FRAME_S]
        elapsed = 0  # Hundredths of a second.
        for index, ((_, change), end) in enumerate(zip(changes, ends, strict=True)):
            delay = min(MAX_DELAY_CS, max(1, round(100 * end) - elapsed))
            elapsed += delay
            file.writelines(painter.encode_frame(change, delay))
            progress(index / len(changes), "painting")
        file.write(b";")


def _changed_cells(before: Frame, after: Frame) -> Change:
    change: Change = {}
    for row, line in enumerate(after):
        if row < len(before) and before[row] == line:
            continue
        cells = split_into_cells(line)
        old = split_into_cells(before[row]) if row < len(before) else []
        for column, cell in enumerate(cells):
            if cell[0] and (column >= len(old) or cell != old[column]):
                change[row, column] = resolve_style(cell)
    return change


class Palette:
    """The 255 colours of an animation.

    Cell colours take priority over anti-aliasing colours, then frequent over rare.
    """

    def __init__(self, cell_styles: Counter[CellStyle]) -> None:
        solid: Counter[RGB] = Counter()
        edges: Counter[RGB] = Counter()
        for cell_style, count in cell_styles.items():
            solid[cell_style.back] += count
            if not cell_style.character.isspace():
                solid[cell_style.fore] += count
                for level in range(1, LEVELS):
                    edges[blend(cell_style.back, cell_style.fore, level / LEVELS)] += count
        ranked = dict.fromkeys(colour for counts in (solid, edges) for colour, _ in counts.most_common())
        self.colours = list(ranked)[:TRANSPARENT_INDEX]
        self._indices = {colour: index for index, colour in enumerate(self.colours)}

    def nearest_index(self, colour: RGB) -> int:
        """Return the index of `colour`, or of the nearest colour in the palette."""
        if colour not in self._indices:
            self._indices[colour] = min(
                range(len(self.colours)), key=lambda index: _squared_distance(self.colours[index], colour)
            )
        return self._indices[colour]

    def colour_table(self) -> bytes:
        """Return the GIF global colour table."""
        return bytes(part for colour in self.colours for part in colour).ljust(3 * 256, b"\0")


def _squared_distance(one: RGB, other: RGB) -> int:
    return sum((a - b) ** 2 for a, b in zip(one, other, strict=True))


class Painter:
    """Paints successive frames on a canvas of palette indices."""

    def __init__(self, size: tuple[int, int], palette: Palette) -> None:
        self._palette = palette
        self._size = (size[0] * WIDTH, size[1] * HEIGHT)
        self._canvas = Image.new("L", self._size, TRANSPARENT_INDEX)
        self._tiles: dict[CellStyle, Image.Image] = {}

    def encode_header(self) -> bytes:
        """Return the GIF header: the size, the palette and the extension that makes the animation loop."""
        width, height = (pixels.to_bytes(2, "little") for pixels in self._size)
        loop_extension = b"!\xff\x0bNETSCAPE2.0\x03\x01\0\0\0"
        return b"GIF89a" + width + height + b"\xf7\0\0" + self._palette.colour_table() + loop_extension

    def encode_frame(self, change: Change, delay: int) -> list[bytes]:
        """Paint `change`, and return the encoded frame, which is shown for `delay` hundredths of a second."""
        tops = [row * HEIGHT for row, _ in change]
        lefts = [column * WIDTH for _, column in change]
        top, bottom = min(tops), max(tops) + HEIGHT
        left = min(lefts)
        right = max(column * WIDTH + cell_style.cells * WIDTH for (_, column), cell_style in change.items())
        right = min(right, self._size[0])
        box = (left, top, right, bottom)
        before = self._canvas.crop(box)
        for (row, column), cell_style in change.items():
            self._canvas.paste(self._cell_tile(cell_style), (column * WIDTH, row * HEIGHT))
        after = self._canvas.crop(box)
        differs = ImageChops.difference(before, after).point([0] + [255] * 255)
        changed = Image.composite(after, Image.new("L", after.size, TRANSPARENT_INDEX), differs)
        picture = Image.frombytes("P", after.size, changed.tobytes())
        return GifImagePlugin.getdata(
            picture, (left, top), duration=10 * delay, transparency=TRANSPARENT_INDEX, disposal=1
        )

    def _cell_tile(self, cell_style: CellStyle) -> Image.Image:
        if cell_style not in self._tiles:
            indices = [
                self._palette.nearest_index(blend(cell_style.back, cell_style.fore, level / LEVELS))
                for level in range(LEVELS + 1)
            ]
            covered = character_mask(cell_style.character, cell_style.bold, cell_style.cells)
            tile = covered.point([indices[(part * LEVELS + 127) // 255] for part in range(256)])
            if cell_style.underlined:
                tile.paste(indices[LEVELS], (0, HEIGHT - 2, tile.width, HEIGHT - 1))
            self._tiles[cell_style] = tile
        return self._tiles[cell_style]
