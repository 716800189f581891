"""The invariants notice incomplete orders, wrong results and requests that are no longer retried."""

import pytest

from scenarios.messaging.protocol import messages
from scenarios.messaging.protocol.endpoint import Endpoint
from scenarios.messaging.protocol.pipeline import Aggregator
from tests.support.planted import Planted, assert_violates

pytestmark = pytest.mark.integration


class ForwardsFirstLine(Aggregator):
    def forward(self, message):
        super().forward(message.but(parts=1))


class ReportsTaskWithoutRunning(Endpoint):
    def on_task(self, sender, task):
        self.ctx.send(sender, messages.Done(task.id))


class AnswersDuplicatesAfresh(Endpoint):
    def record_and_deduplicate(self, message):
        super().record_and_deduplicate(message)
        return True


class ForgetsRetryOfRequest(Endpoint):
    def retransmit(self, to, id):
        del self.unacked[to, id]


def test_an_order_needs_all_its_lines():
    assert_violates("correct-results", Planted("messaging", ForwardsFirstLine), steps=True, rate=1, until=5)


def test_a_task_must_run_before_it_is_done():
    assert_violates("correct-results", Planted("messaging", ReportsTaskWithoutRunning), pattern="queue")


def test_a_duplicate_request_gets_the_stored_response():
    assert_violates(
        "correct-responses", Planted("messaging", AnswersDuplicatesAfresh), "duplicate 100%", pattern="request"
    )


def test_an_unanswered_request_must_be_retried():
    assert_violates(
        "requests-answered", Planted("messaging", ForgetsRetryOfRequest), "loss 30%", pattern="request", rate=1
    )
