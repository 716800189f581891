"""`correct-value` notices an update that all replicas have lost, so that they still converge."""

import pytest

from scenarios.crdt.protocol import notes
from scenarios.crdt.protocol.replica import Replica
from tests.support.planted import Planted, assert_violates


class CountsUpdateWithoutApplying(Replica):
    def update(self, request):
        operation = self.payload.prepare(request, self.id, self.ctx.now)
        self.clock.tick(self.id)
        self.ctx.note(notes.Updated(request, operation, self.value))


@pytest.mark.parametrize(
    ("data_type", "update"),
    [
        ("pn-counter", "add r1 3"),
        ("2p-set", "add r1 milk"),
        ("or-set", "add r1 milk"),
        ("lww-register", "set r1 blue"),
        ("mv-register", "set r1 blue"),
        ("rga", "insert r1 0 hello"),
    ],
)
def test_an_update_must_change_the_value(data_type, update):
    bug = Planted("crdt", CountsUpdateWithoutApplying)
    assert_violates("correct-value", bug, update, type=data_type, rate=0, until=1)
