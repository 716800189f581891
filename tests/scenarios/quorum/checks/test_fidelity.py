"""Compare with the formulas for staleness, availability and the balance of a ring."""

from itertools import product

import pytest

from scenarios.quorum.protocol.ring import Membership, Ring
from scenarios.quorum.queries.cluster import current_ring
from scenarios.quorum.scenario import QuorumStore
from tests.scenarios.quorum.support import run
from tests.support.fidelity import Row, agree, deviation, mean

pytestmark = pytest.mark.fidelity

BAILIS = "Bailis et al. 2012"


def staleness_runs(seeds, **params):
    params = {**QuorumStore.presets["staleness"], "operations": 300, "nodes": 5, **params}
    return [run(seed=seed, **params) for seed in range(seeds)]


@pytest.mark.parametrize(("n", "r", "w", "stale", "within_3"), [(3, 1, 1, ".667", ".704"), (5, 2, 2, 0.3, 0.973)])
def test_random_quorums_are_stale_as_often_as_predicted(request, n, r, w, stale, within_3):
    runs = staleness_runs(30, n=n, r=r, w=w)
    rows = [
        mean("stale reads", [sim.metrics()["stale_rate"] for sim in runs], stale),
        mean("reads within 3 versions", [sim.result_tables()["staleness"][2]["share"] for sim in runs], within_3),
    ]
    agree(request, f"random quorums, N={n}, R={r}, W={w}", rows, source=BAILIS)


@pytest.mark.parametrize(("r", "w"), [(2, 2), (1, 3), (3, 1)])
def test_overlapping_quorums_are_never_stale(request, r, w):
    metrics = [sim.metrics() for sim in staleness_runs(2, r=r, w=w, clients=3, loss=0.02)]
    row = Row("stale reads", 0, sum(one["stale_reads"] for one in metrics), 0, sum(one["reads"] for one in metrics))
    agree(request, f"random quorums, N=3, R={r}, W={w}", [row], source=BAILIS)


@pytest.mark.parametrize(("needed", "expected"), [(1, 0.999), (2, 0.972), (3, 0.729)])
def test_availability_of_strict_quorums(request, needed, expected):
    exact = 0.0
    for is_up in product((True, False), repeat=3):
        crashes = "".join(f"crash n{number}\n" for number, up in enumerate(is_up, 1) if not up)
        sim = run(crashes + "put c1 x a\nget c1 x", r=needed, w=needed)
        exact += 0.9 ** sum(is_up) * 0.1 ** (3 - sum(is_up)) * sim.metrics()["availability"]
    load = {"rate": 20, "operations": 100, "timeout": 0.2, "r": needed, "w": needed, "uptime": 0.9}
    sampled = [run(seed=seed, **load).metrics()["availability"] for seed in range(20)]
    rows = [
        Row("availability over all 8 sets of crashes", expected, exact, 1e-9, 8),
        mean("availability with uptime=0.9", sampled, expected, least_sd=0.002),
    ]
    agree(request, f"N=3, R=W={needed}, replicas up with .9", rows, source="binomial distribution")


@pytest.mark.parametrize(("tokens", "expected"), [(1, ".905"), (100, ".095")])
def test_tokens_balance_the_ring(request, tokens, expected):
    rings = [Ring(Membership(seed, tokens, n=1, initial=10)) for seed in range(400)]
    rows = [
        deviation("sd / mean of a node's share", [10 * ring.shares[0] for ring in rings], expected),
        mean("squared imbalance", [ring.imbalance**2 for ring in rings], 9 / (10 * tokens + 1)),
    ]
    agree(request, f"ring of 10 nodes, {tokens} tokens each", rows, source="Dirichlet distribution")


def test_a_new_node_takes_its_share_of_the_keys_and_no_other_key_moves(request):
    keys, taken, others = [f"k{number}" for number in range(100)], [], 0
    for seed in range(150):
        sim = run(seed=seed, nodes=10, n=1, tokens=4)
        before = current_ring(sim)
        sim.apply("join")
        moved = [new for key in keys if (new := current_ring(sim).replicas(key)) != before.replicas(key)]
        taken.append(moved.count((sim.ids["n11"],)) / len(keys))
        others += len(moved) - moved.count((sim.ids["n11"],))
    rows = [mean("share of the keys that it takes", taken, 1 / 11), Row("other keys that move", 0, others, 0, 150)]
    agree(request, "a node joins a ring of 10", rows, source="Karger et al. 1997")
