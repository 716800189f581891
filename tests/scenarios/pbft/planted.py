"""Common mistakes in PBFT implementations, for `hunt` to find."""

from typing import Any

from msgspec.structs import replace

from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.protocol.new_view import NewViewDecision
from scenarios.pbft.protocol.replica import Replica
from tests.support.planted import without


class SmallQuorum(Replica):
    """f+1 commits are enough"""

    def is_planted(self) -> None:
        small = self.params.f + 1
        self._quorums = replace(self._quorums, prepare=small, commit=small, checkpoint=small, view_change=small)


class VolatileLog(Replica):
    """the log is not written to disk"""

    durable = without(Replica, "log", "highest_seen")


class VolatileLastExecuted(Replica):
    """the last executed sequence number is not written to disk"""

    durable = without(Replica, "last_executed", "head", "chain")


class VolatileServiceState(Replica):
    """the accounts and the last replies are not written to disk"""

    durable = without(Replica, "bank")


class SkipsBatchValidation(Replica):
    """a backup does not validate the requests in a pre-prepare"""

    def has_valid_batch(self, message: m.PrePrepare) -> bool:
        return True


class AcceptsTwice(Replica):
    """a second pre-prepare for the same sequence number replaces the first"""

    def has_accepted(self, message: m.PrePrepare) -> bool:
        return False


class OmitsPreparedSet(Replica):
    """a view-change omits the set P"""

    def with_authentication(self, message: Any, readers: Any = ()) -> Any:
        if isinstance(message, m.ViewChange) and not message.auth:
            message = message.but(prepared=())
        return super().with_authentication(message, readers)


class NeverRetries(Replica):
    """a replica never asks for lost messages"""

    def retry(self) -> None:
        pass


class TrustsAnyState(Replica):
    """a replica installs a state that only one other replica has reported"""

    def on_state(self, sender: int, message: m.State) -> None:
        self.fetch_target = (message.snapshot.seq, message.snapshot.digest())
        super().on_state(sender, message)


class MixesVotes(Replica):
    """votes for different requests are counted together"""

    def log_prepare(self, message: m.Prepare) -> None:
        slot = self.slot(message.seq)
        super().log_prepare(message.but(digest=slot.digest or message.digest))

    def on_commit(self, sender: int, message: m.Commit) -> None:
        slot = self.slot(message.seq)
        super().on_commit(sender, message.but(digest=slot.digest or message.digest))


class EmptyNewView(Replica):
    """a new view carries over no prepared requests"""

    def new_view_pre_prepares(self, view: int, decision: NewViewDecision) -> tuple[m.PrePrepare, ...]:
        return ()


class VolatileView(Replica):
    """a restarted replica returns to view 0"""

    durable = without(
        Replica, "view", "view_pending", "new_view", "own_view_change", "view_changes", "view_change_attempts"
    )


class TrustsFirstReply(Client):
    """a client accepts the first reply"""

    def on_message(self, sender: int, message: Any) -> None:
        pending = self.pending
        if isinstance(message, m.Reply) and self.is_authentic(message) and pending is not None:
            if message.timestamp == pending.timestamp:
                self.accept_result(message.result)
        else:
            super().on_message(sender, message)


FAULTY = (
    SmallQuorum,
    VolatileLog,
    VolatileLastExecuted,
    VolatileServiceState,
    SkipsBatchValidation,
    AcceptsTwice,
    OmitsPreparedSet,
    NeverRetries,
    TrustsAnyState,
    MixesVotes,
    EmptyNewView,
    VolatileView,
    TrustsFirstReply,
)
HARD = (TrustsAnyState,)
