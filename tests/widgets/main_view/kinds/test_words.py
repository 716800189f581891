"""Blocks of text."""

from engine.base.viewdata.main_view import Words
from tests.widgets.main_view.support import text_lines
from widgets.main_view.kinds import words


def test_lines_that_do_not_fit_are_counted() -> None:
    many = Words("title", tuple((f"line {n}", "plain") for n in range(9)))
    assert text_lines(words.draw(many, 20, 4)) == ["title", "line 0", "line 1", "⋯ 7 more"]
