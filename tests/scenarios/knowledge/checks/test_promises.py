"""The invariants notice statements that are replicated, but have no effect on the facts."""

import pytest

from scenarios.knowledge.protocol.peer import Peer
from tests.support.planted import Planted, assert_violates

pytestmark = pytest.mark.integration


class IgnoresRetractions(Peer):
    def reason(self, statements):
        return super().reason([statement for statement in statements if not statement.is_retraction])


class IgnoresStatementsOfOthers(Peer):
    def reason(self, statements):
        return super().reason([statement for statement in statements if statement.source == self.id])


def test_a_retraction_must_remove_its_fact():
    assert_violates(
        "statements-take-effect",
        Planted("knowledge", IgnoresRetractions),
        "assert a1 rex type dog\nat 1s retract a1 rex type dog",
        rate=0,
        until=2,
    )


def test_equal_statements_must_give_equal_facts():
    assert_violates(
        "replicas-converge", Planted("knowledge", IgnoresStatementsOfOthers), "assert a1 rex type dog", rate=0
    )
