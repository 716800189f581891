"""The base class of acceptors, learners and proposers."""

from collections.abc import Iterable

from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay
from engine.declarations.messages import Message
from scenarios.paxos.protocol.messages import Truncated
from scenarios.paxos.protocol.params import PaxosParams


class Participant(Agent):
    """An agent that knows the acceptors and where the truncated log starts."""

    display = AgentDisplay(
        formats={
            "agent": "owner leader",
            "time": "submitted_at first_proposed_at late_since unchosen_since",
            "duration": "waited minimum duration",
        }
    )

    def __init__(self, params: PaxosParams) -> None:
        self.params = params
        self.first_slot = 1  # All earlier slots are chosen and truncated.

    @property
    def acceptors(self) -> range:
        """The ids of the acceptors. The set is fixed, so that quorums always intersect."""
        return range(self.params.proposers, self.params.proposers + self.params.acceptors)

    def multicast(self, receivers: Iterable[int], message: Message) -> None:
        for receiver in receivers:
            self.ctx.send(receiver, message)

    def reject_if_truncated(self, sender: int, slot: int) -> bool:
        """If `slot` is truncated, tell the sender where the log starts and return True."""
        if not 0 < slot < self.first_slot:
            return False
        self.ctx.send(sender, Truncated(self.first_slot))
        return True


def entries_from_slot[T](by_slot: dict[int, T], first: int) -> dict[int, T]:
    """Return the entries of `by_slot` from slot `first` on."""
    return {slot: entry for slot, entry in by_slot.items() if slot >= first}
