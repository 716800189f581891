"""Data about `negotiation` for the tests that run on every scenario."""

from tests.support.cases import Case, Condition, CrashRun, crashes, script, three_faults

CRASH_RUNS = (
    # Processes crash in turn in the middle of their jobs.
    CrashRun(
        "negotiation",
        {"jobs": 3},
        crashes("p0 p1 p2", 2, 1.5, 0.2, 9),
        25,
        {"Process": "job=notes rank=notes jobs_started=notes attempt=notes"},
    ),
    # An owner restarts while its only unit is leased.
    CrashRun(
        "negotiation",
        {"capacity": "1", "demands": "1,1"},
        crashes("A", 1, 1, 0.1, 1),
        5,
        {"Owner": "table=notes"},
    ),
    # Both bargainers crash again and again during deals of two rounds, and messages are lost.
    CrashRun(
        "negotiation",
        {"mode": "bargaining", "jobs": 8, "think": 0.2, "loss": 0.3},
        script("at 0s byzantine a greedy", crashes("a b", 0.5, 0.7, 0.1, 30)),
        40,
        {"Bargainer": "deal=notes round=notes offer=notes agreement=notes"},
    ),
)

CASE = Case(
    parameters="mode policy discounts tasks",
    choices={"mode": "resources philosophers bargaining", "policy": "first-come fair-share banker detect"},
    metrics="granted denied deadlocks aborted waiting_p95 fairness proposer_share",
    smallest={"agents": 2, "capacity": "1", "jobs": 1},
    short={"jobs": 1},
    checkpointed={"jobs": 0},
    snapshot=("deadlock", 2.0),
    faults=three_faults("p1", "p0,p1", "loss 30%"),
    crash_runs=CRASH_RUNS,
    progress=lambda sim: sim.metrics()["done"],
    bounded_state=(300, "crash p1"),
    conditional=[
        Condition("loss", changed={"loss": 0.5}),
        Condition("jobs", params={"think": 10.0, "hold": 0.2}, changed={"jobs": 1}, until=60),
        Condition("min_share", seed=2, changed={"min_share": 1.0}),
    ],
    speed=(0.5, {"jobs": 0}),
    digest_runs=("-p policy=fair-share",),
)
