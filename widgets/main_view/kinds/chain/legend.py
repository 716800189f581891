"""The glyphs of the block tree, and the header line that explains them."""

from collections.abc import Sequence

from engine.base.viewdata.main_view import BlockStatus, Chain, ChainBlock
from widgets.kit.glyphs import OMITTED
from widgets.kit.text import Line, clean, clip_clauses, first_fitting, format_count, line_cells
from widgets.main_view.kinds.chain.forks import REORG
from widgets.main_view.kinds.chain.geometry import LEFT_MARGIN, ChainGeometry

STATUS_GLYPHS: dict[BlockStatus, str] = {"canonical": "■", "stale": "░", "hidden": "▒", "invalid": "✕", "orphan": "◌"}
"""The edges of a tile that is on no agent's chain. At the smallest zoom, this glyph is the whole tile."""
_STATUS_NAMES: dict[BlockStatus, str] = {
    "stale": "stale",
    "hidden": "withheld",
    "invalid": "invalid",
    "orphan": "orphan",
}
TIP = "◀"
LAGGING_TIP = "▲"
CHECKPOINT = "◇"
JUSTIFIED = "◈"
FINALIZED = "◆"
FOLDED_BRANCH = "┯"


def checkpoint_mark(chain: Chain, block: ChainBlock) -> str:
    """Return the glyph of a finalized or justified checkpoint, or an empty string for any other block."""
    if not chain.checkpoint_every or block.height % chain.checkpoint_every:
        return ""
    if block.id in chain.finalised or (block.status == "canonical" and block.height <= chain.final):
        return FINALIZED
    return JUSTIFIED if block.id in chain.justified else ""


def by_label(number: str, width: int) -> str:
    """Return the longest text of at most `width` cells that names a block's miner by its `number`."""
    return first_fitting((f"by {number}", f"by{number}"), width, number)


def header_line(geometry: ChainGeometry, width: int, columns_back: int) -> Line:
    """Return the title and notices at the left, and as much of the legend as fits at the right."""
    chain = geometry.chain
    notices: Line = [(f"{clean(chain.title)}  ", "title!")] if chain.title else []
    if geometry.folded:
        notices.append((f"{FOLDED_BRANCH} {_folded_text(geometry)}  ", "dim"))
    if columns_back:
        notices.append((f"scrolled back {columns_back} column{'s' if columns_back > 1 else ''}  ", "accent"))
    if chain.hidden_note:
        note = clip_clauses(clean(chain.hidden_note), width - LEFT_MARGIN - line_cells(notices) - 2)
        notices.append((f"{STATUS_GLYPHS['hidden']} {note}  ", "warn"))
    entries = _legend_entries(geometry)
    margin = 0 if chain.title else LEFT_MARGIN
    room = width - line_cells(notices) - margin
    while entries and sum(map(line_cells, entries)) > room:
        entries.pop(0)  # the first entries are the easiest to guess
    padding = " " * (room - sum(map(line_cells, entries)))
    return [(" " * margin, "plain"), *notices, (padding, "plain"), *[piece for entry in entries for piece in entry]]


def _folded_text(geometry: ChainGeometry) -> str:
    """Count the blocks of the folded branches, as in `5 stale blocks folded`."""
    tree, folded = geometry.tree, geometry.folded
    kind = "stale block" if all(block.status == "stale" and not tree.is_live(block) for block in folded) else "block"
    return f"{format_count(len(folded))} {kind}{'s' * (len(folded) > 1)} folded"


def _maker_entry(chain: Chain, blocks: Sequence[ChainBlock], tile_width: int) -> Line:
    """Explain the text of a small tile, with the first miner of `blocks` as the example."""
    mark = clean(min([block.mark for block in blocks if block.mark], key=lambda mark: (len(mark), mark)))
    if not mark.isdecimal():
        return [(f" {mark} ", "dim!/reverse"), (f" = made by {mark}", "dim")]
    return [(by_label(mark, tile_width), "dim!/reverse"), (f" = made by {chain.role or 'agent'} {mark}", "dim")]


def _legend_entries(geometry: ChainGeometry) -> list[Line]:
    """Return an entry for each kind of mark that is drawn."""
    chain = geometry.chain
    tree = geometry.tree
    drawn = [tree.blocks[key] for key in geometry.places if key not in tree.reverted]
    present = {block.status for block in drawn if not tree.is_live(block)}
    entries: list[Line] = [[(TIP, "title!"), (" tip", "dim")]]
    if geometry.tile.width == 1:
        entries.append([(f"   {STATUS_GLYPHS['canonical']} block", "dim")])
    elif not geometry.tile.has_name and any(block.mark for block in drawn):
        entries.append([("   ", "plain"), *_maker_entry(chain, drawn, geometry.tile.width)])
    if any(geometry.columns[index].folded_count for index in geometry.column_x):
        entries.append([(f"   {OMITTED} hidden blocks", "dim")])
    for status, name in _STATUS_NAMES.items():
        if status in present:
            entries.append([(f"   {STATUS_GLYPHS[status]} {name}", "dim")])
    if len(drawn) < len(geometry.places):
        entries.append([(f"   {REORG}", "bad!"), (" reverted", "dim")])
    if chain.checkpoint_every:
        entries.append([(f"   {CHECKPOINT} checkpoint", "dim")])
        entries.append([(f"   {JUSTIFIED}", "accent"), (" justified", "dim")])
        entries.append([(f"   {FINALIZED}", "good"), (f" final up to {chain.final}", "dim")])
    elif chain.final >= 0:
        entries.append([(f"   ═ final up to {chain.final}", "dim")])
    return entries
