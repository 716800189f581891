"""The reason that a PBFT run gives for ending."""

from engine.simulation import Simulation
from swarmscope import simulate


def run_until_first_result(requests: int, script: str = "") -> Simulation:
    sim = simulate("pbft", params={"requests": requests, "clients": 1}, seed=1, until=0, script=script)
    while not sim.agents[-1].completed:
        assert sim.step()
    return sim


def test_the_reason_names_a_replica_that_received_nothing() -> None:
    sim = run_until_first_result(requests=1, script="at 0s partition r3 | r0,r1,r2,c-1")
    sim.finish()
    assert sim.scenario.finished(sim) == "the request completed; r3 missed some without noticing"


def test_the_reason_does_not_mention_replicas_if_all_are_down() -> None:
    sim = run_until_first_result(requests=1)
    sim.apply("crash r0,r1,r2,r3")
    assert sim.scenario.finished(sim) == "the request completed"


def test_the_reason_counts_the_requests_of_a_crashed_client() -> None:
    sim = run_until_first_result(requests=5)
    while sim.agents[-1].pending is None:
        assert sim.step()
    sim.apply("crash c-1")
    sim.finish()
    assert sim.scenario.finished(sim) == "1 of 5 requests completed, 1 unanswered, 3 never sent"
