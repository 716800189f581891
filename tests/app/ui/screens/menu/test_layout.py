"""The menu's layout: every scenario is visible at the supported sizes, and the selection always is."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from app.ui.screens.menu.columns import arrange
from app.ui.screens.menu.entries import MenuEntry, Section
from app.ui.screens.menu.launchers import DemoLauncher
from app.ui.screens.menu.preview import Preview
from scenarios import catalog, registry
from tests.support.app import NARROW, WIDE, open_menu, press, resize, screen_text

pytestmark = pytest.mark.integration

FIVE_SECTIONS = ["Consensus"] * 4 + ["Blockchain"] + ["Messaging"] * 3 + ["Storage"] * 5
ONE_LARGE_FAMILY = ["Consensus"] * 13
MANY_FAMILIES = [f"Family {number % 2}" for number in range(13)]


def fill_catalog(monkeypatch, families):
    """Add gossip under further names, one per entry of `families`, until there are 30 scenarios."""
    items = list(catalog.CATALOG)
    for number, family in enumerate(families[: max(0, 30 - len(items))]):
        name = f"extra-{number}"
        items.append(
            catalog.CatalogItem(name, "", f"Extra scenario {number:02}", family, "", "A summary.", "", "", (), 999, ())
        )
        monkeypatch.setitem(registry.SCENARIOS, name, registry.SCENARIOS["gossip"])
    monkeypatch.setattr(catalog, "CATALOG", tuple(items))
    assert len(items) >= 30
    return items


@pytest.mark.parametrize(
    ("families", "first_size"),
    [(FIVE_SECTIONS, WIDE), (ONE_LARGE_FAMILY, NARROW), (MANY_FAMILIES, WIDE)],
    ids=["five", "large", "many"],
)
async def test_30_scenarios_fit_without_scrolling_also_after_a_resize(monkeypatch, families, first_size):
    items = fill_catalog(monkeypatch, families)
    async with open_menu(size=first_size) as (menu, pilot):
        for size in (first_size, (60, 18), NARROW, WIDE, (100, 30), (200, 60), NARROW):
            await resize(pilot, *size)
            await press(pilot, "end")
            if size != (60, 18):
                text = screen_text(menu.app)
                assert [item.title for item in items if item.title not in text] == [], size
                assert menu.entries.selected.summary[0] in text


async def test_the_scenarios_leave_room_for_the_preview_at_80x24():
    assert len(catalog.CATALOG) >= 26
    async with open_menu(size=NARROW) as (menu, _):
        assert menu.query_one(Preview).outer_size.height >= 6


@pytest.mark.usefixtures("without_previews")
async def test_at_60x18_the_list_scrolls_to_the_selection(monkeypatch):
    fill_catalog(monkeypatch, FIVE_SECTIONS)
    async with open_menu(size=(60, 18)) as (menu, pilot):
        for _ in range(2):
            for entry in menu.entries.entries:
                assert menu.entries.selected is entry
                assert any(entry.label in line.partition("▌")[2] for line in screen_text(menu.app).splitlines())
                await press(pilot, "down")
            await press(pilot, "tab")


@pytest.mark.parametrize(
    ("size", "footer"),
    [
        ((60, 18), "enter Run  p Parameters  tab Next tab  ? Help  q Quit"),
        (NARROW, "enter Run  t Tutorials  p Parameters  / Search  tab Next tab  ? Help  q Quit"),
        (WIDE, "enter Run  t Tutorials  e Experiments  p Parameters  / Search  tab Next tab  ? Help  q Quit"),
    ],
)
async def test_the_tabs_the_scenarios_and_the_footer_are_visible(size, footer):
    async with open_menu(size=size) as (menu, _):
        lines = screen_text(menu.app).splitlines()
        assert lines[0].split()[:5] == ["Swarmscope", "[Scenarios]", "Tutorials", "Saved", "runs"]
        assert lines[-1].strip() == footer
        # Below 80×24 the list scrolls.
        visible = [item for item in catalog.CATALOG if size >= NARROW or item.name in catalog.FEATURED]
        assert all(item.title in screen_text(menu.app) for item in visible)


async def test_a_terminal_that_is_too_small_shows_one_sentence():
    async with open_menu(size=(20, 5)) as (menu, pilot):
        sentence = "Swarmscope needs 60×18 characters; this terminal has 20×5."
        assert " ".join(screen_text(menu.app).split()) == sentence
        await resize(pilot, *WIDE)
        assert "Gossip" in screen_text(menu.app)
        for width, height in ((1, 1), (5, 40), (120, 2), (20, 5)):
            await resize(pilot, width, height)
        assert " ".join(screen_text(menu.app).split()) == sentence


@given(st.lists(st.integers(1, 15), max_size=8), st.integers(1, 5), st.integers(0, 30))
def test_columns_hold_every_row_once_and_end_with_an_entry(sizes, count, max_height):
    launcher = DemoLauncher("gossip")
    sections = [
        Section(f"section {number}", [MenuEntry(f"{number} {row}", "", launcher, "") for row in range(size)])
        for number, size in enumerate(sizes)
    ]
    columns = arrange(sections, count, max_height)
    rows = [row for column in columns for row in column]
    assert len(columns) <= count
    assert sorted(row.title for row in rows if isinstance(row, Section)) == [section.title for section in sections]
    assert sorted(row.key for row in rows if isinstance(row, MenuEntry)) == sorted(
        entry.key for section in sections for entry in section.entries
    )
    assert all(column[0] is not None and isinstance(column[-1], MenuEntry) for column in columns)
