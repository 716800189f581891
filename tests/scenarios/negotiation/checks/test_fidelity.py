"""Compare with the textbook results for the banker, max-min fairness, alternating offers and the philosophers."""

from itertools import permutations

import pytest

from scenarios.negotiation.commentary.tutorials import BANKER_EXAMPLE, MAX_MIN_EXAMPLE
from tests.scenarios.negotiation.support import TABLE, held, run
from tests.support.fidelity import Row, agree, mean

pytestmark = pytest.mark.fidelity


def exact(figure, expected, measured, bound=0.0):
    return Row(figure, expected, measured, bound, 1)


def test_the_bankers_example(request):
    sim = run(until=1, **BANKER_EXAMPLE)
    rows = [exact("safe orders of 120", 16, sim.metrics()["safe_orders"])]
    sim.apply("request p1 1/0/2")
    sim.run(until=2)
    rows += [
        exact("P1's request for 102 is granted", 1, sim.metrics()["granted"] - 5),
        exact("safe orders after it", 8, sim.metrics()["safe_orders"]),
    ]
    sim.apply("request p0 0/2/0")
    sim.run(until=10)
    rows += [
        exact("P0's request for 020 is granted", 0, sim.metrics()["granted"] - 6),
        exact("P0's request is available but unsafe", 1, sim.metrics()["deferred"]),
    ]
    agree(request, "banker, totals 10,5,7", rows, source="Dijkstra 1965")


def test_safe_orders_agree_with_an_enumeration():
    holds, claims = [(1, 0), (1, 2), (0, 1), (2, 0)], [(4, 2), (2, 3), (5, 4), (3, 1)]

    def can_finish(order):
        free = [1, 1]
        for process in order:
            if any(claim - has > left for claim, has, left in zip(claims[process], holds[process], free, strict=True)):
                return False
            free = [left + has for left, has in zip(free, holds[process], strict=True)]
        return True

    sim = run(until=2, policy="banker", capacity="5,4", demands="1/0,1/2,0/1,2/0", claims="4/2,2/3,5/4,3/1")
    assert sim.metrics()["safe_orders"] == sum(map(can_finish, permutations(range(4)))) > 0


def test_max_min_shares(request):
    sim = run(until=2, **MAX_MIN_EXAMPLE)
    expected = {2: 2, 2.6: 2.6, 4: 2.7, 5: 2.7}
    rows = [
        exact(f"share of demand {demand}", share, measured)
        for (demand, share), measured in zip(expected.items(), held(sim), strict=True)
    ]
    rows.append(exact("Jain's index", 0.9866, sim.metrics()["fairness"], 0.00005))
    agree(request, "max-min shares of 10", rows, source="Jain et al. 1984")


@pytest.mark.parametrize(("first", "second"), [(0.9, 0.8), (0.8, 0.9), (0.5, 0.5), (0.999, 0.999), (1, 0.3), (0.7, 0)])
def test_alternating_offers_end_at_once(request, first, second):
    metrics = run(mode="bargaining", discounts=f"{first},{second}").metrics()
    rows = [
        exact("first proposer's share", (1 - second) / (1 - first * second), metrics["proposer_share"], 1e-9),
        exact("rounds", 1, metrics["rounds"]),
    ]
    agree(request, f"alternating offers, δ={first},{second}", rows, source="Rubinstein 1982")


@pytest.mark.parametrize(("philosophers", "trials"), [(3, 900), (5, 4400)])
def test_philosophers_who_toss_a_coin(request, philosophers, trials):
    # With short meals, any deadlock has formed after a third of a second.
    params = {**TABLE, "agents": philosophers, "first_fork": "random", "policy": "first-come", "hold": 0.01}
    deadlocks = [run(until=0.3, seed=seed, **params).metrics()["deadlocks"] for seed in range(trials)]
    row = mean("immediate deadlock", deadlocks, 2 / 2**philosophers)
    agree(request, f"{philosophers} philosophers, first fork by coin", [row], source="Dijkstra 1965")
