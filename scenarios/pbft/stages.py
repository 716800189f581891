"""The stages in which PBFT recovers from a fault."""

from engine.declarations.stages import Response, Stage, Stages
from engine.simulation import Simulation
from scenarios.pbft import cluster, notes


def _is_primary(sim: Simulation, agent: int) -> bool:
    return cluster.is_primary(sim, sim.agents[agent])


def describe_normal(sim: Simulation) -> str:
    """Return the view, if every replica is active in it and has executed as much as the others."""
    replicas, view = cluster.replicas(sim), cluster.current_view(sim)
    are_in_view = all(replica.view == cluster.last_active_view(replica) == view for replica in replicas)
    are_level = len({replica.last_executed for replica in replicas}) == 1
    return f"all {len(replicas)} replicas are in view {view}" if are_in_view and are_level else ""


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
        "{work.who} got the first answer since {response.who} took over",
        watch="The gap in Metrics closes.",
        title="Skip to the first reply",
    ),
    is_due=_is_primary,
)

STAGES = Stages((VIEW_CHANGE,), describe_normal)
