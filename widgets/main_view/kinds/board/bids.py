"""Draw the bids for a task as bars, followed by the refusals."""

import math
from typing import NamedTuple

from engine.base.tone import Tone
from engine.base.viewdata.main_view import BidStatus, BoardBid, BoardTask
from widgets.kit.glyphs import BAR_FILLED, OMITTED, YES
from widgets.kit.text import Line, cells, clean, clip, fit, fit_line, format_count, line_cells
from widgets.main_view.shared.meter import bar

MAX_NAME_WIDTH = 12
BID_BAR_WIDTH = 24  # unless the column is very wide
_INDENT = "    "
_STATUS_LABELS: dict[BidStatus, tuple[str, Tone]] = {
    "open": ("", "plain"),
    "best": ("best", "accent"),
    "won": (f"won {YES}", "good"),
    "lost": ("lost", "dim"),
    "refused": ("refused", "dim"),
    "late": ("late", "warn"),
}


class _BidRow(NamedTuple):
    """A bid, or all refusals that have the same reason."""

    indexes: tuple[int, ...]  # into the task's bids
    is_refusal: bool


def agent_label(agent: int, name: str) -> tuple[str, str]:
    """Return the (text, ink) of an agent's name. A negative id means that the agent is unknown."""
    return clean(name) or ("unknown" if agent < 0 else f"agent {agent}"), "plain"


def draw_bids(task: BoardTask, unit: str, width: int, height: int, max_bar_width: int) -> list[Line]:
    """Draw the bids in at most `height` lines. If some do not fit, keep the leading bid and count the hidden ones."""
    rows = _bid_rows(task)
    if height < 1 or not rows:
        return []
    shown = rows
    if len(rows) > height:
        ranked = sorted(rows, key=lambda row: task.bids[row.indexes[0]].status not in ("best", "won"))
        selected = set(ranked[: max(1, height - 1)])
        shown = [row for row in rows if row in selected]
    hidden = [task.bids[index] for row in rows if row not in shown for index in row.indexes]
    summary = _hidden_summary(hidden) if hidden else ""
    is_summary_inline = bool(hidden) and height == 1
    if is_summary_inline:
        if width < 56:
            summary = f"{OMITTED} {format_count(len(hidden))} more"
        width -= cells(summary) + 2
    amounts = format_amounts(task, unit)
    offer_indexes = [row.indexes[0] for row in shown if not row.is_refusal]
    offers = [task.bids[index] for index in offer_indexes]
    name_width = min(MAX_NAME_WIDTH, max((cells(clean(bid.name)) for bid in offers), default=0))
    amount_width = max((len(amounts[index]) for index in offer_indexes), default=0)
    status_width = max((len(_STATUS_LABELS[bid.status][0]) for bid in offers), default=0)
    remark_width = min(30, max((cells(clean(bid.text)) + 2 for bid in offers if bid.text), default=0))
    free = width - len(_INDENT) - name_width - 2 - amount_width - (2 + status_width if status_width else 0)
    bar_width = max(0, min(free, 6), min(free - remark_width, max_bar_width))
    scale = max((_magnitude(bid.amount) for bid in task.bids), default=0.0)
    lines: list[Line] = []
    for row in shown:
        bids = [task.bids[index] for index in row.indexes]
        if row.is_refusal:
            lines.append(_refusal_line(bids, width))
        else:
            lines.append(_bid_line(bids[0], amounts[row.indexes[0]].rjust(amount_width), name_width, bar_width, scale))
    if is_summary_inline:
        return [[*fit_line(lines[0], max(0, width)), (f"  {summary}", "dim")]]
    return [*lines, [(_INDENT, "plain"), (summary, "dim")]] if hidden else lines


def _bid_rows(task: BoardTask) -> list[_BidRow]:
    """Return the bids in their order, followed by the refusals grouped by reason."""
    offers: list[_BidRow] = []
    refusals: dict[str, list[int]] = {}
    for index, bid in enumerate(task.bids):
        if bid.status == "refused":
            refusals.setdefault(bid.text, []).append(index)
        else:
            offers.append(_BidRow((index,), is_refusal=False))
    return offers + [_BidRow(tuple(indexes), is_refusal=True) for indexes in refusals.values()]


def _bid_line(bid: BoardBid, amount: str, name_width: int, bar_width: int, scale: float) -> Line:
    """Draw one bid. An amount of `scale` fills the bar."""
    status, tone = _STATUS_LABELS[bid.status]
    colour = agent_label(bid.bidder, bid.name)[1]
    is_faded = bid.status in ("lost", "late")
    line: Line = [(_INDENT, "plain"), (fit(clean(bid.name), name_width) + " ", colour)]
    if bar_width >= 3:
        full, empty = bar(_magnitude(bid.amount) / scale if scale else 0.0, bar_width, BAR_FILLED, " ")
        line += [(full, "faint" if is_faded else colour), (empty + " ", "plain")]
    line.append((amount, "dim" if is_faded else "plain"))
    if status:
        line.append((f"  {status}", tone))
    if bid.text:
        line.append((f"  {clean(bid.text)}", "dim"))
    return line


def _refusal_line(bids: list[BoardBid], width: int) -> Line:
    """Draw refusals that share a reason. Name as many agents as leave up to half of the line for the reason."""
    reason = f" refused: {clean(bids[0].text)}" if bids[0].text else " refused"
    room = max(12, width - len(_INDENT) - min(cells(reason), width // 2))
    line: Line = [(_INDENT, "plain")]
    for index, bid in enumerate(bids):
        is_last = index + 1 == len(bids)
        rest = f"{OMITTED} {format_count(len(bids) - index)} more"
        name, colour = agent_label(bid.bidder, bid.name)
        name = clip(name, MAX_NAME_WIDTH) + ("" if is_last else " ")
        if index and line_cells(line) - len(_INDENT) + cells(name) + (0 if is_last else cells(rest)) > room:
            line.append((rest, "dim"))
            break
        line.append((name, colour))
    return [*line, (reason, "dim")]


def _hidden_summary(bids: list[BoardBid]) -> str:
    """Count the offers and the refusals among the hidden `bids`."""
    refused = sum(bid.status == "refused" for bid in bids)
    offers = len(bids) - refused
    parts = []
    if offers:
        parts.append(f"{format_count(offers)} more {'bid' if offers == 1 else 'bids'}")
    if refused:
        parts.append(f"{format_count(refused)} refused")
    return f"{OMITTED} {', '.join(parts)}"


def _magnitude(amount: float | None) -> float:
    """Return the absolute value of `amount`, or 0 if it is missing or not finite."""
    return abs(amount) if amount is not None and math.isfinite(amount) else 0.0


def format_amounts(task: BoardTask, unit: str) -> list[str]:
    """Format the amount of each bid with the fewest decimals, up to two, that show all of them exactly."""
    finite = [bid.amount for bid in task.bids if bid.amount is not None and math.isfinite(bid.amount)]
    largest = max((abs(amount) for amount in finite), default=0.0)
    places = 0
    while largest < 1e4 and places < 2 and any(abs(amount - round(amount, places)) >= 1e-9 for amount in finite):
        places += 1
    suffix = f" {clean(unit)}" if unit and cells(clean(unit)) <= 2 else ""
    texts: list[str] = []
    for bid in task.bids:
        if bid.amount is None:
            texts.append("–")
        elif math.isnan(bid.amount):
            texts.append("?")
        elif math.isinf(bid.amount):
            texts.append("∞" if bid.amount > 0 else "-∞")
        elif largest >= 1e7 or (0 < largest < 0.01):
            texts.append(f"{bid.amount:.3g}")
        else:
            texts.append(f"{bid.amount:,.{places}f}{suffix}")
    return texts
