"""The form's `topology` field takes a choice or the path of a file."""

from pathlib import Path

import pytest

from scenarios.inputs import access
from tests.app.ui.screens.menu.support import enter
from tests.support.app import live, open_menu, press, write


@pytest.mark.integration
async def test_arrows_select_a_topology_and_typing_names_a_file(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("n.txt").write_text("a b\nb c\n")
    async with open_menu() as (menu, pilot):
        field = await enter(pilot, menu, "topology", "mesh")
        await press(pilot, "right")
        assert field.value == "ring"
        await write(pilot, "n.txt")
        await press(pilot, "left", "ctrl+s")
        assert list(live(menu.app).sim.topology.edges()) == [(0, 1), (1, 2)]


@pytest.mark.integration
async def test_a_visitor_is_not_offered_a_file_path(tmp_path, monkeypatch):
    monkeypatch.setattr(access, "_visitor_files", access.VisitorFiles(tmp_path, frozenset()))
    async with open_menu() as (menu, pilot):
        field = await enter(pilot, menu, "topology", "mesh")
        assert str(field.query_one(".field-range").render()) == "←/→ to choose"
