"""Textual strips that render with as few escape sequences as possible.

Textual sets and resets all attributes around each segment. `LeanStrip` writes only the attributes that change, and lets
spaces keep their neighbour's style where that looks the same. This halves the output.
"""

from collections.abc import Iterable, Sequence

from rich.console import Console
from rich.segment import Segment
from rich.style import Style
from textual.strip import Strip

RESET = "\x1b[0m"
_KEY_BASE = 1 << 16
_ATTRIBUTES = ("1", "2", "3", "4", "5", "6", "7", "8", "9", "21", "51", "52", "53")
_SHOWS_ON_BLANKS = {"4", "7", "9", "21", "51", "52", "53"}

Piece = tuple[str, int]
"""A text and its ink number."""


class Inks:
    """A table of numbered styles, with the shortest escape sequence between any two. Number 0 is the null style."""

    def __init__(self) -> None:
        self.styles: list[Style] = [Style.null()]
        self.space_styles: list[tuple[str, ...] | None] = [None]
        """The attributes of each style that are visible on a space."""
        self.changes = _SequenceCache(self)
        self._codes: list[tuple[frozenset[str], str, str]] = [(frozenset(), "", "")]
        self._numbers: dict[Style, int] = {self.styles[0]: 0}

    def number(self, style: Style) -> int:
        """Return the number of `style`, adding it to the table if it is new."""
        number = self._numbers.get(style)
        if number is None:
            number = self._numbers[style] = len(self.styles)
            bits = style._attributes & style._set_attributes
            attributes = frozenset(code for bit, code in enumerate(_ATTRIBUTES) if bits & (1 << bit))
            fore = ";".join(style.color.get_ansi_codes()) if style.color else ""
            back = ";".join(style.bgcolor.get_ansi_codes(False)) if style.bgcolor else ""
            visible = tuple(sorted(attributes & _SHOWS_ON_BLANKS))
            self.styles.append(style)
            self.space_styles.append((back, fore, *visible) if visible else (back,))
            self._codes.append((attributes, fore, back))
        return number

    def change(self, before: int, after: int) -> str:
        """Return the escape sequence from ink `before` to ink `after`, or "" if they look the same."""
        attributes_before, fore_before, back_before = self._codes[before]
        attributes, fore, back = self._codes[after]
        if attributes_before - attributes or (fore_before and not fore) or (back_before and not back):
            codes = ["0", *sorted(attributes), fore, back]
        else:
            codes = sorted(attributes - attributes_before)
            if fore != fore_before:
                codes.append(fore)
            if back != back_before:
                codes.append(back)
        text = ";".join(filter(None, codes))
        return f"\x1b[{text}m" if text else ""


class _SequenceCache(dict[int, str]):
    """A cache of escape sequences, keyed by `before * _KEY_BASE + after`."""

    def __init__(self, inks: Inks) -> None:
        super().__init__()
        self._inks = inks

    def __missing__(self, key: int) -> str:
        text = self[key] = self._inks.change(*divmod(key, _KEY_BASE))
        return text


class LeanStrip(Strip):
    """A strip of pieces with numbered inks. `width` is their total width in cells."""

    __slots__ = ("_encoded", "_inks", "_pieces")

    def __init__(self, pieces: Sequence[Piece], width: int, inks: Inks) -> None:
        styles = inks.styles
        super().__init__([Segment(text, styles[ink]) for text, ink in pieces if text], width)
        self._pieces = pieces
        self._inks = inks
        self._encoded: str | None = None

    @property
    def text(self) -> str:
        """The text of the line, without styles."""
        return "".join([text for text, _ in self._pieces])

    def divide(self, cuts: Iterable[int]) -> Sequence[Strip]:
        """Split the strip at the cells in `cuts`."""
        cuts = list(cuts)
        if cuts == [self.cell_length]:
            return [self]
        return super().divide(cuts)

    def render(self, console: Console) -> str:
        """Return the line with its escape sequences."""
        line = self._encoded
        if line is None:
            inks = self._inks
            changes, space_styles = inks.changes, inks.space_styles
            pieces = self._pieces
            out: list[str] = []
            current = 0
            if len(pieces) > 1 and pieces[0][0].isspace() and space_styles[pieces[0][1]] == space_styles[pieces[1][1]]:
                current = pieces[1][1]  # leading spaces take the style of the next piece
                out.append(changes[current])
            for text, ink in pieces:
                if ink != current and (space_styles[ink] != space_styles[current] or not text.isspace()):
                    out.append(changes[current * _KEY_BASE + ink])
                    current = ink
                out.append(text)
            if current:
                out.append(RESET)
            line = self._encoded = "".join(out)
        return line
