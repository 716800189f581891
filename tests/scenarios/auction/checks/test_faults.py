"""The auction under crashes, partitions and Byzantine agents, and a violation of each invariant."""

from collections import defaultdict
from typing import Any

import pytest

from engine.runtime.events import MESSAGE, SOURCE
from engine.simulation import Simulation
from scenarios.auction.protocol import notes as notes_of
from scenarios.auction.protocol.contractor import Contractor, Job
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.messages import Bid, Grant, Payment, Result
from scenarios.auction.protocol.params import AuctionParams
from scenarios.auction.protocol.trader import HeldTask, Trader
from scenarios.auction.protocol.workload import scheduled_tasks
from scenarios.launch import launch
from swarmscope import simulate
from tests.support.invariants import violated


def play(seed: int = 1, until: float | None = None, script: str = "", **params: Any) -> Simulation:
    return simulate("auction", params=params, seed=seed, until=until, script=script)


def notes(sim: Simulation, kind: str) -> list[Any]:
    return [note for note in sim.trace.notes if note.kind == kind]


def manager(sim: Simulation, name: str) -> Manager:
    found = sim.agent(sim.ids[name])
    assert isinstance(found, Manager)
    return found


def contractor(sim: Simulation, name: str) -> Contractor:
    found = sim.agent(sim.ids[name])
    assert isinstance(found, Contractor)
    return found


def at_work(sim: Simulation) -> tuple[str, str]:
    """Return a contractor and one of its tasks that is less than half done."""
    for agent in sim.agents:
        if isinstance(agent, Contractor):
            for job in agent.jobs.values():
                if agent.ctx.remaining_work(("work", job.task.id)) > job.lasts // 2:
                    return agent.name, job.task.id
    raise AssertionError("nobody is at work")


# --- winners --------------------------------------------------------------------------------------


@pytest.mark.parametrize("fault", ["crash", "freeze", "leave"])
def test_the_task_of_a_failed_winner_is_reawarded(fault: str) -> None:
    sim = launch("auction", {"tasks": 8}, 1)
    sim.run(until=2.0)
    who, task = at_work(sim)
    sim.apply(f"{fault} {who}")
    sim.finish()
    [lost] = [note for note in notes(sim, "lease-lost") if note.data["task"] == task]
    assert sim.names[lost.data["holder"]] == who
    assert 2e6 < lost.time < 2e6 + 4.9e6, "a lease and a window at most"
    assert sim.metrics()["tasks_done"] == 8
    assert sim.metrics()["tasks_reawarded"] >= 1
    assert violated(sim) == []


def test_a_thawed_winner_finds_its_lease_expired() -> None:
    sim = launch("auction", {"tasks": 8}, 1)
    sim.run(until=2.0)
    who, task = at_work(sim)
    sim.apply(f"freeze {who}")
    sim.run(until=9)
    sim.apply(f"thaw {who}")
    sim.run(until=12)
    gone = [note.data for note in notes(sim, "gave-up") if sim.names[note.agent] == who]
    assert task in [data["task"] for data in gone]
    assert sim.metrics()["tasks_done"] == 8
    assert violated(sim) == []


@pytest.mark.integration
@pytest.mark.parametrize("mode", ["silent", "defaulter", "overbidder"])
def test_failed_awards_lower_trust_and_win_rate(mode: str) -> None:
    sim = play(tasks=60, skills=2, script=f"at 0s byzantine c-01 {mode}", deadline=60)
    assert sim.metrics()["tasks_done"] == 60
    assert [note for note in notes(sim, "barred") if note.data["contractor"] == 0]
    won = [note for note in notes(sim, "awarded") if note.data["to"] == 0]
    fair = [note for note in notes(play(tasks=60, skills=2), "awarded") if note.data["to"] == 0]
    assert len(won) < len(fair)
    assert contractor(sim, "c-01").earned <= sum(note.data["price"] for note in won)
    assert violated(sim) == []


@pytest.mark.integration
def test_a_contractor_that_becomes_honest_regains_trust() -> None:
    script = "at 0s byzantine c-01 overbidder\nat 10s byzantine c-01 honest"
    sim = play(tasks=200, skills=2, script=script)
    assert manager(sim, "m-1").reputation.trust[0] == 1.0
    late = [note for note in notes(sim, "awarded") if note.data["to"] == 0 and note.time > 60e6]
    assert late


# --- managers -------------------------------------------------------------------------------------


@pytest.mark.parametrize("fault", ["crash", "freeze", "leave"])
def test_the_standby_takes_over_and_knows_the_open_tasks(fault: str) -> None:
    sim = launch("auction", {"tasks": 20}, 2)
    sim.run(until=3.0)
    open_ = {name for name, record in manager(sim, "m-1").tasks.items() if record.state == "awarded"}
    assert open_
    sim.apply(f"{fault} m-1")
    sim.finish()
    [taken] = notes(sim, "took-over")
    assert sim.names[taken.agent] == "s-1" and taken.time < 6e6
    assert sim.metrics()["tasks_done"] == 20
    assert open_ <= manager(sim, "s-1").tasks.keys()
    again = [note for note in notes(sim, "awarded") if note.data["task"] in open_ and note.data.times > 1]
    assert len(again) <= len(open_) // 2, "most go on where they are"
    assert violated(sim) == []


@pytest.mark.integration
def test_without_its_standby_and_the_witness_a_manager_awards_nothing() -> None:
    sim = play(until=25, tasks=60, script="at 3s crash s-1,w-1")
    awarded = [note.time for note in notes(sim, "awarded")]
    assert max(awarded) < 5.5e6
    sim.apply("restart w-1")
    sim.finish()
    ended = sim.metrics()
    assert ended["tasks_done"] + ended["tasks_expired"] == 60 and ended["tasks_done"] > 40
    assert violated(sim) == []


@pytest.mark.integration
def test_either_the_standby_or_the_witness_suffices() -> None:
    for gone in ("s-1", "w-1"):
        sim = play(tasks=30, script=f"at 3s crash {gone}")
        assert sim.metrics()["tasks_done"] == 30
        assert sim.metrics()["takeovers"] == 0
        assert sim.over


@pytest.mark.integration
def test_leadership_can_change_repeatedly() -> None:
    script = "at 3s crash m-1\nat 10s restart m-1\nat 15s crash s-1\nat 22s restart s-1\nat 27s crash m-1"
    sim = play(tasks=80, script=script)
    assert [sim.names[note.agent] for note in notes(sim, "took-over")] == ["s-1", "m-1", "s-1"]
    assert sim.metrics()["tasks_done"] == 80
    assert violated(sim) == []


def test_a_task_that_only_a_crashed_manager_knew_is_not_forgotten() -> None:
    script = "at 5s crash s-1\nat 5.1s announce m-1 4\nat 5.11s crash m-1\nat 5.2s restart s-1\nat 12s restart m-1"
    sim = play(tasks=3, script=script)
    assert sim.metrics()["tasks_done"] == 4
    assert "t-04" in manager(sim, "s-1").tasks


def test_the_witness_grants_nothing_while_it_hears_the_manager() -> None:
    sim = play(until=20, tasks=60, script="at 3s partition m-1 | s-1")
    assert notes(sim, "took-over") == []
    assert manager(sim, "m-1").leadership.acting


def test_an_award_with_a_stale_term_is_ignored() -> None:
    sim = play(until=3)
    worker = contractor(sim, "c-01")
    worker.terms[0] = 5
    before = dict(worker.jobs), dict(worker.open_bids)
    for event in [event for event in sim.calendar if event[2] == worker.id]:
        worker.on_message(event[3], event[5])
    assert before == (worker.jobs, worker.open_bids)


# --- checkpoints ----------------------------------------------------------------------------------


@pytest.mark.parametrize("mode", ["contract-net", "single-item", "neighbours"])
def test_a_restored_checkpoint_gives_the_same_result(mode: str) -> None:
    params = {"mode": mode, "bids": "adaptive", "rule": "first-price"}
    script = "at 2s crash c-02\nat 3s partition c-01,c-03 | *" if mode == "neighbours" else "at 2s crash m-1,c-02"
    straight = launch("auction", params, 3, script.replace(" | *", " | c-04,c-05,c-06,c-07,c-08"))
    straight.run(events=500)
    saved = straight.checkpoint()
    straight.run(events=1000)
    digest, values = straight.digest, straight.metrics()
    straight.restore(saved)
    straight.run(events=1000)
    assert (straight.digest, straight.metrics()) == (digest, values)


# --- invariants that break ------------------------------------------------------------------------


def test_one_award_detects_two_contractors_on_one_task() -> None:
    sim = launch("auction", {"tasks": 8}, 1)
    sim.run(until=2.0)
    who, task = at_work(sim)
    job = contractor(sim, who).jobs[task]
    other = next(one for one in sim.agents if isinstance(one, Contractor) and not one.jobs and one.name != who)
    other.jobs[task] = job
    other.ctx.note(notes_of.Began(task, job.round, 1, job.lasts))
    assert violated(sim)[0] == "one-award"
    [detail] = [one["detail"] for one in sim.invariants() if one["name"] == "one-award"]
    assert f"{other.name} starts {task} while {who} still holds it" in detail


def test_within_capacity_detects_an_overloaded_contractor() -> None:
    sim = launch("auction", {"tasks": 8}, 1)
    sim.run(until=0.05)
    worker = contractor(sim, "c-01")
    for task in scheduled_tasks(sim.params, 1)[:3]:
        worker.jobs[task.id] = Job(task, 1, 1.0, 10**9, 10, 0)
        worker.ctx.note(notes_of.Began(task.id, 1, len(worker.jobs), 10))
    assert "within-capacity" in violated(sim)


def test_paid_for_results_detects_a_forged_result() -> None:
    sim = launch("auction", {"tasks": 8}, 1)
    sim.run(until=2.0)
    who, name = at_work(sim)
    job = contractor(sim, who).jobs[name]
    manager(sim, "m-1").on_message(sim.ids[who], Result(name, 0, job.round))
    sim.run(until=2.2)  # the standby has to know first
    assert "paid-for-results" in violated(sim)


def test_one_manager_detects_a_forged_vote() -> None:
    sim = launch("auction", {"tasks": 8}, 1)
    sim.run(until=2.0)
    standby = manager(sim, "s-1")
    standby.leadership.claimed_term, standby.leadership.claimed_at, standby.voter.last_heartbeat[0] = (
        2,
        standby.ctx.now,
        -(10**9),
    )
    standby.on_message(sim.ids["w-1"], Grant(0, 2))
    assert "one-manager" in violated(sim)


def test_trades_help_detects_a_trade_that_raises_the_cost() -> None:
    sim = launch("auction", {"mode": "neighbours", "tasks": 1, "contractors": 4}, 1)
    [task] = scheduled_tasks(sim.params, 1)
    traders = sorted([one for one in sim.agents if isinstance(one, Trader)], key=lambda one: one.name)
    sim.run(until=0.01)
    traders.sort(key=lambda one: one.task_cost(task))
    cheap, dear = traders[0], traders[-1]
    cheap.held[task.id] = HeldTask(task, 1.0, 1.0)
    dear.ctx.note(notes_of.Traded(task.id, cheap.id, dear.id, 1.0))
    assert "trades-help" in violated(sim)


def test_every_task_ends_does_not_hold_before_the_end() -> None:
    sim = play(until=3)
    [detail] = [one["detail"] for one in sim.invariants() if one["name"] == "every-task-ends"]
    assert "of 24 tasks have not ended: t-" in detail


def test_a_payment_that_is_repeated_counts_once() -> None:
    sim = play(tasks=1)
    worker = next(one for one in sim.agents if isinstance(one, Contractor) and one.delivered)
    earned = worker.earned
    worker.on_message(sim.ids["m-1"], Payment("t-01", 0, worker.delivered["t-01"], 1, 5.0))
    assert worker.earned == earned


def test_default_parameters() -> None:
    assert AuctionParams().mode == "contract-net"
    assert (AuctionParams().contractors, AuctionParams().managers, AuctionParams().tasks) == (8, 1, 24)


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize(
    ("invariant", "script"),
    [
        # The task outlasts the manager's lease at any pace, and the slow clock keeps the contractor's lease valid.
        ("one-award", "at 1s announce m-1 50\nat 2s skew c-0* -90%\nat 3s partition state:working | *"),
        ("one-manager", "at 1.9s partition m-1 | *\nat 2s skew m-1 -90%"),
    ],
)
def test_a_lease_violation_names_clock_skew_as_its_cause(invariant, script, seed):
    sim = launch("auction", {"tasks": 0}, seed, script)
    sim.run(until=12)
    [result] = [one for one in sim.invariants() if one["name"] == invariant]
    assert result["holds"] is False, f"the script did not violate {invariant}"
    assert result["detail"].endswith("clocks were changed at 2s, and leases require equal clock rates")


@pytest.mark.parametrize("mode", ["contract-net", "single-item"])
def test_an_adaptive_contractor_answers_a_duplicate_call_with_the_same_bid(mode):
    sim = launch("auction", {"mode": mode, "bids": "adaptive", "capacity": 2, "tasks": 30}, 0, "duplicate 100% m-1 > *")
    sim.finish()
    amounts = defaultdict(list)
    for event in sim.trace.ring:
        if isinstance(bid := event[MESSAGE], Bid):
            amounts[event[SOURCE], bid.task, bid.round].append(bid.amount)
    assert max(map(len, amounts.values())) > 1
    assert all(len(set(answers)) == 1 for answers in amounts.values())
