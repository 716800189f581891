"""The invariants notice tasks that are answered without being executed, and lost records."""

import pytest

from scenarios.security.protocol import messages
from scenarios.security.protocol.worker import Worker
from tests.support.planted import Planted, assert_violates

pytestmark = pytest.mark.integration


class AnswersWithoutExecuting(Worker):
    def _decide(self, packet, task):
        return messages.Result(task.nonce)


class DisposesOfRecordWhenRead(Worker):
    def _execute(self, task):
        value = super()._execute(task)
        if task.operation == "read":
            self.dispose(task.record)
        return value


def test_an_answer_needs_an_executed_task():
    assert_violates("true-answers", Planted("security", AnswersWithoutExecuting), until=2)


def test_a_record_stays_until_its_retention_ends():
    assert_violates(
        "records-kept",
        Planted("security", DisposesOfRecordWhenRead),
        "task c-2 write r1\ntask c-2 read r1\ntask c-2 read r1",
        rate=0,
        until=2,
    )
