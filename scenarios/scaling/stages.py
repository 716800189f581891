"""The stages in which the pool recovers from a fault."""

from typing import Any

from engine.base.plural import plural
from engine.declarations.stages import Response, Stage, Stages, names_faulty_agent
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from scenarios.scaling import cluster, notes


def _was_reclaimed(sim: Simulation, note: Noted[Any], earlier: tuple[Noted[Any], ...]) -> bool:
    return note.data.task in earlier[0].data.reclaimed


def _had_tasks(sim: Simulation, note: Noted[Any], earlier: tuple[Noted[Any], ...]) -> bool:
    return bool(note.data.reclaimed) and names_faulty_agent("worker")(sim, note, earlier)


def _replaces_faulty_worker(sim: Simulation, note: Noted[Any], earlier: tuple[Noted[Any], ...]) -> bool:
    faulty = {span.agent for span in sim.fault_log.spans.between(note.time, note.time)}
    return note.data.workers < note.data.desired and any(sim.ids[name] in faulty for name in note.data.lost)


def _has_tasks(sim: Simulation, agent: int) -> bool:
    found = cluster.find_record(sim, agent)
    return found is not None and bool(found[1].tasks)


def describe_queue(sim: Simulation) -> str:
    """Return the queued tasks, and whether the pool sheds others."""
    queued = plural(cluster.count_queued(sim), "task")
    is_shedding = any(manager.degraded for manager in cluster.managers(sim))
    return f"The queue has {queued}" + (", and others are shed" if is_shedding else "")


RECLAIM = Response(
    detection=Stage(
        notes.Dead,
        "{detection.worker} is declared dead, as its lease expired",
        watch="Others redo its tasks.",
        title="Skip to the lease's end",
        accepts=_had_tasks,
    ),
    response=None,
    work=Stage(
        notes.Done,
        "{work.worker} redid task {work.task}, which {detection.worker} had lost",
        watch="Whether the pool grows.",
        title="Skip to the retry",
        accepts=_was_reclaimed,
    ),
    is_due=_has_tasks,
)

EJECTION = Response(
    detection=Stage(
        notes.Ejected,
        "{detection.worker} is ejected from the pool",
        watch="The other workers take over.",
        accepts=names_faulty_agent("worker"),
    ),
    response=None,
    work=Stage(
        notes.Done,
        "The pool completed task {work.task} without {detection.worker}",
        watch="Whether the pool grows.",
        title="Skip to the next result",
    ),
)

REPLACEMENT = Response(
    detection=Stage(
        notes.Reconciled, "The autoscaler refills the pool to {detection.desired}", accepts=_replaces_faulty_worker
    ),
    response=None,
    work=Stage(notes.Ready, "{work.worker} joined the pool"),
)

STAGES = Stages((RECLAIM, EJECTION, REPLACEMENT))
