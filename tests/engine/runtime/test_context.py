"""An agent's clocks, timers, work and view of the other agents."""

import pytest

from engine.base.errors import CommunicationError, ScenarioError
from engine.declarations.notes import Note
from swarmscope import Agent, Role, Scenario, simulate
from tests.support.engine import MS, S, puppet_run, received_messages
from tests.support.handlers import timer_delay


class Elected(Note):
    term: int
    leader: int


def test_true_time_ignores_skew_and_the_steady_clock_only_drifts() -> None:
    sim = puppet_run()
    ctx = sim.agents[0].ctx
    ctx.set_pace(drift=100_000)
    sim.run(until=1)
    ctx.set_clock(-500 * MS)
    assert (ctx.true_time, ctx.now, ctx.steady) == (S, 500 * MS, 1100 * MS)


def test_setting_the_clock_keeps_the_duration_of_a_timer() -> None:
    agent = puppet_run().agents[0]
    agent.ctx.set_timer("a", S)
    agent.ctx.set_clock(500 * MS)
    assert timer_delay(agent, "a") == S


def test_a_timer_expires_at_the_first_microsecond_at_which_a_drifting_clock_has_reached_it() -> None:
    agent = puppet_run().agents[0]
    agent.ctx.set_pace(drift=500_000)
    agent.ctx.set_timer("a", 100)
    assert timer_delay(agent, "a") == 67


def test_a_new_drift_rescales_timers_but_not_work() -> None:
    agent = puppet_run().agents[0]
    agent.ctx.set_timer("timer", S)
    agent.ctx.work("work", S)
    agent.ctx.set_pace(drift=1_000_000)
    assert (timer_delay(agent, "timer"), timer_delay(agent, "work")) == (S // 2, S)


def test_a_negative_delay_expires_now() -> None:
    agent = puppet_run().agents[0]
    agent.ctx.set_timer("a", -5)
    assert timer_delay(agent, "a") == 0


def test_remaining_work_is_measured_at_normal_speed_and_pauses_in_a_freeze() -> None:
    sim = puppet_run()
    ctx = sim.agents[0].ctx
    sim.apply("slow p-1 2x")
    ctx.work("a", S)
    sim.run(until=1)
    sim.apply("freeze p-1")
    ctx.work("b", MS)
    sim.run(until=5)
    assert [ctx.remaining_work(name) for name in "abc"] == [S // 2, MS, 0]
    assert ctx.cancel_timer("a") and not ctx.cancel_timer("a") and ctx.remaining_work("a") == 0


def test_agents_that_are_down_count_as_peers_and_those_that_left_do_not() -> None:
    sim = puppet_run(5, extras=2)
    ctx = sim.agents[1].ctx
    sim.apply("leave p-3")
    sim.apply("crash x-1")
    assert (ctx.peers(), ctx.peers("extra"), ctx.successor, sim.agents[4].ctx.successor) == ([0, 3, 4], [3, 4], 3, 0)
    assert (ctx.has_left(2), ctx.has_left(3), ctx.agents_so_far) == (True, False, 5)
    assert [ctx.role_of(agent) for agent in (-1, 2, 5)] == ["", "puppet", ""]
    with pytest.raises(CommunicationError, match="there is no role 'extras'"):
        ctx.peers("extras")


def test_changes_grows_with_every_join_and_leave_but_not_with_a_crash() -> None:
    sim, counts = puppet_run(), []
    for command in ("crash p-2", "join", "leave p-3"):
        sim.apply(command)
        counts.append(sim.agents[0].ctx.changes)
    assert counts == [3, 4, 5]


def test_note_once_compares_the_given_fields_of_all_agents() -> None:
    sim = puppet_run()
    for agent, note in zip(sim.agents, (Elected(1, 0), Elected(1, 1), Elected(2, 1)), strict=True):
        agent.ctx.note_once(note, "term")
    assert [noted.agent for noted in sim.trace.notes] == [0, 2]


def test_a_partition_blocks_no_message_to_oneself() -> None:
    sim = puppet_run()
    sim.apply("partition p-1 | p-2, p-3")
    sim.agents[0].ctx.send(0, "a")
    sim.run(until=1)
    assert received_messages(sim, 0) == ["a"]


def test_a_restore_removes_a_later_skew_and_slowness() -> None:
    sim = puppet_run()
    checkpoint = sim.checkpoint()
    for command in ("skew p-1 +1s", "skew p-1 +5%", "slow p-1 2x"):
        sim.apply(command)
    sim.restore(checkpoint)
    ctx = sim.agents[0].ctx
    assert (ctx.now, ctx.steady, ctx.drift, ctx.slowness) == (0, 0, 0, 1000)


def test_spawning_an_unknown_role_names_the_roles():
    class Boss(Agent):
        def on_start(self):
            self.ctx.spawn("wroker")

    class Team(Scenario):
        name = "team"
        roles = (Role("boss", Boss, 1), Role("worker{}", Agent, 0))

    with pytest.raises(ScenarioError, match="team has no role 'wroker'; its roles are boss, "):
        simulate(Team)


@pytest.mark.parametrize("name", ["", 3])
def test_a_crash_point_needs_a_name(name) -> None:
    with pytest.raises(TypeError, match="a crash point needs a name"):
        puppet_run().agents[0].ctx.crash_point(name)
