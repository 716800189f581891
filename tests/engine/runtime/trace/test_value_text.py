"""Values as one line of text."""

import math
from dataclasses import dataclass
from fractions import Fraction

import pytest

from engine.base.duration import NEVER
from engine.declarations.messages import Message
from engine.protocols.ledger import address_of
from engine.protocols.signing import public_key, secret_key
from engine.runtime.trace.value_text import ValueFormatter

NAMES = ("a", "b")
FORMATTER = ValueFormatter(NAMES, seed=7)


def test_an_id_without_an_agent_is_none():
    assert [FORMATTER.text(id, "agent") for id in (-1, 0, 1, 2, math.nan)] == ["none", "a", "b", "none", "none"]


def test_a_negative_or_endless_time_is_never():
    assert [FORMATTER.text(time, "time") for time in (-1, 0, 1_500_000, NEVER)] == ["never", "0 s", "1.5 s", "never"]


def test_a_hash_shows_both_ends_unless_it_is_already_truncated():
    assert FORMATTER.text("0000" + "1" * 56 + "beef") == "0000…beef"
    assert FORMATTER.text("abcd" + "1" * 12) == "abcd…"


def test_a_key_and_an_account_show_their_owner():
    key = public_key(secret_key(7, "b"))
    assert [FORMATTER.text(key), FORMATTER.text(address_of(key))] == ["b", "b"]


def test_a_long_list_shows_its_first_items_and_counts_the_rest():
    assert FORMATTER.text(list(range(7))) == "0, 1, 2, 3, 4, +2 more"
    assert ValueFormatter(NAMES, is_compact=True).text(list(range(7))) == "[0, 1, 2, +4 more]"


def test_a_set_of_numbers_is_in_numeric_order():
    assert FORMATTER.text({16, 9, 100}) == "9, 16, 100"


@pytest.mark.parametrize(
    ("value", "format", "text"),
    [({0: 1}, "agent", "0: b"), ({0: 1}, "agent: percent", "a: 100%"), ({1: None, 0: None}, "agent", "b, a")],
)
def test_a_single_format_applies_to_the_values_of_a_mapping_but_to_the_keys_of_an_ordered_set(value, format, text):
    assert FORMATTER.text(value, format) == text


def test_a_value_that_contains_itself_is_cut_off():
    value = []
    value.append(value)
    assert FORMATTER.text(value) == "…"


def test_a_key_names_a_record_but_not_a_message():
    @dataclass
    class Row:
        key: str
        value: int

    class Call(Message):
        number: int
        action: str
        key: str
        value: int

    compact = ValueFormatter(NAMES, is_compact=True)
    assert compact.text(Row("A1", 5)) == "A1"
    assert compact.text(Call(3, "put", "A1", 5)) == "(number 3, action put, key A1, value 5)"


@pytest.mark.parametrize(
    ("value", "text"), [(bytes.fromhex("beef"), "beef"), (Fraction(2, 3), "2/3"), (Message, "message")]
)
def test_short_bytes_objects_and_classes_are_shown_in_full(value, text):
    assert FORMATTER.text(value) == text


def test_a_format_that_raises_is_ignored_unless_the_formatter_is_strict():
    def inverse(value, formatter):
        return 1 / value

    assert FORMATTER.text(0, inverse) == "0"
    with pytest.raises(ZeroDivisionError):
        ValueFormatter(NAMES, is_strict=True).text(0, inverse)
