"""Turns the parameters into resources, owners and workloads, and rejects invalid ones."""

import re
from collections.abc import Iterator
from contextlib import contextmanager

from engine.base.duration import SECOND, seconds
from engine.base.errors import ParameterError, abbreviate
from engine.base.numbers import read_float
from engine.base.plural import plural
from engine.declarations.agent import Agent
from scenarios.common.tasks import Task, read_tasks
from scenarios.negotiation.protocol.amounts import (
    MAX_RESOURCES,
    RESOURCE_NAME,
    UNIT,
    Amounts,
    excess,
    format_amounts,
    parse_capacity,
    parse_vector,
)
from scenarios.negotiation.protocol.banker import Banker
from scenarios.negotiation.protocol.bargaining import Bargainer
from scenarios.negotiation.protocol.fair_share import FairShareOwner
from scenarios.negotiation.protocol.first_come import FirstComeOwner
from scenarios.negotiation.protocol.jobs import FixedDemand, Meals, RandomJobs, TaskJobs, Workload
from scenarios.negotiation.protocol.owner import Owner
from scenarios.negotiation.protocol.params import MAX_PROCESSES, NegotiationParams
from scenarios.negotiation.protocol.process import Directory, Process

BARGAINERS = ("a", "b")
BANKER = "banker"

_TAKEN_NAME = re.compile(r"p\d+|owner(-\d+)?|process|philosopher|waiting|deadlocked")  # agents, roles and selectors


class Configuration:
    """The resources and agents of a run. Processes have the first ids, and owners the next. Raises ParameterError."""

    def __init__(self, params: NegotiationParams) -> None:
        self.params = params
        self.capacity: dict[str, int] = {}
        self.processes = params.agents
        self.demands: list[Amounts] = []
        self.claims: list[Amounts] = []
        self.tasks: list[Task] = []
        self.discounts = (1.0, 1.0)
        if params.mode == "bargaining":
            self.discounts = _parse_discounts(params.discounts)
        elif params.mode == "philosophers":
            self.capacity = {f"fork-{seat}": UNIT for seat in range(params.agents)}
        else:
            self._read_resources()
        self.resources = tuple(self.capacity)
        self._capacity_items = tuple(self.capacity.items())
        self.owners = self._assign_owners()
        self.directory = Directory(
            {resource: owner for owner, owned in enumerate(self.owners.values(), self.processes) for resource in owned}
        )

    def _read_resources(self) -> None:
        params = self.params
        with _parsing("capacity", params.capacity):
            self.capacity = parse_capacity(params.capacity)
        if params.tasks and params.demands:
            raise ParameterError("tasks and demands both say what the processes need; give only one of them")
        if params.tasks:
            self.tasks = sorted(read_tasks(params.tasks), key=lambda task: (task.arrival, -task.priority))
            self.capacity = _capacity_for(self.tasks, self.capacity, params)
        elif params.demands:
            self.demands = self.claims = _parse_vectors("demands", params.demands, self.capacity)
            self.processes = len(self.demands)
        if params.claims and params.policy == "banker":
            self.claims = _parse_vectors("claims", params.claims, self.capacity)
            _check_claims(self.claims, self.demands, self.capacity)

    def _assign_owners(self) -> dict[str, Amounts]:
        """Return the resources of each owner by name. An owner is named after its resource where that is possible."""
        if self.params.policy == "banker" and self.capacity:
            return {BANKER: self.capacity}
        owners: dict[str, Amounts] = {}
        for number, (resource, capacity) in enumerate(self.capacity.items(), 1):
            is_usable = RESOURCE_NAME.fullmatch(resource) and not _TAKEN_NAME.fullmatch(resource)
            owners[resource if is_usable else f"owner-{number}"] = {resource: capacity}
        return owners

    @property
    def role(self) -> str:
        """The role of the agents that compete for the resources."""
        return {"resources": "process", "philosophers": "philosopher", "bargaining": "bargainer"}[self.params.mode]

    @property
    def serial_time(self) -> float:
        """The seconds that all jobs take one after another, with their pauses."""
        params = self.params
        if self.tasks:
            return seconds(self.tasks[-1].arrival + sum([task.size for task in self.tasks]))
        return params.jobs * (params.think + (0 if params.mode == "bargaining" else self.processes * params.hold))

    def population(self) -> list[tuple[str, str]]:
        """Return the name and role of each initial agent."""
        if self.params.mode == "bargaining":
            return [(name, self.role) for name in BARGAINERS]
        processes = [(f"p{number}", self.role) for number in range(self.processes)]
        return [*processes, *[(name, "owner") for name in self.owners]]

    def create(self, name: str, role: str) -> Agent:
        """Return the agent called `name` in its initial state."""
        if role == "owner":
            return self._create_owner(self.owners[name])
        if role == "bargainer":
            return Bargainer(self.params, *(self.discounts if name == BARGAINERS[0] else self.discounts[::-1]))
        return Process(self.params, self._workload(int(name.removeprefix("p"))), self.directory)

    def _create_owner(self, capacity: Amounts) -> Owner:
        params = self.params
        lease = round(params.lease * SECOND)
        if params.policy == "fair-share" and params.mode == "resources":
            return FairShareOwner(capacity, lease, None)
        queue_limit = params.queue_limit if params.mode == "resources" and not self.demands else None
        return (Banker if params.policy == "banker" else FirstComeOwner)(capacity, lease, queue_limit)

    def _workload(self, number: int) -> Workload:
        """Return the jobs of the process `number`. One that joins later has no part of `tasks` or `demands`."""
        params, is_initial = self.params, number < self.processes
        if params.mode == "philosophers":
            left, right = (self.resources[seat % self.processes] for seat in (number, number + 1))
            return Meals(params.jobs, params.hold, params.think, (left, right), params.first_fork == "random")
        if self.demands:
            return FixedDemand(self.demands[number] if is_initial else {}, self.claim_of(number))
        if self.tasks:
            return TaskJobs(tuple(self.tasks[number :: self.processes]) if is_initial else ())
        return RandomJobs(params.jobs, params.hold, params.think, self._capacity_items)

    def claim_of(self, number: int) -> Amounts:
        """Return the claim of the process `number` in a run with `demands`. One that joins later claims everything."""
        return self.claims[number] if number < len(self.claims) else self.capacity


@contextmanager
def _parsing(name: str, text: str) -> Iterator[None]:
    """Turn a ValueError into a ParameterError that names the parameter."""
    try:
        yield
    except ValueError as error:
        raise ParameterError(f"{name}={abbreviate(text)} is invalid: {error}") from None


def _capacity_for(tasks: list[Task], listed: Amounts, params: NegotiationParams) -> dict[str, int]:
    """Return the capacity of each capability that `tasks` need: the `listed` amount, or else one unit."""
    by_name = {name.lower(): amount for name, amount in listed.items()}
    needed = sorted({capability for task in tasks for capability in task.capabilities})
    if len(needed) > MAX_RESOURCES:
        raise ParameterError(f"tasks={params.tasks} has {len(needed):,} capabilities; the limit is {MAX_RESOURCES:,}")
    for name in needed:
        if by_name.get(name, UNIT) < UNIT:
            raise ParameterError(
                f"capacity={abbreviate(params.capacity)} is too small: a task needs one unit of {name}; write {name}:1"
            )
    return {name: by_name.get(name, UNIT) for name in needed}


def _parse_vectors(name: str, text: str, capacity: Amounts) -> list[Amounts]:
    """Read the amounts of each process, such as `0/1/0,2/0/0`."""
    entries = text.split(",")
    with _parsing(name, text):
        if len(entries) > MAX_PROCESSES:
            raise ValueError(f"it has {len(entries):,} processes; the limit is {MAX_PROCESSES:,}")
        if "/" not in text and len(capacity) > 1:
            raise ValueError(
                f"capacity has {len(capacity)} resources; set a single one, as in capacity=10, "
                "or give each process an amount of each, separated by slashes"
            )
        return [parse_vector(entry, list(capacity)) for entry in entries]


def _check_claims(claims: list[Amounts], demands: list[Amounts], capacity: Amounts) -> None:
    if len(claims) != len(demands):
        raise ParameterError(
            f"there are {plural(len(claims), 'claim')} for {plural(len(demands), 'demand')}; "
            "give claims and demands one entry for each process"
        )
    for number, (claim, demand) in enumerate(zip(claims, demands, strict=True)):
        if above := excess(claim, capacity):
            raise ParameterError(f"the claim of p{number} exceeds the capacity by {format_amounts(above)}; lower it")
        if above := excess(demand, claim):
            raise ParameterError(f"the demand of p{number} exceeds its claim by {format_amounts(above)}; lower it")


def _parse_discounts(text: str) -> tuple[float, float]:
    with _parsing("discounts", text):
        try:
            factors = [read_float(part) for part in text.split(",")]
        except OverflowError:
            factors = []
        match factors:
            case [float(first), float(second)] if 0 <= first <= 1 and 0 <= second <= 1:
                if first == second == 1:
                    raise ValueError("if delay costs nothing, every division is an equilibrium; set one below 1")
                return first, second
        raise ValueError("give two numbers from 0 to 1, as in 0.9,0.8")
