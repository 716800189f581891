"""The banner of the lecture layout."""

from __future__ import annotations

import pytest

from engine.base.viewdata.panes import Headline
from widgets.kit.text import line_cells
from widgets.status.banner import HEIGHT, compose_banner

STALLED = "PBFT waits: none hears from more than 2 replicas, agreement needs 3 of 4 · 7.8 s without a block"


def banner(*texts: str, width: int = 118, rank: int = 40) -> list[str]:
    lines = compose_banner(Headline(texts, "warn", rank), "h", "Heal", width)
    assert len(lines) == HEIGHT
    assert {line_cells(line) for line in lines} == {width}
    return ["".join(text for text, _ in line) for line in lines]


def test_key_numbers_are_large_and_the_suffix_is_right_aligned() -> None:
    key, first, second, third = banner(STALLED)
    assert key.rstrip().endswith("h Heal")
    assert first.startswith("▌ PBFT waits:                  ▀▀█  of  █ █ ")
    assert second.startswith("▌ none hears from more than 2  ▀▀█      ▀▀█ ")
    assert third.startswith("▌ replicas, agreement needs    ▀▀▀        ▀ ")
    assert first.rstrip().endswith("▀▀█   █▀█  s without")


@pytest.mark.parametrize("text", ["a-07 tells a-12", "c-1 asks r0", "miner-1 finds 7c9a on 2285", "all is well"])
def test_digits_in_names_are_not_enlarged(text: str) -> None:
    assert text in banner(text)[1]


def test_a_partition_is_drawn_as_a_slash_between_its_sides() -> None:
    _, first, second, third = banner("the network is cut: 19 | 21 agents cannot reach one another")
    assert [line.index("╱") for line in (third, second, first)] == sorted(
        line.index("╱") for line in (first, second, third)
    )
    assert "agents cannot" in first


def test_a_narrow_banner_enlarges_fewer_numbers_and_truncates_none() -> None:
    lines = " ".join(banner(STALLED, width=60))
    assert "3 of 4" in lines and "▀▀█   █▀█" in lines
    assert "needs 3 of 4" in banner(STALLED, "agreement needs 3 of 4", width=28)[1]


def test_an_unranked_headline_has_no_bar() -> None:
    assert banner("Half of the agents, 20 of 40, know f1.", rank=0)[1].startswith("  Half of the  ▀▀█ █▀█  of")
