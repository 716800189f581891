"""The invariants notice lost writes and siblings, which the register checkers cannot see."""

import pytest

from scenarios.quorum.protocol.client import Client
from scenarios.quorum.protocol.node import Node
from tests.support.planted import Planted, assert_violates

SIBLINGS = "put c1 k1 milk\nput c2 k1 tea\nat 1s get c3 k1"


class KeepsOnlyLatestSibling(Node):
    def store(self, key, versions, source):
        super().store(key, versions, source)
        self.data[key] = self.data[key][-1:]


class AcksHandoffWithoutStoring(Node):
    def on_handoff(self, sender, handoff):
        super().on_handoff(sender, handoff)
        self.data.clear()


class ReturnsOnlyLatestSibling(Client):
    def _finish(self, operation, versions):
        super()._finish(operation, versions[-1:])


class SkipsRepair(Client):
    def take_stale_replicas(self, read, versions):
        return []


def test_a_dropped_sibling_is_a_lost_write():
    assert_violates("no-lost-writes", Planted("quorum", KeepsOnlyLatestSibling), SIBLINGS, rate=0)


def test_a_hint_that_its_replica_does_not_store_is_a_lost_write():
    script = "partition n3 | n1,n2,n4\npartition c1 | n1,n2,n4\nput c1 k1 milk\nat 3s heal"
    bug = Planted("quorum", AcksHandoffWithoutStoring)
    assert_violates("no-lost-writes", bug, script, rate=0, sloppy=True, n=1, r=1, w=1, anti_entropy=0, nodes=4)


def test_a_get_must_return_every_acknowledged_sibling():
    assert_violates("quorums-overlap", Planted("quorum", ReturnsOnlyLatestSibling), SIBLINGS, rate=0)


@pytest.mark.integration
def test_a_get_must_wait_for_its_repair():
    script = "put c1 k1 milk\nat 80ms partition c1 > n1,n2\nat 300ms crash n1\nat 300ms get c2 k1"
    assert_violates("quorums-overlap", Planted("quorum", SkipsRepair), script, rate=0, anti_entropy=0)
