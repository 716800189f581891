"""Grants, denials, counter-offers and leases under each policy, and bargaining."""

import pytest

from engine.base.errors import CommandError
from scenarios.negotiation.commentary.tutorials import BANKER_EXAMPLE, MAX_MIN_EXAMPLE
from scenarios.negotiation.protocol.fair_share import max_min_shares
from scenarios.negotiation.queries.wait_for import current_deadlocks
from tests.scenarios.negotiation.support import TABLE, authors, held, not_holding, notes_of, run

IDLE = {"policy": "first-come", "capacity": "4", "demands": "0,0,0"}  # The processes do only what they are told.


def in_turn(*commands):
    return "\n".join(f"at {second}s {command}" for second, command in enumerate(commands, 1))


# First come, first served


def test_requests_are_served_in_order_even_if_a_later_one_fits():
    script = in_turn("request p0 3", "request p1 4", "request p2 1")
    sim = run(script, until=4, **IDLE)
    assert held(sim) == [3, 0, 0]
    sim.apply("release p0")
    sim.run(until=5)
    assert held(sim) == [0, 4, 0]


@pytest.mark.parametrize(("min_share", "expected", "declined"), [(0.5, [2, 2, 0], []), (0.6, [2, 0, 0], ["p1"])])
def test_a_counter_offer_is_accepted_if_it_is_large_enough(min_share, expected, declined):
    sim = run(in_turn("request p0 2", "request p1 4"), until=6, **IDLE, min_share=min_share)
    assert (held(sim), authors(sim, "declined"), sim.metrics()["counter_offers"]) == (expected, declined, 1)


def test_a_holder_that_wants_more_does_not_wait_behind_a_request_for_what_it_holds():
    assert held(run(in_turn("request p0 3", "request p1 4", "request p0 1"), until=4, **IDLE)) == [4, 0, 0]


def test_a_request_above_the_capacity_is_denied_and_the_process_keeps_the_rest():
    sim = run(in_turn("request p0 3", "request p0 2", "crash p0", "restart p0"), until=6, **IDLE)
    assert held(sim) == [3, 0, 0]
    assert [note.data.reason for note in notes_of(sim, "denied")] == ["it exceeds the capacity"]


@pytest.mark.parametrize("policy", ["first-come", "banker"])
def test_a_full_queue_denies_a_request_which_is_retried(policy):
    sim = run(policy=policy, agents=4, capacity="1", jobs=1, think=0.001, queue_limit=1)
    assert len(set(authors(sim, "denied"))) == 2
    assert sim.metrics()["done"] == 4


def test_a_job_with_half_of_its_request_takes_twice_as_long(tmp_path):
    path = tmp_path / "tasks.csv"
    path.write_text("id,size,capabilities\nx,2,gpu\ny,2,gpu\n")
    sim = run(policy="fair-share", tasks=str(path))
    assert sim.seconds == pytest.approx(2, abs=0.3)  # The default capacity has two units.
    assert run(policy="fair-share", tasks=str(path), capacity="gpu:1").seconds == pytest.approx(4, abs=0.4)


# Leases


@pytest.mark.parametrize("fault", ["crash p0", "freeze p0", "partition p0 | *"])
def test_a_lease_frees_what_an_unreachable_holder_had(fault):
    sim = run(in_turn("request p0 4", "request p1 4", fault), until=10, **IDLE)
    [expiry] = notes_of(sim, "lease-expired")
    assert 3 + 3 < expiry.time / 1e6 < 3 + 4.1
    assert sim.agents[1].held == {"A": 4000}
    assert not not_holding(sim)


def test_a_partitioned_holder_stops_before_its_owner_frees_the_resource():
    sim = run(in_turn("request p0 4", "partition p0 | *"), until=8, **IDLE)
    assert notes_of(sim, "lease-lost")[0].time < notes_of(sim, "lease-expired")[0].time


def test_a_running_holder_keeps_its_lease_through_a_restart_of_the_owner():
    sim = run(in_turn("request p0 4", "request p1 4", "crash A", "restart A"), until=20, **IDLE)
    assert held(sim) == [4, 0, 0]
    assert authors(sim, "acquired") == ["p0"]


@pytest.mark.integration
@pytest.mark.parametrize("mode", ["resources", "philosophers"])
@pytest.mark.parametrize("policy", ["banker", "detect"])
def test_all_jobs_finish_on_a_bad_network(mode, policy):
    sim = run("at 0s duplicate 20%\nat 0s reorder 20%", mode=mode, policy=policy, jobs=3, loss=0.1)
    assert sim.metrics()["done"] == 15
    assert not not_holding(sim)


def test_the_default_lease_allows_for_a_slow_network():
    sim = run(latency=2, jobs=1, agents=2)
    assert (sim.metrics()["done"], sim.warnings) == (2, ())
    assert run(until=0, latency=2, lease=4).warnings[0].endswith("try lease=16")


# Deadlocks


def test_philosophers_stay_deadlocked_without_detection():
    sim = run(until=20, **TABLE, policy="first-come")
    assert [sim.metrics()[name] for name in ("deadlocks", "aborted", "done")] == [1, 0, 0]
    assert not_holding(sim) == {"deadlocks-end", "jobs-finish"}
    sim.apply("crash 1 of deadlocked")
    sim.finish()
    assert (sim.metrics()["done"], not_holding(sim)) == (4, set())


def test_edge_chasing_aborts_only_the_youngest_job():
    sim = run(**TABLE, policy="detect")
    assert (authors(sim, "victim"), sim.metrics()["deadlocks"], sim.metrics()["done"]) == (["p4"], 1, 5)


def test_a_cycle_is_not_a_deadlock_while_another_holder_can_finish():
    """p0 and p1 wait for each other, but p2 also holds a unit of B."""
    script = in_turn("request p0 0/1", "request p1 1/0")
    sim = run(script, until=10, policy="detect", capacity="1,2", demands="1/0,0/1,0/1")
    assert {edge.status for edge in sim.scenario.stage(sim).parts[0].edges} == {"cycle", "none"}
    assert (sim.metrics()["deadlocks"], sim.metrics()["aborted"]) == (0, 0)
    sim.apply("request p2 1/0")
    sim.run(until=12)
    assert (sim.metrics()["deadlocks"], authors(sim, "victim")) == (1, ["p2"])


@pytest.mark.integration
def test_without_faults_every_victim_is_deadlocked():
    sim = run(until=0, jobs=0, capacity="3,2,1")
    victims = 0
    while sim.seconds < 150:
        deadlocked = [sim.names[process] for knot in current_deadlocks(sim) for process in knot]
        sim.step()
        if sim.meters.value("victim") > victims:
            victims += 1
            assert authors(sim, "victim")[-1] in deadlocked
    assert victims > 3


def test_the_banker_keeps_the_last_philosopher_from_its_first_fork():
    metrics = run(**TABLE, policy="banker").metrics()
    assert [metrics[name] for name in ("deferred", "deadlocks", "aborted", "done")] == [1, 0, 0, 5]


def test_the_banker_defers_an_unsafe_request_and_denies_one_above_the_claim():
    sim = run(in_turn("request p1 1/0/2", "request p0 0/2/0", "request p3 1/0/0"), until=4, **BANKER_EXAMPLE)
    assert [sim.metrics()[name] for name in ("granted", "deferred", "denied", "safe_orders")] == [6, 1, 1, 8]
    sim.apply("release p1")
    sim.run(until=5)
    assert held(sim, "B") == [3, 0, 0, 1, 0]


# Fair shares


@pytest.mark.parametrize(
    ("capacity", "demands", "shares"),
    [(10, [1, 2], [1, 2]), (9, [8, 1, 8], [4, 1, 4]), (6, [100, 100, 0], [3, 3, 0]), (5, [], [])],
)
def test_max_min_shares(capacity, demands, shares):
    assert max_min_shares(capacity, demands) == shares


def test_shares_follow_a_crash_and_a_restart_despite_loss():
    sim = run("at 5s crash p0\nat 15s restart p0", until=14, **MAX_MIN_EXAMPLE, loss=0.1)
    assert held(sim) == [2.6, 3.7, 3.7]
    sim.run(until=20)
    assert held(sim) == [2, 2.6, 2.7, 2.7]
    assert not not_holding(sim)


def test_asking_for_more_does_not_raise_a_share():
    assert held(run("at 1s request p3 50", until=3, **MAX_MIN_EXAMPLE)) == [2, 2.6, 2.7, 2.7]


# Bargaining


def test_the_first_offer_is_accepted():
    metrics = run(mode="bargaining").metrics()
    assert (metrics["proposer_share"], metrics["rounds"], metrics["denied"]) == (pytest.approx(5 / 7), 1, 0)


def test_a_greedy_proposer_is_rejected_and_gets_less():
    metrics = run("at 0s byzantine a greedy", mode="bargaining").metrics()
    assert (metrics["proposer_share"], metrics["rounds"], metrics["denied"]) == (pytest.approx(0.9 * 5 / 7), 2, 1)


@pytest.mark.parametrize("script", ["", "at 0s byzantine a greedy"])
def test_every_deal_is_concluded_once_despite_loss(script):
    sim = run(f"{script}\nat 0s duplicate 30%", mode="bargaining", jobs=10, think=0.1, loss=0.4)
    assert (sim.metrics()["granted"], len(notes_of(sim, "confirmed")), not_holding(sim)) == (10, 10, set())


# Commands


def test_a_process_that_joins_runs_its_own_jobs():
    sim = run("at 1s join 1 owner", agents=2, jobs=1)
    assert sorted(authors(sim, "finished")) == ["p0", "p1", "p2"]


def test_an_idle_process_starts_an_extra_job_for_a_request():
    sim = run("at 0.1s request p0 1/0/0", agents=2, jobs=1)
    assert sorted(note.data.job for note in notes_of(sim, "finished")) == ["an extra job", "job 1", "job 1"]


@pytest.mark.parametrize(
    ("params", "command", "message"),
    [
        ({}, "request p1 1", "has 1 amount, but capacity has 3 resources"),
        ({}, "request p1 1/x/0", "'x' is not a number"),
        ({}, "request p1 0/0/0", "cannot request nothing"),
        ({}, "request cpu 1/0/0", "cpu is not a process"),
        ({}, "request p0 1/0/0", "p0 is down"),
        ({}, "release p1", "p1 has no job"),
        (TABLE, "request p1 1", "needs mode=resources"),
    ],
)
def test_an_invalid_command_is_refused(params, command, message):
    sim = run("at 0s crash p0", until=0.01, **params)
    with pytest.raises(CommandError, match=message):
        sim.apply(command)


# Fairness


@pytest.mark.parametrize(
    ("demands", "script", "fairness"),
    [
        ("2,4,15", "", 0.6),
        ("2,4,0", "at 1s request p2 15", 0.6),
        ("2,4,0", "", 0.9),
        ("2,4,15", "at 1s release p2", 0.9),
    ],
)
def test_fairness_counts_a_denied_process_but_not_one_that_wants_nothing(demands, script, fairness):
    sim = run(script, until=3, policy="first-come", capacity="10", demands=demands)
    assert held(sim) == [2, 4, 0]
    assert sim.metrics()["fairness"] == pytest.approx(fairness)


def test_a_demand_above_the_capacity_gets_a_fair_share():
    sim = run(until=3, policy="fair-share", capacity="10", demands="2,4,15")
    assert (held(sim), sim.metrics()["denied"]) == ([2, 4, 4], 0)
