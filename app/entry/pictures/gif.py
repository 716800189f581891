"""Export an animation as a GIF, rasterized from the screen's cells.

The first pass captures the frames and stores the cells that change. The 255 most important colours then form one global
palette, and index 255 is transparent. The second pass paints the frames and writes only the rectangle that changed.
"""

from collections import Counter
from collections.abc import Iterator
from functools import lru_cache
from typing import BinaryIO

from PIL import GifImagePlugin, Image

from app.base.reports.cells import HEIGHT, WIDTH, character_mask
from app.base.reports.chart_output import RGB, blend
from app.entry.pictures.cell_changes import CellChanges
from app.entry.pictures.cell_style import CellStyle, resolve_style, with_font_warning
from app.entry.pictures.headless_app import Animation, Frame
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
        self._cells = CellChanges()
        self._changes: list[tuple[float, Change]] = []  # Each with its time in seconds.

    def add(self, lines: Frame, shown_s: float) -> None:
        """Append a frame, which is shown for `shown_s` seconds."""
        change = {
            (row, column): resolve_style(cells[column])
            for row, cells, columns in self._cells.compare(lines)
            for column in columns
            if cells[column][0]  # not the second half of a wide character
        }
        if change:
            self._changes.append((self._duration_s, change))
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
    """Paints successive frames in palette indices. A pixel that has not changed is transparent."""

    def __init__(self, size: tuple[int, int], palette: Palette) -> None:
        self._palette = palette
        self._size = (size[0] * WIDTH, size[1] * HEIGHT)
        self._shown: dict[tuple[int, int], bytes] = {}  # The tile that starts in each cell, by row and column.
        self._tiles: dict[CellStyle, bytes] = {}

    def encode_header(self) -> bytes:
        """Return the GIF header: the size, the palette and the extension that makes the animation loop."""
        width, height = (pixels.to_bytes(2, "little") for pixels in self._size)
        loop_extension = b"!\xff\x0bNETSCAPE2.0\x03\x01\0\0\0"
        return b"GIF89a" + width + height + b"\xf7\0\0" + self._palette.colour_table() + loop_extension

    def encode_frame(self, change: Change, delay: int) -> list[bytes]:
        """Paint `change`, and return the encoded frame, which is shown for `delay` hundredths of a second."""
        rows, columns = zip(*change, strict=True)
        left, top, bottom = min(columns) * WIDTH, min(rows) * HEIGHT, (max(rows) + 1) * HEIGHT
        right = max(column + cell_style.cells for (_, column), cell_style in change.items()) * WIDTH
        picture = Image.new("L", (min(right, self._size[0]) - left, bottom - top), TRANSPARENT_INDEX)
        for (row, column), cell_style in change.items():
            tile = self._cell_tile(cell_style)
            changed = _changed_pixels(self._shown.get((row, column), b""), tile)
            picture.paste(changed, (column * WIDTH - left, row * HEIGHT - top))
            self._shown[row, column] = tile
            if cell_style.cells == 2:
                self._shown.pop((row, column + 1), None)
        return GifImagePlugin.getdata(
            picture, (left, top), duration=10 * delay, transparency=TRANSPARENT_INDEX, disposal=1
        )

    def _cell_tile(self, cell_style: CellStyle) -> bytes:
        """Return the palette index of each pixel of a character, row by row."""
        if cell_style not in self._tiles:
            indices = [
                self._palette.nearest_index(blend(cell_style.back, cell_style.fore, level / LEVELS))
                for level in range(LEVELS + 1)
            ]
            covered = character_mask(cell_style.character, cell_style.bold, cell_style.cells)
            tile = [indices[(part * LEVELS + 127) // 255] for part in covered.tobytes()]
            if cell_style.underlined:
                tile[-2 * covered.width : -covered.width] = [indices[LEVELS]] * covered.width
            self._tiles[cell_style] = bytes(tile)
        return self._tiles[cell_style]


@lru_cache(maxsize=8192)  # The same few characters replace each other again and again.
def _changed_pixels(before: bytes, tile: bytes) -> Image.Image:
    """Return an image of `tile`, which is transparent where it equals a tile `before` of the same width."""
    if len(before) == len(tile):
        tile = bytes([TRANSPARENT_INDEX if old == new else new for old, new in zip(before, tile, strict=True)])
    return Image.frombytes("L", (len(tile) // HEIGHT, HEIGHT), tile)
