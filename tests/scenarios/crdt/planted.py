"""Planted bugs in the three kinds of replica, for `hunt` to find."""

from scenarios.crdt.protocol.replica import DeltaReplica, OperationReplica, Replica
from tests.support.planted import without


class VolatileClock(Replica):
    """a restart resets the vector clock"""

    durable = without(Replica, "clock")


class AssumesDelivery(Replica):
    """a state counts as acknowledged as soon as it is sent"""

    def synchronize(self):
        super().synchronize()
        self.acknowledged = {neighbour: dict(self.clock) for neighbour in self.ctx.neighbours}


class SendsLatestDelta(DeltaReplica):
    """a message has only the latest delta, not all unacknowledged ones"""

    def pack(self, changes):
        return super().pack(changes[-1:])


class TrustsEmptyBuffer(DeltaReplica):
    """a restarted replica sends deltas although it has lost its buffer"""

    def on_restart(self):
        self.on_start()


class DeliversInFifoOrder(OperationReplica):
    """an operation waits only for earlier ones from its own origin"""

    def is_ready(self, stamped):
        return stamped.clock[stamped.origin] == self.clock.get(stamped.origin, 0) + 1


FAULTY = (VolatileClock, AssumesDelivery, SendsLatestDelta, TrustsEmptyBuffer, DeliversInFifoOrder)
