"""The kinds and the short descriptions of messages."""

from types import SimpleNamespace

import pytest

from engine.declarations.describe import help_of, kind_of, summary_of
from engine.declarations.envelope import Envelope


@pytest.mark.parametrize(("purpose", "kind"), [("request", "vote"), ("flood", "vote"), ("reply", "reply vote")])
def test_an_envelope_has_the_kind_of_its_body_and_a_reply_says_so(purpose, kind):
    assert kind_of(Envelope(purpose, ("vote", 1))) == kind


@pytest.mark.parametrize(
    ("doc", "text"),
    [("The first\n    one.\n\nMore.", "the first one"), ("PBFT views.", "PBFT views"), (None, "")],
)
def test_help_is_the_first_paragraph_and_only_a_name_keeps_its_capital(doc, text):
    assert help_of(SimpleNamespace(__doc__=doc)) == text


def test_a_summary_is_one_line_within_its_limit():
    summary = summary_of("a\nb" + "c" * 20, limit=10)
    assert summary.startswith("a bc") and len(summary) <= 10
