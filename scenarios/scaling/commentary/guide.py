"""The guide to the scaling scenario."""

import math
from collections.abc import Callable, Iterator

from engine.base.duration import SECOND
from engine.base.viewdata.chart_guides import LINE_CHART
from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import LeadIn, StoryStep
from engine.runtime.execution.conditions import agents_selected_by
from scenarios.common.agent_names import names_of
from scenarios.scaling.commentary.stories.load import Burst, Overload
from scenarios.scaling.commentary.stories.workers import LateWorker, SilentWorker
from scenarios.scaling.protocol.manager.silence import SilenceRule
from scenarios.scaling.protocol.params import ScalingParams
from scenarios.scaling.queries import arrivals, cluster
from scenarios.scaling.queries.run import ScalingRun

MAX_LEASES = 10  # that the detection of a crash may take
MAX_SPIKE_FACTOR = 1000
MIN_CALM_LEASES = 4  # between two spikes; with fewer, no moment is calm
SPARE_WORKERS = 2  # that the pool may have left over from a spike
MAX_SKIPPED_SHARE = 0.08  # of a finite run, for each fault, so that tasks still arrive at the last one
STEADY_US = SECOND  # from a change of the pool to a fault, so that the fault does not look like its cause
BURST_FACTOR = 9
BURST_S = 4  # so that the autoscaler acts during the burst, and its new workers come too late


def faults_to_try(sim: ScalingRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    params = sim.current_params
    timeout, calm = MAX_LEASES * _lease_s(params), _lead_in(params, _is_calm, "a steady pool")
    has_rate = params.loop == "open" and params.arrival_rate  # in a closed loop, the users wait instead of adding load
    if has_rate and params.policy != "fixed":
        extra_tasks = (BURST_FACTOR - 1) * params.arrival_rate * BURST_S
        yield StoryStep(
            title="Send a burst of tasks",
            command=f"spike x{BURST_FACTOR} for {BURST_S}s",
            effect="The pool grows. Tasks wait in the queue, because new workers need time to start.",
            causes=f"queue > {{start.queue + {int(extra_tasks / 3)}}} and workers > {{start.workers}}",
            story=Burst,
            lead_in=_lead_in(params, _suits_burst, "a steady load"),
        )
    yield StoryStep(
        title="Crash a worker",
        command="crash 1 of state:busy",
        effect="{target} is declared dead. Its tasks return to the queue.",
        causes="suspected and dead",
        timeout=timeout,
        story=SilentWorker,
        lead_in=calm,
    )
    if params.eject:
        yield StoryStep(
            title="Make a worker Byzantine",
            command="byzantine 1 of state:busy slow",
            effect="{target} is slow, and is removed. "
            "Either the coordinator ejects it for being slow, or a scale-down removes it. "
            "Its heartbeats continue, so only the task durations reveal the failure.",
            causes="ejected or (byzantine and not any worker byzantine)",
            timeout=2 * timeout,  # a slow worker gets few tasks
            story=LateWorker,
            lead_in=calm,
        )
    if has_rate:
        yield _overload(params, len(names_of(sim, "worker")))


def _lease_s(params: ScalingParams) -> float:
    return SilenceRule(params).lease / SECOND


def _lead_in(params: ScalingParams, is_ready: Callable[[ScalingRun], bool], goal: str) -> LeadIn | None:
    """Return the wait for a calm period, so that the effect of a fault is not that of a spike."""
    has_spikes = params.arrivals == "spike" and params.loop == "open" and params.spike_factor > 1
    if not has_spikes or params.spike_every - params.spike_length < MIN_CALM_LEASES * _lease_s(params):
        return None
    timeout = params.spike_every
    if not params.continuous:
        timeout = min(timeout, MAX_SKIPPED_SHARE * params.horizon)
    return LeadIn(is_ready, timeout, goal)


def _is_calm(sim: ScalingRun) -> bool:
    """Return whether a worker is busy, and the pool will not shrink before a lease expires."""
    return _keeps_size(sim, _lease_s(sim.current_params)) and bool(agents_selected_by(sim, "state:busy"))


def _suits_burst(sim: ScalingRun) -> bool:
    """Return whether spare workers absorb the usual load, and new ones would start before a periodic spike."""
    if not _keeps_size(sim, sim.params.interval + sim.params.heartbeat):  # until the autoscaler sees the burst
        return False
    response_s = BURST_S + sim.params.interval + sim.params.startup
    return _is_settled(sim, SPARE_WORKERS, response_s) and not _is_settled(sim, 0, 0)


def _keeps_size(sim: ScalingRun, seconds: float) -> bool:
    """Return whether the size has not just changed, and the stabilization window keeps it for `seconds`."""
    sizer = cluster.managers(sim)[0].sizer
    support = sizer.window.latest_support(sizer.desired)
    end = sim.now + min(round(seconds * SECOND), sizer.window.down_window - sizer.interval)
    is_held = sizer.policy == "fixed" or (support is not None and sizer.window.expiry_of(support[0]) >= end)
    return is_held and all(sim.now - time >= STEADY_US for time, _ in sizer.scaler.limiter.changes)


def _is_settled(sim: ScalingRun, spare_workers: int, seconds: float) -> bool:
    """Return whether the queue is empty, the pool has shrunk since the last spike, and none is due in `seconds`."""
    params = sim.current_params
    formula, desired = cluster.coordinator(sim).sizer.formula, cluster.desired_size(sim)
    needed = max(params.min_workers, formula.estimate_size(params.arrival_rate / params.service_rate))
    has_shrunk = params.policy == "fixed" or len(cluster.ready_workers(sim)) == desired <= needed + spare_workers
    is_shrinking = cluster.records_in_state(sim, "draining") or cluster.records_in_state(sim, "leaving")
    if not has_shrunk or is_shrinking or cluster.count_queued(sim):
        return False
    return not arrivals.has_periodic_spike(sim, sim.now, sim.now + round(seconds * SECOND))


def _overload(params: ScalingParams, workers: int) -> FaultToTry:
    """Return a spike that exceeds the capacity of the largest pool."""
    is_fixed = params.policy == "fixed"
    capacity = (workers if is_fixed else params.max_workers) * params.service_rate * params.spread
    factor = min(max(10, math.ceil(2 * capacity / params.arrival_rate)), MAX_SPIKE_FACTOR)
    duration = max(40, math.ceil(4 * params.startup))  # the coordinator sheds only once the pool has grown
    effect, causes = "Tasks are shed, by priority", "shed > {start.shed + 100}"
    if is_fixed or not params.shed:
        effect, causes = "The queue grows", "queue > {start.queue + 100}"
    return StoryStep(
        title="Overload the pool",
        command=f"spike x{factor} for {duration}s",
        effect=f"{effect}. The pool cannot keep up.",
        causes=causes,
        timeout=duration,
        story=Overload,
    )


GUIDE = Guide(
    summary=(
        "Clients submit tasks to a coordinator, which queues them and assigns them to workers. An autoscaler sets "
        "the pool size, but a new worker helps only after its start-up time. The default policy is the Kubernetes "
        "Horizontal Pod Autoscaler, with its tolerance, stabilization window and rate limits.\n\n"
        f"Workers send heartbeats. {SilenceRule.SUMMARY}"
    ),
    main_view=(
        "The first line compares the measured arrival rate with the capacity of the ready workers. If there is room, "
        "the second has the calculation of the autoscaler's latest decision. Its percentage is the utilization that "
        "the workers reported in their last few heartbeats, so it lags behind the queue. The chart shows the queued "
        "tasks and the ready and desired workers. The `workers` metric also includes starting and suspected "
        "workers. The vertical axis counts tasks. The labels on the two curves count workers.\n\n"
        "Below the chart, each worker has a timeline. If `spread` makes some workers faster, each worker's row gives "
        "its speed, such as `3×`. With `policy=predictive`, a second chart plots the forecast number of workers "
        "against the number that the load required.\n\n"
        "The parameter `routing` is the rule that chooses a worker for each task. `routing=adaptive` tries several "
        "rules, and the view shows their scores. The other rules, except the default `central`, add a tile with "
        "each worker's state. The tiles also appear with `teams=2` or more, which divides the workers into teams. "
        "Each team has a lead that assigns its tasks and scales it."
    ),
    symbols={
        "▁▂▃▄▅▆▇█": "in the chart: queued tasks",
        "━ ┃ ┏ ┓ ┗ ┛": "ready workers",
        "╌ ╎": "desired workers",
        "┊ ×": "the start and end of a partition, or of a load spike with its factor",
        "◌": "a worker is starting",
        "▁ ▅": "it is idle, or busy",
        "█": "in a row: it runs the task that the status line follows",
        "▒": "it is draining before it is terminated",
        "?": "it is suspected",
        "✕ ◐": "it is down, or frozen; dots continue its row",
        "÷ →": "in the autoscaler's calculation: divided by, and the rounded result",
        "+": "joins the shed tasks of each priority",
        "▸": "a timer that the pool waits for",
        "╸ ─": "a lease, an overdue task or the stabilization window is running out. `━` is the time left",
        "!": "in a row: the worker's result is overdue. Below the rows: a warning",
    },
    charts=(LINE_CHART,),
    selected_agent="w-1",
    faults_for=faults_to_try,
)
