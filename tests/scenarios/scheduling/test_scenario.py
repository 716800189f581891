"""The scheduler's choices, its recovery from faults, its invariants and its errors."""

import pytest

from engine.base.errors import CommandError, ParameterError
from scenarios.scheduling.protocol.params import POLICIES
from scenarios.scheduling.protocol.policies import ListScheduling
from tests.scenarios.scheduling.planted import CountsEveryResult, ReliesOnResults
from tests.scenarios.scheduling.support import notes, run, task_file
from tests.support.invariants import violated
from tests.support.planted import Planted, with_fault

THREE = "id,size,priority,deadline\na,1,low,30\nb,1,high,20\nc,1,normal,10\n"


def started(sim):
    return [(note.data.task, sim.names[note.agent]) for note in notes(sim, "started")]


@pytest.mark.parametrize(("policy", "order"), [("fifo", "abc"), ("priority", "bca"), ("edf", "cba")])
def test_a_list_policy_orders_the_tasks(tmp_path, policy, order):
    assert [task for task, _ in started(run(tasks=task_file(tmp_path, THREE), policy=policy, workers=1))] == [*order]


def test_an_owner_takes_its_newest_task_and_a_thief_the_oldest(tmp_path):
    path = task_file(tmp_path, "id,size\na,1\nb,1\nc,1\nd,1\ne,1\nf,1\n")  # w-1 gets a, c and e
    sim = run(tasks=path, policy="work-stealing", workers=2, speeds="1,10", latency=0)
    assert [task for task, worker in started(sim) if worker == "w-1"] == ["e"]
    assert [task for task, worker in started(sim) if worker == "w-2"] == [*"fdbac"]


@pytest.mark.parametrize(("drift", "size", "missed"), [("+50%", 4, 0), ("-50%", 6, 1)])
@pytest.mark.parametrize(("kind", "agent"), [("scheduling", "scheduler"), ("hierarchy", "root")])
def test_deadlines_are_judged_in_true_time(tmp_path, kind, agent, drift, size, missed):
    path = task_file(tmp_path, f"size,deadline\n{size},5\n")
    assert run(f"at 0s skew {agent} {drift}", kind=kind, tasks=path).metrics()["missed_deadlines"] == missed


@pytest.mark.parametrize("policy", POLICIES)
def test_a_task_waits_for_its_capability_its_arrival_and_its_inputs(tmp_path, policy):
    text = "id,size,requires,arrival,after\na,1,gpu,2,\nb,1,gpu,2,\nc,1,ssd,,a:5 b:5\n"
    sim = run(tasks=task_file(tmp_path, text), policy=policy, workers=2, capabilities="ssd,gpu", latency=0)
    assert sorted(started(sim)) == [("a", "w-2"), ("b", "w-2"), ("c", "w-1")]
    assert sim.metrics()["makespan"] == 10


@pytest.mark.parametrize("policy", ["edf", "heft"])
@pytest.mark.parametrize(
    ("objective", "deadline", "cost", "makespan"), [("makespan", 9, 12, 2), ("cost", 9, 4, 4), ("cost", 3, 12, 2)]
)
def test_the_cost_objective_waits_if_the_deadline_allows(tmp_path, policy, objective, deadline, cost, makespan):
    path = task_file(tmp_path, f"size,deadline\n2,{deadline}\n2,{deadline}\n")
    found = run(tasks=path, policy=policy, objective=objective, workers=2, prices="1,5", latency=0).metrics()
    assert (found["cost"], found["makespan"], found["missed_deadlines"]) == (cost, makespan, 0)


@pytest.mark.parametrize("policy", POLICIES)
@pytest.mark.parametrize(
    "fault", ["crash w-2", "leave w-2", "byzantine w-2 straggler", "slow w-2 x3", "partition w-2 | *"]
)
def test_the_task_of_a_faulty_worker_is_rebalanced(tmp_path, policy, fault):
    found = run(f"at 1s {fault}", tasks=task_file(tmp_path, "size\n10\n10\n10\n"), policy=policy).metrics()
    assert (found["done"], found["rebalanced"]) == (3, 1)
    assert found["makespan"] < 16


@pytest.mark.integration
@pytest.mark.parametrize("policy", POLICIES)
@pytest.mark.parametrize("workload", ["random", "dag", "assignment"])
def test_all_tasks_are_done_despite_faults(policy, workload):
    script = "at 0s loss 25%\nat 0s duplicate 20%\nat 1s crash *\nat 6s restart *\nat 7s join 1\nat 8s submit 2"
    sim = run(script, policy=policy, workload=workload)
    assert sim.metrics()["done"] == (6 if workload == "assignment" else 26)
    assert not violated(sim)


def test_an_undisturbed_run_rebalances_nothing_and_needs_two_messages_per_task():
    found = run(latency=2, speeds="1,3").metrics()
    assert (found["rebalanced"], found["work_messages"]) == (0, 48)


def test_an_unfinished_task_counts_as_missed_once_its_deadline_has_passed(tmp_path):
    sim = run("at 0.5s crash scheduler", until=25, tasks=task_file(tmp_path, THREE))
    assert (sim.metrics()["done"], sim.metrics()["missed_deadlines"]) == (0, 2)


def test_a_duplicate_completion_violates_an_invariant():
    assert violated(run("at 0s duplicate 100%", kind=with_fault(Planted("scheduling", CountsEveryResult)))) == [
        "completed-once",
        "done-by-a-worker",
    ]


def test_a_lost_result_violates_liveness_if_it_is_never_repeated():
    kind = with_fault(Planted("scheduling", ReliesOnResults))
    assert violated(run("at 0s loss 50%", until=100, kind=kind)) == ["all-tasks-done"]


def test_ignoring_capabilities_violates_an_invariant(monkeypatch):
    monkeypatch.setattr("scenarios.scheduling.protocol.policies._may_run", lambda record, worker: True)
    assert violated(run(count=60)) == ["capabilities-match"]


def test_ignoring_dependencies_violates_an_invariant(monkeypatch):
    monkeypatch.setattr(ListScheduling, "add", lambda self, records, now: [*map(self.enqueue, records[-1:])])
    monkeypatch.setattr("scenarios.scheduling.protocol.records.TaskRecord.inputs_ready", lambda *args: 0)
    assert "dependencies-first" in violated(run(workload="dag", count=4, until=0.2))


@pytest.mark.parametrize(
    ("params", "message"),
    [
        ({"workload": "periodic", "periodic": "1,5/4"}, "'1' must be an execution time over a period"),
        ({"workload": "periodic", "periodic": "1/0"}, "a period of at least 1ms"),
        ({"workload": "periodic", "periodic": ""}, "list 1 to 50 tasks"),
        ({"workload": "assignment", "workers": 301}, "the limit is 300"),
        ({"speeds": "1,0"}, "speeds=0 is invalid"),
        ({"prices": "cheap"}, "'cheap' is not a number"),
        ({"tasks": "nowhere.csv"}, "cannot be read"),
    ],
)
def test_invalid_parameters_are_refused(params, message):
    with pytest.raises(ParameterError, match=message):
        run(**params)


def test_a_task_that_no_worker_can_run_is_refused(tmp_path):
    with pytest.raises(ParameterError, match="the task t1 requires tpu, which no worker has"):
        run(tasks=task_file(tmp_path, "size,requires\n1,tpu\n"), capabilities="gpu")


@pytest.mark.parametrize("text", ["Machine learning", "arm;torch", "arm | torch", "arm + torch", "None"])
def test_the_parameter_reads_capabilities_like_the_task_file(tmp_path, text):
    path = task_file(tmp_path, f"id,size,capabilities\nA,2,{text}\n")
    assert run(tasks=path, capabilities=text).metrics()["done"] == 1


@pytest.mark.parametrize(
    ("capabilities", "workers", "entry"),
    [("gpu,ssd", 4, "one of the first 4 entries"), ("none,gpu+ssd", 1, "the first entry")],
)
def test_the_error_says_where_a_listed_capability_must_go(tmp_path, capabilities, workers, entry):
    with pytest.raises(ParameterError, match=rf"entry per worker, so add gpu\+ssd to {entry}"):
        run(tasks=task_file(tmp_path, "size,requires\n1,gpu ssd\n"), capabilities=capabilities, workers=workers)


@pytest.mark.parametrize(
    "params", [{"workload": "periodic", "policy": "rate-monotonic"}, {"continuous": True, "load": 0.5}]
)
def test_only_overdue_tasks_are_pending_in_an_endless_run(params):
    sim = run(until=60, **params)
    assert sim.agents[0].tasks
    assert not violated(sim)
    assert violated(run("at 1s crash w-*", until=60, **params)) == ["all-tasks-done"]


@pytest.mark.parametrize(("periodic", "first_size"), [("1/4,2/6", 1), ("2/6,1/4", 2)])
def test_the_first_periodic_task_has_the_highest_priority(periodic, first_size):
    sim = run(until=2.5, workload="periodic", policy="priority", periodic=periodic)
    assert (started(sim)[0][0], sim.metrics()["makespan"]) == ("T1.1", first_size)


def test_commands_need_a_running_scheduler():
    with pytest.raises(CommandError, match="scheduler is down"):
        run("at 1s crash scheduler\nat 2s submit 1")
