"""The frame of the live screen: four panes, the footer, and active faults in the status line and the panes."""

import re
import shutil
from itertools import cycle, repeat

import pytest
from textual.geometry import Region

from app.base.storage.saved_layouts import LAYOUTS
from app.ui.screens.live.layout.layout_presets import AGENTS, EVENTS, MAIN_VIEW, MESSAGES, METRICS
from app.ui.settings.settings import Settings
from engine.base.duration import NEVER, SECOND
from scenarios.registry import SCENARIOS
from tests.support.app import (
    NARROW,
    WIDE,
    forward,
    open_live_screen,
    press,
    resize,
    screen_text,
    send,
    settle,
    toasts,
    write,
)
from tests.support.live_screen import branch_off, dimmed, regions
from tests.support.paths import RELEASES

pytestmark = pytest.mark.integration

FOOTER = " space Resume  c Crash  p Partition  i Actions  ⌫ Undo  m Menu  ? Help  q Quit"
FOOTER_KEYS = FOOTER.strip().split("  ")
PLACES = {
    (80, 24): {
        MAIN_VIEW: Region(0, 2, 80, 13),
        AGENTS: Region(0, 15, 24, 7),
        MESSAGES: Region(24, 15, 31, 7),
        METRICS: Region(55, 15, 25, 7),
    },
    (120, 40): {
        MAIN_VIEW: Region(0, 2, 120, 20),
        AGENTS: Region(0, 22, 36, 11),
        MESSAGES: Region(36, 22, 46, 11),
        METRICS: Region(82, 22, 38, 11),
        EVENTS: Region(0, 33, 120, 5),
    },
    (200, 60): {
        MAIN_VIEW: Region(0, 2, 200, 31),
        AGENTS: Region(0, 33, 60, 16),
        MESSAGES: Region(60, 33, 78, 16),
        METRICS: Region(138, 33, 62, 16),
        EVENTS: Region(0, 49, 200, 9),
    },
}
NARROW_AGENTS_WIDTHS = {(120, 40): (32, 43, 45), (200, 60): (54, 72, 74)}
"""The widths of Agents, Messages and Metrics when Agents leaves out its secondary columns."""
COLUMNS_FOR_LONG_NAMES = {("scaling", NARROW): 1, ("streams", NARROW): 2, ("scaling", WIDE): 4}
TITLES = {AGENTS: "2 Agents", MESSAGES: "3 Messages", METRICS: "4 Metrics", EVENTS: "5 Events"}


def places_with_spare_rows(size, rows, for_events):
    """Return the regions of the panes when the main view leaves `rows` rows, of which Events gets `for_events`."""
    places = dict(PLACES[size])
    places[MAIN_VIEW] = places[MAIN_VIEW].shrink((0, 0, rows, 0))
    for number in (AGENTS, MESSAGES, METRICS):
        places[number] = places[number].grow((rows, 0, -for_events, 0))
    if for_events:
        places[EVENTS] = places[EVENTS].grow((for_events, 0, 0, 0))
    return places


def with_narrow_agents(places, size):
    places, x = dict(places), 0
    for number, width in zip((AGENTS, MESSAGES, METRICS), NARROW_AGENTS_WIDTHS.get(size, ()), strict=False):
        places[number] = places[number]._replace(x=x, width=width)
        x += width
    return places


def with_tall_status_line(places):
    """Return the `places` of a wide terminal in which the status line has taken the first row of the main view."""
    return {**places, MAIN_VIEW: places[MAIN_VIEW].shrink((1, 0, 0, 0))}


def with_metrics_beside_events(places):
    metrics, events = places[METRICS], places[EVENTS]
    return {**places, METRICS: metrics.grow((0, 0, events.height, 0)), EVENTS: events.shrink((0, metrics.width, 0, 0))}


def pane_lines(screen, number):
    """Return the lines that the terminal shows where a pane is, starting with its title."""
    region = regions(screen)[number]
    lines = screen_text(screen.app).splitlines()[region.y : region.bottom]
    return [line[region.x : region.right].rstrip() for line in lines]


def pane_text(screen, number):
    return "\n".join(pane_lines(screen, number))


def status_line(screen):
    return screen_text(screen.app).splitlines()[1]


def footer(screen):
    return screen_text(screen.app).splitlines()[-1]


async def advance(screen, pilot, seconds):
    screen.driver.history.advance(screen.driver.sim.now + round(seconds * SECOND), NEVER)
    screen.driver.runs.follow()
    screen.draw(everything=True)
    await settle(pilot)


# Panes


@pytest.mark.parametrize(
    ("scenario", "size"), [*zip(SCENARIOS, repeat(NARROW)), *zip(SCENARIOS, cycle([(200, 60), WIDE]))]
)
async def test_every_scenario_shows_the_four_panes_and_the_footer(scenario, size):
    async with open_live_screen({}, scenario=scenario, size=size) as (screen, pilot):
        await advance(screen, pilot, 2 * screen.sim.scenario.default_speed)
        spare_rows = PLACES[size][MAIN_VIEW].bottom - regions(screen)[MAIN_VIEW].bottom
        for_events = 0 if size == NARROW else regions(screen)[EVENTS].height - PLACES[size][EVENTS].height
        places = places_with_spare_rows(size, spare_rows, for_events)
        if any(column.is_secondary for column in screen.sim.scenario.columns):
            places = with_narrow_agents(places, size)
        extra = COLUMNS_FOR_LONG_NAMES.get((scenario, size), 0)
        places[AGENTS] = places[AGENTS].grow((0, extra, 0, 0))
        places[MESSAGES] = places[MESSAGES].shrink((0, 0, 0, extra))
        if size == WIDE and len(screen.panes.main_views) == 1:
            rounding = places[AGENTS].width - regions(screen)[AGENTS].width  # they share what Metrics leaves
            assert rounding in (0, 1)
            places[AGENTS] = places[AGENTS].shrink((0, rounding, 0, 0))
            places[MESSAGES] = places[MESSAGES].grow((0, 0, 0, rounding))
        if size != NARROW and len(screen.panes.main_views) == 1:
            places = with_tall_status_line(places)
            assert regions(screen)[METRICS].height >= 16  # for a tall chart
            places = with_metrics_beside_events(places) if regions(screen)[EVENTS].width < size[0] else places
        assert spare_rows >= -(len(screen.panes.main_views) > 2) and 0 <= for_events <= 3 and regions(screen) == places
        assert not [line for line in pane_lines(screen, AGENTS) if "…" in line[:15]]
        for number in PLACES[size]:
            title, *body = pane_lines(screen, number)
            assert TITLES.get(number, f"1 {screen.panes.main_view.heading[:20]}") in title
            assert any(line.strip("│╰─╯ ") for line in body), f"pane {number} is empty"
        assert "▸" in pane_text(screen, AGENTS) and screen.sim.names[0] in pane_text(screen, AGENTS)
        assert [key for key in footer(screen).strip().split("  ") if key in FOOTER_KEYS] == FOOTER_KEYS
        assert screen.panes.agents.has_focus_within
        assert not pilot.app.errors


@pytest.mark.parametrize(("size", "panes"), [((80, 24), 4), ((120, 40), 5)])
async def test_a_tutorial_leaves_room_for_the_panes_and_the_footer(size, panes):
    async with open_live_screen({}, scenario="pbft", size=size, tutorial="crash") as (screen, pilot):
        assert len(regions(screen)) == panes
        assert all(TITLES[number] in pane_lines(screen, number)[0] for number in (AGENTS, MESSAGES, METRICS))
        assert "  c Crash  p Partition  i Actions  m Menu  ? Help  q Quit" in screen_text(pilot.app)


async def test_a_terminal_with_room_for_one_pane_starts_with_the_main_view():
    async with open_live_screen(size=(60, 18)) as (screen, _):
        assert set(regions(screen)) == {MAIN_VIEW}


async def test_the_layout_stored_by_release_71bdb66_is_applied():
    stored = LAYOUTS.path
    stored.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(RELEASES / "71bdb66/state/layouts.json", stored)
    async with open_live_screen() as (screen, _):
        assert set(regions(screen)) == {MAIN_VIEW, EVENTS}
    async with open_live_screen(size=NARROW) as (screen, _):
        assert regions(screen) == PLACES[NARROW]


# The target of the fault keys


async def test_arrows_choose_the_target_without_any_other_key():
    async with open_live_screen({}, scenario="pow", size=NARROW) as (screen, pilot):
        await press(pilot, *["down"] * 6, "c")
        assert screen.sim.lifecycle.is_down(screen.sim.ids["miner-7"])
        assert "▸miner-7 ✕ crashed" in pane_text(screen, AGENTS)
        await press(pilot, *["up"] * 6)
        assert [line.rstrip(" ▐") for line in pane_lines(screen, AGENTS)[-2:]] == [
            " miner-7 ✕ crashed",
            " +3 more mining",
        ]
        assert "7/8 up" in pane_lines(screen, AGENTS)[0]


async def test_arrows_choose_the_target_in_a_large_group():
    async with open_live_screen({"agents": 40}, size=NARROW) as (screen, pilot):
        await press(pilot, "down", "right", "c")
        assert screen.sim.lifecycle.is_down(screen.sim.ids["a-24"])
        lines = pane_lines(screen, AGENTS)
        assert len("".join(lines[1:3]).replace(" ", "")) == 40
        assert lines[2][2] == "✕" and "○ susceptible" in "".join(lines)
        assert lines[-1] == "▸a-24 ✕ crashed"


async def test_zooming_a_large_group_lists_it_and_keeps_the_target():
    async with open_live_screen({"agents": 40}, size=NARROW) as (screen, pilot):
        await press(pilot, "right", "right", "z", "down")
        assert screen.sim.names[screen.selection.agent] == "a-04"
        assert "a-05" in pane_text(screen, AGENTS)
        await press(pilot, "z", "right")
        assert screen.sim.names[screen.selection.agent] == "a-05"


async def test_a_crash_at_the_end_of_a_huge_group_is_named():
    async with open_live_screen({"agents": 300}, size=NARROW) as (screen, pilot):
        await write(pilot, ":crash a-290")
        await press(pilot, "enter")
        assert "✕ a-290" in pane_text(screen, AGENTS)


@pytest.mark.parametrize("pane", "1345")
async def test_the_target_is_named_while_agents_is_hidden(pane):
    async with open_live_screen(size=NARROW) as (screen, pilot):
        await press(pilot, "down", pane, "z")
        assert AGENTS not in regions(screen)
        assert "▌ a-02" in screen_text(pilot.app).splitlines()[-2]


async def test_restarting_a_running_agent_says_why_not():
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "r")
        assert toasts(pilot.app) == ["Cannot restart a-01: already running."]
        assert not screen.sim.commands


# Faults


FAULTS = [
    ("c", "✕ r0 crashed", "r0  ✕ crashed", "r"),
    ("p1\r", "PARTITIONED 3|1 replicas", "r3  B", "h"),
    ("p2o\r", "PARTITIONED 1|3 replicas one-way", "r0  A", "h"),
    ("b\r", "☠ r0 Byzantine", "r0  ☠ Byzantine", ":byzantine r0 honest\r"),
    ("l200ms\r", "≈ latency 200ms", "", ":latency default\r"),
    (":loss 20% r1 > r2\r", "≈ loss 20% on 1 link", "r1  ≈ bad link", ":loss 0%\r"),
    (":duplicate 5%\r", "≈ duplicate 5%", "", ":duplicate 0%\r"),
    (":reorder 5%\r", "≈ reorder 5%", "", ":reorder 0%\r"),
    (":bandwidth 64kB/s\r", "≈ bandwidth 64kB/s", "", ":bandwidth off\r"),
    (":freeze r1\r", "◐ r1 frozen", "r1  ◐ frozen", ":thaw r1\r"),
    (":slow r1 3x\r", "◐ r1 slow", "r1  ◐ slow", ":slow r1 1x\r"),
    (":skew r1 +2s\r", "◷ r1 skewed", "r1  ◷ skewed", ":skew r1 +0s\r"),
]
"""The keys that start a fault, its text in the status line and in Agents, and the keys that repair it.

A fault of the whole network marks no agent.
"""


@pytest.mark.parametrize(("fault", "size"), [*zip(FAULTS, cycle([NARROW, WIDE]))])
async def test_a_fault_shows_in_the_status_line_and_among_the_agents_while_paused(fault, size):
    keys, status, in_agents, undo = fault
    glyph = "✂" if "PARTITIONED" in status else status[0]
    short_badges = f" {glyph} ", f"{glyph} ", " PARTITIONED one-way ", " bandwidth "  # beside a stop of the story

    async def visible(typed):
        for key in typed:
            send(pilot, "enter" if key == "\r" else key)
        await settle(pilot)
        return (
            status_line(screen).startswith((f" {status}", *(short_badges if size == NARROW else ()))),
            (in_agents or "≈") in pane_text(screen, AGENTS),
        )

    async with open_live_screen({}, scenario="pbft", size=size) as (screen, pilot):
        await advance(screen, pilot, 1)
        assert await visible("") == (False, False)
        assert await visible(keys) == (True, bool(in_agents)), screen_text(pilot.app)
        assert screen.driver.paused
        assert await visible(undo) == (False, False), screen_text(pilot.app)


@pytest.mark.parametrize("scenario", [*SCENARIOS])
async def test_the_footers_fault_keys_work_in_every_scenario(scenario):
    async with open_live_screen({}, scenario=scenario, size=NARROW) as (screen, pilot):
        await advance(screen, pilot, screen.sim.scenario.default_speed)
        await press(pilot, "c", "p", "enter")
        assert re.match(r" PARTITIONED .*(✕ \S+ crashed|\+\d)| ?✂ *✕", status_line(screen))
        assert "✕ crashed" in pane_text(screen, AGENTS) and " A " in pane_text(screen, AGENTS)
        await press(pilot, "r", "h")
        assert "PARTITIONED" not in screen_text(pilot.app) and not re.search("[✂✕]", status_line(screen))
        assert not pilot.app.errors


async def test_faults_stay_in_the_status_line_and_follow_a_rewind():
    async with open_live_screen({}, scenario="pow", size=(160, 42)) as (screen, pilot):
        await advance(screen, pilot, 8)
        screen.run_command("partition miner-1,miner-2,miner-3,miner-4 | *")
        screen.run_command("crash miner-7,miner-8")
        await advance(screen, pilot, 60)
        assert re.match(r" PARTITIONED 4\|4   ✕ (2|miner-7, miner-8) crashed ", status_line(screen))
        await press(pilot, "home")
        assert "PARTITIONED" not in screen_text(pilot.app) and "crashed" not in screen_text(pilot.app)


async def test_the_status_line_and_messages_list_the_sides_in_the_same_order():
    async with open_live_screen({}, scenario="pow", size=(160, 42)) as (screen, pilot):
        await advance(screen, pilot, 8)
        await press(pilot, "down", "p", "2", "enter")
        assert status_line(screen).startswith(" PARTITIONED 7|1")
        await press(pilot, "3", "z")
        assert "7 and 1" in pane_text(screen, MESSAGES)


async def test_a_run_that_ends_during_a_partition_is_not_called_done():
    async with open_live_screen(size=NARROW) as (screen, pilot):
        screen.run_command("partition a-01,a-02,a-03 | *")
        screen.run_command("crash *")
        await advance(screen, pilot, 60)
        assert screen.sim.over
        header, status = screen_text(pilot.app).splitlines()[:2]
        assert "■ idle" in header and "Idle while partitioned" in status
        assert "done" not in (header + status).lower()


# The footer


async def test_footer_keys_keep_their_places_and_are_dimmed_when_unavailable():
    async with open_live_screen(size=NARROW) as (screen, pilot):
        assert (footer(screen), dimmed(screen)) == (FOOTER, {"⌫ Undo"})
        await press(pilot, "c", "p", "enter")
        assert (footer(screen), dimmed(screen)) == (FOOTER, {"c Crash"})
        await press(pilot, "4", "down", "space")
        assert footer(screen) == FOOTER.replace("Resume", "Pause ")


async def test_a_wider_footer_has_more_keys():
    async with open_live_screen(size=(120, 40)) as (screen, pilot):
        assert footer(screen) == (
            " space Resume  , Back  -/+ Speed  c Crash  r Restart  p Partition  h Heal  i Actions  ⌫ Undo"
            "  m Menu  ? Help  q Quit"
        )
        for key, speed in (("+", 2), ("-", 1)):
            await pilot.click(screen.panes.footer, offset=(footer(screen).index(key), 0))
            await settle(pilot)
            assert screen.driver.speed == speed
        await resize(pilot, 140, 40)
        assert "  _ Slow motion  " in footer(screen)


async def test_the_footer_shows_the_users_keys():
    settings = Settings(keys={"crash": "f5", "own": "alt+i"})
    async with open_live_screen(size=NARROW, settings=settings) as (screen, _):
        assert footer(screen) == " space Resume  f5 Crash  p Partition  alt+i Actions  ⌫ Undo  m Menu  ? Help"


async def test_the_narrowest_footer_keeps_the_main_keys():
    async with open_live_screen(size=(60, 18)) as (screen, _):
        assert footer(screen) == " space Resume  c Crash  p Partition  i Actions  ? Help"


# Side-by-side runs


async def test_the_small_panes_show_the_selected_side():
    async with open_live_screen({}, scenario="finality", size=NARROW) as (screen, pilot):
        await advance(screen, pilot, 10)
        assert "node-1 #1 " in pane_text(screen, AGENTS) and "stale rate" in pane_text(screen, METRICS)
        await press(pilot, "down", "1", "1")
        for number in (AGENTS, MESSAGES, METRICS):
            assert f"{TITLES[number]}: PBFT" in pane_lines(screen, number)[0]
        assert "node-1 primary" in pane_text(screen, AGENTS) and "▸node-2" in pane_text(screen, AGENTS)
        assert "view changes" in pane_text(screen, METRICS) and "stale rate" not in pane_text(screen, METRICS)
        assert [node.name for node in screen.run.framer.frame(["network"]).network.nodes] == screen.run.sims[1].names
        await press(pilot, "2", "c", "p", "enter")
        assert all(run.lifecycle.is_down(run.ids["node-2"]) and run.network.cuts for run in screen.run.sims)
        assert "Agents: PBFT" in pane_lines(screen, AGENTS)[0]
        await press(pilot, "1", "1", "1")
        assert "Agents: PoW" in pane_lines(screen, AGENTS)[0]


async def test_a_comparison_shows_the_selected_branch_and_labels_the_other_ones_faults():
    async with open_live_screen(size=NARROW) as (screen, pilot):
        forward(screen, 10)
        branch_off(screen)
        await press(pilot, "d", "enter")
        comparison = pilot.app.screen
        assert "Messages: branch 2" in pane_text(comparison, MESSAGES)
        assert "a-03 informed ≠ crash" in pane_text(comparison, AGENTS)
        assert status_line(comparison).startswith(" ✕ a-03 crashed")
        await press(pilot, "x")
        assert "Messages: branch 1" in pane_text(comparison, MESSAGES)
        assert "a-03 informed ≠ crash" in pane_text(comparison, AGENTS)
        assert status_line(comparison).startswith(" branch 2: ✕ a-03 crashed")
        assert "crashed" not in pane_text(comparison, METRICS)
