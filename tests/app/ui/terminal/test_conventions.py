"""Common conventions of terminal applications, each tested in a real pseudo-terminal."""

import re
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.app.ui.terminal.support import Open

pytestmark = [pytest.mark.posix, pytest.mark.terminal]

GOSSIP = ("play", "gossip", "--preset", "defaults", "-p", "agents=8", "--seed", "7", "--paused")
COLOUR = re.compile(rb"\x1b\[[0-9;]*(?:[34]8;2;|[34]8;5;)")
"""Matches a colour outside the 16 ANSI colours."""


@pytest.fixture
def settings(tmp_path: Path) -> Callable[[str], dict[str, str]]:
    """Writes the user's settings; gives the environment in which they are found."""

    def write(text: str) -> dict[str, str]:
        (tmp_path / "swarmscope").mkdir()
        (tmp_path / "swarmscope" / "settings.toml").write_text(text, encoding="utf-8")
        return {"XDG_CONFIG_HOME": str(tmp_path)}

    return write


def test_help_footer_palette_numbers_filter_and_zoom(terminal: Open) -> None:
    here = terminal(*GOSSIP)
    here.wait_for("PAUSED", "space Resume", "? Help")
    here.press("?")
    here.wait_for("Reading the main view", "esc Close")
    here.press("escape")
    here.wait_for("3 Messages", gone="Reading the main view")
    here.press("\x10")
    here.wait_for("esc Close")
    here.press(*"Crash")
    here.wait_for("c  Crash a-01", gone="Freeze a-01")
    here.press("enter")
    here.wait_for("a-01 crashed", gone="esc Close")
    for focused in ("2 Agents", "3 Messages", "4 Metrics", "5 Events", "1 Propagation"):
        here.press(focused[0])
        here.wait_for_focus(focused)
    here.press("2", "/", *"a-03", "enter")
    here.wait_for("a-03", "/a-03")
    here.press("escape")
    here.wait_for("a-04", gone="/a-03")
    here.press("z")
    here.wait_for("2 Agents", gone="1 Propagation")
    here.press("escape")
    here.wait_for("1 Propagation")
    here.wait_for_focus("2 Agents")


def test_mouse_clicks_and_resizing_during_a_run(terminal: Open) -> None:
    here = terminal(*GOSSIP)
    here.wait_for("PAUSED", "? Help")
    here.click("? Help")
    here.wait_for("Reading the main view")
    here.press("escape")
    here.wait_for("PAUSED", gone="Reading the main view")
    here.press("2")
    here.wait_for_focus("2 Agents")
    here.resize(59, 17)
    here.wait_for("needs 60×18 characters; this terminal has 59×17.")
    here.resize(200, 60)
    here.wait_for("3 Messages", "1 Propagation", "4 Metrics", "5 Events")
    here.wait_for_focus("2 Agents")


def test_a_theme_rebound_keys_and_hjkl(terminal: Open, settings: Callable[[str], dict[str, str]]) -> None:
    mine = settings('[keys]\ncrash = "Y"\nhjkl = true\n"list.last" = "G"\n[look]\ntheme = "swarmscope-light"\n')
    here = terminal(*GOSSIP, **mine)
    here.wait_for("PAUSED", "Y Crash")
    assert int(here.screen.buffer[0][0].bg[:2], 16) > 200  # light background
    here.press("2", "j", "j", "k")
    here.wait_for("▌ a-02")
    here.press("G", "Y")
    here.wait_for("a-08 ✕ crashed", "a-08 crashed")
    here.press("3", "l", "h")  # arrows, and neither links nor heal
    here.wait_for_focus("3 Messages")
    here.press("4")  # keys are handled in order
    here.wait_for_focus("4 Metrics")
    assert "Link faults" not in here.text and "Partition healed" not in here.text
    here.press("\x1bl")
    here.wait_for("Link faults", "bandwidth")


def test_a_custom_theme(terminal: Open, settings: Callable[[str], dict[str, str]]) -> None:
    mine = settings('[look]\ntheme = "paper"\n')
    themes = Path(mine["XDG_CONFIG_HOME"], "swarmscope", "themes")
    themes.mkdir()
    (themes / "paper.toml").write_text('dark = false\nground = "#fbf7ee"\naccent = "#123f7a"\n', encoding="utf-8")
    here = terminal(*GOSSIP, **mine)
    here.wait_for_live_screen()
    cells = [cell for row in here.screen.buffer.values() for cell in row.values()]
    assert sum(cell.bg == "fbf7ee" for cell in cells) > len(cells) / 2
    assert any(cell.fg == "123f7a" for cell in cells)


DIALOGS = {
    "p": ("Partition the network", "3 One third", "o One-way", "what ticked agents send"),
    "l": ("Link faults", "bandwidth"),
    "b": ("Byzantine fault", "fabricator"),
    "s": ("Save the run", "gossip-7.swarm"),
    "e": ("Export the run so far", "until"),
    "g": ("Go to a time or event", "event 0"),
}
"""The texts that each dialog must show, by the key that opens it."""


def test_every_dialog_fits_a_small_terminal(terminal: Open) -> None:
    here = terminal(*GOSSIP, size=(60, 18))
    here.wait_for("PAUSED", "1 Main    2 Agents    3 Messages    4 Metrics    5 Events", "? Help")
    for key, words in DIALOGS.items():
        here.press(key)
        here.wait_for(*words, "Cancel", "esc Cancel", "╭", "╯")
        here.press("escape")
        here.wait_for("2 Agents", "? Help", gone="Cancel")


def test_a_large_terminal_is_filled(terminal: Open) -> None:
    here = terminal(*GOSSIP, size=(200, 60))
    here.wait_for("2 Agents", "3 Messages", "1 Propagation", "4 Metrics", "5 Events")
    here.wait_until(lambda: all(len(here.screen.display[y].rstrip()) > 185 for y in (3, 59)), "rows of the full width")


def test_few_colours_or_none(terminal: Open, settings: Callable[[str], dict[str, str]]) -> None:
    here = terminal(*GOSSIP, **settings('[look]\ntheme = "swarmscope-16"\n'), COLORTERM="", TERM="xterm")
    here.wait_for_live_screen()
    assert b"\x1b[" in here.written and not COLOUR.search(here.written)
    bare = terminal(*GOSSIP, NO_COLOR="1")
    bare.wait_for("PAUSED", "? Help")
    bare.press("c")
    bare.wait_for("a-01 crashed")
    used = {colour for row in bare.screen.buffer.values() for cell in row.values() for colour in (cell.fg, cell.bg)}
    assert all(colour == "default" or colour == colour[:2] * 3 for colour in used), "nothing but greys"


def test_gnu_screen_gets_256_colours_and_a_released_mouse(terminal: Open) -> None:
    here = terminal(*GOSSIP, COLORTERM="truecolor", STY="4711.pts-0.host")
    here.wait_for("PAUSED", "? Help")
    here.press("p")
    here.wait_for("Partition the network")
    assert b"38;5;" in here.written and not re.search(rb"[\[;][34]8;2;\d", here.written)
    assert b"\x1b[?1000h" not in here.written
    here.press("\n")  # the keypad's Enter
    here.wait_for("PARTITIONED")
    here.press("M")
    here.wait_for("Mouse captured")


@pytest.mark.parametrize("told", [{"LC_ALL": "C"}, {"TERM": "linux"}, {}])
def test_ascii_glyphs(terminal: Open, settings: Callable[[str], dict[str, str]], told: dict[str, str]) -> None:
    here = terminal(*GOSSIP, **(told or settings('[look]\nsigns = "plain"\n')))
    here.wait_for("PAUSED", "= 2 Agents", "- 1 Propagation")
    here.press("c")
    here.wait_for("X a-01 crashed", "x a-01 crashed")
    assert here.wait_for_live_screen().isascii()


def test_version_and_paths(terminal: Open, settings: Callable[[str], dict[str, str]]) -> None:
    mine = settings("")
    version, paths = (terminal(asked, size=(200, 60), **mine) for asked in ("--version", "paths"))
    assert version.status() == paths.status() == 0
    assert re.fullmatch(r"swarmscope, version \d+\.\d+\.\d+(\.dev\d+)?", version.text.strip())
    assert f"{mine['XDG_CONFIG_HOME']}/swarmscope/settings.toml" in paths.text
