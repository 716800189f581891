"""Draw the links from the blocks of a block tree to their parents.

A link turns only in the cell after the parent's tile. Each cell of that column belongs to the links of one parent, so
no two branches cross or merge.
"""

from typing import NamedTuple

from engine.base.viewdata.main_view import ChainBlock
from widgets.kit.glyphs import OMITTED
from widgets.kit.sheet import Sheet
from widgets.main_view.kinds.chain.geometry import ChainGeometry
from widgets.main_view.kinds.chain.legend import FOLDED_BRANCH

_EAST, _SOUTH, _WEST, _NORTH = 1, 2, 4, 8
_JUNCTIONS = " ╺╻┏╸━┓┳╹┗┃┣┛┻┫╋"  # indexed by the sum of the directions
STRAIGHT_LINKS = ("━", "═", "┅", " ")
"""The glyphs after a tile at which no branch starts."""


class _Junction(NamedTuple):
    """A cell in which links turn. It has the ink of the most important one."""

    directions: int
    ink: str


def draw_links(sheet: Sheet, geometry: ChainGeometry) -> list[tuple[ChainBlock, int]]:
    """Link each drawn block to its parent, and mark where folded branches start.

    A link that cannot reach the parent ends in an ellipsis. Return those blocks, each with the x of its ellipsis.
    """
    painter = _LinkPainter(sheet, geometry)
    painter.draw_links()
    painter.mark_folded_branches()
    return painter.broken


class _LinkPainter:
    def __init__(self, sheet: Sheet, geometry: ChainGeometry) -> None:
        self.sheet = sheet
        self.geometry = geometry
        self.owners: dict[tuple[int, int], str] = {}  # the id of the parent whose links use each cell
        self.junctions: dict[tuple[int, int], _Junction] = {}
        self.broken: list[tuple[ChainBlock, int]] = []

    def draw_links(self) -> None:
        geometry, tree = self.geometry, self.geometry.tree
        blocks = [tree.blocks[key] for key in geometry.places if key in tree.parent]
        blocks.sort(key=lambda block: (block.status != "canonical", block.id not in tree.active))
        for block in blocks:
            place = geometry.places[block.id]
            self.owners.update({(x, place.y): self._source(block) for x in range(self._start(block), place.x)})
        for block in blocks:
            self._draw_link(block)
        for (x, y), junction in self.junctions.items():
            if junction.directions != _EAST | _WEST:
                self.sheet.put(x, y, _JUNCTIONS[junction.directions], junction.ink)

    def mark_folded_branches(self) -> None:
        geometry = self.geometry
        for block in geometry.folded:
            if parent := geometry.places.get(block.parent):
                x = parent.x + geometry.tile.width
                if x < self.sheet.width and self.sheet.cells[parent.y][x] in STRAIGHT_LINKS:
                    self.sheet.put(x, parent.y, FOLDED_BRANCH, "title!")

    def _source(self, block: ChainBlock) -> str:
        """Return the id of the block at which the link to `block` starts."""
        return self.geometry.ancestor.get(block.id, self.geometry.tree.parent[block.id]).id

    def _start(self, block: ChainBlock) -> int:
        """Return the x coordinate at which the link to `block` starts."""
        ancestor = self.geometry.ancestor.get(block.id)
        return self.geometry.height_x[ancestor.height] + self.geometry.tile.width if ancestor else 0

    def _draw_link(self, block: ChainBlock) -> None:
        geometry = self.geometry
        x, (end, y, _) = self._start(block), geometry.places[block.id]
        source = self._source(block)
        glyph, ink = self._style(block)
        self.sheet.put(x, y, glyph * (end - x), ink)
        self._label_folds(x, end, y, ink)
        parent = geometry.places.get(source)
        if parent is None or not self._claim(x, y, parent.y, source):
            self.sheet.put(x, y, OMITTED, "dim")
            if x:
                self.broken.append((block, x))
            return
        toward_child, toward_parent = (_SOUTH, _NORTH) if y > parent.y else (_NORTH, _SOUTH)
        self._join(x, parent.y, _WEST, ink)
        self._join(x, y, _EAST, ink)
        for row in range(min(y, parent.y), max(y, parent.y) + 1):
            self._join(x, row, toward_child * (row != y) | toward_parent * (row != parent.y), ink)

    def _claim(self, x: int, y: int, parent_y: int, source: str) -> bool:
        """Reserve column `x` between two rows for the links of `source`. Return False if another link is there."""
        cells = [(x, row) for row in range(min(y, parent_y), max(y, parent_y) + 1)]
        if any(self.owners.get(cell, source) != source for cell in cells):
            return False
        self.owners.update(dict.fromkeys(cells, source))
        return True

    def _join(self, x: int, y: int, directions: int, ink: str) -> None:
        junction = self.junctions.get((x, y), _Junction(0, ink))
        self.junctions[x, y] = junction._replace(directions=junction.directions | directions)

    def _label_folds(self, start: int, end: int, y: int, ink: str) -> None:
        """Write the number of folded heights on a link that passes through them."""
        geometry = self.geometry
        if end - start <= geometry.tile.pitch - geometry.tile.width:
            return
        for index, x in geometry.column_x.items():
            column = geometry.columns[index]
            if column.folded_count and start <= x < end:
                width = column.width(geometry.tile.pitch)
                text = f"{OMITTED}{column.folded_count}{OMITTED}"
                text = text if len(text) + 2 <= width else OMITTED
                self.sheet.put(x + (width - 1 - len(text)) // 2, y, text, "bad" if ink == "bad" else "dim")

    def _style(self, block: ChainBlock) -> tuple[str, str]:
        """Return the glyph and the ink of the link to `block`. During a fork, the canonical branch is the brightest."""
        tree = self.geometry.tree
        if block.status == "canonical":
            return "═" if block.height <= tree.chain.final else "━", "title!" if tree.fork else "plain~1"
        if block.status == "hidden":
            return "┅", "warn"
        if block.id in tree.reverted:
            return "━", "bad"
        return "━", "dim" if block.id in tree.followed else "faint"
