"""Place the blocks of a block tree in cells: choose the tile size, the visible columns, and the rows of each band."""

from typing import NamedTuple

from engine.base.viewdata.main_view import Chain, ChainBlock
from widgets.kit.viewport import MAX_ZOOM, MIN_ZOOM, Viewport
from widgets.main_view.kinds.chain.columns import SELECTION_CONTEXT, ColumnPlanner, Folding
from widgets.main_view.kinds.chain.lanes import Lane, LanePlanner
from widgets.main_view.kinds.chain.order import OrderedTree

LEFT_MARGIN = 2
RIGHT_MARGIN = 22  # for the names of the agents at a tip
MIN_HEIGHT_FOR_NAMED_TILES = 8
_MIN_HEIGHT_FOR_HEADER = 6
_MIN_COLUMNS = 4
_MIN_NAMED_COLUMNS = 6  # with fewer, most forks would not fit, so the tiles would often change their size
_AMPLE_BAND_ROWS = 6  # bands of this height leave rows to the fork summary
_MAX_BAND_ROWS = 10


class TileSize(NamedTuple):
    """The width of a block's tile, the distance from one tile to the next, and its full height, in cells."""

    width: int
    pitch: int
    height: int
    has_name: bool = False  # of its miner, in place of a number


TILE_SIZES = (TileSize(4, 6, 2), TileSize(4, 5, 2), TileSize(3, 4, 1), TileSize(1, 2, 1))
"""From the largest to the smallest."""
LARGE_TILE = TileSize(9, 11, 3, has_name=True)
"""The preferred tile, which also shows the time."""
_NAMED_TILES = (LARGE_TILE, TileSize(7, 8, 2, has_name=True))
_LARGEST_SIZE_BY_ZOOM = {MAX_ZOOM: 0, 1: 2, MIN_ZOOM: 3}


class TilePlace(NamedTuple):
    """The upper left cell of a block's tile, and the number of its rows."""

    x: int
    y: int
    height: int


class ChainGeometry:
    """The positions of a block tree's visible columns, bands and tiles in `width` by `height` cells."""

    def __init__(self, chain: Chain, width: int, height: int, viewport: Viewport) -> None:
        self.chain = chain
        self.tree = tree = OrderedTree(chain)
        room = max(1, width - LEFT_MARGIN - min(RIGHT_MARGIN, width // 3))
        self.tile, folding = _choose_columns(tree, room, height, viewport)
        self.columns = folding.columns
        self.first_column = self._first_visible_column(room, viewport)
        self.column_x = self._place_columns(room)
        column_of = {
            self.columns[index].first: index - self.first_column
            for index in self.column_x
            if not self.columns[index].folded_count
        }
        self.height_x = {value: self.column_x[self.first_column + index] for value, index in column_of.items()}
        self.header_rows = int(height >= _MIN_HEIGHT_FOR_HEADER)
        self.top = self.header_rows + int(height > 1)  # the heights are in the row above
        self.bands = _divide_rows(tree, self.top, height)
        """The rows of each side of a partition, or all rows. They do not depend on what the bands hold."""
        self.places: dict[str, TilePlace] = {}
        """The tile of each drawn block, by id."""
        candidates = self._blocks_in_columns(folding.stale_from)
        planner = LanePlanner(tree, column_of, candidates)
        self.ancestor = planner.ancestor
        for band, rows in enumerate(self.bands):
            blocks = [block for block in candidates if tree.band[block.id] == band]
            self._place_lanes(planner.lanes(blocks, len(rows), viewport.selected), rows)
        ends = [place.y + place.height + 1 for place in self.places.values()]  # with a row for lagging agents
        self.bottom = max([rows.stop for rows in self.bands] if tree.sides else [self.top, *ends])
        """The row below the tree."""
        self.folded = self._folded_blocks()
        """The blocks within the visible heights whose branches are left out for lack of room."""

    def _first_visible_column(self, room: int, viewport: Viewport) -> int:
        """Return the first column to show in `room` cells, so that the selected block is visible."""
        columns = self.columns
        selected = self.tree.blocks.get(viewport.selected)
        end = max(1, len(columns) - max(0, viewport.back))
        required = end if selected is None else [column.first for column in columns].index(selected.height)
        if selected is not None:
            end = max(end, required + 1)
        used = 0
        first = end
        while first > 0 and used + columns[first - 1].width(self.tile.pitch) <= room:
            first -= 1
            used += columns[first].width(self.tile.pitch)
        first = min(first, end - 1)
        context = min(SELECTION_CONTEXT, max(0, room // self.tile.pitch - 1))
        return max(0, required - context) if required < first else first

    def _place_columns(self, room: int) -> dict[int, int]:
        """Return the x coordinate of each column that fits into `room` cells, by column index."""
        column_x: dict[int, int] = {}
        x = LEFT_MARGIN
        for index in range(self.first_column, len(self.columns)):
            width = self.columns[index].width(self.tile.pitch)
            if x + width > LEFT_MARGIN + room and column_x:
                break
            column_x[index] = x
            x += width
        return column_x

    def _blocks_in_columns(self, stale_from: int) -> list[ChainBlock]:
        """Return the blocks at the visible heights, except old stale ones whose link would start in a fold."""
        tree = self.tree
        blocks: dict[str, ChainBlock] = {}
        for block in self.chain.blocks:
            if block.height in self.height_x and (
                block.id in tree.active or tree.top_height[block.id] >= stale_from or block.parent in blocks
            ):
                blocks[block.id] = block
        return list(blocks.values())

    def _place_lanes(self, lanes: list[Lane], rows: range) -> None:
        """Place `lanes` in `rows`. To fit, they lose their gaps, then the hashes of stale lanes, then all hashes."""
        are_active = [any(block.id in self.tree.active for block in lane) for lane in lanes]
        full = self.tile.height
        plans = [(full, full, 1), *[(size, stale, 0) for size in range(full, 0, -1) for stale in (size, 1)]]
        for active_height, stale_height, gap in plans:
            heights = [active_height if is_active else stale_height for is_active in are_active]
            if sum(heights) + gap * (len(lanes) - 1) <= len(rows):
                break
        y = rows.start
        for lane, height in zip(lanes, heights, strict=True):
            self.places.update({block.id: TilePlace(self.height_x[block.height], y, height) for block in lane})
            y += height + gap

    def _folded_blocks(self) -> list[ChainBlock]:
        """Return the blocks from the first to the last visible tile that are neither drawn nor on a drawn link."""
        low, high = self.columns[self.first_column].first, max(self.height_x, default=-1)
        on_links = set(self.places)
        folded = []
        for block in reversed(self.chain.blocks):
            if block.id in self.places or (block.id in on_links and block.height not in self.height_x):
                on_links.add(block.parent)
            elif low <= block.height <= high:
                folded.append(block)
        return folded


def _divide_rows(tree: OrderedTree, top: int, bottom: int) -> list[range]:
    """Divide the rows from `top` to `bottom` equally among the sides, with a row between two sides if there is room.

    If there are more sides than rows, those with the highest blocks get one each.
    """
    count, room = len(tree.sides), bottom - top
    if not count:
        return [range(top, bottom)]
    gap = int(room >= 2 * count - 1)
    room -= gap * (count - 1)
    if room - count - 1 >= count * _AMPLE_BAND_ROWS:
        room = min(room - count - 1, count * _MAX_BAND_ROWS)
    size, extra = divmod(room, count)
    favoured = list(range(count))
    if not size:
        highest = {tree.band[block.id]: block.height for block in tree.chain.blocks}
        favoured.sort(key=lambda band: -highest.get(band, -1))
    bands = []
    for band in range(count):
        bands.append(range(top, top + size + (band in favoured[:extra])))
        top = bands[-1].stop + gap
    return bands


def _choose_columns(tree: OrderedTree, room: int, height: int, viewport: Viewport) -> tuple[TileSize, Folding]:
    """Return the tile size for the zoom level, and columns that reach back to the oldest open or recent fork.

    Tiles shrink if that fork does not fit otherwise. The last final checkpoint is included if the hashes still fit.
    """
    chain = tree.chain
    sizes = TILE_SIZES[_LARGEST_SIZE_BY_ZOOM[viewport.zoom] :]
    sizes = tuple([size for size in sizes if room >= _MIN_COLUMNS * size.pitch]) or TILE_SIZES[-1:]
    if viewport.zoom == MAX_ZOOM:
        sizes = (*_named_tiles(chain, room, height), *sizes)
    is_browsing = bool(viewport.back or viewport.selected)
    if is_browsing:
        sizes = sizes[:1]
    forks = [block.height - 1 for block in chain.blocks if block.status != "canonical" and block.id in tree.active][:1]
    attempts = [(size, fork) for size in sizes for fork in forks]
    if chain.checkpoint_every:
        min_width = min(sizes[0].width, TILE_SIZES[0].width)
        attempts[:0] = [(size, min([chain.final, *forks])) for size in sizes if size.width >= min_width]
    planner = ColumnPlanner(tree, room, viewport.selected)
    for size, start in attempts:
        if folding := planner.back_to(start, size.pitch, keeps_stale=is_browsing):
            return size, folding
    return sizes[0], planner.scrolling(sizes[0].pitch)


def _named_tiles(chain: Chain, room: int, height: int) -> list[TileSize]:
    """Return the sizes with a miner's name of which the pane holds enough, if the blocks have that text.

    A chain with checkpoints must fit whole. Otherwise its tiles would change size whenever finality lags.
    """
    if height < MIN_HEIGHT_FOR_NAMED_TILES or not any(block.signs[0] for block in chain.blocks):
        return []
    heights = chain.blocks[-1].height - chain.blocks[0].height + 1
    columns = heights if chain.checkpoint_every else min(heights, _MIN_NAMED_COLUMNS)
    return [size for size in _NAMED_TILES if columns * size.pitch <= room]
