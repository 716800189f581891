"""Data about `workflow` for the tests that run on every scenario."""

from hypothesis import strategies as st

from tests.support.cases import Case, Condition, CrashRun, crashes, script, three_faults

CRASH_RUNS = (
    CrashRun(
        "workflow",
        {"executions": 3, "rate": 0.2},
        script("at 1s redefine order-v2", crashes("orchestrator", 2, 6.5, 0.5, 2)),
        30,
        {
            "Orchestrator": "histories=replay-restores-state ended=views started=execution-once "
            "next_start=makespan definition=notes"
        },
    ),
    CrashRun(
        "workflow",
        {},
        script("at 0.5s crash w-1", crashes("service", 1, 1, 0.5, 1)),
        15,
        {"Service": "outcomes=effect-once"},
    ),
    CrashRun(
        "workflow",
        {"definition": "approval"},
        script("at 1.5s crash orchestrator", crashes("w-1", 3, 1, 0.5, 1), "at 4s restart orchestrator"),
        10,
        {"Worker": "votes=notes"},
    ),
    CrashRun(
        "workflow",
        {"data": "generated", "executions": 6, "rate": 0.5},
        script("at 1s redefine incident", crashes("orchestrator service", 2, 0.6, 0.5, 2)),
        20,
        {"Orchestrator": "data=notes", "Service": "data=notes"},
    ),
)

CASE = Case(
    parameters="definition input mocks test_case workers executions rate task_time failure_rate",
    metrics="started succeeded failed retries compensated recoveries makespan",
    smallest={"workers": 1},
    conditional=[Condition("data", params={"definition": "map-reduce"})],
    short={"executions": 3},
    checkpointed={"executions": 0, "failure_rate": 0.2},
    walk_params=st.fixed_dictionaries(
        {"executions": st.just(0)}, optional={"definition": st.sampled_from(["order", "approval"])}
    ),
    commands=["redefine order-v2", "cancel-execution e-2"],
    snapshot=("redefine", 5.3),
    faults=three_faults("w-1", "w-1,w-3", "byzantine w-2 hangs"),
    crash_runs=CRASH_RUNS,
    durable_exemptions={
        "workflow Service.oldest": "it needs a call that arrives after its execution has ended and after a crash",
        "workflow Service.earlier_data": "it needs a definition of its own, as in generation/test_plan.py",
    },
    progress=lambda sim: sim.metrics()["succeeded"],
    bounded_state=(400, "crash w-1"),
    excess_work=({"rate": 4.0, "workers": 3}, "worker"),
    speed=(0.5, {"executions": 0, "rate": 0.5}),
    digest_runs=("-p executions=5 -p failure_rate=0.3",),
)
