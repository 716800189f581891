"""Planted bugs in the messaging protocols."""

from scenarios.messaging.protocol import messages
from scenarios.messaging.protocol.broker import Broker
from scenarios.messaging.protocol.endpoint import Endpoint
from tests.support.planted import without


class VolatileReceivedIds(Endpoint):
    """does not store the received ids durably"""

    durable = without(Endpoint, "received")


class VolatileUnacked(Endpoint):
    """does not store unacked messages durably"""

    durable = without(Endpoint, "unacked")


class VolatileSequenceNumber(Endpoint):
    """numbers its messages from 1 again after a restart"""

    durable = without(Endpoint, "last_number")


class FailsOnDuplicateAck(Endpoint):
    """raises on a second ack for a message"""

    def on_receipt(self, sender: int, receipt: messages.Receipt) -> None:
        assert (sender, receipt.id) in self.unacked
        super().on_receipt(sender, receipt)


class NeverRequeues(Broker):
    """drops a task after its visibility timeout"""

    def requeue(self, id: messages.Id) -> None:
        del self.assigned[id]


FAULTY = (VolatileReceivedIds, VolatileUnacked, VolatileSequenceNumber, FailsOnDuplicateAck, NeverRequeues)
