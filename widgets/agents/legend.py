"""The glyphs of the agents' grid, and the legend that explains them."""

from collections import Counter
from collections.abc import Sequence

from engine.base.tone import Health
from engine.base.viewdata.panes import AgentRow
from widgets.agents.status import FAULTS
from widgets.agents.summary import MAX_NAMED
from widgets.kit.glyphs import HEALTH, HEALTH_TONE, NODE
from widgets.kit.text import Line, clean, line_cells

OTHER = ("·", "dim")
"""The glyph and ink of an agent whose own glyph has no room in the legend."""
CRASHED = (HEALTH[Health.CRASHED], f"{HEALTH_TONE[Health.CRASHED]}!")  # clear without a legend
MAX_STATES = 2  # for one glyph


def agent_glyph(row: AgentRow) -> tuple[str, str]:
    """Return the glyph and ink of an agent: those of its fault, or else those of its state."""
    if row.health == Health.UP:
        return NODE[row.tone], row.tone
    return HEALTH[row.health], f"{HEALTH_TONE[row.health]}!"


def draw_legend(rows: Sequence[AgentRow], width: int, height: int) -> tuple[list[Line], set[tuple[str, str]]]:
    """Return a legend of at most `height` lines, and the glyphs that may be drawn with it, each with its ink."""
    entries = list(_entries(rows).items())
    needed = [entry for entry in entries if entry[0] != CRASHED]
    shorter = [[*needed[:count], (OTHER, "other")] for count in reversed(range(len(needed)))]
    names = _names_of_faulty(rows)
    named = [(glyph, f"{meaning}: {names[glyph]}" if glyph in names else meaning) for glyph, meaning in entries]
    brief = [(glyph, names.get(glyph, meaning) if glyph == CRASHED else meaning) for glyph, meaning in entries]
    for listed in (named, brief, entries, needed, *shorter):
        lines = _wrap(listed, width)
        if len(lines) <= height and all(line_cells(line) <= width for line in lines):
            return lines, {CRASHED, *dict(listed)}
    return [], {CRASHED}


def _names_of_faulty(rows: Sequence[AgentRow]) -> dict[tuple[str, str], str]:
    """Return the names of the agents with each fault that only a few have, by its glyph."""
    names: dict[tuple[str, str], list[str]] = {}
    for row in [row for row in rows if row.health is not Health.UP and row.health in FAULTS]:
        names.setdefault(agent_glyph(row), []).append(row.name)
    return {glyph: clean(", ".join(few)) for glyph, few in names.items() if len(few) <= MAX_NAMED}


def _entries(rows: Sequence[AgentRow]) -> dict[tuple[str, str], str]:
    """Return the meaning of each glyph, those of faults first. The order does not depend on the numbers of agents."""
    counts = Counter([(row.health, row.tone, row.category or row.state) for row in rows])
    order = [*FAULTS, *[health for health in Health if health not in FAULTS]]
    meanings: dict[tuple[str, str], Counter[str]] = {}
    for health, tone, category in sorted(counts, key=lambda kind: (order.index(kind[0]), kind[1])):
        meaning = clean(category) if health == Health.UP else FAULTS.get(health)
        glyph = agent_glyph(AgentRow(0, "", "", health, category, tone=tone))
        meanings.setdefault(glyph, Counter())[meaning or health] += counts[health, tone, category]
    return {
        glyph: " or ".join(sorted(words)) if len(words) <= MAX_STATES else f"{words.most_common(1)[0][0]} etc."
        for glyph, words in meanings.items()
    }


def _wrap(entries: Sequence[tuple[tuple[str, str], str]], width: int) -> list[Line]:
    lines: list[Line] = []
    for (glyph, ink), meaning in entries:
        entry: Line = [(f" {glyph} ", ink), (meaning, "dim")]
        line = next((line for line in lines if line_cells(line) + 1 + line_cells(entry) <= width), None)
        if line is None:
            lines.append(entry)
        else:
            line += [(" ", "dim"), *entry]
    return lines
