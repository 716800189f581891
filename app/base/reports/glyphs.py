"""ASCII fallbacks for terminals that lack braille, block and arrow glyphs, or draw them two cells wide.

The application always draws with the full glyphs. On the way to the terminal, each is replaced by one ASCII character,
so that legends, charts and texts still agree.
"""

import os
import unicodedata
from collections.abc import Mapping
from typing import TextIO

FULL, PLAIN = "full", "plain"
CHOICES = (FULL, PLAIN)
LOCALE = ("LC_ALL", "LC_CTYPE", "LANG")  # the first that is set decides
PORTABLE_LOCALES = ("C", "POSIX")  # scripts set them for a fixed sort order, and they name no encoding
LIMITED_TERMINALS = ("linux", "vt100", "vt102", "vt220", "vt320")
"""The `TERM` values of terminals whose font lacks braille and most other glyphs."""
NONE = "?"
"""The replacement for a glyph without an ASCII counterpart."""

_REPLACEMENTS = {
    "*": "●•★", "o": "○°◦", "@": "◉◎↻↺", ":": "◌░┊╎┆┇╏", "c": "◐", "d": "◑δ", ".": "·", "~": "…⋯≈",
    "x": "✕×✶", "X": "✗", "v": "✓↓▾", "V": "▽▼√", "&": "☠▓", "%": "▒◷", "#": "■█▇▰▉▊▋▙▛▜▟", "D": "□", "B": "▣◈",
    "A": "▲▴∆", "^": "△↑↥", "$": "◆", "?": "◇", ")": "▷", "(": "◁", "[": "⌈", "]": "⌉",
    ">": "▶▸▹→›‣≥", "<": "◀◂◃←‹↶⌫≤«", "W": "♛♕", "J": "♪", "M": "✉", "H": "♥",
    "Y": "Ψ⋎", "Z": "◪", "z": "↯", "s": "✂", "w": "✎", "+": "±▆†", "=": "▅▄⇄≡", "!": "≠", "0": "∅⊘", "8": "∞",
    "|": "‖▌▐▍▎▏▕│┃║", "_": "▁", "-": "▪▱▃–—−⁻─┄┈╌╴╶╸╺", '"': "“”„▀▔", "'": "‘’▘▝",
    ",": "▖▗▂", "/": "╱÷▞", "\\": "╲▚", "f": "φ", "l": "λ", "u": "µμ", "p": "π", "S": "Σ§∫", "T": "⏱",
}  # fmt: skip
"""The glyphs that each ASCII character replaces. Glyphs that appear in the same view have different replacements."""
_BRAILLE_SHAPES = {
    0x01: "'", 0x08: "'", 0x09: '"', 0x02: ".", 0x10: ".", 0x04: ".", 0x20: ".", 0x40: ".", 0x80: ".", 0x12: "-",
    0x24: "-", 0xC0: "_", 0x47: "|", 0xB8: "|", 0x5A: "/", 0x3C: "/", 0xA5: "\\", 0x63: "\\", 0xFF: "#",
}  # fmt: skip
"""ASCII characters for braille dot patterns. Any other pattern uses the nearest of these."""


class _TranslationTable(dict[int, str]):
    """A translation table that computes and caches missing entries."""

    def __missing__(self, code: int) -> str:
        replacement = self[code] = _ascii_fallback(chr(code))
        return replacement


def to_ascii(text: str) -> str:
    """Replace each glyph in `text` by an ASCII character.

    Double-width characters are kept, since a user who types them can display them.
    """
    return text if text.isascii() else text.translate(_TRANSLATION)


def needs_ascii(environment: Mapping[str, str]) -> bool:
    """Return whether `environment` names a limited terminal or a locale that is not UTF-8."""
    return not _is_utf8(_locale(environment)) or environment.get("TERM") in LIMITED_TERMINALS


def stream_needs_ascii(stream: TextIO) -> bool:
    """Return whether the reader of `stream` needs ASCII. Python itself writes UTF-8 in every locale."""
    if stream.isatty():
        return needs_ascii(os.environ)
    locale = _locale(os.environ)
    return not _is_utf8(locale) and locale not in PORTABLE_LOCALES


def for_stream(text: str, stream: TextIO) -> str:
    """Return `text` with the glyphs that the reader of `stream` can display."""
    return to_ascii(text) if stream_needs_ascii(stream) else text


def _locale(environment: Mapping[str, str]) -> str:
    """Return the name of the locale. A missing one, as is common in containers, counts as UTF-8."""
    return next((environment[name] for name in LOCALE if environment.get(name)), "UTF-8")


def _is_utf8(locale: str) -> bool:
    return "utf8" in locale.lower().replace("-", "")


def _ascii_fallback(glyph: str) -> str:
    """Return the ASCII character for a `glyph` that is not in the table."""
    code = ord(glyph)
    if code < 0x80:
        return glyph
    if 0x2800 <= code < 0x2900:
        dots = code - 0x2800
        return _BRAILLE_SHAPES[min(_BRAILLE_SHAPES, key=lambda shape: (shape ^ dots).bit_count())] if dots else " "
    if unicodedata.east_asian_width(glyph) in "WF" or unicodedata.combining(glyph):
        return glyph
    if 0x2500 <= code < 0x2580:  # box drawing
        name = unicodedata.name(glyph)
        upright = any(part in name for part in ("VERTICAL", "UP", "DOWN"))
        if any(part in name for part in ("HORIZONTAL", "LEFT", "RIGHT")):
            if upright:
                return "+"
            return "=" if "HEAVY" in name or "DOUBLE" in name else "-"
        return "|"
    letter = unicodedata.normalize("NFKD", glyph)[0]
    return letter if letter.isascii() else NONE


_TRANSLATION = _TranslationTable({ord(glyph): shown for shown, glyphs in _REPLACEMENTS.items() for glyph in glyphs})
