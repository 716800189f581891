"""Planted bugs in the nodes and clients."""

from scenarios.quorum.protocol.client import Client
from scenarios.quorum.protocol.node import Node
from tests.support.planted import without


class ForgetsData(Node):
    """keeps its keys only in memory"""

    durable = without(Node, "data")


class KeepsLastArrival(Node):
    """overwrites a key with whichever version arrives last"""

    def store(self, key, versions, source):
        self.data.pop(key, None)
        super().store(key, versions, source)


class PurgesAtOnce(Node):
    """purges tombstones without waiting for the grace period"""

    def can_purge(self, versions):
        return all(version.value is None for version in versions)


class SkipsTombstones(Node):
    """leaves deleted keys out of anti-entropy"""

    def shared_with(self, peer):
        return {key: versions for key, versions in super().shared_with(peer).items() if versions[-1].value is not None}


class SkipsReadRepair(Client):
    """returns a version before a quorum has it"""

    def take_stale_replicas(self, read, versions):
        return []


class NeverTimesOut(Client):
    """waits forever for a quorum"""

    def handle_timeout(self, request):
        pass


FAULTY = (ForgetsData, KeepsLastArrival, PurgesAtOnce, SkipsTombstones, SkipsReadRepair, NeverTimesOut)
