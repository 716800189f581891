"""The rule by which a manager suspects a silent worker, and then declares it dead.

The failure detector is a timeout or phi accrual (Hayashibara et al. 2004). A worker is dead once its lease has expired
(Gray & Cheriton 1989).
"""

from engine.base.duration import SECOND, brief_duration
from engine.protocols.detectors import PhiAccrualDetector, TimeoutDetector
from engine.protocols.leases import Leases
from scenarios.scaling.protocol.params import ScalingParams
from scenarios.scaling.protocol.records import WorkerRecord

CHECKS_PER_HEARTBEAT = 2
START_GRACE_HEARTBEATS = 4


class SilenceRule:
    """Decides what a worker's silence means, and states that in words. `clock` is the manager's monotonic time."""

    SUMMARY = "A suspected worker gets no new tasks, and its tasks are retried once its lease expires."
    TRUST = "A suspected worker gets tasks again once a heartbeat renews its lease."
    FAILED_START = "A new worker is declared dead if it does not register after its start-up."

    def __init__(self, params: ScalingParams) -> None:
        """Derive the rule's durations, in µs."""
        self.heartbeat_interval = max(1, round(params.heartbeat * SECOND))
        self.check_interval = max(1, self.heartbeat_interval // CHECKS_PER_HEARTBEAT)
        self.timeout = max(1, round(params.timeout * SECOND))
        self.lease = max(1, round(params.lease * SECOND))
        grace = max(self.lease, params.slack) + START_GRACE_HEARTBEATS * self.heartbeat_interval
        self.start_timeout = round(params.startup * SECOND) + grace
        self.phi = params.phi

    # Suspicion

    def new_detector(self, kind: str, clock: int) -> TimeoutDetector | PhiAccrualDetector:
        """Return a failure detector of this `kind` that has just heard its worker."""
        if kind == "timeout":
            return TimeoutDetector(self.timeout, clock)
        interval = self.heartbeat_interval
        return PhiAccrualDetector(interval, clock, threshold=self.phi, window=50, least_deviation=max(1, interval // 8))

    def suspects(self, worker: WorkerRecord, clock: int) -> bool:
        """Return whether `worker` has been silent for long enough to be suspected."""
        return worker.detector.suspects(clock)

    def is_heard_again(self, worker: WorkerRecord, clock: int) -> bool:
        """Return whether the heartbeats of the suspected `worker` have resumed."""
        return worker.is_heard and not self.suspects(worker, clock)

    def trusts_again(self, worker: WorkerRecord, leases: Leases[int], clock: int) -> bool:
        """Return whether the suspected `worker` may get tasks again."""
        return self.is_heard_again(worker, clock) and leases.holder(worker.id, clock) is not None

    def describe_suspicion(self, kind: str) -> str:
        """Say when a detector of this `kind` suspects a worker, as in `after 3s without a heartbeat`."""
        if kind == "timeout":
            return f"after {self.timeout / SECOND:g}s without a heartbeat"
        return f"once its heartbeat is far later than usual (φ ≥ {self.phi:g})"

    def describe_level(self, kind: str) -> str:
        """Name the suspicion level of a detector of this `kind`."""
        return "share of the timeout" if kind == "timeout" else "φ"

    def describe_suspect(self) -> str:
        """State what happens to a suspected worker."""
        lease = brief_duration(self.lease)
        return f"A suspected worker gets no new task, but keeps its tasks until its lease of {lease} expires."

    # Death

    def new_leases(self) -> Leases[int]:
        """Return an empty table of leases. A worker is dead once its lease in that table has expired."""
        return Leases(self.lease)

    def has_failed_to_start(self, worker: WorkerRecord, clock: int) -> bool:
        """Return whether the starting `worker`, which has no lease yet, is dead."""
        return clock - worker.detector.last > self.start_timeout

    def describe_death(self) -> str:
        """State when a silent worker is given up."""
        lease = brief_duration(self.lease)
        return f"After {lease} without a heartbeat, the next health check declares a worker dead and retries its tasks."

    def describe_wait(self) -> str:
        """Say how long a manager waits before it gives a silent worker up, as in `waits 6 seconds`."""
        return f"waits {self.lease / SECOND:g} seconds"
