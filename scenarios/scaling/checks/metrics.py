"""The metrics of the scaling scenario, and the observers that count for them."""

from engine.base.duration import MILLISECOND, SECOND, seconds
from engine.declarations.decorators import Row, counter, hears, live_metric, metric, percentile
from engine.declarations.latency import mean_with_open
from engine.declarations.recent import MeanLatency, Percentile, Ratio
from engine.declarations.sampled_metrics import Unsampled
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from scenarios.common.silence import can_exchange
from scenarios.scaling.protocol import notes
from scenarios.scaling.protocol.params import ScalingParams
from scenarios.scaling.queries import cluster, counters, task_times
from scenarios.scaling.queries.run import ScalingRun


class ScalingMetrics(Scenario):
    """The metrics of `Scaling`."""

    params: ScalingParams

    def __init__(self, params: ScalingParams | None = None) -> None:
        super().__init__(params)
        self._warmup_end = self.params.warmup_end

    # Observers

    @hears(notes.Grows, notes.Shrinks, notes.Suspected, notes.Draining, notes.Dead, notes.Ejected, notes.Resent)
    def count_note(self, sim: ScalingRun, noted: Noted) -> None:
        """Count the notes of `counters.SCALINGS`, `counters.WORKER_LOSSES` and `counters.RESENDS`."""
        sim.meters.count(noted.kind)

    @hears(notes.Suspected, notes.Dead)
    def count_false_alarm(self, sim: ScalingRun, noted: Noted[notes.Suspected | notes.Dead]) -> None:
        """Count the suspicion or the removal of a worker that is running and reachable."""
        if can_exchange(sim, sim.ids[noted.data.worker], noted.agent):
            (counters.FALSE_DEATHS if isinstance(noted.data, notes.Dead) else counters.FALSE_SUSPICIONS).add(sim)

    @hears(notes.Shed)
    def count_shed(self, sim: ScalingRun, noted: Noted[notes.Shed]) -> None:
        counters.SHED_WITH_PRIORITY.per(noted.data.priority).add(sim)

    @hears(notes.Retry)
    def count_retry(self, sim: ScalingRun, noted: Noted[notes.Retry]) -> None:
        counters.RETRIES_BY.per(noted.agent).add(sim)
        if noted.data.why == notes.TASK_OVERDUE:
            counters.OVERDUE_RETRIES.add(sim)

    @hears(notes.Done, notes.DeadLetter)
    def record_task_end(self, sim: ScalingRun, noted: Noted[notes.Done | notes.DeadLetter]) -> None:
        """Record the response time. Also record the time and cost so far, in case this is the last task."""
        counters.RESPONSE.add(sim, noted.time - noted.data.since)
        if not cluster.coordinator(sim).open:
            counters.ELAPSED.set(sim, noted.time)
            counters.COST.set(sim, cluster.total_worker_time(sim))

    @hears(notes.Done)
    def record_done(self, sim: ScalingRun, noted: Noted[notes.Done]) -> None:
        """Record the latency, wait and service time of a task whose result was accepted."""
        task = noted.data
        is_warmup = task.since < self._warmup_end
        counters.DONE_RATE.tick(sim)
        counters.LATENCY.add(sim, seconds(noted.time - task.since))
        (counters.WARMUP_WAITS if is_warmup else counters.WAITS).add(sim, seconds(task.wait))
        counters.FINISHED.add(sim, is_warmup=is_warmup)
        counters.WAIT.add(sim, task.wait, is_warmup=is_warmup)
        counters.SERVICE.add(sim, task.service, is_warmup=is_warmup)
        if task.wait >= MILLISECOND:  # a shorter wait is a rounding error of some clock
            counters.DELAYED.add(sim, is_warmup=is_warmup)
        if task.wait > SECOND:
            counters.LONG_WAITS.add(sim, is_warmup=is_warmup)

    @hears(notes.Succeeded)
    def count_success(self, sim: ScalingRun, noted: Noted[notes.Succeeded]) -> None:
        counters.SUCCESSES.add(sim)
        counters.SUCCESS_RATE.tick(sim)

    # Metrics

    @metric(unit="tasks", cumulative=True, row=Row(Unsampled("arrived"), place=18))
    def arrived(self, sim: ScalingRun) -> int:
        """tasks that have arrived"""
        return cluster.clients(sim).arrived

    @metric(unit="tasks", cumulative=True, counts_operations=True, row=Row("tasks done", place=1, in_summary=False))
    def done(self, sim: ScalingRun) -> int:
        """tasks whose result was accepted"""
        return task_times.count_done(sim)

    lost = counter(
        counters.LOST, "tasks dead-lettered after their last retry", unit="tasks", row=Row("tasks lost", place=2)
    )
    retried = counter(notes.Retry, "task retries", unit="tasks", row=Row("requeued", place=6, summary_place=1))

    @metric(unit="tasks", cumulative=True, row=Row("tasks shed", place=3, secondary_if=lambda params: not params.shed))
    def shed(self, sim: ScalingRun) -> int:
        """tasks rejected because the pool was saturated"""
        return cluster.coordinator(sim).sizing.shed

    @metric(unit="workers", row=Row("workers", place=11, in_summary=False))
    def workers(self, sim: ScalingRun) -> int:
        """pool size: ready, starting and suspected workers"""
        return cluster.pool_size(sim)

    @metric(unit="workers", row=Row("desired", place=12))
    def workers_wanted(self, sim: ScalingRun) -> int:
        """desired pool size"""
        return cluster.desired_size(sim)

    @metric(
        theory="arrival rate / (workers · service rate) for a fixed pool",
        is_share=True,
        recent=Ratio(task_times.service_and_cost),
        row=Row("useful time", place=14),
    )
    def utilisation(self, sim: ScalingRun) -> float | None:
        """useful work per worker-second, including start-up"""
        service, cost = task_times.service_and_cost(sim)
        return min(1.0, service / cost) if cost else None

    @metric(unit="tasks", row=Row("queue", place=13))
    def queue(self, sim: ScalingRun) -> int:
        """tasks waiting for a worker"""
        return cluster.count_queued(sim)

    @metric(
        unit="s",
        theory="Erlang C for a fixed pool with a central queue",
        recent=task_times.recent_mean_time((counters.WAIT,), cluster.waiting_arrivals),
        row=Row("mean wait", place=15),
    )
    def wait_mean(self, sim: ScalingRun) -> float | None:
        """mean time from arrival until a task starts, excluding network delay"""
        return task_times.mean_time(sim, (counters.WAIT,), cluster.waiting_arrivals(sim))

    @metric(
        theory="Erlang C for a fixed pool",
        is_share=True,
        recent=task_times.recent_share(counters.DELAYED),
        row=Row("P(wait)", place=21),
    )
    def wait_probability(self, sim: ScalingRun) -> float | None:
        """share of finished tasks that had to wait"""
        return task_times.share_of_finished(sim, counters.DELAYED)

    @metric(
        unit="s",
        theory="Mitzenmacher 2001 for two choices in a large pool; 1/(service rate − arrival rate / workers) for "
        "random routing",
        recent=task_times.recent_mean_time((counters.WAIT, counters.SERVICE), cluster.open_arrivals),
        row=Row("mean sojourn", place=24),
    )
    def time_in_system_mean(self, sim: ScalingRun) -> float | None:
        """mean time from arrival to completion, excluding network delay"""
        return task_times.mean_time(sim, (counters.WAIT, counters.SERVICE), cluster.open_arrivals(sim))

    latency_p50 = percentile(
        counters.LATENCY.name,
        0.50,
        "median time from arrival to result, including network delay",
        open_arrivals=cluster.open_arrivals,
        row=Row("latency p50", place=16),
    )
    latency_p95 = percentile(
        counters.LATENCY.name,
        0.95,
        "95th percentile of the time from arrival to result",
        open_arrivals=cluster.open_arrivals,
        row=Row("latency p95", place=4),
    )
    latency_p99 = percentile(
        counters.LATENCY.name,
        0.99,
        "99th percentile of the time from arrival to result",
        open_arrivals=cluster.open_arrivals,
        row=Row(Unsampled("latency p99"), place=17),
    )

    @metric(unit="worker-seconds", cumulative=True, row=Row("cost", place=10, summary_place=3))
    def cost(self, sim: ScalingRun) -> float:
        """total worker time, including start-up and draining"""
        return task_times.elapsed_and_cost(sim)[1] / SECOND

    @metric(cumulative=True, row=Row(Unsampled("scalings"), place=20))
    def scalings(self, sim: ScalingRun) -> int:
        """changes of the desired pool size"""
        return sum(count.value(sim) for count in counters.SCALINGS)

    @metric(
        unit="s",
        theory="in_system_mean · elapsed / tasks, exactly, once all tasks have ended (Little 1961)",
        recent=MeanLatency(task_times.response_totals, cluster.open_arrivals),
        row=Row(Unsampled("mean response"), place=25),
    )
    def response_mean(self, sim: ScalingRun) -> float | None:
        """mean time from scheduled arrival to result, including the wait at the client and network delay"""
        ended = self.done(sim) + self.lost(sim)
        mean = counters.RESPONSE.value(sim) / ended / SECOND if ended else None
        return mean_with_open(sim, mean, ended, cluster.open_arrivals(sim))

    @metric(unit="tasks", row=Row("in system", place=19, in_summary=False))
    def in_system(self, sim: ScalingRun) -> int:
        """tasks that have arrived and have not ended"""
        return cluster.count_unfinished(sim)

    @metric(unit="tasks", cumulative=True, row=Row(Unsampled("mean tasks"), place=26))
    def in_system_mean(self, sim: ScalingRun) -> float | None:
        """time-averaged number of tasks in the system, each counted from its scheduled arrival"""
        spent = counters.RESPONSE.value(sim)
        spent += sum(sim.now - arrival for arrival in cluster.open_arrivals(sim))
        elapsed, _ = task_times.elapsed_and_cost(sim)
        return spent / elapsed if elapsed else None

    duplicates = counter(
        counters.DUPLICATES,
        "results for tasks that had already ended",
        unit="results",
        row=Row(Unsampled("duplicates"), place=30),
    )

    @metric(unit="s", row=Row(Unsampled("elapsed")))
    def elapsed(self, sim: ScalingRun) -> float:
        """time since the start, or until the last task ended"""
        return task_times.elapsed_and_cost(sim)[0] / SECOND

    executions = counter(
        notes.Executed,
        "task runs; more than `done` if tasks ran again after a lost or late result",
        unit="tasks",
        row=Row(Unsampled("executions"), place=31),
    )

    @metric(
        theory="P(wait > t) = C·exp(−(cμ − λ)t) for a fixed pool of c workers with a central queue, "
        "C = Erlang C, λ = arrival rate, μ = service rate",
        is_share=True,
        recent=task_times.recent_share(counters.LONG_WAITS),
        row=Row(Unsampled("P(wait > 1s)"), place=22),
    )
    def wait_over_1(self, sim: ScalingRun) -> float | None:
        """share of finished tasks that had to wait for more than a second"""
        return task_times.share_of_finished(sim, counters.LONG_WAITS)

    @metric(
        unit="s",
        theory="the time t at which the Erlang C model gives P(wait > t) = 5%",
        of=counters.WAITS.name,
        recent=Percentile(
            0.95, counters.WAITS.name, counters.WARMUP_WAITS.name, open_arrivals=cluster.waiting_arrivals
        ),
        row=Row(Unsampled("wait p95"), place=23),
    )
    def wait_p95(self, sim: ScalingRun) -> float | None:
        """95th percentile of the time from arrival until a task starts"""
        return task_times.wait_percentile(sim, 0.95)

    @metric(
        theory="the probability that an M/M/c queue is empty",
        is_share=True,
        cumulative=True,
        row=Row(Unsampled("P(idle)"), place=27),
    )
    def idle_probability(self, sim: ScalingRun) -> float | None:
        """share of the time in which no worker has a task"""
        occupancy = cluster.managers(sim)[0].dispatcher.occupancy
        span = occupancy.measured_duration(sim.now)
        return occupancy.idle_time(sim.now) / span if span > 0 and not self.params.lead_count else None

    @metric(
        theory="λ^(d + 1) at utilization λ with d choices (Mitzenmacher 2001)",
        is_share=True,
        cumulative=True,
        row=Row(Unsampled("with 2+ tasks"), place=28),
    )
    def workers_with_2(self, sim: ScalingRun) -> float | None:
        """time-averaged share of workers with at least two tasks, if tasks queue at the workers"""
        return task_times.share_of_workers_with(sim, 2)

    @metric(
        theory="λ^(d² + d + 1) at utilization λ with d choices (Mitzenmacher 2001)",
        is_share=True,
        cumulative=True,
        row=Row(Unsampled("with 3+ tasks"), place=29),
    )
    def workers_with_3(self, sim: ScalingRun) -> float | None:
        """share of workers with at least three tasks"""
        return task_times.share_of_workers_with(sim, 3)

    timeouts = counter(
        counters.TIMEOUTS,
        "tasks whose client gave up, with a `client_timeout`",
        unit="tasks",
        row=Row(Unsampled("timeouts"), place=9),
    )

    @metric(
        unit="/s",
        recent=lambda sim: _goodput(sim, counters.SUCCESS_RATE.value(sim)),
        row=Row(Unsampled("goodput"), place=8),
    )
    def goodput(self, sim: ScalingRun) -> float | None:
        """results per second that arrive before their `client_timeout`"""
        return _goodput(sim, counters.SUCCESSES.value(sim) / sim.seconds) if sim.now else None

    @metric(
        unit="/s",
        recent=Ratio(lambda sim: (cluster.clients(sim).arrived, sim.seconds)),
        row=Row(Unsampled("load"), place=7, summary_place=2),
    )
    def load(self, sim: ScalingRun) -> float | None:
        """tasks per second that the clients submit, including their retries"""
        return cluster.clients(sim).arrived / sim.seconds if sim.now else None

    @live_metric(unit="/s", row=Row("throughput", place=5))
    def completion_rate(self, sim: ScalingRun) -> float:
        """tasks done per second"""
        return counters.DONE_RATE.value(sim)

    @live_metric(in_table=False, row=Row("workers ready", short_label="ready"))
    def workers_ready(self, sim: ScalingRun) -> int:
        """workers that can take a task"""
        return len(cluster.ready_workers(sim))

    @live_metric(in_table=False, row=Row("workers desired", short_label="desired"))
    def workers_desired(self, sim: ScalingRun) -> int:
        """the pool size that the autoscaler aims at"""
        return cluster.desired_size(sim)


def _goodput(sim: ScalingRun, rate: float) -> float | None:
    """Return `rate`, or None if the clients have no timeout to measure it by."""
    return rate if sim.params.has_client_timeout else None
