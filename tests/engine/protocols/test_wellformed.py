"""The types and bounds of the fields of a received message."""

import pytest
from msgspec import Struct

from engine.protocols.wellformed import Digest, Number, is_well_formed


class Vote(Struct):
    view: Number = 0
    digest: Digest = bytes(32)


@pytest.mark.parametrize("view", [-1, 2**60, 2**70, "1", None, object()])
def test_a_number_is_a_non_negative_integer_of_at_most_60_bits(view):
    assert is_well_formed(Vote(0)) and is_well_formed(Vote(2**60 - 1))
    assert not is_well_formed(Vote(view))


def test_a_digest_has_exactly_32_bytes():
    assert [is_well_formed(Vote(digest=bytes(size))) for size in (31, 32, 33)] == [False, True, False]
