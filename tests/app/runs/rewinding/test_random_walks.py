"""Whatever the scenario, its parameters, the seed and the commands: any walk of steps, jumps, branches and returns ends
at the digest that running straight there gives, and its recording tells all of it."""

from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import pytest
from hypothesis import HealthCheck, example, given, settings
from hypothesis import strategies as st

import app.runs.rewinding.branches
from app.runs.recordings.check import check
from app.runs.recordings.reader import parse_recording
from app.runs.recordings.recorder import Recorder
from app.runs.recordings.replay import start_replay
from app.runs.rewinding.branches import Input
from app.runs.rewinding.history import History
from engine.base.commands.grammar import parse
from engine.base.commands.vocabulary import ScheduledCommand
from engine.base.duration import NEVER
from engine.base.errors import CommandError
from engine.simulation import Simulation
from scenarios.launch import launch
from tests.app.runs.rewinding.support import TRAVELS, Session
from tests.support.app import Clock
from tests.support.cases import cases
from tests.support.recordings import assert_reproduces, header_of

Params = dict[str, Any]

PARAMS = {name: case.walk_params for name, case in cases().items() if case.walk_params is not None}
OWN = {name: case.commands for name, case in cases().items()}
ANY = ["crash 1", "restart 1", "crash 20%", "restart 100%", "freeze 1", "thaw 1", "leave 1", "join", "heal", "cancel",
       "loss 30%", "duplicate 20%", "reorder 20%", "latency 10ms..80ms", "latency 0s", "slow 1 3x"]  # fmt: skip
MOMENTS = st.one_of(
    st.builds("at {}ms ".format, st.one_of(st.sampled_from([0, 1000, 2000]), st.integers(0, 5000))),
    st.builds("at event {} ".format, st.integers(0, 120)),
)


@st.composite
def walks(draw: st.DrawFn) -> tuple[str, Params, int, str, list[tuple[str, Any]]]:
    """Scenario, parameters, seed, script, and what a person does."""
    scenario = draw(st.sampled_from(sorted(PARAMS)))
    commands = st.sampled_from([*ANY, *OWN[scenario]])
    later = st.builds("{}{}".format, MOMENTS, commands)
    script = "\n".join(draw(st.lists(later, max_size=3)))
    steps = st.one_of(
        TRAVELS, TRAVELS, st.tuples(st.just("give"), st.one_of(commands, later)),
        st.tuples(st.just("branch_off"), st.integers(0, 15)), st.tuples(st.just("record")),
    )  # fmt: skip
    params, seed = draw(PARAMS[scenario]), draw(st.integers(0, 99))
    return scenario, params, seed, script, draw(st.lists(steps, min_size=4, max_size=24))


class Recording(Session):
    """A simulated user who starts recording at some point, and later continues from the recording."""

    def __init__(self, scenario: str, params: Params, run: Simulation) -> None:
        self._what = scenario, params
        self._recorder: Recorder | None = None
        self._folder = TemporaryDirectory()
        self._file = Path(self._folder.name, "run.swarm")
        super().__init__(run)

    def let_pass(self, micros: int) -> None:
        """At the scenario's pace, but not too much at a time."""
        until = self.sim.now + round(4 * micros * self.sim.scenario.default_speed)
        self.history.advance(until, 200)
        self._look()

    def branch_off(self, kept: int = 0) -> None:
        """Start a branch that keeps the future commands whose bits are set."""
        to_come = self.history.future_commands()
        try:
            self.driver.branch_off([one for at, one in enumerate(to_come) if kept >> at & 1])
        except CommandError:
            return
        self._look()

    def record(self) -> None:
        """Start recording, or stop, compare the recording with the run, and continue with its replay."""
        if self._recorder is None:
            self._file.unlink(missing_ok=True)
            self._recorder = Recorder.create_file(str(self._file), [self.history], header_of(self.history, *self._what))
            self.driver.observers = [self._recorder.write_updates]
            return
        self._recorder.write_updates()
        assert_reproduces(parse_recording(self._file.read_text("utf-8")))  # had it been killed here
        self._recorder.finish()
        self._recorder = None
        recording = parse_recording(self._file.read_text("utf-8"))
        assert recording.whole
        assert_reproduces(recording)
        for recorded, branch in zip(recording.branches, self.history.tree.branches.values(), strict=True):
            assert branch.end is not None
            assert recorded.end == branch.end
            assert sorted(recorded.later, key=_moment) == sorted(branch.pending, key=_moment)
        _assert_opens_in_another_release(recording)
        self.open(start_replay(recording, self.history.branch.number))


def _assert_opens_in_another_release(recording) -> None:
    """Replay with another seed, which stands for a corrected protocol. The result must be a sound recording."""
    replayed = check(recording._replace(seed=recording.seed + 1)).recording
    assert [branch.end.now for branch in replayed.branches] == [branch.end.now for branch in recording.branches]
    assert_reproduces(replayed)


def _moment(timed: ScheduledCommand) -> tuple[int, int]:
    """A sort key that keeps simultaneous commands in their order."""
    return timed.at or 0, timed.after or 0


SAME_TIME = [("record",), ("let_happen", 9), ("go_back", 3), ("give", "crash 1"), ("branch_off", 0), ("record",)]
BETWEEN = [("record",), ("let_pass", 300_000), ("go_to_time", 0.9), ("give", "crash 1"), ("go_back", 1),
           ("let_happen", 1), ("record",), ("go_to_end",)]  # fmt: skip
OVERTAKEN = [("let_happen", 30), ("give", "at event 30 crash 1"), ("give", "heal"), ("record",), ("branch_off", 1),
             ("let_happen", 3), ("record",), ("let_happen", 9)]  # fmt: skip


@pytest.mark.integration
@given(walks())
@example(("gossip", {"agents": 6}, 7, "at 0s crash 1\nat 0s crash 1\nat 2s crash 1", [("record",), ("record",)]))
@example(("gossip", {"agents": 6, "timing": "rounds"}, 7, "at 2s crash 1\nat 2s crash 1", SAME_TIME))
@example(("gossip", {"agents": 6}, 7, "at 5s crash 1", BETWEEN))
@example(("pbft", {}, 7, "", OVERTAKEN))
@settings(max_examples=50, deadline=None, suppress_health_check=[HealthCheck.function_scoped_fixture])
@pytest.mark.uses()
def test_any_walk_matches_a_direct_run_of_its_commands(
    monkeypatch: pytest.MonkeyPatch, walk: tuple[str, Params, int, str, list[tuple[str, Any]]]
) -> None:
    scenario, params, seed, script, steps = walk
    monkeypatch.setattr(app.runs.rewinding.branches, "BUDGET", 1_000_000)
    monkeypatch.setattr(app.runs.rewinding.branches, "MAX_MARK_INTERVAL", 60)
    session = Recording(scenario, params, launch(scenario, params, seed, script, record=True))
    session.do(steps)
    own = {spec.name: spec for spec in session.sim.scenario.commands}
    for number, branch in session.history.tree.branches.items():
        session.driver.switch(number)
        session.driver.go_to_end()
        again = History(launch(scenario, params, seed, record=True), Clock())
        again.branch.given.extend(
            Input.from_recording(timed) for text in branch.executed if (timed := parse(text, own))
        )
        again.advance(NEVER, branch.events)
        assert (again.sim.digest, again.sim.events) == (session.sim.digest, session.sim.events)
