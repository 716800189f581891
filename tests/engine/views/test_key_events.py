"""The engine's notes that are key events."""

import pytest

from engine.runtime.trace.trace import Noted
from engine.views.key_events import engine_key_event


@pytest.mark.parametrize(
    ("kind", "commanded", "is_key_event"),
    [
        ("join", True, True),
        ("join", False, False),
        ("leave", False, False),
        ("crash", False, True),
        ("refused", True, False),
    ],
)
def test_a_join_or_leave_counts_only_if_commanded_and_a_refusal_never(
    kind: str, commanded: bool, is_key_event: bool
) -> None:
    assert bool(engine_key_event(Noted(1, 1, 0, 0, kind, {}), "p-1", commanded=commanded)) == is_key_event
