"""The example scenarios in docs/examples behave as their papers predict."""

from contextlib import suppress
from math import fsum, sqrt
from pathlib import Path
from statistics import fmean, stdev
from typing import Any

import pytest

from app.entry.commandline.check.checks import CHECKS
from app.entry.commandline.check.subject import Subject
from engine.base.errors import CommandError
from engine.base.streams import Stream
from engine.declarations.notes import Note
from engine.runtime.events import IN_FLIGHT
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.registry import find
from swarmscope import Agent, simulate
from tests.support.commands import try_command
from tests.support.invariants import violated
from tests.support.paths import ROOT

COMMIT = str(ROOT / "docs" / "examples" / "two_phase_commit.py")
ELECTION = str(ROOT / "docs" / "examples" / "election.py")


def leaders(sim: Simulation) -> int:
    """Return the number of processes that consider themselves the leader."""
    up: list[Any] = sim.alive()
    return sum(0 < one.leader == one.number for one in up)


def test_one_process_wins_and_all_know_it() -> None:
    sim = simulate(ELECTION, {"agents": 12}, seed=3)
    assert leaders(sim) == 1
    assert all(one["holds"] for one in sim.invariants())
    leader = max(agent.number for agent in sim.agents)  # type: ignore[attr-defined]
    assert {agent.leader for agent in sim.agents} == {leader}  # type: ignore[attr-defined]


@pytest.mark.integration
def test_messages_agree_with_chang_and_roberts() -> None:
    """On average n·H(n) candidates and n announcements (CACM 22(5), section 4)."""
    n, trials = 10, 200
    counts = [simulate(ELECTION, {"agents": n}, seed=seed).metrics()["messages"] for seed in range(trials)]
    expected = n * fsum(1 / i for i in range(1, n + 1)) + n
    assert abs(fmean(counts) - expected) <= 4 * stdev(counts) / sqrt(trials)


def test_a_crash_breaks_the_ring() -> None:
    sim = simulate(ELECTION, seed=3, script="at 1ms crash p3")
    assert leaders(sim) == 0
    assert [one["name"] for one in sim.invariants() if not one["holds"]] == ["all-know"]


def test_winning_is_a_key_event() -> None:
    sim = simulate(ELECTION, seed=3)
    [mark] = [found for note in sim.trace.notes if (found := sim.scenario.key_event(sim, note)) is not None]
    winner = max(sim.agents, key=lambda agent: agent.number)  # type: ignore[attr-defined]
    assert (mark.kind, mark.glyph, mark.text) == ("won", "♛", f"{winner.name} has won")


@pytest.mark.integration
def test_participants_block_until_the_coordinator_restarts() -> None:
    kind = find(COMMIT)
    [experiment] = kind.experiments
    for seed in range(5):
        sim = launch(COMMIT, experiment.params, seed, experiment.script)
        sim.run(until=2.9)
        assert [one.log[max(one.log)] for one in sim.agents[1:]] == ["blocked"] * 4  # type: ignore[attr-defined]
        sim.finish()
        assert sim.over == "no running process has an undecided transaction"
        assert all(one["holds"] for one in sim.invariants())


@pytest.mark.integration(everywhere=True)
def test_the_old_name_of_a_renamed_parameter_gives_the_same_run() -> None:
    old, new, default = (simulate(COMMIT, params, seed=1) for params in ({"patience": 0.06}, {"timeout": 0.06}, {}))
    assert old.digest == new.digest != default.digest


def test_a_commit_costs_four_messages_a_participant() -> None:
    assert simulate(COMMIT, {"refusals": 0.0}, seed=1).metrics() == {"blocked": 0, "messages": 4.0}


@pytest.mark.integration
@pytest.mark.parametrize("example", ["election.py", "two_phase_commit.py"])
def test_it_passes_every_check(example: str) -> None:
    subject = Subject(example, find(str(Path(ELECTION).with_name(example))), {})
    assert [problem for check in CHECKS if check.name != "repeatable" and (problem := check.find(subject))] == []


# --- what the paper takes for granted -------------------------------------------------------------


def agreed(sim: Simulation) -> bool:
    """Return whether every running process names the one with the largest number as leader."""
    up: list[Any] = sim.alive()
    return {one.leader for one in up} == {max(one.number for one in up)}


@pytest.mark.integration
@pytest.mark.parametrize("seed", range(4))
@pytest.mark.parametrize(
    "script",
    [
        "at 0s loss 100%\nat 10s loss 0%",
        "at 0s loss 30%\nat 20s loss 0%",
        "at 1ms crash p3\nat 10s restart p3",
        "at 5s crash leader\nat 5.1s restart *",
        "at 5s crash leader\nat 30s restart *",
        "at 5s leave leader",
        "at 5s freeze leader\nat 30s thaw *",
        "at 5s join 5",
        "at 5s join 3\nat 5.1s crash 2\nat 12s restart *\nat 13s leave 2",
        "at 0.2s partition p[0-3] | p[4-7]\nat 20s heal",
        "at 0.1s duplicate 50%\nat 0.1s reorder 50%\nat 0.1s skew p2 +1h\nat 3s latency 2s\nat 20s latency 50ms",
    ],
)
def test_one_leader_is_elected_after_faults_end(script: str, seed: int) -> None:
    sim = simulate(ELECTION, seed=seed, script=script, until=60)
    assert agreed(sim) and leaders(sim) == 1
    assert violated(sim) == []
    sim.run(until=200)
    assert agreed(sim), "and it stays so"


FAULTS = (
    "crash 1", "crash 30%", "restart *", "join 1", "join 2", "leave 1", "freeze 1", "thaw *", "loss 30%", "loss 100%",
    "loss 0%", "partition 50% | 50%", "heal", "duplicate 30%", "reorder 30%", "latency 3s", "slow 1 5x", "skew 1 -1h",
    "crash leader", "leave leader",
)  # fmt: skip
HEALED = ("heal", "loss 0%", "duplicate 0%", "reorder 0%", "latency 50ms", "slow * 1x", "thaw *", "restart *")


@pytest.mark.integration
@pytest.mark.parametrize("seed", range(40))
def test_one_leader_is_elected_after_random_faults(seed: int) -> None:
    draws = Stream(seed, "faults")
    sim = launch(ELECTION, {"agents": draws.between(2, 9)}, seed)
    for command in [*(draws.choice(FAULTS) for _ in range(draws.between(3, 25))), *HEALED]:
        sim.run_to(sim.now + draws.choice([0, 50_000, 1_000_000, 5_000_000]))
        try_command(sim, command)  # nobody to thaw, no leader to crash
    assert len(sim.user_commands) >= len(HEALED)
    sim.run(until=sim.seconds + 60)
    assert agreed(sim)
    assert violated(sim) == []
    assert not [note for note in sim.trace.notes if note.kind == "failed"]


@pytest.mark.integration
@pytest.mark.parametrize("number", [-(10**15), -1, 0, 1, 10**15])
@pytest.mark.parametrize("field", ["number", "hops", "among"])
def test_an_edited_message_neither_loops_forever_nor_hides_the_leader(field: str, number: int) -> None:
    sim = launch(ELECTION, {}, 3)
    edits = 0
    for _ in range(60):
        sim.step()
        for event in [event for event in sim.calendar if event[4] in IN_FLIGHT][:1]:
            with suppress(CommandError):  # the winner's message has no `among`
                sim.apply(f"edit m{event[1]} {field}={number}")
                edits += 1
    sim.run(until=60)
    assert edits > 10 and agreed(sim)
    assert not [note for note in sim.trace.notes if note.kind == "failed"]
    sent = sim.messages["sent"]
    sim.run(until=100)
    assert sim.messages["sent"] - sent < 40 * 8, "the leader's word, and nothing else"


# --- invariants that can fail ---------------------------------------------------------------------


def with_a_mistake(act: str, mistake: Any) -> Simulation:
    """Run an election in which p3's method `act` is replaced by `mistake`."""

    class Mistaken(find(ELECTION)):  # type: ignore[misc]
        def create(self, name: str, role: str) -> Agent:
            process: Agent = super().create(name, role)
            return type("Mistaken", (type(process),), {act: mistake})(self.params) if name == "p3" else process

    return simulate(Mistaken, seed=3, until=30)


def claims(self: Any, sender: int, message: Any) -> None:
    self.leader = self.number
    self.ctx.note(type("Won", (Note,), {"__annotations__": {"number": int, "among": int}})(self.number, 8))


def test_a_false_winner_violates_one_leader() -> None:
    assert "one-leader" in violated(with_a_mistake("on_message", claims))


def test_a_false_leader_leaves_all_know_pending() -> None:
    def believes(self: Any, sender: int, message: Any) -> None:
        self.leader = self.number

    assert "all-know" in violated(with_a_mistake("on_message", believes))


def test_an_edited_number_violates_one_leader() -> None:
    """The smallest of all is told that its own has come round."""
    sim = launch(ELECTION, {}, 3)
    sim.run(until=0.0)
    smallest = min(sim.agents, key=lambda one: one.number)  # type: ignore[attr-defined]
    event = next(event for event in sim.calendar if event[4] in IN_FLIGHT and event[2] == smallest.id)
    sim.apply(f"edit m{event[1]} number={smallest.number}")  # type: ignore[attr-defined]
    sim.run(until=5)
    assert "one-leader" in violated(sim)
    assert agreed(sim), "though it does not last"
