"""Side labels and the summary of hidden agents, for the table and the grid of the Agents pane."""

from collections import Counter
from collections.abc import Mapping, Sequence
from itertools import product

from engine.base.tone import Health
from engine.base.viewdata.panes import AgentRow
from widgets.agents.status import FAULTS
from widgets.kit.glyphs import HEALTH, HEALTH_TONE
from widgets.kit.text import Line, append_fitting, clean, format_count, line_cells

SIDE_TONES = ("blue", "violet", "rose", "warn")
MAX_NAMED = 3  # faulty agents of one kind


def side_tone(side: str) -> str:
    """Return the colour of the side with this label."""
    return SIDE_TONES[(ord(side[-1]) - ord("A")) % len(SIDE_TONES)]


def side_badge(side: str, width: int) -> tuple[str, str]:
    """Return a side's label in that side's colour, in `width` cells. No side gives blanks."""
    return side.ljust(width), f"{side_tone(side)}!" if side else "plain"


def side_legend(sides: Mapping[int, str]) -> tuple[str, ...]:
    """Return what the side labels mean, at two lengths, or nothing without a partition."""
    labels = sorted(set(sides.values()), key=lambda label: (len(label), label))
    if not labels:
        return ()
    if len(labels) <= 2:
        return f"sides {' and '.join(labels)}", f"side {'/'.join(labels)}"
    return f"sides {labels[0]} to {labels[-1]}", f"side {labels[0]}-{labels[-1]}"


def summarize(hidden: Sequence[AgentRow], sides: Mapping[int, str], width: int) -> Line:
    """Return a line that counts the `hidden` agents, and lists their faults and then their notable states.

    It names their side of a partition if they share one. The line is shortened to fit `width` cells, and the most
    severe fault is removed last.
    """
    not_up = [row for row in hidden if row.health is not Health.UP]
    faulty = {health: rows for health in FAULTS if (rows := [row for row in not_up if row.health == health])}
    more = f" +{format_count(len(hidden))}"
    labels = {sides.get(row.id, "") for row in hidden}
    shared_side: list[Line] = [[(f", side {label}", "dim")] for label in labels if label and len(labels) == 1]
    for with_names, start in product((True, False), (f"{more} more", more)):
        faults = [_describe_fault(health, rows, with_names=with_names) for health, rows in faulty.items()]
        if line_cells(line := [(start, "dim"), *faults]) <= width:
            return append_fitting(line, [*_count_states(hidden), *shared_side], width)
    return append_fitting([(more, "dim"), *faults[:1]], [[fault] for fault in faults[1:]], width)


def _describe_fault(health: Health, rows: Sequence[AgentRow], *, with_names: bool) -> tuple[str, str]:
    """Return the text and ink for the agents with one kind of fault."""
    ink = f"{HEALTH_TONE[health]}!"
    if not with_names or len(rows) > MAX_NAMED:
        return f", {format_count(len(rows))} {FAULTS[health]}", ink
    names = ", ".join([clean(row.name) for row in rows])
    return f" {HEALTH[health]} {names}" if health == Health.CRASHED else f", {names} {FAULTS[health]}", ink


def _count_states(rows: Sequence[AgentRow]) -> list[Line]:
    """Return how many agents have each state that is a warning, and the state that most of them have.

    A state with a number in it, such as `runs t14`, is not listed, but `busy, 1 queued` counts towards `busy`.
    """
    states = {row.state for row in rows}
    counts = Counter(
        (row.category if row.category and row.category in states else row.state, row.tone in ("warn", "bad"))
        for row in rows
        if row.health is Health.UP
    )
    listed = [
        (not is_warning, -count, clean(state))
        for (state, is_warning), count in counts.items()
        if (is_warning or 2 * count > len(rows)) and state.replace(" ", "").replace("-", "").isalpha()
    ]
    return [
        [(f" {state}" if -count == len(rows) else f", {format_count(-count)} {state}", "dim")]
        for _, count, state in sorted(listed)
    ]
