"""The parameters of the negotiation scenario. `configuration.py` reads those that are texts."""

from collections.abc import Collection, Iterator
from contextlib import suppress
from math import ceil
from typing import Annotated, Literal, Self

from msgspec.structs import replace

from engine.base.plural import abbreviate_list
from engine.declarations.ignored_params import UNUSED_TOPOLOGY, Ignored
from engine.declarations.params import param
from scenarios.common.tasks import TaskParams, read_tasks
from scenarios.negotiation.protocol.amounts import parse_capacity

MAX_PROCESSES = 1000
DEFAULT_CAPACITY = "cpu:4,gpu:2,disk:1"
LATENCIES_PER_LEASE = 8  # a shorter lease can run out before its renewal is confirmed


class NegotiationParams(TaskParams, frozen=True, kw_only=True):
    """The mode, the owners' policy, the resources and the jobs that need them."""

    mode: Annotated[
        Literal["resources", "philosophers", "bargaining"],
        param(
            "resources: jobs need amounts of several resources; philosophers: each needs the two forks beside it; "
            "bargaining: two agents divide one resource by alternating offers"
        ),
    ] = "resources"
    policy: Annotated[
        Literal["first-come", "fair-share", "banker", "detect"],
        param(
            "first-come: serve requests in order; fair-share: max-min shares; banker: grant only if the state stays "
            "safe; detect: first-come, with edge chasing and a victim that aborts"
        ),
    ] = "detect"
    agents: Annotated[int, param("number of processes or philosophers", low=2, high=MAX_PROCESSES)] = 5
    capacity: Annotated[
        str, param("units of each resource; resources without names, as in 10,5,7, are called A, B, C")
    ] = DEFAULT_CAPACITY
    jobs: Annotated[
        int, param("jobs or meals per agent, or deals (default 1) in bargaining; 0: no limit", low=0, high=1_000_000)
    ] = 8
    tasks: Annotated[
        str, param("CSV file of tasks to run instead of random jobs; a task needs one unit of each of its capabilities")
    ] = ""
    demands: Annotated[
        str,
        param("amounts that each process requests and keeps, instead of jobs: 2,2.6,4,5 or 0/1/0,2/0/0", is_input=True),
    ] = ""
    claims: Annotated[
        str, param("maximum that each process may hold, written like demands; default: its demand", is_input=True)
    ] = ""
    hold: Annotated[float, param("mean duration of a job or meal", unit="s", low=0.001, high=3600.0)] = 1.5
    think: Annotated[float, param("mean pause before a job, meal or offer", unit="s", low=0.001, high=3600.0)] = 1.5
    min_share: Annotated[
        float, param("smallest part of its request that a process accepts in a counter-offer", low=0.0, high=1.0)
    ] = 0.5
    queue_limit: Annotated[
        int, param("length of a queue at which its owner denies the first request of a job", low=1, high=MAX_PROCESSES)
    ] = 2
    lease: Annotated[
        float,
        param(
            f"time after the last renewal at which an owner frees a holder's resources; by default at least "
            f"{LATENCIES_PER_LEASE} × latency",
            unit="s",
            low=0.01,
            high=86_400.0,
        ),
    ] = 4.0
    first_fork: Annotated[
        Literal["left", "random"], param("the fork that a philosopher takes first; random: a fair coin for each meal")
    ] = "left"
    discounts: Annotated[
        str, param("discount factors of the first proposer and its opponent: the value left after a round of delay")
    ] = "0.9,0.8"

    ignored_params = (
        UNUSED_TOPOLOGY,
        Ignored("policy", "agents", "hold", "lease", when={"mode": "bargaining"}),
        Ignored("capacity", "tasks", "demands", "claims", "min_share", "queue_limit", unless={"mode": "resources"}),
        Ignored("first_fork", unless={"mode": "philosophers"}),
        Ignored("discounts", unless={"mode": "bargaining"}),
        Ignored("min_share", when={"policy": ("fair-share", "banker")}),
        Ignored("queue_limit", when={"policy": "fair-share"}),
        Ignored("claims", unless={"policy": "banker"}),
        Ignored(
            "agents",
            "jobs",
            "hold",
            "think",
            "queue_limit",
            unless={"demands": ""},
            hint="there is one process for each demand, and it keeps what it gets",
        ),
        Ignored("jobs", "hold", "think", unless={"tasks": ""}, hint="the file sets the jobs and their times"),
    )

    @property
    def has_demands(self) -> bool:
        """Whether the processes keep fixed amounts instead of running jobs."""
        return self.mode == "resources" and bool(self.demands)

    @property
    def has_tasks(self) -> bool:
        """Whether the jobs come from a file."""
        return self.mode == "resources" and bool(self.tasks)

    @property
    def can_stay_deadlocked(self) -> bool:
        """Whether the policy neither prevents nor breaks a deadlock."""
        if self.mode == "philosophers":
            return self.policy in ("first-come", "fair-share")
        return self.mode == "resources" and self.policy == "first-come"

    def with_derived_defaults(self, explicit: Collection[str]) -> Self:
        if self.mode == "bargaining":
            return self if "jobs" in explicit else replace(self, jobs=1)
        return self if "lease" in explicit else replace(self, lease=max(self.lease, LATENCIES_PER_LEASE * self.latency))

    def file_parameters(self) -> tuple[str, ...]:
        return super().file_parameters() if self.has_tasks else ()

    def input_warnings(self) -> tuple[str, ...]:
        warnings = [*super().input_warnings(), *self._task_warnings()] if self.has_tasks else []
        if self.mode == "philosophers" and self.policy == "fair-share":
            warnings.append("policy=fair-share cannot divide a fork, so it acts like first-come")
        if self.mode != "bargaining" and self.lease < LATENCIES_PER_LEASE * self.latency:
            warnings.append(
                f"lease={self.lease:g} can run out before its renewal is confirmed with latency={self.latency:g}; "
                f"try lease={ceil(LATENCIES_PER_LEASE * self.latency)}"
            )
        return tuple(warnings)

    def _task_warnings(self) -> Iterator[str]:
        """Yield a warning for each part of the task file, or of `capacity`, that the run cannot use."""
        tasks = read_tasks(self.tasks)
        needed = {capability for task in tasks for capability in task.capabilities}
        with suppress(ValueError):  # The run reports an invalid capacity.
            unused = [name for name in parse_capacity(self.capacity) if name.lower() not in needed]
            if unused and self.capacity != DEFAULT_CAPACITY:
                yield f"capacity lists {abbreviate_list(unused)}, which no task in {self.tasks} needs"
        if not needed:
            yield f"tasks={self.tasks}: no task needs a resource; name the resources in a capabilities column"
        if any(task.dependencies for task in tasks):
            yield f"tasks={self.tasks}: ignored the dependencies, because each process runs its tasks independently"
        if any(task.deadline is not None for task in tasks):
            yield f"tasks={self.tasks}: ignored the deadlines, because no policy uses them"
