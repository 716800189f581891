"""PBFT matches the published message counts per request and per view change, and doubles its timeouts."""

from collections.abc import Sequence

import pytest

from engine.base.duration import SECOND
from swarmscope import simulate
from tests.support.fidelity import Row, agree

pytestmark = pytest.mark.fidelity

SOURCE = "Castro & Liskov 1999"
DELAY_S = 0.05  # a view's timer starts when 2f+1 view-changes arrive, one message delay after they were sent

# f, messages between replicas per request, and the same with the request and the replies.
COUNTS = [(1, 24, 29), (2, 84, 92), (3, 180, 191), (5, 480, 497), (10, 1860, 1892)]


def exact(label: str, samples: Sequence[float], expected: float) -> Row:
    """Return a row for a value that must be exact in every run. It shows the worst sample."""
    worst = max(samples, key=lambda sample: abs(sample - expected))
    return Row(label, expected, worst, 0.0, len(samples))


@pytest.mark.parametrize("authentication", ["none", "mac"])
@pytest.mark.parametrize(("f", "ordering", "total"), COUNTS)
def test_messages_per_request(
    request: pytest.FixtureRequest, f: int, ordering: int, total: int, authentication: str
) -> None:
    params = {"f": f, "requests": 50, "checkpoint_interval": 0, "batch": 1, "authentication": authentication}
    results = [simulate("pbft", params=params, seed=seed).metrics() for seed in range(3 if f < 5 else 1)]
    agree(
        request,
        f"f={f}, authentication {authentication}",
        [
            exact("messages, replica to replica", [one["messages_per_request"] for one in results], ordering),
            exact("messages in all", [one["messages_per_request_total"] for one in results], total),
            exact("answered", [one["committed"] for one in results], 50),
        ],
    )


@pytest.mark.parametrize("latency_model", ["constant", "uniform", "lognormal"])
@pytest.mark.parametrize("rate", [0.2, 5, 200])
def test_messages_do_not_depend_on_load_or_delays(
    request: pytest.FixtureRequest, rate: float, latency_model: str
) -> None:
    params = {
        "requests": 40,
        "clients": 4,
        "rate": rate,
        "latency_model": latency_model,
        "checkpoint_interval": 0,
        "timeout": 10,
    }
    results = [simulate("pbft", params=params, seed=seed).metrics() for seed in range(5)]
    subject = f"f=1, rate {rate}, latency {latency_model}"
    agree(request, subject, [exact("messages", [one["messages_per_request"] for one in results], 24)])


@pytest.mark.parametrize("f", [1, 2, 3, 4])
def test_a_view_change_with_a_crashed_primary(request: pytest.FixtureRequest, f: int) -> None:
    n = 3 * f + 1
    params = {"f": f, "requests": 20, "checkpoint_interval": 0}
    results = [simulate("pbft", params=params, seed=seed, script="at 3s crash r0").metrics() for seed in range(3)]
    agree(
        request,
        f"f={f}, crashed primary",
        [
            exact("view-change messages", [one["view_change_messages"] for one in results], (n - 1) ** 2),
            exact("new-view messages", [one["new_view_messages"] for one in results], n - 1),
            exact("view", [one["view"] for one in results], 1),
            exact("answered", [one["committed"] for one in results], 20),
        ],
    )


@pytest.mark.parametrize("timeout", [0.5, 1.0])
def test_the_timeout_doubles_for_each_view_that_fails(request: pytest.FixtureRequest, timeout: float) -> None:
    """Three views fail, because a linear backoff gives the same first two timeouts."""
    params = {"f": 4, "requests": 0, "timeout": timeout, "latency_model": "constant"}
    waits = {1: [], 2: [], 3: []}
    for seed in range(3):
        sim = simulate("pbft", params=params, seed=seed, script="at 3s crash r0,r1,r2,r3", until=3 + 14 * timeout)
        first = {
            note.data["view"]: note.time / SECOND
            for note in reversed(sim.trace.notes)
            if note.kind == "view-change" and note.data["count"] == 1
        }
        assert sorted(first) == [1, 2, 3, 4]
        for view, samples in waits.items():
            samples.append(round(first[view + 1] - first[view] - DELAY_S, 6))
    rows = [exact(f"timeout of view {view}", samples, 2 ** (view - 1) * timeout) for view, samples in waits.items()]
    agree(request, f"timeout {timeout}", rows)


def test_with_f_plus_one_colluders_agreement_breaks_and_with_f_it_does_not() -> None:
    for seed in range(10):
        for f in (1, 2):
            colluders = [f"r{number}" for number in range(f + 1)]
            for count, breaks in ((f, False), (f + 1, True)):
                script = f"at 2s byzantine {','.join(colluders[:count])} colluder"
                sim = simulate("pbft", params={"f": f, "requests": 20}, seed=seed, script=script, until=25)
                violated = [one["name"] for one in sim.invariants() if not one["holds"]]
                assert ("agreement" in violated) == breaks, (seed, f, count)
