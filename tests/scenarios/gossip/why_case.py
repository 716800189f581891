"""The parameters, faults and counts with which `tests/scenarios/test_reasons.py` checks the reasons of gossip."""

import re

from scenarios.gossip.queries import propagation
from scenarios.gossip.screen import views

PARAMS = [
    {"mode": "push"},
    {"mode": "pull", "trust": True},
    {"protocol": "rumour", "mode": "push", "k": 2},
    {"protocol": "rumour", "removal": "coin", "feedback": False, "timing": "poisson"},
    {"timing": "rounds", "fanout": 2, "partner": "any"},
    {"topology": "ring"},
    {"agents": 6, "trust": True, "share_reputation": True, "interval": 0.5},
]
FAULTS = [
    *[(f"byzantine a-03 {mode}", "byzantine a-03 honest") for mode in ("silent", "liar", "fabricator")],
    ("loss 80%", "loss 0%"),
    ("rumour a-04 hello", None),
]
NEEDS_NO_RULE = {}


def compare_counts(moment):
    """Compare the informed agents, and each one's sender, with the main view."""
    sim, compared = moment.sim, 0
    update, spread = propagation.followed(sim), views.spread_view(sim)
    informed = [one for one in spread.hearings if not one.down]
    senders = views.informed_agents(sim)
    for agent in filter(sim.lifecycle.is_up, sim.present()):
        name = sim.names[agent]
        text = moment.agent(name).text
        for count in re.findall(rf"So far, (\d+) of \d+ agents? ha\w+ {update.label}, but {name} does not", text):
            assert int(count) == len(informed)
            compared += 1
        for sender in re.findall(rf"{name} received [\w ]+ from (\S+) at", text):
            assert sender == sim.names[senders.tellers[agent]]
            compared += 1
    return compared
