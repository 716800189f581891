"""The settings file: what it can set, how the user's keys displace defaults, and the warning for each bad line."""

import os
from collections.abc import Callable
from pathlib import Path

import pytest

from app.base.config.settings_file import settings_file, trusted_folders
from app.base.storage.files import FileError
from app.runs.live.session import Session
from app.ui.application import SwarmscopeApp
from app.ui.bindings.actions import ALIASES, BY_ID, SCREENS
from app.ui.bindings.keymap import KeyBindings
from app.ui.bindings.pane_keys import pane_keys
from app.ui.screens.menu.screen import MenuScreen
from app.ui.settings.settings import EXAMPLE, Settings, read_settings, save_theme
from tests.support.app import (
    Clock,
    action_list,
    live,
    open_application,
    open_live_screen,
    open_menu,
    press,
    screen_text,
    toasts,
)
from tests.support.paths import ROOT
from tests.support.platforms import DRIVE

Write = Callable[[str, str], str]
A, B = f"{DRIVE}/a", f"{DRIVE}/b"
NOT_A_KEY = "is not a key; use a name such as x, F, ctrl+x, f5 or space"


def read(write: Write, text: str) -> Settings:
    return read_settings(Path(write("settings.toml", text)))


def warnings(settings: Settings) -> list[str]:
    """The warnings without the name of the file."""
    return [warning.split("settings.toml, ")[1] for warning in settings.warnings]


def install(text: str) -> Path:
    path = settings_file()
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding="utf-8")
    return path


def test_a_missing_file_gives_the_defaults(tmp_path: Path) -> None:
    assert read_settings(tmp_path / "none.toml") == Settings()
    assert read_settings() == Settings()


def test_an_empty_file_is_fine(write: Write) -> None:
    assert read(write, "") == Settings()


def test_the_file_is_in_the_platform_s_config_directory() -> None:
    assert settings_file().name == "settings.toml"
    assert settings_file().parent.name == "swarmscope"


def test_keys_and_theme_are_read(write: Write) -> None:
    settings = read(write, '[keys]\ncrash = "f7"\nflat-out = "f8, ctrl+f8"\n[look]\ntheme = "nord"\n')
    assert (settings.keys, settings.theme, settings.warnings) == ({"crash": "f7", "flat-out": "f8,ctrl+f8"}, "nord", ())


def test_the_documented_examples_are_valid(write: Write) -> None:
    assert read(write, f"[keys]\n{EXAMPLE}").keys["crash"] == "X"
    page = (ROOT / "docs" / "reference" / "configuration.md").read_text(encoding="utf-8")
    settings = read(write, page.split("```toml\n")[1].split("```")[0])
    assert settings.trusted and settings.keys["list.last"] == "G" and not settings.warnings


@pytest.mark.parametrize(
    ("text", "key"),
    [
        ("%", "percent_sign"),
        (",", "comma"),
        ("space", "space"),
        ("f5", "f5"),
        ("F5", "f5"),
        ("shift+up", "shift+up"),
        ("ä", "ä"),
        ("CTRL+X", "ctrl+x"),
        ("shift+ctrl+left", "ctrl+shift+left"),
        ("shift+y", "Y"),
        ("esc,f9", "escape,f9"),
        ("ctrl+]", "ctrl+right_square_bracket"),
        ("^x", "ctrl+x"),
        ("pgdn", "pagedown"),
        ("Return", "enter"),
        ("slash", "slash"),
        ("solidus", "slash"),
        ("ctrl+space", "ctrl+space,ctrl+at,ctrl+@"),
    ],
)
def test_keys_may_be_written_as_they_are_typed(write: Write, text: str, key: str) -> None:
    assert read(write, f'[keys]\ncrash = "{text}"').keys["crash"] == key


@pytest.mark.parametrize(
    ("section", "line", "warning"),
    [
        ("keys", "crahs = 'x'", "unknown action 'crahs'; did you mean crash?"),
        ("keys", "xyzzy = 'x'", "unknown action 'xyzzy'; the help lists the actions"),
        ("keys", "'list.lost' = 'G'", "unknown action 'list.lost'; did you mean list.last?"),
        ("keys", "heal = 7", 'heal must be a key in quotes, such as "x" or "x,f5"'),
        ("keys", "heal = ''", 'heal must be a key in quotes, such as "x" or "x,f5"'),
        ("keys", "heal = 'spcae'", f"'spcae' {NOT_A_KEY}"),
        ("keys", "heal = 'alt+alt+x'", f"'alt+alt+x' {NOT_A_KEY}"),
        ("keys", "heal = 'strg+x+'", f"'strg+x+' {NOT_A_KEY}"),
        ("keys", "heal = '<any>'", f"'<any>' {NOT_A_KEY}"),
        ("keys", "heal = 'null'", f"'null' {NOT_A_KEY}"),
        ("keys", "heal = 'shift+1'", f"'shift+1' {NOT_A_KEY}"),
        ("keys", "heal = 'f7'", "f7 is already bound to crash; bind heal to another key"),
        ("keys", "menu = 'ctrl+q'", "ctrl+q always quits Swarmscope; bind menu to another key"),
        ("keys", "menu = 'Ctrl+P'", "ctrl+p always opens the command palette; bind menu to another key"),
        ("keys", "crash = 'f9'", "crash is already set on line 2; remove one of the two lines"),
        ("keys", "hjkl = 'yes'", "hjkl must be true or false, without quotes"),
        ("keys", "theme = 'nord'", "theme does not belong in [keys]; move it under [look]"),
        ("keys", "heal = x", 'invalid TOML (Invalid value); write name = "value", with straight quotes'),
        ("keys", "heal = “x”", 'invalid TOML (Invalid value); write name = "value", with straight quotes'),
        ("keys", "heal = ['x',", "the value is not closed; add the missing bracket or quotes"),
        ("keys", 'heal = """x', "the value is not closed; add the missing bracket or quotes"),
        ("look", "them = 'x'", "unknown setting 'them'; did you mean theme?"),
        ("look", "theme = 3", 'theme must be a name in quotes, such as "swarmscope-light"'),
        ("trust", "mode = 1", "unknown setting 'mode'; use one of folders"),
    ],
)
def test_only_the_invalid_line_is_ignored(write: Write, section: str, line: str, warning: str) -> None:
    lines = ["[keys]", "crash = 'f7'", "restart = 'f8'", "[look]", "signs = 'plain'", "[trust]", f"folders = ['{A}']"]
    index = {"keys": 2, "look": 4, "trust": 6}[section]
    lines.insert(index, line)
    settings = read(write, "\n".join(lines))
    assert warnings(settings) == [f"line {index + 1}: {warning}"]
    assert (settings.keys, settings.signs, settings.trusted) == ({"crash": "f7", "restart": "f8"}, "plain", (A,))


@pytest.mark.parametrize(
    ("text", "warning"),
    [
        ("[key]\ncrash = 'x'\nheal = 'y'", "unknown section [key] is ignored; did you mean keys?"),
        ("[colours]\nred = 1", "unknown section [colours] is ignored; use one of keys, look, trust, links"),
        ("keys = 3", "keys is a section; write [keys] on a line of its own"),
        ("theme = 'x'", "theme is outside any section; move it under [look]"),
        ("crash = 'x'", "crash is outside any section; move it under [keys]"),
        ("[", "invalid section header; write [name] on a line of its own"),
        ("look.signs = 'ascii'", 'signs must be "full" or "plain"'),
        ("trust.folders = '/a'", 'folders must be a list, such as ["~/scenarios"]'),
    ],
)
def test_a_mistake_before_a_section_does_not_affect_it(write: Write, text: str, warning: str) -> None:
    settings = read(write, f"{text}\n[look]\ntheme = 'nord'")
    assert (warnings(settings), settings.theme, settings.keys) == ([f"line 1: {warning}"], "nord", {})


@pytest.mark.parametrize("header", ["[keys", "keys]", "[[keys]]", "[keys] heal = 'x'"])
def test_a_malformed_header_still_begins_its_section(write: Write, header: str) -> None:
    settings = read(write, f"[look]\n{header}\ncrash = 'f7'")
    assert settings.keys == {"crash": "f7"}
    assert warnings(settings) == ["line 2: invalid section header; write [keys] on a line of its own"]


def test_only_the_invalid_item_is_ignored(write: Write) -> None:
    settings = read(write, f"[trust]\nfolders = [\n  '{A}',\n  /b,\n  '{B}',\n]\n[keys]\ncrash = 'f7,spcae'")
    assert (settings.trusted, settings.keys) == ((A, B), {"crash": "f7"})
    assert [warning.partition(":")[0] for warning in warnings(settings)] == ["line 4", "line 8"]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "cp1252"])
@pytest.mark.parametrize("newline", ["\n", "\r\n"])
def test_settings_in_every_earlier_encoding_are_read_and_saved_whole(
    tmp_path: Path, encoding: str, newline: str
) -> None:
    path = tmp_path / "settings.toml"
    text = newline.join(["# für mich", "[keys]", "crash = 'f7'", "[look]", 'theme = "nord"', ""])
    path.write_bytes(text.encode(encoding))
    settings = read_settings(path)
    assert (settings.keys, settings.theme, settings.warnings) == ({"crash": "f7"}, "nord", ())
    save_theme("paper", path)
    saved_encoding = "cp1252" if encoding == "cp1252" else "utf-8"
    assert path.read_bytes() == text.replace("nord", "paper").encode(saved_encoding)


def test_non_breaking_spaces_count_as_spaces_outside_strings(write: Write) -> None:
    settings = read(write, "[look]\xa0\n\xa0theme\xa0=\xa0'a\xa0b'")
    assert (settings.theme, settings.warnings) == ("a\xa0b", ())


def test_the_users_key_displaces_a_default(write: Write) -> None:
    assert read(write, "[keys]\ncrash = 'r'") == Settings({"crash": "r", "restart": ""})
    assert read(write, "[keys]\ncrash = '='").keys == {"crash": "equals_sign", "faster": "plus", "pending.edit": ""}
    assert read(write, "[keys]\nback = 'ctrl+z'").keys == {"back": "ctrl+z", "inspect.back": "ctrl+z", "suspend": ""}
    keys = read(write, "[keys]\ncrash = 'j,v'").keys
    assert (keys["list.down"], keys["face"], keys["messages.face"]) == ("down", "", "")


def test_the_inspector_follows_the_keys_of_the_run_unless_it_has_its_own(write: Write) -> None:
    assert read(write, "[keys]\npause = 'f5'").keys == {"pause": "f5", "inspect.pause": "f5"}
    assert read(write, "[keys]\npause = 'f5'\ninspect.pause = 'f6'").keys == {"pause": "f5", "inspect.pause": "f6"}
    assert read(write, "[keys]\npause = 'f5'\ninspect.hold = 'f5'").keys == {"pause": "f5", "inspect.hold": "f5"}
    assert read(write, "[keys]\nstep = 'h'").keys == {"step": "h", "heal": "", "inspect.step": "h", "inspect.hold": ""}


@pytest.mark.integration
async def test_the_inspector_pauses_with_the_users_key_and_shows_the_fault_keys(write: Write) -> None:
    async with open_live_screen(settings=read(write, "[keys]\npause = 'f5'\nrestart = 'd'")) as (screen, pilot):
        await press(pilot, "enter")
        footer = screen_text(screen.app).splitlines()[-1]
        assert "f5 Pause/resume" in footer and "c Crash" in footer
        assert "d Compare" in footer and "Restart" not in footer
        await press(pilot, "space")
        assert screen.driver.paused
        await press(pilot, "f5")
        assert not screen.driver.paused


def test_keeping_a_default_key_displaces_nothing(write: Write) -> None:
    assert read(write, "[keys]\ninspect = 'enter,f7'").keys == {"inspect": "enter,f7"}


@pytest.mark.integration
async def test_a_displaced_action_leaves_the_footer_and_stays_in_the_palette(write: Write) -> None:
    async with open_live_screen(settings=read(write, "[keys]\nrestart = 'c'")) as (screen, pilot):
        assert "c Crash" not in screen_text(screen.app)
        await press(pilot, "ctrl+p", *"crash", "enter")
        await press(pilot, "c")
        assert [command.split()[-2] for command in screen.sim.commands] == ["crash", "restart"]


@pytest.mark.integration
async def test_the_users_key_works_in_a_pane_that_had_it(write: Write) -> None:
    async with open_live_screen(settings=read(write, "[keys]\ncrash = 'j'\nheal = 'ctrl+end'")) as (screen, pilot):
        await press(pilot, "2")
        await press(pilot, "ctrl+p", *"last", "enter")
        await press(pilot, "j")
        assert screen.sim.commands[-1].endswith(" crash a-06")


@pytest.mark.integration
async def test_the_palette_lists_every_displaced_action_of_a_pane(write: Write) -> None:
    async with open_live_screen(settings=read(write, "[keys]\ncrash = 'ctrl+home'\nheal = 'ctrl+end'")) as (_, pilot):
        await press(pilot, "2")
        assert {"First", "Last"} <= {one.title for one in (await action_list(pilot)).entries}


@pytest.mark.integration
async def test_the_users_key_works_in_the_menus_list(write: Write) -> None:
    async with open_menu(settings=read(write, "[keys]\nmenu.help = 'j'")) as (menu, pilot):
        await press(pilot, "j")
        assert type(menu.app.screen).__name__ == "HelpScreen"


def test_every_alias_names_a_current_action() -> None:
    current = set(KeyBindings().action_ids)
    assert set(ALIASES.values()) <= current and current.isdisjoint(ALIASES)


def test_a_renamed_action_is_rebound_by_its_old_id(write: Write, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(ALIASES, "kill", "crash")
    assert read(write, "[keys]\nkill = 'f7'") == Settings({"crash": "f7"})


def test_two_actions_may_swap_their_keys(write: Write) -> None:
    assert read(write, "[keys]\ncrash = 'r'\nrestart = 'c'").keys == {"crash": "r", "restart": "c"}


def test_the_same_key_may_serve_in_menu_and_run(write: Write) -> None:
    assert read(write, "[keys]\ncrash = 'ctrl+s'").keys == {"crash": "ctrl+s"}


def test_the_keys_of_panes_can_be_changed_too(write: Write) -> None:
    assert read(write, '[keys]\n"list.last" = "f7"').keys == {"list.last": "f7"}
    assert read(write, '[keys]\nlist.last = "c"').keys == {"list.last": "c", "crash": ""}


def test_hjkl_act_as_arrows_if_enabled(write: Write) -> None:
    keys = read(write, '[keys]\nhjkl = true\nlinks = "f9"').keys
    assert keys["stage.left"] == "left,h" and keys["list.up"] == "up,k"
    assert (keys["heal"], keys["links"]) == ("alt+h", "f9")
    assert read(write, '[keys]\ncrash = "h"\nhjkl = true').keys["stage.left"] == "left"


def test_no_default_key_is_reserved_by_tmux_or_screen() -> None:
    keys = {key for action in BY_ID.values() for key in action.key.split(",")} | {*pane_keys().values()}
    assert keys.isdisjoint(("ctrl+a", "ctrl+b"))


@pytest.mark.parametrize(
    ("make", "warning"),
    [
        (lambda path: path.write_bytes(b"\xff\xfe\x00"), "is not a text file; save it as UTF-8"),
        (lambda path: path.write_bytes(b"#" * 200_000), "is 0.1 MB"),
        (lambda path: path.write_text("keys = " + 5_000 * "["), "nested too deeply"),
        (Path.mkdir, "is a folder"),
        pytest.param(lambda path: os.mkfifo(path), "is not a regular file", marks=pytest.mark.posix),
    ],
)
def test_an_unreadable_file_gives_the_defaults_and_a_warning(tmp_path: Path, make, warning: str) -> None:
    path = tmp_path / "settings.toml"
    make(path)
    settings = read_settings(path)
    [found] = settings.warnings
    assert found.startswith(str(path)) and warning in found and settings.keys == {}


def test_every_action_can_be_given_another_key(write: Write) -> None:
    held = ("", "ctrl+", "shift+", "alt+", "super+", "ctrl+shift+", "alt+ctrl+", "alt+shift+", "meta+")
    spare = [f"{modifiers}f{number}" for modifiers in held for number in range(1, 13)]
    for actions in SCREENS:
        chosen = dict(zip([action.id for action in actions], spare[: len(actions)], strict=True))
        settings = read(write, "[keys]\n" + "\n".join(f'"{name}" = "{key}"' for name, key in chosen.items()))
        assert chosen.items() <= settings.keys.items() and not settings.warnings


@pytest.mark.integration
async def test_the_file_is_read_at_the_start() -> None:
    install('[keys]\ncrash = "X"\nhelp = "f1"\n[look]\ntheme = "textual-light"\n')
    app = SwarmscopeApp(Session("gossip", {"agents": "4"}, 7, paused=True), clock=Clock())
    async with open_application(app) as pilot:
        assert app.theme == "textual-light"
        assert "X Crash" in screen_text(app) and "f1 Help" in screen_text(app)
        await press(pilot, "X")
        assert live(app).sim.commands[-1].endswith(" crash a-01")
        await press(pilot, "r", "f1", "5")  # the section of the keys
        text = screen_text(app)
        assert any("X " in row and "Crash the selected agent" in row for row in text.splitlines())


@pytest.mark.integration
async def test_the_application_shows_the_warnings_and_leaves_the_file_alone() -> None:
    text = "[keys]\ncrahs = 'x'\n[look]\ntheme = 'nrod'\n"
    path = install(text)
    app = SwarmscopeApp(clock=Clock())
    async with open_application(app):
        assert isinstance(app.screen, MenuScreen)
        assert toasts(app) == [
            "settings.toml, line 2: unknown action 'crahs'; did you mean crash?\n"
            "settings.toml, line 4: unknown theme 'nrod'; did you mean nord?"
        ]
    assert path.read_text(encoding="utf-8") == text


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ("", '[look]\ntheme = "paper"\n'),
        ("[keys]\ncrash = 1  # mine\n", '[keys]\ncrash = 1  # mine\n\n[look]\ntheme = "paper"\n'),
        ('[look] # a\n theme="nord" # b\n[x]\n', '[look] # a\n theme="paper" # b\n[x]\n'),
        ("[look]\ntheme = 3\n", '[look]\ntheme = "paper"\n'),
        ("[look]\n\n[keys]\n", '[look]\ntheme = "paper"\n\n[keys]\n'),
        ("[keys]\ntheme = 'a'\n[look]\ntheme = \"\"\n", "[keys]\ntheme = 'a'\n[look]\ntheme = \"paper\"\n"),
        ('look.theme = "nord"\n', 'look.theme = "paper"\n'),
        ('look.signs = "full"\n', 'look.signs = "full"\nlook.theme = "paper"\n'),
        ('look = { theme = "nord", signs = "full" }\n', 'look = { theme = "paper", signs = "full" }\n'),
    ],
)
def test_saving_the_theme_keeps_every_other_line(write: Write, before: str, after: str) -> None:
    path = Path(write("settings.toml", before))
    save_theme("paper", path)
    assert path.read_text(encoding="utf-8") == after


def test_any_theme_name_can_be_saved(tmp_path: Path) -> None:
    path = tmp_path / "new" / "settings.toml"
    for name in ("nord", 'a "b" \\1 ü'):
        save_theme(name, path)
        assert read_settings(path).theme == name


@pytest.mark.parametrize(
    ("text", "message"),
    [("[keys]\ncrash = X\n", r"is not valid TOML \(.* line 2 .*\); correct it"), ("look = 3\n", "is not a section")],
)
def test_a_theme_is_not_saved_in_an_invalid_file(write: Write, text: str, message: str) -> None:
    path = Path(write("settings.toml", text))
    with pytest.raises(FileError, match=message):
        save_theme("paper", path)
    assert path.read_text(encoding="utf-8") == text


def test_a_bad_line_does_not_revoke_trust() -> None:
    path, warned = install(f"[keys]\ncrash = X\n[trust]\nfolders = ['{A}']"), []
    assert trusted_folders(warned.append) == (A,)
    assert [warning.partition(": ")[0] for warning in warned] == [f"{path}, line 2"]


def test_folders_are_trusted_by_name(write: Write) -> None:
    settings = read(write, '[trust]\nfolders = ["~/mine"]')
    assert [*map(Path, settings.trusted)] == [Path.home() / "mine"]


@pytest.mark.parametrize(
    "folder", ["mine", ".", pytest.param("~nobody-here/mine", marks=pytest.mark.posix), "/a\\u0000"]
)
def test_a_relative_folder_is_not_trusted(write: Write, folder: str) -> None:
    settings = read(write, f'[trust]\nfolders = ["{folder}", "{B}"]')
    [warning] = settings.warnings
    assert settings.trusted == (B,) and warning.endswith('is not an absolute path; write it like "~/scenarios"')
