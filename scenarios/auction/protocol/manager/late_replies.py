"""Decides when a timeout grows, and when it shrinks again.

A slow network differs from a passing delay, such as an agent that was frozen and answers all its messages at once.
"""

from msgspec import Struct

FAST_REPLY_DIVISOR = 4  # a reply is fast within the timeout divided by this, so it also fits half the timeout twice


def shortened_timeout(timeout: int, round_trip: int, minimum: int) -> int:
    """Return half of `timeout`, but at least `minimum`, after a fast reply. Otherwise return `timeout`. All are µs."""
    is_fast = FAST_REPLY_DIVISOR * round_trip <= timeout
    return max(timeout // 2, min(timeout, minimum)) if is_fast else timeout


class LateReplies(Struct):
    """Counts consecutive round trips whose replies were late. Requests that overlap in time count once."""

    limit: int  # the count at which the network is slow
    count: int = 0
    last_counted: int = 0  # when the last counted reply arrived, in µs of the requester's clock

    def record(self, sent: int, now: int) -> bool:
        """Record a late reply to a request of the time `sent`. At the limit, return True and start again."""
        if not self.count or sent >= self.last_counted:
            self.count += 1
            self.last_counted = now
        if self.count < self.limit:
            return False
        self.reset()
        return True

    def reset(self) -> None:
        """Start again, because a reply was in time."""
        self.count = 0
