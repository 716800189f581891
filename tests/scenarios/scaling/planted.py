"""Planted bugs in the worker pool."""

from typing import Any

from scenarios.scaling.protocol import messages
from scenarios.scaling.protocol.client import Client
from scenarios.scaling.protocol.manager.coordinator import Coordinator
from scenarios.scaling.protocol.manager.dispatching import Dispatcher
from scenarios.scaling.protocol.manager.health import Health
from scenarios.scaling.protocol.manager.sizing import Sizing
from scenarios.scaling.protocol.records import Task, WorkerPlan, WorkerRecord
from scenarios.scaling.protocol.worker import Worker
from tests.support.planted import without


class ForgetsWhatCame(Coordinator):
    """does not store the accepted ids durably"""

    durable = without(Coordinator, "accepted")


class ForgetsWhatIsOpen(Coordinator):
    """does not store open tasks durably"""

    durable = without(Coordinator, "open", "queues")


class ForgetfulDispatcher(Dispatcher):
    def reclaim_task(self, ctx: Any, worker: WorkerPlan, task: Task, reason: str) -> None:
        worker.tasks.pop(task.id, None)


class GivesOutOnce(Coordinator):
    """never retries a task"""

    def is_planted(self) -> None:
        self.dispatcher.__class__ = ForgetfulDispatcher  # the other parts refer to this object


class ExpectsOneResult(Coordinator):
    """raises on a second result for a task"""

    def on_result(self, sender: int, result: messages.Result) -> None:
        assert result.task in self.open
        super().on_result(sender, result)


class TrustsForEver(Coordinator):
    """never checks the health of its workers"""

    def handle_timer(self, name: Any) -> None:
        if name != ("check_workers",):
            super().handle_timer(name)


class TrustingDispatcher(Dispatcher):
    def reconcile_tasks(self, ctx: Any, worker: WorkerPlan, heartbeat: messages.Heartbeat, lease: int) -> None:
        worker.capacity = heartbeat.capacity


class ChecksNothing(Coordinator):
    """never checks its workers or their lists of tasks"""

    def is_planted(self) -> None:
        self.dispatcher.__class__ = TrustingDispatcher

    def handle_timer(self, name: Any) -> None:
        if name != ("check_workers",):
            super().handle_timer(name)


class UnlimitedSizing(Sizing):
    def has_room(self) -> bool:
        return True


class TakesAnybodyIn(Coordinator):
    """registers any worker, even if the pool is full"""

    def is_planted(self) -> None:
        self.sizing.__class__ = UnlimitedSizing


class ImpatientHealth(Health):
    def drain_worker(self, ctx: Any, worker: WorkerRecord) -> None:
        self.terminate_worker(ctx, worker)


class LetsGoTooSoon(Coordinator):
    """terminates a worker without draining it"""

    def is_planted(self) -> None:
        self.health.__class__ = ImpatientHealth


class SubmitsOnce(Client):
    """never resends a task"""

    def resend(self) -> None:
        pass


class AcceptsTwice(Coordinator):
    """does not deduplicate submissions"""

    def on_submit(self, sender: int, task: messages.Submit) -> None:
        if task.task in self.intake.accepted and task.task not in self.open:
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
