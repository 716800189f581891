"""The parameters, faults and counts with which `tests/scenarios/test_reasons.py` checks the reasons of pow."""

import re

from scenarios.pow.protocol import notes
from scenarios.pow.screen import views

PARAMS = [
    {"relay": "direct", "mining": "sampled"},
    {"topology": "ring", "mining": "sampled"},
    {"retarget": 4, "mining": "sampled"},
    {"attacker": "selfish", "gamma": 0.5, "mining": "sampled"},
    {"attacker": "double-spend", "attacker_share": 0.45, "confirmations": 2, "mining": "sampled"},
    {"attacker": "double-spend", "premined": 0, "attacker_share": 0.1, "mining": "sampled"},
    {"hashpower": "zipf", "miners": 4, "retain": 6},
]
FAULTS = [
    *[
        (f"byzantine miner-3 {mode}", "byzantine miner-3 honest")
        for mode in ("selfish", "double-spender", "withholder", "invalid-blocks", "invalid-transactions")
    ],
    ("eclipse miner-2 miner-3", "release miner-2"),
    ("hashpower miner-4 0.8", "hashpower miner-4 0.125"),
    ("skew miner-2 -100s", "skew miner-2 +0s"),
]
NEEDS_NO_RULE = {
    notes.Overruled: "only the hybrid scenario records it",
    notes.Reverted: "only the history of a payment shows it",
}


def compare_counts(moment):
    """Compare each miner's height and share of the hash power with its row."""
    sim, compared = moment.sim, 0
    for agent in filter(sim.lifecycle.is_up, sim.present()):
        name = sim.names[agent]
        row, text = views.agent_row(sim, sim.agents[agent]), moment.agent(name).text
        cells = {column.key: cell for column, cell in zip(views.COLUMNS, row.cells, strict=True)}
        for block, height in re.findall(rf"{name} has (\w{{4}}) at height (\d+)", text):
            assert cells["tip"] == f"#{height} {block}"
            compared += 1
        for height in re.findall(rf"{name} is at height (\d+)", text):
            assert cells["tip"].startswith(f"#{height} ")
            compared += 1
        for share in re.findall(rf"{name} has ([\d.]+%) of the total", text):
            assert cells["share"] == share
            compared += 1
    return compared
