"""The Agents pane: its table, grid, selection and filter."""

from __future__ import annotations

import msgspec
import pytest
from msgspec.structs import replace

from engine.base.tone import Health
from engine.base.viewdata.panes import AgentRow, AgentsView, Column
from tests.support import views as make
from tests.support.widgets import bench, posted, screen
from widgets.agents.grid import AgentGrid
from widgets.agents.pane import AgentsPane
from widgets.agents.table import AgentsTable, choose_fields, load_bar
from widgets.kit.text import Line


def test_columns_that_do_not_fit_are_left_out_from_the_right() -> None:
    widths = {"name": 5, "role": 4, "state": 8, "load": 6}
    columns = (Column("a", "alpha", width=8), Column("b", "beta", width=8))
    assert [field.title for field in choose_fields(80, widths, columns)] == [
        "agent",
        "role",
        "state",
        "load",
        "alpha",
        "beta",
    ]
    assert [field.title for field in choose_fields(40, widths, columns)] == [
        "agent",
        "role",
        "state",
        "load",
        "alpha",
        "⋯",
    ]
    assert [field.title for field in choose_fields(12, widths, columns)] == ["agent", "state"]
    assert [field.title for field in choose_fields(26, widths, columns)] == ["agent", "state", "load", "⋯"]


@pytest.mark.parametrize("has_header", [True, False])
def test_a_pinned_column_stays_in_a_narrow_table(has_header: bool) -> None:
    widths = {"name": 5, "role": 4, "state": 20, "load": 6}
    columns = (Column("a", "alpha"), Column("version", "ver", width=3, is_pinned=True))
    fields = choose_fields(24, widths, columns, varying={0}, has_header=has_header)
    assert [field.title for field in fields] == ["agent", "ver", "state"]


def test_a_narrow_column_takes_the_room_that_a_wide_one_cannot_use() -> None:
    widths = {"name": 5, "role": 4, "state": 8, "load": 6}
    columns = (Column("a", "alpha", width=20), Column("b", "beta", width=4))
    assert [field.title for field in choose_fields(40, widths, columns)][-2:] == ["beta", "⋯"]


def test_varying_columns_have_priority_over_uniform_ones() -> None:
    widths = {"name": 5, "role": 4, "state": 8, "load": 6}
    columns = tuple([Column(name, name, width=8) for name in ("view", "mode", "done")])
    assert [field.title for field in choose_fields(50, widths, columns)][-3:-1] == ["view", "mode"]
    assert [field.title for field in choose_fields(50, widths, columns, varying={2})][-3:-1] == ["view", "done"]


@pytest.mark.integration
async def test_a_column_keeps_its_priority_once_agents_have_differed_in_it() -> None:
    pane = AgentsPane()
    columns = tuple([Column(name, name, width=8) for name in ("same", "differs")])
    rows = tuple([AgentRow(index, f"a-{index}", "", Health.UP, "", ("1", str(index))) for index in range(3)])
    async with bench(pane, size=(24, 8)) as (_, pilot):
        pane.show(AgentsView(columns, rows))
        await pilot.pause()
        pane.show(AgentsView(columns, tuple([replace(row, cells=("1", "2")) for row in rows])))
        await pilot.pause()
        header = screen(pane.query_one(AgentsTable))[0]
        assert "differs" in header and "same" not in header


def test_a_load_bar_is_as_long_as_the_load() -> None:
    assert load_bar(0.0) == ("", "──────")
    assert load_bar(0.5) == ("━━━", "───")
    assert load_bar(0.55, 10) == ("━━━━━╸", "────")
    assert load_bar(7.0) == ("━━━━━━", "")


@pytest.mark.integration
async def test_an_agent_is_a_line_with_glyph_name_and_state() -> None:
    pane = AgentsPane()
    async with bench(pane) as (_, pilot):
        pane.show(make.agents_view(12))
        await pilot.pause()
        lines = screen(pane.query_one(AgentsTable))
        assert lines[0].split()[:4] == ["agent", "role", "state", "load"]
        assert lines[1].startswith("▸● a-01")
        assert lines[8].split()[:4] == ["✕", "a-08", "peer", "crashed"]
        assert screen(pane)[0].startswith("─ 1 Agents ─")


@pytest.mark.integration
async def test_keys_select_an_agent_and_enter_inspects_it() -> None:
    pane = AgentsPane()
    pane.zoomed = True
    async with bench(pane) as (app, pilot):
        pane.show(make.agents_view(100))
        pane.focus()
        await pilot.press("down", "down", "up", "ctrl+end", "ctrl+home", "pagedown", "enter")
        selected = [event.agent_id for event in posted(app, AgentsPane.Selected)]
        assert selected[:5] == [1, 2, 1, 99, 0]
        assert pane.selected_agent == selected[-1] > 10
        assert [event.agent_id for event in posted(app, AgentsPane.Inspect)] == [pane.selected_agent]


@pytest.mark.integration
async def test_the_selection_stays_when_other_agents_leave() -> None:
    pane = AgentsPane()
    async with bench(pane) as (_, pilot):
        view = make.agents_view(30)
        pane.show(view)
        pane.select(20)
        pane.show(AgentsView(view.columns, view.rows[10:]))
        await pilot.pause()
        assert pane.selected_agent == 20
        assert any(line.startswith("▸") and "a-21" in line for line in screen(pane.query_one(AgentsTable)))
        pane.show(AgentsView(view.columns, view.rows[:5]))
        assert pane.selected_agent == 4


@pytest.mark.integration
async def test_a_click_selects_and_a_double_click_inspects() -> None:
    pane = AgentsPane()
    async with bench(pane) as (app, pilot):
        pane.show(make.agents_view(30))
        await pilot.pause()
        await pilot.click(AgentsTable, offset=(6, 4))
        assert pane.selected_agent == 3
        await pilot.click(AgentsTable, offset=(6, 5), times=2)
        assert [event.agent_id for event in posted(app, AgentsPane.Inspect)] == [4]


@pytest.mark.integration
async def test_a_filter_keeps_matching_agents_and_says_how_many() -> None:
    pane = AgentsPane()
    async with bench(pane) as (_, pilot):
        pane.show(make.agents_view(40))
        pane.set_filter("CRASH")
        await pilot.pause()
        table = pane.query_one(AgentsTable)
        assert [line.split()[1] for line in screen(table)[1:] if line.strip()] == ["a-08"]
        assert "/CRASH  39 of 40 hidden" in screen(pane)[0]
        pane.set_filter("nobody")
        assert 'No agents match "nobody".' in screen(table)[1]
        pane.set_filter("nobody at all")
        await pilot.pause()
        assert 'No agents match "nobody at all".' in screen(table)[1]
        pane.set_filter("")
        assert pane.selected_agent == 0


@pytest.mark.integration
async def test_only_changed_lines_are_repainted(monkeypatch: pytest.MonkeyPatch) -> None:
    pane = AgentsPane()
    async with bench(pane) as (_, pilot):
        view = make.agents_view(10)
        pane.show(view)
        await pilot.pause()
        refreshed: list[int] = []
        monkeypatch.setattr(AgentsTable, "refresh_lines", lambda _self, lines: refreshed.extend(lines))
        pane.show(make.agents_view(10))
        assert refreshed == []
        rows = list(view.rows)
        rows[3] = msgspec.structs.replace(rows[3], state="busy")
        pane.show(AgentsView(view.columns, tuple(rows)))
        assert refreshed == [4]


@pytest.mark.integration
async def test_only_visible_rows_are_drawn(monkeypatch: pytest.MonkeyPatch) -> None:
    pane = AgentsPane()
    async with bench(pane) as (_, pilot):
        table = pane.query_one(AgentsTable)
        drawn: list[int] = []
        draw = table.draw_row

        def draw_and_note(index: int, width: int) -> Line:
            drawn.append(index)
            return draw(index, width)

        monkeypatch.setattr(table, "draw_row", draw_and_note)
        pane.show(make.agents_view(1000))
        await pilot.pause()
        assert len(set(drawn)) == table.visible_rows


@pytest.mark.integration
async def test_the_scroll_bar_scrolls_without_selecting() -> None:
    pane = AgentsPane()
    pane.zoomed = True
    async with bench(pane) as (_, pilot):
        pane.show(make.agents_view(200))
        await pilot.pause()
        table = pane.query_one(AgentsTable)
        await pilot.mouse_down(AgentsTable, offset=(table.size.width - 1, table.size.height - 1))
        await pilot.mouse_up(AgentsTable, offset=(table.size.width - 1, table.size.height - 1))
        assert table.at_end
        assert pane.selected_agent == 0


@pytest.mark.integration
async def test_the_grid_selects_by_click_and_keeps_a_selection_when_its_agent_leaves():
    pane = AgentsPane()
    async with bench(pane, size=(24, 7)) as (app, pilot):
        view = make.agents_view(40)
        pane.show(view)
        await pilot.pause()
        await pilot.click(AgentGrid, offset=(6, 1), times=2)
        assert [event.agent_id for event in posted(app, AgentsPane.Selected)] == [13]
        assert [event.agent_id for event in posted(app, AgentsPane.Inspect)] == [13]
        pane.show(replace(view, rows=tuple(row for row in view.rows if row.id != 13)))
        assert pane.selected_agent == 14


async def test_the_title_counts_no_crashed_failed_or_frozen_agent_as_up() -> None:
    pane = AgentsPane()
    healths = (Health.UP, Health.SLOW, Health.BYZANTINE, Health.CRASHED, Health.FAILED, Health.FROZEN)
    rows = tuple([AgentRow(index, f"a-{index}", "", health, "", ()) for index, health in enumerate(healths)])
    async with bench(pane) as (_, pilot):
        pane.show(AgentsView((), rows))
        await pilot.pause()
        assert "3/6 up" in screen(pane)[0]
