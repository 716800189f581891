"""The values that a viewer compares come from the same moment."""

import re

import pytest

from app.runs.live.pacing.driver import FRAME
from app.ui.screens.live.drawing.redraw_schedule import MANY_AGENTS, STATUS, due_parts
from tests.support.app import open_live_screen, play_to, screen_text, until, within

COMPARED = {STATUS, "main_view", "agents", "metrics", "events", "headline"}


@pytest.mark.parametrize("agents", [5, MANY_AGENTS])
@pytest.mark.parametrize("frame_interval_s", [FRAME, 2 * FRAME, 3 * FRAME, 1.0])
def test_the_parts_that_show_state_are_due_together(agents, frame_interval_s):
    due = [due_parts(number, frame_interval_s, agents) & COMPARED for number in range(10)]
    assert COMPARED in due and all(parts in (COMPARED, set()) for parts in due)


@pytest.mark.integration
@pytest.mark.parametrize("agents", [16, MANY_AGENTS])
async def test_all_panes_agree_on_the_coverage_in_every_frame(agents):
    counts = set()
    first_frame = 15 if agents < MANY_AGENTS else 45
    async with open_live_screen({"agents": agents}) as (screen, pilot):
        panes = screen.panes
        await until(pilot, lambda: panes.metrics.scoreboard.display)
        panes.metrics.shown_view = "table"
        await until(
            pilot, lambda: "time to all" in "".join(within(panes.metrics, screen_text(screen.app).splitlines()))
        )
        for number in range(first_frame, first_frame + 30):
            await play_to(screen, pilot, number / 30, everything=not counts)
            lines = screen_text(screen.app).splitlines()
            text = "\n".join([lines[1], *within(panes.main_view, lines), *within(panes.messages, lines)])
            informed = [int(count) for count in re.findall(rf"(\d+) of {agents}", text)]
            informed.append(sum(node.tone != "dim" for node in panes.messages.network._view.nodes))
            coverage = re.search(r"coverage +([\d.]+)%", "\n".join(within(panes.metrics, lines)))
            informed.append(round(float(coverage[1]) * agents / 100))
            assert len(informed) >= 3 and len(set(informed)) == 1, informed
            counts.add(informed[0])
    assert len(counts) > 2


@pytest.mark.integration
async def test_the_header_shows_a_new_speed_at_once():
    async with open_live_screen() as (screen, pilot):
        screen.driver._paused = False
        for speed in (2, 4, 8):
            screen.playback.set_speed(speed)
            assert f"{speed}×" in screen_text(pilot.app).splitlines()[0]


@pytest.mark.integration
async def test_every_frame_at_max_speed_shows_the_present():
    async with open_live_screen({"agents": 16}) as (screen, pilot):
        screen.driver.set_speed(None)
        for number in range(1, 4):
            await play_to(screen, pilot, number / 4, everything=False)
            assert f"{number / 4:.2f}" in screen_text(screen.app).splitlines()[0]
