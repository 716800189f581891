"""The faults that affect a single message."""

import pytest

from engine.tools.hunt.message_faults import has_lone_delivery, is_on_message
from engine.tools.hunt.schedule import Fault

DUPLICATE, DELIVER = "duplicate vote a > b", "deliver vote a > b in 1s"


def test_a_steady_rate_is_not_a_fault_of_a_single_message():
    texts = ["duplicate 2.5%", "loss 5%", "drop m7", DUPLICATE, DELIVER]
    assert [text for text in texts if is_on_message(Fault(0, text))] == texts[2:]


@pytest.mark.parametrize(
    ("texts", "is_lone"),
    [
        ([DUPLICATE, DELIVER], False),
        ([DELIVER, DUPLICATE], True),
        ([DUPLICATE, DELIVER, DELIVER], True),
        (["duplicate vote a > c", DELIVER], True),
        (["deliver m7 in 1s"], False),
    ],
)
def test_each_delivery_by_kind_needs_an_earlier_duplicate_of_its_own(texts, is_lone):
    assert has_lone_delivery([Fault(at, text) for at, text in enumerate(texts)]) == is_lone
