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
