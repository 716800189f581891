"""The story of a fault in the Events pane of the live screen."""

import re

import pytest

from app.ui.guides.effects import virtual_duration
from engine.base.duration import SECOND
from engine.base.viewdata.story_lines import stage_of
from scenarios.registry import find
from tests.support.app import NARROW, press, screen_text, settle, until, within
from tests.support.stage_checks import STAGED_DEMOS, check_stages
from tests.support.stories import MAX_PRESSES, open_demo, press_next

SIZE = (120, 40)


def rows_of_events(screen):
    return within(screen.panes.events, screen_text(screen.app).splitlines())


async def play(screen, pilot, commands, seconds):
    """Give each command at its time in seconds, and draw the screen at `seconds`."""
    for time, command in [*commands, (seconds, "")]:
        screen.driver.go_to_time(round(time * SECOND))
        await until(pilot, lambda: not screen.driver.is_seeking)
        screen.driver.history.take_checkpoint()
        if command:
            await press(pilot, ":", *command, "enter")
    screen.control.finish()
    screen.draw(everything=True)
    await settle(pilot)


def times_in(rows):
    return [float(time) for row in rows for time in re.findall(r"(?<!at) (\d+\.\d{3})s ", row)]


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "seed", "commands", "seconds", "times", "words"),
    [
        ("pbft", 17223, [(3, "crash r0")], 9, [3, 5.284, 5.349, 5.57], "r0 crashed"),
        (
            "auction",
            17221,
            [(6, "crash c-05"), (11, "restart c-05")],
            16,
            [6, 9.229, 10.079, 15.785],
            "11.000s",
        ),
        ("scaling", 17224, [(5, "crash w-2")], 12, [5, 10.5, 11.827], "w-4 is starting"),
    ],
)
async def test_three_rows_tell_the_story_of_a_crash(name, seed, commands, seconds, times, words):
    async with open_demo(name, seed, SIZE) as (screen, pilot):
        height = screen.panes.events.size.height
        await play(screen, pilot, commands, seconds)
        rows = rows_of_events(screen)
        assert set(times) <= set(times_in(rows))
        assert times_in(rows) == sorted(times_in(rows))
        text = "\n".join(rows)
        assert words in text and "Checkpoint" not in text and "more · 5 Show all" in text
        assert screen.panes.events.size.height == height


@pytest.mark.integration
async def test_the_full_list_has_every_line_uncut_with_the_stages_in_bold():
    async with open_demo("raft", 3, NARROW) as (screen, pilot):
        await play(screen, pilot, [(2, "crash leader")], 3)
        await press(pilot, "5")
        events = screen.panes.events.children[0]
        lines = screen.run.framer.frame(["events"]).events
        listed = " ".join(events.full_text.split())
        assert not events.is_folded and all(line.text in listed for line in lines)
        drawn = [events.draw_row(row, 80)[-1] for row in range(events.rows)]
        bold = " ".join([text for text, ink in drawn if ink.endswith("!")])
        stages = [line.text for line in lines if stage_of(line)]
        assert len(stages) == 4 and bold.startswith(" ".join(stages))
        assert not any(line.text in bold for line in lines if not stage_of(line))


@pytest.mark.parametrize("name", STAGED_DEMOS)
@pytest.mark.parametrize(
    ("seed", "presses"),
    [
        pytest.param(1, 5, marks=pytest.mark.integration),
        *[pytest.param(seed, MAX_PRESSES, marks=pytest.mark.slow) for seed in (2, 3, 4)],
    ],
)
async def test_events_has_the_stages_of_each_suggested_fault(name, seed, presses):
    async with open_demo(name, seed, SIZE) as (screen, pilot):
        screen.driver.go_to_time(virtual_duration(find(name), 10))
        walkthrough, sim = screen.suggestions.walkthrough, screen.driver.sim
        height = screen.panes.events.size.height
        for _ in range(presses):
            if not walkthrough.offer:
                break
            await press_next(screen, pilot)
            if not sim.fault_log.periods:
                continue
            lines, rows = screen.run.framer.frame(["events"]).events, rows_of_events(screen)
            print(*rows, sep="\n")
            check_stages(sim, lines)
            stages = [line for line in lines if stage_of(line)]
            if response := walkthrough.response:
                assert {stage.note.serial for stage in response.reached} <= {line.note for line in stages}
            if screen.panes.events.children[0].is_folded:
                cut = times_in([row for row in rows if row.rstrip("│ ").endswith("…")])
                assert not {round(line.time / SECOND, 3) for line in stages} & set(cut[-1:])
            assert not re.search(r"\(and [\d,]+ more\)|like it", screen_text(screen.app))
            assert screen.panes.events.size.height == height
