"""The sentences of the scaling notes in the Events pane."""

import pytest

from engine.base.duration import SECOND
from scenarios.scaling.protocol import notes


@pytest.mark.parametrize(
    ("note", "text"),
    [
        (notes.Predicted(7, "w-1", SECOND, "w-2", 2 * SECOND - 1), ""),
        (
            notes.Predicted(7, "w-1", SECOND, "w-2", 2 * SECOND),
            "lead-1 routes task 7 to w-1: predicted finish in 1s, against 2s on the less loaded w-2.",
        ),
        (notes.DeadLetter(7, 1, "w-1 is dead", 0), "lead-1 dead-letters task 7 after 1 attempt: w-1 is dead."),
        (notes.TimedOut(7, will_retry=True), "A client times out and retries."),
        (notes.TimedOut(7, will_retry=False), "A client times out and gives up."),
        (notes.Ejected("w-1", "slow", 4500), "lead-1 ejects w-1: its tasks take 4.5 times as long as expected."),
    ],
)
def test_a_note_is_described_with_its_values(note, text: str) -> None:
    assert note.sentence("lead-1", str) == text
