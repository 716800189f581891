"""The `blackboard` data for the tests that run on every scenario."""

from tests.support.cases import Case, Condition, CrashRun, crashes, three_faults

CRASH_RUNS = (
    CrashRun(
        "blackboard", {}, crashes("board", 3, 1, 0.2, 1), 20, {"Board": "topic=notes contents=notes last_entry=notes"}
    ),
    CrashRun(
        "blackboard",
        {"problem": "identification", "hypotheses": 9, "accuracy": 0.3},
        crashes("role:source", 0.2, 1, 0.01, 1),
        10,
        {"Sensor": "observed=notes reading=notes"},
    ),
)

CASE = Case(
    parameters="problem puzzle",
    choices={"problem": "sudoku identification"},
    metrics="entries retracted solved_at solution",
    smallest={"problem": "identification", "sensors": 1},
    short={},
    checkpointed={"problems": 0},
    snapshot=("backtracking", 15.3),
    faults=three_faults("controller", "naked,rows", "loss 30%", at=(3, 6, 7, 11, 12)),
    crash_runs=CRASH_RUNS,
    progress=lambda sim: sim.metrics()["entries"],
    conditional=[Condition("strikes", "at 0s byzantine 1 of source flood", changed={"strikes": 1})],
    speed=(0.5, {"problems": 0}),
    digest_runs=("-p problem=identification",),
)
