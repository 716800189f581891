"""The `knowledge` data for the tests that run on every scenario."""

from tests.support.cases import Case, Condition, CrashRun, crashes, script, three_faults

CRASH_RUNS = (
    CrashRun(
        "knowledge",
        {},
        script("at 1s query a1 ? can ?", crashes("*", 3, 1, 0.2, 1)),
        5,
        {"Peer": "replica=facts results=views"},
    ),
)

CASE = Case(
    parameters="agents dataset rate",
    choices={"joins": "known stated"},
    metrics="facts inferred contradictions matched",
    smallest={"agents": 2},
    short={"duration": 5},
    checkpointed={"duration": 0, "rate": 2},
    snapshot=("partition", 8.2),
    faults=three_faults("a2", "a1,a2,a3", "loss 30%"),
    crash_runs=CRASH_RUNS,
    progress=lambda sim: min(sum(peer.replica.versions.values()) for peer in sim.alive()),
    bounded_state=(1800, "crash a2"),
    conditional=[Condition("joins", params={"dataset": "chain"})],
    speed=(0.5, {"duration": 0}),
    digest_runs=("-p loss=0.1 -p rate=2",),
)
