"""Whatever is drawn as a key acts on a click."""

import re

import pytest
from textual.binding import Binding
from textual.events import MouseDown, MouseMove, MouseUp

from app.runs.links.reader import read_link
from app.ui.application import SwarmscopeApp
from app.ui.bindings.actions import BY_ID
from app.ui.bindings.clicks import key_from_display
from app.ui.bindings.pane_keys import pane_keys
from app.ui.screens.help.screen import HelpScreen
from app.ui.settings.settings import Settings
from tests.support.app import (
    NARROW,
    WIDE,
    Clock,
    forward,
    live,
    mouse,
    open_application,
    open_live_screen,
    open_menu,
    press,
    screen_text,
    settle,
    toasts,
)
from widgets.kit.clickable import hint_line


def position(pilot, pattern):
    """Return the cell at which `pattern` starts on the lowest line that has it."""
    text = screen_text(pilot.app)
    found = [(match.start(), y) for y, line in enumerate(text.splitlines()) if (match := re.search(pattern, line))]
    assert found, text
    return found[-1]


async def click(pilot, pattern):
    x, y = position(pilot, pattern)
    for kind in (MouseDown, MouseUp):
        mouse(pilot, kind, x, y)
    await settle(pilot)


def test_every_displayed_key_leads_back_to_its_key():
    app = SwarmscopeApp(settings=Settings())
    for action in BY_ID.values():
        key = action.key.split(",")[0]
        assert key_from_display(action.display or key) == key
    rebound = ["ctrl+plus", "alt+ctrl+x", "ctrl+shift+left", "circumflex_accent", "f5", "delete", "ä"]
    for key in [*",".join(pane_keys().values()).split(","), *rebound]:
        assert key_from_display(app.get_key_display(Binding(key, ""))) == key


def test_a_label_belongs_to_its_key_only_if_the_hint_has_one_key():
    assert hint_line("`esc` closes · {back}{step} time", {"back": "←", "step": "→"}.__getitem__) == [
        ("esc", "esc title!"),
        (" closes", "esc dim"),
        (" · ", "dim"),
        ("←", "← title!"),
        ("→", "→ title!"),
        (" time", "dim"),
    ]


@pytest.mark.integration
@pytest.mark.parametrize("size", [WIDE, NARROW])
async def test_the_keys_and_the_answers_of_a_tutorial(size):
    app = SwarmscopeApp(read_link("#gossip?tutorial=first"), clock=Clock(), settings=Settings())
    async with open_application(app, size) as pilot:
        runner = live(app).tutorial.runner
        for _ in range(20):
            if not runner.is_asking:
                await click(pilot, "T  (faster|skip|next|do it)")
        await click(pilot, "only some of them")
        assert not runner.is_asking and re.search(r"only some of them +you", screen_text(app))
        await click(pilot, "E  leave")
        assert live(app).tutorial is None


@pytest.mark.integration
async def test_the_key_of_the_status_line_acts_even_while_a_prompt_is_open():
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "p", "enter")
        forward(screen, 500)
        await press(pilot, ":")
        assert position(pilot, r"h Heal$")[1] == 1
        await click(pilot, r"h Heal$")
        assert str(screen.sim.commands[-1]).endswith("heal")
        await click(pilot, "esc closes")
        assert not screen.commands.prompt.is_open


@pytest.mark.integration
async def test_the_hints_of_the_timeline_and_the_offer():
    async with open_live_screen(size=(200, 40)) as (screen, pilot):
        forward(screen, 50)
        await press(pilot, "t")
        await click(pilot, "←")
        assert 0 < screen.sim.events < 50
        await press(pilot, "escape")
        await click(pilot, r"(?<= )N \w")
        assert screen.sim.network.cuts and ": Command" in screen_text(pilot.app)


@pytest.mark.integration
async def test_the_hints_in_the_title_of_a_pane():
    async with open_live_screen({"mining": "sampled"}, scenario="pow", size=(200, 40)) as (screen, pilot):
        forward(screen, 300)
        await press(pilot, "1", "left")
        assert screen.panes.main_view.selected
        await click(pilot, "esc deselects")
        assert not screen.panes.main_view.selected
        await press(pilot, "4")
        await click(pilot, "z Show more")
        assert screen.panes.metrics.zoomed


@pytest.mark.integration
async def test_a_key_in_the_help_closes_it_and_acts_on_the_run():
    async with open_live_screen() as (screen, pilot):
        await click(pilot, r"\? Help")
        await click(pilot, "5 Keys")
        x, y = position(pilot, "p +Partition the network")
        for kind, column in ((MouseDown, x + 30), (MouseMove, x), (MouseUp, x)):
            mouse(pilot, kind, column, y)
        await settle(pilot)
        assert isinstance(pilot.app.screen, HelpScreen), "a drag that ends on a key does not press it"
        await click(pilot, "c +Crash the selected")
        assert pilot.app.screen is screen and "crash" in screen.sim.commands[-1]


@pytest.mark.integration
async def test_the_keys_of_the_menu():
    async with open_menu(size=(160, 50)) as (menu, pilot):
        await click(pilot, "y Copy")
        assert pilot.app.clipboard == "swarmscope play gossip"
        await click(pilot, "/ Search")
        await click(pilot, "esc Clear")
        await click(pilot, "p Parameters")
        await click(pilot, "esc Close")
        assert "esc Cl" not in screen_text(pilot.app)
        await press(pilot, "?", "3")
        await click(pilot, r"N(?= runs)")
        assert toasts(pilot.app)[-1] == "Start the scenario to use these keys."
        await click(pilot, "esc Close")
        assert pilot.app.screen is menu
        await click(pilot, "3 Proof of work")
        assert live(pilot.app).session.scenario == "pow"
        await press(pilot, "m", "t")
        await click(pilot, "enter Start")
        assert live(pilot.app).tutorial
