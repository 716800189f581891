"""One declaration puts a metric into the table and the summary, wherever they have room."""

import re

import pytest

from engine.base.duration import NEVER, SECOND
from scenarios.registry import find
from tests.support.app import open_live_screen, press, screen_text, settle, within

pytestmark = pytest.mark.integration

SUBCLASS = '''
from scenarios.pbft.scenario import Pbft
from swarmscope import Row, metric


class Mine(Pbft):
    name = "mine"

    @metric({options})
    def packets(self, sim):
        """messages sent"""
        return {value}
'''
TO_THE_END = ["pagedown"] * 4
SIZES = pytest.mark.parametrize("size", [(80, 24), (120, 40), (200, 55)], ids=str)


def open_with_metric(write, size, options='row=Row("packets")', value='sim.messages["sent"]'):
    file = write("mine.py", SUBCLASS.format(options=options, value=value))
    return open_live_screen(find(file).presets["demo"], scenario=file, size=size)


async def pane_lines(screen, pilot, *keys):
    """Run to 2 s, press `keys`, and return the lines of Metrics."""
    screen.driver.history.advance(2 * SECOND, NEVER)
    screen.draw(everything=True)
    await settle(pilot)
    await press(pilot, *keys)
    return within(screen.panes.metrics, screen_text(pilot.app).splitlines())


def has_row(lines, label, value):
    return any(re.search(rf"{label}\b.* {value}\b", line) for line in lines)


@SIZES
async def test_the_table_fills_its_lines_counts_the_rest_and_scrolls_to_the_last_metric(write, size):
    async with open_with_metric(write, size) as (screen, pilot):
        title, *lines = await pane_lines(screen, pilot, "4", "v")
        labels = [row.label for row in screen.sim.scenario.metric_views(screen.sim) if not row.secondary]
        rows = [line for line in lines if line.strip("│▸ ").startswith(tuple(labels))]
        assert all(line.strip("│ ") for line in lines)
        assert f"+{len(labels) - len(rows)} " in title or f"{len(rows)} of {len(labels)}" in title
        assert has_row(await pane_lines(screen, pilot, *TO_THE_END), "packets", screen.sim.messages["sent"])


@SIZES
async def test_the_summary_counts_the_rows_that_it_has_no_room_for(write, size):
    async with open_with_metric(write, size) as (screen, pilot):
        title, *lines = await pane_lines(screen, pilot)
        view = screen.panes.metrics.scoreboard.view
        rows = [*view.rows, *view.spare_rows]
        starts = [re.split(r"  +| (?=[\d>]+[\d.,]*( |$))", line.strip("│ "))[0] for line in lines]
        hidden = [row for row in rows if not set(row.labels) & set(starts)]
        assert ("packets", "packets") in [row.labels for row in hidden]
        assert f" {len(hidden)} more" in title


async def test_a_summary_with_room_lists_the_metric_and_counts_nothing(write):
    async with open_with_metric(write, (200, 55)) as (screen, pilot):
        title, *lines = await pane_lines(screen, pilot, "4", "z")
        assert has_row(lines, "packets", screen.sim.messages["sent"]) and "summary ─" in title


async def test_a_time_is_in_the_summary_only_with_a_place_there(write):
    for place in (0, 1):
        options = f'unit="s", row=Row("idle", summary_place={place})'
        async with open_with_metric(write, (200, 55), options, "0.75") as (screen, pilot):
            assert has_row(await pane_lines(screen, pilot, "4", "z"), "idle", "0.75 s") == bool(place)


@pytest.mark.parametrize(
    ("size", "shown"), [((80, 24), r"packets \w+… ever"), ((120, 40), "packets sent by anybody ever")], ids=str
)
async def test_a_long_label_is_shortened_only_where_it_does_not_fit(write, size, shown):
    async with open_with_metric(write, size, 'row=Row("packets sent by anybody ever")') as (screen, pilot):
        assert has_row(await pane_lines(screen, pilot, "4", "v", *TO_THE_END), shown, screen.sim.messages["sent"])
