"""The activities in the rows of the Agents pane."""

import random
import re
from itertools import groupby

import pytest

from app.ui.guides.effects import apply_command
from app.ui.guides.repairs import repair_since
from engine.base.viewdata.panes import Concern
from engine.views.framing import Framer
from engine.views.rows import shown_row
from scenarios.common.wordings import Activity
from scenarios.guides import demo_runs, suggested_faults
from scenarios.registry import REAL_TIME_SCENARIOS, find, names
from tests.support.activities import CHECKS, check_activities
from tests.support.demos import demo, recorded_demo, watch

SEEDS = [
    pytest.param(1, marks=pytest.mark.integration),
    *[pytest.param(seed, marks=pytest.mark.slow) for seed in range(2, 12)],
]
STEP_S = 0.25  # on the screen


def activities_of(sim):
    rows = [shown_row(sim, agent) for agent in sim.present()]
    return {row.id: Activity(row.wordings, row.concern) for row in rows if row.wordings}


def has_activities(kind):
    return any(activities_of(sim) for sim in demo_runs(kind, seed=1))


def words_at(name, seed, seconds, script):
    """Return the longest text and the concern of each activity, by the agent's name."""
    (sim,) = recorded_demo(name, seed, script)
    sim.run(until=seconds)
    return {sim.names[agent]: (one.texts[0], one.concern) for agent, one in activities_of(sim).items()}


def check_for(sim, seconds):
    for _ in range(round(seconds / STEP_S)):
        watch(sim, STEP_S)
        check_activities(sim, activities_of(sim))


def random_fault(sim, rng):
    agent, other = rng.sample([sim.names[one] for one in sim.present() if sim.lifecycle.is_up(one)], 2)
    modes = [
        mode.name for mode in sim.scenario.misbehaviours if mode.role in (None, "", sim.agent(sim.ids[agent]).role)
    ]
    byzantine = [f"byzantine {agent} {rng.choice(modes)}"] if modes else []
    partitions = [f"partition {agent} | *", f"partition {agent},{other} | *", f"partition {agent} | {other}"]
    return rng.choice([f"crash {agent}", f"freeze {agent}", f"slow {agent} 5x", "loss 30%", *partitions, *byzantine])


def repair_all(sim, events):
    if repair := repair_since([sim], [events]):
        apply_command(type(sim.scenario), [sim], "\n".join(repair.commands))


@pytest.mark.integration
def test_the_featured_scenarios_and_raft_have_activities_but_their_subclasses_do_not():
    assert {name for name in names() if name not in REAL_TIME_SCENARIOS and has_activities(find(name))} == CHECKS.keys()
    assert not has_activities(type("Changed", (find("pbft"),), {}))
    assert has_activities(type("Kept", (find("pbft"),), {"stories": find("pbft").stories}))


@pytest.mark.integration
def test_backups_wait_for_a_crashed_primary_and_will_time_out():
    rows = words_at("pbft", 17223, 4.6, "at 3s crash r0")
    for backup in ("r1", "r2", "r3"):
        assert re.fullmatch(r"waits for primary r0, times out in \d+ms", rows[backup][0])


@pytest.mark.integration
def test_a_restarted_primary_is_in_an_old_view():
    rows = words_at("pbft", 17223, 9.05, "at 3s crash r0\nat 9s restart r0")
    assert rows["r0"] == ("in old view 0, 15 requests behind", Concern.DIFFERS)
    assert rows["r1"] == ("primary of view 1, orders requests", Concern.NONE)


@pytest.mark.integration
def test_a_replica_without_a_quorum_counts_the_votes_that_it_lacks():
    rows = words_at("pbft", 17223, 4, "at 3s crash r2,r3")
    assert rows["r1"] == ("seq 8 needs 1 more PREPARE", Concern.WAITS)


@pytest.mark.integration
def test_the_side_without_the_update_lacks_it():
    rows = words_at("gossip", 17220, 8, "at 4s partition a-0[1-8] | *")
    assert list(rows.values()) == [("has v2", Concern.NONE)] * 8 + [("cut off, lacks v2, has v1", Concern.DIFFERS)] * 8


@pytest.mark.integration
def test_a_manager_waits_for_the_task_of_a_crashed_contractor():
    rows = words_at("auction", 17221, 7, "at 6s crash c-05")
    assert rows["m-1"] == ("leads, waits for t-06 from c-05", Concern.WAITS)
    assert rows["c-05"][0] == "holds the lease on t-06"


@pytest.mark.integration
def test_a_worker_is_busy_exactly_while_it_runs_a_task():
    sim, seen = demo("scaling", 7), set()
    for _ in range(40):
        watch(sim, STEP_S)
        activities = activities_of(sim)
        seen |= {(activities[one].texts[-1], sim.agents[one].task is not None) for one in (1, 2, 3)}
    assert seen == {("busy", True), ("idle", False)}


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "seed", "seconds", "script", "agent", "words"),
    [
        ("scaling", 18116, 11.36, "at 5.78s freeze clients\nat 10.43s loss 50%", "w-1", "idle"),
        ("scaling", 18116, 11.36, "at 5.78s freeze clients", "coordinator", "has no task"),
        ("auction", 18160, 12, "at 5s crash contractor", "m-1", "leads, but no contractor is running"),
        ("pbft", 1, 5, "at 3s crash client", "r0", "primary of view 0"),
        ("raft", 18135, 1.07, "at 0.6s crash leader\nat 1.06s restart *", "c-2", r"has waited 30\dms for a reply"),
        ("pbft", 1, 3.2, "at 3s crash r0\nat 3.19s restart r0", "c-[12]", r"has waited \d+ms for a reply"),
        ("pbft", 1, 10, "at 3s partition r3 > *", "r3", "backup in view 0, follows r0, but cannot send"),
        ("raft", 1, 1.2, "at 1s partition s2 > *", "s2", ".*, but cannot send"),
    ],
)
def test_an_agent_that_cannot_do_its_usual_work_does_not_claim_to(name, seed, seconds, script, agent, words):
    rows = words_at(name, seed, seconds, script)
    assert any(re.fullmatch(agent, one) and re.fullmatch(words, text) for one, (text, _) in rows.items()), rows


@pytest.mark.integration
def test_a_miner_on_a_fork_says_so_at_every_width():
    (sim,) = recorded_demo("pow", 18329, "at 22.74s loss 30%")
    sim.run(until=52)
    assert all("fork" in text for text in activities_of(sim)[sim.ids["miner-1"]].texts)


@pytest.mark.integration
def test_a_calm_market_claims_no_vote_and_no_bid():
    rows = words_at("auction", 4831, 0.5, "")
    assert rows["w-1"][0] == "witness, votes only in a failover"
    assert "has no task" in [text for text, _ in rows.values()]


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "seed", "seconds", "script", "agent", "unit"),
    [
        ("pbft", 17223, 9.05, "at 3s crash r0\nat 9s restart r0", "r0", "requests"),
        ("pow", 5574, 79, "at 20s partition miner-[1-3] | *", "miner-1", "blocks"),
    ],
)
def test_a_lag_on_a_fork_or_in_an_old_view_has_its_unit(name, seed, seconds, script, agent, unit):
    (sim,) = recorded_demo(name, seed, script)
    sim.run(until=seconds)
    lags = [text for text in activities_of(sim)[sim.ids[agent]].texts if re.search(r"behind|lags", text)]
    assert lags and all(f"{unit} behind" in text or text == "old view, 15 behind" for text in lags)


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("name", CHECKS)
def test_rows_agree_with_the_agents_along_the_suggested_faults(name, seed):
    sim, kind = demo(name, seed), find(name)
    check_for(sim, 10)
    for fault in suggested_faults(kind, [sim]):
        events = sim.events
        for step in fault.steps():
            apply_command(kind, [sim], step.command)
            check_for(sim, 12)
        repair_all(sim, events)
        check_for(sim, 12)


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("name", CHECKS)
def test_rows_agree_with_the_agents_under_two_faults_at_once(name, seed):
    sim, rng = demo(name, seed), random.Random(f"{name} {seed}")
    watch(sim, 10)
    for _ in range(4):
        events = sim.events
        for seconds in (3, 10):
            sim.apply(random_fault(sim, rng))
            check_for(sim, seconds)
        repair_all(sim, events)
        check_for(sim, 8)


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("name", CHECKS)
def test_words_stay_still_without_a_fault(name, seed):
    sim, seconds, samples_per_s = demo(name, seed), 30, 10
    watch(sim, 10)
    history = {}
    for _ in range(seconds * samples_per_s):
        watch(sim, 1 / samples_per_s)
        for agent, activity in activities_of(sim).items():
            category = activity.texts[-1]
            follows_timeline = name == "scaling" and category in ("busy", "idle")  # which changes with each task
            history.setdefault(agent, []).append("ready" if follows_timeline else category)
    lengths = [[len(list(run)) for _, run in groupby(categories)] for categories in history.values()]
    too_short = [length for of_row in lengths for length in of_row[1:-1] if length < samples_per_s / 2]
    assert len(too_short) <= len(history)  # once in 30 s for each row


@pytest.mark.integration
@pytest.mark.parametrize("name", ["auction", "scaling"])
def test_no_agent_has_a_concern_while_a_healthy_run_starts(name):
    sim = demo(name, 7)
    while sim.lifecycle.is_starting:
        assert [row.wordings for row in Framer(sim).agents().rows if row.concern] == []
        sim.step()
