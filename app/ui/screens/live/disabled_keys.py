"""Finds the keys that are unavailable at the moment. The footer dims them, and the help marks them."""

from app.runs.live.pacing.runs import Runs
from app.ui.bindings.actions import MUTATING, UNDO_ID
from app.ui.guides.repairs import down_agents, link_resets


def unavailable_actions(
    runs: Runs,
    *,
    is_agent_down: bool,
    has_tutorial: bool,
    can_undo: bool,
    has_suggestions: bool,
    has_control: bool,
    has_scenario_file: bool,
) -> frozenset[str]:
    """Return the ids of the actions that would have no effect on `runs`.

    `is_agent_down` refers to the selected agent.
    """
    history = runs.histories[0]
    sims = [history.sim for history in runs.histories]
    is_unavailable = {
        "crash": is_agent_down,
        "restart": not is_agent_down and len(down_agents(sims)) != 1,
        "heal": not any(sim.network.cuts for sim in sims) and not link_resets(sims),
        "misbehave": is_agent_down or not any(sim.scenario.misbehaviours for sim in sims),
        "next-fault": not has_suggestions,
        "switch": len(history.tree.branches) < 2,
        "compare": len(history.tree.branches) < 2 and not has_control,
        "end": not history.is_behind,
        "broken": not any(sim.invariant_checker.broken for sim in sims),
        "reload": not has_scenario_file,
        **dict.fromkeys(("back", "start", "landmark-before", "cause"), not history.sim.events),
        UNDO_ID: not has_tutorial and not can_undo,
        **dict.fromkeys(("tour.on", "tour.leave"), not has_tutorial),
    }
    unavailable = frozenset([action_id for action_id, has_no_effect in is_unavailable.items() if has_no_effect])
    return unavailable | MUTATING if runs.refusal else unavailable
