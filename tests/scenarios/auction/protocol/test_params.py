"""The warnings about parameters that have no effect, or a surprising one."""

import pytest

from engine.declarations.ignored_params import ignored_warnings
from scenarios.auction.protocol.params import AuctionParams


@pytest.mark.parametrize(
    ("params", "warning", "remedy"),
    [
        ({"bids": "equilibrium"}, "the equilibrium bid is the truthful one", {"rule": "first-price"}),
        ({"rule": "first-price"}, "still bid their costs", {"bids": "equilibrium"}),
        ({"rule": "english"}, "prices rise; try capacity=10", {"capacity": 10}),
        ({"rule": "english", "gap": 0.0, "tasks": 200}, "try mode=single-item", {"mode": "single-item"}),
        ({"mode": "single-item", "capacity": 3}, "capacity=3 has no effect", {"mode": "contract-net"}),
        ({"costs": "uniform", "stated_costs": "1,2"}, "costs=uniform has no effect", {"stated_costs": ""}),
    ],
)
def test_the_remedy_removes_the_warning(params: dict, warning: str, remedy: dict) -> None:
    before, after = AuctionParams(**params), AuctionParams(**params | remedy)
    [text] = [*before.input_warnings(), *ignored_warnings(before)]
    assert warning in text
    assert not after.input_warnings() and not ignored_warnings(after)
