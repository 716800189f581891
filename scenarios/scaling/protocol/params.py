"""The parameters of the scaling scenario, and the initial pool that follows from them."""

from collections.abc import Collection, Iterator
from typing import Annotated, Literal, Self, get_args

from msgspec.structs import replace

from engine.base.duration import NEVER, SECOND
from engine.base.errors import ParameterError
from engine.declarations.ignored_params import UNUSED_TOPOLOGY, Ignored
from engine.declarations.params import param
from engine.protocols.workload import MIN_RATE_PER_S, Arrivals, Service, ServiceParams, ServiceRate

Policy = Literal["fixed", "target-utilisation", "queue-length", "predictive", "budget"]
UTILIZATION_POLICIES = ("target-utilisation", "budget")  # those that use the workers' reports
POLICIES: tuple[Policy, ...] = get_args(Policy)
Routing = Literal[
    "central", "random", "round-robin", "least-loaded", "two-choices", "weighted", "adaptive", "predictive"
]
PER_WORKER_ROUTINGS: tuple[Routing, ...] = tuple([name for name in get_args(Routing) if name != "central"])
Detector = Literal["timeout", "phi"]
DETECTORS: tuple[Detector, ...] = get_args(Detector)


class ScalingParams(ServiceParams, frozen=True, kw_only=True):
    """The load, the pool, the scaling policy and the failure handling."""

    workers: Annotated[
        int, param("initial number of workers; policy=fixed keeps it, and needs one for each team", low=0, high=5000)
    ] = 3
    min_workers: Annotated[
        int,
        param(
            "minimum pool size, at most workers and max_workers, and one for each of several teams; 0: scale to zero",
            low=0,
            high=5000,
        ),
    ] = 2
    max_workers: Annotated[int, param("maximum pool size, at least workers and teams", low=1, high=5000)] = 20
    arrivals: Arrivals = "spike"
    arrival_rate: Annotated[
        float,
        param(
            "tasks per second, between spikes or averaged over a day; with 0, tasks arrive only on command",
            low=0.0,
            high=100_000.0,
        ),
    ] = 3.0
    service: Service = "exponential"
    service_rate: ServiceRate = 1.0
    policy: Annotated[
        Policy,
        param(
            "the autoscaler's policy. fixed: no scaling; target-utilisation: the Kubernetes autoscaler; "
            "queue-length: by tasks per worker; predictive: by a load forecast; budget: target-utilisation within "
            "a budget"
        ),
    ] = "target-utilisation"
    routing: Annotated[
        Routing,
        param(
            "the load balancer's rule. central: one shared queue. The others queue at the workers. random: any "
            "worker; round-robin: each in turn; least-loaded: the shortest queue; two-choices: the shortest of a "
            "random sample; weighted: at random, by speed; adaptive: measures these five, and shifts towards the "
            "best; predictive: the earliest predicted finish"
        ),
    ] = "central"
    choices: Annotated[int, param("two-choices: number of queues to sample", low=1, high=10)] = 2
    target: Annotated[float, param("target utilization; for queue-length, tasks per worker", low=0.01, high=100.0)] = (
        0.7
    )
    startup: Annotated[float, param("cold boot time of a new worker", unit="s", low=0.0, high=3600.0)] = 3.0
    horizon: Annotated[
        float, param("how long tasks arrive; the run ends when the last one is done", unit="s", low=0.001, high=1e7)
    ] = 180.0
    continuous: Annotated[bool, param("tasks keep arriving after the horizon, where only a headless run stops")] = False
    warmup: Annotated[
        float,
        param(
            "fixed policy: share of the horizon that is excluded from the waiting-time metrics, because the pool "
            "starts empty",
            low=0.0,
            high=0.9,
        ),
    ] = 0.2
    interval: Annotated[float, param("time between scaling decisions", unit="s", low=0.01, high=3600.0)] = 2.0
    stabilisation: Annotated[
        float,
        param("how long a high recommendation blocks scaling down (Kubernetes: 300s)", unit="s", low=0.0, high=3600.0),
    ] = 10.0
    scale_period: Annotated[
        float,
        param(
            "period in which the pool may double or grow by 4, whichever is more (Kubernetes: 15s)",
            unit="s",
            low=0.01,
            high=3600.0,
        ),
    ] = 5.0
    kinds: Annotated[int, param("number of task kinds; each worker specializes in one", low=1, high=8)] = 1
    mismatch: Annotated[float, param("slowdown of a task on a worker of another kind", low=1.0, high=100.0)] = 3.0
    spread: Annotated[float, param("speed of the fastest workers relative to the slowest", low=1.0, high=16.0)] = 1.0
    teams: Annotated[
        int, param("number of teams, each with a lead that scales to at least one worker; 1: no leads", low=1, high=64)
    ] = 1
    detector: Annotated[Detector, param("failure detector. timeout: a fixed timeout; phi: phi accrual")] = "phi"
    heartbeat: Annotated[float, param("time between a worker's heartbeats", unit="s", low=0.01, high=3600.0)] = 1.0
    timeout: Annotated[
        float, param("timeout detector: silence after which a worker is suspected", unit="s", low=0.01, high=3600.0)
    ] = 3.0
    phi: Annotated[float, param("phi detector: threshold at which a worker is suspected", low=0.1, high=100.0)] = 8.0
    lease: Annotated[
        float,
        param("how long a worker may be silent, or a task overdue, before a retry", unit="s", low=0.01, high=86_400.0),
    ] = 6.0
    retries: Annotated[int, param("retries before a task becomes a dead letter", low=0, high=100)] = 3
    backoff: Annotated[
        float, param("delay before the first retry; it doubles each time", unit="s", low=0.0, high=3600.0)
    ] = 0.5
    shed: Annotated[
        float,
        param("queued tasks per worker above which a full pool sheds low priorities; 0: never", low=0.0, high=1e6),
    ] = 2.0
    eject: Annotated[float, param("slowdown at which a worker is replaced; 0: never", low=0.0, high=1e6)] = 4.0
    budget: Annotated[float, param("budget policy: worker-seconds available until the horizon", low=1.0, high=1e9)] = (
        1200.0
    )
    client_timeout: Annotated[
        float,
        param("how long a client waits for a result before it gives up; 0: forever", unit="s", low=0.0, high=86_400.0),
    ] = 0.0
    client_retries: Annotated[
        int, param("times that a client submits a task again after a timeout, as a new task", low=0, high=10)
    ] = 1
    topology: Annotated[str, param("links in the drawing only; every agent can reach every other")] = "mesh"

    ignored_params = (
        *ServiceParams.ignored_params,
        UNUSED_TOPOLOGY,
        Ignored("arrivals", "spike_every", "period", when={"loop": "closed"}, unless={"policy": "predictive"}),
        Ignored(
            "min_workers",
            "max_workers",
            "target",
            "stabilisation",
            "scale_period",
            "shed",
            when={"policy": "fixed"},
            commands=("policy",),
        ),
        Ignored("client_timeout", "client_retries", when={"loop": "closed"}),
        Ignored("client_retries", when={"client_timeout": 0.0}),
        Ignored("budget", unless={"policy": "budget"}, commands=("policy",)),
        Ignored("warmup", unless={"policy": "fixed"}),
        Ignored("choices", unless={"routing": ("two-choices", "adaptive")}, commands=("routing",)),
        Ignored("mismatch", when={"kinds": 1}),
        Ignored("timeout", unless={"detector": "timeout"}, commands=("detector",)),
        Ignored("phi", unless={"detector": "phi"}, commands=("detector",)),
    )

    def with_derived_defaults(self, explicit: Collection[str]) -> Self:
        """Fit the default sizes to the others."""
        return super().with_derived_defaults(explicit)._with_derived_sizes(explicit)

    def _with_derived_sizes(self, explicit: Collection[str]) -> Self:
        """Return the parameters with each size that was not set moved as little as the `explicit` ones require."""
        low, workers, high = self.min_workers, self.workers, self.max_workers
        is_fixed = self.policy == "fixed"
        if "workers" not in explicit and not is_fixed:
            workers = max(workers, low)
            workers = min(workers, high) if "max_workers" in explicit else workers
        if "min_workers" not in explicit:
            low = max(min(low, workers), self.lead_count)
            low = min(low, workers) if is_fixed and "workers" in explicit else low
        if "max_workers" not in explicit:
            high = max(high, workers, self.teams)
        return replace(self, min_workers=low, workers=workers, max_workers=high)

    def validate(self) -> None:
        """Raise ParameterError if the sizes of the pool contradict each other."""
        if self.policy == "fixed" and not self.workers:
            raise ParameterError("policy=fixed never starts a worker, so it needs workers=1 or more")
        is_too_small = self.policy == "fixed" and self.workers <= self.min_workers < self.lead_count
        for name in ("workers" if is_too_small else "min_workers", "max_workers"):
            if getattr(self, name) < self.lead_count:
                raise ParameterError(
                    f"{name}={getattr(self, name)} is less than teams={self.teams}, and each team keeps one worker; "
                    f"raise {name}, or lower teams"
                )
        for smaller, larger in (("min_workers", "max_workers"), ("workers", "max_workers"), ("min_workers", "workers")):
            # A lead starts the first worker of a team that has none.
            if getattr(self, smaller) > max(getattr(self, larger), self.lead_count):
                raise ParameterError(
                    f"{smaller}={getattr(self, smaller)} exceeds {larger}={getattr(self, larger)}; "
                    f"raise {larger}, or lower {smaller}"
                )

    def input_warnings(self) -> tuple[str, ...]:
        warnings = []
        if self.target > 1 and self.policy not in ("fixed", "queue-length"):
            warnings.append(
                f"target={self.target:g} is a utilization of {self.target:,.0%}, which is never reached; "
                f"for {self.target:g}%, write target={self.target / 100:g}"
            )
        if self.lease < 2 * self.latency:
            warnings.append(
                f"lease={self.lease:g} is shorter than a round trip at latency={self.latency:g}, so healthy workers "
                f"may be declared dead; try lease={4 * self.latency:g}"
            )
        for name in ("lease", "timeout") if self.detector == "timeout" else ("lease",):
            if getattr(self, name) <= self.heartbeat:
                warnings.append(
                    f"{name}={getattr(self, name):g} does not exceed heartbeat={self.heartbeat:g}, so healthy workers "
                    f"appear to have failed and tasks may never end; try {name}={3 * self.heartbeat:g}"
                )
        if 0 < self.eject <= 1:
            warnings.append(
                f"eject={self.eject:g} replaces healthy workers, whose slowdown is 1; use more than 1, or 0 for never"
            )
        if self.workers < self.lead_count:
            warnings.append(
                f"teams={self.teams} exceeds the initial pool size of {self.workers}, so some teams have no "
                f"worker until their lead starts one; try workers={self.teams}"
            )
        return (*warnings, *self._budget_warnings())

    def _budget_warnings(self) -> Iterator[str]:
        """Yield a warning if the budget expires while tasks still arrive, and if it can pay for any pool."""
        if self.policy != "budget":
            return
        if self.continuous:
            yield (
                f"the budget expires at horizon={self.horizon:g}, and the pool then stays at its minimum; "
                "raise horizon, or set continuous=no"
            )
        if self.budget > self.max_workers * self.horizon:
            yield (
                f"budget={self.budget:g} pays for the largest pool until the horizon, so it limits nothing; "
                f"try budget={self.max_workers * self.horizon / 2:g}"
            )

    @property
    def arrivals_end(self) -> int:
        return NEVER if self.continuous else super().arrivals_end

    @property
    def is_silent(self) -> bool:
        """Whether tasks arrive only on command."""
        return self.arrival_rate < MIN_RATE_PER_S and self.loop == "open" and self.arrivals != "trace"

    @property
    def has_client_timeout(self) -> bool:
        """Whether the clients wait for results only for a limited time."""
        return self.client_timeout > 0 and self.loop == "open"

    @property
    def lead_count(self) -> int:
        """The number of team leads. A single team has none."""
        return self.teams if self.teams > 1 else 0

    @property
    def warmup_end(self) -> int:
        """The end of the warm-up in µs."""
        return round(self.warmup * self.horizon * SECOND) if self.policy == "fixed" else 0

    @property
    def slack(self) -> int:
        """The µs by which a result may miss its manager's plan."""
        return round(8 * self.latency * SECOND) + 20_000

    def manager_of_worker(self, worker: int) -> int:
        """Return the id of the coordinator or lead that manages the worker with this number."""
        return 1 + (worker - 1) % self.lead_count if self.lead_count else 0

    def task_kind_of_worker(self, worker: int) -> int:
        """Return the kind of task that the worker with this number specializes in."""
        return (worker - 1) % self.kinds

    def speed_of_worker(self, worker: int) -> int:
        """Return a worker's speed in thousandths. There are four grades from 1 to `spread`."""
        return round(1000 + (self.spread - 1.0) * 1000 * ((worker - 1) % 4) / 3)

    def work_time(self, work: int, speed: int, *, is_specialist: bool) -> int:
        """Return the µs that a task of `work` nominal µs takes at `speed` thousandths."""
        time = work * 1000 // speed
        return time if is_specialist else time * round(self.mismatch * 1000) // 1000

    def pool_size_bounds(self, manager: int) -> tuple[int, int]:
        """Return the minimum and maximum pool size of the manager with this id."""
        low, high = self.min_workers, self.max_workers
        return self.manager_share_of_total(low, manager), self.manager_share_of_total(high, manager)

    def manager_share_of_total(self, total: int, manager: int) -> int:
        """Return a manager's share of `total`. Shares differ by at most one, and the first teams get the larger."""
        return total // self.teams + (max(1, manager) <= total % self.teams)
