"""The last stop of the first suggested fault compares the sides."""

import pytest

from engine.base.duration import SECOND
from scenarios.finality.queries import PENDING, SETTLED
from scenarios.finality.screen import chain_ledgers, pbft_ledgers
from tests.support.app import NARROW, WIDE
from tests.support.stories import open_demo, press_next
from tests.support.told_stories import start_demo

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
    assert "Only 2 " in split.status and ("need a quorum of 3" if seed % 2 else "PBFT needs 3") in split.status
    assert "PBFT waits for a quorum" in effect.status
    assert "PoW will keep the longest chain" in heal.status
    assert reverted and f"reverted {reverted} settled payment" in stops[-1].status
    assert " waited, and reverted none" in stops[-1].status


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
    assert len(endings) == 3 and all("reverted none" in status for status in endings), endings


def run_sides(script, until_s):
    """Return the sides of the demo after `script`, and the texts of the best headline that compares them."""
    driver = start_demo("finality", 69124, script)
    driver.go_to_time(round(until_s * SECOND))
    runs = [history.sim for history in driver.runs.histories]
    best = max(driver.runs.scenario.compare_sides(runs), key=lambda headline: headline.rank, default=None)
    return runs, best.texts[0] if best else ""


@pytest.mark.integration
@pytest.mark.parametrize(
    ("script", "start"),
    [
        ("at 10s partition node-1,node-2 | *", "Only 2 of 4 nodes"),
        ("at 10s partition node-4 | *", "3 of 4 nodes can reach each other: a quorum"),
        ("at 9s crash node-1; at 10s freeze node-2", "Only 2 of 4 nodes"),
        ("at 9s crash node-1,node-2; at 10s restart node-1", "3 of 4 nodes"),
        ("at 10s crash node-1,node-2,node-3", "No two of the 4 nodes can reach each other. PBFT"),
        ("at 10s crash node-*", "No two of the 4 nodes can reach each other. PBFT"),
        ("at 10s partition node-1 | node-2", "4 of 4 nodes can reach each other: a quorum"),
        ("at 10s loss 20%", ""),
        ("at 9s crash node-1; at 10s pay node-2 node-3 1", ""),
    ],
)
def test_a_command_that_separates_nodes_is_answered_with_the_quorum(script, start):
    text = run_sides(script, 10.5)[1]
    assert text.startswith(start) and ("quorum" in text) == bool(start)


@pytest.mark.integration
def test_the_totals_include_the_payments_that_one_half_has_settled():
    (mining, voting, hybrid), _ = run_sides("at 10s partition node-1,node-2 | *", 85)
    ledgers = chain_ledgers(mining)
    columns = [set(column) for column in zip(*ledgers.cells, strict=True)]
    disputed = columns.count({PENDING, SETTLED})
    assert disputed and ledgers.shares[0].text == f"settled, {disputed} on only some nodes"
    assert ledgers.shares[0].count == pbft_ledgers(voting).shares[0].count + disputed
    assert chain_ledgers(hybrid).shares[0].text == "settled"


@pytest.mark.integration
def test_the_outcome_says_that_the_hybrid_waited_only_if_it_did():
    assert (
        "PBFT and the hybrid need a quorum: they waited"
        in run_sides("at 10s partition node-1,node-2 | *; at 85s heal", 123)[1]
    )
    assert "PBFT waited. It and the hybrid reverted none" in run_sides("at 10s crash c-1; at 85s restart c-1", 95)[1]


@pytest.mark.integration
def test_nodes_that_are_connected_only_through_one_are_no_quorum():
    text = run_sides("at 10s partition node-1 | node-2,node-3; at 10s partition node-2 | node-3", 10.5)[1]
    assert "quorum" not in text and "connected" not in text


@pytest.mark.integration
@pytest.mark.parametrize("script", ["at 10s crash node-4; at 11s restart node-4", "at 11s loss 1%; at 12s loss 0%"])
def test_pbft_has_not_waited_in_a_fault_without_a_payment(script):
    assert "PBFT settled 0 during the fault. It and the hybrid reverted none" in run_sides(script, 14)[1]
