"""Behaviour that all panes share: the title bar, focus, themes, sizes and bindings."""

import pytest
from msgspec.structs import replace
from rich.color import Color
from textual.binding import Binding
from textual.geometry import Region
from textual.theme import BUILTIN_THEMES
from textual.widget import Widget

from tests.support import views as make
from tests.support.widgets import bench, screen
from widgets.agents.pane import AgentsPane
from widgets.agents.table import AgentsTable
from widgets.events import EventsPane
from widgets.inspector.pane import Inspector
from widgets.kit.drawing import Drawing
from widgets.kit.line_list import LineList
from widgets.kit.palette import agent_colour, ansi_colour
from widgets.kit.text import cells
from widgets.main_view.pane import MainViewBody, MainViewPane
from widgets.messages.network import NetworkPane
from widgets.messages.pane import MessagesPane
from widgets.metrics.charts import MetricCharts
from widgets.metrics.pane import MetricsPane
from widgets.status.header import HeaderBar


@pytest.mark.integration
async def test_the_main_view_shows_its_title_and_its_parts() -> None:
    pane = MainViewPane()
    async with bench(pane, size=(120, 16)) as (_, pilot):
        pane.show(make.main_view())
        await pilot.pause()
        assert "1 Who knows what" in screen(pane)[0]
        first = pane.children[0].render_line(0).text
        assert "informed" in first
        assert "rounds" in first


@pytest.mark.integration
async def test_a_title_bar_without_room_for_a_view_name_has_no_gap() -> None:
    pane = MetricsPane()
    async with bench(pane, size=(25, 7)) as (_, pilot):
        pane.heading = "Metrics: PoW"
        await pilot.pause()
        assert len(screen(pane)[0].partition("PoW")[2].split()) == 1


@pytest.mark.integration
async def test_a_heading_and_a_corner_are_drawn_when_they_change() -> None:
    """`screen` always draws afresh, so this test checks the repainted regions instead."""
    pane = MainViewPane()
    async with bench(pane, size=(60, 10)) as (_, pilot):
        await pilot.pause()
        pane._repaint_regions.clear()
        pane.heading = "another heading"
        assert pane._repaint_regions == {Region(0, 0, 60, 1)}
        pane._repaint_regions.clear()
        pane.corner = "a corner"
        assert pane._repaint_regions == {Region(0, 0, 60, 1)}


@pytest.mark.integration
async def test_a_pane_without_a_box_shows_its_focus_in_more_than_colour_and_can_be_zoomed() -> None:
    first, second = AgentsPane(), MetricsPane()
    async with bench(first, second) as (_, pilot):
        pilot.app.screen.add_class("-narrow")
        first.focus()
        await pilot.pause()
        assert screen(first)[0].startswith("━ 1 Agents")
        assert screen(second)[0].startswith("─ 4 Metrics")
        second.focus()
        await pilot.pause()
        assert screen(first)[0].startswith("─")
        second.zoomed = True
        assert second.has_class("-zoomed")


@pytest.mark.integration
@pytest.mark.parametrize("theme", ["textual-dark", "textual-light", "ansi-dark"])
async def test_a_theme_changes_the_inks_of_what_is_drawn(theme: str) -> None:
    pane = AgentsPane()
    async with bench(pane) as (app, pilot):
        pane.show(replace(make.agents_view(5), colours_agents=True))
        await pilot.pause()
        app.theme = "nord"
        await pilot.pause()
        app.theme = theme
        await pilot.pause()
        name = next(s for s in pane.query_one(AgentsTable).render_line(2) if "a-02" in s.text)
        assert name.style is not None
        assert name.style.color is not None
        kind = BUILTIN_THEMES[theme]
        assert name.style.color.name == (ansi_colour(1) if kind.ansi else agent_colour(1, kind.dark))


async def test_an_agents_colour_can_be_reversed_or_used_as_a_tint() -> None:
    pane = AgentsPane()
    async with bench(pane):
        reversed_ink, tint = [pane.inks.styles[pane.ink(name)] for name in ("@1!/reverse", "plain/@1~1")]
        assert reversed_ink.bgcolor == Color.parse(agent_colour(1)) and reversed_ink.bold
        assert reversed_ink.color is not None and reversed_ink.color.get_truecolor() == pane.background_colors[1].rgb
        assert tint.bgcolor not in (None, reversed_ink.bgcolor)


@pytest.mark.integration
async def test_category_colours_have_light_theme_variants() -> None:
    pane = AgentsPane()
    async with bench(pane) as (app, pilot):
        colours = []
        for app.theme in ("nord", "textual-light"):
            await pilot.pause()
            colours.append({name: pane.get_component_styles(f"ink--{name}").color.hex for name in ("blue", "chosen")})
        assert colours == [{"blue": "#7AA2F7", "chosen": "#FFE08A"}, {"blue": "#2F5FC4", "chosen": "#8A6100"}]


@pytest.mark.integration
@pytest.mark.parametrize("size", [(1, 1), (5, 3), (20, 5), (60, 18)])
async def test_panes_fit_any_size(size: tuple[int, int]) -> None:
    panes: list[Drawing] = [AgentsPane(), MainViewPane(), MetricsPane(), EventsPane(), MessagesPane(), HeaderBar()]
    for pane in panes:
        async with bench(pane, size=size) as (_, pilot):
            show_anything(pane)
            await pilot.pause()
            width, height = pane.outer_size
            lines = pane.render_lines(Region(0, 0, width, height))
            assert all(line.cell_length == cells(line.text) == width for line in lines)


def show_anything(pane: Widget) -> None:
    if isinstance(pane, AgentsPane):
        pane.show(make.agents_view(9))
    elif isinstance(pane, MainViewPane):
        pane.show(make.main_view())
    elif isinstance(pane, MetricsPane):
        pane.show(make.metrics_view())
    elif isinstance(pane, EventsPane):
        pane.show(make.event_lines(9))
    elif isinstance(pane, MessagesPane):
        pane.show_network(make.network_view(9, 0))
        pane.show_log(make.log_view(9))
    elif isinstance(pane, HeaderBar):
        pane.show(make.status(), "4×", False)


@pytest.mark.parametrize(
    "kind", [LineList, NetworkPane, MessagesPane, MainViewBody, MetricCharts, MetricsPane, Inspector]
)
def test_every_binding_has_an_id_of_its_own_and_says_what_it_does(kind: type[Widget]) -> None:
    bindings = [binding for binding in kind.BINDINGS if isinstance(binding, Binding)]
    assert len(bindings) == len(kind.BINDINGS)
    assert len({binding.id for binding in bindings}) == len(bindings)
    assert all(binding.id and binding.tooltip for binding in bindings)
