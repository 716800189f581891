"""The text of the status line."""

from engine.base.viewdata.panes import Headline
from widgets.status.line import compose_headline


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
