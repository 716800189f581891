"""Side labels and the summary of hidden agents, for the table and the grid of the Agents pane."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import product

from engine.base.tone import Health
from engine.base.viewdata.panes import AgentRow
from widgets.kit.glyphs import HEALTH, HEALTH_TONE
from widgets.kit.text import Line, clean, format_count, line_cells

SIDE_TONES = ("warn", "blue", "violet", "rose")
SEVERITY = (Health.CRASHED, Health.FAILED, Health.BYZANTINE, Health.FROZEN, Health.SLOW)
MAX_NAMED = 3  # faulty agents of one kind, or sides


def side_badge(side: str, width: int) -> tuple[str, str]:
    """Return a side's label, filled with that side's colour, in `width` cells. No side gives blanks."""
    if not side:
        return " " * width, "plain"
    return side.ljust(width), f"{SIDE_TONES[(ord(side[-1]) - ord('A')) % len(SIDE_TONES)]}!/reverse"


def summarize(hidden: Sequence[AgentRow], sides: Mapping[int, str], width: int) -> Line:
    """Return a line that counts the `hidden` agents and lists their faults and partition sides.

    The line is shortened to fit `width` cells. Faults are removed last.
    """
    not_up = [row for row in hidden if row.health is not Health.UP]
    faulty = {health: rows for health in SEVERITY if (rows := [row for row in not_up if row.health == health])}
    labels = sorted({sides[row.id] for row in hidden if row.id in sides}) if sides else []
    badges: Line = [piece for label in labels[:MAX_NAMED] for piece in ((" ", "plain"), side_badge(label, len(label)))]
    if len(labels) > MAX_NAMED:
        badges.append(("…", "dim"))
    more = f" +{format_count(len(hidden))}"
    prefixes = [f"{more} more", more] if not_up else [f"{more} more running", f"{more} up"]
    for fault_form, shown_badges, prefix in product(("names", "words", "counts"), (badges, []), prefixes):
        faults = [_describe_fault(health, rows, fault_form) for health, rows in faulty.items()]
        line: Line = [(prefix, "dim"), *shown_badges, *faults]
        if line_cells(line) <= width:
            break
    return line


def _describe_fault(health: Health, rows: Sequence[AgentRow], form: str) -> tuple[str, str]:
    """Return the text and ink for the agents with one kind of fault. `form` is "names", "words" or "counts"."""
    if form == "counts":
        text = format_count(len(rows))
    elif form == "names" and len(rows) <= MAX_NAMED:
        text = " " + ", ".join([clean(row.name) for row in rows])
    else:
        text = f" {format_count(len(rows))} {'Byzantine' if health == Health.BYZANTINE else health}"
    return f" {HEALTH[health]}{text}", f"{HEALTH_TONE[health]}!"
