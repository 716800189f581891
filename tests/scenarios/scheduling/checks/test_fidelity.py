"""The policies agree with published results and with independent implementations."""

import random

import pytest
from response_time_analysis import fp, model
from scipy.optimize import linear_sum_assignment

from engine.base.duration import SECOND
from engine.declarations.theory import Theory
from scenarios.scheduling.checks import theory
from scenarios.scheduling.protocol.heft import upward_ranks
from scenarios.scheduling.protocol.params import parse_periodic
from tests.scenarios.scheduling.support import notes, run, task_file
from tests.support.fidelity import Row, agree, mean

HEFT_EXAMPLE = """\
id,size,dependencies
1,14|16|9,
2,13|19|18,1:18
3,11|13|19,1:12
4,13|8|17,1:9
5,12|13|10,1:11
6,13|16|9,1:14
7,7|15|11,3:23
8,5|11|14,2:19 4:27 6:15
9,18|12|20,2:16 4:23 5:13
10,21|7|16,7:17 8:11 9:13
"""


@pytest.mark.fidelity
def test_the_third_periodic_task_ends_exactly_at_its_deadline(request):
    found = run(workload="periodic", policy="rate-monotonic").metrics()
    rows = [Row("worst response", 10, found["max_response"], 0, 1), Row("misses", 0, found["missed_deadlines"], 0, 1)]
    agree(request, "rate-monotonic, 1/4, 2/6, 3/10", rows, source="Joseph and Pandya 1986")


@pytest.mark.parametrize(
    ("policy", "periodic", "misses"),
    [
        ("rate-monotonic", "1/4,2/6,3.1/10", True),
        ("edf", "1/4,2/6,3.1/10", False),
        ("edf", "1/4,3/6,2.5/10", False),
        ("edf", "1/4,3/6,2.501/10", True),
    ],
)
def test_deadlines_are_missed_exactly_when_theory_says(policy, periodic, misses):
    sim = run(workload="periodic", policy=policy, periodic=periodic)
    assert bool(sim.metrics()["missed_deadlines"]) == misses
    assert sim.scenario.theories(sim, {})["missed_deadlines"] == (Theory(words="≥ 1") if misses else Theory(0))


@pytest.mark.integration
@pytest.mark.parametrize("seed", range(20))
def test_response_times_agree_with_pyrta(seed):
    rng = random.Random(seed)
    pairs = [(rng.randint(1, period // 3), period) for period in sorted(rng.sample(range(3, 25), 4))]
    text = ",".join(f"{execution}/{period}" for execution, period in pairs)
    tasks = [
        model.Task(model.Periodic(t), model.FullyPreemptive(model.WCET(c)), model.Deadline(t), model.Priority(30 - t))
        for c, t in pairs
    ]
    sim = run(workload="periodic", policy="rate-monotonic", periodic=text, until=25)
    measured = {note.data.task: note.data.response for note in notes(sim, "completed")}
    ours = theory.response_times(parse_periodic(text), "rate-monotonic")
    for index, (task, (_, period)) in enumerate(zip(tasks, pairs, strict=True)):
        bound = fp.rta(model.taskset(*tasks), task, model.IdealProcessor(), horizon=5000).response_time_bound
        if bound is not None and bound <= period:
            assert ours[index] == measured[f"T{index + 1}.1"] == bound * SECOND
        else:
            assert ours[index] is None
            assert sim.metrics()["missed_deadlines"]
    assert None not in ours or theory.utilisation(parse_periodic(text)) > theory.liu_layland_bound(4)


@pytest.mark.fidelity
def test_heft_reproduces_the_example_of_its_paper(request, tmp_path):
    sim = run(tasks=task_file(tmp_path, HEFT_EXAMPLE), policy="heft", latency=0)
    placed = [sorted(int(one.data.task) for one in notes(sim, "started") if one.agent == n) for n in (1, 2, 3)]
    assert placed == [[2, 8], [4, 6, 9, 10], [1, 3, 5, 7]]
    rank = upward_ranks(sim.scenario.file_tasks, sim.scenario.fleet.specs(3))["1"] / SECOND
    rows = [Row("makespan", 80, sim.metrics()["makespan"], 0, 1), Row("rank of task 1", 108, rank, 1e-5, 1)]
    agree(request, "HEFT, 10 tasks on 3 processors", rows, source="Topcuoglu et al. 2002")


@pytest.mark.fidelity
@pytest.mark.parametrize(("workers", "shorter", "makespan"), [(3, 0, 12), (4, 0, 15), (3, 1, 13)])
def test_grahams_anomalies(request, tmp_path, workers, shorter, makespan):
    rows = zip((3, 2, 2, 2, 4, 4, 4, 4, 9), ("", "", "", "", "t4", "t4", "t4", "t4", "t1"), strict=True)
    text = "size,after\n" + "".join(f"{size - shorter},{after}\n" for size, after in rows)
    sim = run(tasks=task_file(tmp_path, text), policy="fifo", workers=workers, latency=0)
    row = Row("makespan", makespan, sim.metrics()["makespan"], 0, 1)
    agree(request, f"list scheduling, {workers} workers, tasks shorter by {shorter}", [row], source="Graham 1969")


@pytest.mark.fidelity
@pytest.mark.parametrize(("policy", "workers", "cost"), [("optimal", 10, "1.5498"), ("fifo", 5, "2.2833")])
def test_the_mean_cost_of_a_random_assignment(request, policy, workers, cost):
    runs = [run(seed=seed, workload="assignment", policy=policy, workers=workers) for seed in range(500)]
    assert runs[0].scenario.theories(runs[0], {})["cost"].value == pytest.approx(float(cost), abs=1e-4)
    row = mean("cost", [sim.metrics()["cost"] for sim in runs], cost)
    agree(request, f"{policy} assignment, n={workers}", [row], source="Random assignment problem")


@pytest.mark.parametrize("seed", range(3))
def test_the_optimal_assignment_agrees_with_scipy(seed):
    sim = run(seed=seed, workload="assignment", policy="optimal", workers=12)
    costs = [record.task.run_times for record in sim.agents[0].completed.values()]
    least = sum(costs[row][column] for row, column in zip(*linear_sum_assignment(costs), strict=True))
    assert sim.metrics()["cost"] == pytest.approx(least / SECOND)
