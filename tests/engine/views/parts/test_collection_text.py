"""The contents of a collection in one line."""

import pytest

from engine.runtime.trace.value_text import ValueFormatter
from engine.views.parts.collection_text import CollectionText

TASKS = {f"t{number}": "failed" if number == 3 else "done" for number in range(9)}


def fit(value, width, format=""):
    return CollectionText(ValueFormatter(("ann", "bob")), value, format).fit(width)


@pytest.mark.parametrize(
    ("value", "width", "text"),
    [
        ({"a": 1, "b": 2}, 40, "a: 1, b: 2"),
        ({3, 1, 2}, 40, "1, 2, 3"),
        (dict.fromkeys("xy"), 40, "x, y"),
        (TASKS, 200, "1 × failed (t3), 8 × done"),
        (TASKS, 21, "1 × failed, 8 × done"),
        (TASKS, 19, "1 × failed, +8 more"),
        (TASKS, 10, "9 entries"),
        (list(range(100)), 26, "100 entries: …, 97, 98, 99"),
        ([[1, 2], [3]], 40, "[1, 2], [3]"),
    ],
)
def test_it_has_all_entries_or_the_rarest_values_or_the_newest_entries(value, width, text):
    assert fit(value, width) == text


def test_declared_formats_apply():
    assert fit({1: 2_000_000}, 40, "agent: time") == "bob: 2s"


@pytest.mark.parametrize(
    "value", [TASKS, list(range(5000)), ["long " * 40], ["long " * 40] * 2, {1: {2: {3: "x" * 90}}}]
)
def test_it_never_exceeds_its_width(value):
    assert all(0 < len(fit(value, width)) <= width for width in range(1, 80))
