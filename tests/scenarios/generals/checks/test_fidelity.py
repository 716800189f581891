"""Compare with the paper: the cost of OM, and the number of traitors that each algorithm tolerates."""

from itertools import product

import pytest

from tests.scenarios.generals.support import run_campaign
from tests.support.fidelity import Row, agree, mean
from tests.support.invariants import violated

SOURCE = "Lamport, Shostak & Pease 1982"
ORDERS = ("attack", "retreat")
pytestmark = pytest.mark.fidelity


def messages(n: int, m: int) -> int:
    return (n - 1) + ((n - 1) * messages(n - 1, m - 1) if m else 0)


def outcomes(n: int, algorithm: str) -> list[bool]:
    """Return whether IC1 or IC2 is violated, for each order, traitor and traitor behaviour with m = 1."""
    violations = []
    for order, traitor in product(ORDERS, range(n)):
        receivers = [general for general in range(1, n) if general != traitor]
        for sent in product(ORDERS, repeat=len(receivers)):
            rules = ", ".join([f"{what} to g{receiver}" for what, receiver in zip(sent, receivers, strict=True)])
            sim = run_campaign(
                f'at 0s byzantine g{traitor} "says {rules}"', generals=n, order=order, algorithm=algorithm
            )
            violations.append(bool(violated(sim, undecided=True)))
    return violations


@pytest.mark.parametrize(("n", "m"), [(5, 0), (4, 1), (7, 2), (10, 3)])
def test_message_count_of_om(request: pytest.FixtureRequest, n: int, m: int) -> None:
    runs = [run_campaign(seed=seed, generals=n, m=m, traitors=m) for seed in range(5)]
    assert runs[0].params.message_count == messages(n, m)
    expected = {"messages": messages(n, m), "rounds": m + 1, "agreed": 1, "valid": 1}
    rows = [mean(name, [float(sim.metrics()[name]) for sim in runs], value) for name, value in expected.items()]
    assert not any(row.bound for row in rows), "each run has to have them exactly"
    agree(request, f"OM({m}), n={n}", rows)


@pytest.mark.parametrize(
    ("algorithm", "n", "behaviours", "breaks"), [("om", 4, 40, 0), ("om", 3, 16, 1), ("sm", 3, 16, 0)]
)
def test_every_behaviour_of_one_traitor(
    request: pytest.FixtureRequest, algorithm: str, n: int, behaviours: int, breaks: int
) -> None:
    violations = outcomes(n, algorithm)
    assert len(violations) == behaviours
    row = Row("some behaviour breaks IC1 or IC2", breaks, float(any(violations)), 0.0, len(violations))
    agree(request, f"{algorithm.upper()}(1), n={n}", [row])


@pytest.mark.parametrize(
    ("algorithm", "n", "m", "breaks"),
    [("om", 6, 2, 1), ("om", 7, 2, 0), ("om", 9, 3, 1), ("sm", 6, 2, 0), ("sm", 7, 5, 0)],
)
def test_number_of_traitors_tolerated(
    request: pytest.FixtureRequest, algorithm: str, n: int, m: int, breaks: int
) -> None:
    params = {"generals": n, "m": m, "traitors": m, "algorithm": algorithm}
    violations = [
        bool(violated(run_campaign(seed=seed, strategy=strategy, **params), undecided=True))
        for seed, strategy in product(range(8), ("random", "flip", "split", "silent", "ambush"))
    ]
    row = Row("m traitors can break IC1 or IC2", breaks, float(any(violations)), 0.0, len(violations))
    agree(request, f"{algorithm.upper()}({m}), n={n}", [row])
