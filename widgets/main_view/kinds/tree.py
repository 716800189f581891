"""Draw a tree as a collapsible outline, and navigate it with the arrow keys."""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple

from msgspec.structs import replace

from engine.base.viewdata.main_view import Tree, TreeNode, walk
from widgets.kit.glyphs import CLOSED, OMITTED, OPEN
from widgets.kit.text import Line, clean, fit_line, format_count, line_cells
from widgets.kit.viewport import Hotspot, Picture, Viewport
from widgets.main_view.shared.navigation import Navigator, Shown
from widgets.main_view.shared.pictures import GAP, join_vertically, used_height
from widgets.main_view.shared.renderer import (
    MIN_PART_HEIGHT,
    MIN_PRIMARY_HEIGHT,
    Parts,
    Primary,
    Renderer,
    Width,
    agent_of_item,
)

if TYPE_CHECKING:
    from widgets.main_view.layout import MainViewLayout

MIN_WIDTH = 36
PREFERRED_WIDTH = 72  # another part goes beside the tree only if this much is left
_GAP = 2  # cells between the columns
_MIN_LABEL_WIDTH = 20  # to keep this, the value's text is dropped, and then the marks
_STEADY_WIDTHS = (26, 16, 0, 13)  # minimum column widths if there is room, so that columns stay put as the tree grows
_MIN_HEIGHT_TO_EXPAND = 26  # with this many lines, more nodes are expanded than the scenario asks for
_MAX_MARKS = 12  # more marks are shown as a count per glyph


class TreeRow(NamedTuple):
    """A node after its guide lines. A row without a node stands for `more` omitted children."""

    guides: str
    node: TreeNode | None
    parent: str = ""
    is_open: bool = False
    more: int = 0


def visible_rows(tree: Tree, viewport: Viewport) -> list[TreeRow]:
    """Return the rows of all nodes that are not inside a collapsed node, from top to bottom."""
    return list(_rows(tree.roots, tree.more, dict(viewport.unfolded), "", ""))


def _rows(
    nodes: Sequence[TreeNode], more: int, unfolded: Mapping[str, bool], parent: str, indent: str
) -> Iterator[TreeRow]:
    for node in nodes:
        if not parent:
            connector, child_indent = "", ""
        elif node is nodes[-1] and not more:
            connector, child_indent = "└─", "  "
        else:
            connector, child_indent = "├─", "│ "
        is_open = _has_children(node) and unfolded.get(node.key, node.is_open)
        yield TreeRow(indent + connector, node, parent, is_open)
        if is_open:
            yield from _rows(node.children, node.more, unfolded, node.key, indent + child_indent)
    if more:
        yield TreeRow(f"{indent}└─" if parent else "", None, more=more)


def _has_children(node: TreeNode) -> bool:
    return bool(node.children or node.more)


def expand_to_fit(tree: Tree, height: int) -> Tree:
    """Return `tree` expanded breadth-first for as long as it fits into `height` lines."""
    if height < _MIN_HEIGHT_TO_EXPAND:
        return tree
    free = height - 1 - len(visible_rows(tree, Viewport()))
    queue = deque(tree.roots)
    opened = set()
    while queue:
        node = queue.popleft()
        free -= 0 if node.is_open else len(node.children) + bool(node.more)
        if free < 0:
            break
        opened.add(node.key)
        queue += node.children

    def expand_subtree(node: TreeNode) -> TreeNode:
        return (
            replace(node, is_open=True, children=tuple(map(expand_subtree, node.children)))
            if node.key in opened
            else node
        )

    return replace(tree, roots=tuple(map(expand_subtree, tree.roots)))


# Keys


class _TreeNavigator(Navigator[Tree]):
    """The page keys move the selection, and the zoom keys or a click on the selected node expand and collapse."""

    def hint(self, viewport: Viewport, items: Sequence[Hotspot]) -> str:
        return (
            "{stage.up} {stage.down} select · {stage.left} {stage.right} collapse, expand"
            " · {stage.farther} {stage.nearer} all"
        )

    def move(self, part: Tree, shown: Shown, dx: int, dy: int) -> Viewport:
        return navigate(part, shown.viewport._replace(selected=shown.cursor), dx, dy)

    def scroll_back(self, part: Tree, shown: Shown, columns: int) -> Viewport:
        return self.move(part, shown, 0, -columns)

    def zoom(self, part: Tree, shown: Shown, levels: int) -> Viewport:
        return expand_all(part, shown.viewport, is_open=levels > 0)

    def click(self, part: Tree, shown: Shown, key: str) -> Viewport:
        if key and key == shown.viewport.selected:
            return toggle(part, shown.viewport)
        return super().click(part, shown, key)


def navigate(tree: Tree, viewport: Viewport, dx: int, dy: int) -> Viewport:
    """Move the selection `dy` rows down. Right expands a node and then enters it; left collapses and then leaves it."""
    rows = {row.node.key: row for row in visible_rows(tree, viewport) if row.node}
    keys = list(rows)
    row = rows.get(viewport.selected)
    if row is None or row.node is None:
        return viewport._replace(selected=keys[0] if keys else "")
    if dy:
        return viewport._replace(selected=keys[max(0, min(len(keys) - 1, keys.index(viewport.selected) + dy))])
    if _has_children(row.node) and row.is_open != (dx > 0):
        return _with_expanded(viewport, [row.node], is_open=dx > 0)
    first_child = row.node.children[0].key if row.node.children else ""
    return viewport._replace(selected=(first_child if dx > 0 else row.parent) or viewport.selected)


def expand_all(tree: Tree, viewport: Viewport, *, is_open: bool) -> Viewport:
    """Expand or collapse the selected node with its descendants, or the whole tree if no node is selected."""
    node = tree.find(viewport.selected)
    return _with_expanded(viewport, walk([node] if node else tree.roots), is_open=is_open)


def toggle(tree: Tree, viewport: Viewport) -> Viewport:
    """Collapse the selected node if it is expanded, and expand it otherwise."""
    for row in visible_rows(tree, viewport):
        if row.node and row.node.key == viewport.selected:
            return _with_expanded(viewport, [row.node], is_open=not row.is_open)
    return viewport


def _with_expanded(viewport: Viewport, nodes: Iterable[TreeNode], *, is_open: bool) -> Viewport:
    changed = {node.key: is_open for node in nodes if _has_children(node)}
    return viewport._replace(unfolded=tuple((dict(viewport.unfolded) | changed).items()))


# Drawing


def draw(tree: Tree, width: int, height: int, viewport: Viewport) -> Picture:
    """Draw the rows around the selected one, and count those above and below."""
    rows = visible_rows(tree, viewport)
    header = _header(tree)[-max(1, height // 2) :]
    room = max(1, height - len(header) - (len(header) + len(rows) > height))
    index = next((index for index, row in enumerate(rows) if row.node and row.node.key == viewport.selected), 0)
    top = max(0, min(index - room // 2, len(rows) - room))
    shown = rows[top : top + room]
    mark_gap = " " if tree.mark_names else ""
    table = [*header, *[_row_fields(row, mark_gap) for row in shown]]
    widths = _column_widths(table, width)
    if widths[1] == 1:  # try the last clause of each value before dropping its text
        table = [*header, *[_row_fields(row, mark_gap, is_brief=True) for row in shown]]
        widths = _column_widths(table, width)
    lines = [fit_line(_join_columns(columns, widths), width) for columns in table]
    if len(shown) < len(rows):
        hidden = {"above": top, "below": len(rows) - top - room}
        counts = ", ".join([f"{format_count(count)} {side}" for side, count in hidden.items() if count])
        lines.append(fit_line([(f"{OMITTED} {counts}", "dim")], width))
    items = [Hotspot(y, 0, width, row.node.key) for y, row in enumerate(shown, len(header)) if row.node and y < height]
    return Picture(lines[:height], items)


def _header(tree: Tree) -> list[list[Line]]:
    """Return the rows of headings. The name of each mark has a row, from which a line leads down to its column."""
    value, marks, outcome = ([(clean(heading), "dim")] for heading in tree.heads)
    names = [[("│ " * column, "faint"), (clean(name), "dim")] for column, name in enumerate(tree.mark_names)] or [marks]
    above: list[list[Line]] = [[[], [], name, []] for name in names[:-1]]
    return [*above, [[(clean(tree.title), "title!")], value, names[-1], outcome]]


def _row_fields(row: TreeRow, mark_gap: str, *, is_brief: bool = False) -> list[Line]:
    """Return the label, value, marks and outcome of a row."""
    node = row.node
    if node is None:
        return [[(row.guides, "faint"), (f"{OMITTED} {format_count(row.more)} more", "dim")], [], [], []]
    handle = " "
    if _has_children(node):
        handle = OPEN if row.is_open else CLOSED
    label = [(clean(node.label), "plain")]
    marks: Line = [(mark.glyph + mark_gap, mark.tone) for mark in node.marks]
    if len(marks) > _MAX_MARKS:
        marks = [(f"{glyph}{format_count(count)} ", tone) for (glyph, tone), count in sorted(Counter(marks).items())]
    meaning = node.value.meaning.rpartition(", ")[2] if is_brief else node.value.meaning
    return [
        [(row.guides, "faint"), (f"{handle} ", "dim"), *label],
        [(node.value.glyph, node.value.tone), (f" {clean(meaning)}", node.value.tone)],
        marks,
        [(clean(node.outcome), node.tone if row.parent else f"{node.tone}!")],
    ]


def _column_widths(table: list[list[Line]], width: int) -> list[int]:
    needed = [max(map(line_cells, column)) for column in zip(*table, strict=True)]
    steady = [max(pair) for pair in zip(needed, _STEADY_WIDTHS, strict=True)]
    if sum(steady) + _GAP * (len(steady) - 1) <= width:
        return steady
    label, value, marks, outcome = needed
    for rest in ([value, marks, outcome], [1, marks, outcome], [1, 0, outcome]):
        label_room = width - sum(_GAP + column_width for column_width in rest if column_width)
        if label_room >= min(label, _MIN_LABEL_WIDTH):
            break
    return [max(1, min(label, label_room)), *rest]


def _join_columns(columns: list[Line], widths: list[int]) -> Line:
    line: Line = []
    for column, width in zip(columns, widths, strict=True):
        if width:
            glyph = [piece for piece in column[:1] if len(piece[0]) == 1]
            line += [*fit_line(column if width > 1 else glyph, width), (" " * _GAP, "plain")]
    return line[:-1]


# Layout


def _arrange(layout: MainViewLayout, tree: Tree, others: Parts, height: int) -> Picture:
    """Draw the tree with one more part beside or below it: the details of the selection, or else the second part."""
    if not others:
        return layout.side_by_side((tree,), [layout.width], height)
    other = others[-1] if layout.shows_details else others[0]
    tree_width = max(PREFERRED_WIDTH + 2 * len(tree.mark_names), layout.width // 3)
    sidebar_width = layout.width - tree_width - GAP
    if sidebar_width >= layout.min_width(other):
        return layout.with_sidebar(tree, other, sidebar_width, height)
    above = layout.side_by_side((tree,), [layout.width], height)
    tree_height = used_height(above) + 1
    if height - tree_height < (MIN_PRIMARY_HEIGHT if layout.rules(other).primary.spans_width else MIN_PART_HEIGHT):
        return above
    below = layout.side_by_side((other,), [layout.width], height - tree_height, 1)
    return join_vertically(above._replace(lines=above.lines[:tree_height]), below)


RENDERER = Renderer(
    Tree,
    draw,
    Width(MIN_WIDTH),
    primary=Primary(
        adapt=lambda tree, height, _: expand_to_fit(tree, height), navigator=_TreeNavigator(), arrange=_arrange
    ),
    owner_of=agent_of_item,
)
