"""Chooses the size of a manager's pool.

The default policy is the Horizontal Pod Autoscaler of Kubernetes. Its tolerance is fixed at 10%, for both directions.
The following settings are not modelled: a stabilization window for scaling up, rate policies for scaling down, rate
policies for scaling up other than the default pair, `selectPolicy`, several metrics, custom and external metrics, and
the readiness delays for CPU metrics.

Utilization is exact, whereas Kubernetes truncates it to a whole percentage. For 10 workers at 77.5% and a target of
70%, this autoscaler asks for 12. Kubernetes keeps 10, because 77% is within the tolerance.

When the autoscaler starts or restarts, it records the desired size as a recommendation. The pool therefore does not
shrink for one stabilization window.

Lost workers never cause a scale-down while the utilization of the others is above the target.

At zero workers, the next scaling decision after an arrival starts the pool. Each team keeps at least one worker. The
budget policy keeps `min_workers`, and one worker while tasks are open, even if that exceeds the budget.
"""

from collections import deque
from collections.abc import Iterator, Sequence
from fractions import Fraction
from typing import NamedTuple

from engine.base.duration import SECOND, brief_duration, ceil_div
from engine.base.plural import plural
from scenarios.scaling.protocol import notes
from scenarios.scaling.protocol.autoscaler import policies, reasons
from scenarios.scaling.protocol.autoscaler.forecast import Forecast
from scenarios.scaling.protocol.autoscaler.formula import SizeFormula
from scenarios.scaling.protocol.autoscaler.policies import (
    Autoscaler,
    RatePolicy,
    ScalingBehaviour,
    Stabiliser,
)
from scenarios.scaling.protocol.params import ScalingParams
from scenarios.scaling.protocol.records import WorkerRecord

BACKLOG_INTERVALS = 4  # the predictive policy plans to clear the backlog within this many intervals
BUDGET_INTERVALS = 5  # the budget policy may spend its savings within this many intervals
IDLE_RATE = 0.02  # tasks/s; a forecast never reaches 0, so below this the pool may scale to zero


class PoolObservation(NamedTuple):
    """A manager's measurements of its pool. Times are true µs."""

    now: int
    workers: Sequence[WorkerRecord]  # those that count towards the pool size
    open_tasks: int
    worker_time: int  # used so far


class PoolSizer:
    """Applies a scaling policy, and holds the desired pool size. `clock` is the manager's monotonic time in µs."""

    def __init__(self, params: ScalingParams, manager: int, initial_size: int) -> None:
        self.min_size, self.max_size = params.pool_size_bounds(manager)
        self.interval = max(1, round(params.interval * SECOND))  # between decisions
        self.policy: str = params.policy
        self.desired = max(initial_size, self.min_size)
        self.scaler = Autoscaler(_scaling_behaviour(params))
        self.forecast = Forecast(_season_length(params))
        self.forecasts: deque[tuple[int, float]] = deque(maxlen=240)  # (time, workers needed then)
        self.arrivals = 0
        self.arrived_work = 0  # µs
        self.sampled_arrivals = 0  # the value of `arrivals` at the last decision
        self.held_size = -1  # the size that the stabilization window is holding, or -1
        self._params = params
        self._budget = params.manager_share_of_total(round(params.budget), manager)
        self._formula = SizeFormula(Fraction(str(params.target)))
        self.reset_volatile_state()

    @property
    def formula(self) -> SizeFormula:
        """The rule that turns a load into a recommended size."""
        return self._formula

    @property
    def window(self) -> Stabiliser:
        """The stabilization window, with its recommendations."""
        return self.scaler.stabiliser

    def reset_volatile_state(self) -> None:
        """Reset the attributes that do not survive a crash of the manager."""
        self.is_capped = False  # whether the desired size is the largest allowed, and the policy recommends more
        self.calculation: tuple[str, ...] = ()  # of the latest decision: the formula, and then each limit on it
        self._last_scaled_up: bool | None = None

    def start(self, clock: int) -> None:
        """Start the stabilization window at the desired size."""
        self.scaler.record_initial_size(clock, self.desired)

    def set_policy(self, policy: str, clock: int) -> None:
        """Switch to another policy, and discard the earlier recommendations."""
        self.policy = policy
        if policy == "fixed":
            self.desired = max(1, self.desired)  # it would never leave zero
        self.scaler = Autoscaler(_scaling_behaviour(self._params))
        self.start(clock)
        self.is_capped = False
        self.calculation = ()
        self.held_size = -1

    def record_arrival(self, work: int) -> None:
        """Count a new task of `work` µs for the forecast."""
        self.arrivals += 1
        self.arrived_work += work

    # Decisions

    def decide(self, pool: PoolObservation, clock: int) -> notes.Scaled | notes.Held | None:
        """Update the desired size. Return a note if it changes, or if the stabilization window starts to hold it."""
        arrivals = self.arrivals - self.sampled_arrivals
        self.sampled_arrivals = self.arrivals
        if self.policy == "fixed":
            return None
        if self.policy == "predictive":
            self.forecast.update(arrivals * SECOND / self.interval)
        recommendation, reason = self.recommend_size(pool)
        if pool.open_tasks and not self.min_size and not recommendation:
            # Without workers there is no utilization to scale on, so an open task activates the pool, as in KEDA.
            recommendation = 1
            reason = f"the pool needs 1 worker for the {plural(pool.open_tasks, 'task')} in the system"
        limit = self.max_affordable_size(pool) if self.policy == "budget" else self.max_size
        before = self.desired
        self.desired = self.scaler.decide_size(clock, before, recommendation, self.min_size, limit)
        self.is_capped = recommendation > limit and self.desired >= limit  # below it, only the rate limit applies
        self.calculation = (reason, *self._describe_limits(pool, clock, recommendation, limit))
        if self.desired == before:
            return self._record_hold(recommendation, reason)
        # The rule that was applied last comes first, because a narrow pane drops the later clauses.
        return self._record_change(before, "; ".join(reversed(self.calculation)))

    def _record_change(self, before: int, reason: str) -> notes.Scaled:
        is_up = self.desired > before
        is_reversal = is_up != self._last_scaled_up
        self._last_scaled_up = is_up
        self.held_size = -1
        note = notes.Grows if is_up else notes.Shrinks
        return note(before, self.desired, reason, self.policy, is_reversal)

    def _record_hold(self, recommendation: int, reason: str) -> notes.Held | None:
        """Record whether the stabilization window blocks scaling down. Return a note if it has just started to."""
        stabilised = self.scaler.stabilised
        was_held = self.held_size == self.desired
        is_held = stabilised.is_held and self.desired > max(self.min_size, recommendation)
        self.held_size = self.desired if is_held else -1
        if was_held or not is_held:
            return None
        reason = f"{self.window.describe_hold(stabilised.size)}; {reason}"
        return notes.Held(self.desired, recommendation, stabilised.made_at, reason)

    def _describe_limits(self, pool: PoolObservation, clock: int, recommendation: int, limit: int) -> Iterator[str]:
        """Yield a clause for each rule that has moved the desired size away from the recommendation."""
        desired, stabilised = self.desired, self.scaler.stabilised
        if desired == recommendation:
            return
        if stabilised.is_held and stabilised.size != recommendation:
            yield self.window.describe_hold(stabilised.size)
        if desired == stabilised.size:
            return
        if desired > stabilised.size:
            yield f"the minimum is {desired}"
        elif desired < limit:
            yield self.describe_rate_limit(clock)
        elif desired == self.max_size:
            yield f"the limit is {desired}"
        else:
            terms = self._budget_terms(pool)
            yield reasons.budget_reason(*terms)
            if desired > policies.affordable_size(*terms):
                yield "open tasks keep 1 worker"

    def describe_rate_limit(self, clock: int) -> str:
        """Describe the size up to which the rate limit lets the pool grow."""
        limiter, desired = self.scaler.limiter, self.desired
        earlier = limiter.size_at(clock - limiter.behaviour.up[0].period, desired)
        bound = limiter.size_bound(clock, desired, desired + 1)
        return reasons.rate_limit_reason(bound, earlier, self._params.scale_period)

    # Policies

    def describe(self) -> str:
        """State how the current policy sizes the pool."""
        every, target = f"Every {brief_duration(self.interval)}, the autoscaler", self._params.target
        if self.policy == "fixed":
            return f"{every} restores the fixed size of {self.desired:,}."
        if self.policy == "queue-length":
            return f"{every} sizes the pool for {target:g} open tasks per worker."
        if self.policy == "predictive":
            return f"{every} sizes the pool for the forecast arrivals at {target:.0%} utilization, plus the backlog."
        return f"{every} {self._formula.describe()}"

    def recommend_size(self, pool: PoolObservation) -> tuple[int, str]:
        """Return the policy's recommended size, before bounds and rate limits, and the reason as text."""
        if self.policy == "queue-length":
            tasks = pool.open_tasks
            return self._formula.size_for(tasks), self._formula.queue_reason(tasks)
        if self.policy == "predictive":
            return self._recommend_from_forecast(pool)
        return self._recommend_from_utilization(pool)

    def _recommend_from_utilization(self, pool: PoolObservation) -> tuple[int, str]:
        busy = utilization_reports(pool.workers)
        if not busy:
            return self.desired, "no utilization reported"
        utilization = mean_utilization(busy)
        starting = sum(worker.state == "starting" for worker in pool.workers)
        missing = len(pool.workers) - len(busy) - starting
        lost = self.desired - len(pool.workers)

        def size_with(unready: int) -> int:
            return self._formula.desired_size(len(busy), unready, utilization, missing=missing, current=self.desired)

        size = size_with(starting)
        if lost and utilization > self._formula.target and size < self.desired:
            # Kubernetes would already be starting their replacements, which count as idle.
            size = size_with(starting + lost)
        return size, self._formula.utilization_reason(
            utilization, size, reports=len(busy), missing=missing, starting=starting
        )

    def _recommend_from_forecast(self, pool: PoolObservation) -> tuple[int, str]:
        """Size the pool for the peak rate expected until a new worker would be ready, plus the backlog."""
        steps = 1 + ceil_div(round(self._params.startup * SECOND), self.interval)
        if self.arrivals:
            service = Fraction(self.arrived_work, self.arrivals * SECOND)
        else:
            service = 1 / Fraction(self._params.service_rate)
        rate = Fraction(max(self.forecast.predict(steps))).limit_denominator(1000)
        if not self.min_size and rate < IDLE_RATE:
            rate = Fraction(0)
        size = self._formula.size_for_rate(rate, service)
        backlog = max(0, pool.open_tasks - size)
        period = Fraction(BACKLOG_INTERVALS * self.interval, SECOND)
        extra = self._formula.size_for_backlog(backlog, service, period)
        self.forecasts.append((pool.now + steps * self.interval, float(size)))
        return size + extra, self._formula.forecast_reason(rate, service, backlog, period)

    def max_affordable_size(self, pool: PoolObservation) -> int:
        """Return the largest pool size that the remaining budget allows, but at least 1 while tasks are open."""
        size = policies.affordable_size(*self._budget_terms(pool))
        return max(self.min_size, min(self.max_size, size), 1 if pool.open_tasks else 0)

    def _budget_terms(self, pool: PoolObservation) -> tuple[Fraction, Fraction, Fraction, int]:
        """Return the arguments of `policies.affordable_size`."""
        budget_left = self._budget - Fraction(pool.worker_time, SECOND)
        time_left = Fraction(max(0, round(self._params.horizon * SECOND) - pool.now), SECOND)
        return budget_left, time_left, Fraction(BUDGET_INTERVALS * self.interval, SECOND), self.min_size


def utilization_reports(workers: Sequence[WorkerRecord]) -> list[int]:
    """Return the utilization, in thousandths, of each worker whose report the autoscaler uses."""
    return [worker.busy for worker in workers if worker.state == "ready" and worker.busy is not None]


def mean_utilization(reports: Sequence[int]) -> Fraction:
    """Return the mean of one or more `reports`, from 0 to 1."""
    return Fraction(sum(reports), 1000 * len(reports))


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
