"""The text of the status line."""

import pytest

from app.ui.guides.response_check import MAX_LINE_CELLS
from engine.base.viewdata.panes import ActiveFault, Headline
from engine.base.viewdata.status_text import RoutineHeadline, StatusText
from engine.base.viewdata.story_lines import StoryHeadline
from engine.declarations.stories import MAX_BRIEF_CELLS
from widgets.status.line import compose_headline, compose_rows


def shown(text, width):
    return compose_headline(Headline((text,), "warn", 50), "", "", width)[0][0].strip()


def test_a_long_sentence_is_cut_at_a_clause_but_not_after_a_label():
    sentence = "node-1 sends conflicting messages: one to each half of the backups"
    assert shown(sentence, 45) == "node-1 sends conflicting messages"
    assert shown(f"PBFT: {sentence}", 45) == "PBFT: node-1 sends conflicting messages"
    assert shown(f"PBFT: {sentence}", 34) == "PBFT: node-1 sends …"


def test_a_narrow_line_shortens_a_past_event_and_keeps_its_time():
    event = Headline(("The coordinator is saturated: 22 tasks queued",), "bad", time=20_000_000)
    lines = ["".join(text for text, _ in compose_headline(event, "", "", width)) for width in (60, 45, 32, 16)]
    assert lines == [
        "  The coordinator is saturated: 22 tasks queued (at 20.0s)",
        "  The coordinator is saturated (at 20.0s)",
        "  The coordinator … (at 20.0s)",
        "",
    ]


CRASH = ActiveFault("crashed", "✕ 1 crashed", "1 crashed", "✕ 1", "bad", named="✕ r0 crashed")
LOSS = ActiveFault("loss", "≈ loss 25%", "loss", "≈ loss", "warn")


NO_LEADER = Headline(("No leader",), "warn")
TOTALS = Headline(("7 requests answered so far",), "dim", rank=0)


def rows(texts, width, height, *, live=NO_LEADER, is_stop_bold=True, faults=(CRASH,)):
    """Return the rows of the status line, with each bold sentence between asterisks."""
    stop = StoryHeadline(tuple(f"2/… {text}" for text in texts), label="2/…", time=12_340_000)
    lines = compose_rows(faults, StatusText(live, stop, is_stop_bold), ("", ""), [], width, height)
    return ["".join(f"*{text.strip()}*" if ink == "title" else text for text, ink in line) for line in lines]


@pytest.mark.parametrize(
    ("faults", "length", "start"),
    [
        ((CRASH,), 48, " ✕ r0 crashed  2/… at 12.34 s  "),
        ((CRASH, LOSS), 56, " ✕   ≈  2/… at 12.34 s  "),
        ((CRASH,), MAX_BRIEF_CELLS, "✕ 2/… at 12.34 s  "),
        ((CRASH, LOSS), MAX_LINE_CELLS, "✕≈ 2/… "),
    ],
)
def test_a_stop_in_80_columns_is_whole_and_keeps_a_badge_for_each_fault(faults, length, start):
    assert rows(["x" * length, "x"], 80, 1, faults=faults) == [f"{start}*{'x' * length}*"]


def test_two_rows_have_the_live_state_above_the_stop_and_one_of_them_is_bold():
    assert rows(["s4 won."], 120, 2) == [" ✕ r0 crashed   No leader", " 2/… at 12.34 s  *s4 won.*"]
    assert rows(["s4 won."], 120, 2, is_stop_bold=False) == [" ✕ r0 crashed *No leader*", " 2/… at 12.34 s  s4 won."]


def test_one_row_has_the_live_state_once_the_run_has_left_the_stop():
    assert rows(["s4 won."], 80, 1, is_stop_bold=False) == [" ✕ r0 crashed *No leader*"]


def test_a_long_stop_takes_both_rows_only_from_a_routine_live_state():
    texts = ["word " * 29 + "end.", "Brief."]
    assert rows(texts, 120, 2) == [" ✕ r0 crashed   No leader", " 2/… at 12.34 s  *Brief.*"]
    first, second = rows(texts, 120, 2, live=TOTALS)
    assert first.startswith(" ✕ r0 crashed  2/… at 12.34 s  *word ") and second.endswith(" end.*")


def test_a_stop_that_the_run_has_left_keeps_its_time_unless_that_would_cut_its_brief_form():
    assert rows(["x" * 70, "Brief."], 80, 2, is_stop_bold=False)[1] == " 2/… at 12.34 s  Brief."
    assert rows(["x" * 70], 80, 2, is_stop_bold=False)[1] == f" 2/… {'x' * 70}"


def test_a_single_row_keeps_the_stop_while_the_live_state_only_counts_the_work():
    routine = RoutineHeadline(("5 requests answered so far",), "dim", rank=0)
    assert rows(["r1 took over."], 80, 1, live=routine, is_stop_bold=False) == ["✕ 2/… at 12.34 s  r1 took over."]
    assert "r1 took over" not in rows(["r1 took over."], 80, 1, is_stop_bold=False)[0]
