"""Area charts: a series filled with eighth blocks, with overlays for theory, other runs and events."""

from collections.abc import Iterable, Sequence
from functools import lru_cache
from math import ceil, isfinite

from engine.base.thinning import thin_to_latest
from engine.base.tone import Tone
from widgets.kit.canvas import BRAILLE
from widgets.kit.sheet import Sheet

EIGHTHS = " ▁▂▃▄▅▆▇█"
THEORY_TOLERANCE = 0.15  # relative deviation within which a value agrees with the theory
RANGE_GLYPH = "░"  # the range of most runs, outside the filled area
RANGE_GLYPH_FILLED = "▓"  # the same range inside the filled area
# The fill is brightest at its crest. These are the shares of background colour mixed into it.
_CREST_FADE_PERCENT = 10
_TOP_FADE_PERCENT = 34
_BOTTOM_FADE_PERCENT = 70
_FADE_STEP_PERCENT = 4
_GRADIENT_EIGHTHS = (1, 12)  # depths below the crest between which its colour blends into that of the body
_RANGE_FADE_FACTOR = 0.7  # applied to the fade inside the range of most runs
_DOTS = tuple(BRAILLE[bits] for bits in (0x40, 0x04, 0x02, 0x01))  # a single dot, lowest first
_STROKES = "▁─▔"  # of a solid line, lowest first


class Area:
    """A chart on `sheet` from column `left` on, for values from `low` to `high`.

    Values outside that range are clamped. The `share` argument of a method is the fraction of the width that its series
    spans.
    """

    __slots__ = ("_crests", "height", "high", "left", "low", "sheet", "width")

    def __init__(self, sheet: Sheet, left: int, low: float, high: float) -> None:
        self.sheet = sheet
        self.left = left
        self.width, self.height = sheet.width - left, sheet.height
        self.low, self.high = low, high
        self._crests: dict[int, int] = {}  # column → its highest filled row

    def _fraction(self, value: float) -> float:
        """Return the height of `value` as a fraction from 0 to 1."""
        span = self.high - self.low
        return min(1.0, max(0.0, (value - self.low) / span)) if span > 0 else 0.0

    def _columns(self, values: Sequence[float], share: float) -> Iterable[tuple[int, float]]:
        """Return (column, value) pairs for the finite values of a series."""
        peaks = column_peaks(values, max(1, round(self.width * share)))
        return [(x, value) for x, value in enumerate(peaks, self.left) if isfinite(value)]

    def fill(self, values: Sequence[float], tone: Tone, share: float = 1.0, *, fade: int = 0) -> None:
        """Fill the area below a series. Zero is drawn as a thin line, and NaN as a gap.

        With `fade`, the percentage of background colour, the area has one colour instead of a gradient.
        """
        cells, inks, height = self.sheet.cells, self.sheet.inks, self.height
        for x, value in self._columns(values, share):
            y = height
            for glyph, ink in filled_column(tone, height, max(1, round(8 * height * self._fraction(value))), fade):
                y -= 1
                if glyph != EIGHTHS[8]:
                    _, slash, background = inks[y][x].partition("/")
                    ink += slash + background
                cells[y][x], inks[y][x] = glyph, ink
            self._crests[x] = y

    def shade_tolerance(self, values: Sequence[float], share: float = 1.0) -> None:
        """Lighten the background within `THEORY_TOLERANCE` of the predicted `values`."""
        for x, value in self._columns(values, share):
            first, last = (self.row_of(value * (1 + side)) for side in (THEORY_TOLERANCE, -THEORY_TOLERANCE))
            self.sheet.set_background(x, first, 1, last - first + 1, "plain~4")

    def shade_range(self, lows: Sequence[float], highs: Sequence[float], share: float = 1.0) -> None:
        """Shade the range between two series, both inside and outside the filled area."""
        cells, inks = self.sheet.cells, self.sheet.inks
        for (x, low), (_, high) in zip(self._columns(lows, share), self._columns(highs, share), strict=False):
            for y in range(self.row_of(high), self.row_of(low) + 1):
                if cells[y][x] == EIGHTHS[8]:
                    cells[y][x], inks[y][x] = RANGE_GLYPH_FILLED, _lighter(inks[y][x])
                elif cells[y][x] == " ":
                    cells[y][x], inks[y][x] = RANGE_GLYPH, "plain~72/plain~82"
                else:
                    inks[y][x] = f"{inks[y][x].partition('/')[0]}/plain~82"

    def dot(self, values: Sequence[float], ink: str, every: int = 2, share: float = 1.0) -> None:
        """Draw a series as a dot in every `every`-th column. If `every` > 1, a dot on the crest recolours it."""
        for x, value in self._columns(values, share):
            level = round((4 * self.height - 1) * self._fraction(value))
            y = self.height - 1 - level // 4
            crest = self.sheet.cells[y][x]
            if (x - self.left) % every or (every == 1 and crest in EIGHTHS[1:8]):
                continue
            if crest in EIGHTHS[1:8]:
                self.sheet.put(x, y, crest, f"{ink}~24")  # neither a glare nor a notch
            else:
                self.sheet.put(x, y, _DOTS[level % 4], ink)

    def line(self, values: Sequence[float], share: float = 1.0) -> None:
        """Draw a series as a solid, dim line, which is brighter on the filled area so that it stays visible."""
        for x, value in self._columns(values, share):
            row, stroke = divmod(round((len(_STROKES) * self.height - 1) * self._fraction(value)), len(_STROKES))
            y = self.height - 1 - row
            cell = self.sheet.cells[y][x]
            if cell not in EIGHTHS[1:8]:  # it would cut a notch into the crest
                self.sheet.put(x, y, _STROKES[stroke], "plain" if cell == EIGHTHS[8] else "dim")

    def mark(self, marks: Iterable[tuple[int, str, Tone]], span: int) -> None:
        """Mark events, given as (time, glyph, tone), on a time axis from 0 to `span`.

        Each mark has a thin line down to the series. Marks in the same column are stacked. They skip the crest, which
        would appear to dip there.
        """
        columns: dict[int, dict[str, Tone]] = {}
        for time, glyph, tone in marks:
            columns.setdefault(self.left + min(self.width - 1, time * self.width // max(1, span)), {})[glyph] = tone
        for x, tones in columns.items():
            crest = self._crests.get(x, self.height)
            rows = [y for y in range(self.height) if y != crest]
            for y, (glyph, tone) in zip(rows, list(tones.items())[-len(rows) :], strict=False):
                self.sheet.put(x, y, glyph, f"{tone}!" if y < crest else f"{tone}!/reverse")
                for below in range(y + 1, crest):
                    self.sheet.put(x, below, "┊", f"{tone}~2")

    def row_of(self, value: float) -> int:
        """Return the row, counted from the top, that has the height of `value`."""
        return self.height - 1 - min(self.height - 1, int(self.height * self._fraction(value)))


@lru_cache(maxsize=4_096)
def filled_column(tone: Tone, height: int, level: int, fade: int = 0) -> tuple[tuple[str, str], ...]:
    """Return the (glyph, ink) cells, lowest first, of a column of `height` rows that is filled to `level` eighths.

    A full cell also has its colour as the background, so that dots can be drawn on it.
    """
    near, far = _GRADIENT_EIGHTHS
    column = []
    for row in range(ceil(level / 8)):
        above = level - 8 * row
        body = _BOTTOM_FADE_PERCENT + (_TOP_FADE_PERCENT - _BOTTOM_FADE_PERCENT) * (row + 1) / height
        depth = above / 2 if above < 8 else above - 4  # of the middle of the cell's filled part
        faded = _CREST_FADE_PERCENT + (body - _CREST_FADE_PERCENT) * min(1.0, max(0.0, (depth - near) / (far - near)))
        ink = f"{tone}~{fade or max(10, round(faded / _FADE_STEP_PERCENT) * _FADE_STEP_PERCENT)}"
        column.append((EIGHTHS[min(8, above)], ink if above < 8 else f"{ink}/{ink}"))
    return tuple(column)


@lru_cache(maxsize=512)
def _lighter(ink: str) -> str:
    """Return the ink of a full cell with less background mixed in."""
    tone, _, faded = ink.partition("/")[0].partition("~")
    lighter = f"{tone}~{max(10, round(int(faded) * _RANGE_FADE_FACTOR / _FADE_STEP_PERCENT) * _FADE_STEP_PERCENT)}"
    return f"{lighter}/{lighter}"


def column_peaks(values: Sequence[float], width: int) -> Sequence[float]:
    """Return a series as `width` values that end with the latest one. A longer series keeps its peaks and dips."""
    if len(values) > width or not values:
        return thin_to_latest(tuple(values), width)
    return [values[ceil(len(values) * column / width) - 1] for column in range(1, width + 1)]
