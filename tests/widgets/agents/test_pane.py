"""The Agents pane: its table, grid, selection and filter."""

import re

import msgspec
import pytest
from msgspec.structs import replace

from engine.base.tone import Health
from engine.base.viewdata.panes import AgentRow, AgentsView, Column
from tests.support import views as make
from tests.support.app import resize
from tests.support.widgets import bench, posted, screen
from widgets.agents.grid import AgentGrid
from widgets.agents.pane import AgentsPane
from widgets.agents.table import AgentsTable, load_bar
from widgets.kit.text import Line


@pytest.mark.integration
async def test_a_column_keeps_its_priority_once_agents_have_differed_in_it() -> None:
    pane = AgentsPane()
    columns = tuple([Column(name, name, width=8) for name in ("same", "differs")])
    rows = tuple([AgentRow(index, f"a-{index}", "", Health.UP, "", ("1", str(index))) for index in range(3)])
    async with bench(pane, size=(18, 9)) as (_, pilot):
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
async def test_an_agent_is_a_line_with_its_name_and_state() -> None:
    pane = AgentsPane()
    async with bench(pane) as (_, pilot):
        pane.show(make.agents_view(12))
        await pilot.pause()
        lines = screen(pane.query_one(AgentsTable))
        assert lines[0].split() == ["state", "known", "sent", "reputation", "load", "role"]
        assert lines[1].startswith("▸a-01 informed")
        assert lines[8].split()[:3] == ["a-08", "✕", "crashed"]
        assert screen(pane)[0].startswith("╭─ 1 Agents ─")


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
        assert [line.split()[0] for line in screen(table)[1:] if line.strip()] == ["a-08"]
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
    async with bench(pane, size=(26, 9)) as (app, pilot):
        view = make.agents_view(40)
        pane.show(view)
        await pilot.pause()
        await pilot.click(AgentGrid, offset=(6, 1), times=2)
        assert [event.agent_id for event in posted(app, AgentsPane.Selected)] == [13]
        assert [event.agent_id for event in posted(app, AgentsPane.Inspect)] == [13]
        pane.show(replace(view, rows=tuple(row for row in view.rows if row.id != 13)))
        assert pane.selected_agent == 14


@pytest.mark.integration
async def test_the_grid_stays_when_the_group_shrinks_a_little_but_not_when_the_pane_grows():
    pane = AgentsPane()
    async with bench(pane, size=(26, 9)) as (_, pilot):
        for agents in (20, 15):
            pane.show(make.agents_view(agents))
            await pilot.pause()
            assert pane.query_one(AgentGrid).display
        pane.show(make.agents_view(20))
        await resize(pilot, 26, 13)
        assert pane.query_one(AgentsTable).display


@pytest.mark.integration(everywhere=True)
async def test_the_title_counts_no_crashed_failed_or_frozen_agent_as_up() -> None:
    pane = AgentsPane()
    healths = (Health.UP, Health.SLOW, Health.BYZANTINE, Health.CRASHED, Health.FAILED, Health.FROZEN)
    rows = tuple([AgentRow(index, f"a-{index}", "", health, "", ()) for index, health in enumerate(healths)])
    async with bench(pane) as (_, pilot):
        pane.show(AgentsView((), rows))
        await pilot.pause()
        assert "3/6 up" in screen(pane)[0]


@pytest.mark.integration
@pytest.mark.parametrize("size", [(26, 8), (33, 14), (54, 17)])
async def test_the_grid_explains_each_glyph_that_it_draws_and_the_sides(size):
    kinds = [(Health.UP, "idle", "dim"), (Health.UP, "runs", "good"), (Health.UP, "overdue", "warn")]
    kinds += [(health, health.value, "plain") for health in Health if health != Health.UP]
    rows = []
    for index in range(40):
        health, state, tone = kinds[index % len(kinds)]
        rows.append(AgentRow(index, f"a-{index}", "", health, f"{state} t{index}", tone=tone, category=state))
    pane = AgentsPane()
    async with bench(pane, size=size) as (_, pilot):
        pane.show(AgentsView((), tuple(rows), {row.id: "AB"[row.id % 2] for row in rows}))
        await pilot.pause()
        lines = screen(pane.query_one(AgentGrid))
        drawn = {glyph for line in lines if line[1:2] in ("A", "B") for glyph in line[2:]} - {" ", "▸"}
        explained = dict(re.findall(r"(?<= )([^\w ]) (\w+)", "\n".join(lines)))
        assert len(drawn) > 2 and drawn <= {"✕", *explained}
        assert explained.get("☠", "Byzantine") == "Byzantine"
        assert explained.get("◉", "runs") == "runs"
        assert re.search("sides A and B|side A/B", screen(pane)[0])


@pytest.mark.integration(everywhere=True)
async def test_the_states_are_aligned_and_the_titles_apart_at_every_width() -> None:
    pane = AgentsPane()
    columns = tuple([Column(title, title, "right", 4) for title in ("work", "profit")])
    rows = tuple(
        [AgentRow(at, name, "", Health.UP, "idle", ("1", "2")) for at, name in enumerate(("coordinator", "w-1"))]
    )
    async with bench(pane, size=(60, 8)) as (_, pilot):
        pane.show(AgentsView(columns, rows, {0: "A", 1: "B"}))
        for width in (24, 28, 32, 36, 40):
            await resize(pilot, width, 8)
            header, first, second, *_ = screen(pane.query_one(AgentsTable))
            assert first.index("idle") == second.index("idle")
            assert "side" in header and not re.search(r"\w \w", header), header
        assert header.split() == ["agent", "side", "state", "work", "profit"]
