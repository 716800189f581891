"""Planted bugs in the scheduler and its workers."""

from scenarios.scheduling.protocol import notes
from scenarios.scheduling.protocol.scheduler import Scheduler
from scenarios.scheduling.protocol.worker import Worker
from tests.support.planted import without


class ForgetsTasks(Scheduler):
    """does not store unfinished tasks durably"""

    durable = without(Scheduler, "tasks")


class ReliesOnResults(Scheduler):
    """does not recover a lost result from a heartbeat"""

    def on_heartbeat(self, sender, beat):
        super().on_heartbeat(sender, beat.but(finished=""))


class CountsEveryResult(Scheduler):
    """completes a task again on a duplicate result"""

    def on_result(self, sender, result):
        for record in self.completed.values():
            if record.task.id == result.task:
                self.ctx.note(notes.Completed(result.task, record.number, sender, 0))
        super().on_result(sender, result)


class RequeuesBlockedTasks(Scheduler):
    """treats all tasks as ready when it rebalances"""

    def rebalance(self, worker, cause):
        for record in self.tasks.values():
            record.is_ready = True
        super().rebalance(worker, cause)


class SilentAfterRestart(Worker):
    """sends no heartbeats after a restart"""

    def on_restart(self):
        self.epoch += 1


FAULTY = (ForgetsTasks, ReliesOnResults, CountsEveryResult, RequeuesBlockedTasks, SilentAfterRestart)
