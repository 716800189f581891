"""The parameters and faults under which the reasons of PBFT are tested."""

import re

from scenarios.pbft.checks.faults import MISBEHAVIOURS
from scenarios.pbft.queries import cluster, observed
from scenarios.pbft.screen import views
from scenarios.pbft.screen.votes import PHASES, phase_cells

PARAMS = [
    {"f": 2},
    {"timeout": 0.5, "checkpoint_interval": 2},
    {"clients": 5, "batch": 3},
    {"authentication": "none"},
    {"checkpoint_interval": 0, "rate": 4.0},
    {"clients": 1, "timeout": 2.0},
]
FAULTS = [
    ("crash primary", None),
    ("partition r0,r1,c-1 | *", "heal"),
    ("byzantine r0,r1 colluder", None),
    ("byzantine c-1 two-faced", "byzantine c-1 honest"),
    *[
        (f"byzantine {name} {mode.name}", f"byzantine {name} honest")
        for name in ("r0", "r2")
        for mode in MISBEHAVIOURS
        if mode.role == "replica"
    ],
]
NEEDS_NO_RULE = {
    observed.TransferRequested: "it repeats the user's command",
    observed.JoinedAsNonMember: "its own sentence gives the rule",
}


def compare_counts(moment):
    """Compare the votes that an answer counts for a replica with its cell of the vote matrix."""
    sim, compared = moment.sim, 0
    for replica in cluster.replicas(sim):
        text = moment.agent(replica.name).text
        pattern = rf"Seq (\d+) (needs|executes after) [^.]*\. {replica.name} has (\d+|only its own)"
        for seq, verb, count in re.findall(pattern, text):
            cells = phase_cells(replica, int(seq), views.versions(sim).letters(int(seq)))
            cell = cells[PHASES.index("prepare" if verb == "needs" else "commit")]
            assert cell.is_kept or (int(count) if count.isdigit() else 1) == cell.have, text
            compared += 1
        for view, count in re.findall(r"View (\d+) starts when [^.]*\. It has (\d+)", text):
            assert int(count) == cluster.votes_at_primary(sim, int(view)), text
            compared += 1
    return compared
