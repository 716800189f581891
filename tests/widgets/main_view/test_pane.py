"""The main view passes keys and clicks to the navigator of its primary part."""

import pytest

from engine.base.viewdata.main_view import Matrix, MatrixCell, StageView, Tree, TreeNode
from tests.support.widgets import bench
from widgets.main_view.pane import Stage

pytestmark = pytest.mark.integration
CELL = MatrixCell("■", "yes")


def text(stage):
    return "\n".join(stage.render_line(y).text for y in range(stage.size.height))


async def test_keys_and_clicks_expand_and_collapse_a_tree() -> None:
    root = TreeNode("root", "root", CELL, children=(TreeNode("leaf", "leaf", CELL),))
    stage = Stage()
    async with bench(stage, size=(80, 10)) as (_, pilot):
        stage.show(StageView("", (Tree("tree", (root,)),)))
        stage.focus()
        assert "collapse" in stage.hint and "leaf" not in text(stage)
        await pilot.press("down", "right", "pagedown")
        assert stage.selected == "leaf"
        await pilot.click(stage, offset=(5, 1))
        assert stage.selected == "root" and "leaf" in text(stage)
        await pilot.click(stage, offset=(5, 1))
        assert stage.selected == "root" and "leaf" not in text(stage)


async def test_page_keys_scroll_a_part_without_a_navigator_of_its_own() -> None:
    columns = tuple(f"c{number:02}" for number in range(40))
    stage = Stage()
    async with bench(stage, size=(60, 10)) as (_, pilot):
        stage.show(StageView("", (Matrix("matrix", ("a",), columns, (bytes(40),), (CELL,)),)))
        stage.focus()
        newest = text(stage)
        await pilot.press("pageup")
        assert text(stage) != newest
        await pilot.press("pagedown", "pagedown")
        assert text(stage) == newest
