"""A proposer's timeout, which grows on a network that is slower than the parameter `latency`.

A proposer waits ten times `latency` for a quorum. If promises keep arriving later, it waits three measured round trips.
A prompt quorum of promises, or a promptly chosen value, restores the timeout.
"""

from msgspec import Struct, field

TIMEOUT_ROUND_TRIPS = 3
MAX_PENDING_BALLOTS = 256


class AdaptiveTimeout(Struct):
    """The time that a proposer waits for a quorum, based on how long its prepare requests take.

    Silence does not lengthen the timeout, because it usually means a crash or a partition. Late promises do. Durations
    are in µs, and times are readings of the proposer's monotonic clock.
    """

    minimum: int
    duration: int
    pending: dict[int, tuple[int, set[int]]] = field(default_factory=dict)  # by round: its start, and who has promised
    late_since: int | None = None  # when the first of the consecutive late quorums arrived
    unchosen_since: dict[int, int] = field(default_factory=dict)  # by the number of an own value

    def record_prepare(self, round: int, now: int) -> None:
        self.pending[round] = now, set()
        if len(self.pending) > MAX_PENDING_BALLOTS:
            del self.pending[next(iter(self.pending))]

    def record_promise(self, round: int, acceptor: int, quorum: int, now: int) -> None:
        """Count a promise, even for an abandoned ballot, and adapt the timeout once the ballot has `quorum` of them."""
        if round not in self.pending:
            return
        started_at, acceptors = self.pending[round]
        acceptors.add(acceptor)
        if len(acceptors) < quorum:
            return
        self.pending = {later: entry for later, entry in self.pending.items() if later > round}
        round_trip = now - started_at
        if round_trip < self.minimum:
            self.duration = self.minimum
            self.late_since = None
        elif self.late_since is None:
            self.late_since = now  # One pause, such as a freeze, delays all earlier ballots. Wait for a later one.
        elif started_at >= self.late_since:
            self.duration = TIMEOUT_ROUND_TRIPS * round_trip

    def record_submission(self, number: int, now: int) -> None:
        self.unchosen_since[number] = now

    def record_choice(self, number: int, now: int) -> None:
        """Restore a lengthened timeout if the own value with this number was chosen within the minimum.

        A stable leader and a fast ballot need no promises, so `record_promise` alone would never restore it.
        """
        submitted_at = self.unchosen_since.pop(number, None)  # None for a value from before a restart
        if submitted_at is not None and now - submitted_at < self.minimum < self.duration:
            self.duration = self.minimum
            self.late_since = None
