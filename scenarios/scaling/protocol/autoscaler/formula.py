"""The autoscaler's formula, in exact arithmetic: size = ⌈load ÷ target⌉, unless the load is within the tolerance.

It is that of the Horizontal Pod Autoscaler of Kubernetes (autoscaling/v2). Each calculation has its words beside it.
"""

from fractions import Fraction
from functools import partial
from math import ceil

from engine.base.plural import plural
from scenarios.scaling.protocol.autoscaler.reasons import format_number, format_percent, round_for_size

TOLERANCE = Fraction(1, 10)
ROUNDING = "rounds up to"  # the words for `whole_workers`


def whole_workers(workers: Fraction | float) -> int:
    """Round a number of workers to a size of the pool."""
    return ceil(workers)


class SizeFormula:
    """Turns a load into a recommended size, and states how. `target` is the load that each worker should have.

    A load is the number of workers that the work keeps busy or, for the policy `queue-length`, the number of tasks.
    """

    def __init__(self, target: Fraction) -> None:
        self.target = target
        self.lowest_tolerated = target * (1 - TOLERANCE)
        self.highest_tolerated = target * (1 + TOLERANCE)

    def size_for(self, load: Fraction | int) -> int:
        """Return the number of workers that carry `load` at the target."""
        return whole_workers(load / self.target)

    def estimate_size(self, load: float) -> int:
        """Return `size_for` a load that may have a rounding error."""
        return whole_workers(round(load / float(self.target), 6))

    def tolerates(self, utilization: Fraction) -> bool:
        """Return whether `utilization` is close enough to the target for the size to stay."""
        return self.lowest_tolerated <= utilization <= self.highest_tolerated

    def describe(self) -> str:
        """State the rule, as the end of a sentence that begins with `The autoscaler`."""
        target, low, high = map(float, (self.target, self.lowest_tolerated, self.highest_tolerated))
        return f"sizes the pool for {target:.0%} utilization. It tolerates {low:.0%} to {high:.0%}."

    def describe_scale_up(self) -> str:
        """State from which utilization the pool grows."""
        threshold = float(self.highest_tolerated)
        return f"The autoscaler ignores the queue, and scales up only above {threshold:.0%} utilization."

    # Utilization

    def desired_size(
        self, ready: int, starting: int, metric: Fraction, *, missing: int = 0, current: int | None = None
    ) -> int:
        """Return the size for the load ready · metric, or `current` if `metric` is within the tolerance.

        `metric` is the mean over the `ready` workers, `missing` counts the workers that have not reported one, and
        `current` defaults to all workers. If those without a report cancel or reverse the change, the size stays.
        """
        if current is None:
            current = ready + starting + missing
        if ready == 0:
            return max(current, 1)
        load, count = self.damped_load(ready, starting, metric, missing)
        size = self.size_for(load)
        if load / count > self.target:
            reverses = metric <= self.target or size < current
        else:
            reverses = metric >= self.target or size > current
        return current if self.tolerates(load / count) or (count > ready and reverses) else size

    def damped_load(self, ready: int, starting: int, metric: Fraction, missing: int) -> tuple[Fraction, int]:
        """Return the load, and the number of workers that it counts.

        As in Kubernetes, unknown values damp a change. When scaling up, starting and missing workers count as idle.
        When scaling down, missing workers count as fully busy and starting ones are ignored.
        """
        load = metric * ready + missing * self._assumed_metric(metric)
        return load, ready + missing + (0 if metric < self.target else starting)

    def _assumed_metric(self, metric: Fraction) -> Fraction:
        """Return the value that counts for a worker without a report, if the mean of the others is `metric`."""
        return max(Fraction(1), self.target) if metric < self.target else Fraction(0)

    def utilization_reason(self, utilization: Fraction, size: int, *, reports: int, missing: int, starting: int) -> str:
        """Derive the recommended `size` from the mean `utilization` of `reports` workers.

        Another `missing` workers have not reported theirs, and `starting` workers are not ready yet.
        """
        assumed, target = self._assumed_metric(utilization), format_percent(self.target)

        def size_at(mean: Fraction) -> int:
            return self.size_for(mean * reports + assumed * missing)

        unreported = ""
        if unknown := missing if assumed else missing + starting:
            verb = "counts" if unknown == 1 else "count"
            unreported = f"; {plural(unknown, 'worker')} without a report {verb} as {'busy' if assumed else 'idle'}"
        if size_at(utilization) != size:  # the tolerance, or the workers without a report, cancelled the change
            is_close = self.tolerates(utilization)
            verdict = f"is within the tolerance of target {target}" if is_close else "requires no change"
            return f"reported utilization {format_percent(round(utilization, 2))} {verdict}{unreported}"
        mean = format_percent(round_for_size(utilization, 2, size_at))
        load = f"reported utilization {mean} × {plural(reports, 'worker')}"
        if assumed and missing:
            load = f"({load} + {format_percent(assumed)} × {missing:,})"
        return f"{load} ÷ target {target} {ROUNDING} {size}{unreported}"

    # Other loads

    def queue_reason(self, tasks: int) -> str:
        """Derive the size from the number of queued or running tasks."""
        division = f"{plural(tasks, 'task')} in the system ÷ target {format_number(self.target)} per worker"
        return f"{division} {ROUNDING} {self.size_for(tasks)}"

    def size_for_rate(self, rate: Fraction, service: Fraction) -> int:
        """Return the number of workers that serves `rate` tasks/s of `service` seconds each."""
        return self.size_for(rate * service)

    def size_for_backlog(self, backlog: int, service: Fraction, period: Fraction) -> int:
        """Return the number of workers that clears `backlog` tasks of `service` seconds each in `period` seconds."""
        return whole_workers(backlog * service / period)

    def forecast_reason(self, rate: Fraction, service: Fraction, backlog: int, period: Fraction) -> str:
        """Derive the size for `rate` tasks/s of `service` seconds each, and for `backlog` tasks in `period` seconds."""

        def sizes_for(seconds: Fraction) -> tuple[int, int]:
            return self.size_for_rate(rate, seconds), self.size_for_backlog(backlog, seconds, period)

        size, extra = sizes_for(service)
        service = round_for_size(service, 2, sizes_for)
        rate = round_for_size(rate, 1, partial(self.size_for_rate, service=service))
        load = f"forecast {format_number(rate)} tasks/s × {format_number(service)}s each"
        text = f"{load} ÷ target {format_percent(self.target)} {ROUNDING} {size}"
        if extra:  # without a comma, at which the status line could cut the sum short
            text += f" plus {extra} to clear a backlog of {plural(backlog, 'task')} in {format_number(period)}s"
        return text
