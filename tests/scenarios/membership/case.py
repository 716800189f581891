"""The `membership` data for the tests that run on every scenario."""

from tests.support.cases import Case, Condition, CrashRun, crashes, script, three_faults

CRASH_RUNS = (
    CrashRun(
        "membership",
        {},
        script("at 1s advertise m1 db", crashes("m1", 3, 4, 1, 2)),
        12,
        {"Peer": "incarnation=incarnations-increase services=views"},
    ),
)

CASE = Case(
    parameters="detector agents period indirect suspicion",
    choices={"detector": "swim lifeguard heartbeat phi"},
    metrics="detection_periods false_positives messages_per_member_per_period predictions predictions_correct",
    smallest={"agents": 2, "clients": 0},
    short={"periods": 10},
    checkpointed={"periods": 0, "detector": "lifeguard", "loss": 0.2},
    snapshot=("overloaded", 11.5),
    faults=three_faults("m3", "m1,m2", "loss 30%"),
    crash_runs=CRASH_RUNS,
    progress=lambda sim: sim.metrics()["served"],
    bounded_state=(300, "crash m1"),
    conditional=[
        Condition("suspicion timeout phi", "at 1s crash m3"),
        Condition("split_brain", "at 1s partition m1,m2,client-1 | *", {"suspicion": 0, "rate": 0.2}, events=3000),
        Condition("drain", "at 0s byzantine m3 degrading", changed={"drain": 0.0}, events=3000),
        Condition("periods", params={"periods": 3}, until=None),
    ],
    speed=(0.5, {}),
    digest_runs=("-p detector=lifeguard -p loss=0.2",),
)
