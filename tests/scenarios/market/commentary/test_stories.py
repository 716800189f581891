"""The story of the market maker's crash agrees with the book, the accounts and the trace."""

import pytest

from scenarios.market.queries.cluster import maker_of
from tests.support.first_story import SEEDS, drawn, first_story, notes_of, told_by
from tests.support.told_stories import check_rewinds_and_replay, play_through, start_demo


def orders(sim):
    book = maker_of(sim).period.book
    return [*book.bids.orders, *book.asks.orders]


@pytest.mark.parametrize("seed", [*SEEDS, pytest.param(35762, marks=pytest.mark.integration)])
def test_the_book_survives_the_crash(seed):
    sim, stops = first_story("market", seed)
    stop = next(stops)
    crashed_at, stored = sim.now, orders(sim)
    assert f"crashed with {len(stored)} orders" in stop.text
    assert "maker is down" in drawn(sim)[0] and "".join(drawn(sim)).count("*") == len(stored)

    stop = next(stops)  # the restart, which has waited for the halt to show
    assert not notes_of(sim, "placed", crashed_at + 1)
    control = start_demo("market", seed).sim
    control.run_to(sim.now)
    assert notes_of(control, "traded", crashed_at + 1)

    assert f"the same {len(stored)} orders" in stop.text and orders(sim) == stored
    assert "".join(drawn(sim)).count("*") == len(stored) and "down" not in drawn(sim)[0]

    stop = next(stops)
    if trades := notes_of(sim, "traded", crashed_at + 1):
        trade = trades[0].data
        assert f"{sim.names[trade.buyer]} bought from {sim.names[trade.seller]} at {trade.price}" in stop.text
        assert ("was one of the orders" in stop.text) == (trade.bid in stored or trade.ask in stored)
    else:
        assert "none matched before the period closed" in stop.text
        assert notes_of(sim, "placed", crashed_at + 1) and notes_of(sim, "closed", crashed_at)

    stop = next(stops)
    prices = [note.data.price for note in notes_of(sim, "traded", notes_of(sim, "opened")[-1].time)]
    cash = [trader.account.cash for trader in sim.agents[1:]]
    assert (sum(cash), sum(map(abs, cash))) == (0, 2 * sum(prices))
    assert stop.tone == "good"
    assert not list(stops)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("fault", "repair", "noun"),
    [
        ("freeze maker", "thaw maker", "freeze"),
        ("partition * > maker", "heal", "partition"),
        ("loss 100% maker - *", "loss 0% maker - *", "link failure"),
        ("crash b-1; at 17.8s crash maker; at 18s freeze s-1", "restart maker", "crash"),
    ],
)
def test_other_faults_halt_the_trading_too(fault, repair, noun):
    driver = start_demo("market", 1, f"at 17.8s {fault}; at 27s {repair}")
    stops = [told.stop for told, _, _ in play_through(driver, 50)]
    text = " ".join(stop.text for stop in stops)
    assert "matches orders" in text and ("restart" in text) == (noun == "crash")
    assert not [note for note in notes_of(driver.sim, "placed", 17_900_000) if note.time < 27_000_000]
    assert f"the {noun}." in text and stops[-1].tone == "good"


@pytest.mark.integration
@pytest.mark.parametrize(
    ("script", "params"),
    [
        ("at 2s crash b-1", {}),
        ("at 2s partition maker > *", {}),
        ("at 2s crash aggregator", {"mode": "solvers"}),
    ],
)
def test_other_faults_have_no_story(script, params):
    assert told_by("market", script, 5, **params) == []


@pytest.mark.integration
def test_a_rewind_and_a_replay_tell_the_same():
    check_rewinds_and_replay("market", 1, ["crash maker", "restart maker", "restart maker", "freeze b-1"])
