"""Too few replicas run, or a partition leaves no side with a quorum."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.declarations.decorators import one_of
from engine.declarations.stories import StoryStop, stage
from scenarios.pbft.commentary.stories import group
from scenarios.pbft.commentary.stories.group import RequestId
from scenarios.pbft.commentary.stories.subject import Figure, RequestStory
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftRun

VOTE_STOP = 3


class NoQuorum(RequestStory):
    """A request cannot collect its votes, and neither can a view change. The ending stays until the repair."""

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
            is_up = sim.lifecycle.is_up(self.primary)
            clients = (is_up and group.clients_of(sim, [self.primary])) or group.clients_of(sim, ())
            self.choose_request(group.oldest_request(clients))
        if self.request is None or group.is_moving(sim, self.request):
            return None
        stuck = f"{self.request.describe(sim).capitalize()} {self._describe_progress(sim, self.request)}."
        rule = f"A replica executes a request only after {sim.params.quorums.describe_votes()}."
        return StoryStop(f"{stuck} {self.describe_shortage(sim)}. {rule}", stuck)

    def _describe_progress(self, sim: PbftRun, request: RequestId) -> str:
        running = [one for one in cluster.replicas(sim) if sim.lifecycle.is_up(one.id)]
        if any(one.bank.last_timestamp(request.client) >= request.timestamp for one in running):
            replies = len(one_of(Client, sim, request.client).results)
            return f"was executed, but has {replies} of {sim.params.quorums.reply} replies"
        slots = [(one, slot) for one in running if (slot := group.slot_of(one, request))]
        if not slots:
            return "has no pre-prepare at any running replica"
        is_prepared, votes = max([(slot.prepared, len(waiting.counted_voters(one, slot))) for one, slot in slots])
        needed = sim.params.quorums.in_phase(is_prepared=is_prepared)
        if votes >= needed:
            return "waits for an earlier sequence number"
        return f"has only {votes} of the {needed} {'commits' if is_prepared else 'prepare votes'} it needs"

    @stage("Wait for the timers", "No replica asked for a new view")
    def fail_view_change(self, sim: PbftRun) -> StoryStop | None:
        if self.answer:
            return self.find_answer(sim)
        running = [one for one in cluster.replicas(sim) if sim.lifecycle.is_up(one.id)]
        if not waiting.changing_replicas(sim) or any(map(waiting.view_change_timer, running)):
            return None
        if group.is_in_flight(sim, lambda message: isinstance(message, m.ViewChange)):
            return None
        return self._describe_stall(sim)

    def restate(self, sim: PbftRun) -> StoryStop | None:
        is_stalled = self.stops == VOTE_STOP and self.open_request(sim) and waiting.changing_replicas(sim)
        return self._describe_stall(sim) if is_stalled else None

    def _describe_stall(self, sim: PbftRun) -> StoryStop:
        assert self.request is not None
        client, quorum = one_of(Client, sim, self.request.client), sim.params.quorums.view_change
        shortage = self.describe_shortage(sim)
        waited = f"{client.name} has waited {format_span(sim.now - client.sent_at)}"
        text = f"{shortage}, and electing a primary needs {quorum} votes too. {waited}."
        stop = group.with_guarantee(sim, text, f"{shortage}.")
        if stop.tone == "bad":
            return stop
        return stop._replace(brief=f"{shortage}, so a view change fails. The logs agree.", tone="warn")


class TooFewReplicas(NoQuorum):
    """The replicas that have neither stopped nor fallen silent are no quorum."""

    title = "Too few replicas"

    def open(self, sim: PbftRun) -> StoryStop:
        params = sim.params
        brief = f"{self.describe_shortage(sim)}. A quorum needs {params.quorum}."
        rule = "Without a quorum, PBFT commits no new request."
        return StoryStop(f"{brief} {rule}", brief, tone="warn", is_ending=not self.side)

    def describe_shortage(self, sim: PbftRun) -> str:
        silent = waiting.silent_replicas(sim)
        count = sum(map(sim.lifecycle.is_up, range(sim.params.replicas))) - len(silent)
        verb = "send" if silent else "run"
        if not count:
            return f"No replica {verb}s"
        return f"Only {count} of {sim.params.replicas} replicas {verb}{'s' if count == 1 else ''}"


class Split(NoQuorum):
    """A partition leaves every side with fewer replicas than a quorum."""

    title = "A partition"

    def open(self, sim: PbftRun) -> StoryStop:
        params = sim.params
        brief = f"The network is split. No side has a quorum: {params.quorum} of the {params.replicas} replicas."
        rule = "Any two quorums share a replica, so two sides can never commit different requests."
        return StoryStop(f"{brief} {rule}", brief, tone="warn")

    def describe_shortage(self, sim: PbftRun) -> str:
        return f"No side has {sim.params.quorum} replicas"
