"""Data about `interop` for the tests that run on every scenario."""

from tests.support.cases import Case, Condition, CrashRun, crashes, three_faults

CRASH_RUNS = (
    # Agents crash in turn while replies are lost.
    CrashRun(
        "interop",
        {"tasks": 30, "rate": 3.0, "loss": 0.3},
        crashes("tools agent-1 client agent-3", 1, 0.7, 0.2, 16),
        40,
        {"Client": "workload=notes", "A2aServer": "store=notes", "ToolServer": "results=at-most-once"},
    ),
)

CASE = Case(
    parameters="agents tasks rate calls deduplicate discovery mcp work timeout",
    choices={"discovery": "mixed a2a anp", "mcp": "mixed 2026-07-28 2025-11-25"},
    metrics="tasks completed tool_calls tool_executions",
    smallest={"agents": 1, "tasks": 1, "calls": 1},
    short={"tasks": 3},
    checkpointed={"tasks": 0, "loss": 0.1},
    snapshot=("runs-twice", 2.95),
    faults=three_faults("agent-1", "tools", "loss 30%"),
    crash_runs=CRASH_RUNS,
    progress=lambda sim: sim.metrics()["completed"],
    bounded_state=(1800, "loss 2%"),
    slow_network=({"tasks": 3}, "completed"),
    conditional=[Condition("deduplicate", "at 0s byzantine tools drops-results")],
    speed=(0.5, {"tasks": 0}),
    digest_runs=("-p loss=0.2",),
)
