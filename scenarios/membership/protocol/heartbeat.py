"""Failure detection by heartbeats, with a fixed timeout or with φ accrual (N. Hayashibara et al., SRDS 2004).

Heartbeats are checked once per period. With more than 100 members, they go to five successors on a ring unless
`monitors` is set, and updates also go to three random members.
"""

from itertools import islice

from engine.protocols.detectors import Detector, PhiAccrualDetector, TimeoutDetector
from scenarios.membership.protocol.member import Member
from scenarios.membership.protocol.messages import Gossip, Heartbeat
from scenarios.membership.protocol.params import MembershipParams

GOSSIP_FANOUT = 3
PHI_WINDOW = 32  # heartbeat intervals
MIN_DEVIATION_DIVISOR = 5  # φ assumes a standard deviation of at least this fraction of the period
SUCCESSORS, PREDECESSORS = 1, -1


class HeartbeatMember(Member):
    """A member that sends heartbeats to its successors on a ring of all members, and monitors its predecessors.

    If `monitors` covers the whole ring, this is all-to-all heartbeating.
    """

    def __init__(self, params: MembershipParams) -> None:
        super().__init__(params)
        self._detectors: dict[int, Detector] = {}

    def join(self) -> None:
        """Also greet the predecessors, which must know this member before they send it heartbeats."""
        super().join()
        for member in self.ring_neighbours(PREDECESSORS):
            self.ctx.send(member, Gossip((self.view[self.id],), self.view.checksum))

    def detect(self) -> int:
        self.check_predecessors()
        self.send_heartbeats()
        return self._period

    def ring_neighbours(self, direction: int) -> list[int]:
        """Return the next `monitors` members in `direction`.

        Dead members keep their places, so that members with different views agree on who monitors whom. If all are
        dead, the nearest live member is added, so that every member has a monitor.
        """
        view = self.view
        ring = view.ring_from(self.id, direction)
        neighbours = list(islice(ring, self._params.monitors_among(view.size)))
        if all(map(view.is_dead, neighbours)):
            neighbours += islice((member for member in ring if not view.is_dead(member)), 1)
        return neighbours

    def check_predecessors(self) -> None:
        """Accuse each monitored member whose heartbeat is overdue."""
        now, view = self.ctx.steady, self.view
        self._detectors = {
            member: self._detectors.get(member) or self._new_detector(now)
            for member in self.ring_neighbours(PREDECESSORS)
            if not view.is_dead(member)
        }
        for member, detector in self._detectors.items():
            if detector.suspects(now) and view[member].status == "alive":
                self.accuse(view[member], "heartbeat")

    def _new_detector(self, now: int) -> Detector:
        if self._params.detector == "heartbeat":
            return TimeoutDetector(self._params.timeout * self._period, now)
        return PhiAccrualDetector(
            self._period,
            now,
            threshold=self._params.phi,
            window=PHI_WINDOW,
            least_deviation=self._period // MIN_DEVIATION_DIVISOR,
        )

    def send_heartbeats(self) -> None:
        """Send the heartbeats. Updates also go to random members, because they travel slowly along the ring."""
        view = self.view
        updates = self.outbox.take(view.size) if self.outbox.updates else ()
        monitors = self.ring_neighbours(SUCCESSORS)
        heartbeat = Heartbeat(updates, view.checksum)
        for monitor in monitors:
            self.ctx.send(monitor, heartbeat)
        if updates and len(monitors) < view.size - 1:
            for member in view.sample_live(self.rng, GOSSIP_FANOUT, self.id):
                self.ctx.send(member, Gossip(updates, view.checksum))

    def on_heartbeat(self, sender: int, heartbeat: Heartbeat) -> None:
        self.receive(sender, heartbeat)
        if detector := self._detectors.get(sender):
            detector.heartbeat(self.ctx.steady)
        record = self.view.changes.get(sender)
        if record is not None and record.status != "alive":  # only the sender can refute this
            self.ctx.send(sender, Gossip((record,), self.view.checksum))
