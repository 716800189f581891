"""Every tutorial can be completed on the screen with the keys that it names, and its text and panes are visible."""

from collections.abc import Iterator
from itertools import count
from typing import Any

import pytest
from textual.pilot import Pilot

from app.entry.commandline.default_keys import with_default_keys
from app.runs.live.tutorials.presenter import tutorial_view
from app.runs.live.tutorials.runner import TutorialRunner
from app.ui.bindings.actions import BY_ID
from app.ui.screens.dialog import Dialog
from app.ui.screens.live.screen import LiveScreen
from engine.base.duration import SECOND
from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Step
from scenarios.catalog import FEATURED
from scenarios.registry import find, names
from tests.support.app import open_live_screen, press, screen_text, write
from tests.support.tutorials import named_symbols
from widgets.metrics.table import MIN_LABEL_WIDTH

pytestmark = pytest.mark.slow

SIZES = (80, 24), (120, 40)  # the tutorial is a strip in the first, and a column in all larger ones
AT_BOTH_SIZES = *FEATURED, "finality", "delegation"  # the last two have several main views
PANES = "stage", "agents", "messages", "metrics", "story"


def cases() -> Iterator[Any]:
    """Yield every tutorial at the smallest size, and the first of each scenario in `AT_BOTH_SIZES` at both."""
    for name in names():
        for number, tutorial in enumerate(one for one in find(name).experiments if one.steps):
            for size in SIZES if number == 0 and name in AT_BOTH_SIZES else SIZES[:1]:
                yield pytest.param(name, tutorial, size, id=f"{name}-{tutorial.name}-{size[0]}")


def assert_visible(screen: LiveScreen, runner: TutorialRunner) -> None:
    """Check that the step's text, symbols, pane and metric are visible."""
    view, whole, place = tutorial_view(runner), screen_text(screen.app), screen.query_one("#tutorial").region
    panel_words = " ".join(line[place.x :] for line in whole.splitlines()[place.y :]).split()
    asked = [view.question, *(one.text for one in view.choices)] if runner.is_asking else []
    words = " ".join([view.text, with_default_keys(view.next_suggestion), *asked]).split()
    assert not [word for word in words if word not in panel_words], whole
    panes = "".join(line[: place.x or None] for line in whole.splitlines()[: place.y if not place.x else None])
    assert named_symbols(runner) <= set(panes), whole
    if view.pane:
        assert screen.panes.is_shown(PANES.index(view.pane) + 1), whole
    if view.pane == "metrics" and runner.metrics:
        label = runner.sim.scenario.metric_labels[runner.metrics[0]]
        start = label.split()[0][: MIN_LABEL_WIDTH - 1]  # a narrow table ends a long label with an ellipsis
        assert f"▸{start}" in whole, whole


async def press_keys_of(pilot: Pilot[Any], step: Step) -> None:
    """Press the keys of a step: once for each agent that it selects, and enter in the dialog that one opens."""
    for action in step.keys.split() or ["tour.on"] * bool(step.command):
        for _ in range(1 if action == "command" else len(step.select.split(","))):  # A command names all agents.
            await press(pilot, BY_ID[action].key.split(",")[0])
            if action == "command":
                await write(pilot, step.command)
            if action == "command" or isinstance(pilot.app.screen, Dialog):
                await press(pilot, "enter")


@pytest.mark.parametrize(("scenario", "tutorial", "size"), list(cases()))
async def test_a_tutorial_is_played_by_its_keys(scenario: str, tutorial: Experiment, size: tuple[int, int]) -> None:
    script = "" if tutorial.is_by_hand else tutorial.script
    clock = count(100.0, 0.0005).__next__  # The run advances only at max speed, and each slice still ends.
    run = open_live_screen(
        dict(tutorial.params),
        scenario=scenario,
        tutorial=tutorial.name,
        seed=tutorial.seed,
        script=script,
        size=size,
        clock=clock,
    )
    async with run as (screen, pilot):
        assert screen.tutorial is not None
        runner = screen.tutorial.runner
        for step in tutorial.steps:
            assert runner.step is step
            assert_visible(screen, runner)
            if step.ask:
                await press(pilot, "1")
            await press_keys_of(pilot, step)
            if not runner.is_step_complete:
                latest = screen.sim.now + screen.sim.scenario.horizon * SECOND
                await screen.run_action(BY_ID["tour.on"].action)  # A key press could arrive after the step completes.
                while not screen.driver.paused and screen.sim.now < latest:
                    await pilot.pause(0.02)
            assert runner.is_step_complete, f"“{step.goal}” does not complete: {runner.problem}"
            screen.draw(everything=True)
            assert_visible(screen, runner)
            await press(pilot, "space")
        assert runner.step is None
        assert_visible(screen, runner)
