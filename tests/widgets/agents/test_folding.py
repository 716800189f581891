"""The agents that a short Agents pane shows, and the activities in their rows."""

import pytest
from msgspec.structs import replace

from engine.base.tone import Health
from engine.base.viewdata.panes import AgentRow, AgentsView, Column, Concern
from scenarios.common.wordings import cut_off, differs, ordinary, waits
from tests.support.widgets import bench, screen
from widgets.agents.folding import choose_lines, concerns_of
from widgets.agents.grid import AgentGrid
from widgets.agents.pane import AgentsPane
from widgets.agents.status import draw_activity
from widgets.agents.table import AgentsTable

WORKING = ordinary("working", "works on its task")
BEHIND = differs("behind", "7 requests behind", "7 behind")
COLUMNS = (Column("executed", "executed", "right", is_pinned=True),)


def view_of(count, unusual, crashed=()):
    """Return `count` working agents, of which some have the `unusual` activities instead."""
    healths = [Health.CRASHED if index in crashed else Health.UP for index in range(count)]
    rows = [AgentRow(index, f"a-{index}", "", health, "backup", ("22",)) for index, health in enumerate(healths)]
    return AgentsView(COLUMNS, tuple([doing(row, unusual.get(row.id, WORKING)) for row in rows]), shows_wordings=True)


def doing(row, activity):
    return replace(row, wordings=activity.texts, concern=activity.concern)


def names_in(table):
    return [line[1:].split()[0] for line in screen(table) if line[1:].startswith("a-")]


@pytest.mark.parametrize(
    ("concerns", "top", "selected", "lines"),
    [
        ("000000", 2, 3, [2, 3, 4]),
        ("000020", 0, 0, [0, 1, 4]),
        ("012300", 3, 5, [2, 3, 5]),
        ("022222", 0, 0, [0, 1, 2]),
        ("022222", 3, 0, [3, 4, 5]),
    ],
)
def test_lines_of_more_concern_replace_all_but_the_selected_one(concerns, top, selected, lines):
    assert choose_lines([Concern(int(digit)) for digit in concerns], top, 3, selected) == lines


def test_without_activities_the_faulty_agents_and_the_smaller_side_stand_out():
    rows = view_of(5, {}, crashed=[0]).rows
    view = AgentsView((), rows, sides=dict(enumerate("AAAAB")), marks={1: "~"})
    assert concerns_of(view) == {0: Concern.FAULTY, 1: Concern.FAULTY, 4: Concern.DIFFERS}


@pytest.mark.parametrize(
    ("health", "activity", "width", "text"),
    [
        (Health.UP, cut_off(BEHIND), 30, "cut off, 7 requests behind"),
        (Health.UP, cut_off(BEHIND), 17, "cut off, 7 behind"),
        (Health.UP, cut_off(BEHIND), 9, "cut off"),
        (Health.CRASHED, ordinary("primary"), 18, "✕ crashed, primary"),
        (Health.CRASHED, ordinary("primary"), 12, "✕ crashed"),
        (Health.CRASHED, differs("suspected"), 12, "✕ suspected"),
    ],
)
def test_a_row_has_the_longest_text_that_fits(health, activity, width, text):
    line = draw_activity(doing(AgentRow(0, "a-0", "", health, ""), activity), "", width)
    assert "".join([part for part, _ in line]) == text.ljust(width)


@pytest.mark.integration
async def test_a_short_table_keeps_the_unusual_agents_while_the_cursor_visits_every_agent():
    pane = AgentsPane()
    async with bench(pane, size=(26, 7)) as (_, pilot):
        pane.show(view_of(12, {5: waits("waits for a-11"), 9: BEHIND}, crashed=[11]))
        table = pane.query_one(AgentsTable)
        table.focus()
        await pilot.pause()
        for index in range(12):
            assert {f"a-{index}", "a-5", "a-9", "a-11"} <= set(names_in(table)) and pane.selected_agent == index
            await pilot.press("down")


@pytest.mark.integration
async def test_a_click_selects_the_agent_that_took_the_line():
    pane = AgentsPane()
    async with bench(pane, size=(26, 7)) as (_, pilot):
        pane.show(view_of(12, {9: BEHIND}))
        await pilot.pause()
        table = pane.query_one(AgentsTable)
        line = next(y for y, text in enumerate(screen(table)) if "7 requests behind" in text)
        await pilot.click(table, offset=(3, line))
        assert pane.selected_agent == 9


@pytest.mark.integration
async def test_the_numbers_that_do_not_fit_are_in_the_zoomed_pane():
    pane = AgentsPane()
    async with bench(pane, size=(40, 9)) as (_, pilot):
        pane.show(view_of(3, {}))
        await pilot.pause()
        table = pane.query_one(AgentsTable)
        assert screen(table)[1] == "▸a-0 works on its task"
        pane.zoomed = True
        await pilot.pause()
        assert screen(table)[0].split() == ["activity", "executed"] and screen(table)[1].endswith(" 22")


@pytest.mark.integration
async def test_the_filter_finds_an_activity():
    pane = AgentsPane()
    async with bench(pane) as (_, pilot):
        pane.show(view_of(5, {3: BEHIND}))
        pane.set_filter("behind")
        await pilot.pause()
        assert names_in(pane.query_one(AgentsTable)) == ["a-3"]


@pytest.mark.integration
async def test_an_overflowing_grid_shows_the_unusual_agents():
    pane = AgentsPane()
    async with bench(pane, size=(26, 10)) as (_, pilot):
        pane.show(view_of(500, {300: BEHIND, 499: cut_off(BEHIND)}, crashed=[400]))
        await pilot.pause()
        lines = screen(pane.query_one(AgentGrid))
        assert lines[0].split()[0].startswith("✕◈■●")
        assert "◈ behind" in "".join(lines) and "■ cut off" in "".join(lines)
