"""`Ranking` owns the rule for ties: if it changes, every mode, the board and the stories follow."""

import pytest

from engine.base.duration import NEVER, SECOND
from engine.declarations.misbehaviour import world_of
from scenarios.auction.protocol import messages, notes
from scenarios.auction.protocol.manager.contract_net import KEPT_BIDS
from scenarios.auction.protocol.ranking import Ranking
from scenarios.auction.screen.board import task_board
from tests.scenarios.auction.support import TASK, idle_agent
from tests.support.handlers import expire, notes_of, receive
from tests.support.normal_case import tell
from tests.support.told_stories import start_demo

RULES = {
    "the lower id wins": sorted,
    "the earliest bid wins": list,
    "the latest bid wins": lambda bidders: list(bidders)[::-1],
}
ARRIVALS = [4, 1, 7, 2, 8, 3, 5, 6]
"""More bidders than a manager keeps for an ended task."""


@pytest.fixture(params=RULES)
def tie_rule(request, monkeypatch):
    """Replace the rule, and return its words."""
    monkeypatch.setattr(Ranking, "break_ties", lambda self, bidders: RULES[request.param](bidders))
    monkeypatch.setattr(Ranking, "describe_tie", lambda self: request.param)
    return request.param


@pytest.mark.parametrize("mode", ["contract-net", "single-item"])
@pytest.mark.parametrize("rule", ["first-price", "second-price", "english"])
def test_a_manager_and_its_board_follow_the_rule(tie_rule, mode, rule):
    manager = idle_agent("m-1", contractors=9, mode=mode, rule=rule)
    sim, expected = world_of(manager), RULES[tie_rule](ARRIVALS)
    manager.accept_task(TASK)
    record = manager.tasks["x"]
    for bidder in ARRIVALS:
        receive(manager, bidder, messages.Bid("x", 0, record.round, 0.5, SECOND, 0))
    while record.state == "bidding":  # in an English auction, nobody answers the next price
        expire(manager, ("close", "x"))
    (award,) = notes_of(manager, notes.Awarded)
    assert award.to == expected[0] and tie_rule in award.why
    assert [bid.bidder for bid in task_board(sim).tasks[0].bids] == expected
    manager.contract_net.end_task(manager.ctx, record)
    assert [bid.bidder for bid in task_board(sim).tasks[0].bids] == expected[:KEPT_BIDS]


def test_a_trader_and_its_board_follow_the_rule(tie_rule):
    trader = idle_agent("c-01", contractors=9, mode="neighbours", topology="mesh", stated_costs="3" + ",1" * 8)
    trader.accept_task(TASK)
    held, expected = trader.held["x"], RULES[tie_rule](ARRIVALS)
    for neighbour in ARRIVALS:
        receive(trader, neighbour, messages.Quote("x", 1.0, held.round))
    assert held.to == expected[0]
    assert [bid.bidder for bid in task_board(world_of(trader)).tasks[0].bids] == [*expected, trader.id]


def test_the_board_ranks_the_holder_before_an_equal_quote_because_it_keeps_the_task():
    trader = idle_agent("c-02", mode="neighbours", stated_costs="1,1")
    trader.accept_task(TASK)
    receive(trader, 0, messages.Quote("x", 1.0, trader.held["x"].round))
    (row,) = task_board(world_of(trader)).tasks
    assert [(bid.bidder, bid.status) for bid in row.bids] == [(row.winner, "best"), (0, "open")]


@pytest.mark.integration
@pytest.mark.parametrize(
    "params",
    [
        {"stated_costs": "1,1,1,1,1,1"},
        {"stated_costs": "1,1,1,1,1,1", "rule": "english"},
        {"stated_values": "1,1,1,1,1,1", "mode": "single-item"},
        {"stated_costs": "1,1,3,3,3,3", "mode": "neighbours", "topology": "mesh"},
    ],
)
def test_the_story_states_the_rule(tie_rule, params):
    sim = start_demo("auction", 1, capacity=10, **params).sim
    sim.run_to(5 * SECOND, NEVER)
    assert any(tie_rule in told.stop.text for told in tell(sim))
