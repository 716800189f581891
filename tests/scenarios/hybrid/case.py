"""The `hybrid` data for the tests that run on every scenario."""

from tests.scenarios.pow.case import CHAIN
from tests.support.cases import Case, Condition, CrashRun, crashes, script, three_faults

CRASH_RUNS = (
    CrashRun(
        "hybrid", {**CHAIN, "transactions": 0.0},
        script("at 0s byzantine v4 votes-twice", "at 50s byzantine v4 honest", crashes("*", 60, 20, 1, 3)), 102,
        {"Node": "statements=views justified=views final=views offences=slashable", "GadgetNode": "tally=notes"},
    ),
    CrashRun(
        "hybrid", {**CHAIN, "transactions": 0.0},
        script("at 0s byzantine v4 surrounds", crashes("*", 1, 2, 0.01, 50)), 102, {"GadgetNode": "slasher=slashable"},
    ),
    CrashRun(
        "hybrid", {**CHAIN, "transactions": 0.0, "latency": 3.0, "relay": "direct"},
        script("at 0s crash v3,v4", crashes("v1,v2", 1, 1, 0.01, 150)), 152,
        {"GadgetNode": "last_voted_epoch=honest-never-slashed"}, seed=3,
    ),
    CrashRun(
        "hybrid", {**CHAIN, "mode": "committee", "loss": 0.2}, crashes("miner-1 miner-2 miner-3", 5, 2, 0.5, 30), 90,
        {"CommitteeNode": "committee=notes signers=notes ledger=tx_confirmed unpaid=tx_confirmed"},
    ),
)  # fmt: skip

CASE = Case(
    parameters="mode validators checkpoint_every window",
    choices={
        "mode": "gadget committee",
    },
    metrics="finalised_height justified_height finality_delay slashable conflicting height stale_rate",
    smallest={"miners": 2, "validators": 1, "checkpoint_every": 1, "interval": 1.0},
    short={"mining": "sampled", "interval": 1.0, "blocks": 8},
    checkpointed={"mode": "committee", "mining": "sampled", "interval": 1.0},
    snapshot=("silent", 110.0),
    faults=three_faults("v1", "miner-1,miner-2,v1", "byzantine v2 silent"),
    crash_runs=CRASH_RUNS,
    progress=lambda sim: sim.metrics()["finalised_height"],
    slow_network=({"bits": 4, "interval": 5}, "finalised_height"),
    small={"bits": 4, "interval": 1},
    conditional=[Condition("confirmations", params={"transactions": 5.0}, changed={"confirmations": 1})],
    digest_runs=("-p loss=0.1 --until 200", "-p mode=committee -p window=6 --until 200"),
    picture=("", 190.0),
)
