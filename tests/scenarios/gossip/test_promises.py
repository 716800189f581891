"""`newest-version-wins` notices an update that an older version overwrites."""

import pytest

from scenarios.gossip.protocol.gossiper import Gossiper
from tests.support.planted import Planted, assert_violates

pytestmark = pytest.mark.integration


class AcceptsAnyVersion(Gossiper):
    def merge_entries(self, sender, message):
        for entry in message.entries:
            self.accept_entry(entry)
        return super().merge_entries(sender, message)


def test_an_older_version_must_not_replace_a_newer_one():
    assert_violates(
        "newest-version-wins",
        Planted("gossip", AcceptsAnyVersion),
        'rumour a-01 "tea at four"\nat 10s update a-01 f1 "tea at five"',
        rumours=0,
        until=20,
    )
