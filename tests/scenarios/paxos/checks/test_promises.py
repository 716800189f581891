"""`no-value-dropped` notices a value that is given up, after which no request is pending."""

import pytest

from scenarios.paxos.protocol.proposer import Proposer
from tests.support.planted import Planted, assert_violates

pytestmark = pytest.mark.integration


class DropsValuesWhenPreempted(Proposer):
    def yield_to_rival(self, rival):
        self.waiting.clear()
        super().yield_to_rival(rival)


def test_a_preempted_value_must_be_proposed_again():
    assert_violates("no-value-dropped", Planted("paxos", DropsValuesWhenPreempted), until=3)
