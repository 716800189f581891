"""The stages in which PBFT recovers from a fault."""

from engine.declarations.stages import Response, Stage, Stages
from engine.simulation import Simulation
from scenarios.pbft import cluster, notes


def _is_primary(sim: Simulation, agent: int) -> bool:
    return cluster.is_primary(sim, sim.agents[agent])


def describe_normal(sim: Simulation) -> str:
    """Return the view, if its replicas are active in it and have all executed the same requests.

    A replica that has asked for a later view alone waits for the next view change, however long that takes.
    """
    replicas, view = cluster.replicas(sim), cluster.current_view(sim)
    members = [replica for replica in replicas if replica.view <= view]
    are_in_view = all(cluster.last_active_view(replica) == view for replica in members)
    are_level = len({replica.last_executed for replica in members}) == 1
    if not (are_in_view and are_level) or 3 * len(members) <= 2 * len(replicas):
        return ""
    count = f"all {len(replicas)}" if members == replicas else f"{len(members)} of {len(replicas)}"
    return f"{count} replicas are in view {view}"


VIEW_CHANGE = Response(
    detection=Stage(notes.ViewChange, watch="The replicas agree on a new view."),
    response=Stage(
        notes.NewView,
        "{response.who} took over as the primary of view {response.view}",
        watch="It serves the waiting clients.",
        title="Skip to the new view",
    ),
    work=Stage(
        notes.Answered,
        "{work.who} has the first answer of view {response.view}",
        watch="The run catches up in Metrics.",
        title="Skip to the first reply",
    ),
    is_due=_is_primary,
)

STAGES = Stages((VIEW_CHANGE,), describe_normal)
