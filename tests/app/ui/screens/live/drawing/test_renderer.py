"""The screen draws any run: few or many agents, a scenario without views, a failed agent and a violation."""

from collections.abc import Callable
from typing import Any

import pytest
from textual.app import App

from engine.base.tone import Health
from tests.app.ui.screens.live.support import commands, health
from tests.support.app import (
    NARROW,
    WIDE,
    open_live_screen,
    press,
    screen_text,
    settle,
    toasts,
    within,
    write,
)
from widgets.agents.pane import AgentsPane
from widgets.inspector.pane import Inspector


def inspector_text(app: App[Any]) -> str:
    """Return the text of the open inspector, without the panes behind it."""
    return "\n".join(within(app.screen.query_one(Inspector), screen_text(app).splitlines()))


BARE = """\
from swarmscope import SECOND, Agent, Scenario


class Counter(Agent):
    def __init__(self):
        self.count = 0

    def on_start(self):
        self.ctx.set_timer("tick", SECOND)

    def on_timer(self, name):
        self.count += 1
        self.ctx.set_timer("tick", SECOND)


class Bare(Scenario):
    name = "bare"
    title = "Nothing but agents"

    def population(self):
        return [(f"n{i}", "counter") for i in range(4)]

    def create(self, name, role):
        return Counter()
"""


@pytest.mark.integration
async def test_an_agent_that_joins_is_shown() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "2")
        await write(pilot, ":join")
        await press(pilot, "enter")
        assert screen.query_one(AgentsPane).match_count == 7
        assert "joined" in screen_text(screen.app)
        await press(pilot, "comma")
        assert screen.query_one(AgentsPane).match_count == 6


@pytest.mark.integration
async def test_a_run_with_two_agents_is_shown() -> None:
    async with open_live_screen({"agents": 2}) as (screen, pilot):
        screen.sim.run(until=10.0)
        screen.draw(everything=True)
        await press(pilot, "p", "enter")
        assert commands(screen) == ["partition a-01 | a-02"]
        await press(pilot, "h", "c", "r", "v", "v", "v")
        assert commands(screen)[1:] == ["heal", "crash a-01", "restart a-01"]


@pytest.mark.slow
async def test_a_run_with_a_thousand_agents_is_shown() -> None:
    async with open_live_screen({"agents": 1000}) as (screen, pilot):
        screen.sim.run(until=5.0)
        screen.draw(everything=True)
        await press(pilot, "2", "end", "c", "1", "v", "v", "3", "v")
        await press(pilot, "p", "enter")
        crash, _ = commands(screen)
        assert crash.startswith("crash a-")
        assert len(screen.sim.reachability().groups) >= 2
        await press(pilot, "comma")
        assert commands(screen) == [crash]


@pytest.mark.integration
@pytest.mark.parametrize("size", [NARROW, WIDE])
async def test_a_scenario_without_views_gets_default_views(
    write: Callable[[str, str], str], size: tuple[int, int]
) -> None:
    async with open_live_screen({}, scenario=write("mine.py", BARE), size=size) as (screen, pilot):
        screen.sim.run(until=5.0)
        screen.draw(everything=True)
        await settle(pilot)
        for number, text in enumerate(("Sequence diagram", "n3 up", "No messages", "messages sent", "No events"), 1):
            await press(pilot, str(number))
            lines = within(screen.panes.by_number[number], screen_text(screen.app).splitlines())
            assert text in " ".join(" ".join(lines).split()), number
        await press(pilot, "b")
        assert toasts(screen.app) == ["Nothing but agents has no Byzantine faults. Use crash, freeze or slow."]
        await press(pilot, "i")
        assert "Freeze" in screen_text(screen.app) and "breaks the protocol" not in screen_text(screen.app)
        await press(pilot, "escape", "2", "enter")
        assert "count" in inspector_text(screen.app)


@pytest.mark.integration
async def test_an_agent_that_raises_is_shown_as_failed(relay: str) -> None:
    async with open_live_screen({"stumble": "yes"}, scenario=relay) as (screen, pilot):
        screen.sim.run(until=5.0)
        screen.draw(everything=True)
        await settle(pilot)
        assert health(screen, "r-2") == Health.FAILED
        assert "failed" in screen_text(screen.app)
        assert "stumbled" in screen.run.framer.event_lines()[-1].text
        await press(pilot, "2", "down", "enter")
        assert "stumbled" in inspector_text(screen.app)


@pytest.mark.integration
async def test_a_violated_invariant_is_shown_in_the_header(relay: str) -> None:
    async with open_live_screen({"limit": "3"}, scenario=relay) as (screen, pilot):
        screen.sim.run(events=30)
        screen.draw(everything=True)
        await settle(pilot)
        assert "invariants 1/2 VIOLATED: limit kept" in screen_text(screen.app).splitlines()[0]
