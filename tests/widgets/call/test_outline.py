"""A call is shown as indented, foldable JSON."""

import json

from engine.base.viewdata.main_view import CallMessage, CallRow
from widgets.call.comparison import comparison
from widgets.call.copying import copied_text
from widgets.call.json_lines import Folds
from widgets.call.outline import outline
from widgets.kit.text import line_cells


def call(body, **fields):
    return CallRow("a", 0, 5000, "agent", "search", messages=(CallMessage("Reply", 5000, json.dumps(body), **fields),))


def text_of(line):
    return "".join(text for text, _ in line.pieces)


def test_json_inside_strings_is_expanded_at_every_level():
    row = call({"text": json.dumps({"inner": json.dumps({"city": "Oslo", "days": 3})})}, headers={":status": "429"})
    lines = {text_of(line): line.depth for line in outline(row, Folds(), 80)}
    assert lines['"city": "Oslo",'] == 4 and "Reply  +5ms  HTTP 429 Too Many Requests" in lines


def test_a_folded_value_is_one_line():
    folds = Folds()
    folds.toggled[0, "body"] = False
    assert text_of(list(outline(call({"a": 1, "b": 2}), folds, 80))[-1]) == "{…}  2 members  a=1 b=2"


def test_a_long_text_is_wrapped_without_loss():
    text = "日本語 and words " * 40
    lines = [line for line in outline(call({"text": text}), Folds(), 40) if text_of(line).startswith("│ ")]
    assert "".join(text_of(line)[2:] for line in lines) == text
    assert max(line_cells(line.pieces) for line in lines) <= 40


def test_a_copied_body_is_the_same_json_without_control_characters():
    body = {"text": "\x1b]0;x\x07\x9b\u202e", "inner": '{"a": 1}'}
    copied = copied_text(call(body).messages[0])
    assert json.loads(copied) == body and copied.replace("\n", "").isprintable()


def test_a_comparison_marks_only_the_lines_that_differ():
    lines = list(comparison(call({"a": 1, "b": 2}), call({"a": 1, "b": 3}), 80))[2:]
    assert [(sign, text_of(line)) for sign, line in lines if sign != " "] == [("-", '"b": 2'), ("+", '"b": 3')]
