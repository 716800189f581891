"""Paxos: when a ballot starts, and what the screen says about it."""

import pytest

from engine.simulation import Simulation
from engine.views.framing import Framer
from scenarios.launch import launch
from scenarios.paxos.protocol import notes
from scenarios.paxos.screen import ballot_table

ONE_NACK = """hold *
hold timers
propose p-1 X
deliver prepare p-1 > a-1,a-2,a-3
deliver promise * > p-1
deliver accept p-1 > a-1
propose p-2 Y
deliver prepare p-2 > a-3
"""


def scheduled(script: str, **params: str) -> Simulation:
    sim = launch("paxos", {"rate": 0, **params}, 1, script)
    sim.run(until=0)
    return sim


def notes_of(sim: Simulation, kind: type) -> list[object]:
    return [noted.data for noted in sim.trace.notes if isinstance(noted.data, kind)]


@pytest.mark.integration
@pytest.mark.parametrize(("variant", "proposers"), [("multi", 1), ("multi", 3), ("flexible", 2)])
def test_a_stable_leader_runs_phase_1_once_without_a_fault(variant: str, proposers: int) -> None:
    for seed in range(8):
        sim = launch("paxos", {"variant": variant, "proposers": proposers}, seed)
        sim.run(until=20)
        assert len(notes_of(sim, notes.Begins)) == 1, seed


@pytest.mark.parametrize(
    ("commands", "outcome", "preempted"),
    [
        ("", "1 of 3 for “X”", 0),
        ("deliver accept p-1 > a-3", "1 of 3 for “X”", 0),
        ("deliver accept p-1 > a-2,a-4", "“X” chosen", 0),
        ("deliver nack a-3 > p-1", "preempted", 1),
    ],
)
def test_a_ballot_is_preempted_only_once_its_proposer_abandons_it(commands: str, outcome: str, preempted: int) -> None:
    sim = scheduled(ONE_NACK + commands)
    assert (ballot_table(sim).polls[0].words, sim.metrics()["preempted"]) == (outcome, preempted)


@pytest.mark.parametrize(
    ("script", "variant", "until"),
    [
        ("hold *\npropose p-1 X\n", "basic", "“X” is chosen"),
        (f"{ONE_NACK}deliver nack a-3 > p-1\n", "basic", "“X” is chosen"),
        ("hold *\nwhen p-1 begins hold timers\n", "multi", "phase 1 is complete"),
    ],
)
def test_the_status_line_says_that_a_proposed_value_waits(script: str, variant: str, until: str) -> None:
    sim = scheduled(script, variant=variant)
    sim.apply("propose p-1 Z")
    assert [line.text for line in Framer(sim).event_lines()][-1] == f"p-1 queues “Z” until {until}."


@pytest.mark.parametrize("variant", ["basic", "multi", "fast"])
def test_a_value_that_is_sent_at_once_is_not_reported_as_queued(variant: str) -> None:
    sim = scheduled("hold *", variant=variant)
    sim.apply("propose p-2 Z")
    assert not notes_of(sim, notes.Queued)
