"""Partitions as strips."""

import pytest
from msgspec.structs import replace

from engine.base.tone import Health
from engine.base.viewdata.main_view import Partitions, PartitionStrip, StripReplica
from tests.widgets.main_view.support import inks_of, text_lines
from widgets.kit.text import line_cells
from widgets.kit.viewport import DEFAULT_VIEWPORT
from widgets.main_view.kinds.partitions import draw

REPLICAS = (StripReplica("b-1", leads=True), StripReplica("b-2", is_in_sync=False))
STRIP = PartitionStrip("t0-0", 0, 13, 15, 18, 19, REPLICAS, owner=7, owner_name="c-01")


def drawn(strips, width=76, height=12, **more):
    return draw(Partitions("log", tuple(strips), **more), width, height, DEFAULT_VIEWPORT)


def many(count):
    return [replace(STRIP, name=f"t0-{number}") for number in range(count)]


def test_a_strip_shows_the_state_of_each_offset_in_its_owners_colour():
    picture = drawn([STRIP])
    strip = "0─────────10─••■■■□"
    assert text_lines(picture)[2].split() == ["t0-0", "c-01", strip, "19", "6", "♛b-1", "✗b-2"]
    assert inks_of(picture, strip) == {"@7"}
    assert [item.key for item in picture.items] == ["partition t0-0"]


def test_a_brief_strip_shows_the_lag_the_leader_and_the_followers_that_are_out_of_sync():
    strip = replace(STRIP, replicas=(StripReplica("b-0"), *REPLICAS))
    headings, row = text_lines(drawn([strip], is_brief=True))[1:3]
    assert headings.split() == ["log", "reader", "records", "lag", "leader"]
    assert row.split(maxsplit=4) == ["t0-0", "c-01", "─" * 13 + "■" * 6, "6", "b-1, b-2 out of sync"]


@pytest.mark.parametrize(
    ("changes", "text"),
    [
        ({"previous_owner": "c-02"}, "c-02→c-01"),
        ({"owner": -1, "owner_name": ""}, "none"),
        ({"owner_health": Health.CRASHED}, "✕ c-01"),
        ({"lost": 3}, "□ ✕ 3 lost"),
        ({"replicas": (*REPLICAS, StripReplica("b-3"), StripReplica("b-4"))}, "♛b-1 3/4 in sync"),
    ],
)
def test_no_status_is_shown_by_colour_alone(changes, text):
    assert text in text_lines(drawn([replace(STRIP, **changes)]))[2]


def test_strips_are_spaced_if_there_is_room():
    assert [item.y for item in drawn(many(3), height=8).items] == [2, 4, 6]
    assert [item.y for item in drawn(many(3), height=7).items] == [2, 3, 4]


def test_a_large_lag_changes_the_scale():
    lines = text_lines(drawn([replace(STRIP, high_watermark=1000, end=1000)], status="generation 1"))
    assert "32 records per cell" in lines[1]
    assert lines[2].count("■") == 32


def test_outputs_are_dropped_before_the_strips_form_columns():
    outputs = (replace(STRIP, name="results-0"),)
    assert text_lines(drawn(many(9), outputs=outputs))[-1].startswith("results-0")
    assert len(drawn(many(10), outputs=outputs).items) == 10
    assert text_lines(drawn(many(12), outputs=outputs))[2].count("c-01") == 2


def test_each_column_has_headings_unless_the_status_needs_their_line():
    assert text_lines(drawn(many(12), status="generation 3"))[1].count("lag") == 2
    status = "generation 3, waiting for the members c-01, c-02 and c-03"
    assert text_lines(drawn(many(12), status=status))[1] == status


def test_a_hundred_partitions_fit_a_small_terminal_and_any_hidden_ones_are_counted():
    assert len(drawn(many(100)).items) == 100
    crowded = drawn(many(100), 28, 4, others=5)
    assert text_lines(crowded)[1].startswith(f"{105 - len(crowded.items)} more not shown")


@pytest.mark.parametrize("count", [0, 1, 12, 200])
def test_any_size_is_respected(count):
    for width, height in [(2, 1), (2, 3), (10, 4), (26, 6), (56, 8), (196, 40)]:
        picture = drawn(many(count), width, height)
        assert len(picture.lines) <= height
        assert all(line_cells(line) <= width for line in picture.lines)
        assert all(item.y < height for item in picture.items)
