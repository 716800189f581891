"""The fields of a message that the `edit` command can change."""

from dataclasses import dataclass
from typing import NamedTuple

import pytest

from engine.declarations.envelope import Envelope
from engine.runtime.execution.message_edits import edit_message, editable_fields
from swarmscope import CommandError, Message


class Vote(Message):
    ballot: tuple[int, int]
    signature: bytes = b"signed"


class Point(NamedTuple):
    x: int


@dataclass
class Row:
    key: str


@pytest.mark.parametrize(
    ("message", "fields"),
    [
        (Vote((1, 2)), {"ballot": (1, 2)}),
        (Envelope("request", Point(1), 7), {"x": 1}),
        (Row("a"), {"key": "a"}),
        (("get", [b"key"], None), {"0": "get", "2": None}),
        ({"by_name": {"a": 1.5}, "by_id": {0: 1.5}, 3: 4}, {"by_name": {"a": 1.5}}),
        ("hello", {"value": "hello"}),
    ],
)
def test_only_plain_fields_are_editable_and_an_edit_accepts_them(message, fields):
    assert editable_fields(message) == fields
    assert edit_message(message, fields) == message


def test_an_acknowledgement_has_no_editable_field():
    assert editable_fields(Envelope("ack", None, 7)) == {}


def test_a_tuple_of_the_wrong_length_is_refused():
    with pytest.raises(CommandError, match="expected 2 values, got 3"):
        edit_message(Vote((1, 2)), {"ballot": [1, 2, 3]})
