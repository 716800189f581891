"""Data about `scheduling` for the tests that run on every scenario."""

from hypothesis import strategies as st

from tests.support.cases import Case, Condition, CrashRun, crashes, script, three_faults

CRASH_RUNS = (
    CrashRun(
        "scheduling",
        {"workload": "dag"},
        script("at 1s policy heft", crashes("w-1 scheduler", 2, 2, 0.1, 6)),
        25,
        {
            "Scheduler": "workload=raises backlog=done tasks=done completed=views workers=notes policy=notes",
            "Worker": "epoch=notes",
        },
    ),
)

CASE = Case(
    parameters="policy objective workload periodic workers tasks",
    choices={
        "policy": "fifo priority edf rate-monotonic heft optimal work-stealing",
        "objective": "makespan cost",
        "workload": "random periodic dag assignment",
    },
    metrics="done missed_deadlines makespan cost utilisation rebalanced",
    smallest={"workers": 1, "count": 1},
    short={"count": 8},
    checkpointed={"policy": "work-stealing", "continuous": True},
    walk_params=st.fixed_dictionaries({}, optional={"policy": st.sampled_from(["heft", "work-stealing"])}),
    commands=["submit 3", "policy optimal"],
    snapshot=("crash", 14.0),
    faults=three_faults("w-1", "w-1,w-3", "byzantine w-2 straggler"),
    crash_runs=CRASH_RUNS,
    progress=lambda sim: sim.metrics()["done"],
    bounded_state=(600, "loss 2%"),
    slow_network=({"count": 4}, "done"),
    conditional=[
        Condition("workers", params={"workers": 2}, changed={"workers": 3}),
        Condition("continuous", params={"count": 3}, until=60),
        Condition("policy", changed={"policy": "optimal"}),
    ],
    excess_work=({"load": 2.0}, "worker"),
    speed=(0.5, {"continuous": True}),
    digest_runs=("-p workload=dag -p policy=heft",),
)
