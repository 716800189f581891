"""The exercises in docs/examples give their known answers."""

import re
from statistics import mean

import pytest
from msgspec.structs import replace

from app.entry.commandline.exercises import try_exercise
from app.runs.exercises.reader import read_exercise
from app.runs.live.tutorials.exercise_trial import play_exercise
from engine.declarations.work import work_of
from tests.support.exercises import example_path

pytestmark = pytest.mark.integration

SEEDS = range(5)
DICTATED = ("missed-pre-prepare", "two-requests-one-number", "fork", "diverging-logs")


def play(name, seed=0, steps=None, **params):
    """Play the first `steps` steps of an example, by default all."""
    exercise = read_exercise(example_path(name))
    own = exercise.tutorial
    tutorial = replace(own, seed=seed, params={**own.params, **params}, steps=own.steps[:steps])
    trial = play_exercise(exercise._replace(tutorial=tutorial, steps=exercise.steps[:steps]))
    assert not trial.sim.invariant_checker.broken
    return trial


def answers(trial):
    return [answer for _, answer in trial.answers]


@pytest.mark.parametrize("name", DICTATED)
def test_a_dictated_schedule_has_at_most_twelve_commands_and_no_time(name):
    steps = read_exercise(example_path(name)).tutorial.steps
    commands = [line for step in steps for line in step.command.splitlines() if line]
    assert 0 < len(commands) <= 12
    assert not any(re.search(r"^at |\b(time|events)\b", text) for text in (*commands, *(step.when for step in steps)))


@pytest.mark.parametrize("seed", SEEDS)
def test_a_client_gets_its_result_although_one_backup_misses_the_pre_prepare(seed):
    *replicas, client = play("missed-pre-prepare", seed, steps=1).sim.agents
    assert client.completed == 1 and not replicas[3].last_executed
    trial = play("missed-pre-prepare", seed)
    assert [(one.view, one.last_executed) for one in trial.sim.agents[:4]] == [(0, 1)] * 4
    assert answers(trial) == ["Yes, in the same view"]


@pytest.mark.parametrize("seed", SEEDS)
def test_of_two_requests_with_one_number_only_that_of_two_backups_is_prepared(seed):
    first, second, third = [one.log[1] for one in play("two-requests-one-number", seed, steps=2).sim.agents[1:4]]
    assert first.pre_prepare.digest != second.pre_prepare.digest == third.pre_prepare.digest
    assert [first.prepared, second.prepared, third.prepared] == [False, True, True]
    trial = play("two-requests-one-number", seed)
    trial.sim.finish()
    backups = trial.sim.agents[1:4]
    assert [one.log[1].pre_prepare.digest for one in backups] == [second.pre_prepare.digest] * 3
    assert len({one.head for one in backups}) == 1 and trial.sim.metrics()["committed"] == 2
    assert answers(trial) == ["Only c-2's"]


@pytest.mark.parametrize("mining", ["real", "sampled"])
@pytest.mark.parametrize("winner", [0, 1])
def test_of_two_simultaneous_blocks_the_one_that_is_extended_first_stays(mining, winner):
    for seed in SEEDS:
        sim = play("fork", seed, steps=1, mining=mining).sim
        rivals = [miner.tree.tip for miner in sim.agents[:2]]
        assert [tip.height for tip in rivals] == [1, 1] and rivals[0].id != rivals[1].id
        if winner:
            sim = play("fork", seed, mining=mining).sim
        else:
            sim.apply("fire miner-1 find")
        sim.finish()
        assert {(miner.tree.tip.height, miner.tree.tip.parent) for miner in sim.agents} == {(2, rivals[winner].id)}


@pytest.mark.parametrize("seed", SEEDS)
def test_three_raft_logs_can_diverge_as_in_the_lecture(seed):
    def logs(trial):
        return [[entry.term for entry in server.log.entries] for server in trial.sim.agents[:3]]

    assert logs(play("diverging-logs", seed, steps=1)) == [[3], [3, 3], [3, 3]]
    trial = play("diverging-logs", seed)
    assert logs(trial) == [[3], [3, 3, 4], [3, 3, 5]] and answers(trial) == ["Yes"]


@pytest.mark.parametrize("seed", SEEDS)
def test_the_highest_bidder_pays_the_second_price(seed):
    trial = play("second-price", seed)
    trial.sim.finish()
    assert answers(trial) == ["1,250"] and trial.sim.metrics()["profit"] == {"c-01": 0, "c-02": 0, "c-03": 250}


@pytest.mark.parametrize("seed", [0, 1])
def test_the_autoscaler_asks_for_sixty_workers(seed):
    assert answers(play("autoscaler", seed)) == ["60"]


def test_retries_keep_the_load_doubled_after_the_repair():
    trial = play("retry-storm")
    sim = trial.sim
    arrived, in_time = sim.metrics()["arrived"], work_of(sim).done
    sim.run(until=sim.seconds + 1)
    assert sim.metrics()["arrived"] - arrived == pytest.approx(560, abs=2) and work_of(sim).done == in_time
    assert answers(trial) == ["560 a second"]


@pytest.mark.parametrize(("k", "residue", "answer"), [(1, 0.203, "About 20%"), (2, 0.06, "About 6%")])
def test_the_residue_of_a_rumour_agrees_with_demers(k, residue, answer):
    trials = [try_exercise(example_path("rumour-residue"), settings=[f"k={k}"], seed=seed) for seed in (0, 1)]
    assert [answers(trial) for trial in trials] == [[answer]] * 2
    assert mean(trial.sim.metrics()["residue"] for trial in trials) == pytest.approx(residue, abs=0.03)
