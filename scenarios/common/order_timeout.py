"""The timeout for a worker that sends heartbeats, but confirms no order because it receives nothing.

The master of Apache Mesos also needs a round trip: it marks an agent as unreachable after `max_agent_ping_timeouts`
unanswered pings.
"""

from msgspec import Struct

TOLERATED_SENDS = 4  # an order is overdue after the time for its first copy and three resends


class OrderTimeout(Struct):
    """Counts the heartbeat intervals in which a live worker lacks its latest order, and confirms no earlier one.

    A slow link looks the same at first. So the timeout doubles when an overdue order turns out to have arrived, and is
    reset when an order is confirmed promptly.
    """

    confirmed: int = 0  # the highest serial number that the worker has reported
    waited: int = 0  # intervals since `confirmed` last grew
    behind: int = 0  # intervals since the worker last had its latest order
    backoff: int = 1  # multiplies the timeout
    is_overdue: bool = False

    def count_interval(self, latest: int, resend_after: int) -> bool:
        """Count an interval in which the worker has reported. Return whether that has made its order overdue.

        `latest` is the serial number of that order, and `resend_after` the intervals between its copies.
        """
        if self.is_overdue or self.confirmed >= latest:
            return False
        self.waited += 1
        self.behind += 1
        self.is_overdue = self.waited > TOLERATED_SENDS * resend_after * self.backoff
        return self.is_overdue

    def confirm(self, serial: int, latest: int, resend_after: int) -> None:
        """Record that the worker reports the order `serial`. The other arguments are as in `count_interval`."""
        if serial <= self.confirmed:
            return
        if serial >= latest:
            if self.behind <= resend_after:
                self.backoff = 1
            self.behind = 0
        elif self.is_overdue:
            self.backoff *= 2
        self.confirmed = serial
        self.waited = 0
        self.is_overdue = False
