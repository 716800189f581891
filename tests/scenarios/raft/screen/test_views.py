"""The election timers of Raft's main view, compared with the moments at which servers really start elections."""

import pytest

from engine.base.duration import MILLISECOND, NEVER, SECOND
from scenarios.launch import launch
from scenarios.raft.queries.cluster import current_leader, servers
from scenarios.raft.screen.views import logs_view
from tests.support.app import open_live_screen, screen_text, settle


def started(seed=1):
    """Return a run that has a leader, and one of its followers."""
    sim = launch("raft", {"requests": 0}, seed)
    sim.run(until=1.013)
    return sim, next(server for server in servers(sim) if server is not current_leader(sim))


def timer(sim, server):
    return next(row.timer for row in logs_view(sim).rows if row.id == server.id)


def run_to(sim, time):
    sim.run(until=time / SECOND)


@pytest.mark.parametrize("seed", [1, 2, 3])
@pytest.mark.parametrize("fault", ["", "skew {} +5s", "skew {} +50%", "skew {} -40%", "slow {} 3x"])
def test_a_timer_reaches_zero_when_its_server_starts_an_election(fault, seed):
    sim, follower = started(seed)
    if fault:
        sim.apply(fault.format(follower.name))
    sim.run(until=1.337)
    sim.apply(f"partition {follower.name} | *")
    sim.run(until=1.36)
    term, deadline = follower.term, sim.now + timer(sim, follower).remaining
    for time in ((sim.now + deadline) // 2, deadline - 10):
        run_to(sim, time)
        assert timer(sim, follower).remaining == pytest.approx(deadline - time, abs=5)
        assert follower.term == term
    run_to(sim, deadline + 10)
    assert (follower.term, follower.raft_state) == (term + 1, "candidate")
    assert timer(sim, follower).remaining > 90 * MILLISECOND


def test_a_message_from_the_leader_resets_the_timer():
    sim, follower = started()
    resets = 0
    for _ in range(200):
        before, contact = timer(sim, follower), follower.last_leader_contact
        run_to(sim, sim.now + MILLISECOND)
        after = timer(sim, follower)
        if follower.last_leader_contact == contact:
            assert after.remaining == before.remaining - MILLISECOND
        else:
            resets += 1
            assert after.duration - after.remaining <= MILLISECOND
        assert after.duration == follower.election_timeout
    assert resets >= 2


def test_the_timer_of_a_frozen_server_runs_out_and_fires_when_it_thaws():
    sim, follower = started()
    sim.apply(f"partition {follower.name} | *")
    sim.apply(f"freeze {follower.name}")
    term, remaining = follower.term, timer(sim, follower).remaining
    run_to(sim, sim.now + remaining - MILLISECOND)
    assert timer(sim, follower).remaining == MILLISECOND
    sim.run(until=2)
    assert timer(sim, follower).remaining == 0 and follower.term == term
    sim.apply(f"thaw {follower.name}")
    run_to(sim, sim.now + 1)
    assert follower.term == term + 1


def test_a_leader_and_a_crashed_server_have_no_timer():
    sim, follower = started()
    sim.apply(f"crash {follower.name}")
    assert {row.id for row in logs_view(sim).rows if row.timer is None} == {follower.id, current_leader(sim).id}


@pytest.mark.integration
async def test_rewinding_shows_the_timers_of_that_moment():
    async with open_live_screen(scenario="raft") as (screen, pilot):

        def timers():
            screen.draw(everything=True)
            return [row.timer for row in logs_view(screen.sim).rows]

        screen.driver.history.advance(913 * MILLISECOND, NEVER)
        earlier = timers()
        screen.driver.history.advance(3 * SECOND, NEVER)
        assert timers() != earlier
        screen.driver.history.go_to_time(913 * MILLISECOND)
        assert screen.sim.now == 913 * MILLISECOND and timers() == earlier
        await settle(pilot)
        assert all(f"{-(-one.remaining // MILLISECOND)}ms" in screen_text(pilot.app) for one in earlier if one)
