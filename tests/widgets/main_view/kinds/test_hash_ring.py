"""The hash ring and its table of copies."""

import pytest
from msgspec.structs import replace

from engine.base.tone import Health
from engine.base.viewdata.main_view import HashRing, KeyCopy, RingKey, RingNode
from widgets.kit.text import line_cells
from widgets.kit.viewport import DEFAULT_VIEWPORT
from widgets.main_view.kinds.hash_ring import draw

RING = HashRing(
    "n=2",
    tokens=((0.21, 0), (0.211, 1), (0.212, 2)),
    keys=(RingKey("cart", 0.2115, "key cart"),),
    nodes=(
        RingNode(0, "n1", Health.UP, 0.998, (KeyCopy("牛乳", "latest", "c1:2"),)),
        RingNode(1, "n2", Health.UP, 0.001, (KeyCopy("a\x1b[2J", "hint"),)),
        RingNode(2, "n3", Health.CRASHED, 0.001, (KeyCopy("", "stale"),)),
    ),
)


def text_of(part, width, height):
    return ["".join(text for text, _ in line) for line in draw(part, width, height, DEFAULT_VIEWPORT).lines]


def test_marks_that_are_close_together_keep_their_clockwise_order():
    labels = [word for line in text_of(RING, 76, 12)[1:] for word in line[:32].split() if word.isalnum()]
    assert labels == ["n1", "n2", "cart", "n3"]


def test_each_status_has_its_own_glyph_and_values_are_sanitized():
    text = "\n".join(text_of(RING, 76, 12))
    assert all(cell in text for cell in ("● 牛乳", "c1:2", "◇ a�[2J", "○ none", "✕ n3"))


def test_a_narrow_pane_keeps_the_table_and_its_items():
    picture = draw(RING, 30, 6, DEFAULT_VIEWPORT)
    assert [item.key for item in picture.items] == ["key cart", "n1", "n2", "n3"]


@pytest.mark.parametrize("part", [RING, replace(RING, tokens=(), nodes=()), replace(RING, other_nodes=9, other_keys=9)])
@pytest.mark.parametrize(("width", "height"), [(1, 1), (24, 3), (58, 6), (76, 12), (196, 40)])
def test_it_fits_any_pane(part, width, height):
    lines = draw(part, width, height, DEFAULT_VIEWPORT).lines
    assert len(lines) <= height
    assert all(line_cells(line) <= width for line in lines)
