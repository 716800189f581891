"""Planted bugs in the worker pool."""

from __future__ import annotations

from scenarios.scaling.protocol import messages
from scenarios.scaling.protocol.client import Client
from scenarios.scaling.protocol.manager.coordinator import Coordinator
from scenarios.scaling.protocol.records import Task, WorkerRecord
from scenarios.scaling.protocol.worker import Worker
from tests.support.planted import without


class ForgetsWhatCame(Coordinator):
    """does not store the accepted ids durably"""

    durable = without(Coordinator, "accepted")


class ForgetsWhatIsOpen(Coordinator):
    """does not store open tasks durably"""

    durable = without(Coordinator, "open", "queues")


class GivesOutOnce(Coordinator):
    """never retries a task"""

    def reclaim_task(self, record: WorkerRecord, task: Task, reason: str) -> None:
        record.tasks.pop(task.id, None)


class ExpectsOneResult(Coordinator):
    """raises on a second result for a task"""

    def on_result(self, sender: int, result: messages.Result) -> None:
        assert result.task in self.open
        super().on_result(sender, result)


class TrustsForEver(Coordinator):
    """never checks the health of its workers"""

    def check_workers(self) -> None:
        pass


class ChecksNothing(Coordinator):
    """never checks its workers or their lists of tasks"""

    def check_workers(self) -> None:
        pass

    def reconcile_tasks(self, worker: WorkerRecord, heartbeat: messages.Heartbeat) -> None:
        pass


class TakesAnybodyIn(Coordinator):
    """registers any worker, even if the pool is full"""

    def has_room(self) -> bool:
        return True


class LetsGoTooSoon(Coordinator):
    """terminates a worker without draining it"""

    def drain_worker(self, record: WorkerRecord) -> None:
        self.terminate_worker(record)


class SubmitsOnce(Client):
    """never resends a task"""

    def resend(self) -> None:
        pass


class AcceptsTwice(Coordinator):
    """does not deduplicate submissions"""

    def on_submit(self, sender: int, task: messages.Submit) -> None:
        if task.task in self.accepted and task.task not in self.open:
            self.admit_or_shed(task)
        super().on_submit(sender, task)


class BeatsNoMore(Worker):
    """sends no heartbeats after a restart"""

    def send_heartbeat(self) -> None:
        if self.session == 0:
            super().send_heartbeat()


FAULTY = (
    ForgetsWhatCame,
    ForgetsWhatIsOpen,
    GivesOutOnce,
    ExpectsOneResult,
    TrustsForEver,
    ChecksNothing,
    TakesAnybodyIn,
    LetsGoTooSoon,
    SubmitsOnce,
    AcceptsTwice,
    BeatsNoMore,
)
HARD = (TrustsForEver, BeatsNoMore)  # the first needs a crash that lasts, and the search repairs every fault
