"""Compares the load with the work that the pool has done, and explains load shedding."""

from engine.base.duration import SECOND, format_moment
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import by_rule
from scenarios.common.reason_facts import latest_note
from scenarios.scaling.protocol import messages, notes
from scenarios.scaling.protocol.manager.agent import Manager
from scenarios.scaling.protocol.manager.sizing import RECOVERY_SHARE, SHED_NORMAL_FACTOR
from scenarios.scaling.queries import cluster
from scenarios.scaling.queries.arrivals import SPIKE_FACTOR
from scenarios.scaling.queries.run import ScalingEvidence, ScalingRun

TEAM_RULE = "The coordinator sheds tasks only while every team is saturated."


def spike_factor(sim: ScalingRun, time: int) -> float | None:
    """Return the load at `time` (µs) as a multiple of the usual one, or None unless it is a spike.

    `time` must not precede the latest `spike` command.
    """
    clients, usual = cluster.clients(sim), sim.params.arrival_rate
    if not usual or sim.params.loop == "closed" or clients.closed or not sim.is_up(clients.id):
        return None
    factor: float = clients.load.rate(time) / usual
    return factor if factor >= SPIKE_FACTOR else None


def count_flow(evidence: ScalingEvidence, start: int, end: int) -> str:
    """Say how many tasks arrived and were completed from `start` to `end` (µs). Return "" if the trace lacks some."""
    submissions = evidence.fates(messages.Submit, since=start)
    start = submissions.since
    if start >= end or not evidence.has_notes_since(start):
        return ""
    arrived = {one.message.task for one in submissions.messages if start <= one.message.arrived <= end}
    done = len(evidence.notes(notes.Done, start, end))
    is_present = end == evidence.sim.now and not evidence.is_past
    span = f"Since {format_moment(start)}" if is_present else f"From {format_moment(start)} to {format_moment(end)}"
    return f"{span}, the clients submitted {plural(len(arrived), 'task')}, and the pool completed {done:,}."


def describe_spike(evidence: ScalingEvidence) -> str:
    """Say that the load is a spike, or was one when the oldest waiting task arrived. Otherwise return ""."""
    sim, oldest = evidence.sim, cluster.oldest_arrival(evidence.sim)
    if factor := spike_factor(sim, sim.now):
        spikes = [
            note.data.factor / 1000 for note in evidence.notes(notes.Spike) if sim.now < note.time + note.data.length
        ]
        why = ", because overlapping spikes multiply" if spikes and factor >= SPIKE_FACTOR * max(spikes) else ""
        return f"The load {'was then' if evidence.is_past else 'is now'} {round(factor, 1):g}× the usual one{why}."
    if not evidence.notes(notes.Spike, oldest + 1) and (factor := spike_factor(sim, oldest)):
        return f"The oldest waiting task arrived at {round(factor, 1):g}× the usual load."
    return ""


def recent_flow(evidence: ScalingEvidence) -> str:
    """Name a load spike, and count the arrivals and completions since a task last found a free worker."""
    sim, slack = evidence.sim, cluster.coordinator(evidence.sim).dispatcher.slack
    start = max([note.data.since for note in evidence.notes(notes.Done) if note.data.wait <= slack], default=0)
    start = min(start, cluster.oldest_arrival(sim))
    counts = count_flow(evidence, start - start % (SECOND // 10), sim.now)
    return " ".join(filter(None, (_share_of_load(evidence), describe_spike(evidence), counts)))


def _share_of_load(evidence: ScalingEvidence) -> str:
    """Say that a spike of the usual arrivals, and not the faults, has made most of the queue. Otherwise return ""."""
    gap, queued = evidence.gap, cluster.count_queued(evidence.sim)
    if gap is None or 2 * gap >= queued or evidence.notes(notes.Spike) or not describe_spike(evidence):
        return ""
    cost = f"put the run {plural(gap, 'task')} behind" if gap > 0 else "not put the run behind"
    return f"The load has made most of the queue, and the faults have {cost}."


def shedding_rule(evidence: ScalingEvidence) -> str:
    """State when the pool sheds tasks. Only the length of a central queue can make it shed normal ones."""
    shed, is_central = evidence.sim.params.shed, cluster.coordinator(evidence.sim).dispatcher.has_central_queue
    normal = f", and normal ones above {SHED_NORMAL_FACTOR * shed:g}" if is_central else ""
    return f"A pool that may not grow sheds low priorities above {shed:g} queued tasks per worker{normal}."


def shedding(evidence: ScalingEvidence, manager: Manager) -> Points:
    """Yield why `manager` is saturated, and when it stops shedding."""
    if manager.id != messages.COORDINATOR:
        yield by_rule(TEAM_RULE, f"{manager.name} reports that its team is.")
    else:
        start = latest_note(evidence, notes.Degraded, lambda one: one.agent == manager.id)
        facts = f"It began at {format_moment(start.time)}, with {start.data.waiting:,} queued." if start else ""
        stop = f"It stops at {RECOVERY_SHARE * manager.params.shed:g} per worker."
        yield by_rule(f"{shedding_rule(evidence)} {stop}", facts)


def saturation(evidence: ScalingEvidence, note: Noted[notes.Degraded]) -> Points:
    """Give the rule by which a manager started to shed tasks, and the load that led to it."""
    manager, time = one_of(Manager, evidence.sim, note.agent), format_moment(note.time)
    limit = (
        f"At {time}, it was at its limit of {plural(note.data.workers, 'worker')}, with {note.data.waiting:,} queued."
    )
    yield by_rule(
        shedding_rule(evidence), f"Every team had reported that state by {time}." if manager.has_leads else limit
    )
    if manager.id != messages.COORDINATOR:
        yield by_rule(TEAM_RULE)
    yield recent_flow(evidence)


def relief(evidence: ScalingEvidence, note: Noted[notes.Relieved]) -> Points:
    """Give the rule by which a manager stopped shedding tasks."""
    manager, time = one_of(Manager, evidence.sim, note.agent), format_moment(note.time)
    rule = f"A pool stops shedding at {RECOVERY_SHARE * manager.params.shed:g} queued per worker."
    queue = f"At {time}, its queue was {note.data.waiting:,} for {plural(manager.health.pool_size(), 'worker')}."
    yield by_rule(rule, f"A team had reported that by {time}." if manager.has_leads else queue)
