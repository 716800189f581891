"""Data about `generals` for the tests that run on every scenario."""

from scenarios.generals.queries import counters
from tests.support.cases import Case, CrashRun, crashes, three_faults

CRASH_RUNS = (
    # A lieutenant crashes and restarts.
    CrashRun("generals", {}, crashes("g1", 0.1, 1, 0.1, 1), 2, {"General": "campaign=all-decide"}),
)

CASE = Case(
    parameters="generals m traitors algorithm strategy order",
    choices={
        "algorithm": "om sm",
    },
    metrics="messages rounds agreed valid",
    smallest={"generals": 2, "m": 0},
    short={},
    snapshot=("seven", 0.25),
    faults=three_faults("g1", "g0,g1,g2", "loss 30%", at=(1, 2, 3, 5, 6)),
    crash_runs=CRASH_RUNS,
    progress=counters.JUDGED.value,
    bounded_state=(600, "crash g1"),
    digest_runs=("-p algorithm=sm -p traitors=2 -p commander=traitor",),
    picture=("seven", 0.33),
)
