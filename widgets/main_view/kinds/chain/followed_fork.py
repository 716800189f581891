"""Draw the fork that a story follows: the shared blocks at the left, and two branches with their payments.

Both branches share the columns, so the longer one looks longer. All other blocks of the tree are folded.
"""

from typing import NamedTuple

from engine.base.plural import plural
from engine.base.viewdata.main_view import ChainBlock
from engine.base.viewdata.main_view.followed_fork import ChainWithFork, FollowedBranch
from widgets.agents.summary import side_tone
from widgets.kit.glyphs import OMITTED
from widgets.kit.sheet import Sheet
from widgets.kit.text import cells, clean, first_fitting, fit
from widgets.kit.viewport import CAUSE_INK, MAX_ZOOM, Hotspot, Picture, Viewport
from widgets.main_view.kinds.chain.columns import HeightColumn
from widgets.main_view.kinds.chain.followed_columns import FOLD_WIDTH, column_width, fit_columns
from widgets.main_view.kinds.chain.forks import REORG, marks_of, name_agents
from widgets.main_view.kinds.chain.labels import draw_separator, put_first_fitting
from widgets.main_view.kinds.chain.legend import FOLDED_BRANCH, by_label

_TILE_ROWS = 3
_MIN_HEIGHT = 2 * _TILE_ROWS + 2  # with a caption above each branch
FULL_HEIGHT = _MIN_HEIGHT + 2  # with the lower caption below its branch, and a header
_TILE_WIDTHS = (9, 7, 5)
_MIN_COLUMNS = 5  # that a tile size must allow, unless it is the smallest
_LABEL_WIDTH = 16  # after a branch
_DIVIDER_LABEL_WIDTH = 12
_LEFT_MARGIN = 1
_JUNCTION_WIDTH = 2
_UNPUBLISHED = ("private", "abandoned")


class _Plan(NamedTuple):
    """The width of a tile, the shared blocks to draw, and the columns of the branches."""

    tile_width: int
    trunk: list[ChainBlock]
    columns: list[HeightColumn]


def draw_followed_fork(chain: ChainWithFork, width: int, height: int, viewport: Viewport) -> Picture | None:
    """Draw the fork, or return None if it does not fit or the user is browsing other blocks of the tree."""
    if height < _MIN_HEIGHT or viewport.back or viewport.zoom != MAX_ZOOM:
        return None
    blocks = {block.id: block for block in chain.blocks}
    keys = [chain.fork.base, *[key for branch in chain.fork.branches for key in branch.blocks]]
    if not all(key in blocks for key in keys):
        return None
    plan = _plan(chain, blocks, width, viewport.selected)
    if plan is None:
        return None
    picture = _Painter(chain, blocks, plan, Sheet(width, min(height, FULL_HEIGHT)), viewport).paint()
    is_selection_shown = viewport.selected not in blocks or any(one.key == viewport.selected for one in picture.items)
    return picture if is_selection_shown else None


def _plan(chain: ChainWithFork, blocks: dict[str, ChainBlock], width: int, selected: str) -> _Plan | None:
    """Return the largest tiles that leave room for the tips, each branch's main payment and the selected block."""
    base, branches = blocks[chain.fork.base], chain.fork.branches
    marked = [payment.block for branch in branches for payment in branch.payments[:1]]
    others = [blocks[payment.block].height for branch in branches for payment in branch.payments[1:]]
    marked += [key for branch in branches for key in branch.blocks if key in (selected, branch.blocks[-1])]
    required = {blocks[key].height for key in marked if key in blocks}
    first, last = base.height + 1, max(required, default=base.height)
    for tile_width in _TILE_WIDTHS:
        pitch = tile_width + 1
        room = width - _LEFT_MARGIN - pitch - _JUNCTION_WIDTH - _LABEL_WIDTH
        if room < _MIN_COLUMNS * pitch and tile_width != _TILE_WIDTHS[-1]:
            continue
        trunk = [base]
        if base.parent in blocks and room >= (_MIN_COLUMNS + 2) * pitch:
            trunk.insert(0, blocks[base.parent])
            room -= pitch
        wanted = [*others, *range(first, min(last, first + room // pitch))]
        columns = fit_columns(first, required, wanted, pitch, room)
        if columns is not None:
            return _Plan(tile_width, trunk, columns)
    return None


class _Painter:
    """The state of drawing one fork."""

    def __init__(
        self, chain: ChainWithFork, blocks: dict[str, ChainBlock], plan: _Plan, sheet: Sheet, viewport: Viewport
    ) -> None:
        self.chain, self.blocks, self.plan, self.sheet, self.viewport = chain, blocks, plan, sheet, viewport
        self.pitch = plan.tile_width + 1
        self.middle = 1 + _TILE_ROWS + (sheet.height >= FULL_HEIGHT)
        """The row between the branches."""
        self.start = _LEFT_MARGIN + len(plan.trunk) * self.pitch + _JUNCTION_WIDTH
        """The x coordinate of the first column of the branches."""
        self.step_numbers = {cause.thing: number for number, cause in viewport.numbered}
        self.items: list[Hotspot] = []
        self.x_of: dict[str, int] = {}
        """The x coordinate of each drawn block, by id."""

    def paint(self) -> Picture:
        sheet, fork, middle = self.sheet, self.chain.fork, self.middle
        self._draw_trunk()
        for branch, top, colour in zip(fork.branches, (middle - _TILE_ROWS, middle + 1), self._colours(), strict=True):
            self._label_branch(branch, self._draw_branch(branch, top, colour), top, colour)
        self._draw_captions(fork.branches[0], middle - _TILE_ROWS - 1, "▼")
        below = middle + _TILE_ROWS + 1
        self._draw_captions(fork.branches[1], *((below, "▲") if below < sheet.height else (middle, "▼")))
        if fork.divider:
            used = len("".join(sheet.cells[middle]).rstrip())
            draw_separator(sheet, max(self.start, used + 1), middle, is_healed=fork.divider == "healed")
        self._mark_folded_branches()
        return Picture(sheet.lines(), self.items, has_older=self.plan.trunk[0].parent in self.blocks)

    def _colours(self) -> list[str]:
        """Return the colours of the branches: those of their sides, if they are on two sides of a partition."""
        labels = {agent: side.label for side in self.chain.sides for agent in side.agents}
        sides = [labels.get(agent) for branch in self.chain.fork.branches for agent in branch.agents[:1]]
        colours = [side_tone(side) for side in sides if side]
        return colours if len(set(colours)) == 2 else [side_tone("A"), side_tone("B")]

    def _draw_trunk(self) -> None:
        sheet, middle, trunk = self.sheet, self.middle, self.plan.trunk
        junction = self.start - _JUNCTION_WIDTH
        sheet.put(_LEFT_MARGIN, middle, "━" * (junction - _LEFT_MARGIN), "dim")
        if trunk[0].height:
            sheet.put(0, middle, OMITTED, "dim")
        for y, glyph in enumerate("┏┃┫┃┗", middle - 2):
            sheet.put(junction, y, glyph, "dim")
        for index, block in enumerate(trunk):
            self._draw_tile(block, _LEFT_MARGIN + index * self.pitch, middle - 1, None, "dim")

    def _draw_branch(self, branch: FollowedBranch, top: int, colour: str) -> int:
        """Draw the tiles, links and folds of `branch`, and return the x coordinate after them."""
        link = "┅" if branch.state in _UNPUBLISHED else "━"
        by_height = {self.blocks[key].height: self.blocks[key] for key in branch.blocks}
        x = self.start
        self.sheet.put(x - 1, top + 1, link, "dim")
        for column in self.plan.columns:
            if column.first not in by_height:
                break
            self.sheet.put(x - 1, top + 1, link, "dim")
            if column.folded_count:
                count = first_fitting([f"{OMITTED}{column.folded_count}"], FOLD_WIDTH - 1, OMITTED)
                self.sheet.put(x, top + 1, fit(count, FOLD_WIDTH - 1, "center"), "dim")
            else:
                self._draw_tile(by_height[column.first], x, top, branch, colour)
            x += column_width(column, self.pitch)
        return x

    def _draw_tile(self, block: ChainBlock, x: int, y: int, branch: FollowedBranch | None, colour: str) -> None:
        """Draw the height, the miner, and the payment or else the hash. A block that is not published is an outline."""
        width, state = self.plan.tile_width, branch.state if branch else "followed"
        payment = next((one for one in branch.payments if one.block == block.id), None) if branch else None
        inner = width - 2 * (state in _UNPUBLISHED)
        miner = first_fitting([clean(block.signs[0])], inner, by_label(clean(block.mark), inner))
        height = f"{REORG * (state == 'reverted')}#{block.height}"
        rows = [height, miner, payment.badge if payment else first_fitting([clean(block.label)], inner, "")]
        if state in _UNPUBLISHED:
            ink = colour if state == "private" else "dim"
            rows = [_in_border(text, border, width) for text, border in zip(rows, ("┌╌┐", "╎ ╎", "└╌┘"), strict=True)]
        else:
            ink = "bad/bad~4" if state == "reverted" else f"{colour}/reverse"
        step_number = self.step_numbers.get(block.id)
        if block.id == self.viewport.selected and not step_number:
            ink = "plain!/chosen~1"
            self.sheet.put(x - 1, y, "▐", "chosen!")
        for row, text in enumerate(rows, y):
            self.sheet.put(x, row, fit(text, width, "center"), ink)
            self.items.append(Hotspot(row, x, width, block.id))
        if payment:
            badge = fit(payment.badge, inner, "center")
            self.sheet.put(x + (width - inner) // 2, y + 2, badge, f"{payment.tone}!/reverse")
        if step_number:
            self.sheet.put(x - 1, y, str(step_number), CAUSE_INK)
        self.x_of[block.id] = x

    def _label_branch(self, branch: FollowedBranch, x: int, top: int, colour: str) -> None:
        """Say who mines on `branch`, and how many blocks it has since which one, and its work if that is given."""
        if branch.state == "followed":
            marks = marks_of(self.chain, branch.agents)
            titles = [name_agents(self.chain, marks), plural(len(marks), self.chain.role or "agent")]
            ink = f"{colour}!"
        else:
            titles, ink = [branch.state.upper()], {"private": f"{colour}!", "reverted": "bad!"}.get(branch.state, "dim")
        put_first_fitting(self.sheet, x + 1, top, titles, ink)
        put_first_fitting(self.sheet, x + 1, top + 1, [plural(len(branch.blocks), "block")], "plain!")
        since, work = f"since #{self.blocks[self.chain.fork.base].height}", f"work {branch.hashes:,}"
        if branch.hashes:
            texts = [f"{work} hashes {since}", f"{work} hashes", work, f"work {branch.hashes:.3g}"]
            put_first_fitting(self.sheet, x + 1, top + 2, texts, "plain!")
        else:
            put_first_fitting(self.sheet, x + 1, top + 2, [since], "dim")

    def _draw_captions(self, branch: FollowedBranch, y: int, pointer: str) -> None:
        """Describe each payment in the row `y`, after a pointer to its tile or else before it, if there is room."""
        sheet = self.sheet
        end = sheet.width - _DIVIDER_LABEL_WIDTH * (y == self.middle and bool(self.chain.fork.divider))
        for payment in branch.payments:
            if payment.block not in self.x_of:
                continue
            x = self.x_of[payment.block] + self.plan.tile_width // 2
            placements = []
            for text in map(clean, payment.texts):
                placements += [(x, f"{pointer} {text}"), (x - cells(text) - 1, f"{text} {pointer}")]
            for left, text in placements:
                if left + cells(text) < end and sheet.is_free(left - 1, y, cells(text) + 2):
                    sheet.put(left, y, text, f"{payment.tone}!")
                    break

    def _mark_folded_branches(self) -> None:
        """Mark the drawn blocks at which other branches start, and count the blocks of those in the header."""
        drawn = {key for branch in self.chain.fork.branches for key in branch.blocks}
        drawn.update([block.id for block in self.plan.trunk])
        others: set[str] = set()
        for block in self.chain.blocks:
            if block.id not in drawn and (block.parent in drawn or block.parent in others):
                others.add(block.id)
        parents = {self.blocks[key].parent for key in others}
        for item in self.items[1::_TILE_ROWS]:
            if item.key in parents:
                self.sheet.put(item.x + item.width, item.y, FOLDED_BRANCH, "dim")
        if self.sheet.height >= FULL_HEIGHT:
            entries = [f"{OMITTED} folded blocks"] * any(column.folded_count for column in self.plan.columns)
            if others:
                entries.append(f"{FOLDED_BRANCH} {plural(len(others), 'block')} on other branches")
            legend = "   ".join(entries)
            self.sheet.put(self.sheet.width - cells(legend), 0, legend, "dim")


def _in_border(text: str, border: str, width: int) -> str:
    """Centre `text` in one row of an outline, whose left, middle and right glyphs are `border`."""
    left, middle, right = tuple(border)
    return left + text.center(width - 2, middle) + right if cells(text) <= width - 2 else text
