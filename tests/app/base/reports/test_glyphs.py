"""Tests that each glyph has an ASCII fallback of the same width."""

import pytest
from rich.cells import cell_len

from app.base.reports.glyphs import NONE, needs_ascii, to_ascii
from tests.support.glyphs import drawn_glyphs
from widgets.kit import glyphs

UNKNOWN = {"◇", "�"}
"""Glyphs whose correct fallback is a question mark."""


@pytest.mark.integration
def test_each_glyph_has_an_ascii_fallback_of_the_same_width() -> None:
    signs = drawn_glyphs()
    assert len(signs) > 80
    assert [sign for sign in signs if to_ascii(sign) == NONE and sign not in UNKNOWN] == []
    assert all(to_ascii(sign).isascii() and len(to_ascii(sign)) == cell_len(sign) == 1 for sign in signs)


@pytest.mark.parametrize("together", [
    "●○◉◌◐✕", "■□▣◪", "◆◇▲△", "·░▒▓█", "✓✗!", "▁▅█", "━─│┊", "▸◂", "→▷✕", "◀◁▶▷",
    "".join(glyphs.HEALTH[health] for health in glyphs.HEALTH if health.name not in ("FROZEN", "FAILED")),
])  # fmt: skip
def test_distinct_glyphs_have_distinct_fallbacks(together: str) -> None:
    assert len(set(to_ascii(together))) == len(together)


def test_braille_keeps_its_shape() -> None:
    assert to_ascii("⠀⠁⣀⠒⡇⢸⠉⣿⠂") == " '_-||\"#."
    assert all(to_ascii(chr(0x2800 + dots)) not in (" ", NONE) for dots in range(1, 256))


def test_names_keep_their_letters() -> None:
    assert to_ascii("Zoë, Łódź, 北京") == "Zoe, ?odz, 北京"


@pytest.mark.parametrize(
    ("environment", "expected"),
    [
        ({}, False),
        ({"LANG": "de_DE.UTF-8", "TERM": "xterm"}, False),
        ({"LANG": "de_DE.utf8"}, False),
        ({"LANG": "C"}, True),
        ({"LANG": "de_DE.UTF-8", "LC_ALL": "POSIX"}, True),
        ({"LANG": "C", "LC_ALL": "", "LC_CTYPE": "C.UTF-8"}, False),
        ({"LANG": "de_DE.ISO-8859-1"}, True),
        ({"LANG": "C.UTF-8", "TERM": "linux"}, True),
    ],
)
def test_the_environment_selects_ascii_glyphs(environment: dict[str, str], expected: bool) -> None:
    assert needs_ascii(environment) is expected
