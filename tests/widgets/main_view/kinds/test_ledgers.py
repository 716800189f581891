"""Ledgers: a row per agent and a column per transaction."""

import re

import pytest
from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.base.viewdata.main_view import Ledgers, MatrixCell, Share, Stay
from tests.widgets.main_view.support import text_lines
from widgets.kit.text import line_cells
from widgets.kit.viewport import DEFAULT_VIEWPORT
from widgets.main_view.kinds.ledgers import draw

LEGEND = (MatrixCell("·", "pending"), MatrixCell("█", "settled", "good"), MatrixCell("✕", "reverted", "bad"))


def view(*cells: bytes, outages: tuple[Stay, ...] = ()) -> Ledgers:
    count = len(cells)
    shares = (
        Share("settled", 2, "good", "█"),
        Share("reverted", 0, "good", "✓"),
        Share("waiting, up to 9s", 3, "warn", "·"),
    )
    return Ledgers(
        title="payments",
        rows=tuple([f"node-{number}" for number in range(1, count + 1)]),
        row_ids=tuple(range(count)),
        times=tuple([5 * SECOND * number for number in range(len(cells[0]) if cells else 0)]),
        cells=cells,
        legend=LEGEND,
        shares=shares,
        outages=outages,
        now=60 * SECOND,
    )


def test_each_agent_has_a_row_and_each_transaction_a_column() -> None:
    lines = text_lines(draw(view(bytes([1, 1, 0]), bytes([1, 2, 0])), 60, 5, DEFAULT_VIEWPORT))
    assert lines[0] == "█ 2 settled   ✓ 0 reverted   · 3 waiting, up to 9s"
    assert lines[1:3] == ["node-1 █████ █████ ·····", "node-2 █████ ✕✕✕✕✕ ·····"]


def test_agents_with_equal_ledgers_share_a_row_in_a_low_pane() -> None:
    rows = [bytes([1, 1])] * 4 + [bytes([1, 0])] * 3
    picture = draw(view(*rows), 60, 5, DEFAULT_VIEWPORT)
    assert text_lines(picture)[1:4:2] == ["node-1,2,3,4 █████ █████", "node-5,6,7   █████ ·····"]
    assert [item.key for item in picture.items] == ["node-1", "node-5"]


def test_the_axis_is_dropped_before_a_group() -> None:
    rows = [bytes([1, 1])] * 4 + [bytes([1, 0])] * 3
    lines = text_lines(draw(view(*rows), 60, 3, DEFAULT_VIEWPORT))
    assert [line[:24] for line in lines[1:]] == ["node-1,2,3,4 █████ █████", "node-5,6,7   █████ ·····"]


def test_without_an_axis_the_rows_show_the_time_range_and_the_outages() -> None:
    outage = Stay(3 * SECOND, 12 * SECOND, "partition", "bad")
    lines = text_lines(draw(view(bytes(4), bytes(4), outages=(outage,)), 76, 3, DEFAULT_VIEWPORT))
    assert lines[1].split() == ["node-1", "·····╱·····", "·····✓·····", "╱", "partition"]
    assert lines[2].endswith("✓ heal")
    assert text_lines(draw(view(bytes(4), bytes(4)), 76, 3, DEFAULT_VIEWPORT))[1].endswith("sent 0–15s")


def test_the_legend_lists_every_glyph_of_a_state() -> None:
    legend = (MatrixCell("░", "in a block"), MatrixCell("▒", "in a block"))
    part = replace(view(bytes([0, 1])), legend=legend, shares=(Share("in a block", 2, "accent", "▒"),))
    assert text_lines(draw(part, 60, 4, DEFAULT_VIEWPORT))[0] == "░▒ 2 in a block"


def test_a_narrow_legend_drops_the_details_after_a_comma() -> None:
    assert text_lines(draw(view(bytes(3)), 48, 4, DEFAULT_VIEWPORT))[0] == "█ 2 settled   ✓ 0 reverted   · 3 waiting"


def test_only_the_latest_of_many_transactions_are_shown() -> None:
    lines = text_lines(draw(view(bytes([0] * 100 + [1] * 40)), 47, 4, DEFAULT_VIEWPORT))
    assert lines[1] == "node-1 ⋯" + "█" * 39


def test_no_tick_label_is_clipped() -> None:
    for width in range(40, 80):
        axis = text_lines(draw(view(bytes(200)), width, 4, DEFAULT_VIEWPORT))[-1]
        assert all(label.partition("─")[0].endswith("s") for label in axis.split("┴")[1:])


def test_transactions_submitted_during_a_partition_are_tinted() -> None:
    picture = draw(view(bytes(12), outages=(Stay(10 * SECOND, 40 * SECOND, "cut", "bad"),)), 60, 4, DEFAULT_VIEWPORT)
    tinted = [text for text, ink in picture.lines[1] if ink.endswith("/bad~4")]
    assert len("".join(tinted)) == 4 * 6
    assert "╱╱ cut" in text_lines(picture)[-1] and "✓ heal" in text_lines(picture)[-1]


@pytest.mark.parametrize(("width", "height"), [(40, 6), (78, 12), (118, 20), (198, 32), (12, 2), (5, 1)])
@pytest.mark.parametrize(("agents", "transactions"), [(0, 0), (1, 0), (7, 30), (100, 200)])
def test_any_ledgers_fit_any_size(width: int, height: int, agents: int, transactions: int) -> None:
    picture = draw(
        view(*[bytes([agent % 3] * transactions) for agent in range(agents)]), width, height, DEFAULT_VIEWPORT
    )
    assert len(picture.lines) == height
    assert {line_cells(line) for line in picture.lines} == {width}


def test_tick_times_are_round_for_any_submission_times() -> None:
    odd = replace(view(bytes(20)), times=tuple(range(300_000, 94 * SECOND, 4_700_000)))
    assert re.findall(r"┴(\w+)", "".join(text_lines(draw(odd, 70, 6, DEFAULT_VIEWPORT)))) == [
        "0s",
        "20s",
        "40s",
        "60s",
        "80s",
    ]


def test_hidden_agents_and_legend_entries_are_indicated() -> None:
    part = view(*[bytes([1, 1])] * 4, bytes([0, 0]), *[bytes([1, 0])] * 2)
    assert text_lines(draw(part, 54, 3, DEFAULT_VIEWPORT))[0].endswith("3 waiting  6 of 7 shown")
    assert text_lines(draw(part, 30, 3, DEFAULT_VIEWPORT))[0] == "█ 2 settled ⋯     6 of 7 shown"
