"""Seeded random keys, clicks and resizes never cause an internal error, and undo takes back any action."""

import random
from itertools import chain, takewhile

import pytest
from textual import events

from app.runs.live.pacing.driver import Driver
from app.ui.bindings.actions import COMPARE_ONLY, LIVE, MENU
from app.ui.bindings.pane_keys import pane_keys
from app.ui.screens.live.screen import LiveScreen
from scenarios.registry import find, names
from tests.support.app import NARROW, WIDE, forward, mouse, open_live_screen, open_menu, press, resize, send, settle

STEPS = 40
ALWAYS_TESTED = ("gossip", "auction", "pow", "pbft", "raft", "finality")
"""Scenarios that together have most kinds of main view. The others are marked slow."""
SIZES = (WIDE, NARROW, (100, 30), (60, 18), (170, 50))
EXCLUDED_ACTIONS = {"quit", "menu", "export", "menu.quit", "menu.hunt"}
"""Actions that leave the screen under test or start another process."""
DIALOG_KEYS = ["enter", "escape", "escape", "tab", "up", "down", "left", "right", "space", "pagedown", "backspace", "1"]


def keys_of(actions):
    return [action.key.split(",")[0] for action in actions if action.id not in EXCLUDED_ACTIONS]


PANE_KEYS = sorted({keys.split(",")[0] for keys in pane_keys().values()})
LIVE_KEYS = [*keys_of((*LIVE, *COMPARE_ONLY)), *PANE_KEYS, *"12345zv", "left", "right", "up", "down"]
MENU_KEYS = [*keys_of(MENU), *DIALOG_KEYS]


@pytest.fixture(autouse=True)
def _repeatable(tmp_path, monkeypatch):
    """Advance runs only from the test, so that a seed gives the same states on a fast and on a slow machine."""

    async def do_nothing(self, on_frame, is_output_busy, is_loop_busy):
        pass

    monkeypatch.setattr(Driver, "run", do_nothing)
    monkeypatch.chdir(tmp_path)


async def random_step(pilot, rng):
    """Press a key, click, resize the terminal or advance the run. Return a description of the step."""
    screen = pilot.app.screen
    kind = rng.choices(["key", "click", "resize", "run"], weights=[80, 8, 2, 10])[0]
    if kind == "click":
        x, y = rng.randrange(screen.size.width), rng.randrange(screen.size.height - 1)  # the footer could quit
        mouse(pilot, events.MouseDown, x, y)
        mouse(pilot, events.MouseUp, x, y)
        return f"click:{x},{y}"
    if kind == "resize":
        size = rng.choice(SIZES)
        await resize(pilot, *size)
        return f"resize:{size}"
    if kind == "run" and type(screen) is LiveScreen:
        count = rng.choice([1, 30, 300])
        forward(screen, count)
        return f"run:{count}"
    if screen.is_modal:
        key = rng.choice(DIALOG_KEYS)
    else:
        key = rng.choice(LIVE_KEYS if isinstance(screen, LiveScreen) else MENU_KEYS)
    send(pilot, key)
    return key


async def check_random_input(pilot, seed):
    rng = random.Random(seed)
    steps = []
    for _ in range(STEPS):
        steps.append(await random_step(pilot, rng))
        await settle(pilot, rounds=2)
        assert not pilot.app.errors, f"after {' '.join(steps)}\n{pilot.app.errors.format()}"


@pytest.mark.integration
@pytest.mark.parametrize(
    "scenario", [pytest.param(name, marks=() if name in ALWAYS_TESTED else pytest.mark.slow) for name in names()]
)
async def test_random_input_in_a_run(scenario):
    async with open_live_screen(scenario=scenario) as (_, pilot):
        await check_random_input(pilot, scenario)


async def random_action(pilot, rng):
    """Press a fault key or choose a fault, a repair or a command from the list, and accept its dialog."""
    key = rng.choice("crphlNuiiiiii")
    await press(pilot, key)
    if key == "i":
        listed = [entry for entry in pilot.app.screen.entries if entry.group not in ("", "Controls")]
        await press(pilot, *["down"] * rng.randrange(len(listed)), "enter")
    for closing_key in ("enter", "escape"):
        if pilot.app.screen.is_modal:
            await press(pilot, closing_key)


@pytest.mark.integration
@pytest.mark.parametrize(
    "scenario", ["pbft", *[pytest.param(name, marks=pytest.mark.slow) for name in ("scaling", "pow", "finality")]]
)
async def test_undo_among_random_keys_leaves_the_run_as_it_was_before_each_action(scenario, run_cli):
    rng = random.Random(scenario)
    async with open_live_screen(find(scenario).presets["demo"], scenario=scenario) as (screen, pilot):

        def state():
            return screen.driver.sim.now, screen.driver.sim.digest, screen.driver.future_commands()

        def input_count():
            trees = [history.tree for history in screen.driver.runs.histories]
            return sum(len(branch.given) for tree in trees for branch in tree.branches.values())

        screen.lifecycle.recording.start("run.swarm")
        before_actions, undos = [], 0
        mixed = rng.choices(["action", "undo", ",", "["], weights=[6, 2, 1, 1], k=10)
        # Many actions are refused, such as a restart of a running agent, so more follow until three have had an effect.
        further = takewhile(lambda _: undos + len(before_actions) < 3, ["action"] * 10)
        for move in chain(mixed, further, ["undo"] * 10):
            if move == "action":
                forward(screen, rng.choice([0, 1, 60]))
                screen.driver.runs.follow()
                before, count = state(), input_count()
                await random_action(pilot, rng)
                if input_count() != count:
                    before_actions.append(before)
            elif move != "undo":
                await press(pilot, move)
            elif before_actions:
                await press(pilot, "backspace")
                assert state() == before_actions.pop()
                undos += 1
        assert undos > 2 and not screen.driver.undo_log
    run_cli("replay run.swarm --verify")


@pytest.mark.integration
async def test_random_input_in_the_menu():
    async with open_menu() as (_, pilot):
        await check_random_input(pilot, "menu")
