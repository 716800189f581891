"""The menu: its tabs, search, parameter form, previews, keys and mouse."""

import shlex
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
from textual.pilot import Pilot
from textual.widgets import Input, Label

from app.entry.commandline.cli import main
from app.runs.live.saving.recent import remember_run
from app.runs.live.session import Session
from app.runs.live.tutorials.progress import mark_completed
from app.ui.application import SwarmscopeApp
from app.ui.bindings.actions import MENU
from app.ui.screens.fields import ParameterField
from app.ui.screens.help.screen import HelpScreen
from app.ui.screens.menu.launchers import UNCHANGED, DemoLauncher
from app.ui.screens.menu.preview import FRAMES, MAX_AGENTS, Preview
from app.ui.screens.menu.screen import MenuScreen
from app.ui.settings.settings import Settings, read_settings
from engine.declarations.params import read_params, specs
from scenarios.catalog import CATALOG
from scenarios.gossip.scenario import Gossip
from scenarios.launch import read_script
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find, names
from tests.app.ui.screens.menu.support import enter, field
from tests.support.app import (
    NARROW,
    WIDE,
    Clock,
    live,
    open_application,
    open_menu,
    press,
    screen_text,
    select,
    send,
    settle,
    toasts,
    write,
)


def help_line(one: ParameterField) -> str:
    return str(one.query_one(".field-help", Label).content)


async def click(pilot: Pilot[Any], text: str, times: int = 1) -> None:
    """Click the first place on the screen that shows `text`."""
    y, line = next((y, line) for y, line in enumerate(screen_text(pilot.app).splitlines()) if text in line)
    await pilot.click(offset=(line.index(text), y), times=times)
    await settle(pilot)


def listed(menu: MenuScreen) -> list[str]:
    return [entry.key for entry in menu.entries.entries]


def current_tab(menu: MenuScreen) -> str:
    return screen_text(menu.app).partition("[")[2].partition("]")[0]


def demo_params(name: str, **overrides: Any) -> Any:
    kind = find(name)
    return read_params(kind.Params, with_preset(kind, DEMO, overrides))


@pytest.fixture
def small_demo(monkeypatch: pytest.MonkeyPatch) -> None:
    """Give gossip a demo preset that differs from its defaults in known ways."""
    monkeypatch.setattr(Gossip, "presets", {DEMO: {"agents": 14, "topology": "ring"}})


# --- the Scenarios tab ------------------------------------------------------------------------------


def test_the_catalog_has_every_built_in_scenario_once() -> None:
    assert len(CATALOG) == len(names())


@pytest.mark.parametrize("item", CATALOG, ids=lambda item: item.name)
def test_the_catalog_agrees_with_the_scenario(item: Any) -> None:
    kind = find(item.name)
    assert kind.name == item.name
    assert 0 < len(item.summary) <= 76 and item.tags
    authors_and_year = [word for word in item.citation.split() if word.istitle() or word.isdigit()]
    assert all(word in kind.sources[0] for word in authors_and_year)


@pytest.mark.integration
async def test_every_scenario_is_listed_once_with_the_featured_ones_first() -> None:
    async with open_menu() as (menu, _):
        assert listed(menu)[:5] == ["gossip", "auction", "pow", "pbft", "scaling"]
        assert sorted(listed(menu)) == sorted(names())
        text = screen_text(menu.app)
        assert all(row in text for row in ("1 Gossip", "2 Auction", "3 Proof of work", "4 PBFT", "5 Dynamic scaling"))


@pytest.mark.integration
@pytest.mark.parametrize(
    ("key", "name"), list(zip("12345", ("gossip", "auction", "pow", "pbft", "scaling"), strict=True))
)
async def test_a_number_runs_a_featured_scenario(key: str, name: str) -> None:
    async with open_menu(scenario="raft") as (menu, pilot):
        await press(pilot, key)
        screen = live(menu.app)
        assert (screen.session.scenario, screen.sim.params) == (name, demo_params(name))
        assert not screen.driver.paused
        await press(pilot, "m")
        assert menu.entries.selected.key == name


@pytest.mark.integration
async def test_enter_runs_the_demo_preset_unpaused(small_demo: None) -> None:
    async with open_menu() as (menu, pilot):
        await press(pilot, "enter")
        screen = live(menu.app)
        assert (len(screen.sim.agents), screen.sim.params.topology) == (14, "ring")
        assert not screen.driver.paused and not screen.session.tutorial


@pytest.mark.integration
async def test_the_page_describes_the_selected_scenario() -> None:
    async with open_menu(size=(200, 60), scenario="pow") as (menu, _):
        text = " ".join(screen_text(menu.app).split())
        kind = find("pow")
        assert "─ Proof of work ─" in text and "Nakamoto 2008" in text and "Miners extend the chain" in text
        assert kind.description[:40] in text and "$ swarmscope play pow" in text
        assert all(one.title in text for one in kind.experiments if one.steps)
        missing = {spec.name for spec in specs(kind.Params) if spec.name not in text.split()}
        assert missing == {"retarget_intervals", "attacker_share", "premined", "gamma", "degree"}


@pytest.mark.integration
async def test_without_a_seed_each_run_has_its_own() -> None:
    async with open_menu() as (menu, pilot):
        played = []
        for key in ("ctrl+s", "space"):
            await press(pilot, key)
            played.append(live(menu.app).sim.seed)
            await press(pilot, "m")
        assert played == [1, 2]


# --- previews ---------------------------------------------------------------------------------------


@pytest.mark.parametrize("name", names())
def test_a_scenario_is_previewed_with_the_parameters_that_enter_runs(name: str) -> None:
    launcher = DemoLauncher(name)
    assert launcher.preview_params(UNCHANGED) == launcher.session(UNCHANGED).params


@pytest.mark.integration
async def test_the_preview_runs_the_demo_preset_with_the_changed_parameters(small_demo: None) -> None:
    async with open_menu() as (menu, pilot):
        preview = menu.query_one(Preview)
        assert preview.corner == f"preview · 14 agents · seed 7 · {Gossip.preview_at:g}s"
        await enter(pilot, menu, "seed", "3")
        await enter(pilot, menu, "agents", "12")
        assert "12 agents · seed 3" in preview.corner
        await enter(pilot, menu, "agents", "0")
        assert "12 agents" in preview.corner
        await enter(pilot, menu, "agents", str(MAX_AGENTS + 1))
        assert "No preview for 201 agents" in screen_text(menu.app)


@pytest.mark.integration
@pytest.mark.uses()
async def test_every_scenario_has_a_preview(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("app.ui.screens.menu.preview.MAX_FRAME_S", float("inf"))
    async with open_menu(size=NARROW) as (menu, pilot):
        for name in listed(menu):
            await select(pilot, name)
            assert menu.query_one(Preview).corner.startswith("preview · "), name


@pytest.mark.integration
@pytest.mark.parametrize(("is_animated", "frames"), [(True, FRAMES), (False, 1)])
async def test_only_an_animated_preview_draws_every_frame(
    is_animated: bool, frames: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("app.ui.screens.menu.preview.FRAME_INTERVAL_S", 0.001)
    async with open_menu() as (menu, pilot):
        preview = menu.query_one(Preview)
        preview.force_animation = is_animated
        views: list[Any] = []
        monkeypatch.setattr(preview, "show", lambda view: view.parts and views.append(view))
        await press(pilot, "down")
        while preview._run is not None:
            await pilot.pause(0.01)
        assert len(views) == frames


# --- search -----------------------------------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize(
    ("query", "expected"),
    [("blockchain", {"pow", "hybrid", "finality"}), ("BITCOIN mining", {"pow"}), ("epidemic", {"gossip"})],
)
async def test_search_matches_families_and_tags(query: str, expected: set[str]) -> None:
    async with open_menu() as (menu, pilot):
        await write(pilot, f"/{query}")
        assert set(listed(menu)) == expected


@pytest.mark.integration
async def test_search_matches_summaries_and_descriptions() -> None:
    async with open_menu() as (menu, pilot):
        await write(pilot, "/autoscaler adds")
        assert listed(menu) == ["scaling"]
        await press(pilot, "ctrl+u")
        await write(pilot, "proposers duel")  # only the description has these words
        assert listed(menu) == ["paxos"]


@pytest.mark.integration
async def test_search_selects_the_scenario_that_it_names_and_enter_runs_it() -> None:
    async with open_menu() as (menu, pilot):
        await write(pilot, "/finality")
        assert listed(menu).index("hybrid") < listed(menu).index("finality")
        assert menu.entries.selected.key == "finality"
        await press(pilot, "up", "enter")
        assert live(menu.app).session.scenario == "hybrid"
        await press(pilot, "m")
        assert menu.focused is menu.entries


@pytest.mark.integration
@pytest.mark.parametrize("size", [NARROW, WIDE])
async def test_a_search_without_matches_says_so_and_runs_nothing(size: tuple[int, int]) -> None:
    async with open_menu(size=size) as (menu, pilot):
        await write(pilot, "/[b]pqe?1")
        assert 'No scenarios match "[b]pqe?1".' in screen_text(menu.app)
        await press(pilot, "enter", "down")
        menu.focus_default()
        await press(pilot, "enter", "space", "p", "h", "y", "end", "left")
        assert menu.app.screen is menu


@pytest.mark.integration
async def test_escape_clears_the_search_and_keeps_the_selection() -> None:
    async with open_menu() as (menu, pilot):
        await write(pilot, "/paxos")
        await press(pilot, "escape")
        assert len(listed(menu)) == len(names()) and not menu.query(Input)
        assert menu.entries.selected.key == "paxos" and menu.focused is menu.entries


@pytest.mark.integration
async def test_a_search_continues_in_the_next_tab() -> None:
    async with open_menu() as (menu, pilot):
        await write(pilot, "/eclipse")
        await press(pilot, "tab")
        assert listed(menu) == ["pow eclipse"]
        await press(pilot, "tab")
        assert 'No saved runs match "eclipse".' in screen_text(menu.app)


# --- parameters -------------------------------------------------------------------------------------


@pytest.mark.integration
async def test_every_field_has_its_demo_value_range_and_help(small_demo: None) -> None:
    async with open_menu() as (menu, pilot):
        await press(pilot, "p")
        assert {one.spec.name for one in menu.query(ParameterField)} == {
            "seed",
            *(spec.name for spec in specs(Gossip.Params)),
        }
        for one in menu.query(ParameterField):
            assert not one.problem and help_line(one) == one.spec.help
            if isinstance(one.control, Input) and one.spec.name != "seed":
                allowed = "←/→ or a file path" if one.spec.accepts_file else one.spec.range_text
                assert allowed in str(one.query_one(".field-range", Label).content)
        assert [field(menu, name).value for name in ("agents", "topology", "trust")] == ["14", "ring", "yes"]
        assert field(menu, "agents").spec.help in screen_text(menu.app)


INVALID_VALUES = (
    ("agents", "1", "2 to 10000"),
    ("agents", "many", "2 to 10000"),
    ("agents", "", "2 to 10000"),
    ("loss", "1.5", "0"),
    ("seed", "-1", "0"),
    ("seed", "seven", "0"),
    ("seed", "²", "0"),
)


@pytest.mark.integration
async def test_an_invalid_value_shows_its_error_and_starts_no_run() -> None:
    async with open_menu() as (menu, pilot):
        await press(pilot, "p")
        for name, text, words in INVALID_VALUES:
            before = field(menu, name).value
            one = await enter(pilot, menu, name, text)
            assert help_line(one).startswith("✗ ") and words in help_line(one), (name, text)
            await press(pilot, "enter")
            assert menu.app.screen is menu and menu.focused is one.control
            assert not toasts(menu.app)
            await enter(pilot, menu, name, before)


@pytest.mark.integration
async def test_a_corrected_value_is_used(small_demo: None) -> None:
    async with open_menu() as (menu, pilot):
        one = await enter(pilot, menu, "agents", "1")
        await press(pilot, "2")
        assert help_line(one) == f"{one.spec.help}; default 14"
        await press(pilot, "enter")
        assert live(menu.app).sim.params == demo_params("gossip", agents=12)


@pytest.mark.integration
@pytest.mark.parametrize("size", [(60, 18), NARROW])
async def test_running_with_an_invalid_value_reopens_the_form_at_that_field(size: tuple[int, int]) -> None:
    async with open_menu(size=size) as (menu, pilot):
        await enter(pilot, menu, "seed", "x")
        await press(pilot, "escape", "down", "1")
        assert menu.focused is field(menu, "seed").control
        await settle(pilot)
        assert "✗ seed=x" in screen_text(menu.app)


@pytest.mark.integration
async def test_the_values_of_the_form_are_used() -> None:
    async with open_menu() as (menu, pilot):
        for name, text in (("agents", "8"), ("topology", "ring"), ("interval", "2s"), ("trust", "no"), ("seed", "42")):
            await enter(pilot, menu, name, text)
        await press(pilot, "ctrl+s")
        sim = live(menu.app).sim
        assert (len(sim.agents), sim.params.topology, sim.params.interval, sim.params.trust) == (8, "ring", 2.0, False)
        assert sim.seed == 42


@pytest.mark.integration
async def test_each_scenario_keeps_its_own_values() -> None:
    async with open_menu() as (menu, pilot):
        await enter(pilot, menu, "agents", "9")
        await press(pilot, "enter", "m", "p")
        assert field(menu, "agents").value == "9"
        await press(pilot, "escape", "down", "enter")
        assert live(menu.app).sim.params == demo_params("auction")
        await press(pilot, "m", "1")
        assert len(live(menu.app).sim.agents) == 9


@pytest.mark.integration
async def test_parameters_that_do_not_fit_together_are_reported() -> None:
    async with open_menu(scenario="generals") as (menu, pilot):
        await enter(pilot, menu, "traitors", "9")
        await press(pilot, "enter")
        assert menu.app.screen is menu
        [message] = toasts(menu.app)
        assert "traitors" in message


@pytest.mark.integration
async def test_tab_and_arrows_stay_in_the_form() -> None:
    async with open_menu() as (menu, pilot):
        await press(pilot, "p", "tab", "2")
        assert menu.focused.id == "input-mode"
        await press(pilot, "shift+tab", "shift+tab")
        assert menu.focused.id == "input-seed"
        await press(pilot, "down")
        assert menu.focused.id == "input-agents"
        await press(pilot, "up")
        assert menu.focused.id == "input-seed" and current_tab(menu) == "Scenarios"


@pytest.mark.integration
@pytest.mark.parametrize(
    "keys",
    [(), ("p", "end", "0", "escape"), ("p", "up", "4", "escape"), ("t", "p", "end", "0", "escape"), ("e", "down")],
    ids=["demo", "parameter", "seed", "tutorial", "experiment"],
)
async def test_the_copied_command_starts_the_same_run(
    keys: tuple[str, ...], small_demo: None, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with open_menu() as (menu, pilot):
        await press(pilot, *keys, "y")
        command = menu.app.clipboard
        sessions: list[Session] = []
        monkeypatch.setattr(menu.app, "play", sessions.append)
        await press(pilot, "enter")
    monkeypatch.setattr("app.entry.commandline.screen.has_terminal", lambda: True)
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setattr("app.ui.application.run_app", lambda session, _: sessions.append(session) or 0)
    assert main(shlex.split(command)[1:]) == 0
    from_menu, from_shell = (
        (read_params(Gossip.Params, one.params), one.seed, one.script, one.tutorial) for one in sessions
    )
    assert from_menu == from_shell


# --- tutorials and experiments ----------------------------------------------------------------------


@pytest.mark.integration
async def test_tab_cycles_through_the_tabs_and_each_keeps_its_selection() -> None:
    async with open_menu(scenario="raft") as (menu, pilot):
        seen = []
        for key in ("tab", "tab", "tab", "shift+tab", "escape"):
            await press(pilot, key)
            seen.append(current_tab(menu))
        assert seen == ["Tutorials", "Saved runs", "Scenarios", "Saved runs", "Scenarios"]
        assert menu.entries.selected.key == "raft"


@pytest.mark.integration
@pytest.mark.usefixtures("without_previews")
async def test_the_tutorials_tab_reaches_every_tutorial_and_experiment() -> None:
    async with open_menu() as (menu, pilot):
        await press(pilot, "tab")
        for name in names():
            expected = {f"{name} {one.name}" for one in find(name).experiments}
            await select(pilot, name)
            await press(pilot, "enter")
            assert set(listed(menu)) == expected
            await press(pilot, "e")
            assert set(listed(menu)) == expected
            await press(pilot, "escape")
            assert menu.entries.selected.key == name and current_tab(menu) == "Tutorials"


@pytest.mark.integration
async def test_t_starts_the_first_tutorial_that_is_not_completed() -> None:
    first, second, third = Gossip.experiments[:3]
    mark_completed("gossip", first.name)
    async with open_menu() as (menu, pilot):
        await press(pilot, "t")
        assert f"✓ {first.title}" in screen_text(menu.app) and f"  {second.title}" in screen_text(menu.app)
        await press(pilot, "enter")
        screen = live(menu.app)
        assert (screen.session.tutorial, screen.sim.seed) == (second.name, second.seed)
        assert screen.sim.params == read_params(Gossip.Params, second.params)
        mark_completed("gossip", second.name)
        await press(pilot, "m")
        assert menu.entries.selected.key == f"gossip {third.name}"
        await press(pilot, "escape")
        assert current_tab(menu) == "Scenarios"


@pytest.mark.integration
async def test_e_runs_an_experiment_with_its_script_and_the_typed_seed() -> None:
    experiment = next(one for one in Gossip.experiments if one.name == "partition")
    async with open_menu() as (menu, pilot):
        await press(pilot, "e")
        await select(pilot, "gossip partition")
        assert experiment.watch[:20] in screen_text(menu.app)
        await enter(pilot, menu, "seed", "5")
        await press(pilot, "enter")
        screen = live(menu.app)
        assert screen.session.script == tuple(read_script(experiment.script, Gossip)) != ()
        assert (screen.sim.seed, screen.session.tutorial) == (5, "")
        assert experiment.watch in toasts(screen.app)


@pytest.mark.integration
async def test_in_the_course_a_number_selects_a_chapter_and_space_runs_its_scenario() -> None:
    async with open_menu() as (menu, pilot):
        await press(pilot, "tab", "5")
        assert menu.app.screen is menu and menu.entries.selected.label == "Failures and scaling"
        await press(pilot, "space")
        screen = live(menu.app)
        assert screen.sim.params == demo_params("scaling") and not screen.session.tutorial


# --- saved runs -------------------------------------------------------------------------------------


@pytest.mark.integration
async def test_without_saved_runs_the_tab_says_how_to_open_a_file() -> None:
    async with open_menu() as (menu, pilot):
        await press(pilot, "shift+tab")
        assert "No saved runs yet." in screen_text(menu.app) and "Press o to open a recording" in screen_text(menu.app)


@pytest.mark.integration
async def test_a_saved_run_can_be_started_with_other_parameters() -> None:
    remember_run(Session("gossip", {"agents": "9", "trust": "False"}, 4711), "Gossip")
    async with open_menu() as (menu, pilot):
        await press(pilot, "shift+tab")
        await enter(pilot, menu, "topology", "ring")
        assert field(menu, "trust").value == "no"
        await press(pilot, "enter")
        sim = live(menu.app).sim
        assert (len(sim.agents), sim.params.trust, sim.params.topology, sim.seed) == (9, False, "ring", 4711)


@pytest.mark.integration
async def test_a_saved_run_with_an_unknown_choice_is_reported() -> None:
    remember_run(Session("gossip", {"mode": "shout"}, 1), "Gossip")
    async with open_menu() as (menu, pilot):
        await press(pilot, "shift+tab", "p", "down", "right", "left", "enter")
        assert menu.app.screen is menu and "mode=shout" in toasts(menu.app)[-1]


@pytest.mark.integration
async def test_a_scenario_file_is_run_only_when_its_saved_run_is_started(relay: str, tmp_path: Path) -> None:
    marker = tmp_path / "was-run"
    with Path(relay).open("a", encoding="utf-8") as file:
        file.write(f"\nopen({str(marker)!r}, 'w').close()\n")
    remember_run(Session(relay, {"laps": 2}, 3), "[b]Relay")
    async with open_menu() as (menu, pilot):
        await press(pilot, "shift+tab", "p", "y", "question_mark", "escape", "t", "tab")
        assert "[b]Relay, seed 3" in screen_text(menu.app) and not marker.exists()
        await press(pilot, "enter")
        assert live(menu.app).sim.params.laps == 2 and marker.exists()


# --- keys and mouse ---------------------------------------------------------------------------------


@pytest.mark.integration
async def test_arrows_move_within_and_between_columns() -> None:
    async with open_menu(size=NARROW) as (menu, pilot):
        visited = []
        for key in ("up", "j", "right", "k", "left", "end", "home"):
            await press(pilot, key)
            visited.append(menu.entries.selected.key)
        assert visited == ["gossip", "auction", "finality", "hybrid", "gossip", listed(menu)[-1], "gossip"]


@pytest.mark.integration
async def test_the_mouse_selects_opens_and_runs(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("scenarios.catalog.CATALOG", CATALOG[:20])  # a longer list would move above the preview
    async with open_menu() as (menu, pilot):
        await click(pilot, "Proof of work   ")
        assert menu.entries.selected.key == "pow" and menu.app.screen is menu
        await click(pilot, "interval ")
        assert menu.focused is field(menu, "interval").control
        await click(pilot, "Proof of work   ")
        assert not menu.query(ParameterField)
        await click(pilot, "Selfish mining")
        assert menu.entries.selected.key == "pow selfish"
        await click(pilot, "Scenarios")
        await click(pilot, "Raft", times=2)
        assert live(menu.app).session.scenario == "raft"


@pytest.mark.integration
async def test_help_and_the_palette_list_every_action() -> None:
    async with open_menu() as (menu, pilot):
        palette = {command.title: command.help for command in menu.app.get_system_commands(menu)}
        for action in MENU:
            assert any(title.startswith(action.label) and text == action.help for title, text in palette.items())
        await press(pilot, "question_mark")
        assert isinstance(menu.app.screen, HelpScreen)
        await press(pilot, "5")
        assert all(action.help in screen_text(menu.app) for action in MENU)
        await press(pilot, "escape", "q")
        assert menu.app._exit


@pytest.mark.integration
async def test_keys_from_the_settings_replace_default_keys(tmp_path: Path) -> None:
    file = tmp_path / "settings.toml"
    file.write_text(
        '[keys]\n"menu.quit" = "j"\n"menu.experiments" = "t"\n"menu.go-on" = "1"\n"menu.run-pow" = "b"\n',
        encoding="utf-8",
    )
    async with open_menu(settings=read_settings(file), scenario="raft") as (menu, pilot):
        assert all(text in screen_text(menu.app) for text in ("t Experiments", "j Quit", "1 Run", "b Proof of work"))
        await press(pilot, "1")
        assert live(menu.app).session.scenario == "raft"
        await press(pilot, "m", "t")
        assert "RAFT: EXPERIMENTS" in screen_text(menu.app)
        await press(pilot, "q")
        assert not menu.app._exit
        await press(pilot, "j")
        assert menu.app._exit


@pytest.mark.integration
@pytest.mark.parametrize(("keys", "focus"), [("e/pbft", "menu-find"), ("p", "input-agents")])
async def test_keys_work_before_the_details_are_loaded(keys: str, focus: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("app.ui.screens.menu.screen.DETAILS_DELAY_S", 0.5)
    app = SwarmscopeApp(clock=Clock(), settings=Settings())
    async with app.run_test(size=WIDE) as pilot:
        for key in keys:
            send(pilot, key)
        await settle(pilot)
        assert app.focused.id == focus


@pytest.mark.integration
async def test_keys_typed_without_a_pause_are_all_applied() -> None:
    async with open_menu() as (menu, pilot):
        for key in ("/", "g", "escape", "/", "escape", "p", "7", "escape", "p", "end", "1", "enter"):
            send(pilot, key)
        await settle(pilot)
        assert len(live(menu.app).sim.agents) == 71


@pytest.mark.integration
async def test_a_run_started_from_the_shell_returns_to_a_complete_menu() -> None:
    app = SwarmscopeApp(Session("gossip", {"agents": 6}, 7), clock=Clock(), settings=Settings())
    async with open_application(app) as pilot:
        await press(pilot, "m")
        assert "1 Gossip" in screen_text(app) and "preview · " in screen_text(app)


@pytest.mark.integration
@pytest.mark.parametrize("size", [(80, 24), (200, 55)])
async def test_the_preview_of_a_saved_run_says_that_it_has_no_faults(size) -> None:
    remember_run(Session("gossip", {"agents": 6}, 7), "Gossip")
    async with open_menu(size=size) as (_, pilot):
        assert "preview · " in screen_text(pilot.app)
        await press(pilot, "tab", "tab")
        assert "preview without faults" in screen_text(pilot.app)


@pytest.mark.integration
async def test_the_preview_of_a_tutorial_says_that_it_is_the_demo(small_demo: None) -> None:
    async with open_menu() as (menu, pilot):
        await press(pilot, "tab")
        assert "demo · 14 agents" in screen_text(menu.app) and "preview" not in screen_text(menu.app)


FIRST_PAINT = """
import asyncio, sys
import app.entry.commandline.cli
from app.ui.application import SwarmscopeApp
from app.ui.screens.menu import screen
from app.ui.settings.settings import Settings
from app.ui.textual_internals import render_screen

async def main():
    screen.DETAILS_DELAY_S = 3600
    app = SwarmscopeApp(settings=Settings())
    async with app.run_test(size=(120, 40)) as pilot:
        await pilot.pause()
        print(*(strip.text for strip in render_screen(app.screen)))
        print(*sys.modules)

asyncio.run(main())
"""


@pytest.mark.integration
def test_the_first_paint_imports_neither_click_nor_the_engine_nor_a_scenario() -> None:
    text, modules = subprocess.check_output([sys.executable, "-c", FIRST_PAINT], encoding="utf-8").splitlines()
    assert "Dynamic scaling" in text and "Demers" in text
    assert not {"anyio._backends", "click", "engine.simulation", "engine.declarations.scenario"} & set(modules.split())
