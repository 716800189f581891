"""The two leases: when each expires and who may then act, with the words for it. All times are in µs.

See C. G. Gray and D. R. Cheriton, Leases, SOSP 1989. A holder counts its lease from when it sent the request, and the
grantor from when it received it. So the holder stops first, if both clocks run at the same rate.
"""

from msgspec import Struct

from engine.base.duration import SECOND, brief_duration

REPORTS_PER_LEASE = 3
ROUND_TRIPS_PER_LEASE = REPORTS_PER_LEASE / (REPORTS_PER_LEASE - 1)  # the least for a renewal to arrive in time
OVERDUE_FACTOR = 3  # a contractor may take this many times as long as it promised

MIN_LEADERSHIP_LEASE_US = 2 * SECOND
WINDOWS_PER_LEADERSHIP_LEASE = 2  # the least
HEARTBEATS_PER_LEASE = 4
RENEW_DEADLINE_LEASES = 3  # leadership leases without an ack, after which a leader stops renewing its lease
VOTERS = 3  # of a market: its two managers and the witness
MAJORITY = VOTERS // 2 + 1  # a manager's own vote and any other


class TaskLease(Struct, frozen=True):
    """The right of a contractor to work on a task. `length` is that of a renewal, and `window` the time for a reply."""

    length: int
    window: int

    # The first lease

    def first_margin(self, extension: int = 0) -> int:
        """Return by how much the first lease is longer than a renewal, with the `extension` of a slow network."""
        return self.window + extension

    def first_length(self, extension: int = 0) -> int:
        """Return how long the first lease lasts. The manager counts from the award, and the winner from its bid."""
        return self.length + self.first_margin(extension)

    def describe_first_at_manager(self, extension: int, *, is_sale: bool) -> str:
        """State when a manager ends a lease that it has never renewed."""
        reply = "confirms the purchase" if is_sale else "keeps reporting progress"
        return f"A lease ends {brief_duration(self.first_length(extension))} after the award unless the winner {reply}."

    def describe_first_at_contractor(self, extension: int) -> str:
        """State when a contractor stops if it has had no renewal."""
        length = brief_duration(self.first_length(extension))
        return f"A contractor stops {length} after its bid, unless a renewal extends its lease."

    # Renewals

    @property
    def report_interval(self) -> int:
        """The time between two progress reports, each of which requests a renewal."""
        return self.length // REPORTS_PER_LEASE

    def expiry(self, reported: int) -> int:
        """Return when the contractor's lease ends, if a manager has confirmed the report of the time `reported`."""
        return reported + self.length

    def describe_at_manager(self) -> str:
        """State when a manager ends a lease that it has renewed."""
        return f"A lease ends {brief_duration(self.length)} after the last progress report."

    def describe_unrenewed(self) -> str:
        """State the same for a manager that has not handled the reports."""
        return f"A manager ends a lease that it has not renewed for {brief_duration(self.length)}."

    def describe_at_contractor(self) -> str:
        """State when a contractor stops after a renewal."""
        return f"A contractor stops {brief_duration(self.length)} after its last confirmed progress report."

    # Overdue work

    def is_overdue(self, held_for: int, promised: int, extension: int) -> bool:
        """Return whether a manager refuses to renew a lease of age `held_for`, on work of `promised` time."""
        return held_for > OVERDUE_FACTOR * promised + self.length + extension

    def describe_overdue(self) -> str:
        """State when a manager stops renewing a lease although the reports arrive."""
        return f"A manager stops renewing a lease after {OVERDUE_FACTOR} times the promised time, plus one lease."


class LeadershipLease(Struct, frozen=True):
    """The right of a manager to lead its market for `length` from a heartbeat or a claim that a voter has answered."""

    length: int

    @classmethod
    def for_window(cls, window: int) -> LeadershipLease:
        """Return the lease of a market that waits for `window` for each reply."""
        return cls(max(MIN_LEADERSHIP_LEASE_US, WINDOWS_PER_LEADERSHIP_LEASE * window))

    def extended(self, extension: int) -> LeadershipLease:
        """Return the lease with the `extension` that a slow network needs."""
        return LeadershipLease(self.length + extension) if extension else self

    # At the leader

    @property
    def heartbeat_interval(self) -> int:
        """The time between two heartbeats. It is that of the lease without an extension."""
        return self.length // HEARTBEATS_PER_LEASE

    def expiry(self, sent: int) -> int:
        """Return when the lease ends, if a voter has answered the heartbeat or the claim of the time `sent`."""
        return sent + self.length

    def start(self, expiry: int) -> int:
        """Return when the heartbeat or the claim was sent whose lease ends at `expiry`."""
        return expiry - self.length

    def describe(self) -> str:
        """State what the lease allows."""
        length = brief_duration(self.length)
        return f"A manager leads for {length} from each heartbeat that its standby or the witness acks."

    @property
    def renew_deadline(self) -> int:
        """The time without an ack after which a leader stops renewing its lease."""
        return RENEW_DEADLINE_LEASES * self.length

    def describe_renew_deadline(self) -> str:
        """State when a leader stops sending heartbeats."""
        deadline = brief_duration(self.renew_deadline)
        return f"Heartbeats prevent an election, so a leader stops renewing its lease after {deadline} without an ack."

    # At a voter

    @property
    def silence_before_vote(self) -> int:
        """The time without a heartbeat after which a voter may elect another manager."""
        return self.length

    def describe_vote(self) -> str:
        """State when the witness votes."""
        silence = brief_duration(self.silence_before_vote)
        return f"The witness votes for a standby only after {silence} without a heartbeat."

    def describe_takeover(self) -> str:
        """State when a standby may lead."""
        return (
            f"A standby can take over after {brief_duration(self.silence_before_vote)} without a heartbeat, with the "
            "vote of the witness or the other manager."
        )
