"""The stages in which a market recovers from a fault."""

from typing import Any

from engine.declarations.stages import Response, Stage, Stages, names_faulty_agent
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from scenarios.auction import cluster, notes


def _is_same_task(sim: Simulation, note: Noted[Any], earlier: tuple[Noted[Any], ...]) -> bool:
    return bool(note.data.task == earlier[-1].data.task)


def _goes_to_another(sim: Simulation, note: Noted[Any], earlier: tuple[Noted[Any], ...]) -> bool:
    return _is_same_task(sim, note, earlier) and not names_faulty_agent("to")(sim, note, earlier)


def _is_by_new_manager(sim: Simulation, note: Noted[Any], earlier: tuple[Noted[Any], ...]) -> bool:
    return note.agent == earlier[0].agent


def _holds_award(sim: Simulation, agent: int) -> bool:
    records = [record for manager in cluster.acting_managers(sim) for record in manager.tasks.values()]
    return any(record.state == "awarded" and record.winner == agent for record in records)


def _was_manager(sim: Simulation, agent: int) -> bool:
    return any(manager.id == agent for manager in cluster.acting_managers(sim))


NEW_AWARD = Response(
    detection=Stage(
        notes.LeaseLost,
        "The lease of {detection.holder} on {detection.task} expired",
        watch="The manager auctions it again.",
        accepts=names_faulty_agent("holder"),
    ),
    response=Stage(
        notes.Awarded,
        "{response.task} went from {detection.holder} to {response.to} in a new auction",
        watch="The winner works on it.",
        title="Skip to the new award",
        accepts=_goes_to_another,
    ),
    work=Stage(
        notes.Delivered,
        "{work.who} completed {work.task}, which {detection.holder} had lost",
        watch="The backlog in Metrics.",
        title="Skip to its result",
        accepts=_is_same_task,
    ),
    is_due=_holds_award,
)

FAILOVER = Response(
    detection=Stage(
        notes.TookOver,
        "{detection.who} took over as the manager",
        watch="It awards new tasks.",
        title="Skip to the takeover",
    ),
    response=Stage(notes.Awarded, accepts=_is_by_new_manager),
    work=Stage(
        notes.Delivered,
        "{work.who} completed {work.task}, which {detection.who} had awarded",
        watch="The backlog in Metrics.",
        title="Skip to the first result",
        accepts=_is_same_task,
    ),
    is_due=_was_manager,
)

STAGES = Stages((NEW_AWARD, FAILOVER))
