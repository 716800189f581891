"""Data about `messaging` for the tests that run on every scenario."""

from tests.support.cases import Case, Condition, CrashRun, crashes, script, three_faults

LOSSY_RUN = {"agents": 4, "delivery": "exactly-once", "loss": 0.2, "retries": 20, "backoff": 1.0}

CRASH_RUNS = (
    CrashRun(
        "messaging",
        {**LOSSY_RUN, "timeout": 2.0},
        crashes("a-01 a-02 a-03 a-04", 2, 1.3, 0.8, 12),
        60,
        {"MessagingAgent": "last_number=delivered received=nothing-twice"},
    ),
    CrashRun(
        "messaging",
        {**LOSSY_RUN, "pattern": "request"},
        crashes("a-01 a-02 a-03 a-04", 2, 1.3, 0.8, 12),
        110,
        {"MessagingAgent": "unacked=nothing-forgotten", "Endpoint": "answers=notes"},
        seed=3,
    ),
    CrashRun(
        "messaging",
        {**LOSSY_RUN, "pattern": "pubsub"},
        script(
            "at 1s subscribe a-01 prices/*",
            "at 1.2s subscribe a-01 news/*",
            "at 8s unsubscribe a-01 news/*",
            crashes("a-01 a-02 a-03 a-04 b-1", 2, 1.3, 0.8, 15),
        ),
        60,
        {"Endpoint": "subscriptions=delivered subscription_version=delivered", "Broker": "subscribers=delivered"},
    ),
    CrashRun(
        "messaging",
        {**LOSSY_RUN, "pattern": "queue", "rate": 0.4},
        crashes("a-01 a-02 a-03 a-04 b-1", 2, 1.3, 0.8, 40),
        150,
        {"Broker": "queue=nothing-forgotten assigned=nothing-forgotten"},
    ),
    CrashRun(
        "messaging",
        {**LOSSY_RUN, "steps": True, "rate": 0.5},
        crashes("aggregator", 2, 1.3, 0.5, 30),
        60,
        {"Aggregator": "lines=delivered"},
    ),
)

CASE = Case(
    crash_runs=CRASH_RUNS,
    faults=three_faults("2", "1,2,3", "loss 30%"),
    progress=lambda sim: sim.metrics()["delivered"],
    slow_network=({"agents": 2, "rate": 0.2, "pattern": "queue"}, "delivered"),
    small={"agents": 4},
    conditional=[Condition("retries backoff", "at 0s loss 40%"), Condition("timeout ttl", "at 0s latency 1s")],
    excess_work=({"pattern": "queue", "rate": 3.0, "loss": 0.0}, "endpoint"),
    digest_runs=("-p pattern=queue -p loss=0.1",),
    picture=("at-least-once", 6.0),
)
