"""The main view passes keys and clicks to the navigator of its primary part."""

import pytest

from engine.base.viewdata.main_view import Matrix, MatrixCell, StageView, Tree, TreeNode
from tests.support.widgets import bench
from widgets.main_view.pane import MainViewBody

pytestmark = pytest.mark.integration
CELL = MatrixCell("■", "yes")


def text(main_view):
    return "\n".join(main_view.render_line(y).text for y in range(main_view.size.height))


async def test_keys_and_clicks_expand_and_collapse_a_tree() -> None:
    root = TreeNode("root", "root", CELL, children=(TreeNode("leaf", "leaf", CELL),))
    main_view = MainViewBody()
    async with bench(main_view, size=(80, 10)) as (_, pilot):
        main_view.show(StageView("", (Tree("tree", (root,)),)))
        main_view.focus()
        assert "collapse" in main_view.hint and "leaf" not in text(main_view)
        await pilot.press("down", "right", "pagedown")
        assert main_view.selected == "leaf"
        await pilot.click(main_view, offset=(5, 1))
        assert main_view.selected == "root" and "leaf" in text(main_view)
        await pilot.click(main_view, offset=(5, 1))
        assert main_view.selected == "root" and "leaf" not in text(main_view)


async def test_page_keys_scroll_a_part_without_a_navigator_of_its_own() -> None:
    columns = tuple(f"c{number:02}" for number in range(40))
    main_view = MainViewBody()
    async with bench(main_view, size=(60, 10)) as (_, pilot):
        main_view.show(StageView("", (Matrix("matrix", ("a",), columns, (bytes(40),), (CELL,)),)))
        main_view.focus()
        newest = text(main_view)
        await pilot.press("pageup")
        assert text(main_view) != newest
        await pilot.press("pagedown", "pagedown")
        assert text(main_view) == newest
