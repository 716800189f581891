"""Finds the timers that a pool waits for: leases, overdue tasks and the stabilization window."""

from collections.abc import Hashable

from engine.base.duration import ceil_div
from engine.base.viewdata.main_view import Countdown, Wait
from engine.views.parts.countdowns import deadline_countdown, soonest, timer_countdown
from scenarios.common.silence import is_silent
from scenarios.scaling.protocol.manager.agent import Manager
from scenarios.scaling.protocol.records import WorkerRecord
from scenarios.scaling.queries import cluster
from scenarios.scaling.queries.run import ScalingRun

CHECK_TIMER = ("check_workers",)
SCALE_TIMER = ("scale",)


def waits(sim: ScalingRun) -> tuple[Wait, ...]:
    """Return the first lease to expire, and the first stabilization window to end."""
    windows = [wait for manager in cluster.managers(sim) if (wait := _stabilization_wait(sim, manager))]
    return tuple([wait for wait in (_first_lease_wait(sim), soonest(windows)) if wait is not None])


def _first_lease_wait(sim: ScalingRun) -> Wait | None:
    """Return the first of the leases that managers wait for, including the coordinator's leases for team leads."""
    managers = dict.fromkeys([*cluster.managers(sim), cluster.coordinator(sim)])
    found = [lease_wait(sim, manager, record) for manager in managers for record in manager.records.values()]
    return soonest([wait for wait in found if wait is not None])


def lease_wait(sim: ScalingRun, manager: Manager, record: WorkerRecord) -> Wait | None:
    """Return the time until `manager` gives up on a silent worker or an overdue task, or None if it has neither."""
    if not sim.is_up(manager.id) or record.state == "starting":
        return None
    found = []
    lease = manager.health.leases.held.get(record.id)
    is_unheard = record.state == "suspected" or is_silent(sim, record.id, manager.id)
    if lease is not None and (record.is_removed_suspect or (record.state != "leaving" and is_unheard)):
        timer = deadline_countdown(manager, lease.expires - manager.health.rule.lease, lease.expires)
        texts = f"no heartbeat: {record.name}'s lease expires in", f"{record.name} silent: lease expires in"
        found.append(Wait(texts, _until_noticed(manager, CHECK_TIMER, timer)))
    plan = manager.plans[record.id]
    if plan.stalled and plan.tasks:
        task = next(iter(plan.tasks.values()))
        grace = manager.health.overdue_limit + 1
        timer = _until_noticed(manager, CHECK_TIMER, Countdown(max(0, task.end + grace - sim.now), grace))
        brief = f"task {task.id} times out in"
        found.append(Wait((f"no result from {record.name}: {brief}", f"no result: {brief}"), timer))
    return soonest(found)


def _stabilization_wait(sim: ScalingRun, manager: Manager) -> Wait | None:
    """Return the time until the last recommendation that keeps the pool at its size leaves the window."""
    if manager.sizer.held_size < 0 or not sim.is_up(manager.id):
        return None
    window = manager.sizer.window
    if (support := window.latest_support(manager.sizer.desired)) is None:
        return None
    made_at, _ = support
    timer = deadline_countdown(manager, made_at, window.expiry_of(made_at))
    texts = (f"the stabilization window keeps the pool at {manager.sizer.desired} for", "stabilization window ends in")
    return Wait(texts, _until_noticed(manager, SCALE_TIMER, timer), "accent")


def _until_noticed(manager: Manager, name: Hashable, deadline: Countdown) -> Countdown:
    """Extend the countdown to a `deadline` until the periodic timer `name` makes `manager` act on it."""
    check = timer_countdown(manager, name)
    if check is None:
        return deadline
    periods = ceil_div(max(0, deadline.remaining - check.remaining), max(1, check.duration))
    remaining = check.remaining + periods * check.duration
    return Countdown(remaining, deadline.duration + remaining - deadline.remaining)
