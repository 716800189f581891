"""The bounded dict."""

import pickle

import pytest

from engine.base.bounded import Recent


@pytest.mark.parametrize(
    ("method", "arguments", "kept"), [("put", (1,), "ac"), ("use", (), "ac"), ("is_new", (1,), "bc")]
)
def test_the_least_recently_used_entry_is_evicted_also_after_a_restore(
    method: str, arguments: tuple, kept: str
) -> None:
    recent = Recent(2)
    assert recent.is_new("a", 0) and recent.is_new("b", 0)
    getattr(recent, method)("a", *arguments)
    recent = pickle.loads(pickle.dumps(recent))
    recent.put("c", 0)
    assert "".join(recent) == kept
