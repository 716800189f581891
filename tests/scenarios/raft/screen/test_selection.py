"""The logs follow the entry or the request that the user selects."""

import pytest

from engine.base.duration import SECOND
from engine.protocols.store import Command
from engine.views.framing import Framer
from scenarios.raft.queries.cluster import current_leader
from tests.support.app import open_live_screen, play_to, press, screen_text
from tests.support.told_stories import start_demo

pytestmark = pytest.mark.integration


@pytest.mark.parametrize("script", ["", "at 2.5s crash leader"])
def test_a_request_selects_its_entry(script):
    driver = start_demo("raft", 4, script)
    driver.go_to_time(3 * SECOND)
    sim, log = driver.sim, current_leader(driver.sim).log
    commands = {entry.what: index for index, entry in reversed(list(enumerate(log.entries, log.start + 1)))}
    requests = {command: index for command, index in commands.items() if isinstance(command, Command)}
    assert len(requests) > 10
    for command, index in requests.items():
        name = f"request {command.serial} of {sim.names[command.client]}"
        for key in (name, f"entry {index}"):
            view = Framer(sim).main_view(key)
            assert view.title.endswith(f"following the selected {key}") and view.parts[0].entry == index
    assert Framer(sim).main_view("entry 900").title.endswith("entry 900, which is in none of these logs")
    assert not Framer(sim).main_view("s1").follows_selection


async def test_a_selected_entry_stays_on_the_screen_until_esc():
    async with open_live_screen({"requests": 0, "rate": 6.0}, scenario="raft", size=(120, 40)) as (screen, pilot):
        await play_to(screen, pilot, 20, everything=True)
        screen.panes.main_views[0].body.select_match("entry 2", 1)
        await play_to(screen, pilot, 80, everything=True)
        text = screen_text(screen.app)
        assert "following the selected entry 2" in text and "entry 2: committed" in text, text
        await press(pilot, "escape")
        assert "entry 2:" not in screen_text(screen.app)
