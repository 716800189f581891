"""Too few replicas run, or closed links leave no quorum among them."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.declarations.decorators import one_of
from engine.declarations.stories import StoryStop, fitting_brief, fitting_text, stage
from engine.runtime.stories.change import FaultOrRepair
from scenarios.common.silence import can_exchange
from scenarios.pbft.commentary.stories import group
from scenarios.pbft.commentary.stories.group import RequestId
from scenarios.pbft.commentary.stories.subject import Figure, RequestStory
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftRun

VOTE_STOP = 3
MAX_VOTE_TIMEOUTS = 3  # a replica that has received the request votes within two


class NoQuorum(RequestStory):
    """A request cannot collect its votes, and neither can a view change. The ending stays until the next change."""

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

    def figure(self, stop: int) -> Figure:
        return Figure.PHASES if stop < VOTE_STOP else Figure.VIEW_CHANGE

    def lasts(self, sim: PbftRun) -> bool:
        return True

    def describe_shortage(self, sim: PbftRun) -> str:
        """Say in a few words why no replica can have more votes."""
        raise NotImplementedError

    @stage("Follow a request", "No request was held up")
    def count_votes(self, sim: PbftRun) -> StoryStop | None:
        if self.open_request(sim) is None:
            clients = group.running_clients(sim)
            nearby = [one for one in clients if can_exchange(sim, one.id, self.primary)]
            self.choose_request(sim, group.oldest_request(nearby or clients))
        if self.request is None or group.is_moving(sim, self.request):
            return None
        stuck = f"{self.request.describe(sim).capitalize()} {self._describe_progress(sim, self.request)}."
        rule = f"A replica executes a request only after {sim.params.quorums.describe_votes()}."
        text = fitting_text(f"{stuck} {self.describe_shortage(sim)}. {rule}", f"{stuck} {rule}")
        return StoryStop(text, stuck, names_harm=True)

    def _describe_progress(self, sim: PbftRun, request: RequestId) -> str:
        running = [one for one in cluster.replicas(sim) if sim.lifecycle.is_up(one.id)]
        if any(one.bank.last_timestamp(request.client) >= request.timestamp for one in running):
            replies = len(one_of(Client, sim, request.client).results)
            return f"was executed, but has {replies} of {sim.params.quorums.reply} replies"
        slots = [(one, slot) for one in running if (slot := group.slot_of(one, request))]
        if not slots:
            return "has no pre-prepare at any running replica"
        best = max(slots, key=lambda pair: (pair[1].prepared, len(waiting.counted_voters(*pair))))
        votes = group.describe_votes(*best)
        return f"has only {votes} it needs" if votes else "waits for an earlier sequence number"

    @stage("Wait for the timers", "No replica asked for a new view")
    def fail_view_change(self, sim: PbftRun) -> StoryStop | None:
        if self.open_request(sim) is None:  # it had its votes before the fault
            self.choose_request(sim, group.oldest_request(group.running_clients(sim)))
        if self.request is None:
            return None
        if sim.now - one_of(Client, sim, self.request.client).sent_at > MAX_VOTE_TIMEOUTS * sim.params.timeout_us:
            return self._describe_stall(sim) if sim.now - self.start > sim.params.timeout_us else None
        running = [one for one in cluster.replicas(sim) if sim.lifecycle.is_up(one.id)]
        if not waiting.changing_replicas(sim) or any(map(waiting.view_change_timer, running)):
            return None
        if group.is_in_flight(sim, lambda message: isinstance(message, m.ViewChange)):
            return None
        return self._describe_stall(sim)

    def restate(self, sim: PbftRun) -> StoryStop | None:
        is_stalled = self.stops == VOTE_STOP and self.open_request(sim)
        return self._describe_stall(sim) if is_stalled else None

    def _describe_stall(self, sim: PbftRun) -> StoryStop:
        assert self.request is not None
        client, quorum = one_of(Client, sim, self.request.client), sim.params.quorums.view_change
        shortage = self.describe_shortage(sim)
        waited = f"{client.name} has waited {format_span(sim.now - client.arrivals[0])}"
        text = f"{shortage}, and electing a primary needs {quorum} votes too. {waited}."
        if sim.invariant_checker.broken:
            return group.with_guarantee(sim, text, f"{shortage}.")
        text = fitting_text(f"{text} PBFT stops until a quorum is back, rather than let the logs differ.", text)
        brief = fitting_brief(f"{shortage}, so a view change fails too. PBFT has stopped.", f"{shortage}.")
        return StoryStop(text, brief, tone="warn", is_ending=True, names_harm=True)


class TooFewReplicas(NoQuorum):
    """The replicas that have neither stopped nor fallen silent are no quorum."""

    title = "Too few replicas"

    def open(self, sim: PbftRun) -> StoryStop:
        params = sim.params
        brief = f"{self.describe_shortage(sim)}. A quorum needs {params.quorum}."
        rule = "Without a quorum, PBFT commits no new request."
        is_ending = not (waiting.sending_replicas(sim) and group.running_clients(sim))
        return StoryStop(f"{brief} {rule}", brief, tone="warn", is_ending=is_ending, names_harm=True)

    def describe_shortage(self, sim: PbftRun) -> str:
        count, verb = len(waiting.sending_replicas(sim)), "send" if waiting.silent_replicas(sim) else "run"
        if not count:
            return f"No replica {verb}s"
        return f"Only {count} of {sim.params.replicas} replicas {verb}{'s' if count == 1 else ''}"


class Split(NoQuorum):
    """Enough replicas run, but too few of them can exchange votes."""

    title = "No quorum is connected"

    def open(self, sim: PbftRun) -> StoryStop:
        params = sim.params
        brief = f"{self.describe_shortage(sim)}. A quorum needs {params.quorum}."
        text = fitting_text(f"{self.change.cause}. {brief}", brief)
        if _has_sides(sim):
            brief = text = (
                f"The network is split. No side has a quorum, which is {params.quorum} of {params.replicas} replicas."
            )
        if _has_sides(sim) and not cluster.byzantine_warning(sim):
            text += " Any two quorums share an honest replica, so two sides can never commit different requests."
        return StoryStop(text, brief, tone="warn", is_ending=not group.running_clients(sim), names_harm=True)

    def describe_shortage(self, sim: PbftRun) -> str:
        if _has_sides(sim):
            return f"No side has {sim.params.quorum} replicas"
        return f"No {sim.params.quorum} replicas can all exchange votes"


def _has_sides(sim: PbftRun) -> bool:
    """Return whether a partition separates two running replicas in both directions."""
    senders, blocks = waiting.sending_replicas(sim), sim.network.blocks
    return any(blocks(one, other) and blocks(other, one) for one in senders for other in senders)
