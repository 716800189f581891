"""The data of a scaling run for `tests/scenarios/test_reasons.py`."""

import re
from statistics import fmean

from scenarios.scaling.protocol import notes
from scenarios.scaling.queries import cluster
from scenarios.scaling.screen.views import agent_row

PARAMS = [
    {"policy": "fixed", "detector": "timeout", "retries": 0},
    {"policy": "queue-length", "target": 2.0, "routing": "round-robin"},
    {"policy": "predictive", "routing": "two-choices", "lease": 3.0},
    {"policy": "budget", "budget": 400.0, "client_timeout": 4.0},
    {"teams": 2, "workers": 4},
    {"loop": "closed", "eject": 0.0, "startup": 1.0},
    {"max_workers": 4, "kinds": 2, "spread": 2.0},
]
FAULTS = [
    *[(f"byzantine w-1 {mode}", None) for mode in ("slow", "hoarder", "liar", "duplicator")],
    ("spike x5 for 8s", None),
    ("kill 2", None),
]
NEEDS_NO_RULE = {
    **dict.fromkeys((notes.Submitted, notes.Spike, notes.Policy, notes.Routing, notes.Detector), "the user's command"),
    notes.Predicted: "its line has both predictions",
    notes.Closed: "the parameters end the arrivals",
}


def compare_counts(moment):
    """Compare the open tasks of each manager with its row in Agents, and the reported utilization with the rows."""
    sim, compared = moment.sim, 0
    for manager in {cluster.coordinator(sim), *cluster.managers(sim)}:
        text = moment.agent(manager.name).text
        if found := re.search(r"It holds (\d+) open task", text):
            assert found[1] in agent_row(sim, manager).cells
            compared += 1
        if found := re.search(r"(?:Now, \(?reported utilization|the mean from|a mean of) ([\d.]+)%", text):
            ready = [one for one in manager.records.values() if one.state == "ready" and one.busy is not None]
            loads = [agent_row(sim, sim.agents[one.id]).load for one in ready]
            assert abs(float(found[1]) - 100 * fmean(loads)) <= 1, text
            compared += 1
    return compared
