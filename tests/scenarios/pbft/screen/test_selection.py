"""The diagram follows the request that the user selects."""

import re

import pytest

from engine.base.duration import SECOND
from engine.views.framing import Framer
from scenarios.pbft.queries import cluster
from tests.support.app import NARROW, WIDE, open_live_screen, play_to, press, screen_text
from tests.support.stories import status_line
from tests.support.told_stories import start_demo

pytestmark = pytest.mark.integration

DEMO = {"requests": 0, "rate": 1.5}


def at(seconds, script=""):
    driver = start_demo("pbft", 4, script)
    driver.go_to_time(seconds * SECOND)
    return driver.sim


@pytest.mark.parametrize("script", ["", "at 3s crash primary"])
def test_each_block_selects_its_request(script):
    sim = at(8, script)
    for block in [entry.block for entry in cluster.replicas(sim)[1].chain if entry.block.batch]:
        name = f"request {block.batch[0].timestamp} of {sim.names[block.batch[0].client]}"
        for key in (f"seq {block.seq}", f"batch {block.digest.hex()[:16]}", name):
            view = Framer(sim).main_view(key)
            diagram = view.parts[0].diagram
            assert view.title == f"One request · following the selected {name}"
            assert diagram.subjects[0].key == name and diagram.facts[-1].endswith(f"seq {block.seq}")
            assert all(phase.arrows for phase in diagram.phases)


def test_the_title_says_that_a_request_has_left_the_trace():
    sim = at(150)
    assert Framer(sim).main_view("seq 2").title == "One request · seq 2 is selected, but is not in the trace"
    assert not Framer(sim).main_view("r1").follows_selection


async def click_text(screen, pilot, text):
    rows = screen_text(screen.app).splitlines()
    y = next(y for y, row in enumerate(rows) if text in row)
    await pilot.click(offset=(rows[y].index(text) + 1, y))
    await press(pilot)


@pytest.mark.parametrize(("key", "size"), [("N", NARROW), ("[", WIDE), ("]", WIDE), ("escape", NARROW)])
async def test_a_click_on_a_block_shows_its_votes_until_a_key_gives_the_subject_back(key, size):
    async with open_live_screen(DEMO, scenario="pbft", size=size) as (screen, pilot):
        await play_to(screen, pilot, 10, everything=True)
        await press(pilot, "c")
        await play_to(screen, pilot, 12, everything=True)
        sentence = status_line(screen)
        seq = re.search(r"committed seq +(#\d+)", screen_text(screen.app))[1]
        await click_text(screen, pilot, f" {seq} ")
        text = screen_text(screen.app)
        assert "following the selected request" in text and f"[{seq}]" in text and "PREPARE" in text, text
        newest = max(one.last_executed for one in cluster.replicas(screen.sim))
        assert re.search(rf"committed seq .*#{newest}\b", text) and status_line(screen) == sentence
        await press(pilot, key)
        assert "selected" not in screen_text(screen.app)


async def test_a_line_of_events_selects_the_request_that_it_names():
    async with open_live_screen(DEMO, scenario="pbft", size=(140, 42)) as (screen, pilot):
        await play_to(screen, pilot, 10, everything=True)
        await press(pilot, "c")
        await play_to(screen, pilot, 26, everything=True)
        await press(pilot, "5")
        followed = set()
        for _ in range(8):
            await press(pilot, "up")
            if title := re.search(r"following the selected (request \d+) of (c-\d)", screen_text(screen.app)):
                assert title[2] in screen.panes.events.selected_line.text
                followed.add(title[0])
        assert len(followed) > 1
