"""The invariants notice early acks, duplicated results and dropped commands."""

import pytest

from scenarios.streams.protocol.broker import Broker
from scenarios.streams.protocol.orchestrator import Orchestrator
from tests.scenarios.streams.planted import AcksBeforeReplicating
from tests.support.planted import Planted, assert_violates

pytestmark = pytest.mark.integration


class AppendsRetriedResults(Broker):
    def on_produce(self, producer, request):
        if leader := self.leaders.get(request.partition):
            leader.produce(self.ctx, producer, request, is_idempotent=producer == self._config.orchestrator)


class DropsQueueAfterElection(Orchestrator):
    def on_metadata(self, broker, metadata):
        if self.metadata.version:
            self.producer.queues.clear()
        super().on_metadata(broker, metadata)


@pytest.mark.parametrize(
    ("invariant", "bug", "script"),
    [
        ("replicated-before-ack", AcksBeforeReplicating, "at 1s partition b-1 | b-2"),
        ("results-appended-once", AppendsRetriedResults, "at 1s duplicate 50%"),
        ("all-commands-answered", DropsQueueAfterElection, "at 1s crash b-1"),
    ],
)
def test_the_invariant_notices_the_bug(invariant, bug, script):
    assert_violates(invariant, Planted("streams", bug), script)
