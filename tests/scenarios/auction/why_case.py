"""The auction's data for `tests/scenarios/test_reasons.py`."""

import re

from scenarios.auction import cluster, notes
from scenarios.auction.views import agent_row

PARAMS = [
    {"rule": "english", "capacity": 4},
    {"rule": "first-price", "bids": "equilibrium", "lease": 1.5},
    {"mode": "single-item", "reserve": 0.7},
    {"mode": "neighbours", "deadline": 4.0},
    {"managers": 2, "capacity": 2, "skills": 2},
    {"contractors": 3, "deadline": 5.0, "window": 0.2},
]
FAULTS = [
    *[
        (f"byzantine c-01,c-02 {mode}", "byzantine c-01,c-02 honest")
        for mode in ("silent", "overbidder", "defaulter", "greedy")
    ],
    ("slow c-01,c-02,c-03 6x", "slow c-01,c-02,c-03 1x"),
    ("crash c-01,c-02,c-03", "restart c-01,c-02,c-03"),
]
NEEDS_NO_RULE = {
    notes.TaskAdded: "the user's command",
    notes.Deviates: "the user's command",
    notes.Bidding: "the user's command",
}


def compare_counts(moment):
    """Compare the open tasks of each manager, and the trust in each contractor, with their rows in Agents."""
    sim, compared = moment.sim, 0
    for agent in [*cluster.managers(sim), *cluster.workers(sim)]:
        cells, text = agent_row(sim, agent).cells, moment.agent(agent.name).text
        for column, pattern in (("open", r"has (\d+) open task"), ("trust", r"by a trust of ([\d.]+%)")):
            if (found := re.search(pattern, text)) and (column == "open" or sim.params.managers == 1):
                assert found[1] in map(str, cells), (text, cells)
                compared += 1
    return compared
