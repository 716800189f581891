"""The last stop of the first suggested fault compares the sides."""

import pytest

from scenarios.finality.screen import chain_ledgers
from tests.support.app import NARROW, WIDE
from tests.support.stories import open_demo, press_next

RUNS = [
    pytest.param(seed, start_s, marks=pytest.mark.integration if seed < 3 else pytest.mark.slow)
    for seed, start_s in [*enumerate([10, 0, 4.3, 27, 61] * 2, 1), (19721, 1), (19721, 2), (19721, 10)]
]


@pytest.mark.parametrize(("seed", "start_s"), RUNS)
async def test_the_last_stop_gives_the_reverted_payments_and_the_wait_of_pbft(seed, start_s):
    async with open_demo("finality", seed, WIDE if seed % 2 else NARROW) as (screen, pilot):
        screen.driver.go_to_time(round(5e6 * start_s))
        stops = []
        while screen.suggestions.walkthrough.offer != "Isolate one node":
            stops.append(await press_next(screen, pilot))
        reverted = chain_ledgers(screen.driver.runs.histories[0].sim).shares[1].count
    split, effect, heal, *_ = stops
    assert "PBFT waits for a quorum" in effect.status
    assert reverted and f"reverted {reverted} settled payment" in stops[-1].status
    assert f"PBFT waited for {(heal.now - split.now) / 1e6:g} s, and reverted none" in stops[-1].status


@pytest.mark.parametrize(
    "seed", [pytest.param(1, marks=pytest.mark.integration), pytest.param(2, marks=pytest.mark.slow)]
)
async def test_every_fault_ends_by_comparing_the_sides(seed):
    async with open_demo("finality", seed, WIDE) as (screen, pilot):
        walkthrough, endings = screen.suggestions.walkthrough, []
        while walkthrough.offer:
            stop = await press_next(screen, pilot)
            if walkthrough.offer in ("", *[fault.title for fault in walkthrough.faults]):
                endings.append(stop.status)
    assert len(endings) == 3 and all("and reverted none" in status for status in endings), endings
