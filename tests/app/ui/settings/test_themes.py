"""Built-in themes, users' themes, and the saved choice of theme."""

from collections.abc import Callable
from itertools import combinations
from pathlib import Path

import pytest
from textual.color import Color

from app.base.config.settings_file import settings_file
from app.ui.application import SwarmscopeApp
from app.ui.settings.themes import COLOUR_BLIND, DARK, LIGHT, builtin_themes, user_themes
from tests.support.app import Clock, open_application, settle
from tests.support.paths import ROOT

Write = Callable[[str, str], str]
MEANINGS = ("accent", "good", "warn", "bad", "chosen")
DEUTERANOPIA = ((0.367322, 0.860646, -0.227968), (0.280085, 0.672501, 0.047413), (-0.011820, 0.042940, 0.968881))
PROTANOPIA = ((0.152286, 1.052583, -0.204868), (0.114503, 0.786281, 0.099216), (-0.003882, -0.048116, 1.051998))
"""Matrices that simulate colour blindness in linear RGB (Machado, Oliveira, Fernandes 2009)."""


def simulated_lab(colour: str, eye: tuple[tuple[float, ...], ...]) -> tuple[float, float, float]:
    """Return `colour` in CIE L*a*b*, after the simulation matrix `eye` is applied."""
    linear = [
        part / 12.92 if part <= 0.04045 else ((part + 0.055) / 1.055) ** 2.4 for part in Color.parse(colour).normalized
    ]
    red, green, blue = (max(0.0, min(1.0, sum(a * b for a, b in zip(row, linear, strict=True)))) for row in eye)
    x = (0.4124 * red + 0.3576 * green + 0.1805 * blue) / 0.9505
    y = 0.2126 * red + 0.7152 * green + 0.0722 * blue
    z = (0.0193 * red + 0.1192 * green + 0.9505 * blue) / 1.089
    x, y, z = (part ** (1 / 3) if part > 0.008856 else 7.787 * part + 16 / 116 for part in (x, y, z))
    return 116 * y - 16, 500 * (x - y), 200 * (y - z)


@pytest.mark.parametrize("eye", [DEUTERANOPIA, PROTANOPIA])
def test_the_colour_blind_theme_keeps_its_colours_distinct(eye: tuple[tuple[float, ...], ...]) -> None:
    for one, other in combinations(MEANINGS, 2):
        pairs = zip(simulated_lab(COLOUR_BLIND[one], eye), simulated_lab(COLOUR_BLIND[other], eye), strict=True)
        assert sum((a - b) ** 2 for a, b in pairs) ** 0.5 > 15, (one, other)


@pytest.mark.parametrize("colours", [DARK, LIGHT, COLOUR_BLIND])
def test_every_colour_contrasts_with_the_background(colours: dict[str, str]) -> None:
    ground = Color.parse(colours["ground"])
    for name in (*MEANINGS, "text", "blue", "violet", "rose"):
        assert abs(ground.brightness - Color.parse(colours[name]).brightness) > 0.3, name


def test_a_user_theme_overrides_only_the_colours_that_it_sets(write: Write) -> None:
    file = write("paper.toml", 'dark = false\nbad = "#aa0000"\nagents = ["#112233", "#445566"]\n')
    [theme], [] = user_themes(Path(file).parent)
    assert (theme.name, theme.dark, theme.error, theme.success) == ("paper", False, "#aa0000", LIGHT["good"])
    assert theme.variables["agents"] == "#112233 #445566"


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("bad = 'red'", "'red' is not a colour; write six hex digits"),
        ("agents = ['#12345']", "'#12345' is not a colour"),
        ("agents = '#123456'", "agents must be a list of colours"),
        ("dark = 1", "dark must be true or false"),
        ("god = '#123456'", "unknown setting 'god'; did you mean good?"),
        ("bad = #123456", "invalid TOML"),
        ("[colours]", "a theme has no sections"),
    ],
)
def test_only_an_invalid_line_is_ignored(write: Write, text: str, words: str) -> None:
    file = write("themes/wrong.toml", f"ground = '#000001'\n{text}\ngood = '#000002'")
    [theme], [warning] = user_themes(Path(file).parent)
    assert warning.startswith(f"{file}, line 2: {words}")
    assert (theme.background, theme.success, theme.error) == ("#000001", "#000002", DARK["bad"])


def test_the_documented_theme_loads(write: Write) -> None:
    page = (ROOT / "docs" / "reference" / "configuration.md").read_text(encoding="utf-8")
    text = page.split("## Themes")[1].split("```toml\n")[1].split("```")[0]
    [theme], [] = user_themes(Path(write("paper.toml", text)).parent)
    assert theme.background == "#fbf7ee"


@pytest.mark.integration
async def test_the_chosen_theme_is_restored_at_the_next_start(monkeypatch: pytest.MonkeyPatch) -> None:
    warnings: list[str] = []
    monkeypatch.setattr(SwarmscopeApp, "notify", lambda _, text, title="", **__: warnings.append(f"{title}: {text}"))
    folder = settings_file().parent / "themes"
    folder.mkdir(parents=True)
    (folder / "paper.toml").write_text("dark = false", encoding="utf-8")
    (folder / "wrong.toml").write_text("good = 7", encoding="utf-8")
    app = SwarmscopeApp(clock=Clock())
    async with open_application(app) as pilot:
        assert {theme.name for theme in builtin_themes()} | {"paper"} <= set(app.available_themes)
        assert "wrong.toml, line 1: 7 is not a colour" in warnings[0]
        for name in [theme.name for theme in builtin_themes()] + ["paper"]:
            app.theme = name
            await settle(pilot)
    again = SwarmscopeApp(clock=Clock())
    async with open_application(again):
        assert again.theme == "paper"
