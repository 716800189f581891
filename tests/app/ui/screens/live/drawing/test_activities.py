"""The Agents pane of the live screen, with what the agents do."""

import pytest

from engine.base.duration import SECOND
from scenarios.registry import find
from tests.support.app import open_live_screen, screen_text, settle, until
from tests.support.widgets import screen as lines_of
from widgets.agents.table import AgentsTable

pytestmark = pytest.mark.integration


async def screen_at(name, seed, seconds, script, size):
    """Return the rows of Agents, and the text of the whole screen."""
    params = dict(find(name).presets["demo"])
    async with open_live_screen(params, scenario=name, size=size, seed=seed, script=script) as (screen, pilot):
        screen.driver.go_to_time(round(seconds * SECOND))
        await until(pilot, lambda: not screen.driver.is_seeking)
        screen.draw(everything=True)
        await settle(pilot)
        return [line[1:].rstrip(" ▐") for line in lines_of(screen.query_one(AgentsTable))], screen_text(screen.app)


@pytest.mark.parametrize("size", [(80, 24), (120, 40)])
async def test_a_replica_in_an_old_view_does_not_look_like_the_primary(size):
    rows, text = await screen_at("pbft", 17223, 9.05, "at 3s crash r0\nat 9s restart r0", size)
    assert [row for row in rows if "primary" in row] == ["r1  primary of view 1"]
    assert rows[1] == ("r0  old view, 15 behind" if size == (120, 40) else "r0  old view 0")
    assert "in an old view" in text  # beside the timeline


async def test_no_agent_that_lacks_the_update_is_hidden():
    rows, _ = await screen_at("gossip", 17220, 8, "at 4s partition a-0[1-8] | *", (120, 40))
    assert [row for row in rows if " B " in row] == [f"a-{number:02} B cut off, lacks v2" for number in range(9, 17)]
