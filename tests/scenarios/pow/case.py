"""The `pow` data for the tests that run on every scenario."""

from hypothesis import strategies as st

from tests.support.cases import Case, CrashRun, crashes, script, three_faults

CHAIN = {"miners": 4, "transactions": 0.5, "interval": 4.0, "bits": 6.0}

CRASH_RUNS = (
    # In order: honest miners (twice), a selfish miner, a double spend and an eclipse
    CrashRun(
        "pow", {**CHAIN, "loss": 0.1}, crashes("miner-1 miner-2 miner-3 miner-4", 5, 7, 3, 24), 190,
        {"FullNode": "tree=height arrivals=views reorgs=views",
         "Miner": "hashes=hashes mined_blocks=revenue_share"},
    ),
    CrashRun(
        "pow", {**CHAIN, "interval": 1.0, "transactions": 1.0},
        script(crashes("*", 5.3, 5, 0.1, 12), "at 60.25s pay miner-1 miner-2 5"), 60.5,
        {"Miner": "wallet=tx_confirmed"},
    ),
    CrashRun(
        "pow", CHAIN,
        script("at 5s byzantine miner-4 selfish", "at 5s hashpower miner-4 0.45", crashes("miner-4", 10, 5, 0.5, 20)),
        120,
        {"FullNode": "hidden=stale_rate public_tip=stale_rate",
         "Miner": "power=height strategy=stale_rate active_mode=raises"},
    ),
    CrashRun(
        "pow", CHAIN,
        script(
            "at 5s hashpower miner-4 0.6",
            *[f"at {10 + 40 * turn}s double-spend miner-4 miner-1 2" for turn in range(4)],
            crashes("miner-1", 10.2, 2, 0.1, 80),
        ), 190,
        {"Miner": "merchant=double_spends_won"},
    ),
    CrashRun(
        "pow", CHAIN, script("at 5s eclipse miner-1 miner-4", crashes("miner-1 miner-4", 12, 4, 0.5, 20)), 100,
        {"FullNode": "eclipsed_by=stale_rate eclipse_victims=stale_rate"},
    ),
)  # fmt: skip

CASE = Case(
    parameters="miners interval mining bits retarget blocks relay transactions attacker attacker_share gamma "
    "confirmations",
    choices={
        "mining": "real sampled",
        "relay": "inventory direct",
        "attacker": "none selfish double-spend",
    },
    metrics="blocks_mined height stale_rate heights_forked reorgs max_reorg_depth mean_block_interval "
    "difficulty propagation_p50 propagation_p90 tx_confirmed tx_pending hashes revenue_share "
    "double_spends_tried double_spends_won attacker_revenue",
    smallest={"miners": 2},
    warm_up=60.0,
    short={"mining": "sampled", "blocks": 6, "miners": 4},
    checkpointed={"miners": 8, "interval": 3.0},
    walk_params=st.fixed_dictionaries(
        {}, optional={"miners": st.integers(3, 6), "mining": st.sampled_from(["real", "sampled"])}
    ),
    commands=["byzantine 1 selfish"],
    snapshot=("partition", 285.0),
    faults=three_faults("miner-1", "miner-[1-5]", "loss 30%"),
    crash_runs=CRASH_RUNS,
    progress=lambda sim: min(miner.tree.tip.height for miner in sim.alive()),
    slow_network=({"miners": 3, "bits": 4}, "height"),
    small={"miners": 4, "bits": 4, "interval": 1},
    digest_runs=("-p miners=8 -p retarget=5 --until 120", "-p mining=sampled -p attacker=selfish -p blocks=300"),
    picture=("partition", 263.0),
)
