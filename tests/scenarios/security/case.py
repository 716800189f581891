"""The `security` data for the tests that run on every scenario."""

from tests.support.cases import Case, Condition, CrashRun, crashes, script, three_faults

CRASH_RUNS = (
    CrashRun(
        "security",
        {"rate": 4, "attack": "replay", "workers": 1},
        script(crashes("w-1 c-2", 1.2, 0.5, 0.1, 4), "at 6s tamper w-1", crashes("auditor", 6, 1, 0.1, 1)),
        14,
        {
            "Principal": "_log=decisions-logged",
            "Client": "generated=notes queue=notes task=notes",
            "Auditor": "heads=audit_alarms",
        },
    ),
    CrashRun(
        "security",
        {"tasks": 0},
        script(
            "at 1s attack stolen-key",
            crashes("broker authority", 2, 1, 0.1, 2),
            crashes("authority", 12, 1, 0.1, 1),
        ),
        16,
        {"Principal": "serials=views", "Authority": "reports=notes", "CompromisedBroker": "attack=notes _stolen=notes"},
    ),
    CrashRun(
        "security",
        {"rate": 0, "workers": 1},
        script("at 0s skew w-1 +60s", "at 0s task c-1 read 1", "at 2s skew w-1 +0s", crashes("w-1", 3, 1, 0.1, 1))
        + "\nat 4s task c-2 read 1",
        8,
        {"Worker": "_latest_time=notes"},
    ),
    CrashRun(
        "security",
        {"rate": 0, "encryption": False},
        script("at 0s partition w-1 > broker", "at 0s task c-2 write 1", crashes("w-1", 0.5, 1, 0.1, 1), "at 1s heal"),
        12,
        {"Worker": "records=notes _replay_cache=at-most-once"},
    ),
    CrashRun(
        "security",
        {"mode": "mpc", "parties": 3},
        script("at 0s partition p-3 | *", crashes("p-1", 2, 18, 0.1, 2), "at 3s heal"),
        25,
        {"Party": "secret=correct-totals dealt=correct-totals shares=work-completes totals=work-completes"},
    ),
)

CASE = Case(
    parameters="attack signatures encryption replay_protection access_control mode",
    choices={"attack": "none eavesdrop replay alter impersonate stolen-key", "mode": "tasks mpc"},
    metrics="attacks read_by_adversary forged_accepted replays_accepted denied audit_gaps",
    smallest={"clients": 1, "workers": 1},
    short={"tasks": 2},
    checkpointed={"tasks": 0, "attack": "impersonate"},
    snapshot=("defended", 14.0),
    faults=three_faults("w-1", "c-1,w-2", "loss 30%"),
    crash_runs=CRASH_RUNS,
    progress=lambda sim: sim.metrics()["answered"],
    conditional=[
        Condition("signatures", "at 0s attack alter"),
        Condition("replay_protection", "at 1s attack replay"),
        Condition("access_control", "at 0s byzantine c-1 escalate"),
        Condition("retention", "at 0s byzantine w-1 keep-data"),
    ],
    speed=(0.5, {"tasks": 0}),
    digest_runs=("-p attack=stolen-key", "-p mode=mpc"),
)
