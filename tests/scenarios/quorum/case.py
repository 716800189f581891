"""Data about `quorum` for the tests that run on every scenario."""

from tests.support.cases import Case, Condition, CrashRun, crashes, script, three_faults

CRASH_RUNS = (
    CrashRun(
        "quorum",
        {"operations": 6},
        crashes("* *", 1, 2, 0.2, 2),
        10,
        {"Node": "data=linearizable", "Client": "generated=notes"},
    ),
    # The fallback nodes restart before they can hand off their hints.
    CrashRun(
        "quorum",
        {"sloppy": True, "rate": 0, "anti_entropy": 0},
        script(
            "at 0s partition c1,n1,n2 | *\nat 1s put c1 x a\nat 1s put c2 x b",
            crashes("node", 8, 1, 1, 1),
            "at 10s heal",
        ),
        14,
        {"Node": "hints=handoffs"},
    ),
    # The ring changes while the first nodes are down.
    CrashRun(
        "quorum",
        {"nodes": 3, "rate": 0, "anti_entropy": 0},
        script("at 0s put c1 x a", crashes("n1,n2,n3", 1, 1, 2, 1), "at 2s join 20"),
        6,
        {"Node": "membership=replicas-converge"},
    ),
    # A client restarts between two writes that reach different replicas.
    CrashRun(
        "quorum",
        {"nodes": 3, "r": 1, "w": 1, "rate": 0},
        script(
            "at 0s partition c1,n1 | *\nat 0s put c1 x a",
            crashes("c1", 1, 1, 0.1, 1),
            "at 2s heal\nat 2s partition n1 | *\nat 2s put c1 x b\nat 3s heal",
        ),
        9,
        {"Client": "contexts=views"},
    ),
)

CASE = Case(
    parameters="n r w sloppy read_repair anti_entropy grace",
    choices={"fanout": "all quorum"},
    metrics="reads stale_reads siblings repaired resurrected unavailable latency_p95",
    smallest={"nodes": 1, "clients": 1, "keys": 1},
    short={"operations": 3},
    checkpointed={"operations": 0},
    snapshot=("sloppy", 7.0),
    faults=three_faults("n2", "n1,n2,c1", "loss 30%"),
    crash_runs=CRASH_RUNS,
    progress=lambda sim: sim.metrics()["reads"],
    bounded_state=(300, "crash n1"),
    conditional=[
        Condition("read_repair", params={"loss": 0.3, "anti_entropy": 0.0}),
        Condition("grace", params={"delete_share": 0.5}, changed={"grace": 1.0}),
    ],
    speed=(0.5, {"operations": 0}),
    digest_runs=("-p loss=0.1",),
)
