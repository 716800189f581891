"""The predictions of queueing theory, for Poisson arrivals and, unless stated, exponential service times."""

import math
from collections.abc import Mapping

from engine.declarations.theory import Theory, approximately, broken_premise
from scenarios.scaling.queries import cluster, counters
from scenarios.scaling.queries.run import ScalingRun

MAX_TERMS = 200
LARGE_POOL = 50  # from this size on, the limit for infinite pools is accurate
MIN_SPARE_WORKERS = 5  # with less spare capacity, the real times exceed that limit by half or more


def erlang_c(servers: int, load: float) -> float:
    """Return the probability of waiting in M/M/c at the offered load λ/μ (Erlang 1917), or 1 if it is overloaded.

    It uses the Erlang B recursion, which does not overflow.
    """
    if load >= servers:
        return 1.0
    blocked = 1.0
    for count in range(1, servers + 1):
        blocked = load * blocked / (count + load * blocked)
    return servers * blocked / (servers - load * (1.0 - blocked))


def mean_wait(servers: int, arrival_rate: float, service_rate: float, variation: float = 1.0) -> float:
    """Return the mean wait in M/M/c in seconds, or infinity if it is overloaded.

    `variation` is the squared coefficient of variation of the service time. If it is not 1, the result is exact for one
    server (Pollaczek 1930, Khinchine 1932) and approximate for more.
    """
    spare = servers * service_rate - arrival_rate
    if spare <= 0 or math.isinf(variation):
        return math.inf
    return erlang_c(servers, arrival_rate / service_rate) / spare * (1.0 + variation) / 2.0


def squared_variation(service: str, tail: float) -> float:
    """Return the squared coefficient of variation of the service time. It is infinite for a Pareto tail ≤ 2."""
    if service == "pareto":
        return 1.0 / (tail * (tail - 2.0)) if tail > 2.0 else math.inf
    return {"deterministic": 0.0, "uniform": 1.0 / 3.0}.get(service, 1.0)


def mean_time_with_choices(choices: int, load: float) -> float:
    """Return the mean time in system, in service times, if each task joins the shortest of d = `choices` queues.

    For a large pool it is Σ λ^((d^i − d)/(d − 1)), or 1/(1 − λ) for d = 1 (Mitzenmacher 2001; Vvedenskaya et al. 1996).
    """
    if load >= 1.0:
        return math.inf
    if choices == 1:
        return 1.0 / (1.0 - load)
    total = 0.0
    exponent = 0
    for _ in range(MAX_TERMS):
        term = load**exponent
        total += term
        if term < 1e-15 * total:
            break
        exponent = exponent * choices + choices
    return total


def probability_of_wait_over(servers: int, arrival_rate: float, service_rate: float, time: float) -> float:
    """Return the probability of waiting more than `time` seconds in M/M/c: C·exp(−(cμ − λ)t)."""
    spare = servers * service_rate - arrival_rate
    if spare <= 0:
        return 1.0
    return erlang_c(servers, arrival_rate / service_rate) * math.exp(-spare * time)


def wait_percentile(servers: int, arrival_rate: float, service_rate: float, share: float) -> float:
    """Return the `share` quantile of the wait in M/M/c, in seconds."""
    spare = servers * service_rate - arrival_rate
    if spare <= 0:
        return math.inf
    waits = erlang_c(servers, arrival_rate / service_rate)
    return max(0.0, math.log(waits / (1.0 - share)) / spare) if waits > 0 else 0.0


def idle_probability(servers: int, load: float) -> float:
    """Return p0, the probability that M/M/c is empty at the offered load λ/μ, or 0 if it is overloaded."""
    if load >= servers:
        return 0.0
    total = term = 1.0
    for count in range(1, servers):
        term *= load / count
        total += term
    last = term * load / servers
    return 1.0 / (total + last * servers / (servers - load))


def share_with_tasks(tasks: int, choices: int, load: float) -> float:
    """Return the share of workers with at least i = `tasks` tasks, if each joins the shortest of d = `choices` queues.

    For a large pool it is λ^((d^i − 1)/(d − 1)), or λ^i for d = 1 (Mitzenmacher 2001).
    """
    if load >= 1.0:
        return 1.0
    exponent = tasks if choices == 1 else (choices**tasks - 1) // (choices - 1)
    return float(load**exponent)


# Predictions for a run


def theories(sim: ScalingRun, measured: Mapping[str, object]) -> dict[str, Theory]:
    """Return the prediction for each metric, or the reason why its assumptions no longer hold."""
    expected = predicted_metrics(sim)
    broken = broken_premise(sim.disturbed)
    if any(count.value(sim) for count in counters.WORKER_LOSSES):
        broken = broken or "healthy workers were suspected or replaced"
    elif expected and sim.disturbed.keys() == {"spike"}:  # show the prediction for the current load as a trend
        now = predicted_metrics(sim, cluster.clients(sim).load.rate(sim.now))
        return {name: Theory(withheld=broken, trend=now.get(name, Theory()).value) for name in expected}
    return {name: Theory(withheld=broken) if broken else theory for name, theory in expected.items()}


def predicted_metrics(sim: ScalingRun, arrival_rate: float | None = None) -> dict[str, Theory]:
    """Return the predicted metrics, from the parameters and ignoring later commands.

    The result is empty unless the pool is fixed, the workers are identical, the load is open and steady, and no message
    is lost. `arrival_rate` overrides the parameter.
    """
    params = sim.params
    fixed = params.policy == "fixed" and params.arrivals == "poisson" and params.loop == "open"
    if not fixed or params.is_silent or params.kinds > 1 or params.spread != 1.0 or params.teams > 1 or params.loss:
        return {}
    rate = arrival_rate or params.arrival_rate
    service_time = 1.0 / params.service_rate
    workers = params.workers
    load = rate / params.service_rate
    share = load / workers
    if share >= 1.0:
        unbounded = Theory(words="unbounded")
        return {"utilisation": Theory(1.0), "wait_mean": unbounded, "time_in_system_mean": unbounded}
    predicted = {"utilisation": Theory(share)}
    if params.routing == "central":
        spread = squared_variation(params.service, params.tail)
        wait = mean_wait(workers, rate, params.service_rate, spread)
        is_exact = spread == 1.0 or workers == 1
        if wait < float("inf"):
            predicted["wait_mean"] = _prediction(wait, is_exact)
            predicted["time_in_system_mean"] = _prediction(wait + service_time, is_exact)
        if spread == 1.0:
            predicted["wait_probability"] = Theory(erlang_c(workers, load))
            predicted["wait_over_1"] = Theory(probability_of_wait_over(workers, rate, params.service_rate, 1.0))
            predicted["wait_p95"] = Theory(wait_percentile(workers, rate, params.service_rate, 0.95))
            predicted["idle_probability"] = Theory(idle_probability(workers, load))
    elif params.service == "exponential" and params.routing in ("random", "weighted", "two-choices"):
        choices = min(workers, params.choices) if params.routing == "two-choices" else 1
        if choices > 1 and workers - load < MIN_SPARE_WORKERS - 1e-9:
            return predicted
        is_exact = workers >= LARGE_POOL or choices == 1
        predicted["time_in_system_mean"] = _prediction(service_time * mean_time_with_choices(choices, share), is_exact)
        for tasks in (2, 3):
            with_tasks = share_with_tasks(tasks, choices, share)
            predicted[f"workers_with_{tasks}"] = _prediction(with_tasks, is_exact, is_share=True)
        if choices == 1:
            predicted["wait_probability"] = Theory(share)
    return predicted


def _prediction(value: float, is_exact: bool, *, is_share: bool = False) -> Theory:
    return Theory(value) if is_exact else approximately(value, is_share=is_share)
