"""The buffer of updates that wait to be piggybacked on other messages (SWIM §4.1)."""

from functools import cache
from heapq import nsmallest
from math import ceil

from msgspec import Struct

from engine.base.portable_math import ln
from scenarios.membership.protocol.messages import Update

MAX_PIGGYBACKED = 16  # updates per message
RETRANSMIT_MULTIPLIER = 3  # the paper's λ


@cache
def log_scale(members: int) -> int:
    """Return ⌈ln(members + 1)⌉. Retransmissions and suspicion timeouts are multiples of it."""
    return ceil(ln(members + 1))


class Outbox(Struct):
    """The latest update about each member, until it has been sent λ·⌈ln(n + 1)⌉ times."""

    updates: dict[int, Update] = {}
    times_sent: dict[int, int] = {}

    def add(self, update: Update) -> None:
        """Queue `update`, in place of any other about the same member."""
        self.updates[update.member] = update
        self.times_sent[update.member] = 0

    def take(self, members: int) -> tuple[Update, ...]:
        """Return the updates for one message in a group of `members`. Those sent least often go first."""
        times_sent = self.times_sent
        chosen = nsmallest(MAX_PIGGYBACKED, times_sent, key=times_sent.__getitem__)
        updates = tuple([self.updates[member] for member in chosen])
        limit = RETRANSMIT_MULTIPLIER * log_scale(members)
        for member in chosen:
            times_sent[member] += 1
            if times_sent[member] >= limit:
                del times_sent[member], self.updates[member]
        return updates
