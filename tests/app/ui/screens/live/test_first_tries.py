"""The forms and the list of actions do what a new user expects at the first try."""

import re

import pytest

from engine.base.duration import SECOND
from engine.declarations.describe import kind_of_type
from engine.declarations.labels import label_of_type
from engine.declarations.message_words import message_words
from engine.runtime.execution.matching import declared_kinds
from engine.views.framing import Framer
from tests.app.ui.screens.live.support import commands, demo_list
from tests.support.app import NARROW, WIDE, choose_action, open_live_screen, press, screen_text
from tests.support.guilty_faults import demo_with
from tests.support.random_faults import demo_screen, play_until

pytestmark = pytest.mark.integration

OTHERS = "a-02,a-03,a-04,a-05,a-06"


@pytest.mark.parametrize(
    ("keys", "command"),
    [
        (["o"], f"partition a-01 > {OTHERS}"),
        (["o", "o"], f"partition {OTHERS} > a-01"),
        (["o", "o", "o"], f"partition a-01 | {OTHERS}"),
        (["o", "tab", "tab", "space"], f"partition {OTHERS} > a-01"),
    ],
)
async def test_the_partition_form_cuts_either_direction_of_an_agent(keys, command):
    async with open_live_screen(size=NARROW) as (screen, pilot):
        await press(pilot, "p", "2", *keys, "enter")
        assert commands(screen) == [command]


async def test_a_search_for_one_way_opens_the_partition_form_with_it_ticked():
    async with open_live_screen() as (screen, pilot):
        await choose_action(pilot, "one-way")
        await press(pilot, "2", "enter")
        assert commands(screen) == [f"partition a-01 > {OTHERS}"]


@pytest.mark.parametrize(
    ("wish", "title"),
    [
        ("one way partition", "Partition one way"),
        ("one-way r1", "Partition one way"),
        ("one-way from r0 to r1", "Cut the link from r0 to r1"),
        ("partition", "Partition the network"),
    ],
)
def test_a_search_for_a_partition_keeps_its_direction(wish, title):
    first = demo_list("pbft")[1].find(wish)[0]
    assert (first.title, first.ignores) == (title, ())


async def test_a_search_for_a_message_type_filters_the_log():
    async with demo_screen("auction", 1, WIDE) as (screen, pilot):
        play_until(screen, 3 * SECOND)
        await choose_action(pilot, "cfp")
        assert screen.panes.messages.view_name == "log"
        assert "/cfp" in screen_text(pilot.app) and screen_text(pilot.app).count("cfp") > 3


@pytest.mark.parametrize("scenario", ["gossip", "auction", "pow", "pbft", "scaling", "raft"])
def test_each_name_of_each_message_type_finds_it(scenario):
    demo, dialog = demo_list(scenario)
    assert declared_kinds(demo.sim)
    for kind in declared_kinds(demo.sim):
        for name in {message_words(kind), label_of_type(kind), kind_of_type(kind)}:
            found = [entry for entry in dialog.find(name) if entry.title == f"Show messages: {message_words(kind)}"]
            assert ("filter_log", label_of_type(kind)) in map(demo.effect_of, found), name


@pytest.mark.parametrize("wish", ["cfp m-1", "cfp for 5s", "messages"])
def test_a_message_type_is_not_offered_for_a_search_that_it_would_partly_ignore(wish):
    assert not [entry for entry in demo_list("auction")[1].find(wish) if entry.title.startswith("Show messages")]


async def test_the_form_of_a_write_lists_each_clients_state_and_side():
    async with demo_screen("raft", 16150, NARROW) as (screen, pilot):
        play_until(screen, 5 * SECOND)
        await press(pilot, "p", "enter")
        play_until(screen, round(5.3 * SECOND))
        await choose_action(pilot, "put")
        assert re.search(r"c-1 +waiting +side A, with s1, s4", screen_text(pilot.app))
        assert re.search(r"c-2 +waiting +side B, with s2, s3, s5", screen_text(pilot.app))
        await press(pilot, "enter")
        assert "c-1 is busy and queues request 23" in screen_text(pilot.app)


async def test_an_idle_client_writes_to_the_isolated_leader():
    async with demo_screen("raft", 16150, WIDE) as (screen, pilot):
        play_until(screen, 5 * SECOND)
        client = screen.sim.agent(screen.sim.ids["c-1"])
        while client.command is not None:
            play_until(screen, screen.sim.now + SECOND // 100)
        await press(pilot, "p", "enter")
        await choose_action(pilot, "put")
        assert re.search(r"c-1 +idle +side A", screen_text(pilot.app))
        await press(pilot, "enter")
        play_until(screen, screen.sim.now + SECOND // 20)
        assert screen.sim.agent(screen.sim.ids["s4"]).log.entries[-1].what.key == "tea"


def test_a_payment_of_a_busy_client_says_that_it_waits():
    sim = demo_with("pbft", 1, ["at 1s crash r0,r1", "at 3s pay c-1 c-2 5"], {}, record=True)
    sim.run(until=3.1)
    texts = [line.text for line in Framer(sim).event_lines()]
    assert "c-1 is busy and queues a request: pay 5 to c-2." in texts
