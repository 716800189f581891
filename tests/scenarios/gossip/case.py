"""The inputs that the shared scenario tests use for `gossip`."""

from hypothesis import strategies as st

from tests.support.cases import Case, Condition, CrashRun, crashes, script, three_faults

CRASH_RUNS = (
    CrashRun(
        "gossip", {"agents": 8, "rumours": 3, "loss": 0.2}, crashes("a-01 a-02 a-03 a-04 a-05 a-06", 1, 0.4, 1.5, 18),
        30, {"Gossiper": "facts=coverage learned=raises received=redundant_share redundant=redundant_share"},
    ),
    CrashRun(
        "gossip", {"agents": 8, "rumours": 2},
        script(
            "at 2s byzantine a-08 liar", "at 2s byzantine a-07 silent", "at 20s update a-02 f1 new",
            crashes("a-01 a-02 a-03 a-04 a-05 a-06", 25, 2, 1, 40),
        ), 110,
        {"Member": "view=views reputation=views distrusted_until=messages_per_agent ticks=messages_per_agent"},
    ),
    CrashRun(
        "gossip", {"agents": 8, "fanout": 2, "update_interval": 6, "share_reputation": True},
        script("at 0s byzantine a-08 silent", crashes("a-01 a-02 a-03 a-04 a-05 a-06", 12, 1, 0.5, 6)), 20,
        {"Member": "warned_by=views"},
    ),
)  # fmt: skip

CASE = Case(
    smallest={"agents": 2},
    warm_up=5.0,
    short={"agents": 12},
    checkpointed={"agents": 12, "interval": 0.2, "rumours": 2},
    walk_params=st.fixed_dictionaries(
        {"agents": st.integers(3, 8)},
        optional={
            "timing": st.sampled_from(["rounds", "poisson"]),
            "topology": st.sampled_from(["ring", "star", "mesh"]),
            "latency": st.sampled_from([0.0, 0.02]),
        },
    ),
    commands=["rumour 1 news", "byzantine 1 liar"],
    faults=(
        *three_faults("a-01", "a-0*,a-1*", "byzantine a-05 liar"),
        (11, "rumour a-02 rain"),
        (17, "rumour a-05 snow"),
    ),
    crash_runs=CRASH_RUNS,
    progress=lambda sim: min(agent.facts["f1"].version if "f1" in agent.facts else 0 for agent in sim.alive()),
    bounded_state=(1800, "crash a-01"),
    slow_network=({"agents": 5}, "time_to_all"),
    small={"agents": 10},
    conditional=[
        Condition("trust", "at 0s byzantine a-02 liar; at 0s byzantine a-03 silent", {"update_interval": 2.0})
    ],
    digest_runs=("-p agents=1000 --until 30",),
    picture=("partition", 13.2),
)
