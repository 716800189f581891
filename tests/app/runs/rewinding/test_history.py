"""Tests that every earlier state of a run can be restored exactly."""

from itertools import pairwise
from typing import Any

import pytest
from hypothesis import HealthCheck, example, given, settings
from hypothesis import strategies as st

import app.runs.rewinding.branches
from app.runs.rewinding.branches import Branch, BranchTree, DigestMark, Input, Position
from app.runs.rewinding.history import History, run_safely
from engine.base.commands.grammar import parse, parse_script
from engine.base.commands.vocabulary import ScheduledCommand
from engine.base.duration import NEVER
from engine.base.errors import CommandError
from engine.runtime.trace.ring import CAPACITY
from engine.simulation import Simulation
from scenarios.gossip.scenario import Gossip
from scenarios.launch import launch
from tests.app.runs.rewinding.support import TRAVELS, Session, moment
from tests.support.app import Clock

PARAMS = {"agents": 6, "topology": "ring", "interval": 0.5, "timing": "poisson"}
OWN = {spec.name: spec for spec in Gossip.commands}


def run(script: str = "", seed: int = 7) -> Simulation:
    return launch("gossip", PARAMS, seed, script, record=True)


def command(text: str) -> ScheduledCommand:
    timed = parse(text, OWN)
    assert timed is not None
    return timed


AGENTS = st.sampled_from(["a-01", "a-02", "a-03", "a-04", "1", "50%"])
NOW = st.one_of(
    st.builds("{} {}".format, st.sampled_from(["crash", "restart", "freeze", "thaw", "leave"]), AGENTS),
    st.sampled_from(
        [
            "partition a-01,a-02 | a-03,a-04",
            "partition a-02 > a-03",
            "heal",
            "cancel",
            "join",
            "loss 30%",
            "duplicate 40%",
            "reorder 40%",
            "latency 10ms..80ms",
            "bandwidth 2kB/s",
            "skew a-02 +50ms",
            "slow a-03 3x",
            "byzantine a-02 liar",
            "rumour a-03 news",
        ]
    ),
)
LATER = st.one_of(
    st.builds("at {}ms {}".format, st.integers(0, 4000), NOW),
    st.builds("at event {} {}".format, st.integers(0, 80), NOW),
)
STEPS = st.one_of(TRAVELS, st.tuples(st.just("give"), NOW), st.tuples(st.just("give"), LATER))


@pytest.fixture(autouse=True)
def _many_checkpoints(monkeypatch: pytest.MonkeyPatch) -> None:
    """As many as a long run has, of which some must go."""
    monkeypatch.setattr(app.runs.rewinding.branches, "BUDGET", 200_000)


SCRIPTS = st.sampled_from(["", "at 300ms crash a-02\nat 900ms restart a-02\nat event 9 heal"])
CUT = [("let_pass", 123_456), ("give", "crash a-01"), ("let_happen", 3), ("go_back", 2), ("let_happen", 5)]
LATER_THAN_TWO = [("let_happen", 12), ("go_back", 4), ("let_happen", 4)]
OTHERS = [("let_happen", 9), ("go_back", 4), ("give", "crash a-01"), ("let_happen", 4), ("switch", 0), ("go_to_end",)]


@pytest.mark.integration
@given(st.lists(STEPS, max_size=16), SCRIPTS)
@example(CUT, "")
@example(LATER_THAN_TWO, "at event 9 crash a-02\nat 0s loss 50%")
@example(OTHERS, "")
@settings(max_examples=120, suppress_health_check=[HealthCheck.function_scoped_fixture])
def test_a_seek_restores_the_exact_state(steps: list[tuple[str, Any]], script: str) -> None:
    session = Session(run(script))
    session.do(steps)
    session.go_back(session.sim.events)


@pytest.mark.integration
@given(st.lists(STEPS, max_size=16))
@example([*OTHERS, *CUT])
@settings(max_examples=120, suppress_health_check=[HealthCheck.function_scoped_fixture])
def test_every_branch_matches_a_direct_run_of_its_commands(steps: list[tuple[str, Any]]) -> None:
    """However a branch came about, the commands that it remembers lead to the same moment."""
    session = Session(run())
    session.do(steps)
    for number, branch in session.history.tree.branches.items():
        session.driver.switch(number)
        session.go_to_end()
        again = straight(branch.executed)
        again.advance(NEVER, branch.events)
        assert (again.sim.digest, again.sim.events) == (session.sim.digest, branch.events)
        assert session.history.end_mark(branch) == DigestMark(branch.events, branch.now, again.sim.digest)


def straight(commands: list[str]) -> History:
    """A run to which these commands come, as a recording has them."""
    history = History(run(), Clock())
    history.branch.given.extend(Input.from_recording(command(text)) for text in commands)
    return history


# --- regressions ----------------------------------------------------------------------------------


def test_a_command_given_between_two_events_is_kept() -> None:
    sim = run()
    history = History(sim, Clock())
    sim.run(until=1.2345)
    history.apply(command("crash a-01"))
    sim.run(events=10)
    digest = moment(sim)
    sim.run(events=3)
    history.go_to(sim.events - 3)
    assert moment(sim) == digest
    assert sim.commands == ["at 1.2345s crash a-01"]


def test_an_earlier_moment_after_the_same_event_is_the_past_as_well() -> None:
    sim = run()
    history = History(sim, Clock())
    history.advance(NEVER, 20)
    events, now = sim.events, sim.now
    history.advance(now + 2, NEVER)
    history.go_to_time(now + 1)
    assert sim.events == events and sim.now == now + 1 < history.branch.now
    history.apply(command("crash a-01"))
    assert history.branch.number == 2


def test_a_script_command_is_not_executed_twice() -> None:
    sim = run("at event 5 crash a-02")
    history = History(sim, Clock())
    sim.run(events=20)
    digest = moment(sim)
    sim.run(events=1)
    history.go_to(20)
    assert moment(sim) == digest


def test_an_undone_command_is_not_executed_again() -> None:
    sim = run()
    history = History(sim, Clock())
    sim.run(events=10)
    history.apply(command("crash a-01"))
    history.apply(command("at 5s crash a-02"))
    history.go_to(10)
    sim.run(until=6.0)
    assert sim.commands == []


def test_a_scheduled_command_survives_a_rewind_to_after_it_was_given() -> None:
    sim = run()
    history = History(sim, Clock())
    sim.run(events=10)
    history.apply(command("at 5s crash a-02"))
    sim.run(events=10)
    history.go_to(15)
    sim.run(until=6.0)
    assert sim.commands == ["at 5s crash a-02"]


def test_a_scheduled_command_is_restored_between_two_events() -> None:
    sim = run()
    history = History(sim, Clock())
    sim.run(events=10)
    history.advance_clock(sim.now + 1)
    history.apply(command("at 5s crash a-02"))
    there = history.position
    history.go_to_time(there.now - 1)
    assert sim.pending == []
    history.seek_start(index=there.events, now=there.now)
    history.seek_step(index=there.events, now=there.now)
    assert [str(one) for one in sim.pending] == ["at 5s crash a-02"]
    assert history.position == there


def test_a_refused_script_command_does_not_stop_the_run() -> None:
    sim = run("at 100ms restart a-01\nat 200ms crash a-02\nat 300ms crash a-02")
    history = History(sim, Clock())
    assert run_safely(sim, NEVER, 60) == 60
    digest = moment(sim)
    run_safely(sim, NEVER, 5)
    history.go_to(60)
    assert moment(sim) == digest
    assert sim.commands == ["at 200ms crash a-02"]


def test_rewinding_past_a_join_removes_the_agent() -> None:
    sim = run()
    history = History(sim, Clock())
    sim.run(events=10)
    history.apply(command("join 2"))
    sim.run(events=10)
    assert len(sim.present()) == 8
    history.go_to(10)
    assert len(sim.present()) == 6


@pytest.mark.integration
def test_checkpoints_are_thinned_out_and_the_first_one_stays() -> None:
    sim = run()
    history = History(sim, Clock())
    for _ in range(120):
        sim.run(events=7)
        history.add_running_time(1.0)
    indices = [saved.checkpoint.index for saved in history.tree.saved]
    assert history.tree.checkpoint_bytes <= app.runs.rewinding.branches.BUDGET
    assert len(indices) < 121
    assert indices[0] == 0 and indices[-1] == sim.events
    assert indices == sorted(indices)


@pytest.mark.integration
def test_checkpoints_are_thinned_evenly(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(app.runs.rewinding.branches, "BUDGET", 400_000)
    sim = run()
    history = History(sim, Clock())
    for _ in range(120):
        sim.run(events=7)
        history.add_running_time(1.0)
    indices = [saved.checkpoint.index for saved in history.tree.saved]
    gaps = [after - before for before, after in pairwise(indices)]
    assert 8 < len(gaps) < 100
    assert max(gaps) <= 2 * sim.events / len(gaps)


def test_compressed_checkpoints_share_a_whole_base_and_keep_their_state(monkeypatch):
    monkeypatch.setattr(app.runs.rewinding.branches, "BUDGET", 10**9)
    sim = run()
    history = History(sim, Clock())
    for _ in range(9):
        sim.run(events=7)
        history.take_checkpoint()
    states = [one.checkpoint.data for one in history.tree.saved]
    while history.tree.compress_checkpoint():
        pass
    packed = [one.checkpoint for one in history.tree.saved]
    assert [one.base and one.base.index for one in packed] == [None, *[0] * 7, None, 56]
    assert [one.unpacked() for one in packed] == states


def assert_checkpoint_is_due_after(history: History, seconds: float) -> None:
    history.sim.run(events=100)
    history.add_running_time(0.99 * seconds)
    assert history.tree.saved[-1].checkpoint.index == 0
    history.add_running_time(0.02 * seconds)
    assert history.tree.saved[-1].checkpoint.index == 100


@pytest.mark.parametrize(
    ("last_cost", "cost_before", "interval"),
    [
        pytest.param(0.0001, 0.0001, 0.02, id="the minimum interval"),
        pytest.param(0.01, 0.01, 0.16, id="16 times the cost"),
        pytest.param(0.5, 0.0, 8.0, id="after the first checkpoint"),
        pytest.param(0.5, 0.01, 0.16, id="after one slow checkpoint"),
    ],
)
def test_the_checkpoint_interval_depends_on_the_cost(last_cost: float, cost_before: float, interval: float) -> None:
    history = History(run(), Clock())
    history.spent, history.spent_before = last_cost, cost_before
    assert_checkpoint_is_due_after(history, interval)


def test_slow_evictions_do_not_delay_the_next_checkpoint(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = Clock()
    history = History(run(), clock)
    with monkeypatch.context() as patch:
        patch.setattr(history.tree, "add_checkpoint", lambda saved: clock.pass_by(1.0))
        history.take_checkpoint()
    assert_checkpoint_is_due_after(history, app.runs.rewinding.history.MIN_CHECKPOINT_INTERVAL_S)


@pytest.mark.integration
def test_replaying_a_stretch_takes_no_new_checkpoints(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(app.runs.rewinding.branches, "BUDGET", 10**9)  # an evicted checkpoint would be taken again
    session = Session(run())
    session.let_happen(60)
    taken = len(session.history.tree.saved)
    session.driver.go_to(0)
    session.let_happen(60)
    assert len(session.history.tree.saved) == taken


# --- branches -------------------------------------------------------------------------------------


def at_the_partition() -> Session:
    """Return a run at 3 s that was partitioned at 1 s and healed at 2 s."""
    session = Session(run())
    session.let_pass(1_000_000)
    session.give("partition a-01,a-02 | a-03,a-04")
    session.let_pass(1_000_000)
    session.give("heal")
    session.let_pass(1_000_000)
    return session


@pytest.mark.integration
def test_rewinding_and_advancing_replays_the_commands() -> None:
    session = at_the_partition()
    end = moment(session.sim)
    session.driver.go_to(0)
    assert session.sim.commands == []
    session.go_to_end()
    assert moment(session.sim) == end
    assert len(session.history.tree.branches) == 1


@pytest.mark.parametrize("with_checkpoint", [False, True])
def test_seeking_to_the_same_time_with_fewer_commands_undoes_the_others(with_checkpoint: bool) -> None:
    session = Session(run())
    session.let_pass(1_000_000)
    session.give("crash a-01")
    session.give("crash a-02")
    if with_checkpoint:
        session.history.take_checkpoint()
    session.history.go_to_time(session.sim.now, given=1)
    assert [session.sim.lifecycle.is_down(agent) for agent in (0, 1)] == [True, False]


@pytest.mark.integration
def test_another_command_in_the_past_begins_a_branch_and_the_old_future_is_kept() -> None:
    session = at_the_partition()
    end = moment(session.sim)
    session.driver.go_to_time(1_500_000)
    session.give("crash a-04")
    session.let_pass(1_000_000)
    assert session.history.branch.number == 2
    assert [str(one.timed) for one in session.history.branch.given] == [
        "partition a-01,a-02 | a-03,a-04",
        "crash a-04",
    ]
    session.driver.switch(1)
    assert str(session.sim.health(3)) == "up"
    session.go_to_end()
    assert moment(session.sim) == end


@pytest.mark.integration
def test_a_command_that_is_refused_begins_no_branch() -> None:
    session = at_the_partition()
    session.driver.go_to_time(1_500_000)
    session.give("restart a-01")
    assert len(session.history.tree.branches) == 1
    assert session.history.is_behind


@pytest.mark.integration
def test_a_new_branch_omits_later_commands() -> None:
    session = at_the_partition()
    session.driver.go_to_time(1_500_000)
    assert [str(timed) for timed in session.history.future_commands()] == ["at 2s heal"]
    session.branch_off()
    session.let_pass(2_000_000)
    assert session.sim.network.cuts
    assert session.history.branch.parent == 1


@pytest.mark.integration
def test_a_new_branch_can_keep_some_later_commands() -> None:
    session = at_the_partition()
    session.driver.go_to_time(500_000)
    later = session.history.future_commands()
    assert [str(timed) for timed in later] == ["at 1s partition a-01,a-02 | a-03,a-04", "at 2s heal"]
    session.driver.branch_off(later[:1])
    session.let_pass(3_000_000)
    assert session.sim.network.cuts


@pytest.mark.integration
def test_a_new_branch_drops_scheduled_commands_unless_they_are_kept() -> None:
    script = "at 1s partition a-01,a-02 | a-03,a-04\nat 2s heal\nat 3s crash a-01"
    session = Session(run(script))
    session.let_pass(1_500_000)
    session.driver.branch_off(session.history.future_commands()[1:])
    session.let_pass(3_000_000)
    assert session.sim.network.cuts
    assert str(session.sim.health(0)) == "crashed"
    session.driver.switch(1)
    session.let_pass(3_000_000)
    assert not session.sim.network.cuts


@pytest.mark.integration
def test_branching_at_the_latest_event_is_refused() -> None:
    session = at_the_partition()
    with pytest.raises(CommandError, match="rewind first"):
        session.driver.branch_off()


@pytest.mark.integration
def test_nested_branches_share_their_common_history() -> None:
    session = at_the_partition()
    session.driver.go_to_time(1_500_000)
    session.give("crash a-04")
    session.let_pass(1_000_000)
    session.driver.go_to_time(1_200_000)  # before it diverged from the first
    session.give("crash a-03")
    assert session.history.branch.number == 3
    session.driver.switch(2)
    assert [str(session.sim.health(one)) for one in (2, 3)] == ["up", "up"]
    session.go_to_end()
    assert [str(session.sim.health(one)) for one in (2, 3)] == ["up", "crashed"]


@pytest.mark.integration
def test_key_events_are_visited_in_order() -> None:
    session = at_the_partition()
    session.driver.go_to(0)
    kinds = []
    while (found := session.history.adjacent_key_event(1)) is not None:
        session.go_to_key_event(1)
        kinds.append(found.kind)
    assert [kind for kind in kinds if kind in ("partition", "heal")] == ["partition", "heal"]
    session.go_to_key_event(-1)
    assert session.sim.events < session.history.branch.key_events[-1].index


def test_the_run_searches_ahead_if_no_key_event_is_known() -> None:
    session = Session(run("at 3s crash a-01"))
    session.driver.go_to_key_event(1)
    while session.driver.is_seeking:
        session.driver._run_slice(1.0)
    found = session.history.adjacent_key_event(-1)
    assert found is not None or session.history.branch.key_events
    assert session.history.branch.key_events[-1].index == session.sim.events


def test_the_search_stops_exactly_at_the_next_key_event() -> None:
    session = Session(run("at 3s crash a-01"))
    while "crash" not in [one.kind for one in session.history.branch.key_events]:
        session.driver.go_to_key_event(1)
        while session.driver.is_seeking:
            session.driver._run_slice(1.0)
        assert not session.history.is_behind, "a command here would begin another branch"
    assert session.sim.now == 3_000_000
    session.give("crash a-02")
    assert list(session.history.tree.branches) == [1]


@pytest.mark.integration
def test_an_event_older_than_the_trace_is_found() -> None:
    session = Session(run())
    session.let_happen(5)
    early = session.sim.trace.event(3)
    run_safely(session.sim, NEVER, CAPACITY + 10)
    session.history.record_progress()
    assert session.sim.trace.event(3) is None
    assert session.history.event(3) == early
    assert session.history.event(session.sim.events + 1) is None


@pytest.mark.integration
def test_the_timeline_shows_the_tree() -> None:
    session = at_the_partition()
    session.driver.go_to_time(1_500_000)
    session.give("crash a-04")
    session.let_pass(500_000)
    view = session.history.view()
    assert (view.now, view.current) == (2_000_000, 2)
    first, second = view.branches
    assert (first.parent, first.start, first.end) == (0, 0, 3_000_000)
    assert (second.parent, second.start, second.end) == (1, 1_500_000, 2_000_000)
    assert [text for _, text in first.commands] == ["partition a-01,a-02 | a-03,a-04", "heal"]
    assert second.commands == ((1_500_000, "crash a-04"),)
    assert {one.kind for one in second.key_events} >= {"crash"}
    assert "partition" not in {one.kind for one in second.key_events}


def test_a_script_read_from_a_run_can_be_rewound() -> None:
    script = parse_script("at 1s partition a-01,a-02 | a-03,a-04\nat 3s crash 50%", OWN)
    sim = launch("gossip", PARAMS, 7, script)
    history = History(sim, Clock())
    sim.run(until=2.0)
    index, digest = sim.events, sim.digest
    sim.run(until=4.0)
    history.go_to(index)
    assert sim.digest == digest


def test_a_chain_of_branches_has_no_depth_limit() -> None:
    tree = BranchTree()
    branch = tree.branches[1]
    for number in range(2, 5_001):
        branch = Branch(number, number - 1, Position(number, number, 0), [], [])
        tree.branches[number] = branch
    tree.branches[1].scanned = 1 << 40
    tree.inherit_key_events(branch)
    assert branch.scanned == tree.branches[2].start.events  # as far as all before it were looked at
    assert len(tree.lineage(branch)) == 5_000


@pytest.mark.integration
@given(st.data())
def test_the_lineage_of_a_branch_is_that_of_its_parent_and_itself(data: st.DataObject) -> None:
    tree = BranchTree()
    for number in range(2, 12):
        parent = tree.branches[data.draw(st.integers(1, number - 1))]
        start = Position(*(low + data.draw(st.integers(0, 3)) for low in parent.start))
        tree.branches[number] = Branch(number, parent.number, start, [], [])
    for number in data.draw(st.lists(st.integers(1, 11), max_size=20)):
        expected: dict[int, Position] = {}
        at, shared = tree.branches[number], Position(1 << 62, 1 << 62, 1 << 62)
        while True:
            expected[at.number] = shared
            if not at.parent:
                break
            shared, at = Position(*map(min, shared, at.start, strict=False)), tree.branches[at.parent]
        assert dict(tree.lineage(tree.branches[number])) == expected


@pytest.mark.parametrize(
    "script", ['crash a-01\nwhen "time >= 1ms" freeze a-01', "at 1ms crash a-01\nat 1ms freeze a-01"]
)
@pytest.mark.parametrize("looks_back", [False, True])
def test_a_command_that_was_refused_before_an_input_of_its_time_stays_refused(script: str, looks_back: bool) -> None:
    history = History(launch("gossip", {"agents": 4}, 1, script), Clock())
    history.go_to_time(1_000)
    if looks_back:
        history.go_to(0)
        history.seek_step(index=history.branch.events, now=1_000)
    history.apply(parse("restart a-01", {}))
    history.go_to_time(2_000)
    history.go_to(0)
    history.go_to_time(2_000)
    assert [line.split()[-2] for line in history.sim.commands] == ["crash", "restart"]


def test_a_seek_with_slow_events_returns_near_its_budget(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = Clock()
    history = History(run(), clock)
    advance = history.advance

    def advance_slowly(until: int, events: int, *, given: int) -> int:
        done = advance(until, events, given=given)
        clock.pass_by(done * 0.001)
        return done

    monkeypatch.setattr(history, "advance", advance_slowly)
    assert not history.seek_step(index=1000, budget_s=0.1)
    assert 100 <= history.sim.events <= 150
