"""The text of the status line."""

import pytest

from engine.base.viewdata.panes import ActiveFault, Headline
from engine.base.viewdata.story_lines import StoryHeadline
from engine.declarations.stories import MAX_BRIEF_CELLS
from widgets.status.line import compose_headline
from widgets.status.story import compose_story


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


@pytest.mark.parametrize(
    ("faults", "length", "badges"),
    [
        ([CRASH], 60, " ✕ r0 crashed "),
        ([CRASH], 71, " ✕ "),
        ([CRASH, LOSS], 66, " ✕   ≈ "),
        ([CRASH, LOSS], MAX_BRIEF_CELLS, "✕≈"),
    ],
)
def test_a_stop_in_80_columns_is_whole_and_keeps_a_badge_for_each_fault(faults, length, badges):
    text = f"2/5 {'x' * length}"
    [line] = compose_story(faults, StoryHeadline((text, "2/5 x"), label="2/5", time=0), [], 80, 1)
    assert "".join(text for text, _ in line) == f"{badges} {text}"
