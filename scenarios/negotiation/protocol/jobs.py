"""Jobs, and the workloads that supply them to a process.

With `tasks`, the jobs come from a task file. A task needs one unit of each of its capabilities, in random order. A
capability has one unit unless `capacity` lists it. The tasks are dealt to the processes in turn, in order of arrival,
and each process runs one at a time. Deadlines and dependencies are ignored, with a warning.
"""

from msgspec import Struct

from engine.base.duration import SECOND, ceil_div
from engine.base.streams import Stream
from scenarios.common.tasks import NORMAL_PRIORITY, Task
from scenarios.negotiation.protocol.amounts import UNIT, Amounts, total

RESOURCES_PER_JOB = 2  # the fewest with which a process can hold and wait


class Job(Struct, frozen=True):
    """Work that starts once all its `requests` have been granted, one after another."""

    name: str
    requests: tuple[Amounts, ...]
    duration: int | None  # µs with the full amounts; None if the job keeps its resources until it is told to release
    claim: Amounts  # the most that the job will hold, which it declares to the banker
    priority: int = NORMAL_PRIORITY


def vary(mean: float, rng: Stream) -> int:
    """Draw a duration in µs, uniformly from 0.5 to 1.5 times `mean` seconds."""
    return round(mean * SECOND * (0.5 + rng.uniform()))


class Workload(Struct, frozen=True):
    """The jobs of one process, numbered from 0."""

    def has(self, number: int) -> bool:
        """Return whether there is a job with this `number`."""
        raise NotImplementedError

    def pause_before(self, number: int, now: int, rng: Stream) -> int:
        """Return the µs from `now` until the job with this `number` starts."""
        return 0

    def job(self, number: int, rng: Stream) -> Job:
        """Return the job with this `number`."""
        raise NotImplementedError


class GeneratedJobs(Workload, frozen=True):
    """`count` jobs of `hold` seconds, with pauses of `think` seconds, both on average. A count of 0 means no limit."""

    count: int
    hold: float
    think: float

    def has(self, number: int) -> bool:
        return not self.count or number < self.count

    def pause_before(self, number: int, now: int, rng: Stream) -> int:
        return vary(self.think, rng)


class RandomJobs(GeneratedJobs, frozen=True):
    """Jobs that need random amounts of two resources, in random order."""

    capacity: tuple[tuple[str, int], ...]

    def job(self, number: int, rng: Stream) -> Job:
        requests = [
            {resource: min(capacity, UNIT * rng.between(1, ceil_div(capacity, UNIT)))}
            for resource, capacity in rng.sample(self.capacity, min(RESOURCES_PER_JOB, len(self.capacity)))
        ]
        return Job(f"job {number + 1}", tuple(requests), vary(self.hold, rng), total(requests))


class Meals(GeneratedJobs, frozen=True):
    """A philosopher's meals, each of which needs both `forks`. All philosophers start their first meal at once."""

    forks: tuple[str, str]  # left, right
    tosses_coin: bool

    def pause_before(self, number: int, now: int, rng: Stream) -> int:
        return super().pause_before(number, now, rng) if number else 0

    def job(self, number: int, rng: Stream) -> Job:
        forks = self.forks[::-1] if self.tosses_coin and rng.below(2) else self.forks
        requests = [{fork: UNIT} for fork in forks]
        return Job(f"meal {number + 1}", tuple(requests), vary(self.hold, rng), total(requests))


class TaskJobs(Workload, frozen=True):
    """Tasks from a file. Each needs one unit of each of its capabilities, in random order."""

    tasks: tuple[Task, ...]

    def has(self, number: int) -> bool:
        return number < len(self.tasks)

    def pause_before(self, number: int, now: int, rng: Stream) -> int:
        return max(0, self.tasks[number].arrival - now)

    def job(self, number: int, rng: Stream) -> Job:
        task = self.tasks[number]
        requests = [{resource: UNIT} for resource in rng.sample(task.capabilities, len(task.capabilities))]
        return Job(task.id, tuple(requests), task.size, total(requests), task.priority)


class FixedDemand(Workload, frozen=True):
    """A single job that requests `demand` and keeps it."""

    demand: Amounts
    claim: Amounts

    def has(self, number: int) -> bool:
        return number == 0

    def job(self, number: int, rng: Stream) -> Job:
        return Job("its job", (self.demand,) if self.demand else (), None, self.claim)
