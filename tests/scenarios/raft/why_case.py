"""The parameters and faults under which the reasons of Raft are tested."""

import re

from scenarios.raft.checks.faults import MISBEHAVIOURS
from scenarios.raft.queries import cluster
from scenarios.raft.screen.views import logs_view

PARAMS = [
    {"servers": 3, "snapshot_every": 4},
    {"prevote": True},
    {"check_quorum": True},
    {"reads": "lease", "prevote": True, "check_quorum": True},
    {"reads": "read-index", "membership": "joint", "servers": 4},
    {"election_timeout": "60ms-120ms", "heartbeat": 0.02, "pipeline": 1, "servers": 7},
]
FAULTS = [
    ("crash leader", None),
    ("freeze leader", None),
    ("partition leader | *", "heal"),
    ("partition * > leader", "heal"),
    ("partition leader > *", "heal"),
    ("latency 400ms", "latency default"),
    ("add-server", None),
    ("remove-server s2", None),
    ("transfer s3", None),
    ("campaign s2", None),
    ("leave s1", None),
    *[(f"byzantine s1 {mode.name}", None) for mode in MISBEHAVIOURS],
]
NEEDS_NO_RULE = {}


def compare_counts(moment):
    """Compare the indexes and the votes in the answers about servers with their rows of the main view."""
    sim, compared = moment.sim, 0
    rows = {row.name: row for row in logs_view(sim).rows}
    for server in cluster.servers(sim):
        text = moment.agent(server.name).text
        for name, index in re.findall(r"(s\d+) has committed (?:all its entries, )?up to index (\d+)", text):
            assert int(index) == rows[name].committed, text
            compared += 1
        for name, index in re.findall(r"(s\d+)'s log ends at index (\d+)", text):
            assert int(index) == rows[name].first + len(rows[name].terms) - 1, text
            compared += 1
        for needed, name in re.findall(r"votes of (\d+) of the \d+ voters\. (s\d+) has ", text):
            assert int(needed) == rows[name].votes[2], text
            compared += 1
    return compared
