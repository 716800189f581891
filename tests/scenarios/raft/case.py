"""Data about `raft` for the tests that run for every scenario."""

from scenarios.registry import find
from tests.support.cases import Case, Condition, CrashRun, crashes, script, three_faults

CRASH_RUNS = (
    # Servers crash in turn, then all at once. Clients crash with random requests, then with queued ones.
    CrashRun(
        "raft",
        {"requests": 60, "rate": 4.0},
        crashes("s1 s2 s3 s4 s5", 0.6, 0.5, 0.3, 24),
        40,
        {"Server": "snapshot=every-request-is-answered"},
    ),
    CrashRun(
        "raft",
        {"requests": 60, "rate": 4.0, "snapshot_every": 10},
        crashes("s1,s2,s3,s4,s5", 1, 1.1, 0.2, 12),
        40,
        {"Server": "term=election-safety log=leader-completeness"},
    ),
    CrashRun(
        "raft",
        {"requests": 60, "rate": 4.0, "loss": 0.3, "check_quorum": False},
        crashes("s1,s2,s3,s4,s5", 0.35, 0.21, 0.02, 60),
        60,
        {"Server": "voted_for=elections"},
    ),
    CrashRun(
        "raft",
        {"requests": 60, "rate": 4.0},
        crashes("c-1,c-2", 0.6, 0.7, 0.2, 20),
        40,
        {"Client": "command=committed generated=committed serial=linearizable last_seen=notes issued_at=notes"},
        side=find("raft"),
    ),
    CrashRun(
        "raft",
        {"requests": 60, "rate": 4.0},
        script(*(f"at 1s put c-1 k{number} {number}" for number in range(6)), crashes("c-1", 1.05, 0.7, 0.2, 10)),
        40,
        {"Client": "arrivals=raises backlog=committed is_manual=notes"},
        side=find("raft"),
    ),
)

CASE = Case(
    snapshot=("minority", 2.0),
    faults=three_faults("leader", "s1,s2,c-1", "loss 30%", at=(6, 13, 14, 17, 17)),
    crash_runs=CRASH_RUNS,
    durable_exemptions={
        "raft Client.operation": "without it the operation stays open, which the checker allows",
    },
    progress=lambda sim: sim.meters.value("answered"),
    bounded_state=(300, "crash s1"),
    conditional=[
        Condition("check_quorum", "at 0.5s partition * > leader"),
        Condition(
            "snapshot_every pipeline batch keys",
            params={"rate": 200.0, "clients": 8, "pipeline": 2},
            changed={"snapshot_every": 4, "batch": 1},
        ),
    ],
    speed=(0.7, {}),
)
