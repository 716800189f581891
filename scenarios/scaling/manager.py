"""Autoscaling: decides how many workers the pool needs, and starts or drains them.

The default policy is the Horizontal Pod Autoscaler of Kubernetes. Its tolerance is fixed at 10%, for both directions.
The following settings are not modelled: a stabilization window for scaling up, rate policies for scaling down, rate
policies for scaling up other than the default pair, `selectPolicy`, several metrics, custom and external metrics, and
the readiness delays for CPU metrics.

At zero workers, the next scaling decision after an arrival starts the pool. Each team keeps at least one worker. The
budget policy keeps `min_workers`, and one worker while tasks are open, even if that exceeds the budget.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Mapping
from fractions import Fraction
from functools import partial
from typing import Any, ClassVar

from engine.base.duration import SECOND, ceil_div, format_duration
from engine.base.plural import plural
from engine.declarations.display import AgentDisplay, Field
from scenarios.scaling import notes, policies, reasons
from scenarios.scaling.dispatcher import Dispatcher
from scenarios.scaling.forecast import Forecast
from scenarios.scaling.messages import COORDINATOR
from scenarios.scaling.params import ScalingParams
from scenarios.scaling.policies import Autoscaler, RatePolicy, ScalingBehaviour, StabilisedRecommendation
from scenarios.scaling.records import Task, WorkerRecord

ACTIVE_STATES = frozenset({"ready", "suspected", "starting"})  # they count towards the pool size
BACKLOG_INTERVALS = 4  # the predictive policy plans to clear the backlog within this many intervals
BUDGET_INTERVALS = 5  # the budget policy may spend its savings within this many intervals
IDLE_RATE = 0.02  # tasks/s; a forecast never reaches 0, so below this the pool may scale to zero
RECOVERY_SHARE = 0.5  # load shedding stops below this share of the `shed` threshold


class Manager(Dispatcher):
    """A dispatcher that scales its pool. A coordinator of teams leaves the scaling to the leads."""

    durable: ClassVar[tuple[str, ...]] = (
        *Dispatcher.durable,
        "policy",
        "desired",
        "scaler",
        "forecast",
        "forecasts",
        "degraded",
        "shed",
        "arrivals",
        "arrived_work",
        "sampled_arrivals",
        "held_size",
    )
    renamed_attributes: ClassVar[Mapping[str, str]] = {
        "low": "min_size",
        "high": "max_size",
        "wanted": "desired",
        "pressed": "is_capped",
        "came": "arrivals",
        "came_work": "arrived_work",
        "counted": "sampled_arrivals",
        "held": "held_size",
    }
    display = AgentDisplay(
        Field("policy", "how the autoscaler sizes the pool"),
        Field(
            "desiredWorkers",
            "the pool size that the policy asks for",
            "desired",
            when=lambda agent: not agent.has_leads,
        ),
        Field(
            "currentWorkers",
            "ready, suspected and starting workers",
            lambda agent: agent.pool_size(),
            when=lambda agent: not agent.has_leads,
        ),
        Field(
            "teams",
            "the team leads that it delegates to",
            lambda agent: list(agent.records),
            "agent",
            when=lambda agent: agent.has_leads,
        ),
        Field("queued", "tasks that wait for a worker", lambda agent: agent.waiting),
        Field("openTasks", "accepted tasks that are not finished", "open", count=True),
        Field("routing", "how it chooses a worker for a task"),
        Field("shedding", "whether it drops low-priority tasks", "degraded"),
        Field("shed", "the tasks that it has dropped so far"),
        timers={
            "check_workers": "worker health check",
            "worker_free": "next dispatch",
            "send_ack": "ack delay",
            "scale": "autoscaler interval",
            "requeue": "retry backoff of task {}",
            "send_heartbeat": "heartbeat interval",
        },
    )

    def __init__(self, params: ScalingParams, id: int = COORDINATOR) -> None:
        leads = [(lead, 0, 1000) for lead in range(1, params.lead_count + 1)] if id == COORDINATOR else []
        workers = [
            (params.lead_count + number, params.task_kind_of_worker(number), params.speed_of_worker(number))
            for number in range(1, params.first_workers + 1)
            if params.manager_of_worker(number) == id
        ]
        super().__init__(params, leads or workers, has_leads=bool(leads))
        self.min_size, self.max_size = params.pool_size_bounds(id)
        self.policy: str = params.policy
        self.desired = max(len(workers), self.min_size)
        self.scaler = Autoscaler(_scaling_behaviour(params))
        self.forecast = Forecast(_season_length(params))
        self.forecasts: deque[tuple[int, float]] = deque(maxlen=240)  # (time, workers needed then)
        self.is_capped = False  # whether the policy recommends more workers than are allowed
        self.degraded = False  # whether it sheds low-priority tasks
        self.shed = 0  # tasks shed so far
        self.arrivals = 0
        self.arrived_work = 0  # µs
        self.sampled_arrivals = 0  # the value of `arrivals` at the last decision
        self.held_size = -1  # the size that the stabilization window is holding, or -1
        self._budget = params.manager_share_of_total(round(params.budget), id)
        self._interval = max(1, round(params.interval * SECOND))
        self._warmup_end = params.warmup_end
        self._target = Fraction(str(params.target))
        self._noted_sizes = (-1, -1)  # (actual, desired) in the last `Pool` note
        self._last_scaled_up: bool | None = None

    def on_start(self) -> None:
        self.scaler.record_initial_size(self.ctx.steady, self.desired)
        super().on_start()

    def handle_timer(self, name: Any) -> None:
        match name:
            case ("scale",):
                self.scale()
            case _:
                super().handle_timer(name)

    def start_timers(self) -> None:
        super().start_timers()
        if not self.has_leads:
            self.ctx.set_timer(("scale",), self._interval)

    def accept_task(self, task: Task) -> None:
        if self.now >= self._warmup_end > self.occupancy.since:
            plans = [] if self._has_central_queue else [worker.ends for worker in self.records.values()]
            self.occupancy.reset(self.now, plans)
        self.arrivals += 1
        self.arrived_work += task.work
        super().accept_task(task)

    # Choosing the pool size

    def pool_size(self) -> int:
        """Return the number of workers in the pool, excluding those that are draining or leaving."""
        return sum(worker.state in ACTIVE_STATES for worker in self.records.values())

    def scale(self) -> None:
        """Run one iteration of the autoscaler's control loop."""
        arrivals = self.arrivals - self.sampled_arrivals
        self.sampled_arrivals = self.arrivals
        if self.policy == "predictive":
            self.forecast.update(arrivals * SECOND / self._interval)
        if self.policy != "fixed":
            self.update_desired()
        self.resize_pool()
        self.update_shedding()
        self.ctx.set_timer(("scale",), self._interval)

    def update_desired(self) -> None:
        """Set the desired size from the policy's recommendation, within the bounds and rate limits, and note why."""
        recommendation, reason = self.recommend_size()
        if self.open and not self.min_size and not recommendation:
            # Without workers there is no utilization to scale on, so an open task activates the pool, as in KEDA.
            recommendation = 1
            reason = f"{plural(len(self.open), 'task')} in the system"
        limit = self.max_affordable_size() if self.policy == "budget" else self.max_size
        before = self.desired
        desired = self.scaler.decide_size(self.ctx.steady, before, recommendation, self.min_size, limit)
        self.desired = desired
        self.is_capped = recommendation > limit
        stabilised = self.scaler.stabilised
        if desired != before:
            if desired != recommendation:
                reason += f", recommended {recommendation}"
                if stabilised.is_held and stabilised.size != recommendation:
                    reason += f"; {self.describe_window(stabilised)}"
                if desired != max(self.min_size, min(limit, stabilised.size)):
                    reason += "; rate limited"
                elif desired != stabilised.size:
                    reason += f"; the {'minimum' if desired > stabilised.size else 'limit'} is {desired}"
            is_up = desired > before
            note = notes.Grows if is_up else notes.Shrinks
            self.ctx.note(note(before, desired, reason, self.policy, is_up != self._last_scaled_up))
            self._last_scaled_up = is_up
            self._indexes_stale = True
        elif stabilised.is_held and desired > max(self.min_size, recommendation):
            if self.held_size != desired:
                reason += f", recommended {recommendation}; {self.describe_window(stabilised)}"
                self.ctx.note(notes.Held(desired, recommendation, stabilised.made_at, reason))
            self.held_size = desired
            return
        self.held_size = -1

    def describe_window(self, stabilised: StabilisedRecommendation) -> str:
        """Describe the earlier recommendation that the stabilization window applies."""
        window = format_duration(round(self.params.stabilisation * SECOND))
        return f"{stabilised.size} was recommended within the last {window} (stabilization window)"

    def recommend_size(self) -> tuple[int, str]:
        """Return the policy's recommended size, before bounds and rate limits, and the reason as text."""
        if self.policy == "queue-length":
            tasks = len(self.open)
            return policies.size_for_queue(tasks, self._target), reasons.queue_reason(tasks, self._target)
        if self.policy == "predictive":
            return self.recommend_from_forecast()
        return self.recommend_from_utilization()

    def recommend_from_utilization(self) -> tuple[int, str]:
        busy = [worker.busy for worker in self.records.values() if worker.state == "ready" and worker.busy is not None]
        if not busy:
            return self.desired, "no utilization reported"
        utilization = Fraction(sum(busy), 1000 * len(busy))
        starting = sum(worker.state == "starting" for worker in self.records.values())
        missing = self.pool_size() - len(busy) - starting
        size_for = partial(
            policies.desired_size, len(busy), starting, target=self._target, missing=missing, current=self.desired
        )
        reason = reasons.utilization_reason(utilization, len(busy), starting + missing, self._target, size_for)
        return size_for(utilization), reason

    def recommend_from_forecast(self) -> tuple[int, str]:
        """Size the pool for the peak rate expected until a new worker would be ready, plus the backlog."""
        steps = 1 + ceil_div(round(self.params.startup * SECOND), self._interval)
        if self.arrivals:
            service = Fraction(self.arrived_work, self.arrivals * SECOND)
        else:
            service = 1 / Fraction(self.params.service_rate)
        rate = Fraction(max(self.forecast.predict(steps))).limit_denominator(1000)
        if not self.min_size and rate < IDLE_RATE:
            rate = Fraction(0)
        size = policies.size_for_rate(rate, service, self._target)
        backlog = max(0, len(self.open) - size)
        extra = policies.size_for_rate(
            Fraction(backlog * SECOND, BACKLOG_INTERVALS * self._interval), service, Fraction(1)
        )
        lookahead = steps * self._interval
        self.forecasts.append((self.now + lookahead, float(size)))
        return size + extra, reasons.forecast_reason(rate, service, self._target, lookahead / SECOND, extra)

    def max_affordable_size(self) -> int:
        """Return the largest pool size that the remaining budget allows, but at least 1 while tasks are open."""
        budget_left = self._budget - Fraction(self.total_worker_time(self.now), SECOND)
        time_left = Fraction(max(0, round(self.params.horizon * SECOND) - self.now), SECOND)
        period = Fraction(BUDGET_INTERVALS * self._interval, SECOND)
        size = policies.affordable_size(budget_left, time_left, period, self.min_size)
        return max(self.min_size, min(self.max_size, size), 1 if self.open else 0)

    def set_policy(self, policy: str) -> None:
        """Switch to another policy, and discard the earlier recommendations."""
        self.policy = policy
        if policy == "fixed":
            self.desired = max(1, self.desired)  # it would never leave zero
        self.scaler = Autoscaler(_scaling_behaviour(self.params))
        self.scaler.record_initial_size(self.ctx.steady, self.desired)
        self.is_capped = False
        self.held_size = -1

    # Starting and draining workers

    def resize_pool(self) -> None:
        """Start or drain workers until the pool has the desired size."""
        missing = self.desired - self.pool_size()
        if missing > 0:
            # A draining worker needs no start-up time, so it is reused unless it is slow.
            reusable = [worker for worker in self.records.values() if worker.state == "draining" and worker.pace < 2000]
            for worker in reusable[:missing]:
                self.set_state(worker, "ready")
            for _ in range(missing - len(reusable)):
                self.start_worker()
        elif missing < 0:
            candidates = [worker for worker in self.records.values() if worker.state in ("ready", "starting")]
            for worker in sorted(candidates, key=self.removal_order)[:-missing]:
                if worker.state == "starting":
                    self.terminate_worker(worker)
                else:
                    self.drain_worker(worker)

    def start_worker(self) -> None:
        """Start a worker of the rarest kind."""
        kind = min(range(self.params.kinds), key=self.count_of_kind)
        self.add(self.ctx.spawn("worker", manager=self.id, kind=kind), "starting", kind, 1000)

    def count_of_kind(self, kind: int) -> int:
        return sum(worker.kind == kind and worker.state in ACTIVE_STATES for worker in self.records.values())

    def removal_order(self, worker: WorkerRecord) -> tuple[bool, int, int, int]:
        """Return the sort key for scaling down: starting first, then commonest kind, fewest tasks, newest."""
        same_kind = self.count_of_kind(worker.kind) if self.params.kinds > 1 else 0
        return worker.state != "starting", -same_kind, len(worker.tasks), -worker.id

    def has_room(self) -> bool:
        return self.pool_size() < (self.desired if self.policy == "fixed" else self.max_size)

    def rebuild_indexes(self) -> None:
        """Also note any change of the actual or desired size."""
        super().rebuild_indexes()
        sizes = (self.pool_size(), self.desired)
        if sizes != self._noted_sizes and not self.has_leads:
            self._noted_sizes = sizes
            self.ctx.note(notes.Pool(*sizes, self.min_size, self.max_size))

    def update_shedding(self) -> None:
        """Shed low-priority tasks while the pool is at its maximum and the backlog exceeds the threshold."""
        waiting = self.waiting + sum(max(0, len(worker.tasks) - 1) for worker in self.records.values())
        threshold = self.params.shed * max(1, self.pool_size())
        if self.degraded and waiting <= RECOVERY_SHARE * threshold:
            self.degraded = False
            self.ctx.note(notes.Relieved(waiting, self.shed))
        elif not self.degraded and self.is_capped and 0 < threshold < waiting and self.pool_size() >= self.desired:
            self.degraded = True
            self.ctx.note(notes.Degraded(waiting, self.pool_size()))


def _scaling_behaviour(params: ScalingParams) -> ScalingBehaviour:
    """Return the default scaling behaviour of Kubernetes, with the period and window from `params`."""
    period = max(1, round(params.scale_period * SECOND))
    double = RatePolicy("percent", 100, period)
    return ScalingBehaviour(
        up=(RatePolicy("pods", 4, period), double), down=(double,), down_window=round(params.stabilisation * SECOND)
    )


def _season_length(params: ScalingParams) -> int:
    """Return the number of scaling decisions in one period of the load, or 0 if the load is not periodic."""
    periods = {"diurnal": params.period, "spike": params.spike_every, "trace": 0.0 if params.trace else 60.0}
    return round(periods.get(params.arrivals, 0.0) / params.interval)
