"""Read a drawn block tree as a user does: from its cells."""

import re
from typing import NamedTuple

from widgets.kit.viewport import Hotspot, Picture

WESTWARD = "━═┅┯┓┳┛┻┫╋"
NORTHWARD = "┗┃┣┛┻┫╋"
SOUTHWARD = "┏┓┳┃┣┫╋"
EASTWARD = "━═┅┯┏┳┗┣┻╋"


class Link(NamedTuple):
    """Where the line from a block leads. `parent` is None if the line ends in an ellipsis, or there is no line."""

    parent: str | None
    folded: int | None = 0  # the blocks that the line passes; None if it has no room for the number
    x: int = 0  # the column at which it ends


class DrawnTree:
    """The cells of a picture, and the first row of the tile of each block in `ids`."""

    def __init__(self, picture: Picture, ids) -> None:
        self.rows = ["".join([text for text, _ in line]) for line in picture.lines]
        self.tiles: dict[str, Hotspot] = {}
        self.tile_rows: dict[str, int] = {}
        for item in sorted(picture.items):
            if item.key in ids:
                self.tiles.setdefault(item.key, item)
                self.tile_rows[item.key] = self.tile_rows.get(item.key, 0) + 1
        self._ending_at = {(tile.x + tile.width, tile.y): key for key, tile in self.tiles.items()}

    def __repr__(self) -> str:
        return "\n".join(["", *self.rows])

    def cell(self, x: int, y: int) -> str:
        return self.rows[y][x] if 0 <= y < len(self.rows) and 0 <= x < len(self.rows[y]) else " "

    def text(self, key: str, row: int = 0) -> str:
        """Return one row of the tile of the block `key`."""
        tile = self.tiles[key]
        return self.rows[tile.y + row][tile.x : tile.x + tile.width]

    def follow(self, key: str) -> Link:
        """Follow the line from the block `key` to the left. Fail if it breaks off, or leads to several blocks."""
        x, y = self.tiles[key].x - 1, self.tiles[key].y
        folded: int | None = 0
        if self.cell(x, y) in " ║┃":
            return Link(None, 0, x)
        while True:
            glyph = self.cell(x, y)
            if glyph == "⋯":
                count = re.search(r"⋯(\d+)⋯$", self.rows[y][: x + 1])
                if count is None and self.cell(x - 1, y) not in "━═┅":
                    return Link(None, folded, x)
                folded = folded + int(count[1]) if count and folded is not None else None
                x -= len(count[0]) if count else 1
                continue
            assert glyph in EASTWARD, f"the line from {key} breaks off at {x},{y}{self}"
            exits = [row for row in self._vertical_run(x, y) if self.cell(x, row) in WESTWARD]
            assert len(exits) == 1, f"the line from {key} has {len(exits)} ways back at {x},{y}{self}"
            y = exits[0]
            if (x, y) in self._ending_at:
                return Link(self._ending_at[x, y], folded, x)
            x -= 1

    def _vertical_run(self, x: int, y: int) -> range:
        top = bottom = y
        while self.cell(x, top) in NORTHWARD:
            top -= 1
            assert self.cell(x, top) in SOUTHWARD, f"a line is crossed at {x},{top}{self}"
        while self.cell(x, bottom) in SOUTHWARD:
            bottom += 1
            assert self.cell(x, bottom) in NORTHWARD, f"a line is crossed at {x},{bottom}{self}"
        return range(top, bottom + 1)

    def height_above(self, key: str) -> int | None:
        """Return the height that is written above the column of the block `key`, if there is one."""
        tile = self.tiles[key]
        for row in self.rows[: min(other.y for other in self.tiles.values())]:
            if label := re.match(r"(?:[#◇◈◆]|height )(\d+)", row[tile.x :]):
                return int(label[1])
        return None

    def side_beside(self, key: str) -> str:
        """Return the letter of the band in which the block `key` is: the nearest one, before any hatched row."""
        for row in self.rows[self.tiles[key].y :: -1]:
            if "╱ ╱" in row:
                break
            if letter := re.search(r"([A-Z])[╮ ]", row[self.tiles[key].x :] + " "):
                return letter[1]
        return ""

    @property
    def folded_count(self) -> int:
        """The number of blocks that the header reports as folded."""
        notice = re.search(r"┯ (\d+) (?:stale )?blocks? folded", "\n".join(self.rows))
        return int(notice[1]) if notice else 0
