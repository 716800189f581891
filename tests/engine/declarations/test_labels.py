"""The labels of messages and fields, and the names that match them."""

from engine.declarations.display import Field, MessageDisplay
from engine.declarations.labels import display_of, field_named, is_named
from engine.declarations.messages import Message


class Ask(Message):
    first: int
    second: int

    display = MessageDisplay(
        "tools/call", Field("second", "a field", "first"), Field("other-name", "a field", "second")
    )


class AskAgain(Ask):
    pass


def test_a_subclass_inherits_the_fields_but_not_the_label() -> None:
    assert (display_of(AskAgain).label, display_of(AskAgain).fields) == ("AskAgain", Ask.display.fields)


def test_a_label_matches_without_case_and_punctuation_and_a_fields_own_name_wins() -> None:
    assert is_named(Ask, "Tools-Call") and is_named(Ask, "ask") and not is_named(Ask, "call")
    assert [field_named(Ask(1, 2), name) for name in ("second", "OtherName")] == ["second", "second"]
