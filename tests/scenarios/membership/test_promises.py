"""The views have not converged while a member lacks another member's latest advertisement."""

import pytest

from scenarios.membership.protocol.member import Member
from tests.support.planted import Planted, assert_violates

pytestmark = pytest.mark.integration


class AnnouncesOldServices(Member):
    def advertise(self, services):
        self.announce()
        self.services = services


def test_a_new_service_must_reach_every_view():
    assert_violates("views-converge", Planted("membership", AnnouncesOldServices), "at 1s advertise m1 queue")
