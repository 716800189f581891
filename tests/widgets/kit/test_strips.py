"""Escape sequences between inks."""

import pytest
from rich.color import Color
from rich.console import Console
from rich.style import Style

from widgets.kit.palette import nearest_by_hue
from widgets.kit.strips import Inks, LeanStrip
from widgets.kit.text import cells


def test_a_change_to_an_ink_without_a_background_resets_the_background() -> None:
    inks = Inks()
    plain = inks.number(Style.parse("red"))
    on_blue = inks.number(Style.parse("red on blue"))
    assert inks.change(on_blue, plain).startswith("\x1b[0;")
    assert inks.change(plain, on_blue) == "\x1b[44m"


def encoded(*pieces: tuple[str, Style]) -> tuple[str, LeanStrip]:
    inks = Inks()
    strip = LeanStrip(
        [(text, inks.number(style)) for text, style in pieces], sum(cells(text) for text, _ in pieces), inks
    )
    return strip.render(Console(color_system="truecolor", force_terminal=True)), strip


RED, BOLD_RED, BLUE = Style.parse("red on black"), Style.parse("bold red on black"), Style.parse("blue on black")


def test_only_style_changes_are_encoded() -> None:
    line, _ = encoded(("a", RED), ("b", BOLD_RED), ("c", BLUE))
    assert line == "\x1b[31;40ma\x1b[1mb\x1b[0;34;40mc\x1b[0m"


def test_blanks_take_the_style_of_their_neighbour() -> None:
    line, _ = encoded(("  ", RED), ("a", BLUE), (" ", RED), ("b", BLUE))
    assert line == "\x1b[34;40m  a b\x1b[0m"


def test_blanks_keep_their_own_background() -> None:
    line, _ = encoded(("a", RED), (" ", Style.parse("red on white")), ("b", RED))
    assert line == "\x1b[31;40ma\x1b[47m \x1b[40mb\x1b[0m"


def test_underlined_blanks_are_not_merged() -> None:
    line, _ = encoded(("a", RED), (" ", Style.parse("underline red on black")), ("b", RED))
    assert "\x1b[4m " in line


@pytest.mark.parametrize(
    ("colour", "shown"),
    [
        ("#f2aa8b", "yellow"),
        ("#e06c75", "red"),
        ("#a3bcfc", "bright_blue"),
        ("#6fcee4", "cyan"),
        ("#0e1117", "black"),
        ("#808080", "bright_black"),
        ("#3f5f68", "bright_black"),
        ("#d8dee9", "white"),
    ],
)
def test_sixteen_colours_keep_the_hue(colour: str, shown: str) -> None:
    assert nearest_by_hue(Color.parse(colour)).name == shown


def test_a_lean_strip_can_be_cut_like_any_other() -> None:
    _, strip = encoded(("abc", RED), ("def", BLUE))
    left, right = strip.divide([2, 6])
    assert (left.text, right.text) == ("ab", "cdef")
    assert strip.crop(1, 4).text == "bcd"
    assert [segment.style for segment in strip] == [RED, BLUE]
    assert strip.divide([6]) == [strip]
