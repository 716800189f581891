"""Explains the decisions of the autoscaler, and the time that they take to have an effect."""

from engine.base.duration import brief_duration, format_moment
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.runtime.behaviours import active_attackers
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from engine.views.parts.countdowns import timer_countdown
from engine.views.stopped import STOP_KINDS
from scenarios.common.reason_facts import clock_moment, faults_of, latest_note
from scenarios.scaling.commentary.why import load, obstacles
from scenarios.scaling.commentary.why.names import manager_name
from scenarios.scaling.protocol import notes
from scenarios.scaling.protocol.manager.agent import Manager
from scenarios.scaling.protocol.params import UTILIZATION_POLICIES
from scenarios.scaling.protocol.records import WorkerRecord
from scenarios.scaling.queries import waiting
from scenarios.scaling.queries.run import ScalingEvidence

REPORT_RULE = "The autoscaler cannot check the utilization that a heartbeat reports."


def next_decision(evidence: ScalingEvidence, manager: Manager) -> Statement:
    """State the policy, and when it is next applied."""
    timer = timer_countdown(manager, waiting.SCALE_TIMER)
    due = f"Its next decision is at {format_moment(evidence.sim.now + timer.remaining)}." if timer else ""
    size, desired = manager.health.pool_size(), manager.sizer.desired
    return by_rule(
        manager.sizer.describe(),
        due,
        f"The pool has {size:,} of {desired:,} desired workers." if size < desired else "",
    )


def pool_size(evidence: ScalingEvidence, manager: Manager) -> Points:
    """Yield why the pool of `manager` neither grows nor shrinks, or else what the autoscaler recommends."""
    sizer, obstacle = manager.sizer, obstacles.find_obstacle(evidence.sim, manager)
    if sizer.policy == "fixed" or manager.health.pool_size() != sizer.desired:
        yield obstacle.rule() if obstacle else next_decision(evidence, manager)
        return
    if sizer.policy == "predictive":  # computing its recommendation would change its state
        size = sizer.window.recommendations[-1][1]
        calculation = f"It last recommended {size:,}."
    else:
        size, reason = sizer.recommend_size(manager.sizing.observe_pool())
        calculation = f"Now, {reason}."
    if obstacle and (size > sizer.desired or size == sizer.max_size):
        yield obstacle.rule()
    yield by_rule(manager.sizer.describe(), calculation)
    support = sizer.window.latest_support(sizer.desired)
    if size < sizer.desired <= sizer.min_size:
        yield by_rule(f"The pool never shrinks below its minimum of {plural(sizer.min_size, 'worker')}.")
    elif size < sizer.desired and support and manager.ctx.steady < sizer.window.expiry_of(support[0]):
        time, earlier = support
        yield by_rule(sizer.window.describe(), f"{_describe_support(evidence, manager, time, f'{earlier:,}')}.")


def _describe_support(evidence: ScalingEvidence, manager: Manager, made_at: int, size: str) -> str:
    """Say where the recommendation from the time `made_at` on the manager's clock comes from."""
    moment = clock_moment(evidence, manager, made_at)
    if made_at == manager.sizer.window.started:
        return (
            f"The autoscaler started at {moment}, and counted its size of {manager.sizer.desired:,} as a recommendation"
        )
    return f"The autoscaler recommended {size} at {moment}"


def start_up_rule(evidence: ScalingEvidence) -> str:
    """State how long a worker needs to start."""
    return f"A worker takes no task during its start-up of {evidence.sim.params.startup:g}s."


def starting_workers(evidence: ScalingEvidence, records: list[WorkerRecord]) -> Statement:
    """State the start-up time, and since when the workers of `records` have been starting."""
    starts = {record.id: evidence.sim.lifecycle.joined.get(record.id, 0) for record in records}
    first = min(starts.values())
    oldest = [worker for worker, start in starts.items() if start == first]
    facts = f"{evidence.names(oldest)} {'was' if len(oldest) == 1 else 'were'} started at {format_moment(first)}."
    return by_rule(start_up_rule(evidence), facts)


def recent_scale_down(evidence: ScalingEvidence) -> Points:
    """Yield the latest resize if it has just shrunk a pool, and whether its workers had idled for want of a manager."""
    sim = evidence.sim
    resizes = evidence.notes(notes.Scaled, since=max(0, sim.now - sim.meters.window))
    for note in [one for one in resizes if isinstance(one.data, notes.Shrinks)][-1:]:
        manager = one_of(Manager, sim, note.agent)
        stops = faults_of(evidence, manager.id, note.time - manager.sizer.interval, *STOP_KINDS)
        has_idled = note.data.policy in UTILIZATION_POLICIES and any(span.start.time < note.time for span in stops)
        yield by_rule(
            f"Workers run out of tasks while {manager_name(manager)} is stopped, and report that." if has_idled else "",
            f"At {format_moment(note.time)}, the autoscaler shrank the pool from {note.data.before:,} to "
            f"{note.data.wanted:,} ({note.data.why}).",
        )


# Rules


def scale_up(evidence: ScalingEvidence, note: Noted[notes.Grows]) -> Points:
    """Give the policy, and the load or the lie that has raised its recommendation."""
    manager = one_of(Manager, evidence.sim, note.agent)
    uses_reports = manager.sizer.policy in UTILIZATION_POLICIES
    if not note.data.before and uses_reports:
        yield by_rule("An empty pool has no utilization, so any open task starts a worker at the next decision.")
        return
    yield by_rule(manager.sizer.describe())
    liars = [one.id for one in active_attackers(evidence.sim) if one.mode == "liar" and one.id in manager.records]
    if liars and uses_reports:
        yield by_rule(REPORT_RULE, f"It believed the 100% of the Byzantine {evidence.names(liars)}.")
    yield load.describe_spike(evidence)


def scale_down(evidence: ScalingEvidence, note: Noted[notes.Shrinks]) -> Points:
    """Give the policy, and the window that delays a scale-down."""
    manager, wanted = one_of(Manager, evidence.sim, note.agent), note.data.wanted
    if note.data.policy == "budget" and wanted < manager.sizer.scaler.stabilised.size:
        yield by_rule(f"The pool keeps no more workers than the remaining budget allows, which was {wanted:,}.")
        return
    yield by_rule(manager.sizer.describe())
    if manager.sizer.window.down_window:
        yield by_rule(manager.sizer.window.describe())


def held_size(evidence: ScalingEvidence, note: Noted[notes.Held]) -> Points:
    """Give the rule of the stabilization window."""
    manager = one_of(Manager, evidence.sim, note.agent)
    support = _describe_support(evidence, manager, note.data.made, f"{manager.sizer.scaler.stabilised.size:,} or more")
    yield by_rule(
        manager.sizer.window.describe(),
        f"{support}. It recommended {note.data.recommended:,} at {format_moment(note.time)}.",
    )


def reconciliation(evidence: ScalingEvidence, note: Noted[notes.Reconciled]) -> Points:
    """Give the rule by which the autoscaler restores the desired size, and why a worker was lost."""
    interval = brief_duration(one_of(Manager, evidence.sim, note.agent).sizer.interval)
    yield by_rule(f"The autoscaler restores the desired size only when it decides, every {interval}.")
    if loss := latest_note(evidence, (notes.Dead, notes.Ejected), lambda one: one.data.worker in note.data.lost):
        yield loss


def removal(evidence: ScalingEvidence, note: Noted[notes.Surplus | notes.SuspectRemoved]) -> Points:
    """Give the order in which workers are removed, and what has made one of them surplus."""
    yield by_rule("A scale-down removes starting workers first, then suspected ones, and then ready ones.")
    if isinstance(note.data, notes.SuspectRemoved):
        yield from [one for one in evidence.notes(notes.Suspected) if one.data.worker == note.data.worker][-1:]
    for cause in [one for one in evidence.notes(notes.Shrinks, since=note.time) if one.index == note.index]:
        yield f"The autoscaler shrank the pool from {cause.data.before:,} to {cause.data.wanted:,} ({cause.data.why})."
