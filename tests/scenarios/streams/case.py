"""Data about `streams` for the tests that run for every scenario."""

from hypothesis import strategies as st

from tests.support.cases import Case, Condition, CrashRun, crashes, script, three_faults

SMALL = {"partitions": 3, "consumers": 2}

CRASH_RUNS = (
    CrashRun(
        "streams",
        SMALL,
        crashes("b-1,b-2,b-3", 2, 1, 0.2, 1),
        5,
        {"Broker": "logs=no-acknowledged-loss broker_epoch=notes"},
    ),
    CrashRun(
        "streams",
        SMALL,
        script("at 1s crash b-1", crashes("controller", 6, 1, 0.2, 1)),
        8,
        {"Controller": "metadata=under_replicated"},
    ),
    CrashRun(
        "streams",
        SMALL,
        crashes("coordinator,c-02", 2, 1, 0.2, 1),
        5,
        {"Coordinator": "group=notes offsets=duplicates"},
    ),
    CrashRun(
        "streams",
        SMALL,
        script("at 1s register-schema add note string none", crashes("orchestrator", 2, 1, 0.2, 1)),
        5,
        {"Orchestrator": "produced=duplicates producer=consumed result_positions=results schema=views"},
    ),
    CrashRun(
        "streams",
        SMALL,
        script("at 1s register-schema change amount long", "at 1.1s upgrade consumer", crashes("c-01", 2, 1, 0.2, 1)),
        5,
        {"Consumer": "member_epoch=notes reader_version=dead_letters"},
    ),
    # The verdict is lost, so the orchestrator repeats its proposal after the registry's restart.
    CrashRun(
        "streams",
        SMALL,
        script(
            "at 0.5s register-schema change amount long",
            "at 1s partition registry > orchestrator",
            "at 1s register-schema add note string",
            crashes("registry", 2, 1, 0.2, 1),
        ),
        4,
        {"Registry": "versions=schema_version verdict=schemas_rejected"},
    ),
)

CASE = Case(
    parameters="brokers topics partitions replication acks idempotent unclean_election consumers assignor "
    "compatibility rate records",
    choices={
        "acks": "0 1 all",
        "assignor": "range round-robin sticky cooperative-sticky",
        "compatibility": "backward forward full",
    },
    metrics="produced consumed duplicates lost lag rebalances partitions_moved throughput latency_p95",
    smallest={"brokers": 1, "partitions": 1, "consumers": 1},
    short={"records": 10},
    checkpointed={},
    walk_params=st.fixed_dictionaries({}, optional={"acks": st.sampled_from(["0", "1"]), "partitions": st.just(3)}),
    commands=["poison", "seek t0 earliest", "register-schema change amount long", "upgrade consumer"],
    snapshot=("cooperative", 9.6),
    faults=three_faults("c-01", "b-1,c-02", "join"),
    crash_runs=CRASH_RUNS,
    progress=lambda sim: sim.metrics()["consumed"],
    bounded_state=(150, "crash b-1,c-01"),
    slow_network=({"rate": 1}, "results"),
    conditional=[
        Condition("idempotent", "at 0s loss 20%"),
        Condition(
            "unclean_election",
            "at 1s crash b-2; at 6s crash b-1; at 6s restart b-2",
            {"brokers": 2, "partitions": 2, "consumers": 1, "rate": 1.0},
            events=3000,
        ),
        Condition("records", changed={"records": 3}),
        Condition(
            "session_timeout max_poll_interval",
            "at 0s byzantine c-02 stalls",
            changed={"max_poll_interval": 0.5},
            events=3000,
        ),
        Condition("retention", "at 0s crash consumer; at 4s restart *", {"partitions": 1}, {"retention": 10}),
    ],
    excess_work=({"rate": 30.0}, "consumer"),
    speed=(0.5, {}),
    digest_runs=("-p assignor=cooperative-sticky -p loss=0.1 -p records=100",),
)
