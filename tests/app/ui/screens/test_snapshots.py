"""Snapshots of the screens at three sizes, with a stopped clock and a fixed seed.

After an intended change, `pytest tests/app/ui/screens/test_snapshots.py --snapshot-update` accepts the new snapshots.
Review each one first.
"""

import re
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

import pytest
from textual.pilot import Pilot
from textual.widgets import Input

from app.runs.live.session import Session
from app.ui.application import SwarmscopeApp
from app.ui.settings.settings import Settings
from engine.base.duration import NEVER, SECOND
from scenarios.launch import read_script
from scenarios.registry import find
from tests.support.app import Clock, live, press, screen_text, settle, write
from tests.support.cases import cases
from tests.support.selection import quick_if
from widgets.metrics.pane import MetricsPane

pytestmark = pytest.mark.snapshot

SMALL, MIDDLE, LARGE = (80, 24), (120, 40), (200, 60)
SIZES = pytest.mark.parametrize(
    "size",
    [SMALL, pytest.param(MIDDLE, marks=pytest.mark.integration), pytest.param(LARGE, marks=pytest.mark.integration)],
    ids=lambda size: f"{size[0]}x{size[1]}",
)
FAULTS = """
at 1500ms crash a-03,a-11
at 1600ms partition a-0* | a-1*,a-20
at 1700ms rumour a-12 the bridge is closed
at 1800ms byzantine a-14 liar
at 1900ms freeze a-17
"""
Before = Callable[[Pilot[Any]], Awaitable[None]]
Take = Callable[..., bool]


@pytest.fixture(autouse=True)
def _same_everywhere(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("ANIMATIONS", "COLOR_SYSTEM", "FILTERS", "THEME"):
        monkeypatch.delenv(f"TEXTUAL_{name}", raising=False)
    monkeypatch.setattr(
        "app.ui.screens.help.key_section.settings_file", lambda: Path("/home/you/.config/swarmscope/settings.toml")
    )


@pytest.fixture(autouse=True)
def _small_diffs(monkeypatch: pytest.MonkeyPatch) -> None:
    """Remove the checksum from Rich's identifiers, and give each element a line, so that a change stays local."""
    export = SwarmscopeApp.export_screenshot

    def export_by_line(app: SwarmscopeApp, **options: Any) -> str:
        svg = re.sub(r"terminal-\d+", "terminal-0", export(app, **options))
        return re.sub(r"(/>|</text>)<", "\\1\n<", svg)

    monkeypatch.setattr(SwarmscopeApp, "export_screenshot", export_by_line)


@pytest.fixture
def take(snap_compare: Take, monkeypatch: pytest.MonkeyPatch) -> Take:
    """Return a function that runs `before` on an application and compares its screen with the stored snapshot.

    Metrics stays empty unless the snapshot `has_metrics`, so that a new metric changes no snapshot of another subject.
    """

    def take_one(
        app: SwarmscopeApp, before: Before = settle, size: tuple[int, int] = MIDDLE, *, has_metrics: bool = False
    ) -> bool:
        if not has_metrics:
            monkeypatch.setattr(MetricsPane, "show", lambda *_: None)

        async def do(pilot: Pilot[Any]) -> None:
            await settle(pilot)
            await before(pilot)
            for line in pilot.app.screen.query(Input):
                line.cursor_blink = False
            await settle(pilot)

        return snap_compare(app, terminal_size=size, run_before=do)

    return take_one


def gossip(script: str = "", theme: str = "", **params: Any) -> SwarmscopeApp:
    """Return the application with a gossip run of twenty agents, paused at its start."""
    all_params = {"agents": 20, "topology": "small-world", **params}
    commands = read_script(script, find("gossip"))
    settings = Settings(theme=theme)
    return SwarmscopeApp(
        Session("gossip", all_params, 7, tuple(commands), paused=True), settings=settings, clock=Clock()
    )


def at(seconds: float, *keys: str) -> Before:
    """Return a function that runs to this virtual time and presses these keys."""

    async def before(pilot: Pilot[Any]) -> None:
        screen = live(pilot.app)
        driver = screen.driver
        for history in driver.runs.histories:
            history.advance(round(seconds * SECOND), NEVER)
        screen.draw(everything=True)
        await settle(pilot)
        await press(pilot, *keys)

    return before


def menu() -> SwarmscopeApp:
    return SwarmscopeApp(settings=Settings(), clock=Clock())


# --- the menu ---------------------------------------------------------------------------------------


@SIZES
def test_menu(take: Take, size: tuple[int, int]) -> None:
    assert take(menu(), size=size)


@pytest.mark.integration
def test_menu_with_an_invalid_value(take: Take) -> None:
    async def before(pilot: Pilot[Any]) -> None:
        await press(pilot, "p", "end", "ctrl+u")
        await write(pilot, "1")
        await pilot.wait_for_scheduled_animations()
        assert "✗" in screen_text(pilot.app)

    assert take(menu(), before)


# --- each scenario in the middle of an experiment ---------------------------------------------------


MOMENTS = [(name, *case.snapshot) for name, case in cases().items() if case.snapshot]
FEATURED = ("gossip", "auction", "pow", "pbft", "scaling")
"""The scenarios that have a snapshot of the large size too."""


def experiment(scenario: str, name: str) -> SwarmscopeApp:
    """Return the application with an experiment, paused at its start."""
    kind = find(scenario)
    one = next(one for one in kind.experiments if one.name == name)
    script = read_script(one.script, kind)
    return SwarmscopeApp(
        Session(scenario, one.params, 7, tuple(script), paused=True), settings=Settings(), clock=Clock()
    )


@pytest.mark.parametrize(
    ("scenario", "name", "seconds", "size"),
    [
        pytest.param(
            scenario,
            name,
            seconds,
            size,
            id=f"{scenario}-{size[0]}x{size[1]}",
            marks=quick_if(scenario in FEATURED) if size == SMALL else pytest.mark.integration,
        )
        for scenario, name, seconds in MOMENTS
        for size in (SMALL, MIDDLE, LARGE)
        if size != LARGE or scenario in FEATURED
    ],
)
def test_experiment(take: Take, scenario: str, name: str, seconds: float, size: tuple[int, int]) -> None:
    assert take(experiment(scenario, name), at(seconds, "1"), size, has_metrics=True)


@pytest.mark.integration(everywhere=True)
def test_retransmitted_messages(take: Take) -> None:
    assert take(experiment("messaging", "at-least-once"), at(6.0, "1"))


@pytest.mark.slow
def test_sixteen_colours(take: Take) -> None:
    assert take(gossip(FAULTS, theme="swarmscope-16"), at(3.4, "2"), has_metrics=True)


@pytest.mark.integration
def test_a_hidden_branch(take: Take) -> None:
    assert take(experiment("pow", "selfish"), at(241.0, "1"))


@pytest.mark.integration
def test_a_selected_block(take: Take) -> None:
    assert take(experiment("pow", "partition"), at(285.0, "1", "left", "left", "down"))


# --- the live screen --------------------------------------------------------------------------------


@SIZES
def test_live_healthy(take: Take, size: tuple[int, int]) -> None:
    assert take(gossip(), at(1.9), size, has_metrics=True)


@pytest.mark.integration
@SIZES
def test_live_under_faults(take: Take, size: tuple[int, int]) -> None:
    assert take(gossip(FAULTS), at(3.4), size, has_metrics=True)


@pytest.mark.integration
def test_live_with_the_light_theme(take: Take) -> None:
    assert take(gossip(FAULTS, theme="textual-light"), at(3.4), has_metrics=True)


@pytest.mark.integration
def test_live_with_default_parameters(take: Take) -> None:
    """The defaults are forty agents in a full mesh."""
    app = SwarmscopeApp(Session("gossip", {}, 7, paused=True), settings=Settings(), clock=Clock())
    assert take(app, at(2.2), has_metrics=True)


@pytest.mark.integration
@pytest.mark.parametrize("key", ["1", "2", "3", "4", "5"])
def test_each_pane_of_a_small_terminal(take: Take, key: str) -> None:
    assert take(gossip(FAULTS), at(3.4, key), SMALL, has_metrics=True)


@pytest.mark.integration
@pytest.mark.parametrize("topology", ["mesh", "ring", "grid", "tree", "hybrid", "star"])
def test_the_drawing_of_each_topology(take: Take, topology: str) -> None:
    assert take(gossip(FAULTS, topology=topology), at(2.4, "3"), SMALL)


@pytest.mark.integration
def test_a_thousand_agents(take: Take) -> None:
    assert take(gossip(agents=1000, topology="mesh"), at(3.7), has_metrics=True)


@pytest.mark.integration
def test_the_log_beside_the_agents(take: Take) -> None:
    assert take(gossip(FAULTS), at(3.4, "3", "v", "v", "v"))


@pytest.mark.integration
def test_the_log_zoomed(take: Take) -> None:
    assert take(gossip(FAULTS), at(3.4, "3", "v", "v", "v", "z"))


@pytest.mark.integration
def test_the_main_view_zoomed(take: Take) -> None:
    assert take(gossip(FAULTS), at(3.4, "1", "z"))


@pytest.mark.integration
def test_the_filter(take: Take) -> None:
    async def before(pilot: Pilot[Any]) -> None:
        # The prompt takes rows from the table, whose columns fit all rows it has shown. So resize it before typing.
        await at(3.4, "v", "v", "v", "/")(pilot)
        await press(pilot, *"a-11")

    assert take(gossip(FAULTS), before)


@pytest.mark.integration
def test_the_command_bar_with_an_error(take: Take) -> None:
    async def before(pilot: Pilot[Any]) -> None:
        await at(1.9, ":")(pilot)
        await write(pilot, "crsh a-01")
        await press(pilot, "enter")

    assert take(gossip(), before, SMALL)


@pytest.mark.integration
def test_a_terminal_that_is_too_small(take: Take) -> None:
    assert take(gossip(), at(1.0), (20, 5))


# --- time and its branches --------------------------------------------------------------------------


def branched(*keys: str) -> Before:
    """Return a function that makes three branches: a healed partition, and two unhealed ones with a crash each."""

    async def before(pilot: Pilot[Any]) -> None:
        screen = live(pilot.app)
        driver = screen.driver
        for seconds, command in (
            (1, "partition a-0* | a-1*,a-20"),
            (2, "heal"),
            (4, ""),
            (1.5, "crash a-03"),
            (3, ""),
            (2.5, "crash a-12"),
            (3.5, ""),
        ):
            moment = round(seconds * SECOND)
            if moment < driver.sim.now:
                driver.go_to_time(moment)
            driver.history.advance(moment, NEVER)
            if command:
                screen.run_command(command)
        driver.go_to_time(3 * SECOND)
        screen.draw(everything=True)
        await settle(pilot)
        await press(pilot, *keys)

    return before


@pytest.mark.integration
@SIZES
def test_three_branches(take: Take, size: tuple[int, int]) -> None:
    assert take(gossip(), branched(), size)


@pytest.mark.integration
def test_the_timeline_with_the_focus(take: Take) -> None:
    assert take(gossip(), branched("t"))


@pytest.mark.integration
@SIZES
def test_two_branches_side_by_side(take: Take, size: tuple[int, int]) -> None:
    assert take(gossip(), branched("d", "enter"), size, has_metrics=True)


@pytest.mark.integration
def test_the_branch_dialog(take: Take) -> None:
    assert take(gossip(), branched("x", "home", "n"))


@pytest.mark.integration
def test_the_go_to_dialog(take: Take) -> None:
    assert take(gossip(), branched("g"))


@pytest.mark.integration
@SIZES
def test_the_sequence_diagram(take: Take, size: tuple[int, int]) -> None:
    assert take(experiment("pbft", "crash"), at(5.07, "3", "v", "v"), size)


@pytest.mark.integration
@SIZES
def test_why(take: Take, size: tuple[int, int]) -> None:
    assert take(experiment("pbft", "crash"), at(0.9, "3", "v", "v", "w"), size)


@pytest.mark.integration
def test_the_history_of_an_agent(take: Take) -> None:
    assert take(experiment("pbft", "crash"), at(5.07, "3", "v", "v", "w"), SMALL)


@pytest.mark.integration
def test_the_export_dialog(take: Take) -> None:
    assert take(gossip(), branched("e"))


# --- dialogs and overlays ---------------------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize("key", ["p", "l", "b", "i"])
def test_the_dialogs_of_a_small_terminal(take: Take, key: str) -> None:
    assert take(gossip(), at(1.9, key), SMALL)


@pytest.mark.integration
def test_the_partition_dialog(take: Take) -> None:
    assert take(gossip(), at(1.9, "p"))


@pytest.mark.integration
def test_the_inspector(take: Take) -> None:
    assert take(gossip(FAULTS), at(3.4, "2", "enter"))


@pytest.mark.integration
def test_the_help_of_a_small_terminal(take: Take) -> None:
    assert take(gossip(), at(1.9, "question_mark"), SMALL)


@pytest.mark.integration
def test_the_help(take: Take) -> None:
    assert take(gossip(), at(1.9, "question_mark"))


# --- custom scenarios -------------------------------------------------------------------------------


def custom_scenario(relay: str, **params: Any) -> SwarmscopeApp:
    return SwarmscopeApp(Session(relay, params, 7, paused=True), settings=Settings(), clock=Clock())


@pytest.mark.integration
def test_a_scenario_without_views(take: Take, relay: str) -> None:
    async def before(pilot: Pilot[Any]) -> None:
        live(pilot.app).driver.history.advance(NEVER, 20)
        await press(pilot, "full_stop")

    assert take(custom_scenario(relay), before, has_metrics=True)


@pytest.mark.integration
def test_an_agent_that_raises(take: Take, relay: str) -> None:
    assert take(custom_scenario(relay, stumble="yes"), at(1.0), has_metrics=True)
