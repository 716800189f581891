"""The boxes around the panes: what they hold at 120×40, and how they show the focus."""

import pytest

from scenarios.launch import read_script
from scenarios.registry import find
from tests.support.app import NARROW, open_live_screen, play_to, press, resize, screen_text, within
from tests.support.live_screen import regions

pytestmark = pytest.mark.integration

# A fault, its time and a later one in seconds, and the agents and message types that the screen then lists.
FEATURED = {
    "gossip": ("partition a-0[1-8] | *", 4, 11.2, 10, "push reply"),
    "auction": ("crash m-1", 8, 12, 9, "call bid award result payment"),
    "pow": ("partition miner-[1-4] | *", 20, 62, 8, "announcement request block transaction"),
    "pbft": ("crash r0", 1.5, 1.7, 6, "REQUEST PRE-PREPARE PREPARE COMMIT REPLY"),
    "scaling": ("crash w-2", 5, 11.9, 6, "new assigned result heartbeat"),
}


def lines_of(pane):
    return within(pane, [line.ljust(pane.app.size.width) for line in screen_text(pane.app).splitlines()])


def corners(pane):
    top, *_, bottom = lines_of(pane)
    return top[0] + top[-1] + bottom[0] + bottom[-1]


@pytest.mark.parametrize("name", FEATURED)
async def test_a_featured_demo_lists_its_agents_and_lanes_in_boxes_that_a_fault_does_not_resize(name):
    fault, fault_time, end, agent_count, lanes = FEATURED[name]
    kind = find(name)
    script = tuple(read_script(f"at {fault_time}s {fault}", kind))
    async with open_live_screen(kind.presets["demo"], scenario=name, seed=91, script=script) as (screen, pilot):
        at_start = regions(screen)
        for time in (fault_time - 0.1, fault_time + 0.1, end):
            await play_to(screen, pilot, time / kind.default_speed, everything=True)
            assert regions(screen) == at_start
        panes = screen.panes
        assert [corners(pane) for pane in panes.by_number.values()] == ["╭╮╰╯"] * 5
        assert panes.events.size.height >= 3
        agents, messages = (
            " ".join(lines_of(pane)).replace("▸", " ").split() for pane in (panes.agents, panes.messages)
        )
        assert len([agent for agent in screen.sim.names if agent in agents]) >= agent_count
        assert ("more" in agents) == (len(screen.sim.present()) > agent_count)
        assert [lane for lane in lanes.split() if lane not in messages] == []


async def test_pbft_shows_its_committed_chain_and_the_way_to_a_view_change():
    kind = find("pbft")
    script = tuple(read_script("at 1.5s crash r0", kind))
    async with open_live_screen(kind.presets["demo"], scenario="pbft", seed=91, script=script) as (screen, pilot):
        await play_to(screen, pilot, 3.55 / kind.default_speed, everything=True)
        text = screen_text(pilot.app)
        assert "committed seq  #1" in text and "RESEND" in text and "VIEW-CHANGE" in text


async def test_only_the_focused_box_has_the_accent_colour():
    async with open_live_screen() as (screen, pilot):
        for key in "24":
            await press(pilot, key)
            for number, pane in screen.panes.by_number.items():
                accent = pane.get_component_rich_style("ink--accent").color
                edges = [next(iter(pane.render_line(y))) for y in (0, 1, pane.outer_size.height - 1)]
                assert [edge.style.color == accent for edge in edges] == [number == int(key)] * 3


async def test_without_colour_the_focused_box_has_heavy_lines(monkeypatch):
    monkeypatch.setenv("NO_COLOR", "1")
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "3")
        assert (corners(screen.panes.messages), corners(screen.panes.agents)) == ("┏┓┗┛", "╭╮╰╯")


async def test_a_small_terminal_has_rules_instead_of_boxes():
    async with open_live_screen() as (screen, pilot):
        await resize(pilot, *NARROW)
        await press(pilot, "2")
        assert lines_of(screen.panes.messages)[0].startswith("┌ 3 Messages")
        assert screen.panes.messages.size.height == screen.panes.messages.outer_size.height - 1
        await resize(pilot, 120, 40)
        await press(pilot, "2")
        assert corners(screen.panes.messages) == "╭╮╰╯"
