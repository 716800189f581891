"""Data about `scaling` for the tests that run on every scenario."""

from hypothesis import strategies as st

from tests.support.cases import Case, Condition, CrashRun, crashes, script, three_faults

POOL = {"horizon": 40.0, "retries": 10, "startup": 1.0}

CRASH_RUNS = (
    CrashRun(
        "scaling",
        {**POOL, "policy": "fixed", "workers": 4, "loss": 0.1},
        crashes("coordinator clients w-1", 2, 2.1, 1, 30),
        300,
        {
            "Client": "load=raises sizes=raises arrived=none-lost pending=none-lost closed=notes",
            "Manager": "open=none-lost queues=all-tasks-end plans=all-tasks-end records=all-tasks-end "
            "occupancy=idle_probability",
            "Worker": "session=wait_mean finished=executions",
            "Coordinator": "accepted=none-lost",
        },
    ),
    CrashRun(
        "scaling",
        {
            **POOL,
            "arrival_rate": 5.0,
            "max_workers": 4,
            "policy": "predictive",
            "interval": 1.0,
            "routing": "round-robin",
        },
        crashes("coordinator", 2, 3.1, 1, 14),
        300,
        {"Manager": "round_robin_index=wait_mean degraded=shed shed=none-lost"},
    ),
    CrashRun(
        "scaling",
        {
            **POOL,
            "loop": "closed",
            "kinds": 2,
            "spread": 3.0,
            "policy": "fixed",
            "workers": 4,
            "users": 3,
            "service_rate": 0.3,
        },
        crashes("coordinator clients w-*", 2.5, 1.3, 0.1, 30),
        120,
        {"Coordinator": "client=raises"},
    ),
    CrashRun(
        "scaling",
        {**POOL, "policy": "fixed", "workers": 8, "arrival_rate": 6.0, "routing": "random"},
        script("at 3s routing two-choices", "at 3s detector timeout", crashes("coordinator w-1", 6, 9, 0.5, 6)),
        200,
        {"Manager": "routing=wait_mean detector=notes"},
    ),
    CrashRun(
        "scaling",
        {**POOL, "horizon": 10.0, "client_timeout": 2.0},
        crashes("clients", 2, 2.1, 0.5, 3),
        60,
        {"Client": "awaited=timeouts"},
    ),
    CrashRun(
        "scaling",
        {"routing": "adaptive", "horizon": 30},
        crashes("coordinator", 10, 9, 0.5, 2),
        60,
        {"Manager": "adaptive=wait_mean sizer=scalings cost_offset=cost"},
    ),
    CrashRun(
        "scaling",
        {**POOL, "arrival_rate": 5.0, "kinds": 2, "teams": 2},
        crashes("w-*", 5, 7, 0.5, 6),
        200,
        {"Worker": "manager=wait_mean kind=wait_mean"},
    ),
    CrashRun(
        "scaling",
        {**POOL, "policy": "fixed", "workers": 4, "teams": 2, "loss": 0.3},
        crashes("lead-1,lead-2", 3, 1, 0.1, 36),
        200,
        {"Lead": "delivered=executions"},
        seed=5,
    ),
    CrashRun(
        "scaling",
        {"policy": "fixed", "workers": 10, "arrival_rate": 8.0, "startup": 20.0, "horizon": 60.0},
        script("at 2s slow w-1,w-2,w-3,w-4 5x", crashes("coordinator", 14, 7, 0.1, 6)),
        120,
        {"Manager": "being_replaced=notes"},
    ),
    CrashRun(
        "scaling",
        {"policy": "fixed", "workers": 3, "arrival_rate": 2.0, "startup": 20.0, "horizon": 60.0},
        script(
            "at 2s slow w-1 5x",
            "when ejected partition w-1 | *",
            "at 28s heal",
            crashes("coordinator", 25, 9, 0.1, 1),
        ),
        120,
        {"Manager": "ejected=notes"},
    ),
)

CASE = Case(
    parameters="workers min_workers max_workers arrivals arrival_rate service service_rate policy routing target "
    "startup horizon",
    choices={
        "arrivals": "poisson spike diurnal trace steady",
        "service": "exponential uniform deterministic pareto",
        "policy": "fixed target-utilisation queue-length predictive budget",
        "routing": "central random round-robin least-loaded two-choices weighted adaptive predictive",
    },
    metrics="arrived done lost retried shed workers workers_wanted utilisation queue wait_mean wait_probability"
    " time_in_system_mean latency_p50 latency_p95 latency_p99 cost scalings",
    smallest={"workers": 1, "min_workers": 1, "max_workers": 1},
    warm_up=30.0,
    short={"tasks": 20},
    checkpointed={},
    walk_params=st.fixed_dictionaries({}, optional={"arrival_rate": st.sampled_from([2.0, 5.0])}),
    commands=["spike x3 for 10s", "kill 2", "policy fixed"],
    snapshot=("startup", 38.0),
    faults=three_faults("w-1", "w-1,w-3", "byzantine w-2 hoarder"),
    crash_runs=CRASH_RUNS,
    durable_exemptions={
        "scaling Manager.retired_sessions": "it needs a crash between a retire order and a late registration"
    },
    progress=lambda sim: sim.metrics()["done"],
    slow_network=({"horizon": 5}, "done"),
    small={"horizon": 20},
    conditional=[
        Condition(
            "min_workers stabilisation",
            params={"workers": 8, "arrival_rate": 0.5},
            changed={"min_workers": 7, "stabilisation": 0.0},
        ),
        Condition(
            "max_workers startup",
            params={"arrival_rate": 15.0, "users": 60, "interval": 0.5},
            changed={"max_workers": 4},
        ),
        Condition("continuous", params={"horizon": 3}),
        Condition(
            "detector timeout phi lease retries backoff startup",
            "at 2s crash w-1,w-2",
            {"lease": 3.0},
            changed={"retries": 0, "timeout": 1.5, "lease": 6.0},
        ),
        Condition(
            "shed", params={"max_workers": 3, "arrival_rate": 8.0, "users": 60, "interval": 0.5}, changed={"shed": 0.0}
        ),
        Condition(
            "eject",
            "at 0s byzantine w-1 slow",
            {"service_rate": 5.0, "arrival_rate": 6.0},
            changed={"eject": 0.0},
            events=3000,
        ),
        Condition("budget", changed={"budget": 20.0}),
        Condition(
            "scale_period",
            params={"arrival_rate": 15.0, "users": 60, "interval": 0.5, "startup": 0.2, "heartbeat": 0.5},
            changed={"scale_period": 0.5},
        ),
    ],
    excess_work=({"policy": "fixed", "workers": 3, "arrival_rate": 6.0}, "worker"),
    digest_runs=("-p arrivals=diurnal -p policy=predictive -p horizon=120",),
    picture=("startup", 58.0),
)
