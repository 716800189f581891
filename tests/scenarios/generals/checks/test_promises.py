"""`orders-arrive` notices a dropped order, which would otherwise count as a fault of the network."""

import pytest

from scenarios.generals.protocol.general import General
from tests.support.planted import Planted, assert_violates

pytestmark = pytest.mark.integration


class RejectsRelayedOrders(General):
    def is_late(self, message):
        return len(message.path) > 1


def test_an_order_that_arrives_in_time_must_be_accepted():
    assert_violates("orders-arrive", Planted("generals", RejectsRelayedOrders))
