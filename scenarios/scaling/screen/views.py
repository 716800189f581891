"""The views of the scaling scenario: the agent rows and the main view."""

from itertools import groupby
from math import fsum

from msgspec.structs import replace

from engine.base.duration import SECOND, format_span
from engine.base.plural import abbreviate_list, plural
from engine.base.tone import Health, Tone
from engine.base.viewdata.formatting import format_decimal
from engine.base.viewdata.main_view import (
    BarRow,
    Bars,
    Curve,
    Lifelines,
    LifeState,
    MainViewPart,
    Period,
    Plot,
    Pool,
    PoolWorker,
    StageView,
)
from engine.base.viewdata.panes import AgentRow
from engine.declarations.agent import Agent
from engine.declarations.decorators import one_of
from engine.declarations.normal_case import TITLE
from engine.declarations.sampled_metrics import measure_sampled
from engine.runtime.observers.fault_kinds import FaultKind
from engine.views.parts.lifelines import TimelineSamples, lifelines, samples_since, with_faults
from engine.views.rows import row_of
from engine.views.stopped import STOP_KINDS
from scenarios.scaling.commentary.stories.load import SpikeStory, can_shed, shedding_threshold
from scenarios.scaling.commentary.stories.normal_case import OneSpike
from scenarios.scaling.commentary.stories.workers import NO_TASK
from scenarios.scaling.protocol.manager.adaptive import AdaptiveRouting
from scenarios.scaling.protocol.manager.agent import Manager
from scenarios.scaling.protocol.messages import COORDINATOR, PRIORITY_NAMES
from scenarios.scaling.protocol.notes import format_tenths
from scenarios.scaling.protocol.records import WorkerRecord
from scenarios.scaling.protocol.worker import Worker
from scenarios.scaling.queries import arrivals, cluster, counters, task_times, waiting
from scenarios.scaling.queries.run import ScalingRun
from scenarios.scaling.screen import subject
from scenarios.scaling.screen.decision import autoscaler_caption
from scenarios.scaling.screen.details import detail
from scenarios.scaling.screen.worker_status import running_status, suspicion_level, worker_status

TASKS_PER_FULL_TILE = 4
TIMELINE_WINDOW_US = 60 * SECOND
MAX_TIMELINES = 60
TERMINATED_ROW_US = 3 * SECOND  # a healthy worker keeps its row for this long after it has left
MAX_PREFERRED_DEAD = 2  # up to this many workers that are declared dead keep their rows
FAULTY_WEIGHT = 4  # above the claim to a row of any healthy worker
SUBJECT_WEIGHT = 6  # above the claim of any faulty worker
IDLE, BUSY, STARTING, DRAINING, SUSPECTED, DOWN, OVERDUE, FROZEN = range(1, 9)
STATES = (
    LifeState("▁", "idle", "dim"),
    LifeState("▅", "busy", "accent"),
    LifeState("◌", "starting", "warn"),
    LifeState("▒", "draining", "dim"),
    LifeState("?", "suspected", "warn"),
    LifeState("✕", "down", "bad", once=True),
    LifeState("!", "overdue", "warn"),
    LifeState("◐", "frozen", "warn", once=True),
)
STATE_OF_RECORD = {"starting": STARTING, "draining": DRAINING, "leaving": DRAINING, "suspected": SUSPECTED}


def sample(sim: ScalingRun) -> dict[str, float]:
    """Return the current values of the curves that the main view draws."""
    clients = cluster.clients(sim)
    return {
        "queue": float(cluster.count_queued(sim)),
        "workers_wanted": float(cluster.desired_size(sim)),
        "ready": float(len(cluster.ready_workers(sim))),
        "offered": 0.0 if clients.closed else clients.load.rate(sim.now) / sim.params.service_rate,
    }


def sample_with_metrics(sim: ScalingRun) -> dict[str, float]:
    """Return the sampled metrics, with 0 for those that have no value yet, and the `sample`."""
    values = {name: value or 0.0 for name, value in measure_sampled(sim.scenario, sim).items()}
    return {name: float(value) for name, value in values.items() if isinstance(value, (int, float))} | sample(sim)


def sample_tail(sim: ScalingRun) -> dict[str, float]:
    """Return the `sample`, and the count from which the main view measures the arrivals."""
    return sample(sim) | {arrivals.ARRIVED: cluster.clients(sim).arrived}


def states(sim: ScalingRun) -> bytes:
    """Return each agent's timeline state, or 0 if it is not a worker in the pool."""
    agents = sim.agents
    is_alive, is_up = sim.lifecycle.is_alive, sim.is_up
    result = bytearray(len(agents))
    for manager in cluster.managers(sim):
        for worker, record in manager.records.items():
            if not is_alive(worker):
                result[worker] = DRAINING if worker in sim.lifecycle.left else DOWN
            elif not is_up(worker):
                result[worker] = FROZEN
            elif record.state != "ready":
                result[worker] = STATE_OF_RECORD[record.state]
            elif manager.plans[worker].stalled:
                result[worker] = OVERDUE
            else:
                result[worker] = BUSY if vars(agents[worker])["task"] is not None else IDLE
    for one in cluster.workers(sim) if sim.fault_log.spans.changes else ():  # a restart is unknown to the manager
        if one.status == "starting" and is_up(one.id) and result[one.id] != DRAINING:
            result[one.id] = STARTING
    return bytes(result)


# Agents


def agent_row(sim: ScalingRun, agent: Agent) -> AgentRow:
    """Return the agent's row in the Agents pane."""
    if isinstance(agent, Worker):
        return _worker_row(sim, agent)
    if not isinstance(agent, Manager):
        state = "finished" if cluster.all_arrived(sim) else "submitting"
        return replace(row_of(sim, agent, state, tone="accent"), is_first=True)
    waiting = cluster.count_waiting(sim) if agent.id == COORDINATOR else agent.dispatcher.waiting
    queue = f"{waiting} queued" if waiting else "no queue"
    state = selector_state = "saturated" if agent.sizing.degraded else queue
    if not (agent.sizing.degraded or agent.dispatcher.has_central_queue):
        waiting = agent.dispatcher.waiting  # the rows of its workers or leads show their queues
        state = f"{waiting} queued" if waiting else "routing"
    done = task_times.count_done(sim) if agent.id == COORDINATOR else 0
    tone: Tone = "warn" if agent.sizing.degraded else "accent"
    category = "queued" if waiting and not agent.sizing.degraded else state
    row = row_of(sim, agent, state, {"tasks": len(agent.open), "done": done or ""}, tone=tone, category=category)
    return replace(row, is_first=True, selector_state=selector_state)


def _worker_row(sim: ScalingRun, worker: Worker) -> AgentRow:
    status = running_status(sim, worker)  # the engine replaces the state of a stopped worker
    load = float(worker.task is not None and sim.is_up(worker.id))  # unless its manager has a report
    busy = suspicion = pace = ""
    entry = cluster.find_record(sim, worker.id)
    if entry and sim.is_up(entry[0].id):
        manager, record = entry
        if record.state != "suspected" and record.busy is not None:
            load = record.busy / 1000
            busy = f"{100 * load:.0f}%"
        if (level := suspicion_level(sim, manager, record)) is not None:
            suspicion = f"{level:.1f}"
        if (plan := manager.plans[worker.id]).pace != 1000:
            pace = f"{format_decimal(plan.pace / 1000)}x"
    team = sim.names[worker.manager] if sim.params.lead_count else ""
    cells = {
        "tasks": len(worker.held),
        "done": worker.done,
        "busy": busy,
        "suspicion": suspicion,
        "pace": pace,
        "team": team,
        "detector": _detection(sim, worker),
    }
    row = row_of(sim, worker, status.text, cells, tone=status.tone, category=status.category)
    return replace(row, health=status.health, load=load)


def _detection(sim: ScalingRun, worker: Worker) -> str:
    """Return what the manager believes about a worker that is down or frozen. A running worker's state says that."""
    if sim.health(worker.id) not in (Health.CRASHED, Health.FAILED, Health.FROZEN):
        return ""
    entry = cluster.find_record(sim, worker.id)
    if entry is None:
        return "declared dead"
    return "suspected" if entry[1].state == "suspected" or entry[1].is_removed_suspect else "undetected"


def node_style(sim: ScalingRun, agent: Agent) -> tuple[Tone, str]:
    """Return the agent's tone and badge in the Network pane."""
    if isinstance(agent, Worker):
        tasks = len(agent.held) if sim.is_up(agent.id) else 0
        return worker_status(sim, agent).tone, str(tasks or "")
    return "accent", ""


# The main view


def main_view(sim: ScalingRun, selected: str = "") -> StageView:
    """Return the worker timelines, plus the pool if there is no central queue, and the forecast if there is one.

    With adaptive routing and no teams, the routing rules take the place of the pool.
    """
    number = selected.removeprefix("task ")
    task = int(number) if number.isdecimal() and detail(sim, selected) else NO_TASK
    parts: list[MainViewPart] = [timelines(sim, task)]
    if cluster.routing(sim) != "central" or sim.params.lead_count:
        adaptive = cluster.managers(sim)[0].dispatcher.adaptive
        parts.append(pool_view(sim) if adaptive is None or sim.params.lead_count else _rule_bars(adaptive))
    if cluster.managers(sim)[0].sizer.forecasts:
        parts.append(forecast_plot(sim))
    view = StageView(TITLE if sim.fault_log.normal_case.current and not task else "Queue and workers", tuple(parts))
    return view.following(selected, is_missing=not task) if number != selected else view


def timelines(sim: ScalingRun, selected_task: int = NO_TASK) -> Lifelines:
    """Return a timeline for each worker, below a chart of the queue length and the pool size."""
    current, followed = states(sim), subject.subject_of(sim, selected_task)
    weights = _row_weights(sim, current) | dict.fromkeys(followed.roles, SUBJECT_WEIGHT)
    shown = sorted(sorted(weights, key=lambda agent: (-weights[agent], agent))[:MAX_TIMELINES])
    hidden_states = [current[agent] for agent in weights.keys() - set(shown)]
    labels = {agent: _row_label(sim, agent) for agent in shown}
    part = lifelines(sim, _load_title(sim), STATES, shown, TIMELINE_WINDOW_US, labels, weights)
    samples = samples_since(sim, sim.now - TIMELINE_WINDOW_US, ("queue", "ready", "workers_wanted", "offered"))
    part = replace(
        part,
        curves=_size_curves(sim, samples),
        unit="tasks",
        step_unit="workers",
        periods=(*_spike_periods(sim, samples), *_outage_periods(sim)),
        others=tuple([hidden_states.count(state) for state in range(1, len(STATES) + 1)]),
        notes=tuple([(text, tone) for text, tone in _pool_warnings(sim) if tone != "dim"][:2]),
        waits=waiting.waits(sim),
    )
    return replace(subject.with_subject(with_faults(sim, part), followed), caption=autoscaler_caption(sim))


def _row_weights(sim: ScalingRun, current: bytes) -> dict[int, int]:
    """Return each recent worker's claim to a row. `current` is `states`.

    Faulty workers come first, then draining, suspected and overdue ones, then new ones, then the rest of the
    pool, then those just terminated. If many workers have been declared dead, they come last, so that they do not
    hide their replacements.
    """
    lifecycle = sim.lifecycle
    since = max(0, sim.now - TIMELINE_WINDOW_US)
    weights = {
        record.id: 2 * (current[record.id] > STARTING) + (lifecycle.joined.get(record.id, 0) > since)
        for _, record in cluster.worker_records(sim)
    }
    for agent, time in lifecycle.departures.items():
        if time > since and isinstance(sim.agents[agent], Worker):
            if _has_ended_faulty(sim, agent):
                weights[agent] = FAULTY_WEIGHT
            elif time > sim.now - TERMINATED_ROW_US:
                weights[agent] = -1
    for worker in cluster.workers(sim):
        if sim.health(worker.id) == Health.UP:
            weights.setdefault(worker.id, 0)
        else:
            weights[worker.id] = FAULTY_WEIGHT + lifecycle.is_alive(worker.id)
    dead = [worker.id for worker in cluster.workers(sim) if lifecycle.is_down(worker.id) and not current[worker.id]]
    if len(dead) > MAX_PREFERRED_DEAD:
        weights |= dict.fromkeys(dead, -2)
    return weights


def _has_ended_faulty(sim: ScalingRun, agent: int) -> bool:
    """Return whether a worker was Byzantine or slow when it left the pool."""
    worker = sim.agents[agent]
    return worker.mode != "honest" or worker.ctx.slowness > 1000


def _load_title(sim: ScalingRun) -> str:
    """Return the measured arrival rate and the capacity of the ready workers, as text."""
    clients = cluster.clients(sim)
    params = sim.params
    capacity = f"capacity {arrivals.format_rate(arrivals.capacity(sim))}/s"
    if clients.closed:
        return f"No more arrivals, {capacity}"
    if not sim.is_up(clients.id):
        return f"No arrivals, {capacity}"
    if params.loop == "closed":
        return f"{plural(params.users, 'user')}, {capacity}"
    rate, window = arrivals.measured_rate(sim)
    if not window:
        return capacity.capitalize()
    return f"Arrivals {arrivals.format_rate(rate)} tasks/s over {format_span(window)}, {capacity}"


def _row_label(sim: ScalingRun, agent: int) -> tuple[str, Tone]:
    """Return the text beside a worker's timeline: its status, unless the timeline shows it."""
    entry = cluster.find_record(sim, agent)
    if entry is None and agent in sim.lifecycle.departures:
        return "terminated", "dim"
    worker = one_of(Worker, sim, agent)
    health, text, tone, _ = worker_status(sim, worker)
    if entry is None:
        return text if sim.is_up(agent) else "declared dead", "dim"
    manager, record = entry
    if health == Health.FROZEN:
        return "frozen", "warn"
    if record.state == "suspected" or health == Health.CRASHED:
        return "no heartbeat", "warn"
    if record.state == "ready" and manager.plans[agent].stalled:
        return "result overdue", "warn"
    if tone == "good" and cluster.routing(sim) == "central":  # the timeline already shows that it is busy
        text = ""
    if sim.params.spread > 1 and record.state == "ready" and tone in ("good", "dim"):
        text = f"{_format_speed(worker)} speed, {worker.done:,} done"
    return text, "dim" if tone == "good" else tone


def _size_curves(sim: ScalingRun, samples: TimelineSamples) -> tuple[Curve, ...]:
    """Return the queue length and the numbers of ready and desired workers over time."""
    xs = tuple([time / SECOND for time in (*samples.times, sim.now)])
    queued, ready, desired = cluster.count_queued(sim), len(cluster.ready_workers(sim)), cluster.desired_size(sim)
    series = (
        ("queue", "task queued" if queued == 1 else "tasks queued", queued),
        ("ready", "worker ready" if ready == 1 else "workers ready", ready),
        ("workers_wanted", "worker desired" if desired == 1 else "workers desired", desired),
    )
    return tuple([Curve(label, xs, (*samples.values[name], float(last))) for name, label, last in series])


def _spike_periods(sim: ScalingRun, samples: TimelineSamples) -> tuple[Period, ...]:
    """Return the periods in which the load was well above the usual one. A commanded spike has its own."""
    usual = sim.params.arrival_rate / sim.params.service_rate
    if not usual:
        return ()
    commanded = sim.fault_log.spans.between(sim.now - TIMELINE_WINDOW_US, sim.now, FaultKind.SCENARIO)
    story, told = sim.fault_log.stories.current, sim.fault_log.normal_case.current

    def command_time(point: tuple[int, float]) -> int | None:
        """Return the start of the commanded spike that covers a sample, −1 for any other spike, or None."""
        time, factor = point
        if factor < arrivals.SPIKE_FACTOR:
            return None
        return next((span.start.time for span in commanded if span.start.time <= time <= span.end_time), -1)

    factors = zip(samples.times, [load / usual for load in samples.values["offered"]], strict=True)
    periods = []
    for start, group in groupby(factors, key=command_time):
        if start is None:
            continue
        points = list(group)
        lowest, peak = (round(extreme(factor for _, factor in points), 1) for extreme in (min, max))
        factor = f"{peak:g}×" if lowest == peak else f"up to {peak:g}×"
        period = Period(points[0][0], points[-1][0], f"{factor} load")
        if isinstance(story, SpikeStory) and start == story.start:
            own_factor = round(peak / story.factor, 1)  # of the scenario's load, which the command multiplies
            overlap = f" on top of {own_factor:g}×" if own_factor > 1 else ""
            period = replace(period, words=f"injected {story.factor:g}×{overlap}", tone=subject.SUBJECT_TONE)
        elif isinstance(told, OneSpike) and told.spike_start <= period.start < told.spike_end:
            period = replace(period, words=f"spike: {period.words}", tone=subject.SUBJECT_TONE)
        elif commanded and start < 0:
            period = replace(period, words=f"periodic {factor}")
        periods.append(period)
    return tuple(periods)


def _outage_periods(sim: ScalingRun) -> list[Period]:
    """Return the periods in which the coordinator was down or frozen."""
    periods = []
    for span in sim.fault_log.spans.between(sim.now - TIMELINE_WINDOW_US, sim.now, *STOP_KINDS):
        if span.agent == COORDINATOR:
            state = "frozen" if span.kind is FaultKind.FREEZE else "down"
            periods.append(Period(span.start.time, min(span.end_time, sim.now), f"coordinator {state}", "bad"))
    return periods


def pool_view(sim: ScalingRun) -> Pool:
    """Return the queue length and a tile for each worker, grouped by team."""
    tiles = []
    for worker in cluster.workers(sim):
        if entry := cluster.find_record(sim, worker.id):
            tiles.append(_worker_tile(sim, worker, *entry))
    size = cluster.pool_size(sim)
    manager = cluster.managers(sim)[0]
    favourite = "" if manager.dispatcher.adaptive is None else f" ({manager.dispatcher.adaptive.describe()})"
    return Pool(
        title=f"Worker pool: {manager.dispatcher.routing} routing{favourite}, {manager.sizer.policy} policy",
        workers=tuple(sorted(tiles, key=lambda tile: (len(tile.group), tile.group, tile.id))),
        queue=cluster.count_queued(sim),
        queue_scale=max(20, 4 * size),
        actual=size,
        wanted=cluster.desired_size(sim),
        notes=(*_spike_warning(sim), *_pool_warnings(sim), *_suspicion_warning(sim)),
    )


def _rule_bars(adaptive: AdaptiveRouting) -> Bars:
    """Return the number of tasks that each rule has routed, and its mean reward."""
    bandit = adaptive.bandit
    rows = [
        BarRow(rule, tries, plural(tries, "task"), f"score {reward / tries:.2f}" if tries else "")
        for rule, tries, reward in zip(bandit.choices, bandit.tries, bandit.rewards, strict=True)
    ]
    return Bars("Adaptive routing favours rules with a high score", tuple(rows), "score: work ÷ time in the system")


def _worker_tile(sim: ScalingRun, worker: Worker, manager: Manager, record: WorkerRecord) -> PoolWorker:
    health, text, *_ = worker_status(sim, worker)
    if not sim.is_up(worker.id):
        fill = 0.0
    elif record.state == "starting":
        fill = _task_progress(worker.ready_at - round(sim.params.startup * SECOND), worker.ready_at, sim.now)
    elif cluster.routing(sim) != "central":
        fill = min(1.0, len(worker.held) / TASKS_PER_FULL_TILE)
    elif worker.task is None:
        fill = 0.0
    else:
        fill = _task_progress(worker.started_at, worker.started_at + worker.task_duration(worker.task), sim.now)
    level = suspicion_level(sim, manager, record)
    suspicion = None if level is None else round(level, 2)
    team = manager.name if sim.params.lead_count else ""
    if sim.params.spread > 1:
        text = f"{_format_speed(worker)} {text}"
    return PoolWorker(worker.id, worker.name, health, fill, text, suspicion, record.state == "suspected", team)


def _format_speed(worker: Worker) -> str:
    return f"{round(worker.speed / 1000, 1):g}×"


def _task_progress(start: int, end: int, now: int) -> float:
    return 1.0 if end <= start else min(1.0, max(0.0, (now - start) / (end - start)))


def _spike_warning(sim: ScalingRun) -> list[tuple[str, Tone]]:
    load = cluster.clients(sim).load
    if sim.now >= load.boost_until:
        return []
    return [(f"spike: {load.boost / 1000:g}× load for another {format_tenths(load.boost_until - sim.now)}", "warn")]


def _suspicion_warning(sim: ScalingRun) -> list[tuple[str, Tone]]:
    suspected = [record.name for record in cluster.records_in_state(sim, "suspected")]
    return [(f"suspected: {abbreviate_list(suspected)}", "warn")] if suspected else []


def _pool_warnings(sim: ScalingRun) -> list[tuple[str, Tone]]:
    coordinator = cluster.coordinator(sim)
    managers = [manager for manager in cluster.managers(sim) if sim.is_up(manager.id)]
    warnings: list[tuple[str, Tone]] = []
    is_shedding = coordinator.sizing.degraded and sim.is_up(COORDINATOR)
    if is_shedding:
        shed = {name: counters.SHED_WITH_PRIORITY.per(number).value(sim) for number, name in enumerate(PRIORITY_NAMES)}
        shares = " + ".join([f"{count:,} {name}" for name, count in shed.items()])  # one clause, so never cut in part
        warnings.append((f"saturated, {plural(sum(shed.values()), 'task')} shed; {shares} priority", "bad"))
    elif saturated := [manager.name for manager in managers if manager.sizing.degraded]:
        warnings.append((f"saturated: {abbreviate_list(saturated)}", "warn"))  # only the coordinator sheds tasks
    elif _may_shed_soon(sim):
        warnings.append((f"the pool is full, and refuses some tasks if over {shedding_threshold(sim):,} wait", "warn"))
    if cluster.count_stranded(sim):
        warnings.append((f"{plural(cluster.count_unaccepted(sim), 'task')} waiting at the clients", "warn"))
    if cluster.managers(sim)[0].sizer.policy == "budget":
        warnings.append(_budget_note(sim))
    if cluster.clients(sim).closed:
        warnings.append((f"no more arrivals; {plural(len(coordinator.open), 'task')} left", "dim"))
    if coordinator.sizing.shed and not is_shedding:
        warnings.append((f"{plural(coordinator.sizing.shed, 'task')} shed so far (never accepted)", "plain"))
    return warnings


def _may_shed_soon(sim: ScalingRun) -> bool:
    """Return whether the autoscaler needs more than the full pool, and the queue nears the shedding threshold."""
    sizer, threshold = cluster.coordinator(sim).sizer, shedding_threshold(sim)
    if sim.params.lead_count or not can_shed(sim) or not sizer.is_capped or cluster.pool_size(sim) < sizer.max_size:
        return False
    return sim.is_up(COORDINATOR) and threshold / 2 < cluster.count_queued(sim) <= threshold


def _budget_note(sim: ScalingRun) -> tuple[str, Tone]:
    """Return what is left of the budget, or that it has expired."""
    params = sim.params
    if sim.seconds >= params.horizon:
        return f"the budget expired at {params.horizon:g}s; raise horizon to extend it", "warn"
    left = max(0, params.budget - cluster.total_worker_time(sim) / SECOND)
    return f"budget: {left:,.0f} of {params.budget:,.0f} worker-seconds left, until {params.horizon:g}s", "plain"


def forecast_plot(sim: ScalingRun) -> Plot:
    """Return the forecast number of workers over time, and the number that the real load required."""
    params = sim.params
    times = tuple([time / SECOND for time in sim.series.times])
    # The offered load gives the required number of workers only if all of them work at the nominal rate.
    is_uniform = params.kinds == 1 and params.spread == 1.0 and params.loop == "open"
    curves = []
    if times and is_uniform and not sim.disturbed.keys() & {"slow", "byzantine"}:
        formula = cluster.coordinator(sim).sizer.formula
        required = [float(formula.estimate_size(load)) for load in sim.series["offered"]]
        curves.append(Curve("required", times, tuple(required)))
    if forecasts := _total_forecasts(sim):
        curves.append(Curve("forecast", tuple(forecasts), tuple(forecasts.values()), theory=True))
    return Plot(f"Workers for {params.target:.0%} utilization", "s", "workers", tuple(curves))


def _total_forecasts(sim: ScalingRun) -> dict[float, float]:
    """Return the sum of the managers' latest forecasts, by the time in seconds for which they were made."""
    points = [(time, one.id, size) for one in cluster.managers(sim) for time, size in one.sizer.forecasts]
    latest = {}
    totals = {}
    for time, manager, size in sorted(points):
        latest[manager] = size
        totals[time / SECOND] = fsum(latest.values())
    return totals
