"""Planted bugs in the generals' protocol. The last three show only with `algorithm=sm`."""

from collections.abc import Iterator, Sequence

from scenarios.generals.protocol.general import General
from scenarios.generals.protocol.messages import Order, OrderMessage, Path


class StopsEarly(General):
    """decides after m rounds instead of m + 1"""

    def decide_order(self, rounds: int) -> Order:
        return super().decide_order(rounds - 1)


class IgnoresOwnValue(General):
    """leaves the order that it received out of the vote"""

    def votes_for_path(self, path: Path, rounds: int) -> list[Order | None]:
        votes = super().votes_for_path(path, rounds)
        return votes[1:] or votes


class RequiresUnanimity(General):
    """attacks only if the vote is unanimous"""

    def majority_order(self, votes: Sequence[Order | None]) -> Order:
        return "retreat" if "retreat" in votes else "attack"


class SkipsMissingOrders(General):
    """skips a missing order instead of using the default"""

    def received_order(self, path: Path) -> Order | None:
        return super().received_order(path) if path in self.campaign.received else None

    def majority_order(self, votes: Sequence[Order | None]) -> Order:
        cast = [vote for vote in votes if vote]
        return max(cast, key=cast.count, default="retreat")


class NoTimerAfterRestart(General):
    """does not restart the round timer after a crash"""

    def on_restart(self) -> None:
        pass


class AcceptsLateOrders(General):
    """accepts an order in any round, however few signatures it has"""

    def is_late(self, message: OrderMessage) -> bool:
        return False


class TrustsSignatures(General):
    """does not verify signatures"""

    def is_forged(self, message: OrderMessage) -> bool:
        return False


class DoesNotRelayRetreat(General):
    """does not relay a retreat, because that is the default"""

    def new_orders(self, ended: int) -> Iterator[OrderMessage]:
        return (message for message in super().new_orders(ended) if not ended or message.order == "attack")


FAULTY = (
    StopsEarly,
    IgnoresOwnValue,
    RequiresUnanimity,
    SkipsMissingOrders,
    NoTimerAfterRestart,
    AcceptsLateOrders,
    TrustsSignatures,
    DoesNotRelayRetreat,
)
