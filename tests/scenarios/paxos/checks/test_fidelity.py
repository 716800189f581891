"""Paxos against its papers: how many one-way delays a value takes."""

import pytest

from scenarios.launch import launch
from tests.support.fidelity import agree, mean

SOURCE = "Lamport 2006"
QUIET = {"latency_model": "constant", "rate": 0.2, "requests": 12}
TRIALS = range(5)


@pytest.mark.fidelity
@pytest.mark.parametrize(
    ("subject", "params", "delays"),
    [
        ("basic, from a first prepare", {"variant": "basic", "proposers": 1}, 4),
        ("multi, from a stable leader", {"variant": "multi", "proposers": 1}, 2),
        ("fast, from the client, no collision", {"variant": "fast", "proposers": 1}, 2),
    ],
)
def test_message_delays_match_the_paper(
    request: pytest.FixtureRequest, subject: str, params: dict[str, object], delays: int
) -> None:
    samples = []
    for seed in TRIALS:
        sim = launch("paxos", {**QUIET, **params}, seed)
        sim.run(until=2.0)  # until the first leader has its promises
        before = len(sim.agents[0].chosen)  # type: ignore[attr-defined]
        sim.finish()
        assert before < 12 == sim.metrics()["decided"]
        samples.append(sim.meters.percentile("delays", 0.5) or 0.0)
    agree(request, subject, [mean("one-way delays", [round(sample, 1) for sample in samples], delays)])


@pytest.mark.fidelity
def test_a_forwarded_value_takes_one_more_delay(request: pytest.FixtureRequest) -> None:
    samples = []
    for seed in TRIALS:
        sim = launch("paxos", {**QUIET, "variant": "multi", "requests": 0}, seed)
        sim.run(until=2.0)
        sim.apply("propose p-2 tea")
        sim.run(until=2.5)
        known = [note for note in sim.trace.notes if note.kind == "learnt" and note.agent == sim.ids["l-1"]]
        learnt = next(note for note in known if note.data.value == "tea")
        samples.append(round((learnt.time - 2_000_000) / 50_000, 2))
    agree(request, "multi, from its client", [mean("one-way delays", samples, 3)])
