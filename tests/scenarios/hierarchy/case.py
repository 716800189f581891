"""Data about `hierarchy` for the tests that run on every scenario."""

from hypothesis import strategies as st

from tests.support.cases import Case, CrashRun, crashes, three_faults

CRASH_RUNS = (
    CrashRun(
        "hierarchy",
        {"jobs": 3, "subtasks": 3},
        crashes("w-1 root lead-2", 1.5, 1.7, 0.1, 9),
        40,
        {
            "Root": "jobs=raises job=raises tasks=all-jobs-done values=all-jobs-done team=raises",
            "Delegator": "orders_issued=notes",
            "Member": "epoch=notes",
        },
    ),
)

CASE = Case(
    parameters="span depth order_cost work parallel_share jobs tasks",
    metrics="makespan work_messages speedup utilisation reassigned",
    smallest={"span": 1, "depth": 1},
    short={"span": 2},
    checkpointed={"jobs": 0, "subtasks": 2},
    walk_params=st.fixed_dictionaries({"jobs": st.just(3)}, optional={"subtasks": st.sampled_from([1, 3])}),
    commands=["submit 1"],
    snapshot=("failover", 14.45),
    faults=three_faults("lead-1", "lead-2", "byzantine lead-3 slow-lead"),
    crash_runs=CRASH_RUNS,
    progress=lambda sim: sim.metrics()["jobs_done"],
    bounded_state=(200, "crash lead-1"),
    slow_network=({"span": 2}, "jobs_done"),
    speed=(0.5, {"jobs": 0}),
    digest_runs=("-p loss=0.05",),
)
