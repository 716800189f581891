"""Data about `paxos` for the tests that run for every scenario."""

from tests.support.cases import Case, Condition, CrashRun, crashes, script, three_faults

CRASH_RUNS = (
    # Acceptors crash, then proposers, then all roles in turn, then leaders whose messages are duplicated.
    CrashRun(
        "paxos",
        {},
        crashes("a-1,a-2,a-3,a-4,a-5", 0.5, 0.7, 0.1, 14),
        60,
        {"Acceptor": "accepted=views promised=preempted"},
    ),
    CrashRun(
        "paxos",
        {},
        crashes("p-1 p-2", 0.5, 0.7, 0.1, 14),
        60,
        {
            "Learner": "chosen=notes first_unchosen=all-chosen",
            "Proposer": "first_proposed_at=delays_per_decision values_created=validity round=preempted "
            "submitted_at=raises waiting=decided",
        },
    ),
    CrashRun(
        "paxos",
        {"variant": "fast"},
        crashes("p-1 a-1,a-2 l-1 p-2 a-3,a-4", 0.3, 0.4, 0.1, 20),
        60,
        {"Learner": "highest_slot=all-chosen", "FastProposer": "proposed=collisions"},
    ),
    CrashRun(
        "paxos",
        {"variant": "multi", "loss": 0.2},
        crashes("a-1,a-2,a-3,a-4,a-5", 0.3, 0.31, 0.05, 40),
        60,
        {"Acceptor": "promised_all_slots=preempted"},
    ),
    CrashRun(
        "paxos",
        {"variant": "multi", "proposers": 3, "loss": 0.3},
        script("at 0s duplicate 100%", "at 0s reorder 50%", crashes("p-1 p-2 p-3", 0.5, 0.46, 0.01, 60)),
        60,
        {"Learner": "slot_of_value=validity"},
        seed=3,
    ),
    CrashRun(
        "paxos",
        {"requests": 0, "retain": 2},
        script("at 1s partition p-1 | *", "at 10s crash a-*,l-1,p-2", "at 11s restart a-*,l-1", "at 11s heal"),
        20,
        {"Acceptor": "first_slot=agreement"},
    ),
    CrashRun(
        "paxos", {"requests": 0, "retain": 2}, crashes("l-1", 9.98, 1, 0.01, 1), 10, {"Learner": "first_slot=views"}
    ),
)

CASE = Case(
    parameters="acceptors proposers learners variant q1 q2 qf unsafe backoff requests rate",
    choices={
        "variant": "basic multi flexible fast",
    },
    metrics="decided rounds_per_decision messages_per_decision delays_per_decision collisions preempted "
    "commit_latency_p50 commit_latency_p95",
    smallest={"acceptors": 1, "proposers": 1, "learners": 1},
    warm_up=5.0,
    short={"requests": 6},
    checkpointed={},
    snapshot=("collision", 3.0),
    faults=three_faults("p-1", "p-1,a-1,a-2", "loss 30%"),
    crash_runs=CRASH_RUNS,
    progress=lambda sim: sim.metrics()["decided"],
    bounded_state=(600, "partition p-1,a-1,l-1 | *"),
    conditional=[
        Condition("unsafe", params={"q1": 2, "q2": 2}),
        Condition("backoff", "at 2s partition p-1 | *; at 8s heal", {"loss": 0.3, "rate": 3.0}),
    ],
    picture=("", 3.45),
)
