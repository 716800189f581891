"""The invariants notice the harm of bugs in state transfer, quorums, checkpoints and view changes."""

import pytest
from msgspec.structs import replace

from scenarios.pbft.protocol.replica import Replica
from tests.support.planted import Planted, assert_violates

pytestmark = pytest.mark.integration


class KeepsOwnReplies(Replica):
    def on_state(self, sender, message):
        replies = dict(self.bank.replies)
        super().on_state(sender, message)
        self.bank.replies = replies


class ExecutesWhenPrepared(Replica):
    def check_certificates(self, seq):
        super().check_certificates(seq)
        if seq in self.log and self.log[seq].prepared:
            self.log[seq].committed = True
            self.execute_committed()


class OmitsExecutedBatches(Replica):
    def make_view_change(self):
        change = super().make_view_change()
        return change.but(prepared=tuple(entry for entry in change.prepared if entry.seq > self.last_executed))


class FillsNewViewWithNulls(Replica):
    def new_view_pre_prepares(self, view, decision):
        return super().new_view_pre_prepares(view, replace(decision, batches=((),) * len(decision.batches)))


class TrustsOwnCheckpoint(Replica):
    def take_checkpoint(self, snapshot):
        super().take_checkpoint(snapshot)
        self.mark_stable(snapshot.seq)


@pytest.mark.parametrize(
    ("invariant", "bug", "script"),
    [
        ("replicas-agree", KeepsOwnReplies, "at 370ms partition r3 | *\nat 910ms heal"),
        ("commits-are-final", ExecutesWhenPrepared, ""),
        ("commits-are-final", OmitsExecutedBatches, "at 700ms crash r0"),
        ("commits-are-final", FillsNewViewWithNulls, "at 700ms crash r0"),
        ("checkpoints-are-certified", TrustsOwnCheckpoint, ""),
    ],
)
def test_the_invariant_notices_the_bug(invariant, bug, script):
    assert_violates(invariant, Planted("pbft", bug), script, checkpoint_interval=0 if "crash" in script else 2)
