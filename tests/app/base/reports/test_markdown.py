"""Escaping of users' text in Markdown."""

import pytest
from markdown_it import MarkdownIt

from app.base.reports.markdown import code_span, escape_markdown

TEXTS = ["<img src=x>", "[a](http://b)", "*a* _b_ `c`", "# a #", "1. a", "- a", "> a", "a &amp; b", "a\\", "snake_case"]


@pytest.mark.parametrize("text", TEXTS)
def test_escaped_text_renders_as_written(text):
    opening, inline, _ = MarkdownIt().parse(escape_markdown(text))
    assert opening.type == "paragraph_open"
    assert [(token.type, token.content) for token in inline.children] == [("text", text)]


@pytest.mark.parametrize("text", TEXTS)
def test_a_code_span_renders_as_written(text):
    [token] = MarkdownIt().parse(code_span(text))[1].children
    assert (token.type, token.content) == ("code_inline", text)
