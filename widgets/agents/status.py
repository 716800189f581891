"""An agent's faults and state in words, for the table and the grid of the Agents pane."""

from msgspec.structs import replace

from engine.base.tone import Health, Tone
from engine.base.viewdata.note_glyphs import GLYPHS
from engine.base.viewdata.panes import CUT_OFF, AgentRow, Concern
from widgets.kit.glyphs import DIFFERS, HEALTH, HEALTH_TONE
from widgets.kit.palette import text_ink
from widgets.kit.text import Line, cells, clean, first_fitting, fit_line

FAULTS = {
    Health.CRASHED: "crashed",
    Health.FAILED: "failed",
    Health.BYZANTINE: "Byzantine",
    Health.FROZEN: "frozen",
    Health.SLOW: "slow",
}
"""The word for each faulty health, the most severe first."""
MARKS = {GLYPHS["link"][0]: "bad link", GLYPHS["clock"][0]: "skewed"}
"""The word for each glyph in `AgentsView.marks`."""
ACTIVITY_INKS: dict[int, str] = {
    Concern.NONE: "plain",
    Concern.WAITS: "warn",
    Concern.DIFFERS: "warn!",
    Concern.FAULTY: "plain",
}


def status_forms(row: AgentRow, marks: str = "") -> list[Line]:
    """Return the agent's status at several lengths, longest first. A fault is kept longer than the state."""
    faults = [(glyph, MARKS[glyph], "warn") for glyph in marks]
    state, state_ink = clean(row.state), text_ink(row.tone)
    if row.health in FAULTS and not (DIFFERS in state and row.health in state):  # a comparison names it already
        faults.insert(0, (HEALTH[row.health], FAULTS[row.health], HEALTH_TONE[row.health]))
    if not faults:
        return [[(state, state_ink) if row.health is Health.UP else (state or row.health, HEALTH_TONE[row.health])]]
    whole: Line = [(f"{glyph} {word}", ink) for glyph, word, ink in faults]
    if state and state != row.health:
        whole.append((state, state_ink))
    first, *others = whole
    _, word, ink = faults[0]
    return [[first, *[(f", {text}", name) for text, name in others]], [first], [(word, ink)]]


def draw_status(
    row: AgentRow, marks: str, value: str, width: int, *, is_value_first: bool, describes_fault: bool = False
) -> Line:
    """Return the agent's status at the left of `width` cells, and the `value` of its pinned columns at the right.

    With `is_value_first`, the value replaces the state of an agent, unless that has a fault or a bad state.
    A value that `describes_fault`, such as `declared dead`, replaces the fault's word if not both fit.
    """
    forms = status_forms(row, marks)
    is_notable = row.health in FAULTS or bool(marks) or row.tone == "bad"
    ink = "dim" if row.health in (Health.CRASHED, Health.FAILED, Health.FROZEN) else "plain"
    if value and is_value_first and not is_notable:
        return fit_line([(value, ink)], width)
    if value:
        room = width - cells(value) - 1
        form = first_fitting(forms, room, [])
        if form or (not is_notable and room > 0):
            return [*fit_line(form or forms[0], room), (f" {value}", ink)]
        if describes_fault and row.health in FAULTS and room > 0:
            return fit_line([(f"{HEALTH[row.health]} {value}", HEALTH_TONE[row.health])], width)
    return fit_line(first_fitting(forms, width, forms[-1]), width)


def draw_activity(row: AgentRow, marks: str, width: int) -> Line:
    """Return the agent's faults and the longest of its wordings that fits with them, in `width` cells.

    If both do not fit, an agent that differs from its peers keeps the text, and only the glyph of its fault.
    """
    if not row.wordings:
        return draw_status(row, marks, "", width, is_value_first=False)
    ink = ACTIVITY_INKS[row.concern]
    if row.health not in FAULTS and not marks:
        return fit_line([(first_fitting(row.wordings, width, min(row.wordings, key=len)), ink)], width)
    faults = status_forms(replace(row, state=""), marks)
    forms = [[*faults[0], (f", {text}", ink)] for text in row.wordings]
    if row.concern == Concern.DIFFERS:
        glyph = HEALTH[row.health] if row.health in FAULTS else marks[0]
        _, fault_ink = faults[0][0]
        forms += [[(f"{glyph} {text}", fault_ink)] for text in row.wordings]
    return fit_line(first_fitting([*forms, *faults], width, faults[-1]), width)


def with_category(row: AgentRow) -> AgentRow:
    """Return `row` as a summary or a legend counts it: by the last of its wordings."""
    if not row.wordings:
        return row
    tone: Tone = "bad" if row.wordings[-1] == CUT_OFF else "warn" if row.concern else "plain"
    return replace(row, state=row.wordings[-1], category="", tone=tone)
