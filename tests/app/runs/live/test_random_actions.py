"""Random actions in single and side-by-side runs. A rewind never changes a run, and whatever is saved repeats it."""

import io
import random
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest

from app.runs.exercises.reader import parse_exercise
from app.runs.export.exercise import write_exercise
from app.runs.export.request import ExportRequest
from app.runs.export.time_span import TimeSpan
from app.runs.links.reader import read_link
from app.runs.links.writer import write_link
from app.runs.live.launch import combine_runs
from app.runs.live.pacing.driver import Driver
from app.runs.live.pacing.runs import Runs
from app.runs.live.tutorials.exercise_trial import play_exercise
from app.runs.recordings.check import check
from app.runs.recordings.header import RecordingHeader
from app.runs.recordings.reader import read
from app.runs.recordings.recorder import Recorder
from app.runs.recordings.replay import start_replay
from engine.base.duration import SECOND
from engine.base.errors import CommandError
from engine.runtime.events import KIND, NUMBER, TIME, Kind
from engine.runtime.execution.matching import pending_messages
from engine.runtime.observers.active_faults import built_in_faults
from engine.simulation import Simulation
from scenarios.launch import launch_sides, read_script
from scenarios.registry import find
from tests.support.app import Clock

pytestmark = pytest.mark.integration

SEEDS = (0, 1, 4, 14)
ACTIONS = 24
SINGLE_RUNS = {"raft": {"servers": 3}, "gossip": {"agents": 5}, "pbft": {"clients": 1, "requests": 2}}
SIDE_BY_SIDE = {"finality": {"f": 1, "interval": 1}}

FAULTS = ["crash 1", "restart *", "freeze 1", "thaw *", "partition {agent} | *", "heal", "loss 30%", "drop {message}"]
HOLDS = ["hold *\nhold timers", "hold * {agent} > *", "hold {message}", "unhold", "deliver {message}"]
STEPS = ["deliver * {agent} > *", "drop * * > {agent}", "fire {agent}", "then crash {agent}", "at {soon}us crash 1"]
COMMANDS = [*FAULTS, *HOLDS, *STEPS, 'when "time > {soon}us" freeze {agent}', "cancel", "cancel"]


class User:
    """Performs the actions that `seed` chooses. One who `rewinds` also looks back after each of them, and returns."""

    def __init__(self, name: str, params: dict[str, Any], seed: int, *, rewinds: bool) -> None:
        self.name, self.params = name, params
        clock = Clock()
        _, *sims = launch_sides(find(name), params, seed)  # without the samples for charts, which are slow
        self.driver = Driver(combine_runs(find(name), params, sims, clock), paused=True, clock=clock)
        self._random = random.Random(seed)
        detours = random.Random(-seed)
        actions = [self._give_command] * 5 + [self._step] * 2 + [self._play] * 2 + [self._branch]
        for _ in range(ACTIONS):
            self._random.choice(actions)()
            if rewinds:
                self._look_back(detours)

    @property
    def state(self) -> list[tuple[Any, ...]]:
        """The position of each side, with its executed and its pending commands."""
        sims = [history.sim for history in self.driver.runs.histories]
        return [(sim.events, sim.now, sim.digest, list(sim.commands), sim.pending) for sim in sims]

    def _give_command(self) -> None:
        sim, choose = self.driver.sim, self._random.choice
        messages = [event[NUMBER] for event in pending_messages(sim)] or [1]
        values = {"agent": choose(sim.names), "message": f"m{choose(messages)}", "soon": sim.now + SECOND // 10}
        for timed in read_script(choose(COMMANDS).format(**values), type(self.driver.runs.scenario)):
            with suppress(CommandError):
                self.driver.apply(timed)

    def _step(self) -> None:
        for _ in range(self._random.randint(1, 6)):
            self.driver.step()

    def _play(self) -> None:
        self.driver.go_to_time(self.driver.sim.now + self._random.randint(1, SECOND // 4))

    def _branch(self) -> None:
        driver = self.driver
        driver.go_to(max(0, driver.sim.events - self._random.randint(1, 8)))
        with suppress(CommandError):
            driver.branch_off([timed for timed in driver.future_commands() if self._random.random() < 0.5])

    def _look_back(self, detours: random.Random) -> None:
        driver, before = self.driver, self.state
        driver.go_to(detours.choice([0, max(0, driver.sim.events - 1), detours.randint(0, driver.sim.events)]))
        driver.go_to_end()
        assert self.state == before

    def save(self, file: Path) -> None:
        runs = self.driver.runs
        header = RecordingHeader(self.name, runs.scenario, self.params, self.driver.sim.seed)
        Recorder.create_file(str(file), runs.histories, header).finish()


def events_of(sim: Simulation) -> list[tuple[int, ...]]:
    return [event[: KIND + 1] for event in sim.trace.ring if event[KIND] != Kind.COMMAND]


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize(("name", "params"), [*SINGLE_RUNS.items(), *SIDE_BY_SIDE.items()])
def test_a_rewind_changes_nothing_and_the_recording_and_the_link_verify(
    name: str, params: dict[str, Any], seed: int, tmp_path: Path
) -> None:
    user = User(name, params, seed, rewinds=True)
    assert user.driver.sim.user_commands
    assert user.state == User(name, params, seed, rewinds=False).state
    user.save(tmp_path / "run.swarm")
    assert check(read(str(tmp_path / "run.swarm"))).report.is_clean
    replay = read_link(write_link("https://example.org/", name, params, user.driver.runs)).replay
    assert replay is not None
    assert check(replay.recording).report.is_clean
    assert [run.branches[-1].end.digest for run in replay.recording.runs] == [side[2] for side in user.state]


@pytest.mark.parametrize(("name", "params"), SINGLE_RUNS.items())
def test_an_exercise_that_is_said_to_repeat_the_run_does(name: str, params: dict[str, Any], tmp_path: Path) -> None:
    repeated = 0
    for seed in SEEDS:
        user = User(name, params, seed, rewinds=False)
        user.save(tmp_path / f"{seed}.swarm")
        recording, branch = read(str(tmp_path / f"{seed}.swarm")), user.driver.history.branch.number
        span = TimeSpan(Runs(start_replay(recording, branch), Clock()), recording.last_digest(branch))
        file = io.StringIO()
        summary = write_exercise(file, span, ExportRequest("exercise", "x"), lambda share, text: None)
        if "and repeats this run" in summary:
            repeated += 1
            sim, played = user.driver.sim, play_exercise(parse_exercise(file.getvalue(), "x")).sim
            own, in_file = events_of(sim), events_of(played)
            assert in_file[: len(own)] == own, seed
            assert all(event[TIME] <= sim.now for event in in_file), seed
            assert set(built_in_faults(played)) == set(built_in_faults(sim)), seed
    assert repeated == len(SEEDS)
