"""The story of a network so slow that no reply arrives within the time for bids."""

from engine.base.duration import NEVER, format_span
from engine.declarations.decorators import one_of
from engine.declarations.stories import Effect, Story, StoryStop, stage
from engine.runtime.stories.change import FaultOrRepair
from scenarios.auction.commentary.stories.followed_task import FollowedTask, TaskStory
from scenarios.auction.protocol import notes
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.queries import cluster, waiting
from scenarios.auction.queries.run import AuctionRun


class LateBids(TaskStory):
    """The shortest `round_trip` (µs) to a contractor exceeds the time for bids, until the `leader` widens that."""

    hears = (notes.Awarded,)

    def __init__(self, sim: AuctionRun, leader: Manager, round_trip: int) -> None:
        super().__init__(sim)
        self.manager = leader.id
        self.name = leader.name
        self.round_trip = round_trip
        self.window = leader.bidding.bid_window
        self._widened_event = 0

    @classmethod
    def at_change(cls, sim: AuctionRun, change: FaultOrRepair) -> Story | None:
        for leader in waiting.leaders(sim) if change.effect is Effect.DELAY else ():
            round_trip = min([waiting.round_trip(sim, leader.id, one.id) for one in cluster.workers(sim)])
            if leader.bidding.bid_window < round_trip < NEVER:
                return cls(sim, leader, round_trip)
        return None

    def open(self, sim: AuctionRun) -> StoryStop:
        trip, window = format_span(self.round_trip), format_span(self.window)
        if sim.params.window:
            text = f"A round trip grew to {trip}, but the parameter window fixes the time for bids at {window}."
            return StoryStop(
                text, f"A round trip grew to {trip}, but window is fixed at {window}.", tone="warn", is_ending=True
            )
        return StoryStop(
            f"A round trip grew to {trip}, but {self.name} allowed only {window} for bids. A later bid does not count.",
            f"A round trip grew to {trip}, but a round closed after {window}.",
        )

    @stage("Watch the late bids", "{name} did not widen the time for bids")
    def wider_window(self, sim: AuctionRun) -> StoryStop | None:
        manager = one_of(Manager, sim, self.manager)
        if manager.bidding.bid_window <= self.round_trip:
            return self._tell_lost_leadership(sim, manager) or self._tell_limit(manager)
        self._widened_event = sim.events
        old, new = format_span(self.window), format_span(manager.bidding.bid_window)
        return StoryStop(
            f"{self.name} widened the time for bids from {old} to {new}, because all replies had come too late.",
            f"{self.name} allowed {new} for bids, because all replies came late.",
        )

    @stage("Wait for an award", "{name} awarded no task")
    def award(self, sim: AuctionRun) -> StoryStop | None:
        award = self.first(notes.Awarded, lambda note: note.agent == self.manager and note.index >= self._widened_event)
        if award is None:
            return self._tell_lost_leadership(sim, one_of(Manager, sim, self.manager))
        self.adopt(FollowedTask(sim, award))
        event = f"{self.name} awarded {self.task}"
        return StoryStop(
            f"{event} to {sim.names[award.data.to]}, because the wider time for bids let the replies arrive.",
            f"{event}, because it waited long enough for bids.",
            award,
        )

    @stage("See what remains", "The rounds did not slow down")
    def slow_rounds(self, sim: AuctionRun) -> StoryStop:
        return StoryStop(
            f"Rounds can keep failing, because each bid holds a slot for {format_span(self.round_trip)}, while other "
            "tasks need bidders.",
            "Rounds can keep failing: a bidder is busy until it hears back.",
            tone="warn",
        )

    def _tell_limit(self, manager: Manager) -> StoryStop | None:
        """Return the ending if the time for bids is too short, although it has reached its limit."""
        window = manager.bidding.bid_window
        if window < manager.leadership.lease(manager.ctx).length:
            return None
        event = f"{self.name} widened the time for bids"
        return StoryStop(
            f"{event} only to {format_span(window)}, because the length of its leadership lease is the limit.",
            f"{self.name} could not wait longer for bids than its leadership lease.",
            tone="warn",
            is_ending=True,
        )

    def _tell_lost_leadership(self, sim: AuctionRun, manager: Manager) -> StoryStop | None:
        """Return the ending if the acks of the voters are too slow for the leadership lease too, and that has ended."""
        ack = min([waiting.round_trip(sim, manager.id, voter) for voter in manager.leadership.voters], default=0)
        lease = manager.leadership.granted_lease.length
        if manager.is_leader or ack < lease:
            return None
        event, trip = f"{self.name} lost its leadership lease", format_span(ack)
        return StoryStop(
            f"{event}, because a heartbeat's ack took {trip}, and the lease lasted only {format_span(lease)}.",
            f"{event}, because an ack took {trip}.",
            tone="warn",
            is_ending=True,
        )
