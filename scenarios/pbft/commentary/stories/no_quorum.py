"""Too few replicas run, or closed links leave no quorum among them."""

from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.declarations.stories import StoryStop, stage, violation_stop
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.common.silence import can_exchange
from scenarios.pbft.commentary.stories import group
from scenarios.pbft.commentary.stories.group import RequestId
from scenarios.pbft.commentary.stories.subject import RequestStory
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol import notes
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftRun

MAX_VOTE_TIMEOUTS = 3  # a replica that has received the request votes within two


class NoQuorum(RequestStory):
    """A request cannot collect its votes, and neither can a view change."""

    view_change_stages = ("fail_view_change",)

    def __init__(self, sim: PbftRun, request: RequestId | None) -> None:
        super().__init__(sim, request)
        self.voting = waiting.sending_replicas(sim), waiting.count_reachable(sim)

    @classmethod
    def at_change(cls, sim: PbftRun, change: FaultOrRepair) -> NoQuorum | None:
        """Begin if no quorum is left. A change that leaves the shortage as it was does not start the story again."""
        if waiting.count_reachable(sim) >= sim.params.quorum:
            return None
        previous = change.previous if isinstance(change.previous, RequestStory) else None
        kind = TooFewReplicas if len(waiting.sending_replicas(sim)) < sim.params.quorum else Split
        story = kind(sim, previous.open_request(sim) if previous else None)
        if isinstance(previous, NoQuorum) and (previous.voting, previous.request) == (story.voting, story.request):
            return None if previous.is_over else previous
        return story

    def open(self, sim: PbftRun) -> StoryStop:
        shortage = f"{self.describe_shortage(sim).capitalize()}, but a quorum is {sim.params.quorum}."
        is_ending = not (waiting.sending_replicas(sim) and group.running_clients(sim))
        return group.after_cause(self.change, shortage)._replace(tone="warn", is_ending=is_ending)

    def describe_shortage(self, sim: PbftRun) -> str:
        """Return a clause on why no replica could get more votes."""
        raise NotImplementedError

    @stage("Follow a request", "No request was held up")
    def count_votes(self, sim: PbftRun) -> StoryStop | None:
        if self.open_request(sim) is None:
            clients = group.running_clients(sim)
            nearby = [one for one in clients if can_exchange(sim, one.id, self.primary)]
            self.choose_request(sim, group.oldest_request(nearby or clients))
        if self.request is None or group.is_moving(sim, self.request):
            return None
        return self._describe_progress(sim, self.request)

    def _describe_progress(self, sim: PbftRun, request: RequestId) -> StoryStop:
        name = request.describe(sim).capitalize()
        running = [one for one in cluster.replicas(sim) if sim.is_up(one.id)]
        if any(one.bank.last_timestamp(request.client) >= request.timestamp for one in running):
            return StoryStop(f"{name} was executed, but got too few replies.")
        slots = [(one, slot) for one in running if (slot := group.slot_of(one, request))]
        if not slots:
            brief = f"{name} got no pre-prepare from the primary."
            return StoryStop(f"{brief} Without one, no replica can vote for it.", brief)
        best = max(slots, key=lambda pair: (pair[1].prepared, len(waiting.counted_voters(*pair))))
        if votes := group.describe_votes(*best):
            text = f"{name} got only {votes}, because {self.describe_shortage(sim)}."
            return StoryStop(text, f"A request could not commit: it got only {votes}.")
        brief = f"{name} waited for an earlier sequence number."
        return StoryStop(f"{brief} A replica executes requests in order.", brief)

    @stage("Wait for the timers", "No replica asked for a new view")
    def fail_view_change(self, sim: PbftRun) -> StoryStop | None:
        if self.new_view and waiting.is_unheard(sim, self.new_view.agent):
            return _describe_unheard_view(sim, self.new_view)
        if self.open_request(sim) is None:  # it had its votes before the fault
            self.choose_request(sim, group.oldest_request(group.running_clients(sim)))
        if self.request is None:
            return None
        if sim.now - one_of(Client, sim, self.request.client).sent_at > MAX_VOTE_TIMEOUTS * sim.params.timeout_us:
            return _describe_failure(sim) if sim.now - self.start > sim.params.timeout_us else None
        running = [one for one in cluster.replicas(sim) if sim.is_up(one.id)]
        if not waiting.changing_replicas(sim) or any(map(waiting.view_change_timer, running)):
            return None
        if waiting.is_in_flight(sim, lambda message: isinstance(message, m.ViewChange)):
            return None
        return _describe_failure(sim)


class TooFewReplicas(NoQuorum):
    """The replicas that have neither stopped nor fallen silent are no quorum."""

    title = "Too few replicas"

    def describe_shortage(self, sim: PbftRun) -> str:
        count = len(waiting.sending_replicas(sim))
        return f"only {count} of {sim.params.replicas} replicas could vote" if count else "no replica could vote"


class Split(NoQuorum):
    """Enough replicas run, but too few of them can exchange votes."""

    title = "No quorum is connected"

    def describe_shortage(self, sim: PbftRun) -> str:
        most = plural(waiting.count_reachable(sim), "replica")
        return f"no side had more than {most}" if _has_sides(sim) else f"at most {most} could exchange votes"


def _describe_failure(sim: PbftRun) -> StoryStop:
    brief = "A view change could not help, because it needs a quorum too."
    text = f"{brief} PBFT stops rather than let logs differ."
    return violation_stop(sim) or StoryStop(text, brief, tone="warn")


def _describe_unheard_view(sim: PbftRun, start: Noted[notes.NewView]) -> StoryStop:
    heir, view, votes = sim.names[start.agent], start.data.view, sim.params.quorums.view_change
    return StoryStop(
        f"{votes} votes made {heir} the primary of view {view}, but no backup could hear its NEW-VIEW, so none joined.",
        f"{heir} won view {view}, but no backup could hear its NEW-VIEW.",
        start,
        tone="warn",
    )


def _has_sides(sim: PbftRun) -> bool:
    """Return whether a partition separates two running replicas in both directions."""
    senders, blocks = waiting.sending_replicas(sim), sim.network.blocks
    return any(blocks(one, other) and blocks(other, one) for one in senders for other in senders)
