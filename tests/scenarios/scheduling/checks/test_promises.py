"""The invariants notice tasks that are done without running, or never admitted."""

import pytest

from scenarios.scheduling.protocol.messages import SCHEDULER, Result
from scenarios.scheduling.protocol.scheduler import Scheduler
from scenarios.scheduling.protocol.worker import Worker
from tests.support.planted import Planted, assert_violates

pytestmark = pytest.mark.integration


class ReportsResultAtStart(Worker):
    def start_task(self):
        super().start_task()
        self.ctx.send(SCHEDULER, Result(self.task.id))


class AdmitsNothing(Scheduler):
    def admit(self):
        pass


def test_a_result_needs_a_finished_task():
    assert_violates("done-by-a-worker", Planted("scheduling", ReportsResultAtStart), until=2)


def test_tasks_that_are_never_admitted_are_pending():
    assert_violates("all-tasks-done", Planted("scheduling", AdmitsNothing), until=20)
