"""The tree outline: expanding, collapsing and scrolling."""

from itertools import product

from engine.base.viewdata.main_view import MatrixCell, Tree, TreeNode
from tests.widgets.main_view.support import text_lines
from widgets.kit.text import line_cells
from widgets.kit.viewport import DEFAULT_VIEWPORT, Viewport
from widgets.main_view.kinds import tree

YES, NO = MatrixCell("●", "yes", "good"), MatrixCell("✕", "no", "bad")
INNER = TreeNode("b", "bob", NO, children=(TreeNode("c", "cy", YES),))
ROOTS = (
    TreeNode("a", "ann", YES, (YES, NO), "stays", children=(INNER,), more=3, is_open=True),
    TreeNode("d", "di", NO, (NO,) * 20, "goes"),
)
PART = Tree("asked", ROOTS, ("said", "all", "so"))


def drawn(viewport: Viewport = DEFAULT_VIEWPORT, width: int = 40, height: int = 9) -> list[str]:
    return text_lines(tree.draw(PART, width, height, viewport))


def visible_keys(viewport: Viewport) -> str:
    return "".join([row.node.key for row in tree.visible_rows(PART, viewport) if row.node])


def test_each_visible_node_has_a_row() -> None:
    assert drawn() == [
        "asked       said   all   so",
        "▾ ann       ● yes  ●✕    stays",
        "├─▸ bob     ✕ no",
        "└─⋯ 3 more",
        "  di        ✕ no   ✕20   goes",
    ]


def test_right_expands_and_enters_and_left_collapses_and_leaves() -> None:
    viewport, seen = DEFAULT_VIEWPORT, []
    for dx in (1, 1, 1, 1, 1, -1, -1, -1, -1, -1):
        viewport = tree.navigate(PART, viewport, dx, 0)
        seen.append(f"{viewport.selected}:{visible_keys(viewport)}")
    assert " ".join(seen) == "a:abd b:abd b:abcd c:abcd c:abcd b:abcd b:abd a:abd a:ad a:ad"


def test_expand_all_applies_to_the_selected_subtree_or_the_whole_tree() -> None:
    expanded = tree.expand_all(PART, DEFAULT_VIEWPORT, is_open=True)
    assert visible_keys(expanded) == "abcd"
    assert visible_keys(tree.expand_all(PART, expanded._replace(selected="b"), is_open=False)) == "abd"
    assert visible_keys(tree.toggle(PART, expanded._replace(selected="a"))) == "ad"


def test_the_selected_node_stays_visible() -> None:
    assert drawn(height=4)[-1] == "⋯ 2 below"
    *_, last, rest = drawn(tree.navigate(PART, Viewport(selected="a"), 0, 5), height=4)
    assert last.startswith("  di") and rest == "⋯ 2 above"


def test_the_tree_fits_any_size_and_outcomes_are_dropped_last() -> None:
    assert drawn(width=20)[1] == "▾ ann       ●  stays"
    for width, height in product((2, 12, 36, 120), (1, 2, 5)):
        lines = tree.draw(PART, width, height, DEFAULT_VIEWPORT).lines
        assert len(lines) <= height and all(line_cells(line) <= width for line in lines)
