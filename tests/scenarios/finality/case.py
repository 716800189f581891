"""The `finality` data for the tests that run on every scenario."""

from scenarios.finality.scenario import PbftSide
from tests.support.cases import Case, CrashRun, crashes, three_faults

CRASH_RUNS = (
    # The shared payment schedule
    CrashRun(
        "finality", {"requests": 0, "rate": 1.0}, crashes("c-1", 3, 4, 1, 8), 50,
        {"Client": "last_payment=requests request_timestamps=views"}, side=PbftSide,
    ),
)  # fmt: skip

CASE = Case(
    snapshot=("cut", 158.0),
    crash_runs=CRASH_RUNS,
    faults=three_faults("node-1", "node-[1-4]", "loss 30%"),
    small={"f": 1, "interval": 1},
    digest_runs=("--until 60",),
)
