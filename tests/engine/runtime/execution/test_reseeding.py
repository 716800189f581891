"""`reseed N` changes all later random draws, and the run stays reproducible."""

from pathlib import Path

import pytest

from app.runs.recordings.reader import read
from app.runs.recordings.recorder import Recorder
from app.runs.recordings.replay import start_replay
from app.runs.rewinding.history import History
from engine.base.commands.grammar import parse
from engine.base.streams import Stream
from engine.declarations.agent import Agent
from engine.declarations.scenario import Scenario
from engine.simulation import Simulation
from scenarios.launch import launch
from tests.support.recordings import assert_reproduces, header_of

SCENARIOS = ["gossip", "raft", "scaling", "pow"]


def times(sim: Simulation, since: int) -> list[int]:
    """When each event after one happened."""
    return [event.time for index in range(since, sim.events + 1) if (event := sim.trace.event(index)) is not None]


@pytest.mark.integration
@pytest.mark.parametrize("name", SCENARIOS)
def test_the_reseed_number_determines_the_continuation(name: str) -> None:
    def future(number: int) -> Simulation:
        sim = launch(name, {}, 3)
        sim.run(events=150)
        sim.apply(f"reseed {number}")
        sim.run(events=600)
        return sim

    one, other, again = future(1), future(2), future(1)
    assert one.digest == again.digest
    assert times(one, 1)[:150] == times(other, 1)[:150]
    assert times(one, 152) != times(other, 152)


@pytest.mark.integration
@pytest.mark.parametrize("name", SCENARIOS)
def test_a_checkpoint_restores_the_stream_seed(name: str) -> None:
    sim = launch(name, {}, 3)
    sim.run(events=150)
    sim.apply("reseed 1")
    sim.run(events=150)
    checkpoint = sim.checkpoint()
    sim.run(events=300)
    for other in (sim, launch(name, {}, 3)):
        digest = sim.digest
        other.restore(checkpoint)
        other.run(events=300)
        assert other.digest == digest
    start = launch(name, {}, 3)
    sim.restore(start.checkpoint())  # and the way back, to before the command
    for other in (sim, start):
        other.run(events=400)
    assert sim.digest == start.digest


@pytest.mark.integration
def test_a_recording_with_a_reseed_can_be_replayed(tmp_path: Path) -> None:
    history = History(launch("gossip", {}, 3), lambda: 0.0)
    file = str(tmp_path / "run.swarm")
    with Recorder.create_file(file, [history], header_of(history, "gossip", {})):
        history.advance(2_000_000, 500)
        timed = parse("reseed 7")
        assert timed is not None
        history.apply(timed)
        history.advance(4_000_000, 500)
    recording = read(file)
    assert "reseed 7" in str(recording.branches[0].commands[0])
    assert_reproduces(recording)
    assert start_replay(recording).branch.events == history.sim.events


class Drawer(Agent):
    """Keeps a stream of its own, deep in its state, and remembers that chance has turned."""

    def __init__(self, params: object = None) -> None:
        self.own = {"stream": [Stream(1, "own")]}
        self.turned = 0

    def on_reseed(self) -> None:
        self.turned += 1


class Drawing(Scenario):
    """Two agents that draw."""

    name = "drawing"
    title = "Drawing"

    def population(self) -> list[tuple[str, str]]:
        return [("d-1", "drawer"), ("d-2", "drawer")]

    def create(self, name: str, role: str) -> Agent:
        return Drawer()


def test_streams_in_agent_state_are_reseeded_and_agents_are_notified() -> None:
    sim = Simulation(Drawing())
    sim.run(events=1)
    sim.apply("reseed 5")
    drawer = sim.agents[0]
    assert isinstance(drawer, Drawer)
    assert drawer.turned == 1
    assert drawer.own["stream"][0].word() != Stream(1, "own").word()


def test_reseeding_twice_with_one_number_does_not_repeat_the_draws() -> None:
    sim = launch("gossip", {}, 3)
    drawn = []
    for _ in range(3):
        drawn.append(sim.agents[0].rng.word())
        sim.apply("reseed 5")
    assert len(set(drawn)) == 3


@pytest.mark.integration
@pytest.mark.parametrize("mining", ["real", "sampled"])
def test_reseeding_redraws_the_miner_of_the_next_block(mining: str) -> None:
    def next_find(number: int) -> int:
        sim = launch("pow", {"mining": mining}, 3)
        sim.run(until=2)
        sim.apply(f"reseed {number}")
        while not any(note.kind == "mined" for note in sim.trace.notes):
            sim.run(events=1)
        return sim.now

    assert len({next_find(number) for number in range(4)}) == 4
